"""Measures the leader's CPU time per acquire and release, in real and in simulated lockstepd."""
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from statistics import median

from real_cluster import Failure, Lockstepd

SIZES = (3, 5)
CLIENTS, PAIRS, ROUNDS = 64, 12_000, 5


def real_microseconds(build: Path, cluster: Lockstepd) -> float:
    leader = cluster.leader()
    before = leader.cpu_seconds()
    subprocess.run([build / "bench/bench_lock_load", "lockstepd", str(leader.port), str(CLIENTS), str(PAIRS), "pairs"],
                   stdout=subprocess.DEVNULL, check=True)
    return (leader.cpu_seconds() - before) * 1e6 / PAIRS


def simulated(build: Path, servers: int) -> dict[str, float]:
    line = subprocess.run([build / "bench/bench_leader_cost", str(servers)], stdout=subprocess.PIPE, text=True,
                          check=True).stdout
    return {name: float(value) for name, value in (word.split("=") for word in line.split())}


def measure(build: Path) -> None:
    with ExitStack() as stack:
        clusters = [Lockstepd(build / "lockstepd", build) for _ in SIZES]
        for cluster, servers in zip(clusters, SIZES):
            stack.enter_context(cluster)
            while len(cluster.servers) < servers:
                cluster.add()
        # Alternate between the clusters, so that background load affects them equally.
        rounds = [[real_microseconds(build, cluster) for cluster in clusters] for _ in range(ROUNDS)]
    print("The leader's microseconds for one acquire and its release, with 64 clients:")
    print("servers  lockstepd  (least to most)  simulated  messages  a message of lockstepd")
    for servers, times in zip(SIZES, zip(*rounds)):
        model = simulated(build, servers)
        messages = model["messages_per_pair"]
        print(f"{servers:>7}{median(times):>11.1f}{f'({min(times):.1f} to {max(times):.1f})':>17}"
              f"{messages * model['message_us']:>11.1f}{messages:>10.2f}{median(times) / messages:>24.1f}")


def main() -> int:
    try:
        measure(Path(sys.argv[1]).resolve())
    except (Failure, OSError, subprocess.CalledProcessError) as error:
        print(f"bench: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
