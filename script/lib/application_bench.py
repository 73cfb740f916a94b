"""Measures `lockstep verify` on the examples. The argument is the program."""
from __future__ import annotations

import json
import os
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

EXAMPLES = Path(__file__).resolve().parents[2] / "examples/applications"
COMMANDS = ["redis", "postgres", "--setup", "./setup", "--check", "./check", "--copies", "2"]


@dataclass
class Cost:
    code: int
    runs: int
    seconds: float
    own_kib: int
    early_cases: int


def own_memory(program: Path) -> int:
    """Returns the KiB of all processes of Lockstep itself, without the programs that it runs."""
    total = 0
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "exe").resolve() == program:
                lines = (process / "smaps_rollup").read_text().splitlines()
                total += sum(int(line.split()[1]) for line in lines if line.startswith("Pss:"))
        except OSError:
            continue
    return total


def processor_time() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def cost_of(program: Path, example: str, arguments: list[str]) -> Cost:
    with tempfile.TemporaryDirectory() as scratch:
        folder = shutil.copytree(EXAMPLES / example, Path(scratch) / example)
        before, most = processor_time(), 0
        command = [os.fspath(program), "--no-config", "verify", *arguments, "-j1", "--json", "report.json"]
        with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as run:
            while run.poll() is None:
                most = max(most, own_memory(program))
                time.sleep(0.5)
        report = json.loads((folder / "report.json").read_text())
        early = sum(part["tried"] + part["left"] for part in report["cases"]["parts"][:2])
        return Cost(run.returncode, report["runs"], processor_time() - before, most, early)


def row(what: str, figure: float, limit: float, is_right: bool = True) -> bool:
    is_met = is_right and figure <= limit
    verdict = "WRONG VERDICT" if not is_right else f"{'ok' if is_met else 'MISSED'}, at most {limit:g}"
    print(f"{what:<60}{figure:>8.1f}  {verdict}", flush=True)
    return is_met


def main() -> int:
    program = Path(sys.argv[1]).resolve()
    met = []
    for example, most_runs in (("overdraft", 11), ("done-too-early", 19)):
        cost = cost_of(program, example, [*COMMANDS, "--worker", "./worker wrong"])
        met.append(row(f"{example}, wrong: runs until it fails", cost.runs, most_runs, cost.code == 1))
        met.append(row("  processor seconds, with shrinking", cost.seconds, 30))
    cost = cost_of(program, "overdraft", [*COMMANDS, "--worker", "./worker repaired", "--max-runs", "50"])
    met.append(row("overdraft, repaired: processor seconds of one run", cost.seconds / cost.runs, 2, cost.code == 0))
    met.append(row("  MiB of Lockstep's own processes", cost.own_kib / 1024, 256))
    cases = []
    for count in (3, 30):
        worker = f"seq -f 'sadd done job-%g' {count} | redis-cli >/dev/null"
        cases.append(cost_of(program, "overdraft", ["redis", "--worker", worker, "--copies", "2", "--check", "true",
                                                    "--max-runs", "4"]).early_cases)
    met.append(row(f"ten times the requests: {cases[1]} early cases, divided by {cases[0]}", cases[1] / cases[0], 10))
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
