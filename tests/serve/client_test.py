"""The C++ client, its examples, and leader election with lockstepctl."""

import json
import os
import signal
import subprocess
import threading
import unittest
from pathlib import Path

from cluster import BUILD, LOCKSTEPCTL, PATIENCE, ROOT, Cluster, run, until
from ctl_support import DEAD_URL, ENVIRONMENT, ctl

# Another folder has them when they are built with a sanitizer, or from the packages.
PROGRAMS = Path(os.environ.get("LOCKSTEP_CLIENTS", BUILD / "tests"))


def start(cluster, *command, **variables):
    environment = ENVIRONMENT | {"LOCKSTEP_SERVER": cluster.urls()}
    if cluster.authority:
        files = cluster.authority.options("client")[1::2]
        environment |= dict(zip(("LOCKSTEP_TLS_CERT", "LOCKSTEP_TLS_KEY", "LOCKSTEP_TLS_CA"), files))
    process = cluster.test.enterContext(subprocess.Popen(
        command, env=environment | variables, cwd=cluster.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        text=True))
    watchdog = threading.Timer(2 * PATIENCE, process.kill)
    watchdog.start()
    cluster.test.addCleanup(watchdog.cancel)
    cluster.test.addCleanup(process.kill)
    return process


def waiters_are(server, names):
    until(lambda: [waiter["clientId"] for waiter in server.lock("a")["waiters"]] == names, f"the waiters {names}")


def run_case(cluster, case, oblige, **variables):
    """Runs a case of client_cases. `oblige` does to the servers what the case asks for."""
    process = start(cluster, PROGRAMS / "client_cases", case, **variables)
    output = ""
    for line in process.stdout:
        output += line
        if line.startswith("please "):
            oblige(cluster, *line.split()[1:])
            print("done", file=process.stdin, flush=True)
    cluster.test.assertEqual(process.wait(), 0, output)
    cluster.test.assertIn("All tests passed", output)


class Cases(unittest.TestCase):
    def oblige(self, cluster, verb, what, *rest):
        last = cluster[-1]
        if verb in ("pause", "resume"):
            for server in cluster.servers if what == "all" else [cluster[int(what)]]:
                server.signal(signal.SIGSTOP if verb == "pause" else signal.SIGCONT)
        elif verb == "see":
            waiters_are(last, list(rest))
        elif verb == "queue":
            start(cluster, LOCKSTEPCTL, "--server", last.url, "lock", "--client-id", what, "a", "--", "cat")
            until(lambda: last.lock("a")["waiterCount"] == 2)
        else:
            self.assertEqual(last.settled("POST", f"/locks/{what}/revoke")[0], 200)

    def check(self, case, **shape):
        cluster = Cluster(self, **shape)
        run_case(cluster, case, self.oblige)

    def test_keeps_the_contract_of_locks(self):
        self.check("contract", size=3)

    def test_threads_of_two_clients_take_turns(self):
        self.check("threads", size=3, shards=2)

    def test_a_loss_is_told_while_all_servers_hang(self):
        self.check("all servers hang", size=3)

    def test_a_waiter_keeps_its_place_when_its_server_hangs(self):
        self.check("a waiter's server hangs", size=3)

    def test_a_cancelled_wait_leaves_nothing(self):
        self.check("cancel")

    def test_a_revocation_ends_only_its_own_lock(self):
        self.check("a revoked lock among many")

    def test_a_callback_may_end_its_client(self):
        self.check("a callback ends its client")

    def test_an_election_over_tls(self):
        self.check("election", tls=True)

    def test_mistakes_throw_and_cost_no_lock(self):
        self.check("mistakes")


class Examples(unittest.TestCase):
    def test_no_deposit_is_lost(self):
        cluster = Cluster(self, 3)
        workers = [start(cluster, PROGRAMS / "deposit") for _ in range(3)]
        until((cluster.folder / "balance").exists)
        cluster.leader().kill()
        self.assertEqual([worker.wait() for worker in workers], [0, 0, 0])
        self.assertEqual((cluster.folder / "balance").read_text().split()[0], "300")

    def test_both_candidates_lead_in_turn(self):
        cluster = Cluster(self)
        first = start(cluster, PROGRAMS / "election", "a:1")
        self.assertIn("the leader is a:1\n", first.stdout)
        start(cluster, PROGRAMS / "election", "b:2")
        self.assertIn("the leader is b:2\n", first.stdout)


