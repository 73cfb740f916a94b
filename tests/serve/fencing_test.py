"""examples/fencing, with a real server and a real SIGSTOP."""

import subprocess
import sys
import unittest

from cluster import PATIENCE, ROOT, until
from ctl_support import DEAD_URL, server_for_module
from relay import Relay

EXAMPLE = ROOT / "examples/fencing"
sys.path.insert(0, str(EXAMPLE))
from accounts import Accounts, StaleToken  # noqa: E402
from lock_client import Lock, LockError  # noqa: E402


def setUpModule():
    global SERVER
    SERVER = server_for_module()


class Demo(unittest.TestCase):
    def demo(self, *options):
        return subprocess.run([sys.executable, "-B", EXAMPLE / "demo.py", "--server", SERVER.url, *options],
                              capture_output=True, text=True, timeout=PATIENCE)

    def test_the_table_refuses_the_paused_holder(self):
        done = self.demo()
        self.assertRegex(done.stdout, r"(?s)worker-b writes 120\n.*refuses worker-a.*the balance is 130")
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_without_the_check_an_update_is_lost(self):
        done = self.demo("--no-fencing")
        self.assertIn("the balance is 110: lost update", done.stdout)
        self.assertEqual((done.returncode, done.stderr), (1, ""))

    def test_a_read_fences_older_holders_too(self):
        accounts = Accounts(":memory:")
        accounts.create("savings", 100)
        accounts.read("savings", 1)
        accounts.read("savings", 2)
        with self.assertRaises(StaleToken):
            accounts.write("savings", 110, 1)
        self.assertEqual(accounts.balance("savings"), 100)


class Client(unittest.TestCase):
    def test_it_renews_and_gives_up_before_a_rival_gets_the_lock(self):
        with Relay(SERVER.port) as relay, Lock([DEAD_URL, relay.url], "a/b", "me", lease=3) as lock:
            until(lambda: b"".join(relay.requests).count(b"/renew") >= 4, "renewals beyond the first lease")
            self.assertTrue(lock.is_held())
            relay.flowing.clear()
            with Lock([SERVER.url], "a/b", "rival") as rival:
                self.assertFalse(lock.is_held())
                self.assertGreater(rival.token, lock.token)
            relay.flowing.set()
        self.assertFalse(SERVER.settled("GET", "/locks/a%2Fb")[1]["held"])

    def test_it_survives_a_lost_answer_and_reports_a_held_lock(self):
        with Relay(SERVER.port) as relay:
            relay.answers_to_lose, relay.only_to = 1, b"/acquire"
            with Lock([relay.url], "retry", "me", lease=600, wait=0), self.assertRaisesRegex(LockError, "held"):
                Lock([SERVER.url], "retry", "me", wait=0).__enter__()
            self.assertEqual(b"".join(relay.requests).count(b"/acquire"), 2)

    def test_it_sends_no_acquire_to_a_server_that_hangs(self):
        with Relay(SERVER.port) as hung:
            hung.flowing.clear()
            with Lock([hung.url, SERVER.url], "first-hangs", "me") as lock:
                self.assertTrue(lock.is_held())
            self.assertNotIn(b"/acquire", b"".join(hung.requests))

    def test_it_tries_the_next_server_even_when_its_wait_is_over(self):
        with Relay(SERVER.port) as hung:
            hung.hang_at = b"/acquire"
            with Lock([hung.url, SERVER.url], "hangs-later", "me", wait=0) as lock:
                self.assertTrue(lock.is_held())


if __name__ == "__main__":
    unittest.main()
