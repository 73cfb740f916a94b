"""The commands of lockstepctl that operate a cluster, its certificates, and its errors."""

import json
import ssl
import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer

from cluster import LOCKSTEPCTL, LOCKSTEPD, ROOT, Cluster, call_on, must_run, run, until
from ctl_support import DEAD_URL, ENVIRONMENT, ctl
from front import Front

CERTIFICATE = ROOT / "examples/service/certificate"


class Case(unittest.TestCase):
    def expect(self, code, text, done):
        self.assertEqual(done.returncode, code, done)
        self.assertRegex(done.stderr if done.stderr else done.stdout, text)
        return done.stdout

    def impostor(self, body, context=None):
        """Returns the URL of a server that answers each call with 200 and this body, or with body()."""
        class Handler(BaseHTTPRequestHandler):
            def answer(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                text = body() if callable(body) else body
                self.wfile.write(f"HTTP/1.0 200 OK\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
            do_GET = do_POST = answer

        server = self.enterContext(HTTPServer(("127.0.0.1", 0), Handler))
        if context:
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"{'https' if context else 'http'}://127.0.0.1:{server.server_port}"


class Usage(Case):
    def test_help_and_version(self):
        self.expect(0, r"\Alockstepctl \d+\.\d+\.\d+\n\Z", ctl(DEAD_URL, "--version"))
        self.expect(0, "LOCKSTEP_FENCING_TOKEN", ctl(DEAD_URL, "lock", "--help"))

    def test_a_wrong_command_line_is_explained(self):
        for line, text in {
            "": "a command is missing", "stats": "--help", "member list": "type: lockstepctl status",
            "leader one": "lockstepctl leader --help", "member add": "lockstepctl member add --help",
            "lock --ttl 5s a -- true": "lockstepctl lock --help", "lock a --": "COMMAND is missing",
            "member remove -1": "--help", "member remove 0x2": "--help", "member remove 4294967297": "--help",
            "lock a": "NAME -- COMMAND", "lock a true": "NAME -- COMMAND", "status -- true": "only `lock`",
            "lock --lease 10 a -- true": "with a unit", "lock --wait=-1s a -- true": "with a unit",
            "lock --grace 4s a -- true": "a third of the lease", "--timeout 0 status": "too short",
            "--tls-ca x status": "does not use TLS",
        }.items():
            with self.subTest(line):
                self.expect(2, text, ctl(DEAD_URL, *line.split()))
        self.expect(2, "with a unit", ctl(DEAD_URL, "lock", "--wait", "", "a", "--", "true"))
        for servers in ("", DEAD_URL + "/locks", DEAD_URL + ",", DEAD_URL.replace("http", "ftp")):
            self.expect(2, "is not valid", ctl(servers, "status"))

    def test_no_server_or_another_service_answers(self):
        self.expect(69, "cannot connect: Connection refused; check that lockstepd runs", ctl(DEAD_URL, "status"))
        for body in ("<html>", "{}", '{"acquired":true,"fencingToken":3}', '{"groups":7,"locks":7}'):
            url = self.impostor(body)
            for command in ("status", "locks", "backup -", "lock a -- echo started"):
                with self.subTest(body=body, command=command):
                    done = ctl(url, "--timeout", "200ms", *command.split())
                    self.assertEqual(self.expect(69, "lockstepd", done), "")

    def test_the_answer_of_a_gateway_is_no_answer(self) -> None:
        server = Cluster(self)[0]
        for answer in (404, {"message": "no route"}), (404, {"error": "no route"}), (200, {"status": "ok"}):
            servers = f"{Front(self, lambda *call, answer=answer: answer).url},{server.url}"
            server.acquire("a")
            for command in "status", "locks", "locks a", "backup -", "leader 1", "release a --force --immediately":
                with self.subTest(answer=answer, command=command):
                    self.expect(0, ".", ctl(servers, *command.split()))


class Operating(Case):
    def test_members_and_leaders_change(self):
        cluster = Cluster(self, size=2, shards=2)
        learner = cluster.join().start().healthy()
        urls = f"{DEAD_URL},{cluster.urls()}"
        self.expect(1, rf"2 shards\n(.*\n)+ +3 +{learner.address} +learner .* member add 3\n", ctl(urls, "status"))
        self.expect(1, "is a learner", ctl(urls, "leader", 3))
        self.expect(0, "member 3 is a voter", ctl(urls, "member", "add", 3))
        self.expect(0, "member 3 is the leader", ctl(urls, "leader", 3, "--shard", 1))
        self.expect(1, "there is no member 9; `lockstepctl status`", ctl(urls, "member", "remove", 9))
        self.expect(2, "--shard is invalid", ctl(urls, "leader", 3, "--shard", 2))

        cluster[0].kill()
        status = json.loads(self.expect(1, ".", ctl(urls, "status", "--json")))
        self.assertEqual([(member["id"], member["voter"], "error" in member) for member in status["members"]],
                         [(1, True, True), (2, True, False), (3, True, False)])
        until(lambda: all(group["leader"] > 1 for group in cluster[1].groups()), "new leaders")
        self.expect(0, "member 1 is removed", ctl(urls, "member", "remove", 1))
        until(lambda: ctl(urls, "status").returncode == 0, "a healthy cluster")

    def test_a_member_that_is_behind_is_not_healthy(self):
        def view(member, index):
            members = [{"id": number, "address": url, "voter": True} for number, url in enumerate(urls, 1)]
            group = {"group": 0, "leader": 1, "commitIndex": index, "appliedIndex": index, "storedIndex": index,
                     "locks": 0, "quiet": False, "members": members}
            return json.dumps({"cluster": "c", "member": member, "shards": 1, "groups": [group]})

        indexes = iter(())
        urls = [self.impostor(lambda: view(1, 900)), self.impostor(lambda: view(2, next(indexes, 100)))]
        for first in urls:
            self.expect(1, r"leader .* ok\n.* catching up; entries behind: 800\n",
                        ctl(first, "--timeout", "1s", "status"))
        indexes = iter((899, 900))
        self.expect(0, "voter +900 +0 +ok", ctl(urls[0], "status"))

    def test_status_shows_the_end_of_the_quiet_time(self):
        def view():
            group = {"group": 0, "leader": 1, "commitIndex": 1, "appliedIndex": 1, "storedIndex": 1, "locks": 0,
                     "quiet": True, "members": [{"id": 1, "address": url, "voter": True}]}
            return json.dumps({"cluster": "c", "member": 1, "shards": 1, "groups": [group]} | more)

        url = self.impostor(view)
        for more, end in (({}, ""), ({"quietForMs": 89_001}, ", in 90 s")):
            self.expect(1, f"until old leases have ended{end}\n", ctl(url, "status"))

    def test_locks_are_listed_beyond_one_page(self):
        server = Cluster(self, shards=2)[0]
        self.expect(0, "no lock is held", ctl(server.url, "locks"))
        token = server.acquire("backup", "worker-7")
        connection = server.connect()
        self.addCleanup(connection.close)
        session = call_on(connection, "POST", "/sessions", {"clientId": "b", "leaseDurationMs": 600_000})[1]
        for number in range(1002):
            body = {"clientId": "b", "sessionId": session["sessionId"]}
            self.assertEqual(call_on(connection, "POST", f"/locks/a%2B%20{number:04}/acquire", body)[0], 200)
        listed = json.loads(self.expect(0, ".", ctl(server.url, "locks", "--prefix", "a+ ", "--json")))["locks"]
        self.assertEqual([lock["resourceKey"] for lock in listed], [f"a+ {number:04}" for number in range(1002)])
        self.expect(0, rf"\Alock .*\nbackup +worker-7 +{token} +600 s +0 +[\d.]+ s +since \S+Z\n\Z",
                    ctl(server.url, "locks", "backup"))

    def test_a_backup_replaces_nothing_silently_and_can_be_restored(self):
        cluster = Cluster(self)
        old, folder = cluster[0], cluster.folder / "backups"
        file = folder / "backup.json"
        self.expect(71, "No such file", ctl(old.url, "backup", file))
        folder.mkdir()
        file.write_text("precious")
        self.expect(2, "--force", ctl(old.url, "backup", file))
        self.expect(2, "not a regular file", ctl(old.url, "backup", "--force", folder))
        self.expect(69, ".", ctl(DEAD_URL, "backup", "--force", file))
        self.assertEqual(file.read_text(), "precious")
        self.expect(0, "wrote", ctl(old.url, "backup", "--force", file))
        self.assertEqual(list(folder.iterdir()), [file])

        later_token = old.acquire("a")
        old.stop()
        new = cluster.new_server()
        must_run(LOCKSTEPD, "restore", "--data", new.data, "--backup", file, "--quiet", "500ms")
        done = ctl(new.start().url, "lock", "a", "--", "printenv", "LOCKSTEP_FENCING_TOKEN")
        self.assertGreater(int(done.stdout), later_token)

    def test_lock_adapts_to_the_servers_limits(self):
        server = Cluster(self, options=("--wait-max", "1s", "--lease-max", "20s"))[0]
        self.expect(0, "ran", ctl(server.url, "lock", "a", "--", "echo", "ran"))
        self.expect(2, "--lease 21s; .* 20s;", ctl(server.url, "lock", "--lease", "21s", "a", "--", "true"))
        self.expect(2, "--client-id is invalid", ctl(server.url, "lock", "--client-id", "", "a", "--", "true"))
        self.expect(2, "the lock's name is invalid", ctl(server.url, "lock", "a\n", "--", "true"))


class Certificates(Case):
    def setUp(self):
        cluster = Cluster(self, size=0)
        self.pki = cluster.folder / "pki"
        self.other = cluster.folder / "other"
        must_run(CERTIFICATE, self.pki, "server", "one", "127.0.0.1")
        must_run(CERTIFICATE, self.pki, "admin", "operator")
        must_run(CERTIFICATE, self.pki, "client", "reports")
        must_run(CERTIFICATE, self.other, "admin", "operator")
        self.server = cluster.new_server()
        must_run(LOCKSTEPD, "init", "--data", self.server.data)
        self.server.start(*self.files("one"))

    def files(self, name, folder=None, ca=None):
        folder = folder or self.pki
        return ["--tls-cert", folder / f"{name}.crt", "--tls-key", folder / f"{name}.key",
                "--tls-ca", (ca or self.pki) / "ca.crt"]

    def test_each_role_may_do_its_part_and_no_more(self):
        address, job = self.server.address, ("lock", "a", "--", "echo", "ran")
        self.expect(0, "ran", ctl(address, *self.files("reports"), *job))
        self.expect(77, "OU=admin", ctl(address, *self.files("reports"), "status"))
        self.expect(77, "OU=admin", ctl(address, *self.files("reports"), "member", "remove", 1))
        self.expect(77, "does not trust .* --tls-cert", ctl(address, *self.files("operator", self.other), *job))
        self.expect(77, "--tls-ca has not signed", ctl(address, *self.files("operator", ca=self.other), *job))
        self.expect(2, "nobody.crt: No such file", ctl(address, *self.files("nobody"), *job))
        self.expect(2, f"{address}: .*TLS; add --tls-cert", ctl(address, "status"))
        self.expect(69, "does not use TLS", ctl(Cluster(self)[0].address, *self.files("operator"), "status"))
        variables = dict(zip(("LOCKSTEP_TLS_CERT", "LOCKSTEP_TLS_KEY", "LOCKSTEP_TLS_CA"),
                             map(str, self.files("operator")[1::2])), LOCKSTEP_SERVER=address)
        self.expect(0, "leader", run(LOCKSTEPCTL, "status", env=ENVIRONMENT | variables))
        must_run(CERTIFICATE, self.pki, "monitor", "watcher")
        for code, text, *command in ((0, "leader", "status"), (0, "lock", "locks"), (77, "only look", "backup", "-"),
                                     (77, "only look", *job)):
            self.expect(code, text, ctl(address, *self.files("watcher"), *command))
        self.expect(2, "already has .* to renew it, .* Keep the name", run(CERTIFICATE, self.pki, "client", "reports"))

    def test_a_server_needs_its_role_and_its_address(self):
        authority = Cluster(self, size=0, tls=True).authority
        for role, host, code in (("server", "127.0.0.1", 0), ("client", "127.0.0.1", 77), ("server", "other", 77)):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*authority.issue(role, host))
            url = self.impostor('{"locks":[],"more":false}', context)
            self.expect(code, ".", ctl(url, *authority.options("admin"), "locks"))


if __name__ == "__main__":
    unittest.main()
