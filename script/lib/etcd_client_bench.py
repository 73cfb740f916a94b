"""Measures Lockstep's client on three servers of etcd, beside Go's Mutex and `etcdctl lock` on the same servers."""
import argparse
import math
import os
import select
import signal
import subprocess
import sys
import threading
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from statistics import median

from real_cluster import Etcd, Failure, metric, wait_for

ROOT = Path(__file__).resolve().parents[2]
PAIRS, ROUNDS, WAITERS = 100, 15, 50
HOLDERS, LEASE = 3, 10
# Prints the time 50 times a second, until its input ends.
JOB = "LC_ALL=C; while echo $EPOCHREALTIME; read -t 0.02; (($? > 128)); do :; done"
REQUESTS = r'grpc_server_started_total\{.*grpc_service="etcdserverpb\.(?:KV|Watch)".*'
RENEWALS = r'grpc_server_started_total\{grpc_method="LeaseTimeToLive".*'  # each of ours also reads once


class Belief:
    """When a locker believed that it held its lock.

    Our job prints the time while it runs. etcdctl prints its key, and exits when it has lost the lock.
    """

    def __init__(self, process: "subprocess.Popen[str]", is_ours: bool) -> None:
        self.began = self.ended = math.inf
        threading.Thread(target=self._follow, args=(process, is_ours), daemon=True).start()

    def _follow(self, process: "subprocess.Popen[str]", is_ours: bool) -> None:
        last = math.inf
        with suppress(ValueError):  # the trial is over, and has closed the pipe
            for line in process.stdout or ():
                last = float(line) if is_ours else time.time()
                self.began = min(self.began, last)
        self.ended = last if is_ours else time.time()


