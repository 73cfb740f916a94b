"""Measures three lockstepd beside three etcd. Both sync to disk, and are called at their leader. Only `tls` has TLS."""
import argparse
import json
import resource
import select
import shutil
import signal
import socket
import subprocess
import sys
import time
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path
from statistics import median

from overload import crowded
from real_cluster import Cluster, Etcd, Failure, Json, Lockstepd, Server, call, connect, metric, wait_for
from released_server import released_programs

ROOT = Path(__file__).resolve().parents[2]
PARTS = ("pairs", "release", "watchers", "renewals", "held", "memory", "waiters", "failover", "tls", "soak")
HELD = 250_000 - 64  # with the locks of the clients, the default limit
MOST_MEGABYTES = 1_000  # docs/server/service.md
LOADS = {1: 1_000, 8: 4_000, 64: 12_000}  # for each number of clients: the pairs in one round
SHARE = 1 / 4  # of etcd's processor time, at most
LEAST_OF_RELEASE = 0.9  # of the last release's pairs per second
SLOWDOWN = 10  # of the servers in a failover with TLS, so that one machine can run enough clients
CROWDS = (10, 20, 30, 40, 60, 80, 120, 160, 240, 320)
RENEWALS = r'lockstep_requests_total\{call="renew.*'
Figures = dict[str, float]


