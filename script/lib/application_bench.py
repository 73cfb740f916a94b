"""Measures `lockstep verify` on the examples. The argument is the program."""
from __future__ import annotations

import json
import os
import resource
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

EXAMPLES = Path(__file__).resolve().parents[2] / "examples/applications"
COMMANDS = ["redis", "postgres", "--setup", "./setup", "--check", "./check", "--copies", "2"]
NO_FAILURE = {0, 3}  # exit codes; a search that --max-runs ends early is undecided

# Sends one command with so many values, in pieces of 4 KB.
LONG_COMMAND = r"""
import os, socket, sys
values = int(sys.argv[1])
link = socket.create_connection((os.environ["REDIS_HOST"], int(os.environ["REDIS_PORT"])))
command = b"*%d\r\n$5\r\nRPUSH\r\n$1\r\nl\r\n" % (values + 2) + b"$1\r\n1\r\n" * values
for at in range(0, len(command), 4096):
    link.sendall(command[at:at + 4096])
link.recv(99)
"""
# A correct worker that needs 20 s to recover from a kill, and then works for ever.
SLOW_RECOVERY = """
import redis, time
db = redis.Redis()
while not db.get("done"):
    if db.set("lease", 1, nx=True, ex=20):
        db.set("done", 1)
    time.sleep(1)
while True:
    db.rpush("ticks", f"tick:{time.time():.0f}")
    time.sleep(10)
"""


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


def ratio_rows(program: Path) -> list[bool]:
    def cost(source: str, argument: str, *options: str) -> Cost:
        worker = shlex.join(["/usr/bin/python3", "-c", source, argument])
        return cost_of(program, "overdraft", ["redis", "--worker", worker, *options])

    short, long = (cost(LONG_COMMAND, values, "--check", "true", "--max-runs", "4") for values in ("20000", "200000"))
    hasty, patient = (cost(SLOW_RECOVERY, "", "--check", '[ "$(redis-cli get done)" = 1 ]', "--faults", "kill",
                           "--max-faults", "1", "--seeds", "0", "--max-runs", "8", "--for", span)
                      for span in ("12s", "40s"))
    return [row("a command ten times as long: ratio of processor time", long.seconds / short.seconds, 5,
                {short.code, long.code} <= NO_FAILURE),
            row("a recovery that outlasts --for: ratio of processor time", hasty.seconds / patient.seconds, 1.5,
                {hasty.code, patient.code} <= NO_FAILURE)]


def main() -> int:
    program = Path(sys.argv[1]).resolve()
    met = []
    for example, most_runs in (("overdraft", 11), ("done-too-early", 40)):
        cost = cost_of(program, example, [*COMMANDS, "--worker", "./worker wrong"])
        met.append(row(f"{example}, wrong: runs until it fails", cost.runs, most_runs, cost.code == 1))
        met.append(row("  processor seconds, with shrinking", cost.seconds, 30))
    cost = cost_of(program, "overdraft", [*COMMANDS, "--worker", "./worker repaired", "--max-runs", "50"])
    met.append(row("overdraft, repaired: processor seconds of one run", cost.seconds / cost.runs, 2,
                   cost.code in NO_FAILURE))
    met.append(row("  MiB of Lockstep's own processes", cost.own_kib / 1024, 256))
    cases = []
    for count in (3, 30):
        worker = f"seq -f 'sadd done job-%g' {count} | redis-cli >/dev/null"
        cases.append(cost_of(program, "overdraft", ["redis", "--worker", worker, "--copies", "2", "--check", "true",
                                                    "--max-runs", "4"]).early_cases)
    met.append(row(f"ten times the requests: {cases[1]} early cases, divided by {cases[0]}", cases[1] / cases[0], 10))
    met += ratio_rows(program)
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
