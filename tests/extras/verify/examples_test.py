"""The programs of examples/applications get their verdicts with the defaults."""
import importlib.util
import re
import shutil
import unittest
from pathlib import Path

from verifying import Verifying

ROOT = Path(__file__).resolve().parents[3]
EXAMPLES = ROOT / "examples/applications"


def steps_in(story):
    """Leaves out the times and the lock's random value, which depend on the installed programs."""
    return re.findall(r"(?m)^ +\d+\.\d{3}  (.*)", re.sub(r"\w+\.\.\.", "VALUE", story))


class Examples(Verifying):
    def run_example(self, name, mode, code, *more):
        if not shutil.which("psql") or not all(map(importlib.util.find_spec, ("redis", "psycopg2"))):
            self.skipTest("PostgreSQL or a Python package is not installed")
        shutil.copytree(EXAMPLES / name, self.folder, dirs_exist_ok=True)
        return self.verify(code, "redis", "postgres", "--setup", "./setup", "--worker", f"./worker {mode}",
                           "--copies", "2", "--check", "./check", *more)

    def test_overdraft(self):
        output = self.run_example("overdraft", "wrong", 1)
        page = "docs/test-your-program.md"
        sample = next(block for block in (ROOT / page).read_text().split("```") if "balance is -40" in block)
        self.assertGreater(len(steps_in(sample)), 4)
        printed = iter(steps_in(output))
        for step in steps_in(sample):
            self.assertIn(step, printed, f"{page} differs from:\n{output}")
        self.says(self.replay(1, output), "the same as in the repro")
        self.says(self.run_example("overdraft", "repaired", 0, "--max-runs", "100"),
                  "met pause, kill, late, lost-reply, restart, lost-request, kill-before, deploy and outage")

    def test_done_too_early(self):
        self.says(self.run_example("done-too-early", "wrong", 1), "redis: SMOVE open done", "2 of 2 orders")
        self.run_example("done-too-early", "repaired", 0, "--max-runs", "100")

    def test_shop(self):
        if not importlib.util.find_spec("redis"):
            self.skipTest("a Python package is not installed")
        shutil.copytree(EXAMPLES / "shop", self.folder, dirs_exist_ok=True)
        command = ("redis", "--setup", "./setup", "--worker", "./buy", "--copies", "2", "--check", "./check")
        self.says(self.verify(1, *command, "--service", "./shop wrong"), "is paused", "2 tickets were sold")
        self.verify(0, *command, "--service", "./shop repaired", "--max-runs", "150")


if __name__ == "__main__":
    unittest.main()
