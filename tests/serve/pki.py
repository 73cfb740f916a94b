"""Certificates with any issuer, use and dates, and servers whose TLS files a test can replace."""

from __future__ import annotations

import shutil
import signal
import ssl
import tempfile
import time
import unittest
from dataclasses import dataclass
from pathlib import Path

from cluster import LOCKSTEPD, Cluster, Server, must_run, until

DAY = 86_400
CONFIG = """[ca]
default_ca = own
[own]
database = {0}/index
new_certs_dir = {0}
rand_serial = yes
default_md = sha256
policy = subject
copy_extensions = copy
[subject]
organizationalUnitName = optional
commonName = supplied
"""


@dataclass(frozen=True)
class Certificate:
    folder: Path
    expiry: int

    @property
    def cert(self) -> Path:
        return self.folder / "cert.pem"

    @property
    def key(self) -> Path:
        return self.folder / "key.pem"

    def issue(self, role: str, *extensions: str, host: str = "IP:127.0.0.1", begins_in: int = -DAY,
              lasts: int = 100 * DAY) -> Certificate:
        """`lasts` counts the seconds from now."""
        names = [f"subjectAltName={host}"] if host else []
        return sign(self.folder.parent, self, f"/OU={role}/CN=localhost", [*names, *extensions], begins_in, lasts)

    def intermediate(self, name: str, lasts: int = 200 * DAY) -> Certificate:
        return sign(self.folder.parent, self, f"/CN={name}", ["basicConstraints=CA:TRUE"], -DAY, lasts)

    def send_with(self, *issuers: Certificate) -> Certificate:
        self.cert.write_text(pem_of(self, *issuers))
        return self

    def options(self, *trusted: Certificate) -> list[str]:
        (self.folder / "ca.pem").write_text(pem_of(*trusted))
        return ["--tls-cert", str(self.cert), "--tls-key", str(self.key), "--tls-ca", str(self.folder / "ca.pem")]

    def context(self) -> ssl.SSLContext:
        """For a caller that has this certificate, and accepts any server."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.load_cert_chain(self.cert, self.key)
        return context


def pem_of(*certificates: Certificate) -> str:
    return "".join(certificate.cert.read_text() for certificate in certificates)


def sign(parent: Path, issuer: Certificate | None, subject: str, extensions: list[str], begins_in: int,
         lasts: int) -> Certificate:
    now = int(time.time())
    new = Certificate(Path(tempfile.mkdtemp(dir=parent)), now + lasts)
    (new.folder / "index").touch()
    (new.folder / "config").write_text(CONFIG.format(new.folder))
    must_run("openssl", "req", "-new", "-noenc", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-subj", subject, "-keyout", new.key, "-out", new.folder / "request",
             *(word for extension in extensions for word in ("-addext", extension)))
    begin, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(at)) for at in (now + begins_in, new.expiry))
    signer = ["-cert", issuer.cert, "-keyfile", issuer.key] if issuer else ["-selfsign", "-keyfile", new.key]
    must_run("openssl", "ca", "-batch", "-notext", "-config", new.folder / "config", "-in", new.folder / "request",
             "-out", new.cert, "-startdate", begin, "-enddate", end, *signer)
    return new


class TlsCluster(Cluster):
    """Begins without servers. Each server has TLS files of its own."""

    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__(test, size=0)
        self.root = self.new_root("root")

    def new_root(self, name: str) -> Certificate:
        return sign(self.folder, None, f"/CN={name}", ["basicConstraints=CA:TRUE"], -DAY, 300 * DAY)

    def add(self, own: Certificate, *trusted: Certificate) -> Server:
        """Starts one more voter. Calls to it have an admin's certificate of the first authority."""
        urls = self.urls()
        server = self.new_server()
        server.url = f"https://{server.address}"
        server.context = trusted[0].issue("admin").context()
        server.tls_options = [word for kind in ("cert", "key", "ca")
                              for word in (f"--tls-{kind}", str(file_of(server, kind)))]
        install(server, own, *trusted)
        if not urls:
            must_run(LOCKSTEPD, "init", "--data", server.data)
            return server.start().healthy()
        must_run(LOCKSTEPD, "join", "--data", server.data, "--server", urls, "--address", server.address,
                 *server.tls_options)
        server.id = len(self.servers)
        self.promote(server.start())
        return server.healthy()


def file_of(server: Server, kind: str) -> Path:
    return server.data.with_suffix(f".{kind}")


def install(server: Server, own: Certificate, *trusted: Certificate) -> None:
    shutil.copy(own.cert, file_of(server, "cert"))
    shutil.copy(own.key, file_of(server, "key"))
    file_of(server, "ca").write_text(pem_of(*trusted))


def reload(server: Server) -> str:
    """Sends SIGHUP, and returns what the server says about it."""
    def lines() -> list[str]:
        return [line for line in server.log().splitlines() if "SIGHUP: " in line]

    before = len(lines())
    server.signal(signal.SIGHUP)
    return until(lambda: lines()[before:], "a line about SIGHUP")[0]
