"""What `lockstepctl lock` leaves behind when it ends: nothing, or the lock for --at-least."""

import contextlib
import pathlib
import signal
import time
import unittest

from cluster import PATIENCE, Cluster, until
from ctl_support import DEAD_URL, ctl, server_for_module
from relay import Relay
from wrapper_test import BUSY, UNAVAILABLE, Wrapper

USAGE = 2


def setUpModule():
    global SERVER
    SERVER = server_for_module()


def wait_for(server, name):
    """Returns when a rival has got the lock."""
    body = {"clientId": "rival", "leaseDurationMs": 100, "waitMs": PATIENCE * 500}
    status, answer = server.settled("POST", f"/locks/{name}/acquire", body)
    assert status == 200, answer


class LateAcquires(unittest.TestCase):
    """The first server hangs just when the acquire arrives, and takes it after the wrapper has ended."""

    def setUp(self):
        self.hung = self.enterContext(Relay(SERVER.port))
        self.hung.hang_at = b"/acquire"
        self.servers = f"{self.hung.url},{SERVER.url}"

    def assert_harmless(self, name):
        (late,) = [request for request in self.hung.requests if b"/acquire" in request]
        with contextlib.closing(SERVER.connect()) as connection:
            connection.connect()
            connection.sock.sendall(late)
            self.assertIn(b" 409 ", connection.sock.recv(4096))
        self.assertFalse(SERVER.lock(name)["held"])

    def test_after_the_job_ran_through_another_server(self):
        done = ctl(self.servers, "--timeout", "1s", "lock", "--wait", "0", "--lease", "1h", "ran", "--", "true")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assert_harmless("ran")

    def test_after_another_server_said_that_the_lock_is_held(self):
        token = SERVER.acquire("held")
        done = ctl(self.servers, "--timeout", "1s", "lock", "--wait", "0", "--lease", "1h", "held", "--", "true")
        self.assertEqual(done.returncode, BUSY)
        SERVER.settled("DELETE", "/locks/held", {"clientId": "a", "fencingToken": token})
        self.assert_harmless("held")

    def test_after_a_signal(self):
        with Wrapper("signal", "true", "--lease", "1h", server=self.servers) as wrapper:
            until(lambda: b"/acquire" in b"".join(self.hung.requests), "the acquire")
            wrapper.process.terminate()
            self.assertEqual((wrapper.end(), wrapper.errors), (128 + signal.SIGTERM, ""))
        self.assert_harmless("signal")

    def test_without_another_server_it_warns_and_the_withdrawal_comes_late_too(self):
        done = ctl(self.hung.url, "--timeout", "1s", "lock", "--wait", "0", "--lease", "1h", "alone", "--", "true")
        self.assertEqual(done.returncode, UNAVAILABLE)
        self.assertIn("the lock may be taken for one lease", done.stderr)
        sessions = SERVER.groups()[0]["sessions"]
        self.hung.flowing.set()
        until(lambda: SERVER.groups()[0]["sessions"] < sessions, "the end of the session")
        self.assert_harmless("alone")


class Waiting(unittest.TestCase):
    def test_a_waiter_keeps_its_place_for_many_leases_in_each_shard(self):
        server = Cluster(self, shards=3)[0]
        token = server.acquire("long")
        with Relay(server.port) as relay, Wrapper("long", "true", "--lease", "2s", server=relay.url) as wrapper:
            until(lambda: b"".join(relay.requests).count(b"/renew") >= 7, "two leases")
            server.settled("DELETE", "/locks/long", {"clientId": "a", "fencingToken": token})
            self.assertEqual((wrapper.end(), wrapper.errors), (0, ""))
            self.assertEqual(b"".join(relay.requests).count(b"/acquire"), 1)
        self.assertEqual([group["sessions"] for group in server.groups()], [0, 0, 0])


