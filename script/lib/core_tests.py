"""Runs the unit and property tests of the core with one generated bug switched on."""

import json
import os
import re
import subprocess
from pathlib import Path
from typing import NamedTuple

from checkout import CORE, Checkout, output_of, refuse

TARGETS = ("tests_core", "tests_node", "tests_rapid")
# These groups test other code, with whole runs. The exploration has done such runs already.
LEFT_OUT = {"layout", "lin", "shrink", "clusters", "mistakes", "workloads", "others", "long"}
LONGEST_SECONDS = 120


class Group(NamedTuple):
    name: str
    command: list[str]
    reached: set[int]  # the bugs that would have changed a value


def run_with(bug: int, command: list[str]) -> subprocess.CompletedProcess[str]:
    # A bug may loop, or eat all memory. A failing case need not be shrunk.
    limits = f'ulimit -t {LONGEST_SECONDS}; ulimit -v 4000000; ulimit -c 0; exec "$@"'
    settings = {"LOCKSTEP_BUG": str(bug), "LOCKSTEP_ALL_CASES": "1",
                "RC_PARAMS": "seed=1 max_success=30 noshrink=1"}
    return subprocess.run(["bash", "-c", limits, "-", *command, "--abort"], capture_output=True,
                          env={**os.environ, **settings}, text=True, errors="replace")


class CoreTests:
    """The test programs, linked with the objects that contain the bugs."""

    def __init__(self, checkout: Checkout, objects: list[Path], build: bool) -> None:
        if build:
            output_of([checkout.tree / "script/build", "dev", *TARGETS])
        # Not every test program links the simulator, which the other objects need.
        of_core = [path for path in objects if CORE.search(path.name.replace("-", "/"))]
        programs = {target: checkout.link(of_core if target == "tests_node" else objects,
                                          target=f"tests/{target}") for target in TARGETS}
        listed = output_of(["ctest", "--test-dir", checkout.build, "--show-only=json-v1"])
        self.groups: list[Group] = []
        for test in json.loads(listed)["tests"]:
            target, _, module = test["name"].partition(".")
            if target not in programs or module in LEFT_OUT:
                continue
            command = [str(programs[target]), f"{module}: *"]
            done = run_with(0, command)
            if done.returncode != 0:
                refuse(f"{test['name']} fails without a bug; type: script/test {test['name']}")
            reached = {int(number) for number in re.findall(r"reached bug (\d+)", done.stderr)}
            self.groups.append(Group(test["name"], command, reached))

    def failing_group(self, bug: int) -> str | None:
        for group in self.groups:
            if bug in group.reached and run_with(bug, group.command).returncode != 0:
                return group.name
        return None
