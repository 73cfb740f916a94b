"""Adapters for locks without a lease, for the tests of `lockstep live --adapter`.

    other_locks.py flock        correct, also for readers
    other_locks.py marker       a file that exists; outlives a holder that dies
    other_locks.py stale        a file that is replaced when it is old, in two steps
    other_locks.py keepalive    PostgreSQL; correct: TCP keepalives tell the holder of a cut
    other_locks.py memory       PostgreSQL; the holder never looks at its session
"""
import fcntl
import os
import select
import socket
import struct
import sys
import time

KIND, TTL = sys.argv[1], int(os.environ["LOCK_TTL_MS"]) / 1000


class Flock:
    def acquire(self):
        self.file = open(os.environ["LOCK_FILE"], "a")
        fcntl.flock(self.file, fcntl.LOCK_SH if os.environ.get("LOCK_MODE") == "shared" else fcntl.LOCK_EX)
        return True

    def check(self):
        return True

    def release(self):
        self.file.close()
        return True


class Marker:
    path = os.environ.get("LOCK_FILE")

    def is_old(self):
        try:
            return time.time() - os.stat(self.path).st_mtime > TTL
        except FileNotFoundError:
            return None

    def take_turns(self):
        """Both waiters have seen the old file. The second goes on when the first has replaced it."""
        try:
            os.mkdir(self.path + ".first")
            while not os.path.exists(self.path + ".second"):
                time.sleep(0.005)
        except FileExistsError:
            os.makedirs(self.path + ".second", exist_ok=True)
            while self.is_old() is not False:
                time.sleep(0.005)

    def acquire(self):
        if KIND == "stale" and self.is_old():
            self.take_turns()
            os.unlink(self.path)
        try:
            open(self.path, "x").close()
        except FileExistsError:
            return False
        return True

    def check(self):
        os.utime(self.path)
        return True

    def release(self):
        os.unlink(self.path)
        return True


class Advisory:
    def until_ready(self, message):
        self.session.sendall(message)
        answer = b""
        while not answer.endswith(b"Z\0\0\0\5I"):
            more = self.session.recv(65536)
            if not more:
                raise OSError("the connection is closed")
            answer += more

    def acquire(self):
        self.session = socket.create_connection((os.environ["LOCK_HOST"], int(os.environ["LOCK_PORT"])))
        self.session.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, KIND == "keepalive")
        for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT):
            self.session.setsockopt(socket.IPPROTO_TCP, option, 1)
        self.until_ready(b"\0\0\0\x17\0\3\0\0user\0postgres\0\0")
        query = b"SELECT pg_advisory_lock(1)\0"
        self.until_ready(b"Q" + struct.pack("!i", len(query) + 4) + query)
        return True

    def check(self):
        return KIND == "memory" or not select.select([self.session], [], [], 0)[0]

    def release(self):
        self.session.close()
        return True


lock = {"flock": Flock, "marker": Marker, "stale": Marker, "keepalive": Advisory, "memory": Advisory}[KIND]()
print("lockstep: ready", flush=True)
for verb in map(str.strip, sys.stdin):
    try:
        answer = "ok" if getattr(lock, verb)() else "no"
    except OSError as error:
        answer = f"unknown {error}"
    print("lockstep:", verb, answer, flush=True)