def keepers():
    """The processes that wait to release a lock of this test."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if DEAD_URL.encode() + b"\0" in (process / "environ").read_bytes() \
                    and (process / "comm").read_text() == "lock-keeper\n":
                found.append(int(process.name))
    return found


class AtLeast(unittest.TestCase):
    def lock(self, *arguments):
        return ctl(SERVER.url, "lock", *arguments)

    def test_a_fleet_runs_its_job_once_whatever_its_exit_code(self):
        for code in (0, 3):
            options = ("--at-least", "1h", f"fleet-{code}", "--", "sh", "-c", f"echo ran; exit {code}")
            runs = [self.lock(*options), self.lock("--skip-if-held", *options), self.lock(*options)]
            self.assertEqual([(run.returncode, run.stdout) for run in runs], [(code, "ran\n"), (0, ""), (BUSY, "")])
            self.assertEqual([run.stderr for run in runs[:2]], ["", ""])
        self.assertEqual(keepers(), [])

    def test_a_lease_too_short_to_renew_is_refused(self):
        done = self.lock("--at-least", "5m", "--lease", "0", "short", "--", "true")
        self.assertEqual(done.returncode, 2)
        self.assertIn("--lease", done.stderr)

    def test_the_lock_is_free_after_that_time_and_not_before(self):
        # The lease is longer than the time, as long, or would have begun again with a renewal.
        for lease, job in (("1h", "true"), ("2s", "true"), ("2s", "sleep 1")):
            with self.subTest(lease=lease, job=job):
                began = time.monotonic()
                done = self.lock("--at-least", "2s", "--lease", lease, "--wait", "30s", "free", "--", *job.split())
                self.assertEqual((done.returncode, done.stderr), (0, ""))
                wait_for(SERVER, "free")
                self.assertGreaterEqual(time.monotonic() - began, 2)

    def test_a_longer_job_releases_at_its_end(self):
        self.assertEqual(self.lock("--at-least", "100ms", "--lease", "1h", "long", "--", "sleep", "0.2").returncode, 0)
        self.assertFalse(SERVER.lock("long")["held"])

    def test_a_restart_does_not_begin_the_time_again(self):
        server = Cluster(self)[0]
        done = ctl(server.url, "lock", "--at-least", "60s", "--lease", "1s", "cron", "--", "true")
        self.assertEqual(done.returncode, 0)
        until(lambda: server.lock("cron")["holder"]["atLeastMs"] < 55_000)
        server.kill()
        self.assertLess(server.start().lock("cron")["holder"]["atLeastMs"], 58_500)

    def test_the_time_outlasts_a_killed_wrapper_and_a_change_of_leaders(self):
        cluster = Cluster(self, 3)
        began = time.monotonic()
        with Wrapper("kill", 'echo up >"$1"; exec sleep 200', "--at-least", "5s", "--lease", "1s",
                     server=cluster.urls()) as wrapper:
            wrapper.hear("up")
        cluster.leader().kill()
        wait_for(cluster.leader(), "kill")
        self.assertGreaterEqual(time.monotonic() - began, 5)

    def test_a_time_beyond_the_servers_limit_is_refused(self):
        for options, complaint in (("--at-least 2h", "--at-least 2h; expected at most 1h; .*--lease-max"),
                                   ("--at-least 2h --lease 3h", "--lease 3h; expected at most 1h; .*--lease-max"),
                                   ("--lease 61m", "--lease 61m; expected at most 1h; .*--lease-max"),
                                   ("--lease 50ms", "--lease 50ms; expected at least 100ms$")):
            with self.subTest(options):
                done = self.lock(*options.split(), "x", "--", "echo", "started")
                self.assertEqual((done.returncode, done.stdout), (USAGE, ""))
                self.assertRegex(done.stderr, "the server refuses " + complaint)

    def test_an_outage_is_no_reason_to_skip(self):
        done = ctl(DEAD_URL, "--timeout", "300ms", "lock", "--skip-if-held", "x", "--", "echo", "started")
        self.assertEqual((done.returncode, done.stdout), (UNAVAILABLE, ""))
        self.assertIn("cannot connect", done.stderr)


if __name__ == "__main__":
    unittest.main()
