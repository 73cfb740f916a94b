"""A client of lockstepd that you can copy. It needs Linux, and the standard library of Python 3.9 or later.

    with Client(["10.0.0.1:7400", "10.0.0.2:7400", "10.0.0.3:7400"]) as client:
        if grant := client.acquire("report", wait=60):
            with grant:
                while grant.held():
                    write_next_part(grant.token)

All times are in seconds. Long outages are reported through `logging`.
"""

from __future__ import annotations

import http.client
import json
import logging
import math
import os
import socket
import ssl
import threading
import time
from collections.abc import Callable, Sequence
from concurrent import futures
from contextlib import closing, suppress
from typing import Any, NamedTuple
from urllib.parse import SplitResult, quote, urlencode, urlsplit

DRIFT = 0.01  # how much the rates of our clock and a server's clock may differ
ANSWER_TIME = 5.0  # a server gives up on its leader after 4 s
RELEASE_TIME = 2.0  # a release that takes longer goes on in the background
PROBE = 3.0  # how often a waiter or observer makes sure that its server still works
PAUSE = 0.2  # between rounds of attempts
TICK = 0.1  # how often a waiting thread looks whether it is cancelled
log = logging.getLogger(__name__)


def now() -> float:
    """A monotonic clock that goes on while the machine is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class LockError(Exception):
    """A call has failed, for example because of a bad certificate, or a value that is too long."""


class Unavailable(LockError):
    """No server has decided in time. A later call may succeed."""


class Leader(NamedTuple):
    token: int  # 0 if nobody holds the lock
    client_id: str
    value: str


class Grant:
    """Pass `token` with every read and write. Stop working once `held()` is false, or the event `ended` is set."""

    def __init__(self, client: Client, name: str) -> None:
        self.name = name
        self.token = 0
        self.ended = threading.Event()  # by a loss or a release
        self._client = client
        self._session: _Session | None = None
        self._undecided: _Call | None = None  # an acquire that may wait or hold
        self._since = math.inf  # when the grant arrived
        self._expiry = math.inf  # from then on, another client may hold the lock
        self._releaser: threading.Thread | None = None

    def held(self) -> bool:
        """False is final. True can be out of date at once, because this process may pause. So fence, too."""
        with self._client._changed:
            if now() >= self._expiry - self._client._margin:
                self.ended.set()
            return not self.ended.is_set()

    def release(self) -> None:
        self._client._end(self).join(RELEASE_TIME)

    resign = release

    def __enter__(self) -> Grant:
        return self

    def __exit__(self, *exception: object) -> None:
        self.release()


class Client:
    """Holds any number of locks in one session, which it renews in the background.

    `servers` are URLs or HOST:PORT. Several threads may use a client, also for the same lock. Locks are not
    re-entrant. The child of a fork needs a client of its own.
    """

    def __init__(self, servers: Sequence[str], client_id: str | None = None, lease: float = 10,
                 tls: ssl.SSLContext | None = None) -> None:
        self._lease = lease
        self._margin = min(lease / 5, 10)  # a holder has so long to stop before its lease expires
        self._patience = min(max(lease / 6, 0.25), ANSWER_TIME)  # a renewal gets past two servers that hang
        label = f"{socket.gethostname()}:{os.getpid()}" if client_id is None else client_id
        self._servers = _Servers(servers, label, tls, min(self._patience, 2))
        self._overtime = max(len(servers) * self._servers.patience, ANSWER_TIME)  # beyond a caller's wait
        self._opening = threading.Lock()
        self._changed: threading.Condition = threading.Condition()  # guards the following, and all sessions and grants
        self._sessions: list[_Session] = []  # all but the last are being closed
        self._turns: dict[str, list[Grant]] = {}  # a server refuses a second acquire of a lock in one session
        self._closed_at = math.inf

    def acquire(self, name: str, wait: float = math.inf, cancel: threading.Event | None = None) -> Grant | None:
        """Returns None if the lock is still held after `wait`, `cancel` is set, or the client is closed."""
        return self.campaign(name, "", wait, cancel)

    def campaign(self, name: str, value: str, wait: float = math.inf,
                 cancel: threading.Event | None = None) -> Grant | None:
        """Like acquire(), but the grant carries a value for observers, such as the leader's address."""
        grant, end = Grant(self, name), now() + wait
        stop = self._stop_for(end, cancel)
        try:
            with self._changed:
                turns = self._turns.setdefault(name, [])
                turns.append(grant)
                # Even without a wait, we outlast a release that is on its way.
                self._wait_for(lambda: turns[0] is grant or (now() >= end and not turns[0]._releaser) or stop())
            while turns[0] is grant and (session := self._join_session(grant, stop)):
                if self._ask(session, grant, value, end, stop):
                    return grant
                if not session.over:
                    break
        except BaseException:
            self._end(grant)
            raise
        grant.release()
        return None

    def observe(self, name: str, seen: int = 0, wait: float = math.inf,
                cancel: threading.Event | None = None) -> Leader | None:
        """Returns the holder once its token is not `seen`, or after `wait`. It can skip holders, but never goes back.

        Returns None if `cancel` is set, or the client is closed.
        """
        call, end = _Call("GET", _path(name) + "/watch", {"fencingToken": seen}), now() + wait
        stop = self._stop_for(end, cancel)
        # The polls are short, because a server that hangs looks like a holder that stays.
        while answer := self._servers.call(call, stop, until=min(end, now() + min(self._lease / 3, PROBE))):
            holder = answer.body.get("holder", {})
            if answer.body["changed"] or now() >= end:
                return Leader(holder.get("fencingToken", 0), holder.get("clientId", ""), holder.get("value", ""))
            _sleep_until(min(answer.sent + PAUSE, end))
        return None

    def close(self) -> None:
        """Ends all waits, and releases all locks. If no server answers, the lease expires by itself."""
        with self._changed:
            self._closed_at = min(self._closed_at, now())
            for session in self._sessions:
                session.end()
                session.grants.clear()
            self._changed.notify_all()
            self._changed.wait_for(lambda: not self._sessions, self._overtime)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    # Getting a lock, on the caller's thread

    def _stop_for(self, end: float, cancel: threading.Event | None) -> Callable[[], bool]:
        def stop() -> bool:
            cancelled = self._closed_at < math.inf or (cancel is not None and cancel.is_set())
            if not cancelled and now() >= end + self._overtime:
                raise Unavailable(self._servers.trouble or "no server has answered in time")
            return cancelled
        return stop

    def _wait_for(self, condition: Callable[[], bool]) -> None:
        while not condition():
            self._changed.wait(TICK)

    def _join_session(self, grant: Grant, stop: Callable[[], bool]) -> _Session | None:
        while not stop():
            if not self._opening.acquire(timeout=TICK):
                continue
            try:
                with self._changed:
                    if self._sessions and not self._sessions[-1].over:
                        return self._sessions[-1].add(grant)
                # This call has no key, because a late copy would then renew the session.
                call = _Call("POST", "/sessions", {"leaseDurationMs": round(self._lease * 1000)})
                answer = self._servers.call(call, stop)
                with self._changed:
                    if answer and answer.ok and not stop():
                        self._sessions.append(session := _Session(answer))
                        _start(self._keep_session, session)
                        _start(self._watch_deadlines, session)
                        return session.add(grant)
            finally:
                self._opening.release()
        return None

    def _ask(self, session: _Session, grant: Grant, value: str, end: float, cancelled: Callable[[], bool]) -> bool:
        def stop() -> bool:
            return session.over or cancelled()

        def is_stuck(server: int, sent: float) -> bool:
            """A waiting call is silent. Only a later renewal shows that its server hangs, or its answer is lost.
            The call itself may be lost, too. Each repeat costs a log entry, so those pauses double."""
            age = session.renewal.sent - sent
            return age > self._servers.patience and (
                server != session.renewal.server or grant.name in session.listed
                or age > max(self._lease, sent - began))

        began, late_grants = now(), 0
        body = {"sessionId": session.id, "keepPlace": True, **({"value": value} if value else {})}
        # With one key for all attempts, a repeat gets the same place in the queue, or the same grant.
        call = _Call("POST", _path(grant.name) + ("/campaign" if value else "/acquire"), body, os.urandom(16).hex())
        while not stop():
            grant._undecided = call
            answer = self._servers.call(call, stop, until=end, is_stuck=is_stuck)
            with self._changed:
                if not answer or stop():
                    break
                self._changed.notify_all()
                if answer.ok and self._expiry_in(answer) - now() < self._lease * 3 / 5:
                    # After a pause or a long wait, too little of the lease is certain. A repeat gets a full one.
                    if (late_grants := late_grants + 1) == 5:
                        raise Unavailable("the servers answer too slowly; choose a longer lease")
                    continue
                grant._undecided = None
                if answer.ok:
                    grant.token = answer.body["fencingToken"]
                    grant._since, grant._expiry = now(), self._expiry_in(answer)
                    return True
                # The lock is held, the session is over, or a late acquire of ours has won. A renewal tells which.
                refused = session.wanted = now()
                self._wait_for(lambda: session.renewal.sent >= refused or stop())
            if stray := session.listed.get(grant.name):
                self._release({grant.name: stray}, stop)
                call = call._replace(key=os.urandom(16).hex())
            elif refused >= end:
                break
            _sleep_until(min(answer.sent + PAUSE, end))
        return False

    def _expiry_in(self, answer: _Answer) -> float:
        """The lease counts from our sending. `expiresAt` is on another clock, and only for people."""
        valid_for: float = min(answer.body["validForMs"] / 1000, now() - answer.sent + self._lease)
        return answer.sent + valid_for * (1 - DRIFT)

    # Giving it back, on a thread for each release

    def _end(self, grant: Grant) -> threading.Thread:
        with self._changed:
            grant.ended.set()
            grant._releaser = grant._releaser or _start(self._give_back, grant)
            return grant._releaser

    def _give_back(self, grant: Grant) -> None:
        if session := grant._session:
            token = grant.token
            with suppress(LockError):
                # A repeat without a wait leaves the queue, or tells us the token.
                if grant._undecided and (answer := self._servers.call(grant._undecided, session.is_over)):
                    token = answer.body.get("fencingToken", 0)
            if token:
                self._release({grant.name: token}, session.is_over)
        self._forget(grant)

    def _release(self, tokens: dict[str, int], stop: Callable[[], bool]) -> None:
        for name, token in tokens.items():
            with suppress(LockError):  # the next renewal lists the lock again
                self._servers.call(_Call("DELETE", _path(name), {"fencingToken": token}), stop)

    def _forget(self, grant: Grant) -> None:
        with self._changed:
            if grant._session:
                grant._session.grants.discard(grant)
            if grant in (turns := self._turns.get(grant.name, [])):
                turns.remove(grant)
                if not turns:
                    del self._turns[grant.name]
            self._changed.notify_all()

    # Keeping it, on two threads for each session

    def _keep_session(self, session: _Session) -> None:
        renewal = _Call("POST", f"/sessions/{session.id}/renew", {"partial": True})
        while self._wait_for_renewal(session):
            try:
                if answer := self._servers.call(renewal, session.is_over, patience=self._patience):
                    self._on_renewal(session, answer)
            except LockError:
                # The grants stay until their deadlines. Then the waiters get this error from a new session.
                with self._changed:
                    if not session.holders():
                        session.end()
                time.sleep(PAUSE)
        with self._changed:
            # The session may live on in some shards, so its holders get their time to stop.
            self._changed.wait_for(lambda: not session.holders())
        with suppress(LockError):  # closing also defeats the acquires that a hung server still has
            self._servers.call(_Call("DELETE", f"/sessions/{session.id}", {}),
                               lambda: now() >= self._closed_at + self._overtime)
        with self._changed:
            self._sessions.remove(session)
            self._changed.notify_all()

    def _wait_for_renewal(self, session: _Session) -> bool:
        """Returns False if the session is over. It ends an idle session."""
        with self._changed:
            while not session.over:
                last = session.renewal.sent
                due = [last + self._lease / 3]
                due += [grant._expiry - self._lease * 2 / 3 if grant.token else last + PROBE
                        for grant in session.grants if grant.held()]
                left = max(min(due), last + self._lease / 40) - now()
                if left > 0 and session.wanted <= last:
                    self._changed.wait(min(left, 1))  # this timer stands still while the machine is suspended
                elif session.grants:
                    return True
                else:
                    session.end()
            return False

    def _on_renewal(self, session: _Session, answer: _Answer) -> None:
        with self._changed:
            self._changed.notify_all()
            if not answer.ok:
                return session.end()
            session.listed = {lock["resourceKey"]: lock["fencingToken"] for lock in answer.body["locks"]}
            session.renewal = answer
            for grant in session.grants:
                if grant._since < answer.sent and grant.held():  # an earlier renewal says nothing about it
                    if session.listed.get(grant.name) == grant.token:
                        grant._expiry = max(grant._expiry, self._expiry_in(answer))
                    else:
                        grant.ended.set()
            # An acquire without an answer can take effect at any later time.
            strays = {name: token for name, token in session.listed.items() if name not in self._turns}
            if strays and not (session.sweeper and session.sweeper.is_alive()):
                session.sweeper = _start(self._release, strays, session.is_over)

    def _watch_deadlines(self, session: _Session) -> None:
        """This thread does no IO, so it sets `ended` on time even if every server hangs."""
        with self._changed:
            while session in self._sessions:
                due = now() + 1
                for grant in session.holders():
                    if grant.held():
                        due = min(due, grant._expiry - self._margin)
                    elif now() < grant._expiry:
                        due = min(due, grant._expiry)
                    else:
                        self._forget(grant)  # renewals must not keep a lock that its holder may not use
                self._changed.wait(due - now())


