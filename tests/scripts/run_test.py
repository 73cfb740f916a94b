"""script/run and script/build, in a small project whose targets copy the real programs."""
import json
import os
import re
import shlex
import subprocess
import unittest

from scratch import BUILD, PRESETS, ROOT, Scratch

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(small CXX)
function(copied target file)
  add_executable(${target} main.cpp $<TARGET_OBJECTS:core>)
  set_target_properties(${target} PROPERTIES OUTPUT_NAME ${file})
  add_custom_command(TARGET ${target} POST_BUILD VERBATIM
    COMMAND ${CMAKE_COMMAND} -E copy "@BUILD@/${file}" $<TARGET_FILE:${target}>)
endfunction()
add_library(core OBJECT core.cpp)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/first)
copied(first_uses first/lockstep)
copied(lockstep lockstep)
""".replace("@BUILD@", str(BUILD))
REST = "needs more of Lockstep"


class Run(Scratch):
    def setUp(self):
        super().setUp()
        self.copy("script/run", "script/build", "script/lib/toolchain.sh")
        self.program("script/bootstrap", "")
        self.write("CMakeLists.txt", PROJECT)
        self.write("CMakePresets.json", json.dumps(PRESETS))
        self.write("main.cpp", "int main() {}")
        self.write("core.cpp", "")
        self.expect(0, "script/run", "version")

    def test_the_three_uses_need_no_more_code(self):
        for command in ("gate chaos --seeds 2 --corpus 1", "run fencing-none --seed 7",
                        "shrink pause-past-lease --seed 1 --set resource.fencing=none", "lease --help"):
            self.assertNotIn("build: ", self.expect(0, "build/dev/lockstep", *command.split()).stderr)
        self.assertNotIn(REST, self.expect(2, "build/dev/lockstep", "gaet").said)

    def test_what_the_first_pages_tell_a_user_to_type_needs_no_more_code(self):
        for folder in ("examples", "scenarios"):
            (self.folder / folder).symlink_to(ROOT / folder)
        commands = ["list", "list scenarios", "list incidents", "explain FENCE-2", "explain excused",
                    "show redis-paused-holder", "run late-write"]
        for page in ("README.md", "docs/tour.md", "docs/write-a-scenario.md"):
            commands += re.findall(r"(?m)^\$ lockstep (.*)", (ROOT / page).read_text())
        for command in commands:
            with self.subTest(command):
                done = subprocess.run(["build/dev/lockstep", *shlex.split(command)], cwd=self.folder,
                                      capture_output=True, text=True, check=False)
                self.assertNotIn(REST, done.stderr)
                self.assertIn(done.returncode, (0, 1), done.stderr)

    def test_the_program_is_no_script_and_a_copy_of_it_works(self):
        self.assertEqual((self.folder / "build/dev/lockstep").read_bytes()[:4], b"\x7fELF")
        self.expect(0, "cp", "build/dev/lockstep", "copy")
        self.expect(0, "./copy", "run", "calm")
        self.assertNotIn(REST, self.expect(2, "./copy", "run", "redis-calm").said)

    def test_the_help_is_that_of_the_whole_program(self):
        self.assertEqual(self.expect(0, "build/dev/lockstep", "--help").stdout,
                         self.expect(0, BUILD / "lockstep", "--help").stdout)

    def test_what_needs_more_code_builds_it_first_and_then_answers_as_the_whole_program(self):
        for command in ("list services", "compare --help", "run redis-calm", "run calm --set service=etcd",
                        "run calm-on-lockstepd", "show calm-on-lockstepd"):
            with self.subTest(command):
                self.setUp()
                first = self.expect(0, "build/dev/lockstep", *command.split())
                self.assertIn(REST, first.stderr)
                again = self.expect(0, "build/dev/lockstep", *command.split())
                self.assertEqual(first.stdout, again.stdout)
                self.assertNotIn(REST, again.stderr)

    def test_the_whole_gate_never_runs_with_a_part_of_the_services(self):
        self.assertIn(REST, self.expect(0, "script/run", "gate", "--seeds", "0", "--corpus", "1").said)

    def test_a_repro_of_real_programs_goes_to_the_whole_program(self):
        repro = ROOT / "tests/released/52cbd3b/repro-live.toml"
        self.assertIn(REST, self.expect(0, "script/run", "replay", repro, "--help").said)

    def test_a_command_runs_in_the_callers_folder_and_keeps_its_output_and_exit_code(self):
        self.write("sub/mine.toml", '[run]\nfaults_for = "30s"\nslack = "1ms"\n')
        self.write("core.cpp", "int changed;")
        done = self.expect(1, "../script/run", "run", "mine.toml", "--json", "-", cwd="sub")
        self.assertIn("build: ", done.stderr)
        self.assertIn("digest", json.loads(done.stdout))

    def test_a_failed_build_runs_no_stale_program(self):
        for _ in ("first", "whole"):
            self.write("core.cpp", "broken")
            done = self.expect(125, "script/run", "run", "calm")
            self.assertIn("core.cpp", done.stderr)
            self.assertEqual(done.stdout, "")
            self.write("core.cpp", "")
            self.expect(0, "script/run", "list", "services")

    def test_it_starts_over_if_the_compiler_of_conda_is_gone(self):
        cache = self.folder / "build/dev/CMakeCache.txt"
        cache.write_text(re.sub("(?m)^(CMAKE_CXX_COMPILER:.*=).*", r"\1/gone/build/conda/bin/g++", cache.read_text()))
        self.expect(0, "script/run", "version")
        self.assertNotIn("/gone/", cache.read_text())

    def test_an_edited_file_of_the_core_is_listed_and_a_checkout_is_not(self):
        edited = self.folder / "build/dev/edited.txt"
        edited.touch()
        for names, listed in (("a", "core/a.cpp\n"), ("a", "core/a.cpp\n"), ("bcde", "core/a.cpp\n"),
                              ("b", "core/a.cpp\ncore/b.cpp\n")):
            for name in names:
                self.write(f"core/{name}.cpp", "")
            self.expect(0, "script/build", "--if-changed", "dev", "core")
            self.assertEqual(edited.read_text(), listed)

    def test_a_warning_is_no_error_but_is_kept_until_it_is_mended(self):
        warnings = self.folder / "build/dev/warnings.txt"
        self.write("core.cpp", "#warning planted\n")
        for _ in range(2):
            self.expect(0, "script/build", "dev", "core", env={**os.environ, "CI": "true"})
            self.assertIn("planted", warnings.read_text())
        self.write("core.cpp", "")
        self.expect(0, "script/build", "dev", "core")
        self.assertEqual(warnings.read_text(), "")


if __name__ == "__main__":
    unittest.main()
