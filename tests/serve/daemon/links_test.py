"""The links between real servers: addresses that change or are reused, and many snapshots at once."""

import json
import socket
import struct
import unittest

from cluster import PATIENCE, Cluster, until

UPGRADE = b"GET /peer HTTP/1.1\r\nHost: x\r\nUpgrade: lockstep-peer\r\n\r\n"


def start_at(server, address):
    server.address = address
    server.start()


def all_log(servers, addresses):
    return all(address in str(server.groups()) for server in servers for address in addresses)


class LinksTest(unittest.TestCase):
    def test_a_majority_serves_although_a_dead_members_address_leads_to_a_live_one(self):
        cluster = Cluster(self, 3)
        first, second, dead = cluster.servers
        dead.kill()
        second.kill()
        start_at(second, dead.address)
        until(lambda: "member 1 expects member 3 at this address" in second.log(), "a misdirected dial")
        for number in range(20):
            first.acquire(f"job{number}")
        self.assertEqual(first.settled("DELETE", "/cluster/members/3")[0], 200)
        self.assertNotIn("lost the connection", second.log())

    def test_all_members_exchange_their_addresses(self):
        cluster = Cluster(self, 3)
        token = cluster[0].acquire("job")
        addresses = [server.address for server in cluster.servers]
        for server in cluster.servers:
            server.kill()
        for server, address in zip(cluster.servers, addresses[1:] + addresses[:1]):
            start_at(server, address)
        for server in cluster.servers:
            self.assertEqual(server.lock("job")["holder"]["fencingToken"], token)
        wanted = [server.address for server in cluster.servers]
        until(lambda: [member["address"] for member in cluster[0].groups()[0]["members"]] == wanted, "the moves")

    def test_two_members_that_move_at_once_find_each_other_through_the_third(self):
        cluster = Cluster(self, 3)
        stays, *movers = cluster.servers
        stays.kill()
        movers[0].acquire("job")  # only a mover can lead now
        for server in movers:
            server.kill()
        for server in movers:
            start_at(server, cluster.new_server().address)
        stays.start()
        until(lambda: all_log(cluster.running(), [server.address for server in movers]), "the new addresses")
        stays.kill()
        movers[0].acquire("other")

    def test_a_learner_that_moves_is_found(self):
        cluster = Cluster(self, 1)
        learner = cluster.join().start().healthy()
        cluster[0].acquire("job")
        learner.lock("job")
        until(lambda: all_log([learner], [cluster[0].address]), "the learner's first entries")
        learner.stop()
        start_at(learner, cluster.new_server().address)
        until(lambda: all_log([cluster[0]], [learner.address]), "the new address")

    def test_an_old_server_that_wanted_another_member_does_not_replace_the_link(self):
        cluster = Cluster(self, 2)
        number = int(cluster[1].call("GET", "/cluster")[1]["cluster"], 16)
        with socket.create_connection(("127.0.0.1", cluster[1].port), PATIENCE) as stray:
            stray.sendall(UPGRADE + struct.pack("<IIQIBB", 18, 1, number, 1, 1, 0))
            stray.shutdown(socket.SHUT_WR)
            introduction = stray.makefile("rb").read().partition(b"\r\n\r\n")[2]
        address = cluster[1].address.encode()
        heading = struct.pack("<IIQIBB", 18 + len(address), 1, number, 1, 2, len(address))
        self.assertEqual(introduction, heading + address)
        cluster[1].acquire("job")
        self.assertNotIn("lost the connection", cluster[1].log())

    def test_a_member_gets_more_snapshots_at_once_than_the_send_queue_holds(self):
        """Each shard's first piece has 1 MiB, and the queue has 16."""
        shards = 20
        cluster = Cluster(self, 1, shards=shards, options=())
        first = cluster[0]
        request = json.dumps({"clientId": "c" * 100, "leaseDurationMs": 3_600_000}).encode()
        callers = [first.connect() for _ in range(100)]
        for caller in callers:
            self.addCleanup(caller.close)
        while min(group["appliedIndex"] for group in first.groups()) < 10_200:  # a session is in each shard
            for caller in callers:
                caller.request("POST", "/sessions", request)
            for caller in callers:
                caller.getresponse().read()
        second = cluster.join().start()
        until(lambda: all(group["appliedIndex"] >= 10_200 for group in second.groups()), "all snapshots")
        self.assertNotIn("lost the connection", second.log())


if __name__ == "__main__":
    unittest.main()
