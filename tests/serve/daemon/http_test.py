"""How lockstepd treats HTTP connections: odd, malformed, large, slow and too many requests."""

import email.utils
import http.client
import json
import re
import resource
import select
import socket
import struct
import time
import unittest

from cluster import PATIENCE, Cluster, answer_of, call_on, until

BODY = b'{"clientId":"a","leaseDurationMs":600000}'


def post(key, body=BODY, headers=b""):
    return b"POST /locks/%s/acquire HTTP/1.1\r\nHost: x\r\n%sContent-Length: %d\r\n\r\n%s" % (
        key, headers, len(body), body)


def read_answer(connection):
    response = http.client.HTTPResponse(connection)
    response.begin()
    return answer_of(response)


def read_all(connection):
    return b"".join(iter(lambda: connection.recv(65_536), b""))


class HttpTest(unittest.TestCase):
    def start(self, *options, **popen):
        self.server = Cluster(self)[0]
        if options or popen:
            self.server.stop()
            self.server.start(*options, **popen).healthy()
        return self.server

    def test_answers_that_nobody_reads_share_a_limit(self):
        server = self.start("--max-connections", 64, "--request-timeout", "10m")
        for number in range(1000):
            server.acquire(f"{number:01024}")
        deaf = [self.enterContext(socket.socket()) for _ in range(30)]
        for connection in deaf:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            connection.connect(("127.0.0.1", server.port))
            connection.sendall(b"GET /locks?limit=1000 HTTP/1.1\r\nHost: x\r\n\r\n" * 40)
        time.sleep(0.1)
        until(lambda: re.search(r"^lockstep_connections [12]?[0-9]$", self.metrics_text(), re.M), "fewer connections")
        self.assertEqual(len(server.call("GET", "/locks?limit=1000")[1]["locks"]), 1000)

    def metrics_text(self):
        connection = self.server.connect()
        self.addCleanup(connection.close)
        connection.request("GET", "/metrics", headers={"Connection": "close"})
        return connection.getresponse().read().decode()

    def test_names_have_a_limit_in_bytes(self):
        server = self.start("--max-name-bytes", 2002)
        token = server.acquire("a" * 1000)
        other = server.acquire("b" * 1000)
        body = {"clientId": "a", "leaseDurationMs": 1000}
        self.assertEqual(server.call("POST", "/locks/c/acquire", body)[0], 429)
        self.assertEqual(server.call("POST", "/sessions", body)[0], 429)
        self.assertEqual(server.call("POST", "/locks/" + "b" * 1000 + "/revoke")[0], 200)
        self.assertEqual(server.call("POST", "/locks/c/acquire", body)[0], 429)
        server.call("DELETE", "/locks/" + "a" * 1000, {"clientId": "a", "fencingToken": token})
        server.call("DELETE", "/locks/" + "b" * 1000, {"clientId": "a", "fencingToken": other})
        server.acquire("c")

    def test_a_session_with_a_revoked_lock_is_renewed_only_in_part(self):
        server = self.start()
        session = server.call("POST", "/sessions", {"clientId": "a", "leaseDurationMs": 600_000})[1]["sessionId"]
        for key in "xy":
            server.call("POST", f"/locks/{key}/acquire", {"clientId": "a", "sessionId": session})
        self.assertEqual(server.call("POST", "/locks/x/revoke")[0], 200)
        self.assertEqual(server.call("POST", f"/sessions/{session}/renew", {"clientId": "a"})[0], 409)
        answer = server.call("POST", f"/sessions/{session}/renew", {"clientId": "a", "partial": True})
        self.assertEqual([lock["resourceKey"] for lock in answer[1]["locks"]], ["y"])

    def send(self, data=b""):
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.server.port), PATIENCE))
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sendall(data)
        return connection

    def metric(self, name):
        text = self.server.call("GET", "/metrics")[1]
        return float(re.search(f"^{re.escape(name)} (.*)$", text, re.MULTILINE).group(1))

    def test_all_usual_forms_of_a_request_work(self):
        self.start()
        chunked = b"POST /locks/chunks/acquire HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n" + b"".join(
            b"%x\r\n%s\r\n" % (len(part), part) for part in (BODY[:7], BODY[7:], b""))
        for request in (post(b"form", headers=b"Content-Type: application/x-www-form-urlencoded\r\n"), chunked,
                        post(b"old").replace(b"HTTP/1.1", b"HTTP/1.0"), b"\r\n" + post(b"after-empty-line"),
                        post(b"proxied").replace(b" /locks", b" http://x:1/locks"), post(b"k" * 1_024),
                        post(b"largest", BODY.ljust(4_096))):
            with self.subTest(request[:40]):
                self.assertEqual(read_answer(self.send(request))[0], 200)
        connection = self.send()
        for byte in chunked.replace(b"chunks", b"pieces"):
            connection.sendall(bytes([byte]))
        self.assertEqual(read_answer(connection)[0], 200)
        token = self.server.acquire("job")
        self.assertEqual(self.server.call("DELETE", "/locks/job", {"clientId": "a", "fencingToken": token}),
                         (200, {"released": True}))

    def test_head_continue_and_half_closed_connections(self):
        self.start()
        answer = read_all(self.send(b"HEAD /health HTTP/1.0\r\n\r\n"))
        self.assertTrue(answer.startswith(b"HTTP/1.1 200 OK\r\n") and answer.endswith(b"\r\n\r\n"), answer)
        connection = self.send(post(b"asks-first", headers=b"Expect: 100-continue\r\n")[:-len(BODY)])
        self.assertEqual(connection.recv(100), b"HTTP/1.1 100 Continue\r\n\r\n")
        connection.sendall(BODY)
        self.assertEqual(read_answer(connection)[0], 200)
        connection = self.send(post(b"half"))
        connection.shutdown(socket.SHUT_WR)
        self.assertEqual(read_answer(connection)[0], 200)

    def test_a_request_needs_one_valid_host(self):
        self.start()
        for status, *hosts in ((400,), (400, b"a", b"a"), (400, b"a b"), (400, b"a/b"), (400, b"u@a"), (400, b"a:b"),
                               (400, b"[::1"), (400, b"[::1]x"), (400, b"::1"), (400, b"\xff"), (200, b""),
                               (200, b"lock_a-1.example.com:7400"), (200, b"[::1]"), (200, b"[fe80::1%eth0]:1")):
            headers = b"".join(b"Host: %s\r\n" % host for host in hosts)
            self.assertEqual(read_answer(self.send(b"GET /health HTTP/1.1\r\n%s\r\n" % headers))[0], status, hosts)
        self.assertEqual(read_answer(self.send(post(b"job").replace(b"Host: x\r\n", b"")))[0], 400)
        self.assertFalse(self.server.lock("job")["held"])

    def test_http_1_0_with_a_transfer_encoding_ends_its_connection(self):
        self.start()
        head = b"GET /health HTTP/1.0\r\nConnection: keep-alive\r\n"
        chunked = head + b"Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n"
        answers = read_all(self.send(head + b"\r\n" + chunked + post(b"job")))
        self.assertEqual(re.findall(rb"Connection: (\S+)", answers), [b"keep-alive", b"close"])
        self.assertFalse(self.server.lock("job")["held"])

    def test_each_answer_has_the_date(self):
        self.start()
        for request in (b"GET /health HTTP/1.0\r\n\r\n", b"GET /metrics HTTP/1.0\r\n\r\n", b"hello\r\n\r\n"):
            time.sleep(1)
            before = int(time.time()) - 1  # the server reads a coarse clock
            date = re.search(r"\r\nDate: (.*)\r\n", read_all(self.send(request)).decode()).group(1)
            self.assertIn(date, [email.utils.formatdate(at, usegmt=True) for at in range(before, int(time.time()) + 1)])

    def test_pipelined_requests_are_answered_in_order(self):
        self.start()
        padding = b"X-Padding: " + b"x" * 2_000 + b"\r\n"  # more than the server reads at once
        requests = [post(b"job%d" % (number // 2), headers=padding) for number in range(60)]
        requests.append(b"GET /health HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        answers = read_all(self.send(b"".join(requests)))
        self.assertEqual(re.findall(rb"HTTP/1.1 (\d+)", answers), [b"200", b"409"] * 30 + [b"200"])

    def test_bad_requests_get_a_json_refusal(self):
        self.start()
        head = b"POST /locks/job/acquire HTTP/1.1\r\nHost: x\r\n"
        for status, request in (
                (400, b"\x16\x03\x01\x02\x00\x01"), (400, b"hello\r\n\r\n"), (400, b"GET /health HTTP/2.0\r\n\r\n"),
                (400, head + b"Content-Length: -1\r\n\r\n"), (400, head + b"no colon\r\n\r\n"),
                (400, post(b"job", headers=b"Content-Length: 3\r\n")),
                (400, post(b"job", headers=b"Transfer-Encoding: chunked\r\n")),
                (400, head + b"Transfer-Encoding: gzip\r\n\r\n"),
                (400, head + b"Transfer-Encoding: chunked\r\n\r\nxyz\r\n"),
                (400, post(b"job", headers=b"Idempotency-Key: 1\r\nidempotency-key: 2\r\n")),
                (400, post(b"job", b"{")), (400, b"GET /peer HTTP/1.1\r\nHost: x\r\n\r\n"),
                (403, post(b"job", headers=b"Origin: http://example.com\r\n")),
                (405, b"POST /metrics HTTP/1.1\r\nHost: x\r\n\r\n"), (404, b"GET /nothing HTTP/1.1\r\nHost: x\r\n\r\n"),
                (413, post(b"job", BODY.ljust(4_097))), (413, post(b"job", BODY.ljust(3_000_000))),
                (413, head + b"Expect: 100-continue\r\nContent-Length: 99999999999\r\n\r\n"),
                (413, head + b"Transfer-Encoding: chunked\r\n\r\n" + b"100\r\n%s\r\n" % bytes(256) * 17),
                (413, head + b"Transfer-Encoding: chunked\r\n\r\n1;" + b"x" * 60_000),
                (431, post(b"k" * 20_000)), (431, post(b"job", headers=b"A: b\r\n" * 3_000)),
                (431, post(b"k" * 9_000, headers=b"A: " + b"b" * 9_000 + b"\r\n"))):
            with self.subTest(request[:90]):
                answer = read_answer(self.send(request))
                self.assertEqual(answer[0], status)
                self.assertTrue(answer[1]["error"])
        self.assertFalse(self.server.lock("job")["held"])
        self.assertEqual(self.metric('lockstep_requests_total{call="other",status="431"}'), 3)
        for _ in range(200):
            self.server.call("GET", "/nothing")
        self.assertLess(self.server.log().count("warning"), 100)

    def test_slow_and_silent_callers_are_cut_off(self):
        self.start("--request-timeout", "1s", "--idle-timeout", "1s")
        silent, cut = self.send(), self.send(post(b"job")[:-1])
        idle = self.send(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n")
        dripping = self.send(b"GET /health HTTP/1.1\r\nHost: x\r\nA: ")
        while not select.select([dripping], [], [], 0.05)[0]:
            dripping.sendall(b"x")
        self.assertEqual(read_answer(dripping)[0], 408)
        self.assertEqual(read_answer(cut)[0], 408)
        self.assertEqual(read_all(silent), b"")
        self.assertIn(b"200 OK", read_all(idle))

    def test_a_wait_outlasts_the_timeouts_and_ends_with_its_connection(self):
        self.start("--request-timeout", "1s", "--idle-timeout", "1s")
        token = self.server.acquire("job")
        waiters = []
        for name in ("closes", "resets", "stays"):
            body = {"clientId": name, "leaseDurationMs": 600_000, "waitMs": 600_000}
            waiters.append(self.send(post(b"job", json.dumps(body).encode())))
            until(lambda: self.server.lock("job")["waiterCount"] == len(waiters))
        self.assertEqual(read_all(self.send()), b"")  # takes as long as the timeouts
        waiters[0].close()
        waiters[1].setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        waiters[1].close()
        until(lambda: self.server.lock("job")["waiters"] == [{"clientId": "stays"}])
        self.server.call("DELETE", f"/locks/job?clientId=a&fencingToken={token}")
        self.assertEqual(read_answer(waiters[2])[0], 200)

    def test_a_release_answers_one_of_500_waiters(self):
        self.start()
        token = self.server.acquire("job")
        body = b'{"clientId":"w","leaseDurationMs":600000,"waitMs":600000}'
        waiters = [self.send(post(b"job", body)) for _ in range(500)]
        until(lambda: self.metric("lockstep_waiting_calls") == 500)
        self.server.call("DELETE", f"/locks/job?clientId=a&fencingToken={token}")
        self.assertEqual(read_answer(select.select(waiters, [], [], PATIENCE)[0][0])[0], 200)
        self.assertEqual(self.server.lock("job")["waiterCount"], 499)
        self.assertEqual(select.select(waiters, [], [], 0)[0], [])

    def test_too_many_connections_refuse_only_new_acquires(self):
        self.start("--request-timeout", "600s",
                   preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (30, 100)))
        self.assertIn("the limit of 100 open files", self.server.log())
        holder = self.server.connect()
        self.addCleanup(holder.close)
        grant = call_on(holder, "POST", "/locks/job/acquire", json.loads(BODY))[1]
        renewal = {"clientId": "a", "fencingToken": grant["fencingToken"]}
        crowd = [self.send() for _ in range(200)]
        status, body = read_answer(self.send(post(b"other")))
        self.assertEqual(status, 503)
        self.assertIn("too many connections", body["error"])
        self.assertEqual(call_on(holder, "POST", "/locks/job/renew", renewal)[0], 200)
        self.assertEqual(self.server.call("POST", "/locks/job/renew", renewal)[0], 200)
        self.assertIn(b" 101 ", self.send(b"GET /peer HTTP/1.1\r\nHost: x\r\nUpgrade: lockstep-peer\r\n\r\n").recv(100))
        for connection in crowd:
            connection.close()
        self.server.acquire("other")

    def test_the_server_survives_without_descriptors(self):
        self.start()
        limits = resource.prlimit(self.server.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(self.server.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        connection = self.send(post(b"job"))
        until(lambda: "cannot accept a connection: Too many open files" in self.server.log())
        resource.prlimit(self.server.process.pid, resource.RLIMIT_NOFILE, limits)
        self.assertEqual(read_answer(connection)[0], 200)

    def test_wrong_peers_are_refused(self):
        self.start()
        cluster = int(self.server.call("GET", "/cluster")[1]["cluster"], 16)

        def hello(version=1, of=cluster, member=2):
            return struct.pack("<IIQIBB", 18, version, of, 1, member, 0)

        to_member_1 = struct.pack("<IIQIBBB", 19, 2, cluster, 1, 2, 0, 1)
        for frames, words in ((hello(version=2), "version 2"), (hello(of=cluster ^ 1), "belongs to cluster"),
                              (hello(member=1), "like this server"), (b"\xff\xff\xff\x00", "expected at most 1024"),
                              (to_member_1 + b"\x01\0\0\0x\xff\xff\xff\xff", "lost the connection with member 2")):
            read_all(self.send(b"GET /peer HTTP/1.1\r\nHost: x\r\nUpgrade: lockstep-peer\r\n\r\n" + frames))
            until(lambda: words in self.server.log(), words)
        self.assertIn("refused a message of member 2", self.server.log())
        self.server.acquire("job")

    def test_metrics_count_what_happened(self):
        self.start()
        self.server.acquire("job")
        self.server.call("POST", "/locks/job/acquire", json.loads(BODY))
        for name in ('lockstep_requests_total{call="acquire",status="200"}', 'lockstep_locks{shard="0"}',
                     'lockstep_requests_total{call="acquire",status="409"}', 'lockstep_is_leader{shard="0"}',
                     "lockstep_leader_changes_total"):
            self.assertEqual(self.metric(name), 1, name)
        self.assertGreater(self.metric("lockstep_disk_sync_seconds_count"), 2)


if __name__ == "__main__":
    unittest.main()
