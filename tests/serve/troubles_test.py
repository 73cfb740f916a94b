"""One table of troubles for all three clients. In each row, each client holds a lock of its own name."""

import contextlib
import os
import resource
import select
import shutil
import signal
import socket
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import unquote

from client_test import start
from cluster import BUILD, LOCKSTEPCTL, LOCKSTEPD, PATIENCE, Authority, Cluster, Server, must_run, until
from front import Front, forward_to
from holders import CLIENTS, CTL, Holder
from pki import TlsCluster, install, reload
from relay import Relay

LEASE = 4
NO_LIBRARY = {"lockstepctl": "it is a process of its own, in which no code of the user runs"}
TABLE = {}


def row(skips=None):
    """`skips` has the reason of each client that leaves the row out."""
    return lambda trouble: TABLE.setdefault(trouble.__name__, (trouble, skips or {}))


class Stage(unittest.TestCase):
    """The servers and holders of one row."""

    def __init__(self, clients):
        super().__init__()
        self.clients = clients

    def ask(self, cluster, lease=LEASE, **variables):
        self.holders = {name: Holder(cluster, name, name, lease * 1000, **variables) for name in self.clients}

    def hold(self, cluster, lease=LEASE, **variables):
        self.ask(cluster, lease, **variables)
        for holder in self.holders.values():
            holder.token()
        return cluster

    def all_do(self, order):
        for holder in self.holders.values():
            holder.tell(order)
        self.assertEqual({name: holder.has_done() for name, holder in self.holders.items()},
                         dict.fromkeys(self.clients, True), order)

    def all_keep_their_locks(self):
        time.sleep(LEASE)
        self.all_do("check")

    def wait_behind_others(self, cluster: Cluster, **variables: str) -> None:
        """Each client waits for its lock, which somebody else must hold."""
        self.ask(cluster, **variables)
        for name in self.clients:
            until(lambda name=name: cluster[0].lock(name)["waiterCount"] == 1, "a waiter")

    def all_stay_silent(self, seconds: float) -> None:
        """No client gets a grant, or gives up."""
        self.assertEqual(select.select([each.process.stdout for each in self.holders.values()], [], [], seconds)[0], [])

    def wait_through_relays(self, addresses: int) -> tuple[Cluster, list[Relay]]:
        """Each client waits for its lock, and knows so many addresses."""
        cluster = Cluster(self)
        relays = [self.enterContext(Relay(cluster[0].port)) for _ in range(addresses)]
        for name in self.clients:
            cluster[0].acquire(name)
        self.wait_behind_others(cluster, LOCKSTEP_SERVER=",".join(relay.url for relay in relays))
        return cluster, relays

    def behind_relay(self, **more):
        cluster = Cluster(self)
        relay = self.enterContext(Relay(cluster[0].port))
        self.hold(cluster, LOCKSTEP_SERVER=relay.url, **more)
        return relay

    def with_names(self, cluster, port, *addresses):
        """Returns the variables under which `locks.test` has these addresses. See slow_names.cpp."""
        (cluster.folder / "address").write_text(" ".join(addresses))
        return {"LD_PRELOAD": str(BUILD / "tests/libslow_names.so"), "NAMES": str(cluster.folder),
                "LOCKSTEP_SERVER": f"locks.test:{port}",
                "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


def has_refused_a_stranger(server: Server) -> bool:
    return " with 421 " in server.log()


def restart(server):
    server.stop()
    server.start().healthy()


@row()
def the_leader_is_killed(stage):
    stage.hold(Cluster(stage, size=3), lease=6).leader().kill()
    stage.all_keep_their_locks()
    stage.all_do("take")


@row()
def a_firewall_forgets_all_connections(stage):
    stage.behind_relay().forget_connections()
    stage.all_keep_their_locks()


@row()
def answers_take_a_fifth_of_the_lease(stage):
    stage.behind_relay().delay = LEASE / 5
    stage.all_keep_their_locks()


@row()
def all_servers_hang_and_each_holder_stops_in_time(stage):
    stage.hold(Cluster(stage))[0].signal(signal.SIGSTOP)
    time.sleep(LEASE)
    stage.assertFalse(any(holder.holds() for holder in stage.holders.values()))


@row()
def the_only_known_server_is_replaced(stage):
    cluster = stage.hold(Cluster(stage), LOCKSTEP_FIXED_SERVERS="0")
    cluster.promote(cluster.join().start())
    time.sleep(LEASE)
    must_run(LOCKSTEPCTL, "--server", cluster.urls(), "member", "remove", 1)
    cluster[0].stop()
    stage.all_keep_their_locks()


@row()
def another_cluster_takes_a_given_address(stage):
    """Its refusals end no lock and no wait, and its grants reach no waiter. Our session ids are malformed there."""
    cluster, stranger = Cluster(stage), Cluster(stage, shards=2)[0]
    relays = [stage.enterContext(Relay(cluster[0].port)) for _ in range(2)]
    servers = ",".join(relay.url for relay in relays)
    holders = stage.hold(cluster, LOCKSTEP_SERVER=servers) and stage.holders
    stage.wait_behind_others(cluster, LOCKSTEP_SERVER=servers)
    relays[0].lead_to(stranger.port)
    stage.all_stay_silent(LEASE)
    stage.assertTrue(has_refused_a_stranger(stranger))
    waiters, stage.holders = stage.holders, holders
    stage.all_do("check")
    for holder in holders.values():
        holder.process.stdin.close()
    for name, waiter in waiters.items():
        stage.assertEqual(waiter.token(), cluster[0].lock(name)["holder"]["fencingToken"])


@row()
def a_new_cluster_takes_the_only_address(stage):
    cluster = Cluster(stage)
    for name in stage.clients:
        cluster[0].acquire(name)
    stage.wait_behind_others(cluster)
    cluster[0].stop()
    shutil.rmtree(cluster[0].data)
    must_run(LOCKSTEPD, "init", "--data", cluster[0].data)
    cluster[0].start().healthy()
    stage.all_stay_silent(2 * LEASE)


@row()
def a_restored_cluster_takes_all_addresses(stage: Stage) -> None:
    """Waiters back off, and end after 30 s, so that their supervisor can restart them."""
    cluster, relays = stage.wait_through_relays(3)
    watch = start(cluster, CTL, "watch", "a", LOCKSTEP_SERVER=relays[0].url)
    stage.assertEqual(watch.stdout.readline(), "free\n")
    must_run(LOCKSTEPCTL, "--server", cluster.urls(), "backup", cluster.folder / "backup.json")
    restored = cluster.new_server()
    must_run(LOCKSTEPD, "restore", "--data", restored.data, "--backup", cluster.folder / "backup.json", "--quiet", "0")
    restored.start().healthy()
    began = time.monotonic()
    for relay in relays:
        relay.lead_to(restored.port)
    stage.all_stay_silent(15)
    before = sum(relay.connections for relay in relays)
    stage.all_stay_silent(10)
    stage.assertLessEqual(sum(relay.connections for relay in relays) - before, 10 * (len(stage.clients) + 1))
    for name, waiter in stage.holders.items():
        stage.assertEqual(waiter.process.wait(PATIENCE), 78 if name == "lockstepctl" else 1, name)
        stage.assertRegex(waiter.process.stdout.read(), "^$" if name == "lockstepctl" else "^error ClusterChanged: ")
        stage.assertFalse(restored.lock(name)["held"], name)
    stage.assertEqual(watch.wait(PATIENCE), 78)
    stage.assertLess(time.monotonic() - began, 50)


@row()
def another_cluster_takes_one_address_during_a_long_outage(stage: Stage) -> None:
    """Waiters back off there, and outlast the outage."""
    (cluster, relays), stranger = stage.wait_through_relays(2), Cluster(stage)[0]
    relays[0].lead_to(stranger.port)
    relays[1].lead_to(Front(stage, lambda *call: (503, {"error": "no leader"})).server_port)
    stage.all_stay_silent(25)
    before = relays[0].connections
    stage.all_stay_silent(12)
    stage.assertLessEqual(relays[0].connections - before, 12 * len(stage.clients))
    relays[1].lead_to(cluster[0].port)
    for name, waiter in stage.holders.items():
        cluster[0].settled("DELETE", f"/locks/{name}",
                           {"clientId": "a", "fencingToken": cluster[0].lock(name)["holder"]["fencingToken"]})
        stage.assertEqual(waiter.token(), cluster[0].lock(name)["holder"]["fencingToken"])


@row()
def a_release_reaches_another_cluster_with_the_same_grant(stage: Stage) -> None:
    for name in stage.clients:
        own, other = Cluster(stage), Cluster(stage)
        relay = stage.enterContext(Relay(own[0].port))
        holder = Holder(own, name, name, 600_000, LOCKSTEP_SERVER=f"{relay.url},{own.urls()}")
        token, caller = holder.token(), {"clientId": own[0].lock(name)["holder"]["clientId"]}
        session = other[0].settled("POST", "/sessions", caller | {"leaseDurationMs": 600_000})[1]["sessionId"]
        twin = other[0].settled("POST", f"/locks/{name}/acquire", caller | {"sessionId": session})[1]
        stage.assertEqual(twin["fencingToken"], token)
        relay.lead_to(other[0].port)
        holder.process.stdin.close()
        holder.process.wait(PATIENCE)
        stage.assertEqual((own[0].lock(name)["held"], other[0].lock(name)["held"]), (False, True), name)
        stage.assertTrue(has_refused_a_stranger(other[0]))


@row()
def an_old_cluster_takes_the_only_address(stage: Stage) -> None:
    """Up to release 0.4.0, no answer names its cluster."""
    cluster, stranger = Cluster(stage), Cluster(stage)[0]
    relay, front = stage.enterContext(Relay(cluster[0].port)), Front(stage, forward_to(stranger, without="cluster"))
    for name in stage.clients:
        cluster[0].acquire(name)
    stage.wait_behind_others(cluster, LOCKSTEP_SERVER=relay.url)
    relay.lead_to(front.server_port)
    stage.all_stay_silent(LEASE)
    stage.assertGreater(front.calls, 0)


@row(NO_LIBRARY)
def the_first_observation_and_acquire_reach_two_clusters(stage: Stage) -> None:
    cluster, stranger = Cluster(stage), Cluster(stage)[0]

    def answer(method: str, path: str, body: object, headers: dict[str, str]) -> tuple[int, object]:
        if "/watch" not in path:
            return cluster[0].call(method, path, body, headers)
        until(lambda: cluster[0].lock(unquote(path.split("/")[2]))["held"], "the acquire")
        return stranger.call(method, path, body, headers)

    stage.hold(cluster, LOCKSTEP_SERVER=Front(stage, answer).url)
    stage.all_do("observe")


@row()
def a_gateway_answers_by_itself(stage):
    cluster = Cluster(stage)
    ours = cluster[0].call("GET", "/cluster")[1]["cluster"]
    gateways = [Front(stage, lambda *call, answer=answer: answer) for answer in (
        (404, {"message": "no route"}), (200, {"cluster": ours, "opened": True, "renewed": True, "acquired": True}))]
    relays = [stage.enterContext(Relay(cluster[0].port)) for _ in gateways]
    stage.hold(cluster, LOCKSTEP_SERVER=",".join([*(relay.url for relay in relays), cluster.urls()]))
    for relay, gateway in zip(relays, gateways, strict=True):
        relay.lead_to(gateway.server_port)
    stage.all_keep_their_locks()
    stage.all_do("take")


def lose_an_address_of_a_name(stage: Stage, before: list[str], after: list[str], other_port: int) -> None:
    """127.0.0.2 passes to the other port, and 127.0.0.1 stays ours."""
    cluster = Cluster(stage)
    port = cluster[0].port
    relay = stage.enterContext(Relay(port, ("127.0.0.2", port)))
    stage.hold(cluster, **stage.with_names(cluster, port, *before))
    stage.with_names(cluster, port, *after)
    relay.lead_to(other_port)
    stage.all_keep_their_locks()
    stage.all_do("take")


@row()
def the_first_address_of_a_name_passes_to_a_gateway(stage: Stage) -> None:
    both = ["127.0.0.2", "127.0.0.1"]
    lose_an_address_of_a_name(stage, both, both, Front(stage, lambda *call: (404, "no route")).server_port)


@row()
def the_first_address_of_a_name_passes_to_another_cluster(stage: Stage) -> None:
    both = ["127.0.0.2", "127.0.0.1"]
    lose_an_address_of_a_name(stage, both, both, Cluster(stage)[0].port)


@row()
def a_name_moves_and_another_cluster_takes_its_old_address(stage: Stage) -> None:
    """The front hides our header from the other cluster, as if it ran release 0.5.0."""
    lose_an_address_of_a_name(stage, ["127.0.0.2"], ["127.0.0.1"],
                              Front(stage, forward_to(Cluster(stage)[0])).server_port)


@row()
def the_first_address_of_a_name_hangs(stage):
    cluster = Cluster(stage)
    port = cluster[0].port
    stage.enterContext(Relay(port, ("127.0.0.2", port))).flowing.clear()
    stage.hold(cluster, **stage.with_names(cluster, port, "127.0.0.2", "127.0.0.1"))
    stage.all_keep_their_locks()


def need_ipv6(stage: Stage) -> None:
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        stage.skipTest("no IPv6")


@row()
def the_ipv6_address_of_a_name_hangs(stage: Stage) -> None:
    """From 8.10 on, libcurl tries IPv6 first, whatever the order of the addresses."""
    need_ipv6(stage)
    cluster = Cluster(stage)
    port = cluster[0].port
    stage.enterContext(Relay(port, ("::1", port))).flowing.clear()
    stage.hold(cluster, **stage.with_names(cluster, port, "::1", "127.0.0.1"))
    stage.all_keep_their_locks()


@row()
def only_the_ipv6_address_of_a_name_works(stage: Stage) -> None:
    need_ipv6(stage)
    cluster = Cluster(stage)
    port = cluster.new_server().port  # nothing listens there with IPv4
    relay = stage.enterContext(Relay(cluster[0].port, ("::1", port)))
    stage.hold(cluster, **stage.with_names(cluster, port, "::1", "127.0.0.1"))
    relay.forget_connections()
    stage.all_keep_their_locks()
    stage.all_do("take")


@row()
def the_name_service_is_down_when_the_server_restarts(stage):
    cluster = Cluster(stage)
    stage.hold(cluster, lease=6, **stage.with_names(cluster, cluster[0].port, "127.0.0.1"))
    (cluster.folder / "address").unlink()
    restart(cluster[0])
    time.sleep(2)
    stage.all_keep_their_locks()


@row()
def no_thread_can_start(stage):
    cluster = Cluster(stage)
    stage.hold(cluster, **stage.with_names(cluster, cluster[0].port, "127.0.0.1"))
    (cluster.folder / "no-threads").touch()
    stage.all_keep_their_locks()
    (cluster.folder / "no-threads").unlink()
    stage.all_do("take")


@row()
def no_descriptor_is_free(stage):
    """This begins before the first renewal."""
    cluster, stage.holders = Cluster(stage), {}
    for client in stage.clients:
        holder = stage.holders[client] = Holder(cluster, client, client, LEASE * 1000)
        holder.token()
        taken = {int(name) for name in os.listdir(f"/proc/{holder.process.pid}/fd")}
        first_free = min(set(range(len(taken) + 1)) - taken)
        resource.prlimit(holder.process.pid, resource.RLIMIT_NOFILE, (first_free, first_free))
    stage.all_keep_their_locks()


@row()
def the_authority_is_replaced(stage):
    cluster = stage.hold(Cluster(stage, tls=True))
    old, new = cluster.authority, Authority(cluster.folder / "new")
    both = old.ca.read_text() + new.ca.read_text()
    pairs = [pair for role in ("server", "client") for pair in zip(old.issue(role), new.issue(role), strict=True)]
    for step in {old.ca: both}, {file: source.read_text() for file, source in pairs}, {old.ca: new.ca.read_text()}:
        for file, text in step.items():
            (cluster.folder / "draft").write_text(text)
            (cluster.folder / "draft").rename(file)
        reload(cluster[0])
        time.sleep(1)
    stage.all_keep_their_locks()


@row()
def a_server_has_a_certificate_of_a_sister_authority(stage: Stage) -> None:
    """The root is trusted, but of its intermediates only the listed one."""
    cluster = TlsCluster(stage)
    ours, sister = cluster.root.intermediate("ours"), cluster.root.intermediate("sister")
    child = ours.intermediate("child")
    server = cluster.add(sister.issue("server").send_with(sister), cluster.root)
    files = ours.issue("client").send_with(ours).options(ours, cluster.root)[1::2]
    variables = dict(zip(("LOCKSTEP_TLS_CERT", "LOCKSTEP_TLS_KEY", "LOCKSTEP_TLS_CA"), files, strict=True))
    stage.ask(cluster, **variables)
    for name, holder in stage.holders.items():
        stage.assertNotRegex(holder.process.stdout.readline(), "^held", name)
    for own in child.issue("server").send_with(child, ours), cluster.root.issue("server"):
        install(server, own, cluster.root)
        reload(server)
        stage.hold(cluster, **variables)
        for holder in stage.holders.values():
            holder.process.stdin.close()


@row(NO_LIBRARY)
def the_program_leaves_the_folder_of_its_certificates(stage):
    cluster = Cluster(stage, tls=True)
    files = [os.path.relpath(file, cluster.folder) for file in cluster.authority.options("client")[1::2]]
    stage.hold(cluster, lease=6,
               **dict(zip(("LOCKSTEP_TLS_CERT", "LOCKSTEP_TLS_KEY", "LOCKSTEP_TLS_CA"), files, strict=True)))
    stage.all_do("chdir")
    restart(cluster[0])
    time.sleep(2)
    stage.all_keep_their_locks()


@row(NO_LIBRARY)
def a_child_of_the_program_exits(stage):
    stage.hold(Cluster(stage))
    stage.all_do("fork")
    stage.all_keep_their_locks()


@row(NO_LIBRARY)
def another_wait_is_interrupted(stage):
    server = stage.hold(Cluster(stage))[0]
    server.acquire("busy")
    stage.all_do("interrupt")
    until(lambda: server.lock("busy")["waiterCount"] == 0, "the end of the waits")
    stage.all_keep_their_locks()


@row(NO_LIBRARY | {"c++": "a signal raises no exception there"})
def interrupts_strike_at_any_instruction(stage: Stage) -> None:
    stage.hold(Cluster(stage))[0].acquire("busy")
    stage.all_do("storm")
    stage.all_keep_their_locks()
    stage.all_do("take")


@row(NO_LIBRARY)
def the_logger_throws_and_other_clients_end_in_an_outage(stage):
    server = stage.hold(Cluster(stage), lease=30, MALLOC_PERTURB_="165")[0]
    server.signal(signal.SIGSTOP)
    stage.all_do("leave")
    server.signal(signal.SIGCONT)
    stage.all_do("take")
    stage.all_do("check")


@row()
def the_program_exits_without_a_release(stage):
    server = stage.hold(Cluster(stage), lease=600)[0]
    for name, holder in stage.holders.items():
        holder.tell("exit")
        stage.assertEqual(holder.process.wait(PATIENCE), 0)
        stage.assertFalse(server.lock(name)["held"], name)


@row()
def the_program_waits_for_its_child_at_the_exit(stage: Stage) -> None:
    """The child works for longer than a lease."""
    server = stage.hold(Cluster(stage))[0]
    began = time.monotonic()
    stage.all_do("delegate")
    while (held := [server.lock(name)["held"] for name in stage.clients]) and time.monotonic() < began + 6:
        stage.assertTrue(all(held), dict(zip(stage.clients, held, strict=True)))
        time.sleep(0.2)
    for name, holder in stage.holders.items():
        stage.assertEqual(holder.process.wait(PATIENCE), 0)
        until(lambda name=name: not server.lock(name)["held"], "the end of the grant")


@row({"c++": "the program's own objects release its locks, so it decides when"})
def the_program_exits_and_leaves_a_grandchild_at_work(stage: Stage) -> None:
    cluster = stage.hold(Cluster(stage), lease=600)
    for name, holder in stage.holders.items():
        holder.tell("abandon")
        stage.assertEqual(holder.process.wait(PATIENCE), 0)
        is_held = cluster[0].lock(name)["held"]
        worker = (cluster.folder / f"{name}.pid").read_text().strip()
        stage.assertTrue(is_held or not os.path.exists(f"/proc/{worker}"), name)


@row(NO_LIBRARY)
def the_program_blocks_a_signal_right_after_it_makes_a_client(stage: Stage) -> None:
    cluster = Cluster(stage)
    stage.hold(cluster, **stage.with_names(cluster, cluster[0].port, "127.0.0.1"))
    for _ in range(20):
        stage.all_do("signal")


def play(name):
    trouble, skips = TABLE[name]
    for client, reason in skips.items():
        print(f"{name}: without {client}, because {reason}")
    stage = Stage([client for client in CLIENTS if client not in skips])
    with contextlib.ExitStack() as stack:
        stack.callback(stage.doCleanups)
        trouble(stage)


class Table(unittest.TestCase):
    def test_each_client_comes_through_each_trouble(self):
        """LOCKSTEP_TROUBLE chooses rows by a part of their name."""
        names = [name for name in TABLE if os.environ.get("LOCKSTEP_TROUBLE", "") in name]
        self.assertTrue(names)
        with ThreadPoolExecutor(3) as pool:
            for name, result in [(name, pool.submit(play, name)) for name in names]:
                with self.subTest(name):
                    result.result()


if __name__ == "__main__":
    unittest.main()
