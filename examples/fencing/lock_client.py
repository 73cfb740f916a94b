"""A small client of lockstepd that you can copy. It needs only the standard library."""

import http.client
import json
import ssl
import threading
import time
import urllib.parse
import urllib.request
import uuid
from collections.abc import Sequence
from typing import Any, Self

DRIFT = 0.01  # how much the rates of our clock and a server's clock may differ
ANSWER_TIME = 5.0  # a server gives up on its leader after 4 s
HEALTH_TIME = 2.0  # a server answers /health by itself
PAUSE = 0.05  # between attempts


def now() -> float:
    """A monotonic clock that goes on while the machine is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class LockError(Exception):
    """The lock could not be acquired."""


class Lock:
    """`with Lock(...) as lock:` acquires the lock, and renews it in the background.

    Pass `lock.token` with every read and write. Stop working once `lock.is_held()` is false.
    All times are in seconds.
    """

    def __init__(self, servers: Sequence[str], name: str, client_id: str, lease: float = 10,
                 wait: float = 60, tls: ssl.SSLContext | None = None) -> None:
        self.token = 0
        self._servers = list(servers)
        self._path = "/locks/" + urllib.parse.quote(name, safe="")
        self._client_id = client_id
        self._lease = lease
        self._wait = wait
        self._deadline = 0.0
        self._done = threading.Event()
        # This opener uses no proxy, and returns refusals like other answers.
        self._opener = urllib.request.OpenerDirector()
        self._opener.add_handler(urllib.request.HTTPSHandler(context=tls) if tls else urllib.request.HTTPHandler())
        self._opener.add_handler(urllib.request.UnknownHandler())

    def is_held(self) -> bool:
        """The answer can be out of date at once, because this process may pause. So fence, too."""
        return now() < self._deadline

    def __enter__(self) -> Self:
        self._acquire()
        self._done.clear()
        self._renewer = threading.Thread(target=self._keep_renewing, daemon=True)
        self._renewer.start()
        return self

    def __exit__(self, *exception: object) -> None:
        self._done.set()
        self._renewer.join()
        self._deadline = 0
        # If no server answers, the lease ends by itself.
        for _ in range(len(self._servers)):
            if self._call("DELETE", self._path, {"fencingToken": self.token}, ANSWER_TIME)[0] in (200, 409):
                break

    def _acquire(self) -> None:
        # With one key for all attempts, a lost answer does not make us wait for our own grant.
        key = uuid.uuid4().hex
        end = now() + self._wait
        failures = 0  # in a row
        while True:
            # A waiting call cannot tell a held lock from a server that hangs. And such a server would take the
            # lock for us when it wakes up. So we ask only a server that has just answered.
            status, answer = self._call("GET", "/health", None, HEALTH_TIME)
            sent = now()
            if status == 200:
                # If it hangs now, that costs at most one such wait. After it, we lose our place in the queue.
                wait = min(max(end - sent, 0), 60)
                body = {"leaseDurationMs": round(self._lease * 1000), "waitMs": round(wait * 1000)}
                status, answer = self._call("POST", self._path + "/acquire", body, wait + ANSWER_TIME, key)
            if status == 200:
                self.token = answer["fencingToken"]
                self._extend(sent, answer)
                if self._deadline - now() > self._lease / 2:
                    return
                answer = {"error": "the grant came too late"}  # the same key gets a full lease again
            failures = 0 if status == 409 else failures + 1
            is_final = 400 <= status < 500 and status not in (409, 429)
            has_tried_all = failures >= len(self._servers) and now() >= end + ANSWER_TIME
            if is_final or has_tried_all or (status == 409 and now() >= end):
                self._deadline = 0
                raise LockError(answer["error"])
            time.sleep(PAUSE)

    def _keep_renewing(self) -> None:
        while not self._done.wait(max(self._deadline - self._lease * 2 / 3 - now(), PAUSE)) and self.is_held():
            sent = now()
            status, answer = self._call("POST", self._path + "/renew", {"fencingToken": self.token}, self._lease / 4)
            if status == 200:
                self._extend(sent, answer)
            elif status == 409:
                self._deadline = 0

    def _extend(self, sent: float, answer: dict[str, Any]) -> None:
        """The lease counts from our sending. `expiresAt` is on another clock, and only for people."""
        self._deadline = sent + answer["validForMs"] / 1000 * (1 - DRIFT)

    def _call(self, method: str, path: str, body: dict[str, Any] | None, timeout: float,
              key: str = "") -> tuple[int, dict[str, Any]]:
        """Returns status 0 if no answer came. After a failure, the next call goes to the next server."""
        headers = {"Content-Type": "application/json"} | ({"Idempotency-Key": key} if key else {})
        data = None if body is None else json.dumps({"clientId": self._client_id} | body).encode()
        request = urllib.request.Request(self._servers[0] + path, data, headers, method=method)
        try:
            with self._opener.open(request, timeout=timeout) as response:
                status, answer = response.status, json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            status, answer = 0, {"error": f"{self._servers[0]}: {error}"}
        if status == 0 or status >= 500:
            self._servers.append(self._servers.pop(0))
        return status, answer