class Bench:
    def __init__(self, build: Path, etcd: Etcd) -> None:
        self.build, self.etcd, self.missed = build, etcd, 0

    def row(self, title: str, ours: str, theirs: str, good: bool, target: str) -> None:
        self.missed += not good
        print(f"{title:<48}{ours:>10}{theirs:>10}  {'ok' if good else 'MISSED'}, {target}", flush=True)

    def total(self, pattern: str) -> int:
        return sum(metric(server, pattern) for server in self.etcd.servers)

    def start(self, stack: ExitStack, servers: str, *command: object) -> "subprocess.Popen[str]":
        process = stack.enter_context(subprocess.Popen(
            [str(word) for word in command], env=os.environ | {"LOCKSTEP_SERVER": "etcd://" + servers}, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        stack.callback(process.kill)
        return process

    def locker(self, stack: ExitStack, is_ours: bool, lock: str, first: int) -> "subprocess.Popen[str]":
        """It prints a line when it has the lock, and exits when it has lost it."""
        servers = ",".join(f"127.0.0.1:{self.etcd.servers[(first + step) % 3].port}" for step in range(3))
        if is_ours:
            return self.start(stack, servers, self.build / "lockstepctl", "lock", lock, f"--lease={LEASE}s", "--",
                              "bash", "-c", JOB)
        return self.start(stack, servers, "etcdctl", f"--endpoints={servers}", "lock", f"--ttl={LEASE}",
                          f"lockstep/{lock}")

    def pairs_of(self, program: Path) -> tuple[float, float]:
        """Returns the requests of a pair, apart from renewals, and its milliseconds."""
        with ExitStack() as stack:
            process = self.start(stack, f"127.0.0.1:{self.etcd.leader().port}", program, PAIRS)
            line_of(process)
            before = self.total(REQUESTS) - self.total(RENEWALS)
            print(file=process.stdin, flush=True)
            took = float(line_of(process))
            requests = self.total(REQUESTS) - self.total(RENEWALS) - before
        return requests / PAIRS, took

    def pairs(self, peer: Path) -> None:
        rounds = [(self.pairs_of(self.build / "bench/bench_pairs"), self.pairs_of(peer)) for _ in range(ROUNDS)]
        ours, theirs = ([median(one[side][figure] for one in rounds) for figure in (0, 1)] for side in (0, 1))
        self.row("acquire and release, beside Go's Mutex: requests", f"{ours[0]:.2f}", f"{theirs[0]:.2f}",
                 ours[0] == 2, "two")
        self.row("  ms", f"{ours[1]:.2f}", f"{theirs[1]:.2f}", ours[1] <= 2 * theirs[1], "at most twice")

    def woken(self, is_ours: bool) -> int:
        """How many notices the servers send after one release."""
        with ExitStack() as stack:
            lock = f"herd-{is_ours}"
            holder = self.locker(stack, is_ours, lock, 0)
            line_of(holder)
            waiters = [self.locker(stack, is_ours, lock, number) for number in range(WAITERS)]
            wait_for("the waiters", lambda: self.total("etcd_debugging_mvcc_watcher_total") == WAITERS)
            before = self.total("etcd_debugging_mvcc_events_total")
            holder.terminate()
            select.select([waiter.stdout for waiter in waiters], [], [], LEASE)
            time.sleep(1)
            if len(select.select([waiter.stdout for waiter in waiters], [], [], 0)[0]) != 1:
                raise Failure("expected exactly one new holder")
            notices = self.total("etcd_debugging_mvcc_events_total") - before
        return notices

    def pause_leader(self, trial: int) -> list[tuple[bool, bool]]:
        """Returns for each side whether it has lost a lock, and whether two clients held one at once.

        Each lock has a holder and a waiter. The pairs start in turn, and so renew at different times.
        """
        with ExitStack() as stack:
            sides: tuple[list[tuple[Belief, Belief]], ...] = ([], [])
            for number in range(HOLDERS):
                for side, pairs in enumerate(sides):
                    lock = f"job-{trial}-{side}-{number}"
                    holder = Belief(self.locker(stack, side == 0, lock, number), side == 0)
                    wait_for("a holder", lambda: holder.began < math.inf)  # noqa: B023
                    pairs.append((holder, Belief(self.locker(stack, side == 0, lock, number + 1), side == 0)))
                time.sleep(LEASE / 3 / HOLDERS)
            leader = self.etcd.leader()
            leader.send(signal.SIGSTOP)
            time.sleep(LEASE + 2)
            leader.send(signal.SIGCONT)
            time.sleep(LEASE / 2)
            results = [(any(holder.ended < math.inf for holder, _ in pairs),
                        any(waiter.began < holder.ended for holder, waiter in pairs)) for pairs in sides]
        return results

    def run(self, peer: Path, pauses: int) -> None:
        self.pairs(peer)
        ours, theirs = self.woken(True), self.woken(False)
        self.row(f"{WAITERS} waiters, beside etcdctl: woken by a release", str(ours), str(theirs), ours == 1, "one")
        trials = [self.pause_leader(trial) for trial in range(pauses)]
        lost, overlaps = ([sum(trial[side][figure] for trial in trials) for side in (0, 1)] for figure in (0, 1))
        self.row(f"of {pauses} pauses of the leader: with two holders", str(overlaps[0]), str(overlaps[1]),
                 overlaps[0] == 0, "none")
        self.row("  with a lost lock", str(lost[0]), str(lost[1]), lost[0] <= lost[1], "no more")


def line_of(process: "subprocess.Popen[str]") -> str:
    line = process.stdout.readline() if process.stdout else ""
    if not line:
        raise Failure(f"{process.args!r} has ended too early")
    return line


def main() -> int:
    parser = argparse.ArgumentParser(prog="script/bench etcd", description=__doc__)
    parser.add_argument("--etcd", type=Path, default=Path("etcd"), help="the program")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release", help="has lockstepctl and bench/")
    parser.add_argument("--pauses", type=int, default=48, help="of the leader; each takes 21 s")
    arguments = parser.parse_args()
    build = arguments.build.resolve()
    peer, etcd = build / "bench/mutex_pairs", Etcd(arguments.etcd, build)
    try:
        subprocess.run(["go", "build", "-o", peer, ROOT / "tests/bench/client/mutex_pairs.go"], check=True,
                       env=os.environ | {"GO111MODULE": "off", "GOPATH": "/usr/share/gocode"})
        version = subprocess.run([arguments.etcd, "--version"], capture_output=True, text=True, check=True).stdout
        print(f"{version.splitlines()[0]:<48}{'Lockstep':>10}{'peer':>10}")
        bench = Bench(build, etcd)
        with etcd:
            bench.run(peer, arguments.pauses)
    except (Failure, OSError, subprocess.CalledProcessError) as error:
        print(f"bench: {error}", file=sys.stderr)
        return 2
    return int(bench.missed > 0)


if __name__ == "__main__":
    sys.exit(main())
