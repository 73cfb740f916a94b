"""`lockstepctl release --force` against real servers."""

import time
import unittest

from cluster import Cluster
from ctl_support import ctl


class Release(unittest.TestCase):
    def expect(self, code, pattern, done):
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertRegex(done.stdout + done.stderr, pattern)

    def test_the_next_holder_waits_for_the_lease_also_after_a_restart(self):
        server = Cluster(self, shards=2)[0]
        began = time.monotonic()
        token = server.acquire("a/b", "stuck", 5000)
        grant = {"clientId": "stuck", "fencingToken": token}
        self.expect(2, "needs --force", ctl(server.url, "release", "a/b"))
        self.expect(2, "type: lockstepctl locks 'a b;c'", ctl(server.url, "release", "a b;c"))
        self.expect(1, "nobody holds the lock a", ctl(server.url, "release", "--force", "a"))
        self.assertEqual(server.call("POST", "/locks/a%2Fb/renew", grant)[0], 200)
        self.expect(0, rf"a/b is taken from stuck \(token {token}\); the next holder waits",
                    ctl(server.url, "release", "--force", "a/b"))
        self.expect(0, r"s +since \d{4}-\S+Z\n +revoked", ctl(server.url, "locks"))
        server.kill()
        server.start().healthy()
        self.expect(0, r"at least since \d{4}-\S+Z\n +revoked", ctl(server.url, "locks"))
        status, refusal = server.call("POST", "/locks/a%2Fb/renew", grant)
        self.assertEqual(status, 409)
        self.assertIn("revoked", refusal["error"])
        wanted = {"clientId": "next", "leaseDurationMs": 5000, "waitMs": 50_000}
        self.assertEqual(server.call("POST", "/locks/a%2Fb/acquire", wanted)[0], 200)
        self.assertGreaterEqual(time.monotonic() - began, 5)

    def test_only_an_admin_skips_the_wait_and_learns_the_risk(self):
        cluster = Cluster(self, tls=True)
        server, command = cluster[0], ("release", "--force", "--immediately", "job")
        server.acquire("job", "stuck")
        self.expect(77, "admin", ctl(server.url, *cluster.authority.options("client"), *command))
        self.assertTrue(server.lock("job")["held"])
        self.expect(0, "may work on beside the next", ctl(server.url, *cluster.authority.options("admin"), *command))
        self.assertFalse(server.lock("job")["held"])


if __name__ == "__main__":
    unittest.main()
