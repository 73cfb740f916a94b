"""The C++ client and lockstepctl in processes that fork or exit, and on networks that misbehave."""

import os
import shutil
import time
import unittest

from client_test import run_case, start, waiters_are
from cluster import LOCKSTEPCTL, PATIENCE, Cluster, must_run
from ctl_support import ctl
from relay import Relay

LEARN = {"LOCKSTEP_FIXED_SERVERS": "0"}


class Case(unittest.TestCase):
    def behind_relays(self, cluster):
        self.relays = [self.enterContext(Relay(server.port)) for server in cluster.servers]
        return {"LOCKSTEP_SERVER": ",".join(relay.url for relay in self.relays)}

    def replace_servers(self, cluster):
        for old in list(cluster.servers):
            cluster.promote(cluster.join().start())
            time.sleep(2)  # clients hear of the new member with their next renewal
            must_run(LOCKSTEPCTL, "--server", cluster.urls(), "member", "remove", old.id)
            old.stop()

    def oblige(self, cluster, verb, what, *rest):
        if verb == "see":
            waiters_are(cluster[-1], list(rest))
        elif verb == "restart":
            cluster[int(what)].stop()
            cluster[int(what)].start().healthy()
        elif verb == "kill":
            cluster.leader().kill()
        elif verb == "forget":
            for relay in self.relays:
                relay.forget_connections()
        elif verb == "delay":
            for relay in self.relays:
                relay.delay = float(what)
        elif what == "servers":
            self.replace_servers(cluster)
        else:
            place = ("certificate", "key").index(what)
            shutil.copy(cluster.authority.issue("client", "next")[place], cluster.authority.issue("client")[place])

    def check(self, case, relays=False, **shape):
        cluster = Cluster(self, **shape)
        run_case(cluster, case, self.oblige, **(self.behind_relays(cluster) if relays else LEARN))
        return cluster


class Library(Case):
    def test_a_child_holds_and_releases_nothing(self):
        self.check("a child holds nothing\\, and releases nothing", tls=True)

    @unittest.skipIf("TSAN_OPTIONS" in os.environ, "ThreadSanitizer allows a child no threads")
    def test_a_child_can_make_a_client(self):
        self.check("a child can make a client of its own", tls=True)

    def test_other_processes_keep_no_wait_alive(self):
        self.check("other processes keep no wait alive")

    def test_a_global_client_releases_its_lock_at_the_exit(self):
        self.assertFalse(self.check("a global client", tls=True)[0].lock("a")["held"])

    def test_a_global_client_outlives_openssl(self):
        # Once OpenSSL has ended, the client must not free its connections.
        run_case(Cluster(self, tls=True), "a global client after the application's own OpenSSL", self.oblige,
                 ASAN_OPTIONS="detect_leaks=0", **LEARN)

    def test_dead_connections_cost_no_lock(self):
        for size in 1, 3:
            self.check("dead connections", relays=True, size=size)

    def test_a_slow_answer_is_an_answer(self):
        self.check("slow answers", relays=True, size=3)

    def test_a_new_certificate_ends_no_wait(self):
        self.check("a certificate is replaced during a wait", tls=True)

    def test_clients_follow_the_members(self):
        self.check("all servers are replaced", size=3)

    def test_a_wait_for_the_own_lock_gets_a_warning(self):
        self.check("a thread that waits for its own lock is warned")

    def test_renewals_need_no_new_descriptor(self):
        self.check("the application takes all descriptors")


class Control(Case):
    def job(self, cluster, lease, **variables):
        job = start(cluster, LOCKSTEPCTL, "lock", "--lease", lease, "a", "--", "sh", "-c", "echo runs; exec cat",
                    **variables)
        self.assertEqual(job.stdout.readline(), "runs\n")
        return job

    def assert_ends_well(self, job):
        job.stdin.close()
        self.assertEqual(job.wait(PATIENCE), 0)

    def test_a_job_and_a_watch_follow_the_members(self):
        cluster = Cluster(self)
        job = self.job(cluster, "4s", **LEARN)
        watch = start(cluster, LOCKSTEPCTL, "watch", "a", **LEARN)
        self.assertIn("held by", watch.stdout.readline())
        cluster.promote(cluster.join().start())
        time.sleep(4)
        must_run(LOCKSTEPCTL, "--server", cluster.urls(), "member", "remove", 1)
        cluster[0].stop()
        time.sleep(4)
        self.assert_ends_well(job)
        self.assertEqual(watch.stdout.readline(), "free\n")

    def test_a_job_that_waits_for_its_own_lock_gets_a_warning(self):
        url = Cluster(self).urls()
        done = ctl(url, "lock", "a", "--", LOCKSTEPCTL, "--server", url, "lock", "--wait", "100ms", "a", "--", "true")
        self.assertEqual(done.returncode, 75)
        self.assertIn("not re-entrant", done.stderr)

    def test_an_acquire_says_that_it_ignores_a_value(self):
        server = Cluster(self)[0]
        for extra, status in ({"value": "v"}, 200), ({"atLeastMs": 5}, 409):
            answer = server.settled("POST", "/locks/a/acquire", {"clientId": "a", "leaseDurationMs": 9000} | extra)
            self.assertEqual(answer[0], status)
            self.assertIn("campaign", answer[1]["warning"])
        self.assertNotIn("value", server.lock("a")["holder"])


if __name__ == "__main__":
    unittest.main()
