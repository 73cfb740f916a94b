"""Ordinary slips in a worker get a useful answer from both searches."""
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

PROGRAMS = Path(os.environ["LOCKSTEP_BUILD"]) / "tests"
GDB_SCRIPT = Path(__file__).resolve().parents[2] / "script/gdb/lockstep.py"
SEARCHES = {"LOCKSTEP_RUN=": {}, "LOCKSTEP_SEED=": {"EXPLORE": "1"}}


def run(command, variables):
    done = subprocess.run(command, shell=isinstance(command, str), env=os.environ | variables, timeout=300,
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


class Slips(unittest.TestCase):
    def outputs(self, name, *arguments):
        """Yields the exit code, the output, the variable that repeats a run, and the environment."""
        if not (PROGRAMS / name).exists():
            self.skipTest(f"this build has no {name}")
        for variable, environment in SEARCHES.items():
            yield *run([PROGRAMS / name, *arguments], environment), variable, environment

    def test_correct_workers_pass_also_with_the_sanitizer(self):
        for program in ("slips_catch", "slips_asan"):
            for code, output, _, _ in self.outputs(program, "right,guard,call in an assertion"):
                self.assertEqual(code, 0, output)
                self.assertIn("in 3 test cases", output)

    def test_catch2_fails_with_what_was_not_judged(self):
        for code, output, _, _ in self.outputs("slips_catch", "not judged"):
            self.assertNotEqual(code, 0, output)
            self.assertIn("Inconclusive: further late calls after a claim", output)
            self.assertIn('me.check("only the holder calls", lock && lock->held());', output)
        for _, output, _, _ in self.outputs("slips_catch", "right"):
            self.assertNotIn("Inconclusive: ", output)

    def test_a_failed_assertion_is_reported_once_with_a_story_and_repeats(self):
        for program, test, report in (("slips_catch", "check", "CHECK( lock.held() )"),
                                      ("slips_catch", "require", "REQUIRE( lock.held() )"),
                                      ("slips_google", "--gtest_filter=*", "Value of: lock->held()")):
            for code, output, variable, environment in self.outputs(program, test):
                self.assertNotEqual(code, 0)
                self.assertEqual(output.count(report), 1, output)
                self.assertIn("has lost account", output)
                self.assertIn("fails an assertion", output)
                line = re.search(f"^{variable}.*", output, re.MULTILINE) or re.search(f"{variable}.*", output)
                self.assertIn(report, run(line.group(), environment)[1])

    def test_a_crash_or_a_spin_is_named(self):
        for program, test, phrase in (("slips_catch", "stack", "stack overflow in a worker"),
                                      ("slips_catch", "spin", "without a call"),
                                      ("slips_asan", "freed", "heap-use-after-free")):
            for code, output, variable, _ in self.outputs(program, test):
                self.assertNotEqual(code, 0)
                self.assertIn(phrase, output)
                self.assertIn(variable, output)

    def test_gdb_stops_at_the_violation_of_verify(self):
        if not shutil.which("gdb") or "exited normally" not in run("gdb -batch -ex run true", {})[1]:
            self.skipTest("no working gdb")
        _, output = run(["gdb", "-batch", "-x", GDB_SCRIPT, "-ex", "run", "-ex", "lockstep-fibers", "-ex",
                         "backtrace full", "--args", PROGRAMS / "slips_catch", "require"],
                        {"LOCKSTEP_BREAK": "violation"})
        self.assertIn("SIGTRAP", output)
        self.assertIn("time: worker-a fails an assertion", output)


if __name__ == "__main__":
    unittest.main()
