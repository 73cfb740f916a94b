"""Several real servers: forwarding, majorities, stops, pauses, shards, and new members."""

import signal
import unittest

from cluster import Cluster, until

ACQUIRE = {"clientId": "b", "leaseDurationMs": 600_000}


def token_of(server, key):
    return server.lock(key)["holder"]["fencingToken"]


class MembersTest(unittest.TestCase):
    def test_any_server_takes_any_call(self):
        cluster = Cluster(self, 3)
        last = 0
        for place in range(3):
            first, second, third = (cluster[(place + step) % 3] for step in range(3))
            token = first.acquire("job")
            self.assertGreater(token, last)
            last = token
            self.assertEqual(second.settled("POST", "/locks/job/acquire", ACQUIRE)[0], 409)
            grant = {"clientId": "a", "fencingToken": token}
            self.assertEqual(second.settled("POST", "/locks/job/renew", grant)[0], 200)
            third.settled("DELETE", "/locks/job", grant)
            self.assertFalse(first.lock("job")["held"])

    def test_a_minority_grants_and_renews_nothing(self):
        cluster = Cluster(self, 3)
        token = cluster[0].acquire("held")
        alone = cluster.leader()
        others = [server for server in cluster.servers if server is not alone]
        for server in others:
            server.kill()
        renewal = alone.connect()
        self.addCleanup(renewal.close)
        renewal.request("POST", "/locks/held/renew", b'{"clientId":"a","fencingToken":%d}' % token)
        self.assertIn(alone.call("POST", "/locks/job/acquire", ACQUIRE)[0], (503, 504))
        self.assertIn(renewal.getresponse().status, (503, 504))
        until(lambda: alone.call("GET", "/health")[0] == 503)
        others[0].start()
        self.assertEqual(token_of(others[0], "held"), token)

    def test_sigterm_hands_leadership_over(self):
        cluster = Cluster(self, 3, options=("--election-timeout", "3s"))
        token = cluster[0].acquire("job")
        leader = cluster.leader()
        self.assertEqual(leader.stop(), 0)
        self.assertRegex(leader.log(), r"(?s)stopping.*member \d leads.*stopped")
        self.assertEqual(token_of(cluster.running()[0], "job"), token)

    def test_a_paused_leader_is_replaced_and_returns(self):
        cluster = Cluster(self, 3)
        paused = cluster.leader()
        other = next(server for server in cluster.servers if server is not paused)
        paused.signal(signal.SIGSTOP)
        token = other.acquire("job")
        until(lambda: f"member {paused.id}: it does not answer" in other.log(), "the end of the silent connection")
        paused.signal(signal.SIGCONT)
        self.assertEqual(paused.settled("POST", "/locks/job/acquire", ACQUIRE)[0], 409)
        self.assertEqual(token_of(paused, "job"), token)

    def test_shards_survive_the_loss_of_all_processes(self):
        cluster = Cluster(self, 3, shards=4)
        tokens = {f"job{number}": cluster[number % 3].acquire(f"job{number}") for number in range(24)}
        for server in cluster.servers:
            server.kill()
        for server in cluster.servers:
            server.start()
        self.assertEqual({key: token_of(cluster[1], key) for key in tokens}, tokens)
        until(lambda: all(group["locks"] > 0 for group in cluster[1].groups()))

    def test_all_members_are_replaced_and_the_holder_keeps_its_lock(self):
        cluster = Cluster(self, 3)
        token = cluster[0].acquire("job")
        for old in cluster.servers[:3]:
            new = cluster.join().start()
            cluster.promote(new)
            self.assertEqual(new.settled("DELETE", f"/cluster/members/{old.id}")[0], 200)
            self.assertEqual(old.stop(), 0)
            self.assertEqual(new.settled("POST", "/locks/job/renew", {"clientId": "a", "fencingToken": token})[0], 200)
        self.assertEqual([member["id"] for member in cluster.leader().groups()[0]["members"]], [4, 5, 6])

    def test_members_move_to_a_host_name(self):
        cluster = Cluster(self, 3)
        for server in cluster.servers[:3]:
            server.stop()
            address = f"localhost:{cluster.new_server().port}"
            server.start("--listen", address)
            server.address = address
            until(lambda: all(address in str(other.groups()) for other in cluster.running()), "the new address")
        for server in cluster.running():
            server.kill()
        for server in cluster.servers[:3]:
            server.start()
        cluster[2].acquire("job")


if __name__ == "__main__":
    unittest.main()
