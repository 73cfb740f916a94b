"""TLS and logins with a real etcd, and the message for each wrong setup."""

import socket
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from client_test import PROGRAMS
from cluster import LOCKSTEPCTL, ROOT, Authority, Cluster, run, until
from ctl_support import DEAD_URL, ENVIRONMENT
from etcd_cluster import Etcd, answer_of, encoded, ended, line_of, needs_etcd, reserve_port

PASSWORD = "s3cr,et \"\\word"


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Messages(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def login(self, password: str = PASSWORD, user: str = "worker") -> dict[str, str]:
        file = self.folder / f"password-{len(password)}"
        file.write_text(password + "\n")
        return {"LOCKSTEP_ETCD_USER": user, "LOCKSTEP_ETCD_PASSWORD_FILE": str(file)}

    def check(self, server: str, code: int, words: str, *arguments: str, **variables: str) -> None:
        done = run(LOCKSTEPCTL, "--timeout", "1s", *(arguments or ("lock", "a", "--", "true")),
                   env=ENVIRONMENT | {"LOCKSTEP_SERVER": server} | variables)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(words, done.stderr)
        self.assertNotIn("s3cr", done.stdout + done.stderr)


class WithoutServers(Messages):
    def test_wrong_addresses(self) -> None:
        self.check(DEAD_URL.replace("http", "etcd"), 69, "check that etcd listens")
        for server in "etcd://", "etcd://127.0.0.1:x", "etcd://127.0.0.1/path", "etcd://127.0.0.1:1,,":
            self.check(server, 2, "such as etcd://127.0.0.1:2379")
        self.check(f"etcd://worker:{PASSWORD}@127.0.0.1:1", 2, "--etcd-password-file")
        self.check(f"etcds://worker:{PASSWORD}@127.0.0.1:1", 2, "without a user")
        for rest in "?password=s3cr,s3cr", "?password=s3cr@s3cr", "/password=s3cr", "#s3cr", ",password=s3cr":
            self.check(f"etcd://127.0.0.1:1{rest}", 2, "is not valid")
        self.check("etcd://https://127.0.0.1:1", 2, "uses TLS; add --tls-ca\n")
        self.check(DEAD_URL.replace("http", "https"), 2, "for etcd, write etcd://", LOCKSTEP_TLS_CA="ca.pem")
        self.check(Cluster(self)[0].url.replace("http", "etcd"), 69, "no JSON gateway of etcd")

    def test_wrong_options(self) -> None:
        server = DEAD_URL.replace("http", "etcd")
        self.check(server, 2, "needs both", LOCKSTEP_ETCD_USER=f"worker:{PASSWORD}")
        self.check(server, 2, "cannot read", LOCKSTEP_ETCD_USER="worker", LOCKSTEP_ETCD_PASSWORD_FILE=PASSWORD)
        self.check(server, 2, "no option takes a password", f"--etcd-password={PASSWORD}", "watch", "a")
        for words in "--etcd-pass=s3cr watch a", "watch a --etcd-pass s3cr", "leader --etcd-pass s3cr", "-ps3cr locks":
            self.check(server, 2, "not expected: -", *words.split())
        self.check(server, 2, "expected one line", **self.login(""))
        self.check(server, 2, "is empty; expected a prefix", "--etcd-prefix", "", "lock", "a", "--", "true")
        self.check(server, 2, "is empty; expected a prefix", LOCKSTEP_ETCD_PREFIX="")
        self.check(server, 2, "--tls-ca alone", LOCKSTEP_TLS_CERT="cert.pem")
        self.check(server, 2, "expected at least 100ms", "lock", "a", "--lease", "10ms", "--", "true")

    def test_what_etcd_cannot_do_is_refused(self) -> None:
        server = DEAD_URL.replace("http", "etcd")
        for command in "status", "locks", "release a --force", "member add 2", "leader 2", "backup -":
            self.check(server, 1, "only `lock` and `watch` work with etcd; type: etcdctl", *command.split())
        self.check(server, 1, "etcdctl get --prefix lockstep/\n", "locks")
        self.check(server, 1, "etcdctl get --prefix mine/\n", "--etcd-prefix", "mine", "locks")
        done = run(sys.executable, "-B", "-c", "import lock_client; lock_client.Client()",
                   env=ENVIRONMENT | {"LOCKSTEP_SERVER": server, "PYTHONPATH": str(ROOT / "serve/python")})
        self.assertIn("ValueError: the Python client speaks only the protocol of lockstepd", done.stderr)


@needs_etcd
class WithServers(Messages):
    def enable_users(self, etcd: Etcd) -> None:
        keys = {"permType": "READWRITE", "key": encoded("lockstep/"), "range_end": encoded("lockstep0")}
        for user in "root", "worker":
            etcd.call("auth/user/add", {"name": user, "password": PASSWORD})
            etcd.call("auth/role/add", {"name": user})
            etcd.call("auth/user/grant", {"user": user, "role": user})
        etcd.call("auth/role/grant", {"name": "worker", "perm": keys})
        etcd.call("auth/enable")

    def with_tls(self, demands_certificate: bool, usage: str = "serverAuth,clientAuth") -> Etcd:
        self.authority = authority = Authority(self.folder / "own")
        self.ca = {"LOCKSTEP_TLS_CA": str(authority.ca)}
        cert, key = self.issue("server", "/O=etcd", f"extendedKeyUsage={usage}")
        context = ssl.create_default_context(cafile=authority.ca)
        context.load_cert_chain(*self.issue("test", "/O=test", "extendedKeyUsage=clientAuth"))
        demands = (f"--trusted-ca-file={authority.ca}", "--client-cert-auth") if demands_certificate else ()
        return Etcd(self, 1, (f"--cert-file={cert}", f"--key-file={key}", *demands), context, "client" in usage)

    def issue(self, name: str, subject: str, usage: str) -> tuple[Path, Path]:
        folder = self.authority.folder
        cert, key = folder / f"{name}.pem", folder / f"{name}.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", subject, "-keyout", key, "-out", cert, "-CA", self.authority.ca, "-CAkey",
                        folder / "ca.key", "-addext", "basicConstraints=CA:FALSE", "-addext", usage, "-addext",
                        "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
        return cert, key

    def certificate(self, subject: str) -> dict[str, str]:
        cert, key = self.issue(f"client-{len(subject)}", subject, "extendedKeyUsage=clientAuth")
        return self.ca | {"LOCKSTEP_TLS_CERT": str(cert), "LOCKSTEP_TLS_KEY": str(key)}

    def test_bad_names_and_values(self) -> None:
        server = Etcd(self, 1).urls()
        self.check(server, 2, "the lock's name is invalid", "lock", "a\n", "--", "true")
        self.check(server, 2, "--value is invalid", "lock", "a", "--value", "x" * 1025, "--", "true")
        self.check(server, 1, "omit one of them", "lock", "a", "--value", "x", "--at-least", "1s", "--", "true")

    def test_a_forgotten_scheme(self) -> None:
        server = Etcd(self, 1).urls().removeprefix("etcd://")
        for command in "lock a -- true", "watch a", "locks":
            self.check(server, 69, "for etcd, write etcd://", *command.split())

    def test_logins(self) -> None:
        etcd = Etcd(self, 1, ("--bcrypt-cost=4",))
        self.check(etcd.urls(), 0, "", **self.login())  # users are not enabled yet
        self.enable_users(etcd)
        self.check(etcd.urls(), 0, "", **self.login())
        for command in ("lock", "a", "--", "true"), ("watch", "a"):
            self.check(etcd.urls(), 77, "etcd demands a login; add --etcd-user", *command)
            self.check(etcd.urls(), 77, "invalid user ID or password", *command, **self.login("s3cr-wrong"))
            self.check(etcd.urls(), 77, "a role with readwrite", *command, **self.login(), LOCKSTEP_ETCD_PREFIX="x/")
        probe = etcd.start(PROGRAMS / "holder_probe", "a", 3_000, 0, **self.login("s3cr-wrong"))
        self.assertRegex(line_of(probe), "^error .*; check etcd_user and etcd_password_file$")

    def test_a_login_expires_under_a_lock(self) -> None:
        etcd = Etcd(self, 1, ("--bcrypt-cost=4", "--auth-token-ttl=1"))
        self.enable_users(etcd)
        holder = etcd.start(PROGRAMS / "holder_probe", "a", 9_000, 0, **self.login())
        self.assertIn("held", line_of(holder))
        waiter = etcd.job("a", "waiter", **self.login())
        time.sleep(10)
        self.assertEqual(answer_of(holder, "check"), "yes")
        self.assertEqual(ended(holder), (0, ""))
        self.assertTrue(line_of(waiter))

    def test_tls_with_an_authority_alone(self) -> None:
        etcd = self.with_tls(demands_certificate=False)
        self.check(etcd.urls(), 0, "", **self.ca)
        self.check(etcd.urls(), 69, "if etcd uses TLS, add --tls-ca")
        self.check(etcd.urls(), 77, "has not signed", LOCKSTEP_TLS_CA=str(Authority(self.folder / "other").ca))
        self.check(etcd.urls().replace("127.0.0.1", "localhost"), 77, "localhost", **self.ca)
        self.check(Etcd(self, 1).urls(), 69, "and uses TLS", **self.ca)

    def test_client_certificates(self) -> None:
        etcd = self.with_tls(demands_certificate=True)
        named = self.certificate("/CN=worker")
        self.check(etcd.urls(), 0, "", **named)
        self.check(etcd.urls(), 77, "--tls-cert", **self.ca)
        self.enable_users(etcd)
        self.check(etcd.urls(), 77, "issue one without that name", **named)
        self.check(etcd.urls(), 0, "", **self.certificate("/O=all-workers"), **self.login())

    def test_a_server_certificate_that_its_own_gateway_cannot_use(self) -> None:
        etcd = self.with_tls(demands_certificate=True, usage="serverAuth")
        until(lambda: etcd.members[0].call("maintenance/status"))
        self.check(etcd.urls(), 69, "the usage clientAuth", "lock", "a", "--wait", "0", "--", "true",
                   **self.certificate("/O=workers"))

    def test_addresses_without_a_gateway(self) -> None:
        etcd, proxy, port = Etcd(self, 1), reserve_port(self), reserve_port(self)
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, "cwd": etcd.folder}
        etcd.spawn("etcd", "grpc-proxy", "start", f"--endpoints=127.0.0.1:{etcd.members[0].port}",
                   f"--listen-addr=127.0.0.1:{proxy}", **quiet)
        (etcd.folder / "config").write_text(
            f"listen-client-urls: http://127.0.0.1:{port}\nadvertise-client-urls: http://127.0.0.1:{port}\n"
            f"listen-peer-urls: http://127.0.0.1:{reserve_port(self)}\nenable-grpc-gateway: false\n")
        etcd.spawn("etcd", "--config-file=config", **quiet)
        until(lambda: listens(proxy) and listens(port))
        self.check(f"etcd://127.0.0.1:{proxy}", 69, "`etcd grpc-proxy` has no gateway")
        self.check(f"etcd://127.0.0.1:{port}", 69, "set enable-grpc-gateway: true", "watch", "a")
        self.check(f"etcd://127.0.0.1:{proxy},127.0.0.1:{etcd.members[0].port}", 0, "")

    def test_a_full_etcd_serves_holders_and_waiters_and_lets_others_wait(self) -> None:
        etcd = Etcd(self, 1, ("--quota-backend-bytes=300000",))
        holder = etcd.job("a", "holder", "--lease", "3s")
        self.assertTrue(line_of(holder))
        waiter = etcd.job("a", "waiter")
        etcd.clients_are("a", "holder", "waiter")
        until(lambda: "code" in etcd.members[0].call("kv/put", {"key": "eA==", "value": "eHh4" * 20_000}))
        self.check(etcd.urls(), 69, "etcd is full", "lock", "b", "--wait", "0", "--", "true")
        late = etcd.start(PROGRAMS / "holder_probe", "b", 10_000, 0)
        self.assertRegex(late.stderr.readline() if late.stderr else "", "etcd is full.*still trying")
        self.assertEqual(ended(holder), (0, ""))
        self.assertTrue(line_of(waiter))
        etcd.etcdctl("compact", "--physical", etcd.call("kv/deleterange", {"key": "eA=="})["header"]["revision"])
        etcd.etcdctl("defrag")
        etcd.etcdctl("alarm", "disarm")
        self.assertIn("held", line_of(late))


if __name__ == "__main__":
    unittest.main()
