"""Measures Lockstep's client on three servers of etcd, beside Go's Mutex and `etcdctl lock` on the same servers."""
import argparse
import os
import select
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from statistics import median

from real_cluster import Etcd, Failure, call, metric, wait_for

ROOT = Path(__file__).resolve().parents[2]
PAIRS, ROUNDS, WAITERS = 100, 15, 50
HOLDERS, TRIALS, LEASE = 16, 3, 10
REQUESTS = r'grpc_server_started_total\{.*grpc_service="etcdserverpb\.(?:KV|Watch)".*'
RENEWALS = r'grpc_server_started_total\{grpc_method="LeaseTimeToLive".*'  # each of ours also reads once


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
                              "sh", "-c", "echo; exec cat")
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

    def losses(self, trial: int) -> tuple[int, int]:
        """Both kinds of holders meet the same hung leader. They start in turn, and so renew at different times."""
        with ExitStack() as stack:
            sides: tuple[list["subprocess.Popen[str]"], ...] = ([], [])
            for number in range(HOLDERS):
                for side, holders in enumerate(sides):
                    holders.append(self.locker(stack, side == 0, f"job-{trial}-{side}-{number}", number))
                    line_of(holders[-1])
                time.sleep(LEASE / 3 / HOLDERS)
            leader = self.etcd.leader()
            leader.send(signal.SIGSTOP)
            time.sleep(LEASE + 4)
            ours, theirs = (sum(holder.poll() is not None for holder in holders) for holders in sides)
            leader.stop()
            leader.start()
            wait_for("the old leader", lambda: call(leader.port, "POST", "/v3/kv/put", {"key": "eA=="})[0] == 200)
        return ours, theirs

    def run(self, peer: Path) -> None:
        self.pairs(peer)
        ours, theirs = self.woken(True), self.woken(False)
        self.row(f"{WAITERS} waiters, beside etcdctl: woken by a release", str(ours), str(theirs), ours == 1, "one")
        ours, theirs = map(sum, zip(*(self.losses(trial) for trial in range(TRIALS))))
        self.row(f"the leader hangs: lost of {HOLDERS * TRIALS} leases of {LEASE} s", str(ours), str(theirs),
                 5 * ours <= theirs, "at most a fifth")


def line_of(process: "subprocess.Popen[str]") -> str:
    line = process.stdout.readline() if process.stdout else ""
    if not line:
        raise Failure(f"{process.args!r} has ended too early")
    return line


def main() -> int:
    parser = argparse.ArgumentParser(prog="script/bench etcd", description=__doc__)
    parser.add_argument("--etcd", type=Path, default=Path("etcd"), help="the program")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release", help="has lockstepctl and bench/")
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
            bench.run(peer)
    except (Failure, OSError, subprocess.CalledProcessError) as error:
        print(f"bench: {error}", file=sys.stderr)
        return 2
    return int(bench.missed > 0)


if __name__ == "__main__":
    sys.exit(main())
