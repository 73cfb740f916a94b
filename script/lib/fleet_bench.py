"""Measures fleets against their targets. G is the time of a small gate on this machine.

usage: fleet_bench.py BUILD [WORD...]   only the rows that contain one of the words
"""

import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from size_bench import measure

BUSY = """cluster = { servers = 5, clients = 1000, locks = 100 }
lease.ttl = "15s"
workload = { hold = "100ms..500ms", think = "8s..15s" }
"""
UNFENCED = """cluster = { servers = 5, zones = 3, clients = 25, sessions = 8, locks = 40 }
lease.ttl = "5s"
resource.fencing = "none"
workload.hold = "2s..3m"
fault = [
  { kind = "gc-pause", aim = "holder", at = "10s..200s", for = "100ms..8s" },
  { kind = "failover", at = "10s..200s" },
  { kind = "crash-kill", aim = "holder", at = "10s..200s", for = "30s" },
]
"""
MONTH = (Path(__file__).parents[2] / "examples/lease/fleet.toml").read_text()
PAUSES = ", ".join(f'{{ kind = "pause", aim = "any-client", at = "{4 + i}s", for = "300ms", may_be_harmless = true }}'
                   for i in range(200))
FILES = {
    "busy": BUSY + 'run.faults_for = "120s"\n',
    "cut": BUSY + 'run.faults_for = "120s"\n'
                  'fault = [{ kind = "partition", aim = "clients", peers = ["servers"], at = "30s", for = "20s" }]\n',
    "unfenced": UNFENCED,
    "locks": """cluster = { clients = 25, sessions = 3, shards = 4, locks = 2000 }
workload = { kind = "many_locks", locks_at_once = 1, think = "0s", hold = "0s" }
network.delay = "100us..300us"
disk.sync = "200us..500us"
run = { faults_for = "2s", budget = "unlimited" }
""",
    "hold": """cluster = { servers = 5, clients = 3 }
lease.ttl = "30s"
workload = { kind = "election", hold = "24h", period = "10s" }
run.faults_for = "24h"
fault = [{ kind = "gc-pause", aim = "holder", at = "60m..70m", for = "45s" }]
""",
    "faults": f"fault = [{PAUSES}]\n",
    "month": MONTH,
    "busy-month": BUSY + MONTH[MONTH.index("fault = ["):],
}
GATE = "gate four-faults --seeds 100 --jobs 1 --base bench"
ONCE = "--seeds 1 --jobs 1 --no-out"
LEASES = "--lease 5s,10s,15s,20s,30s,60s --jobs 1"


@dataclass
class Row:
    what: str
    command: str
    unit: str = GATE  # the command whose time is 1
    most: float | None = None
    megabytes: int | None = None


ROWS = [
    Row("1,000 clients, against 25 with 40 sessions", f"explore busy.toml {ONCE}",
        f"explore busy.toml {ONCE} --set cluster.clients=25 --set cluster.sessions=40", 1.5, 150),
    Row("a partition of all 1,000, against none", f"explore cut.toml {ONCE}", f"explore busy.toml {ONCE}", 2),
    Row("shrink 200 workers, in G", "shrink unfenced.toml --seed 1 --for 10m --out a.toml", most=20),
    Row("shrink 200 clients, in G",
        "shrink unfenced.toml --seed 7 --for 10m --out b.toml --set cluster.clients=200 --set cluster.sessions=1",
        most=20),
    Row("100,000 locks, against 2,000", f"explore locks.toml {ONCE} --set cluster.locks=100000",
        f"explore locks.toml {ONCE} --set cluster.locks=2000", 2),
    Row("the timeline of a 24 h hold, in G", "run hold.toml --html hold.html", megabytes=300),
    Row("a gate with 200 faults, against its runs", "gate faults.toml --seeds 20 --corpus 0 --jobs 1 --base bench",
        "digest faults.toml --seeds 20", 5),
    Row("a month of 200 workers, in G", f"lease month.toml {LEASES}", most=50),
    Row("a month of 1,000 workers, in G", f"lease busy-month.toml {LEASES}", most=150, megabytes=200),
]


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    program, words = Path(sys.argv[1]).resolve() / "lockstep", sys.argv[2:]
    missed = False
    print(f"{'':<46}{'time':>7}{'target':>8}{'MB':>6}{'target':>8}")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for stem, text in FILES.items():
            (folder / f"{stem}.toml").write_text(text)
        for row in ROWS:
            if words and not any(word in row.what for word in words):
                continue
            # The speed of a shared processor varies, so the unit is measured on both sides.
            before, _ = measure(program, row.unit, folder)
            seconds, megabytes = measure(program, row.command, folder)
            after, _ = measure(program, row.unit, folder)
            ratio = 2 * seconds / (before + after)
            misses = ratio > (row.most or ratio) or megabytes > (row.megabytes or megabytes)
            missed |= misses
            print(f"{row.what:<46}{ratio:7.1f}{row.most or '':>8}{megabytes:6.0f}{row.megabytes or '':>8}"
                  f"{'  MISSED' if misses else ''}", flush=True)
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