class Situations(unittest.TestCase):
    def test_both_clients_pass_with_a_paused_leader_or_holder(self):
        folder = Cluster(self, 0).folder
        in_python = f"/usr/bin/python3 -B {ROOT}/examples/adapters/lockstepd_client.py"
        for adapter in PROGRAMS / "lockstepd_client", in_python:
            done = run(BUILD / "lockstep", "live", "lockstepd-cluster", "--adapter", adapter, "--simulate",
                       "--ttl", "10s", "--situation", "leader-paused,holder-paused", cwd=folder)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class Control(unittest.TestCase):
    def test_watch_follows_the_values_across_a_failover(self):
        cluster = Cluster(self, 3)
        plain = start(cluster, LOCKSTEPCTL, "watch", "a")
        self.assertEqual(plain.stdout.readline(), "free\n")
        job = start(cluster, LOCKSTEPCTL, "lock", "--client-id", "me", "--value", "10.0.0.1:80", "a", "--", "cat")
        self.assertRegex(plain.stdout.readline(), r"^held by me with token \d+: 10.0.0.1:80$")
        self.assertIn("value: 10.0.0.1:80", ctl(cluster[2].url, "locks").stdout)
        cluster[0].kill()
        cluster[1].kill()
        cluster[1].start()
        line = ctl(cluster.urls(), "watch", "--once", "--json", "a").stdout
        self.assertEqual(json.loads(line)["holder"]["value"], "10.0.0.1:80")
        job.stdin.close()
        self.assertEqual(plain.stdout.readline(), "free\n")

    def test_bad_input_is_named(self):
        done = ctl(Cluster(self).urls(), "lock", "--value", "x" * 1025, "a", "--", "true")
        self.assertEqual(done.returncode, 2)
        self.assertIn("--value is invalid", done.stderr)
        self.assertEqual(ctl(DEAD_URL, "--timeout", "200ms", "watch", "a").returncode, 69)

    def test_a_forced_release_stops_a_job_within_its_short_lease(self):
        cluster = Cluster(self)
        job = start(cluster, LOCKSTEPCTL, "lock", "--lease", "2s", "--at-least", "50m", "a", "--",
                    "sh", "-c", "echo runs; exec cat")
        job.stdout.readline()
        self.assertEqual(ctl(cluster.urls(), "release", "--force", "a").returncode, 0)
        self.assertEqual(job.wait(PATIENCE), 76)
        until(lambda: not cluster[0].lock("a")["held"])


class Exit(unittest.TestCase):
    def test_a_lock_that_stays_gets_one_warning(self):
        cluster = Cluster(self)
        for is_down in False, True:
            holder = start(cluster, "sh", "-c", 'exec "$0" a 600000 0 2>&1', PROGRAMS / "holder_probe")
            self.assertRegex(holder.stdout.readline(), "^held ")
            if is_down:
                cluster[0].kill()
            self.assertEqual(holder.communicate("exit\n")[0].count("no server has confirmed"), is_down)

    def test_a_lock_stays_only_if_work_may_go_on_under_it(self):
        cluster = Cluster(self)
        for order, name, used, stays in (("exit", "a", "a", False), ("abandon child", "b", "b", True),
                                         ("abandon thread", "c", "c-next", True)):
            with self.subTest(order):
                holder = start(cluster, "sh", "-c", f'exec "$0" {name} 600000 0 2>&1', PROGRAMS / "holder_probe")
                self.assertRegex(holder.stdout.readline(), "^held ")
                print(order, file=holder.stdin, flush=True)
                self.assertEqual(holder.wait(PATIENCE), 0)
                self.assertEqual(cluster[0].lock(used)["held"], stays)
                self.assertEqual("may still work under them" in holder.communicate()[0], stays)


if __name__ == "__main__":
    unittest.main()
