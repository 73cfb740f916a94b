"""The C++ client and lockstepctl on three real servers of etcd, under kills, pauses and cuts."""

import random
import threading
import time
import unittest
from typing import Callable

from client_test import PROGRAMS, run_case
from cluster import LOCKSTEPCTL, until
from etcd_cluster import Etcd, Member, answer_of, ended, line_of, needs_etcd


def oblige(etcd: Etcd, verb: str, what: str, *rest: str) -> None:
    """Does to the servers what a case of client_cases asks for."""
    if verb in ("pause", "resume"):
        for member in etcd.members if what == "all" else [etcd.members[int(what)]]:
            getattr(member, verb)()
    elif verb == "see":
        until(lambda: tuple(key["name"].split("-", 2)[-1] for key in etcd.queue("a")[1:]) == rest)
    elif verb == "queue":
        etcd.job("a", what)
        until(lambda: len(etcd.queue("a")) == 3)
    else:
        etcd.call("kv/deleterange", {"key": etcd.queue(what)[0]["key"]})


def strike(member: Member, kind: str, seconds: float) -> None:
    begin, end = {"kill": (member.kill, member.start), "pause": (member.pause, member.resume),
                  "cut": (member.connected.clear, member.connected.set)}[kind]
    begin()
    time.sleep(seconds)
    end()


@needs_etcd
class Contract(unittest.TestCase):
    def test_the_cases_of_lockstepd_pass(self) -> None:
        etcd = Etcd(self)
        for case in ("contract", "threads", "cancel", "election", "a revoked lock among many",
                     "a callback ends its client", "all servers hang", "a waiter's server hangs"):
            # A case pauses the first server for a whole lease. As the leader, it could then end all grants.
            leader = etcd.leader()
            etcd.members = [*(one for one in etcd.members if one is not leader), leader]
            with self.subTest(case):
                run_case(etcd, case, oblige)

    def test_the_model_answers_as_real_servers_do(self) -> None:
        done = Etcd(self).start(PROGRAMS / "etcd_model_cases").communicate()[0]
        self.assertIn("All tests passed", done)

    def under_faults(self, etcd: Etcd, work: Callable[[], None]) -> None:
        """Repeats the work while each kind of fault hits the leader and then a follower."""
        is_over, failures, chance = threading.Event(), [], random.Random(1)

        def repeat() -> None:
            try:
                while not is_over.is_set():
                    work()
            except AssertionError as failure:
                failures.append(failure)
        worker = threading.Thread(target=repeat)
        worker.start()
        try:
            for kind in "kill", "pause", "cut":
                for hits_leader in True, False:
                    time.sleep(chance.uniform(0.5, 1.5))
                    leader = etcd.leader()
                    strike(next(one for one in etcd.members if (one is leader) == hits_leader), kind, 3.5)
        finally:
            is_over.set()
            worker.join()
        self.assertEqual(failures, [])

    def test_the_contract_holds_under_faults(self) -> None:
        etcd, chance = Etcd(self), random.Random(2)

        def work() -> None:
            run_case(etcd, "contract", oblige, LOCKSTEP_SERVER=etcd.urls(chance.choice(etcd.members)))
            time.sleep(0.2)
        self.under_faults(etcd, work)

    def test_no_deposit_is_lost_under_faults(self) -> None:
        etcd, made = Etcd(self), []

        def work() -> None:
            workers = [etcd.start(PROGRAMS / "deposit", LOCKSTEP_SERVER=etcd.urls(one)) for one in etcd.members]
            made.extend(int(line_of(worker).split()[1]) for worker in workers)
        self.under_faults(etcd, work)
        self.assertEqual(int((etcd.folder / "balance").read_text().split()[0]), sum(made))
        self.assertGreater(sum(made), 90 * len(made))