class Lock:
    """One lock with a client of its own. `with Lock(...) as lock:` acquires it, or raises LockError."""

    def __init__(self, servers: Sequence[str], name: str, client_id: str, lease: float = 10,
                 wait: float = 60, tls: ssl.SSLContext | None = None) -> None:
        self.token = 0
        self._options = (list(servers), client_id, lease, tls)
        self._name, self._wait = name, wait
        self._grant: Grant | None = None

    def is_held(self) -> bool:
        return self._grant is not None and self._grant.held()

    def __enter__(self) -> Lock:
        client = Client(*self._options)
        try:
            if not (grant := client.acquire(self._name, self._wait)):
                raise LockError("the lock is held")
        except BaseException:
            client.close()
            raise
        self._client, self._grant, self.token = client, grant, grant.token
        return self

    def __exit__(self, *exception: object) -> None:
        self._client.close()


class _Session:
    def __init__(self, opening: _Answer) -> None:
        self.id: str = opening.body["sessionId"]
        self.renewal = opening  # the last one that succeeded
        self.listed: dict[str, int] = {}  # its locks, with their tokens
        self.wanted = -math.inf  # a caller waits for a renewal that was sent after this time
        self.grants: set[Grant] = set()  # also while they are requested or given back
        self.sweeper: threading.Thread | None = None  # releases the locks that nobody wants
        self.over = False

    def add(self, grant: Grant) -> _Session:
        self.grants.add(grant)
        grant._session, grant._undecided = self, None
        return self

    def holders(self) -> list[Grant]:
        return [grant for grant in self.grants if grant.token]

    def is_over(self) -> bool:
        return self.over

    def end(self) -> None:
        """Holders lose their locks. Waiters go on in the next session."""
        self.over = True
        self.grants = set(self.holders())
        for grant in self.grants:
            grant.ended.set()


