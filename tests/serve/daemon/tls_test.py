"""Missing and wrong credentials are refused, from callers and between servers."""

import http.client
import socket
import ssl
import unittest

from cluster import LOCKSTEPD, Authority, Cluster, answer_of, run, until

ACQUIRE = ("POST", "/locks/job/acquire", {"clientId": "a", "leaseDurationMs": 600_000})
PEER = ("GET", "/peer", None, {"Connection": "Upgrade", "Upgrade": "lockstep-peer"})
ADMINISTRATION = [("GET", "/cluster"), ("GET", "/cluster/backup"), ("DELETE", "/cluster/members/1"),
                  ("POST", "/cluster/members", {"address": "127.0.0.1:1"}), ("POST", "/cluster/leader", {"member": 1}),
                  ("POST", "/cluster/members/1/promote")]


class TlsTest(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self, tls=True)
        self.server = self.cluster[0]
        self.authority = self.cluster.authority

    def status(self, role, call):
        return self.server.call(*call, context=self.authority.context(role))[0]

    def test_without_a_role_only_health_answers(self):
        for role in (None, "accounting"):
            self.assertEqual(self.status(role, ("GET", "/health")), 200)
            for call in (ACQUIRE, ("GET", "/locks"), ("GET", "/metrics"), PEER, *ADMINISTRATION):
                self.assertEqual(self.status(role, call), 401, (role, call))
        self.assertFalse(self.server.lock("job")["held"])

    def test_a_client_may_only_use_locks(self):
        self.assertEqual(self.status("client", ACQUIRE), 200)
        self.assertEqual(self.status("client", ("GET", "/metrics")), 200)
        for call in (PEER, *ADMINISTRATION):
            self.assertEqual(self.status("client", call), 403, call)

    def test_a_401_names_a_scheme(self):
        connection = self.server.connect(self.authority.context(None))
        self.addCleanup(connection.close)
        connection.request("GET", "/locks")
        self.assertRegex(connection.getresponse().getheader("WWW-Authenticate"), r'^\w+ realm="\w+"$')

    def test_a_monitor_may_only_look(self):
        grant = {"clientId": "a", "fencingToken": self.server.acquire("held")}
        lease = {"clientId": "a", "leaseDurationMs": 600_000}
        session = self.server.call("POST", "/sessions", lease)[1]["sessionId"]
        looks = [("GET", path) for path in ("/health", "/metrics", "/cluster", "/locks", "/locks/held")]
        for call in looks:
            self.assertEqual(self.status("monitor", call), 200, call)
        for call in (ACQUIRE, ("POST", "/locks/held/renew", grant), ("DELETE", "/locks/held", grant),
                     ("DELETE", "/locks/held?force=true"), ("POST", "/sessions", lease),
                     ("POST", f"/sessions/{session}/renew", lease), ("DELETE", f"/sessions/{session}", lease),
                     PEER, *ADMINISTRATION):
            self.assertEqual(self.status("monitor", call), 200 if call in looks else 403, call)
        self.assertEqual([self.server.lock(key)["held"] for key in ("held", "job")], [True, False])

    def test_only_a_server_may_send_raft_messages(self):
        self.assertEqual(self.status("admin", ("GET", "/cluster")), 200)
        self.assertEqual(self.status("admin", PEER), 403)
        self.assertEqual(self.status("server", PEER), 101)

    def test_another_authority_and_plain_http_are_refused(self):
        context = self.authority.context(None)
        context.load_cert_chain(*Authority(self.cluster.folder / "foreign").issue("admin"))
        with self.assertRaises(OSError):
            self.server.call(*ACQUIRE, context=context)
        until(lambda: "TLS: unable to get local issuer certificate" in self.server.log())
        plain = http.client.HTTPConnection(self.server.address)
        self.addCleanup(plain.close)
        plain.request("GET", "/health")
        self.assertEqual(answer_of(plain.getresponse()), (400, {"error": "this server speaks TLS; use https://"}))
        self.assertFalse(self.server.lock("job")["held"])

    def test_three_servers_work_and_large_answers_arrive(self):
        for _ in range(2):
            self.cluster.promote(self.cluster.join().start())
        for number in range(60):
            self.cluster[number % 3].acquire(f"{number}" + "x" * 1_000)
        self.assertEqual(self.server.stop(), 0)
        self.assertEqual(len(self.cluster[2].settled("GET", "/locks")[1]["locks"]), 60)

    def test_a_server_dials_only_a_server_with_the_right_name(self):
        learner = self.cluster.join()
        foreign = Authority(self.cluster.folder / "foreign").options("server")
        for options, words in ((self.authority.options("server", "elsewhere.example"), "IP address mismatch"),
                               (foreign[:4], "unable to get local issuer certificate")):
            learner.start(*options)
            self.server.stop()
            self.server.start()
            until(lambda: words in self.server.log(), words)
            self.assertNotIn("connected with", self.server.log() + learner.log())
            learner.kill()

    def test_a_server_sends_nothing_to_a_client_at_a_members_address(self):
        learner = self.cluster.join()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.authority.issue("client"))
        listener = self.enterContext(socket.create_server(("127.0.0.1", learner.port)))

        def first_bytes():
            try:
                with listener.accept()[0] as accepted, context.wrap_socket(accepted, server_side=True) as connection:
                    return connection.recv(100)
            except OSError:
                return b""

        until(lambda: self.assertEqual(first_bytes(), b"") or "does not have OU=server" in self.server.log())

    def test_joining_and_serving_need_the_right_certificate(self):
        new = self.cluster.new_server()
        done = run(LOCKSTEPD, "join", "--data", new.data, "--server", self.server.url, "--address", new.address,
                   *self.authority.options("client"))
        self.assertEqual(done.returncode, 1)
        self.assertEqual(len(self.server.groups()[0]["members"]), 1)
        self.server.stop()
        for options, words in ((self.authority.options("client"), "expected OU=server"),
                               (["--tls-key", self.authority.issue("client")[1]], "cannot use --tls-key"),
                               (["--tls-ca", self.cluster.folder / "missing"], "cannot use --tls-ca")):
            done = run(*self.server.command(*options))
            self.assertEqual(done.returncode, 1)
            self.assertIn(words, done.stderr)


if __name__ == "__main__":
    unittest.main()