@needs_etcd
class Servers(unittest.TestCase):
    def test_the_keepalive_of_a_deposed_leader_does_not_count(self) -> None:
        etcd = Etcd(self)
        old = etcd.leader()
        others = ",".join(f"etcd://127.0.0.1:{one.port}" for one in etcd.members if one is not old)
        holder = etcd.start(PROGRAMS / "holder_probe", "a", 10_000, 100, LOCKSTEP_SERVER=f"etcd://127.0.0.1:{old.port}")
        self.assertIn("held", line_of(holder))
        lease = etcd.queue("a")[0]["lease"]
        old.connected.clear()
        old.pause()
        rival = etcd.job("a", "rival", LOCKSTEP_SERVER=others)
        time.sleep(6.5)
        old.resume()
        self.assertEqual(old.call("lease/keepalive", {"ID": lease})["result"]["TTL"], "10")
        self.assertTrue(line_of(rival))
        self.assertEqual(answer_of(holder, "check"), "no")

    def test_holders_outlast_a_leader_that_hangs(self) -> None:
        etcd = Etcd(self)
        holders = [etcd.job(one.name, "holder", LOCKSTEP_SERVER=etcd.urls(one)) for one in etcd.members]
        self.assertTrue(all(line_of(holder) for holder in holders))
        strike(etcd.leader(), "pause", 13)
        self.assertEqual([holder.poll() for holder in holders], [None] * 3)

    def test_a_waiter_and_an_observer_leave_a_member_that_is_cut_off(self) -> None:
        etcd = Etcd(self)
        leader = etcd.leader()
        lonely = next(one for one in etcd.members if one is not leader)
        holder = etcd.job("a", "holder", LOCKSTEP_SERVER=etcd.urls(leader))
        self.assertTrue(line_of(holder))
        waiter = etcd.job("a", "waiter", LOCKSTEP_SERVER=etcd.urls(lonely))
        observer = etcd.start(LOCKSTEPCTL, "watch", "a", LOCKSTEP_SERVER=etcd.urls(lonely))
        self.assertIn("held by holder", line_of(observer))
        token = etcd.clients_are("a", "holder", "waiter")[1]["create_revision"]
        lonely.connected.clear()
        ended(holder)
        self.assertEqual(line_of(waiter), token)
        self.assertEqual(line_of(observer), f"held by waiter with token {token}")

    def test_an_election_goes_on_after_all_servers_restart(self) -> None:
        etcd = Etcd(self)
        first = etcd.job("a", "first", "--lease", "30s", "--value", "a:1")
        self.assertTrue(line_of(first))
        second = etcd.job("a", "second", "--value", "b:2")
        etcd.clients_are("a", "first", "second")
        observer = etcd.start(LOCKSTEPCTL, "watch", "a")
        self.assertTrue(line_of(observer).endswith(": a:1"))
        for member in etcd.members:
            member.kill()
        for member in etcd.members:
            member.start()
        etcd.leader()
        self.assertEqual(ended(first)[0], 0)
        self.assertTrue(line_of(second))
        self.assertTrue(line_of(observer).endswith(": b:2"))

    def test_a_client_ends_during_an_outage(self) -> None:
        etcd = Etcd(self, 1)
        probe = etcd.start(PROGRAMS / "holder_probe", "a", 10_000, 0)
        self.assertIn("held", line_of(probe))
        etcd.members[0].kill()
        code, errors = ended(probe)
        self.assertEqual(code, 0)
        self.assertIn("locks may stay until their lease expires", errors)

    def test_a_restore_that_lowers_the_revision_ends_the_client(self) -> None:
        etcd = Etcd(self, 1)
        member = etcd.members[0]
        etcd.etcdctl("snapshot", "save", etcd.folder / "backup")
        for _ in range(10):
            etcd.call("kv/put", {"key": "eA=="})
        probe = etcd.start(PROGRAMS / "holder_probe", "a", 30_000, 200)
        token = int(line_of(probe).split()[1])
        observer = etcd.start(LOCKSTEPCTL, "watch", "a")
        self.assertIn("held by", line_of(observer))
        member.kill()
        member.data = etcd.folder / "restored"
        etcd.etcdctl("snapshot", "restore", etcd.folder / "backup", *member.identity())
        member.start()
        until(lambda: answer_of(probe, "check") == "no")
        self.assertLess(int(line_of(etcd.job("a", "newcomer"))), token)  # it cannot tell
        self.assertEqual(answer_of(probe, "changed"), "yes")
        self.assertIn("revision has gone back", ended(probe)[1])
        self.assertEqual(ended(observer)[0], 78)


if __name__ == "__main__":
    unittest.main()
