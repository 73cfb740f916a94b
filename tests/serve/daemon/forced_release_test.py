"""What a server logs about a forced release."""

import signal
import unittest

from cluster import Cluster, until


class ForcedReleaseTest(unittest.TestCase):
    def test_each_one_is_logged_with_lock_holder_token_and_caller(self):
        server = Cluster(self, tls=True)[0]
        self.assertEqual(server.call("POST", "/locks/free/revoke", {})[0], 409)
        for number in range(8):
            token = server.acquire(f"a/{number}", "worker 7")
            action = "revoke" if number else "%72evoke"
            self.assertEqual(server.call("POST", f"/locks/a%2F{number}/{action}", {"immediately": number > 3})[0], 200)
            self.assertRegex(server.log(), rf'127.0.0.1:\d+ \(/OU=admin/CN=\S+\) revoked lock "a/{number}" '
                             rf'of holder "worker 7" with token {token}{", immediately" * (number > 3)}\n')
        self.assertEqual(server.log().count("forced release"), 8)

    def test_it_is_logged_although_the_caller_has_left(self):
        server = Cluster(self)[0]
        server.acquire("job")
        server.signal(signal.SIGSTOP)
        connection = server.connect()
        connection.request("POST", "/locks/job/revoke", b"{}")
        connection.close()
        server.signal(signal.SIGCONT)
        until(lambda: 'revoked lock "job" of holder "a"' in server.log(), "the line")


if __name__ == "__main__":
    unittest.main()
