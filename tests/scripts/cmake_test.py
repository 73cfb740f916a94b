"""Lockstep as an ordinary CMake project: alone, as a part of another one, and installed."""
import json
import os
import re
import unittest

from scratch import BUILD, ROOT, Scratch

HEAD = "cmake_minimum_required(VERSION 4.4)\nproject(mine CXX)\n"
PUBLIC_HEADERS = {"testing.hpp", "catch2.hpp", "rapidcheck.hpp", "locks.hpp", "client.hpp", "lockstep.hpp",
                  "raft_kit.hpp", "core/server/server.hpp", "core/client/client.hpp"}
PUBLIC_TARGETS = {"verify", "testing", "cli", "lock_client", "raft_kit", "server", "client", "core"}
# With all that the public ones need. Users can come to rely on whatever is installed.
MOST_HEADERS = 124
MOST_TARGETS = 61


def reachable(first, next_of):
    found, todo = set(), set(first)
    while todo:
        found |= todo
        todo = {other for one in todo for other in next_of(one)} - found
    return found


def without(*packages):
    return [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in packages]


class Project(Scratch):
    def configure(self, code, source, *options):
        return self.expect(code, "cmake", "-G", "Ninja", "-S", source, "-B", "out", *options,
                           "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", env={**os.environ, "CI": "true"}).said

    def command_for(self, library):
        database = json.loads((self.folder / "out/compile_commands.json").read_text())
        return next(unit["command"] for unit in database if f"lockstep_{library}.dir" in unit["command"])

    def mine(self, finds, target):
        self.write("main.cpp", "int main() {}\n")
        self.write("CMakeLists.txt", f"{HEAD}{finds}\nadd_executable(mine main.cpp)\n"
                                     f"target_link_libraries(mine PRIVATE lockstep::{target})\n")


class Alone(Project):
    def test_it_optimises_by_default_and_only_the_option_makes_warnings_errors(self):
        self.configure(0, ROOT)
        self.assertRegex(self.command_for("raft"), " -O[123] ")
        self.assertNotIn("-Werror", self.command_for("raft"))
        self.configure(0, ROOT, "-DCMAKE_BUILD_TYPE=Debug", "-DLOCKSTEP_WERROR=ON")
        self.assertNotRegex(self.command_for("raft"), " -O[123] ")
        self.assertIn("-Werror", self.command_for("raft"))

    def test_an_edited_file_is_compiled_alone(self):
        self.write("out/edited.txt", "core/raft/election.cpp\n")
        self.configure(0, ROOT)
        units = [file.read_text() for file in (self.folder / "out/unity").glob("raft_*.cpp")]
        self.assertEqual([text for text in units if "raft/election.cpp" in text],
                         ['#include "core/raft/election.cpp"\n'])

    def test_all_missing_libraries_are_named_at_once(self):
        self.assertIn("toml11, CLI11", self.configure(1, ROOT, *without("CLI11", "toml11")))

    def test_the_program_needs_no_test_library_but_ctest_then_fails(self):
        self.configure(0, ROOT, *without("Catch2", "CURL"))
        self.assertIn("need Catch2", self.expect(8, "ctest", "--test-dir", "out", "--output-on-failure").said)

    def test_each_group_has_a_label_and_a_timeout(self):
        self.configure(0, ROOT, "-DLOCKSTEP_SLOW_TESTS=ON")
        for test in json.loads(self.expect(0, "ctest", "--test-dir", "out", "--show-only=json-v1").stdout)["tests"]:
            self.assertLessEqual({"LABELS", "TIMEOUT"}, {one["name"] for one in test["properties"]}, test["name"])


