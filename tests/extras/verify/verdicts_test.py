"""The programs of programs.py get their verdicts.

LOCKSTEP_DEAR_CASES=1 runs the dear cases in place of the others: all repairs, and what needs PostgreSQL.
"""
import os
import shutil
import unittest

from programs import FALSE_ALARMS, WRONG_PASSES
from verifying import Verifying

ARE_DEAR = "LOCKSTEP_DEAR_CASES" in os.environ


class Verdicts(Verifying):
    def judge(self, program, mode):
        if "postgres" in program.arguments and not shutil.which("psql"):
            self.skipTest("PostgreSQL is not installed")
        if mode == "wrong":
            self.says(self.verify_program(1, program, mode),
                      *(() if program in FALSE_ALARMS.values() else program.story))
            return
        output = self.verify_program(0, program, mode, "--max-runs", "150")
        self.says(output, *(program.story if program in FALSE_ALARMS.values() else ()))
        self.assertNotIn("inconclusive", output)


def add_test(name, program, mode):
    setattr(Verdicts, f"test_{name}_{mode}", lambda self: self.judge(program, mode))


for name, program in (WRONG_PASSES | FALSE_ALARMS).items():
    if ARE_DEAR:
        add_test(name, program, "repaired")
    if ARE_DEAR == ("postgres" in program.arguments):
        add_test(name, program, "wrong")

if __name__ == "__main__":
    unittest.main()
