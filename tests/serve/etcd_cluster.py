"""Starts real etcd servers on loopback for a test, and does things to them."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import re
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path
from typing import Any, Optional

from cluster import LOCKSTEPCTL, PATIENCE, must_run, run, until
from ctl_support import ENVIRONMENT

Json = dict[str, Any]
needs_etcd = unittest.skipUnless(shutil.which("etcd") and shutil.which("etcdctl"),
                                 "etcd is missing; to install it, type: script/bootstrap --libraries")


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def reserve_port(test: unittest.TestCase) -> int:
    """Nobody else is given the port during the test. A server with SO_REUSEADDR can listen on it."""
    reserved = test.enterContext(socket.socket())
    reserved.bind(("127.0.0.1", 0))
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return int(reserved.getsockname()[1])


class Member:
    """Its peers reach it through a relay, so that a test can cut it off from them."""

    def __init__(self, cluster: Etcd, name: str) -> None:
        self.cluster, self.name, self.id = cluster, name, ""
        self.port, self.peer_port = reserve_port(cluster.test), reserve_port(cluster.test)
        self.data = cluster.folder / name
        self.connected = threading.Event()
        self.connected.set()
        cluster.test.addCleanup(self.connected.set)
        self._listener = cluster.test.enterContext(socket.create_server(("127.0.0.1", 0)))
        cluster.test.addCleanup(self._listener.shutdown, socket.SHUT_RDWR)
        self.peer_url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._relay, args=(self._listener.accept()[0],), daemon=True).start()

    def _relay(self, caller: socket.socket) -> None:
        with contextlib.suppress(OSError), caller, socket.create_connection(("127.0.0.1", self.peer_port)) as own:
            for end in caller, own:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            sender = re.search(rb"X-Server-From: (\w+)", caller.recv(4096, socket.MSG_PEEK))
            sender_id = sender[1].decode() if sender else None
            threading.Thread(target=self._copy, args=(own, caller, sender_id), daemon=True).start()
            self._copy(caller, own, sender_id)

    def _copy(self, source: socket.socket, target: socket.socket, sender_id: Optional[str]) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                for member in self.cluster.members:
                    if member is self or member.id == sender_id:
                        member.connected.wait()
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def identity(self) -> list[str]:
        peers = ",".join(f"{one.name}={one.peer_url}" for one in self.cluster.members)
        return [f"--name={self.name}", f"--data-dir={self.data}", f"--initial-cluster={peers}",
                f"--initial-advertise-peer-urls={self.peer_url}"]

    def start(self) -> None:
        url = f"{'https' if self.cluster.tls else 'http'}://127.0.0.1:{self.port}"
        self.process = self.cluster.spawn(
            "etcd", *self.identity(), f"--listen-peer-urls=http://127.0.0.1:{self.peer_port}",
            f"--listen-client-urls={url}", f"--advertise-client-urls={url}", *self.cluster.options,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def call(self, path: str, body: Optional[Json] = None, timeout: float = 2, login: str = "") -> Json:
        """Returns an empty object if no answer of etcd came."""
        tls = self.cluster.tls
        connection = (http.client.HTTPSConnection("127.0.0.1", self.port, timeout=timeout, context=tls) if tls
                      else http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout))
        with contextlib.closing(connection), contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            connection.request("POST", "/v3/" + path, json.dumps(body or {}), {"Authorization": login} if login else {})
            return dict(json.loads(connection.getresponse().read()))
        return {}

    def leads(self) -> bool:
        status = self.call("maintenance/status", timeout=0.5)
        if "header" in status:
            self.id = f"{int(status['header']['member_id']):x}"
        return "header" in status and status.get("leader") == status["header"]["member_id"]


class Etcd:
    """`tls` is for the test's own calls, if `options` turn TLS on."""

    def __init__(self, test: unittest.TestCase, size: int = 3, options: tuple[str, ...] = (),
                 tls: Optional[ssl.SSLContext] = None, waits: bool = True) -> None:
        self.test, self.options, self.tls = test, options, tls
        self.folder = Path(test.enterContext(tempfile.TemporaryDirectory(prefix="lockstep-etcd-")))
        self.authority = None  # client_test.start() asks for it
        self.members: list[Member] = []
        self.members += [Member(self, f"n{number}") for number in range(size)]
        for member in self.members:
            member.start()
        if waits:
            self.leader()
            until(lambda: all(member.leads() or member.id for member in self.members), "the members' ids")

    def spawn(self, *command: object, **options: Any) -> subprocess.Popen[str]:
        process = self.test.enterContext(subprocess.Popen([str(word) for word in command], text=True, **options))
        watchdog = threading.Timer(4 * PATIENCE, process.kill)
        watchdog.start()
        self.test.addCleanup(watchdog.cancel)
        self.test.addCleanup(process.kill)
        return process

    def leader(self) -> Member:
        return until(lambda: next((one for one in self.members if one.connected.is_set() and one.leads()), None),
                     "a leader of etcd")

    def urls(self, *first: Member) -> str:
        members = [*first, *(one for one in self.members if one not in first)]
        return "etcd://" + ",".join(f"127.0.0.1:{one.port}" for one in members)

    def call(self, path: str, body: Optional[Json] = None) -> Json:
        return until(lambda: (answer := self.leader().call(path, body)).get("header") and answer, path)

    def queue(self, lock: str) -> list[Json]:
        """The lock's keys, oldest first."""
        keys = self.call("kv/range", {"key": encoded(f"lockstep/{lock}/"), "range_end": encoded(f"lockstep/{lock}0"),
                                      "sort_target": "CREATE", "sort_order": "ASCEND"}).get("kvs", [])
        return [key | {"name": base64.b64decode(key["key"]).decode()} for key in keys]

    def records(self) -> list[Json]:
        return self.queue("~records%")

    def clients_are(self, lock: str, *names: str) -> list[Json]:
        def ask() -> Optional[list[list[Json]]]:
            queue = self.queue(lock)
            return [queue] if tuple(key["name"].split("-", 2)[-1] for key in queue) == names else None
        return until(ask, f"the queue {names}")[0]

    def etcdctl(self, *words: object) -> str:
        return must_run("etcdctl", f"--endpoints=127.0.0.1:{self.members[0].port}", *words)

    def ctl(self, *words: object, **variables: str) -> subprocess.CompletedProcess[str]:
        return run(LOCKSTEPCTL, *words, env=ENVIRONMENT | {"LOCKSTEP_SERVER": self.urls()} | variables)

    def start(self, *command: object, **variables: str) -> subprocess.Popen[str]:
        return self.spawn(*command, env=ENVIRONMENT | {"LOCKSTEP_SERVER": self.urls()} | variables, cwd=self.folder,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def job(self, lock: str, client: str, *options: str, **variables: str) -> subprocess.Popen[str]:
        """The job prints its token, and ends when its input is closed."""
        return self.start(LOCKSTEPCTL, "lock", lock, "--client-id", client, *options, "--",
                          "sh", "-c", "echo $LOCKSTEP_FENCING_TOKEN; cat", **variables)


def line_of(process: subprocess.Popen[str]) -> str:
    assert process.stdout
    return process.stdout.readline().strip()


def answer_of(probe: subprocess.Popen[str], order: str) -> str:
    print(order, file=probe.stdin, flush=True)
    return line_of(probe)


def ended(process: subprocess.Popen[str]) -> tuple[int, str]:
    """Closes the input. Returns the exit code, and what the process has complained of."""
    errors = process.communicate(timeout=PATIENCE)[1]
    return process.returncode, errors
