"""Draws small changes of core/ at random, and counts how many the exploration and the tests find.

All bugs are compiled into one program, each behind a switch. The same command continues after an
interruption. A bug that the default exploration does not find is one of:

  tested        a unit or property test of the core fails
  harmless      tests/mutants/harmless.md argues that no run could break a promise
  not reached   the change never altered a value or skipped a statement: widen the scenarios
  inconclusive  it did, and no property objected

Exit codes: 1 too few were found (--at-least), or a harmless change failed; 2 bad input, or the
program fails without a bug.
"""

import argparse
import collections
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TypedDict

import changes
from checkout import CORE, ROOT, Checkout, add_options, output_of, positive, refuse, tree_of
from core_tests import CoreTests

# The core, and the code that drives it and so has copies of its inline functions.
REBUILT = re.compile(CORE.pattern + r"|lockstep_(services_raft|services_lockstepd|world|audit)\.dir/")
FAILURE = re.compile(r"^(?:FAIL|GAVE UP)  (\S+) seed (\d+):? +(.*)", re.MULTILINE)
BAD_ENDS = {"no result": "hang", "stuck": "stuck", "assertion failed": "assertion",
            "crashed": "crash"}

Bugs = dict[int, changes.Change]  # by their numbers


class Result(TypedDict):
    """The outcome of an exploration. `by` and `run` are None if no run failed."""
    seconds: float
    by: str | None
    run: Sequence[str] | None  # scenario and seed
    reached: list[int]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="script/mutants", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--generate", type=positive, required=True, metavar="N",
                        help="number of bugs that compile")
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="random seed (default 1)")
    parser.add_argument("--at-most", type=positive, default=30, metavar="S",
                        help="processor seconds for each bug (default 30)")
    parser.add_argument("--at-least", type=float, default=0, metavar="PERCENT",
                        help="share of the bugs that must be found, harmless ones aside")
    parser.add_argument("--harmless", type=Path, default=ROOT / "tests/mutants/harmless.md",
                        metavar="FILE", help="read the arguments from this file")
    parser.add_argument("--list", action="store_true", help="only print the changes")
    add_options(parser)
    parser.add_argument("names", nargs="*", metavar="NAME", help="explore only these of the sample")
    return parser.parse_intermixed_args()


def harmless_names(path: Path, all_changes: list[changes.Change]) -> set[str]:
    """Each section is `## NAME`, the change as --list prints it, and the argument."""
    if not path.is_file():
        refuse(f"--harmless {path}: there is no such file")
    summaries = {change.name: change.summary() for change in all_changes}
    names = set()
    for section in re.split(r"(?m)^## +", path.read_text(encoding="utf-8", errors="replace"))[1:]:
        name, _, text = " ".join(section.split()).partition(" ")
        if name not in summaries:
            print(f"{path}: this checkout has no change {name}", file=sys.stderr)
        elif not re.search(r"\w", text.partition(summaries[name])[2]):
            refuse(f"{path}: below '## {name}', expected this line and then an argument:\n"
                   f"{summaries[name]}")
        names.add(name)
    return names


def compile_bugs(checkout: Checkout, bugs: Bugs,
                 pool: ThreadPoolExecutor) -> tuple[list[Path], str]:
    """Returns the objects, and the messages of the compilers that failed."""
    copies = checkout.work / "sources"
    shutil.rmtree(copies, ignore_errors=True)
    by_source = collections.defaultdict(list)
    for number, change in bugs.items():
        by_source[change.source].append((number, change))
    for source, numbered in by_source.items():
        (copies / source.path).parent.mkdir(parents=True, exist_ok=True)
        (copies / source.path).write_text(changes.planted(source, numbered), encoding="utf-8")
    changed = {checkout.tree / source.path: copies / source.path for source in by_source}

    def compile_unit(unit: str) -> str:
        compiler, source = checkout.units[unit]
        done = subprocess.run(
            [*compiler, "-w", "-g0", "-iquote", copies, "-include",
             ROOT / "script/lib/bug_switch.hpp", "-o", checkout.object_for(unit),
             "-c", changed.get(source, source)], cwd=checkout.build, capture_output=True, text=True)
        return f"{done.stderr}{unit} does not compile\n" if done.returncode != 0 else ""

    units = [unit for unit in checkout.units
             if REBUILT.search(unit) and checkout.files_of(unit) & changed.keys()]
    if not units:
        refuse(f"--build {checkout.build}: expected a build of {checkout.tree}; add --tree")
    return [checkout.object_for(unit) for unit in units], "".join(pool.map(compile_unit, units))


def build_program(checkout: Checkout, all_changes: list[changes.Change], count: int,
                  pool: ThreadPoolExecutor) -> tuple[Path, list[Path], Bugs]:
    """Returns the program, its new objects, and the first `count` changes that compile, by their numbers."""
    left = dict(enumerate(all_changes, 1))
    while True:
        bugs = dict(list(left.items())[:count])
        objects, errors = compile_bugs(checkout, bugs, pool)
        if not errors:
            break
        places = set(re.findall(r"sources/(\S+?):(\d+):\d+: +(?:error|required from here)", errors))
        broken = [number for number, change in bugs.items()
                  if any((str(change.source.path), str(line)) in places for line in change.lines())]
        if not broken:
            refuse(errors[-4000:])
        for number in broken:
            print(f"left out, because it does not compile: {left.pop(number).name}", flush=True)
    program = checkout.link(objects)
    digests = ["digest", *checkout.scenarios, "--seeds", "3", "--no-config"]
    if output_of([program, *digests]) != output_of([checkout.program, *digests]):
        refuse(f"with all bugs off, {program} runs differently than {checkout.program}; "
               "type: script/build dev lockstep")
    return program, objects, bugs