class Bench:
    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.missed = 0

    def row(self, title: str, *cells: str) -> None:
        print(f"{title:<42}" + "".join(f"{cell:>11}" for cell in cells[:3]), *cells[3:], sep="  ", flush=True)

    def verdict(self, good: bool, target: str) -> str:
        self.missed += not good
        return f"{'ok' if good else 'MISSED'}, {target}"

    def ours(self) -> Lockstepd:
        return Lockstepd(self.arguments.build / "lockstepd", self.arguments.data)

    def both(self, stack: ExitStack) -> list[Cluster]:
        etcd = Etcd(self.arguments.etcd, self.arguments.data)
        stack.enter_context(etcd)
        if call(etcd.leader().port, "POST", "/v3/lease/grant", {"ID": 1, "TTL": 3600})[0] != 200:
            raise Failure("etcd grants no lease")
        ours = self.ours()
        stack.enter_context(ours)
        return [ours, etcd]

    def load_command(self, cluster: Cluster, *words: object) -> list[str]:
        return [str(word) for word in (self.arguments.build / "bench/bench_lock_load", cluster.name,
                                       cluster.leader().port, *words)]

    def load(self, cluster: Cluster, clients: int, turns: int, mode: str = "pairs") -> Figures:
        command = self.load_command(cluster, clients, turns, mode)
        before = sum(server.cpu_seconds() for server in cluster.servers)
        line = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
        used = sum(server.cpu_seconds() for server in cluster.servers) - before
        figures = {name: float(value) for name, value in (word.split("=") for word in line.split())}
        return {**figures, "cpu_ms": used * 1000 / turns}

    def compare(self, clusters: list[Cluster], title: str) -> None:
        """The two take turns, so that other work on the machine hits both."""
        for cluster in clusters:
            self.load(cluster, 8, 500)  # warms it up
        for clients, pairs in LOADS.items():
            rounds = [[self.load(cluster, clients, pairs) for cluster in clusters]
                      for _ in range(self.arguments.rounds)]
            self.row(f"{title}, {clients} client{'s' * (clients > 1)}")
            self.compare_rows([{name: median(one[side][name] for one in rounds) for name in rounds[0][side]}
                               for side in (0, 1)])

    def compare_rows(self, sides: list[Figures], judge_slowest: bool = False) -> None:
        ours, etcd = sides

        def cells(name: str, digits: int) -> list[str]:
            return [f"{ours[name]:.{digits}f}", f"{etcd[name]:.{digits}f}", f"{ours[name] / etcd[name]:.2f}"]
        self.row("  processor ms per pair, all servers", *cells("cpu_ms", 3),
                 self.verdict(ours["cpu_ms"] <= SHARE * etcd["cpu_ms"], f"at most {SHARE:.2f}"))
        self.row("  p99 of a pair, ms", *cells("p99_ms", 2), self.verdict(ours["p99_ms"] < etcd["p99_ms"], "below 1"))
        self.row("  slowest pair, ms", *cells("max_ms", 1),
                 self.verdict(ours["max_ms"] <= 2 * etcd["max_ms"], "at most 2") if judge_slowest else "")
        self.row("  pairs per second", *cells("turns_per_s", 0))

    def pairs(self) -> None:
        with ExitStack() as stack:
            self.compare(self.both(stack), "no other locks")

    def release(self) -> None:
        """Short rounds in turn, and the median of their ratios, because a disk's speed changes within seconds."""
        old = released_programs(self.arguments.old, preset="release")
        clusters = [self.ours(), Lockstepd(old / "lockstepd", self.arguments.data)]
        self.row("beside the last release", "now", "then", "ratio")
        with clusters[0], clusters[1]:
            for clients in (1, 64):
                rounds = [[self.load(cluster, clients, LOADS[clients])["turns_per_s"] for cluster in clusters]
                          for _ in range(7 * self.arguments.rounds)]
                ratio = median(now / then for now, then in rounds)
                self.row(f"  pairs per second, {clients} client{'s' * (clients > 1)}",
                         *(f"{median(side):.0f}" for side in zip(*rounds)), f"{ratio:.2f}",
                         self.verdict(ratio >= LEAST_OF_RELEASE, f"at least {LEAST_OF_RELEASE:.2f}"))

    def watchers(self) -> None:
        """Only lockstepd has them. Half watch one held lock, and the others a free lock each."""
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        with ExitStack() as stack:
            clusters = self.both(stack)
            servers = clusters[0].servers
            token = call(servers[0].port, "POST", "/locks/boss/acquire",
                         {"clientId": "boss", "leaseDurationMs": 3_600_000})[1]["fencingToken"]
            for server in servers:
                wait_for("a watch", partial(takes_watches, server))
            for number in range(1_000):
                target = f"boss/watch?fencingToken={token}&" if number % 2 else f"free-{number}/watch?"
                connection = stack.enter_context(socket.create_connection(("127.0.0.1", servers[number % 3].port)))
                connection.sendall(f"GET /locks/{target}waitMs=3600000 HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
            self.compare(clusters, "1,000 idle watchers")
            left = sum(metric(server, "lockstep_waiting_calls") for server in servers)
            self.row("  watchers that still wait", str(left), "", "", self.verdict(left == 1_000, "all"))

    def renewals(self) -> None:
        """Each client has a server to itself, which counts its calls."""
        cluster = self.ours()
        with cluster, ExitStack() as stack:
            clients = [stack.enter_context(subprocess.Popen(
                [self.arguments.build / "bench/bench_many_locks", f"127.0.0.1:{server.port}", locks],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE))
                for server, locks in zip(cluster.servers, ("1", "1000"))]
            if not all(client.stdout and client.stdout.readline() for client in clients):
                raise Failure("a client got no locks")
            before = [metric(server, RENEWALS) for server in cluster.servers[:2]]
            time.sleep(20)
            one, many = (metric(server, RENEWALS) - first for server, first in zip(cluster.servers, before))
        good = one > 0 and abs(many - one) <= 1 and not any(client.returncode for client in clients)
        self.row("renewals in 20 s, for 1 and 1,000 locks", str(one), str(many), "",
                 self.verdict(good, "as many, give or take one"))

    def held(self) -> None:
        with ExitStack() as stack:
            clusters = self.both(stack)
            for cluster in clusters:
                self.load(cluster, 256, HELD, "hold")
            self.compare(clusters, f"{HELD:,} held locks")
            # So large a table gets a snapshot only every 250,000 pairs, which a short round may miss.
            self.row("the same, across three snapshots")
            term = term_of(clusters[0])
            self.compare_rows([self.load(cluster, 64, 3 * HELD + 10_000) for cluster in clusters], True)
            self.elections_row(clusters[0], term)
            ours, etcd = (max(server.megabytes("VmHWM") for server in cluster.servers) for cluster in clusters)
            self.row("  peak memory of a server, MB", f"{ours:.0f}", f"{etcd:.0f}", f"{ours / etcd:.2f}")

    def elections_row(self, cluster: Cluster, term_before: int) -> None:
        elections = term_of(cluster) - term_before
        self.row("  changes of the leader", str(elections), "", "", self.verdict(elections == 0, "none"))

    def memory(self) -> None:
        """Fills the table to both of its limits. A follower that has a full table then gets another one."""
        cluster, longest = self.ours(), 58_000
        with cluster:
            self.load(cluster, 256, HELD - longest, "hold")
            self.load(cluster, 256, longest, "hold-long")
            term = term_of(cluster)
            follower = next(server for server in cluster.servers if server is not cluster.leader())
            follower.send(signal.SIGSTOP)
            slowest = self.load(cluster, 64, 70_000, "pairs-long")["max_ms"]
            follower.send(signal.SIGCONT)
            slowest = max(slowest, self.load(cluster, 64, 70_000, "pairs-long")["max_ms"])
            committed = shard_of(cluster.leader())["commitIndex"]
            wait_for("the follower", lambda: bool(shard_of(follower)["commitIndex"] >= committed))
            peak = max(server.megabytes("VmHWM") for server in cluster.servers)
            self.row(f"{HELD:,} held locks, longest names")
            self.row("  slowest pair, ms", f"{slowest:.1f}")
            self.elections_row(cluster, term)
            self.row("  peak memory of a server, MB", f"{peak:.0f}", "", "",
                     self.verdict(peak <= MOST_MEGABYTES, f"at most {MOST_MEGABYTES:,} MB"))

    def waiters(self) -> None:
        cluster = self.ours()
        with cluster, ExitStack() as stack:
            port = cluster.leader().port
            token = call(port, "POST", "/locks/herd/acquire",
                         {"clientId": "holder", "leaseDurationMs": 600_000})[1]["fencingToken"]
            waiting = [stack.enter_context(socket.create_connection(("127.0.0.1", cluster.servers[i % 3].port)))
                       for i in range(500)]
            poller = select.poll()
            for number, connection in enumerate(waiting):
                body = json.dumps({"clientId": f"waiter-{number}", "leaseDurationMs": 600_000, "waitMs": 600_000})
                connection.sendall(f"POST /locks/herd/acquire HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                                   f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
                poller.register(connection, select.POLLIN)
            wait_for("500 waiters", lambda: call(port, "GET", "/locks/herd")[1].get("waiterCount") == 500)
            call(port, "DELETE", "/locks/herd", {"clientId": "holder", "fencingToken": token})
            time.sleep(3)
            ready = {descriptor for descriptor, _ in poller.poll(0)}
            answers = [connection.recv(12) for connection in waiting if connection.fileno() in ready]
            left = call(port, "GET", "/locks/herd")[1].get("waiterCount")
            self.row("500 waiters: answered after one release", str(len(answers)), "", "",
                     self.verdict(answers == [b"HTTP/1.1 200"] and left == 499, "exactly one"))

    def outage(self, cluster: Cluster, number: int) -> float:
        """Seconds from the signal to the leader until a follower commits. A call is repeated after 50 ms."""
        leader = cluster.leader()
        follower = next(server for server in cluster.servers if server is not leader)
        began = time.monotonic()
        leader.send(number)
        wait_for("the leader to refuse calls", lambda: not cluster.leads(leader))
        wait_for("a new leader", lambda: cluster.commits(follower, 0.05))
        took = time.monotonic() - began
        leader.stop()
        leader.start()
        wait_for("the old leader", lambda: cluster.commits(leader, 1))
        time.sleep(2)
        return took

    def failover(self) -> None:
        with ExitStack() as stack:
            clusters = self.both(stack)
            for title, number in (("kill -9", signal.SIGKILL), ("SIGTERM", signal.SIGTERM)):
                times = [[self.outage(cluster, number) for _ in range(7)] for cluster in clusters]
                self.row(f"failover after {title}, s: median of 7", *(f"{median(one):.2f}" for one in times))
                self.row("  slowest", *(f"{max(one):.2f}" for one in times))

    def tls(self) -> None:
        cluster, turns = Lockstepd(self.arguments.build / "lockstepd", self.arguments.data, tls=True), 200
        with cluster:
            leader = cluster.leader()
            self.row("with TLS: processor ms of one server")
            for title, keeps in ("a call on an open connection", True), ("a call on a new connection", False):
                with closing(connect(leader.port, 10, cluster.tls)) as connection:
                    connection.connect()
                    before = leader.cpu_seconds()
                    for _ in range(turns):
                        connection.request("GET", "/locks/free", headers={} if keeps else {"Connection": "close"})
                        connection.getresponse().read()
                self.row("  " + title, f"{(leader.cpu_seconds() - before) * 1000 / turns:.2f}")
        self.row(f"kill -9 with TLS, on 1/{SLOWDOWN} of a core")
        carried = 0
        for clients in CROWDS:
            with crowded(self.arguments.build, clients, SLOWDOWN) as (slow, crowd):
                slow.suffer("kill")
                time.sleep(10)  # a lease
                lost = crowd.held_and_lost()[1]
            self.row(f"  locks that {clients} clients lose", str(lost))
            if lost:
                break
            carried = clients
        self.row("  so a whole core carries, without a loss", f"{carried * SLOWDOWN:,}")

    def soak(self) -> None:
        cluster, rate = self.ours(), 300
        with cluster:
            samples: list[tuple[float, float]] = []
            command = self.load_command(cluster, 4, self.arguments.minutes * 60 * rate, "fresh", rate)
            with subprocess.Popen(command, stdout=subprocess.DEVNULL) as load:
                while load.poll() is None:
                    leave_things_behind(cluster.servers[len(samples) % 3].port, f"litter-{len(samples)}")
                    samples.append((max(server.megabytes("VmRSS") for server in cluster.servers),
                                    max(server.disk_megabytes() for server in cluster.servers)))
                    time.sleep(0.8)
            if load.returncode != 0:
                raise Failure("the load has failed")
        self.row(f"{self.arguments.minutes} minutes at {rate} pairs per second", "2nd quarter", "4th", "ratio")
        quarter = len(samples) // 4
        for column, title in enumerate(("memory", "disk")):
            early, late = (max(sample[column] for sample in part)
                           for part in (samples[quarter:2 * quarter], samples[-quarter:]))
            self.row(f"  most {title} of a server, MB", f"{early:.2f}", f"{late:.2f}", f"{late / early:.2f}",
                     self.verdict(late <= 1.1 * early, "at most 1.10"))


def takes_watches(server: Server) -> bool:
    return call(server.port, "GET", "/locks/boss/watch")[0] == 200


def shard_of(server: Server) -> Json:
    status, view = call(server.port, "GET", "/cluster")
    if status != 200:
        raise Failure(f"GET /cluster: {status} {view}")
    return dict(view["groups"][0])


def term_of(cluster: Cluster) -> int:
    return int(shard_of(cluster.leader())["term"])


def leave_things_behind(port: int, name: str) -> None:
    """A lease and a session that expire, a wait that runs out, and a waiter that hangs up."""
    lease = {"clientId": name, "leaseDurationMs": 2000}
    statuses = [call(port, "POST", "/sessions", lease, key=name)[0],
                call(port, "POST", f"/locks/{name}/acquire", lease, key=name)[0],
                call(port, "POST", f"/locks/{name}/acquire", {**lease, "clientId": "other", "waitMs": 100})[0]]
    call(port, "POST", f"/locks/{name}/acquire", {**lease, "clientId": "third", "waitMs": 60_000}, timeout=0.1)
    if statuses[:2] != [200, 200] or statuses[2] not in (200, 409):
        raise Failure(f"calls under load were answered with {statuses}")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="script/bench service", description=__doc__)
    parser.add_argument("--only", choices=PARTS, action="append", help="parts to run (default: all but soak)")
    parser.add_argument("--etcd", default="etcd", help="the program; the targets are meant for 3.5.16")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release", help="has lockstepd and bench/")
    parser.add_argument("--old", type=Path, help="has the programs of the last release (default: builds them)")
    parser.add_argument("--data", type=Path, default=ROOT / "build", help="a folder on the disk to measure")
    parser.add_argument("--rounds", type=int, default=3, help="each figure is the median of these (default 3)")
    parser.add_argument("--minutes", type=int, default=20, help="of soak (default 20)")
    arguments = parser.parse_args()
    if min(arguments.rounds, arguments.minutes) < 1:
        parser.error("--rounds and --minutes must be 1 or more")
    if shutil.which(arguments.etcd) is None:
        parser.error(f"cannot run {arguments.etcd}. Type: script/bootstrap --bench")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    bench = Bench(arguments)
    try:
        version = subprocess.run([arguments.etcd, "--version"], capture_output=True, text=True, check=True).stdout
        bench.row(version.partition("\n")[0], "lockstepd", "etcd", "ratio")
        for part in arguments.only or PARTS[:-1]:
            getattr(bench, part)()
    except (Failure, OSError, subprocess.CalledProcessError) as error:
        print(f"bench: {error}", file=sys.stderr)
        return 2
    print(f"\n{bench.missed} targets of the service missed")
    return int(bench.missed > 0)


if __name__ == "__main__":
    sys.exit(main())
