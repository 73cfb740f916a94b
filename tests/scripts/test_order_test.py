"""script/test, in a small project whose groups only print what Catch2 would."""
import json
import os
import unittest

from scratch import PRESETS, Scratch

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(small NONE)
enable_testing()
foreach(name IN ITEMS tests_cli tests_core)
  add_custom_target(${name} COMMAND echo build ${name} >> steps)
  add_test(NAME ${name}.group COMMAND ${PROJECT_SOURCE_DIR}/${name})
  set_tests_properties(${name}.group PROPERTIES LABELS quick)
endforeach()
"""
PASSES = "echo 'All tests passed (9 assertions in 3 test cases)'"


class Parts(Scratch):
    def setUp(self):
        super().setUp()
        self.copy("script/test", "script/build", "script/lib/toolchain.sh")
        self.program("script/bootstrap", "")
        self.write("CMakeLists.txt", PROJECT)
        self.write("CMakePresets.json", json.dumps(PRESETS))

    def last_line(self, code, *names, core=PASSES, cli=PASSES):
        self.write("build/dev/steps", "")
        self.program("tests_core", f"echo run tests_core >>steps; {core}")
        self.program("tests_cli", f"echo run tests_cli >>steps; {cli}")
        return self.expect(code, "script/test", *names, env={"PATH": os.environ["PATH"]}).stdout.splitlines()[-1]

    def steps(self):
        return (self.folder / "build/dev/steps").read_text().splitlines()

    def test_the_core_is_tested_before_the_rest_is_built(self):
        self.assertEqual(self.last_line(0), "6 passed, 0 failed, 0 skipped")
        self.assertEqual(self.steps(), ["build tests_core", "run tests_core", "build tests_cli", "run tests_cli"])

    def test_a_name_may_choose_either_part(self):
        for name in "tests_core", "tests_cli":
            self.assertEqual(self.last_line(0, name), "3 passed, 0 failed, 0 skipped")
            self.assertEqual(self.steps(), [f"build {name}", f"run {name}"])

    def test_a_failure_in_either_part_counts(self):
        for part in "core", "cli":
            self.assertEqual(self.last_line(1, **{part: "echo 'test cases: 3 | 1 passed | 2 failed'; exit 2"}),
                             "4 passed, 2 failed, 0 skipped")
            self.assertEqual(self.last_line(1, **{part: "kill -KILL $$"}), "3 passed, 1 failed, 0 skipped")


if __name__ == "__main__":
    unittest.main()