class AsAPart(Project):
    def built_for(self, target, *options):
        self.mine(f'add_subdirectory("{ROOT}" lockstep)', target)
        self.configure(0, ".", *options)
        return self.expect(0, "ninja", "-C", "out", "-t", "commands").stdout

    def test_only_what_is_linked_is_built_and_demanded(self):
        commands = self.built_for("testing", *without("CLI11", "CURL", "Catch2"))
        self.assertIn("lockstep_testing.dir", commands)
        self.assertNotRegex(commands, r"lockstep_(live|sandbox|lease|logs|compare|gate)\w*\.dir|needs")
        commands = self.built_for("server", *without("Boost", "toml11", "nlohmann_json", "ZLIB", "simdjson"))
        self.assertNotRegex(commands, r"lockstep_sim\.dir|needs")

    def test_verify_needs_only_fmt_and_boost(self):
        commands = self.built_for("verify", *without("CLI11", "toml11", "nlohmann_json", "ZLIB", "simdjson"))
        self.assertEqual(set(re.findall(r"lockstep_(\w+)\.dir", commands)),
                         {"verify", "fiber", "plain_text", "assertions"})
        self.assertNotRegex(commands, "xxhash|needs")

    def test_a_part_that_lacks_a_library_names_it(self):
        self.assertIn("needs CLI11", self.built_for("cli", *without("CLI11")))

    def test_precompiled_headers_see_the_fmt_that_cmake_has_found(self):
        self.write("fmt/fmt-config.cmake", "add_library(fmt::fmt INTERFACE IMPORTED)\n"
                   'target_include_directories(fmt::fmt INTERFACE "${CMAKE_CURRENT_LIST_DIR}")\n')
        self.write("fmt/fmt-config-version.cmake", "set(PACKAGE_VERSION 99.0)\nset(PACKAGE_VERSION_COMPATIBLE ON)\n")
        self.built_for("testing", f"-Dfmt_DIR={self.folder}/fmt")
        self.assertIn(f"{self.folder}/fmt", self.command_for("precompile_cold"))


class Installed(Project):
    def setUp(self):
        super().setUp()
        self.expect(0, "cmake", "--install", BUILD, "--prefix", "prefix")
        self.prefix = f"-DCMAKE_PREFIX_PATH={self.folder}/prefix"
        self.mine("find_package(lockstep 0.4 REQUIRED)", "testing")

    def test_it_has_the_servers_programs_and_only_the_headers_that_users_need(self):
        for program in ("lockstep", "lockstepd", "lockstepctl"):
            self.assertEqual((self.folder / "prefix/bin" / program).exists(), (BUILD / program).exists())
        headers = self.folder / "prefix/include/lockstep"
        installed = {str(path.relative_to(headers)) for path in headers.rglob("*.hpp")}
        needed = reachable(PUBLIC_HEADERS, lambda path: re.findall('#include "(.*)"', (headers / path).read_text()))
        self.assertEqual(installed, needed)
        self.assertLessEqual(len(installed), MOST_HEADERS)

    def test_it_has_only_the_targets_that_users_need(self):
        text = next((self.folder / "prefix").rglob("lockstepTargets.cmake")).read_text()
        installed = dict(re.findall(r"add_library\(lockstep::(\w+) (.*?)(?=# Create imported|# Load info)", text, re.S))
        optional = set() if (BUILD / "lockstepd").exists() else {"lock_client"} - set(installed)
        needed = reachable(PUBLIC_TARGETS - optional, lambda name: re.findall(r"lockstep::(\w+)", installed[name]))
        self.assertEqual(set(installed), needed)
        self.assertLessEqual(len(installed), MOST_TARGETS)
        self.mine("find_package(lockstep REQUIRED)\n"
                  "get_target_property(place lockstep::program LOCATION)", "core")
        self.configure(0, ".", self.prefix)

    def test_a_target_demands_only_its_own_libraries(self):
        self.configure(0, ".", self.prefix, *without("CURL", "OpenSSL"))
        self.mine("find_package(lockstep REQUIRED)", "server")
        self.configure(0, ".", self.prefix, *without("Boost", "ZLIB", "simdjson"))

    def test_another_fmt_is_named(self):
        self.write("fmt/fmt-config.cmake", "add_library(fmt::fmt INTERFACE IMPORTED)\n")
        self.write("fmt/fmt-config-version.cmake", "set(PACKAGE_VERSION 99.1.0)\nset(PACKAGE_VERSION_COMPATIBLE ON)\n")
        self.assertIn("has fmt 99.1.0", self.configure(1, ".", self.prefix, f"-Dfmt_DIR={self.folder}/fmt"))

    def test_a_boost_that_does_not_link_is_named(self):
        self.write("boost/BoostConfig.cmake", "add_library(Boost::context INTERFACE IMPORTED)\n")
        self.write("boost/BoostConfigVersion.cmake", "set(PACKAGE_VERSION 2.1.0)\nset(PACKAGE_VERSION_COMPATIBLE ON)\n")
        self.assertIn("has Boost 2.1.0", self.configure(1, ".", self.prefix, f"-DBoost_DIR={self.folder}/boost"))


if __name__ == "__main__":
    unittest.main()