class _Call(NamedTuple):
    method: str
    path: str
    body: dict[str, Any]
    key: str = ""  # the Idempotency-Key


class _Answer(NamedTuple):
    ok: bool  # status 200, and not 409
    body: dict[str, Any]
    sent: float
    server: int


class _Servers:
    """HTTP with failover. All threads stay with one server until a call fails there."""

    def __init__(self, servers: Sequence[str], client_id: str, tls: ssl.SSLContext | None, patience: float) -> None:
        scheme = "https" if tls else "http"
        self._urls = [urlsplit(server if "://" in server else f"{scheme}://{server}") for server in servers]
        if isinstance(servers, str) or {url.scheme for url in self._urls} != {scheme}:
            raise LockError(f"the servers are {servers!r}; expected a list of URLs, with https only if tls is given")
        self._client_id, self._tls = client_id, tls
        self._current = 0
        self._longest_wait = 3600.0  # shrinks to fit the servers' --wait-max
        self.patience = patience
        self.trouble = ""  # why the last attempt has failed

    def call(self, call: _Call, stop: Callable[[], bool], until: float = 0, patience: float = 0,
             is_stuck: Callable[[int, float], bool] | None = None) -> _Answer | None:
        """Retries until a server decides, or returns None once `stop()`. The server may wait up to `until`."""
        count, failures, bad_certificates = len(self._urls), 0, 0
        while not stop():
            server, sent = self._current, now()
            wait = min(max(until - sent, 0), self._longest_wait)
            # The first round looks for a server that answers quickly. Later rounds allow for slow ones.
            limit = sent + wait + (patience or min(self.patience * (1 + failures // count), ANSWER_TIME))

            def hang_up() -> bool:
                if now() >= limit:
                    raise TimeoutError("timed out")
                if not (is_stuck and wait):
                    return stop()
                # If the server ended a wait that is shorter than ours, we would lose our place.
                return stop() or is_stuck(server, sent) or (wait < until - sent and now() > sent + wait / 2)

            try:
                if not (reply := self._attempt(self._urls[server], call, wait, limit, hang_up)):
                    continue
                (status, body), bad_certificates = reply, 0
                if status in (200, 409):
                    self.trouble = ""
                    return _Answer(status == 200, body, sent, server)
                reason = str(body.get("error", status))
            except (OSError, ValueError, http.client.HTTPException) as error:
                status, reason = 0, str(error)
                is_refused = isinstance(error, ssl.SSLCertVerificationError) or "_ALERT_" in reason
                bad_certificates = bad_certificates + 1 if is_refused else 0
            if status == 400 and reason.startswith("waitMs") and wait:
                self._longest_wait = wait / 2 if wait > PAUSE else 0
                continue
            if status == 404 and call.path.endswith(("/campaign", "/watch")):
                reason = "values and watches need release 0.4.0 or later; upgrade all members first"
            trouble = self.trouble = f"{self._urls[server].geturl()}: {reason}"
            if self._current == server:
                self._current = (server + 1) % count
            if status == 501 or (0 < status < 500 and status not in (408, 429)) or bad_certificates >= count:
                raise LockError(trouble)
            if (failures := failures + 1) == count * 10:
                _start(log.warning, "%s; still trying", trouble)  # a handler that blocks must not delay a renewal
            if failures % count == 0:
                _sleep_until(sent + min(PAUSE, self.patience / 4))
        return None

    def _attempt(self, url: SplitResult, call: _Call, wait: float, limit: float,
                 hang_up: Callable[[], bool]) -> tuple[int, dict[str, Any]] | None:
        """The IO has its own thread, because a socket's timeout covers neither a name lookup nor a whole answer."""
        line: futures.Future[socket.socket] = futures.Future()
        reply: futures.Future[tuple[int, dict[str, Any]]] = futures.Future()
        members = {"clientId": self._client_id, "waitMs": math.ceil(wait * 1000), **call.body}
        headers = {"Content-Type": "application/json", **({"Idempotency-Key": call.key} if call.key else {})}
        query, body = ("?" + urlencode(members), None) if call.method == "GET" else ("", json.dumps(members).encode())

        def exchange() -> None:
            try:
                with closing(http.client.HTTPSConnection(url.netloc, timeout=ANSWER_TIME, context=self._tls)
                             if self._tls else http.client.HTTPConnection(url.netloc, timeout=ANSWER_TIME)) as link:
                    link.connect()
                    _check_role(link.sock)
                    line.set_result(socket.fromfd(link.sock.fileno(), link.sock.family, link.sock.type))
                    link.sock.settimeout(None)
                    link.request(call.method, url.path.rstrip("/") + call.path + query, body, headers)
                    with link.getresponse() as response:
                        if not isinstance(answer := json.load(response), dict):
                            raise ValueError("the answer is not from lockstepd")
                        reply.set_result((response.status, answer))
            except Exception as error:
                reply.set_exception(error)

        try:
            _start(exchange)
            while not futures.wait([reply], min(limit - now(), TICK)).done:
                if hang_up():
                    return None
            return reply.result()
        finally:
            line.add_done_callback(_shut_down)  # at once, or before a late connection can send anything


def _check_role(connection: socket.socket) -> None:
    """The same authority signs the certificates of clients, which must not pass as servers."""
    if isinstance(connection, ssl.SSLSocket):
        subject: Any = (connection.getpeercert() or {}).get("subject", ())
        if [value for part in subject for key, value in part if key == "organizationalUnitName"] != ["server"]:
            raise ssl.SSLCertVerificationError(ssl.SSL_ERROR_SSL, "expected a verified certificate with OU=server")


def _shut_down(line: futures.Future[socket.socket]) -> None:
    with line.result() as connection, suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


def _path(name: str) -> str:
    return "/locks/" + quote(name, safe="")


def _sleep_until(moment: float) -> None:
    time.sleep(max(moment - now(), 0))


def _start(function: Callable[..., None], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread
