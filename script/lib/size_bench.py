"""Times each command on a small input, and on one that is ten times as large in one size.

usage: size_bench.py BUILD [WORD...]   only the rows that contain one of the words
"""

import json
import os
import shlex
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path


@dataclass
class Row:
    size: str
    small: int
    command: str  # {n} is the size
    setup: str = ""  # runs first, and is not timed
    program: str = "lockstep"


LOSES = "faults-{n}.toml --set resource.fencing=none"
ROWS = [
    Row("seeds", 100, "gate four-faults --seeds {n} --base bench"),
    Row("faults", 20, "gate faults-{n}.toml --seeds 10 --base bench"),
    Row("seeds", 100, "explore chaos --seeds {n}"),
    Row("minutes", 6, "run faults-5.toml --set run.faults_for={n}m"),
    Row("clients", 2, "run faults-5.toml --set cluster.clients={n}"),
    Row("sessions", 10, "run faults-5.toml --set cluster.sessions={n}"),
    Row("locks", 25, "run faults-5.toml --set cluster.locks={n}"),
    Row("locks", 1000, "run faults-5.toml --set cluster.locks={n}"),
    Row("shards", 3, "run faults-5.toml --set cluster.locks=60 --set cluster.shards={n}"),
    Row("faults", 20, "run faults-{n}.toml"),
    Row("faults", 20, f"run {LOSES}"),
    Row("minutes", 2, "run faults-5.toml --set run.faults_for={n}m --html run.html"),
    Row("faults", 20, f"shrink {LOSES} --out shrunk-{{n}}.toml"),
    Row("clients", 2, "shrink faults-5.toml --set resource.fencing=none --set cluster.clients={n} --out few-{n}.toml"),
    Row("faults", 20, "replay replayed-{n}.toml", f"shrink {LOSES} --out replayed-{{n}}.toml"),
    Row("seeds", 100, "confirm confirmed-{n}.toml --seeds {n}",
        "shrink faults-5.toml --set resource.fencing=none --out confirmed-{n}.toml"),
    Row("seeds", 20, "lease four-faults --lease 2s,10s,60s --seeds {n}"),
    Row("leases", 3, "lease four-faults --lease 2s..60s --points {n} --seeds 20"),
    Row("pauses a day", 10_000, "lease --pauses '{n}/day x 10ms'"),
    Row("holders", 1000, "check holders-{n}.jsonl"),
    *(Row(size, small, f"{matcher} {arguments}", program="bench/bench_matchers")
      for matcher, runs in (("verify", 5000), ("explore", 20))
      for size, small, arguments in (("workers", 2, f"{{n}} 1 1 {runs}"), ("calls", 2, f"3 {{n}} 1 {runs}"),
                                     ("locks", 2, f"3 1 {{n}} {runs}"), ("runs", runs, "3 1 1 {n}"))),
]


def scenario(faults: int) -> str:
    """Short pauses and cuts, and then one pause that outlasts the lease."""
    rows = [f'{{ kind = "{"cut" if i % 3 == 2 else "pause"}", aim = "any-client", at = "{4 + i * 2}s", '
            f'for = "{300 + i % 5 * 150}ms" }}' for i in range(faults)]
    rows.append(f'{{ kind = "pause", aim = "holder", at = "{4 + faults * 2}s", for = "18s", '
                'when = { point = "before-write" } }')
    return 'lease.ttl = "8s"\ncluster.clients = 4\nfault = [\n' + ",\n".join(rows) + "\n]\n"


def history(holders: int) -> str:
    """Grants whose releases were not recorded."""
    lines = []
    for i in range(holders):
        call = {"process": f"job-{i}", "op": "acquire"}
        lines.append({"time": (i + 1) * 3_000_000, **call, "type": "call", "lock": "a", "ttl": 600 * 10**9})
        lines.append({"time": (i + 1) * 3_000_000 + 500_000, **call, "type": "ok", "token": i + 1})
    return "".join(json.dumps(line) + "\n" for line in lines)


def measure(program: Path, command: str, folder: Path) -> tuple[float, float]:
    """Returns processor seconds of all processes, and the megabytes of the largest."""
    with tempfile.TemporaryFile("w+") as output:
        child = subprocess.Popen([str(program), *shlex.split(command)], cwd=folder, stdout=output, stderr=output)
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode not in (0, 1):
            output.seek(0)
            sys.exit(f"size_bench: `{command}` exited with {child.returncode}:\n{output.read()}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    build, words = Path(sys.argv[1]).resolve(), sys.argv[2:]
    print(f"{'command':<9}{'size':<36}{'seconds':>16}{'ratio':>7}{'megabytes':>14}")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for faults in 5, 20, 200:
            (folder / f"faults-{faults}.toml").write_text(scenario(faults))
        for holders in 1000, 10_000:
            (folder / f"holders-{holders}.jsonl").write_text(history(holders))
        for row in ROWS:
            if words and not any(word in row.command for word in words):
                continue
            program, results = build / row.program, []
            for n in row.small, row.small * 10:
                if row.setup:
                    measure(program, row.setup.format(n=n), folder)
                results.append(measure(program, row.command.format(n=n), folder))
            (small_s, small_mb), (large_s, large_mb) = results
            remark = ", failing" if row.command.startswith("run") and "=none" in row.command else \
                ", --html" if "--html" in row.command else ""
            remark += "" if row.program == "lockstep" else ", in C++"
            size = f"{row.small:,} to {row.small * 10:,} {row.size}{remark}"
            print(f"{row.command.split()[0]:<9}{size:<36}{small_s:8.2f}{large_s:8.2f}{large_s / small_s:7.1f}"
                  f"{small_mb:7.0f}{large_mb:7.0f}", flush=True)


if __name__ == "__main__":
    main()