class Search:
    """Explores with one bug at a time. Keeps each result until the program changes."""

    def __init__(self, checkout: Checkout, program: Path, seconds: int) -> None:
        self.program, self.scenarios, self.seconds = program, checkout.scenarios, seconds
        build = hashlib.sha256(program.read_bytes()).hexdigest()[:12]
        self.results = checkout.work / f"results-{build}-{seconds}s"
        self.results.mkdir(exist_ok=True)

    def explore(self, number: int, scenarios: list[str], first_seed: str, seeds: str) -> Result:
        # A bug may eat all memory.
        limits = f'ulimit -S -t {self.seconds}; ulimit -v 4000000; ulimit -c 0; exec "$@"'
        with subprocess.Popen(
                ["bash", "-c", limits, "-", self.program, "explore", *scenarios, "--fail-fast",
                 "--jobs", "1", "--shard", "1/1", "--no-out", "--no-shrink", "--no-config",
                 "--watchdog", f"{max(self.seconds // 3, 1)}s", "--first-seed", first_seed, "--seeds", seeds],
                env={**os.environ, "LOCKSTEP_BUG": str(number)}, text=True, errors="replace",
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            assert process.stdout is not None
            text = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        result: Result = {
            "seconds": usage.ru_utime + usage.ru_stime, "by": None, "run": None,
            "reached": [int(found) for found in re.findall(r"reached bug (\d+)", text)]}
        code, failure = os.waitstatus_to_exitcode(status), FAILURE.search(text)
        if failure and "CPU time limit" not in failure[3]:
            ends = (name for words, name in BAD_ENDS.items() if words in failure[3])
            result["by"], result["run"] = next(ends, failure[3].split()[0]), failure.group(1, 2)
        elif not failure and code not in (0, 4):
            refuse(f"{text[-2000:]}the exploration of bug {number} ended early, with code {code}")
        return result

    def result(self, number: int) -> Result:
        """Number 0 is the program without a bug."""
        path = self.results / f"{number}.json"
        if not path.exists():
            result = self.explore(number, self.scenarios, "1", "1000000")
            if result["by"]:
                assert result["run"] is not None
                scenario, seed = result["run"]
                if number == 0 or self.explore(0, [scenario], seed, "1")["by"]:
                    refuse(f"{result['by']} without a bug; fix this first: "
                           f"{self.program} run {scenario} --seed {seed}")
            path.with_suffix(".part").write_text(json.dumps(result))
            path.with_suffix(".part").rename(path)
        kept: Result = json.loads(path.read_text())
        return kept


def described(change: changes.Change) -> str:
    return f"{change.source.path}:{change.lines()[0]} {change.summary()}"


def measure(search: Search, tests: CoreTests, bugs: Bugs, harmless: set[str],
            pool: ThreadPoolExecutor) -> collections.defaultdict[str, list[str]]:
    """Prints a row for each bug. Returns the names by their state."""
    # Until a bug is reached, its runs are those without a bug. So one exploration stands for all
    # bugs that it does not reach.
    reached = search.result(0)["reached"]

    def judge(number: int) -> tuple[Result, str | None]:
        result = search.result(number if number in reached else 0)
        return result, None if result["by"] else tests.failing_group(number)

    results = pool.map(judge, bugs)
    states = collections.defaultdict(list)
    for (number, change), (result, test) in zip(bugs.items(), results):
        if result["by"]:
            assert result["run"] is not None
            state = "NOT HARMLESS" if change.name in harmless else "found"
            how = "{:.2f} s, {} in {} seed {}".format(result["seconds"], result["by"], *result["run"])
        elif test and change.name not in harmless:
            state, how = "tested", f"fails {test}"
        else:
            missed = "inconclusive" if number in reached else "not reached"
            state, how = "harmless" if change.name in harmless else missed, ""
        states[state].append(change.name)
        print(f"{number:4} {change.name:24} {state:12} {how}".rstrip())
        print(f"       {described(change)}", flush=True)
    return states


def main() -> int:
    options = parse_options()
    all_changes = changes.shuffled_changes(tree_of(options), options.seed)
    harmless = harmless_names(options.harmless, all_changes)
    if options.list:
        for change in all_changes[:options.generate]:
            print(f"{change.name:24} {change.kind:11} {described(change)}")
        return 0
    checkout = Checkout(options, f"generated/seed-{options.seed}")
    print(f"drawing from {len(all_changes)} changes; exploring {', '.join(checkout.scenarios)}",
          flush=True)
    with ThreadPoolExecutor(options.jobs) as pool:
        program, objects, bugs = build_program(checkout, all_changes, options.generate, pool)
        if unknown := set(options.names) - {change.name for change in bugs.values()}:
            refuse(f"this sample has no bug {min(unknown)}; --list prints the names")
        bugs = {number: change for number, change in bugs.items()
                if not options.names or change.name in options.names}
        tests = CoreTests(checkout, objects, build=not options.build)
        states = measure(Search(checkout, program, options.at_most), tests, bugs, harmless, pool)
    found = len(states["found"]) + len(states["NOT HARMLESS"])
    harmful = len(bugs) - len(states["harmless"])
    share = 100 * found / harmful if harmful else 100
    print(f"\n{found} of {harmful} bugs found by exploring for {options.at_most} processor seconds "
          f"({share:.1f}%), harmless ones aside; the tests find {len(states['tested'])} more")
    for state in ("tested", "harmless", "not reached", "inconclusive"):
        print(f"{len(states[state]):4} {state:12}", *states[state])
    print(f"reproduce  LOCKSTEP_BUG=NUMBER {program} run SCENARIO --seed N")
    return 1 if states["NOT HARMLESS"] or share < options.at_least else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
