"""A client of lockstepd. It needs Linux, and the standard library of Python 3.9 or later.

Install it with `pip install ./serve/python`, or copy this file.

    with Client(["10.0.0.1:7400", "10.0.0.2:7400", "10.0.0.3:7400"]) as client:
        if grant := client.acquire("report", wait=60):
            with grant:
                while grant.held():
                    write_next_part(grant.token)

All times are in seconds. Long outages, and threads that wait for their own lock, are reported through `logging`.
"""

from __future__ import annotations

import _signal  # type: ignore[import]
import atexit
import gc
import http.client
import io
import json
import logging
import math
import os
import queue
import random
import re
import resource
import select
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import weakref
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from operator import attrgetter
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode, urlsplit

DRIFT = 0.01  # how much the rates of our clock and a server's clock may differ
ANSWER_TIME = 5.0  # a server gives up on its leader after 4 s
RELEASE_TIME = 2.0  # a release that takes longer goes on in the background
PROBE = 3.0  # how often a waiter or observer makes sure that its server still works
PAUSE = 0.2  # between rounds of attempts
SLOW_HANDSHAKE = 1.0  # a TLS handshake that fails sooner was refused, as by a proxy whose server is down
MAX_BACKOFF = 10.0  # between attempts, while the servers are overloaded
OVERLOAD_TIME = 240.0  # for up to so long after a backoff, a client avoids new connections
CERTIFICATE_TIME = 60.0  # how long the replacement of a certificate may take
OTHER_CLUSTER_TIME = 30.0  # if all addresses lead to another cluster for so long, calls raise ClusterChanged
MAX_ATTEMPTS = 6  # open at once, for each call
MAX_CONNECTING = 4  # new connections at once; more TLS handshakes would delay the renewals
MAX_IDLE = 2  # connections that are kept for each server; a session has as many of its own
NAME_TIME = 60.0  # then the addresses of a name are looked up again
_MEMBERS_OF_SUCCESS: dict[str, dict[str, type]] = {  # by its flag
    "opened": {"sessionId": str, "validForMs": int},
    "renewed": {"locks": list, "validForMs": int},
    "acquired": {"fencingToken": int, "validForMs": int},
}
log = logging.getLogger(__name__)

# All clients of a process share these. They have no mutex, because a fork could copy it while it is locked.
_callers: set[int] = set()  # the threads in acquire(), campaign() or observe()
_connections: set[_Attempt] = set()  # each has one file descriptor
_grants: weakref.WeakValueDictionary[object, Grant] = weakref.WeakValueDictionary()  # by thread, servers and name

_clients: weakref.WeakSet[Client] = weakref.WeakSet()  # to be closed at the exit
_prepared_children: set[int] = set()  # see _prepare_exit_of_child()


def now() -> float:
    """A monotonic clock that goes on while the machine is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class LockError(Exception):
    """A call has failed, for example because of a bad certificate, or a value that is too long."""


class Unavailable(LockError):
    """No server has decided in time. A later call may succeed."""


class ClusterChanged(LockError):
    """All addresses have led to another cluster for 30 s, as after a restore. A client never changes its cluster.

    Let the program end, so that its supervisor restarts it.
    """


class Leader(NamedTuple):
    token: int  # 0 if nobody holds the lock
    client_id: str
    value: str


class Grant:
    """Pass `token` with every read and write. Stop working once `held()` is false, or the event `ended` is set."""

    def __init__(self, client: Client, name: str) -> None:
        self.name = name
        self.token = 0
        self.ended: threading.Event = _Event()  # by a loss or a release
        self._client = client
        self._session: _Session | None = None
        self._undecided: _Call | None = None  # an acquire that may wait or hold
        self._wait_end = math.inf
        self._since = math.inf  # when the grant arrived
        self._expiry = math.inf  # from then on, another client may hold the lock
        self._releaser: threading.Event | None = None  # is set when the release is over

    def held(self) -> bool:
        """False is final. True can be out of date at once, because this process may pause. So fence, too."""
        if self._client._is_inherited():
            return False
        with self._client._changed:
            if now() >= self._expiry - self._client._margin:
                self.ended.set()
            return not self.ended.is_set()

    def release(self) -> None:
        if not self._client._is_inherited():
            self._client._end(self).wait(RELEASE_TIME)

    resign = release

    def __enter__(self) -> Grant:
        return self

    def __exit__(self, *exception: object) -> None:
        self.release()


class Client:
    """Holds any number of locks in one session, which it renews in the background.

    `servers` are URLs, or HOST[:PORT] with 7400 as the default port. Without them, LOCKSTEP_SERVER counts, where URLs
    have that default, too. The client also learns the addresses of the cluster's members. Behind a proxy, turn that
    off with `fixed_servers`, or with LOCKSTEP_FIXED_SERVERS=1.

    For TLS, name the three files, or set LOCKSTEP_TLS_CERT, LOCKSTEP_TLS_KEY and LOCKSTEP_TLS_CA. They are read again
    for each new connection. A context in `tls` takes their place, and is used as it is.

    The client releases its locks when it is closed. It also does so when the program exits, unless a child process or
    a daemon thread may still be working. Then the locks expire with their lease, and a warning says why.

    Several threads may use a client, also for the same lock. Locks are not re-entrant. A process may have half as
    many calls at once as it may have open files (`ulimit -n`). Further calls raise LockError.

    The child of a fork holds none of its parent's locks, and releases none. It needs a client of its own.
    """

    def __init__(self, servers: Sequence[str] | str | None = None, client_id: str | None = None, lease: float = 10,
                 tls: ssl.SSLContext | None = None, fixed_servers: bool | None = None,
                 renew_every: float | None = None, *, tls_cert: str | None = None, tls_key: str | None = None,
                 tls_ca: str | None = None) -> None:
        """Held locks are renewed after `renew_every` seconds, by default after a third of the lease."""
        if renew_every is not None and not 0.01 <= renew_every <= lease / 3 + 1e-9:
            raise ValueError(f"renew_every is {renew_every}; expected from 0.01 to a third of the lease of {lease} s")
        self._pid = os.getpid()
        self._lease = lease
        self._renewal_gap = min(lease / 40, renew_every or math.inf)
        # So much of the lease is left when a renewal is due.
        self._renewal_lead = max(lease * 2 / 3, lease * (1 - DRIFT) - (renew_every or math.inf))
        self._margin = min(lease / 5, 10)  # a holder has so long to stop before its lease expires
        label = f"{socket.gethostname()}:{self._pid}" if client_id is None else client_id
        if fixed_servers is None:
            fixed_servers = os.environ.get("LOCKSTEP_FIXED_SERVERS", "") not in ("", "0", "false")
        if servers is None:
            variable = os.environ.get("LOCKSTEP_SERVER") or "127.0.0.1:7400"
            servers = [_with_port(server.strip()) for server in variable.split(",")]
        servers = [server.strip() for server in servers.split(",")] if isinstance(servers, str) else list(servers)
        if any(server.lstrip().lower().startswith("etcd://") for server in servers):
            raise ValueError("the Python client speaks only the protocol of lockstepd, so it cannot use etcd://; "
                             "use the C++ client, or run your program with: lockstepctl lock NAME -- COMMAND")
        files = {"CERT": tls_cert, "KEY": tls_key, "CA": tls_ca}
        if not all(server.startswith("http://") for server in servers):
            files = {part: path or os.environ.get("LOCKSTEP_TLS_" + part) for part, path in files.items()}
        self._servers = _Servers(servers, label, _Network(tls, list(files.values())), lease, fixed_servers)
        self._opening = threading.RLock()
        self._changed: _Condition = _Condition()  # guards the following, and all sessions and grants
        self._sessions: list[_Session] = []  # all but the last are being closed
        self._turns: dict[str, list[Grant]] = {}  # a server refuses a second acquire of a lock in one session
        self._closed_at = math.inf
        self._unreleased: dict[_Session, list[str]] = {}  # the locks at close(), until a server confirms their end
        self._open_work = ""  # why the exit releases no lock
        # A client with a session stays alive, because its threads refer to it.
        weakref.finalize(self, self._servers.retire, self._pid).atexit = False
        _clients.add(self)
        _prepare_exit_of_child()

    def acquire(self, name: str, wait: float = math.inf, cancel: threading.Event | None = None) -> Grant | None:
        """Returns None if the lock is still held after `wait`, `cancel` is set, or the client is closed.

        Raises Unavailable if no server has answered a few seconds after `wait`, and ClusterChanged after a restore.
        """
        return self.campaign(name, "", wait, cancel)

    def campaign(self, name: str, value: str, wait: float = math.inf,
                 cancel: threading.Event | None = None) -> Grant | None:
        """Like acquire(), but the grant carries a value for observers, such as the leader's address."""
        end = now() + wait
        stop = self._stop_for(end, cancel)
        key = (threading.current_thread(), self._servers.given, name)
        if wait > 0 and (own := _grants.get(key)) and own.held():
            log.warning("this thread waits for the lock %r, which it holds itself; release the lock first", name)
        with _counted_call():
            if grant := self._take(Grant(self, name), value, end, stop):
                _grants[key] = grant
            return grant

    def observe(self, name: str, seen: int = 0, wait: float = math.inf,
                cancel: threading.Event | None = None) -> Leader | None:
        """Returns the holder once its token is not `seen`, or after `wait`. It can skip holders, but never goes back.

        Returns None if `cancel` is set, or the client is closed.
        """
        call = _Call("GET", _path(name) + "/watch", {"fencingToken": seen})
        end = now() + wait
        stop = self._stop_for(end, cancel)
        with _counted_call():
            # The polls are short, because a server that hangs looks like a holder that stays.
            while answer := self._servers.call(call, stop, until=min(end, now() + min(self._lease / 3, PROBE)),
                                               is_urgent=lambda: now() >= end):
                holder = answer.body.get("holder", {})
                if answer.body["changed"] or now() >= end:
                    return Leader(holder.get("fencingToken", 0), holder.get("clientId", ""), holder.get("value", ""))
                _sleep_until(min(answer.sent + PAUSE, end))
        return None

    def close(self) -> None:
        """Ends all waits, and releases all locks. If no server answers, the lease expires by itself."""
        if self._is_inherited():
            return
        self._begin_to_close()
        with self._changed:
            self._changed.wait_for(lambda: not self._sessions, self._closed_at + self._servers.overtime() - now())
            staying = sorted(name for names in self._unreleased.values() for name in names)
            self._unreleased.clear()
        self._servers.retire(self._pid)
        if staying:
            more = f" and {len(staying) - 1} more" if staying[1:] else ""
            reason = (f"{self._open_work}; to release in any case, call close()" if self._servers.is_mute else
                      f"no server has confirmed the release ({self._servers.trouble or 'timed out'})")
            with suppress(Exception):  # of the application's handler
                log.warning("the lock %r%s may stay until the lease expires, because %s", staying[0], more, reason)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _begin_to_close(self) -> None:
        with self._changed:
            self._closed_at = min(self._closed_at, now())
            for session in self._sessions:
                session.end()
                self._unreleased.setdefault(session, []).extend(grant.name for grant in session.holders())
                session.grants.clear()
            self._changed.notify_all()

    def _begin_to_exit(self, open_work: str) -> None:
        with self._changed:
            self._open_work = open_work
            self._servers.is_mute = bool(open_work) and any(session.holders() for session in self._sessions)
            self._begin_to_close()

    def _is_inherited(self) -> bool:
        """Ask this before you take a mutex. In the child of a fork, the thread that has locked it is gone."""
        return os.getpid() != self._pid

    # Getting a lock, on the caller's thread

    def _stop_for(self, end: float, cancel: threading.Event | None) -> Callable[[], bool]:
        if self._is_inherited():
            raise LockError(f"this client belongs to process {self._pid}; after a fork, make a new client")
        began = now()

        def stop() -> bool:
            cancelled = self._closed_at < math.inf or (cancel is not None and cancel.is_set())
            if not cancelled:
                self._servers.strangers.raise_if_changed(began)
            if not cancelled and now() >= end + self._servers.overtime():
                raise Unavailable(self._servers.trouble or "no server has answered in time")
            return cancelled
        return stop

    def _take(self, grant: Grant, value: str, end: float, stop: Callable[[], bool]) -> Grant | None:
        try:
            if self._ask_in_turn(grant, value, end, stop):  # no loop here; see _Servers.call()
                return grant
            grant.release()
            return None
        except BaseException:
            self._end(grant)
            raise

    def _ask_in_turn(self, grant: Grant, value: str, end: float, stop: Callable[[], bool]) -> bool:
        with self._changed:
            turns = self._turns.setdefault(grant.name, [])
            turns.append(grant)
            grant._wait_end = end
            # Even without a wait, we outlast a release that is on its way.
            self._wait_for(lambda: turns[0] is grant or (now() >= end and not turns[0]._releaser) or stop())
        while turns[0] is grant and (session := self._join_session(grant, stop)):
            if self._ask(session, grant, value, end, stop):
                return True
            if not session.over:
                break
        return False

    def _is_any_wait_over(self) -> bool:
        """Such a caller gets a last try, so the calls that it depends on must not back off."""
        with self._changed:
            return any(not grant.token and grant.held() and now() >= grant._wait_end
                       for turns in self._turns.values() for grant in turns)

    def _may_borrow(self, name: str) -> bool:
        """True if a new connection is hard to get, and no other lock depends on a renewal."""
        with self._changed:
            return self._servers.saves_connections() and list(self._turns) == [name]

    def _wait_for(self, condition: Callable[[], bool]) -> None:
        while not condition():
            self._changed.wait(_tick())

    def _join_session(self, grant: Grant, stop: Callable[[], bool]) -> _Session | None:
        while not stop():
            try:
                if not self._opening.acquire(timeout=_tick()):
                    continue
                with self._changed:
                    if self._sessions and not self._sessions[-1].over:
                        return self._sessions[-1].add(grant)
                # This call has no key, because a late copy would then renew the session.
                call = _Call("POST", "/sessions", {"leaseDurationMs": round(self._lease * 1000)})
                answer = self._servers.call(call, stop, is_urgent=self._is_any_wait_over)
                with self._changed:
                    if answer and answer.ok and not stop():
                        # In this order, an interrupt cannot leave a session that nobody renews.
                        self._servers.keepers.run(self._keep_session, session := _Session(answer))
                        self._sessions.append(session)
                        return session.add(grant)
            finally:
                try:  # an interrupt can hide whether we have the mutex, and could strike inside suppress()
                    self._opening.release()
                except RuntimeError:
                    pass
        return None

    def _ask(self, session: _Session, grant: Grant, value: str, end: float, cancelled: Callable[[], bool]) -> bool:
        def stop() -> bool:
            return session.over or cancelled()

        def is_stuck(server: _Server, sent: float) -> bool:
            """A waiting call is silent. Only a later renewal shows that its server hangs, or its answer is lost.
            The call itself may be lost, too. Each repeat costs a log entry, so those pauses double."""
            age = session.renewal.sent - sent
            return age > self._servers.patience and (
                server is not session.renewal.server or grant.name in session.listed or age > sent - began)

        began, late_grants = now(), 0
        body = {"sessionId": session.id, "keepPlace": True, **({"value": value} if value else {})}
        # With one key for all attempts, a repeat gets the same place in the queue, or the same grant.
        call = _Call("POST", _path(grant.name) + ("/campaign" if value else "/acquire"), body, os.urandom(16).hex())
        only_tries = self._may_borrow(grant.name)  # a wait needs a connection of its own, and the lock may be free
        while not stop():
            grant._undecided = call
            answer = self._servers.call(call._replace(borrows=only_tries), stop, until=0 if only_tries else end,
                                        is_stuck=is_stuck, is_urgent=lambda: now() >= end)
            only_tries = False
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

    def _end(self, grant: Grant) -> threading.Event:
        with self._changed:
            grant.ended.set()
            grant._releaser = grant._releaser or self._servers.errands.run(self._give_back, grant)
            return grant._releaser

    def _give_back(self, grant: Grant) -> None:
        try:
            if session := grant._session:
                token = grant.token
                with suppress(LockError):
                    # A repeat without a wait leaves the queue, or tells us the token.
                    if grant._undecided and (answer := self._servers.call(grant._undecided, session.is_over,
                                                                          is_urgent=self._is_any_wait_over)):
                        token = answer.body.get("fencingToken", 0)
                if token:
                    self._release({grant.name: token}, session.is_over)
        finally:
            self._forget(grant)

    def _release(self, tokens: dict[str, int], stop: Callable[[], bool]) -> None:
        for name, token in tokens.items():
            with suppress(LockError):  # the next renewal lists the lock again
                call = _Call("DELETE", _path(name), {"fencingToken": token}, borrows=self._may_borrow(name))
                self._servers.call(call, stop, is_urgent=self._is_any_wait_over)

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
        watching = None
        while True:
            try:
                if not watching or watching.is_set():
                    watching = self._servers.keepers.run(self._watch_deadlines, session)
                if not self._wait_for_renewal(session):
                    break
                if answer := self._servers.call(renewal, session.is_over, is_renewal=True,
                                                is_urgent=lambda: self._needs_renewal(session)):
                    self._on_renewal(session, answer)
            except LockError:
                # The grants stay until their deadlines. Then the waiters get this error from a new session.
                with self._changed:
                    if not session.holders():
                        session.end()
                time.sleep(PAUSE)
            except Exception:  # such as a lack of memory, which may pass
                time.sleep(PAUSE)
        try:
            with self._changed:
                # The session may live on in some shards, so its holders get their time to stop.
                self._changed.wait_for(lambda: not session.holders())
            with suppress(LockError):  # closing also defeats the acquires that a hung server still has
                if self._servers.call(_Call("DELETE", f"/sessions/{session.id}", {}),
                                      lambda: now() >= self._closed_at + self._servers.overtime(),
                                      is_urgent=lambda: self._closed_at < math.inf):
                    with self._changed:
                        self._unreleased.pop(session, None)
        finally:
            with self._changed:
                self._sessions = [other for other in self._sessions if other is not session]
                self._changed.notify_all()

    def _needs_renewal(self, session: _Session) -> bool:
        with self._changed:
            return any(grant.held() for grant in session.holders()) or self._is_any_wait_over()

    def _wait_for_renewal(self, session: _Session) -> bool:
        """Returns False if the session is over. It ends an idle session."""
        with self._changed:
            while not session.over:
                last = session.renewal.sent
                due = [last + self._lease / 3]
                due += [grant._expiry - self._renewal_lead if grant.token else last + PROBE
                        for grant in session.grants if grant.held()]
                left = max(min(due), last + self._renewal_gap) - now()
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
            if strays and (not session.sweeper or session.sweeper.is_set()):
                session.sweeper = self._servers.errands.run(self._release, strays, session.is_over)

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

    def __init__(self, servers: Sequence[str] | str | None, name: str, client_id: str, lease: float = 10,
                 wait: float = 60, tls: ssl.SSLContext | None = None, fixed_servers: bool | None = None,
                 renew_every: float | None = None) -> None:
        self.token = 0
        self._options = (servers if servers is None or isinstance(servers, str) else list(servers),
                         client_id, lease, tls, fixed_servers, renew_every)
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
        self.sweeper: threading.Event | None = None  # is set when the locks that nobody wants are released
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
    borrows: bool = False  # it may take a connection of the session's calls

    def uses_session_connection(self) -> bool:
        """Such calls have connections of their own. So a renewal finds one even if no descriptor is free."""
        return self.borrows or self.path.startswith("/sessions")

    def is_decided_by(self, status: int, body: dict[str, Any]) -> bool:
        """False for all that lockstepd does not answer to this call."""
        if self.method == "GET":
            return status == 200 and isinstance(body.get("changed"), bool)
        flag = ("released" if self.path.startswith("/locks/") else "closed") if self.method == "DELETE" else (
            "opened" if self.path == "/sessions" else "renewed" if self.path.endswith("/renew") else "acquired")
        if status == 200:
            types = _MEMBERS_OF_SUCCESS.get(flag, {})
            return body.get(flag) is True and all(isinstance(body.get(name), types[name]) for name in types)
        return status == 409 and body.get(flag) is False


class _Answer(NamedTuple):
    ok: bool  # status 200, and not 409
    body: dict[str, Any]
    sent: float
    server: _Server


class _Server:
    def __init__(self, url: str, is_given: bool) -> None:
        self.url = url
        self.is_given = is_given
        self.is_known = is_given  # or it has answered; a member's address may lead elsewhere from our network
        self.was_listed = False
        self.has_left = False  # it was listed as a member, and no longer is


class _OtherCluster(ValueError):
    pass


class _Strangers:
    """The addresses at which another cluster has answered since the last decision."""

    def __init__(self) -> None:
        self._mutex = _Condition()  # guards the following
        self._answered: dict[_Server, float] = {}  # when it last did so
        self._since = self._everywhere_since = math.inf
        self._next_renewal = self._next_call = self._changed_at = -math.inf

    def forget(self) -> None:
        with self._mutex:
            self._answered, self._since, self._everywhere_since = {}, math.inf, math.inf

    def admits(self, server: _Server, is_renewal: bool) -> bool:
        """Each refusal costs a TLS handshake. So such addresses take turns, and the pauses grow."""
        with self._mutex:
            if server not in self._answered:
                return True
            due = self._next_renewal if is_renewal else self._next_call
            if now() < due or self._answered[server] > min(self._answered.values()):
                return False
            has_changed = self._changed_at > self._everywhere_since  # then a new call should get its error soon
            self._next_call = now() + min((now() - self._since) / 4, 1.25 if has_changed else 2.5)
            # If our cluster is back, an acquire may wait there without an answer. So it must not take a renewal's turn.
            if is_renewal:  # other calls wait a little longer, so that its retry gets the next turn
                self._next_renewal, self._next_call = self._next_call, self._next_call + PAUSE
            return True

    def note(self, server: _Server, is_stranger: bool, known: set[_Server], call_began: float = -math.inf) -> None:
        """Call this for each failure. Only the `known` addresses count, because others may be out of reach for ever."""
        with self._mutex:
            self._answered.pop(server, None)
            if is_stranger:
                self._answered[server], self._since = now(), min(self._since, now())
            if not self._answered or not known <= self._answered.keys():
                self._everywhere_since = math.inf
                return
            self._everywhere_since = min(self._everywhere_since, now())
            end = self._everywhere_since + OTHER_CLUSTER_TIME
            oldest = min(self._answered.values())
            if is_stranger and oldest >= max(end, call_began):
                self._changed_at = oldest  # a call that has begun later must ask for itself
            elif is_stranger and now() >= end:
                # Our cluster may have returned during a pause, or while the client was idle. So ask each once more.
                self._next_renewal = self._next_call = now()

    def raise_if_changed(self, call_began: float) -> None:
        if self._changed_at >= call_began:
            raise ClusterChanged(f"all addresses have led to another cluster for {OTHER_CLUSTER_TIME:g} s; "
                                 "if that one has replaced yours, as after a restore, restart this program")


class _Backoff:
    """Spares overloaded servers, for which each attempt is one more TLS handshake in a queue."""

    def __init__(self) -> None:
        self.until = -math.inf
        self._overloaded_since = math.inf

    def note(self, attempt: _Attempt) -> None:
        """The pause is about as long as the overload has lasted."""
        if attempt.status:
            self.until, self._overloaded_since = -math.inf, math.inf
        elif attempt.met_overload:
            self._overloaded_since = min(self._overloaded_since, now())
            self.until = now() + _jittered(min(now() - self._overloaded_since, MAX_BACKOFF))


class _Servers:
    """HTTP with failover. All threads stay with one server until another answers in its place."""

    def __init__(self, servers: Sequence[str], client_id: str, network: _Network, lease: float,
                 is_fixed: bool) -> None:
        self._scheme = "https" if network.has_tls else "http"
        self.given: tuple[str, ...] = tuple(_url(server, self._scheme) for server in servers)
        if {urlsplit(url).scheme for url in self.given} != {self._scheme}:
            raise LockError(f"the servers are {servers!r}; expected a list of URLs, with https only if TLS is set up")
        self.client_id, self.network, self.is_fixed, self._lease = client_id, network, is_fixed, lease
        # Each kind of work has threads in reserve, so that no other can hold it up.
        self.keepers: _Crew = _Crew(4)
        self.errands: _Crew = _Crew(1)
        self.couriers: _Crew = _Crew(1)
        self._all = {url: _Server(url, is_given=True) for url in self.given}  # replaced, but never changed
        self._learning: _Condition = _Condition()
        self._current = self._all[self.given[0]]
        self._has_answered = False
        self.cluster: str = ""  # that has made the first decision
        self._has_met_other_cluster = False
        self.strangers: _Strangers = _Strangers()
        self.is_mute: bool = False  # no further call is sent, so the locks stay until their lease expires
        self._bad_certificates_since = math.inf
        self._saves_connections_until = -math.inf
        self._renewal: _Attempt | None = None  # the newest
        # Releases and other short calls do not queue behind hundreds of waits.
        self._wait_gate, self._short_gate = _Gate(), _Gate()
        self.longest_wait = 3600.0  # shrinks to fit the servers' --wait-max
        self.patience: float = min(max(lease / 6, 0.25), 2)  # then the next attempt starts
        self.trouble: str = ""  # why the last attempt has failed

    def retire(self, process: int) -> None:
        """Ends idle threads and connections. Calls still work."""
        if os.getpid() == process:
            for crew in self.keepers, self.errands, self.couriers:
                crew.dismiss()
            self.network.close_idle(for_good=True)

    def saves_connections(self) -> bool:
        return now() < self._saves_connections_until

    def overtime(self) -> float:
        """How long a call may take beyond its wait."""
        return max(len(self._route()) * self.patience, ANSWER_TIME)

    def call(self, call: _Call, stop: Callable[[], bool], until: float = 0, is_renewal: bool = False,
             is_stuck: Callable[[_Server, float], bool] | None = None,
             is_urgent: Callable[[], bool] = lambda: False) -> _Answer | None:
        """Retries until a server decides, or returns None once `stop()`. The server may wait up to `until`.

        A slow attempt stays open beside the next one, and the first answer counts. Unless `is_urgent()`, the
        attempts back off from overloaded servers.
        """
        attempts: list[_Attempt] = []
        try:
            # The loop has its own function, because in Python 3.11 an interrupt in a loop can skip a `try` around it.
            return self._retry(attempts, call, stop, until, is_renewal, is_stuck, is_urgent)
        finally:
            for attempt in attempts:
                attempt.hang_up()

    def _retry(self, attempts: list[_Attempt], call: _Call, stop: Callable[[], bool], until: float, is_renewal: bool,
               is_stuck: Callable[[_Server, float], bool] | None, is_urgent: Callable[[], bool]) -> _Answer | None:
        finished: queue.SimpleQueue[_Attempt] = queue.SimpleQueue()
        bad_certificates: set[_Server] = set()
        rejecters: set[_Server] = set()
        first, route, rounds = self._current, self._route(), 0
        last: _Attempt | None = None  # the newest attempt, while it is open
        resume = 0.0  # without `last`, the next attempt starts then
        gate = None if is_renewal else self._wait_gate if until > now() else self._short_gate
        began, backoff = now(), _Backoff()
        while not stop() and not self.is_mute:
            self.strangers.raise_if_changed(began)
            if last and last.must_repeat(is_stuck):
                attempts.pop().hang_up()
                first, route, last = self._current, self._route(), None
            due = last.sent + last.wait + self._patience_in(rounds, is_renewal) if last else resume
            if due <= now() < backoff.until and (rounds or not route) and not is_urgent():
                due = backoff.until
            if now() >= due and finished.empty():
                if last:
                    self.trouble = f"{last.server.url}: timed out"
                    self.network.doubt(last.server.url, call.uses_session_connection())
                    self.strangers.note(last.server, False, self._known())
                if not route and (rounds := rounds + 1) == 10:
                    _warn("%s; still trying", self.trouble)
                if not route or first is not self._current:
                    first, route = self._current, self._route()
                while route and not self.strangers.admits(route[0], is_renewal):
                    route.pop(0)
                if not route:
                    last, resume = None, now() + min(PAUSE, self.patience / 4)
                    continue
                lacks_room = _is_crowded() if gate else self.keepers.is_behind()
                if len(attempts) == MAX_ATTEMPTS or (attempts and lacks_room):
                    attempts.pop(0).hang_up()
                    last = last if attempts else None
                if not gate:
                    attempts.append(last := _Attempt(self, route.pop(0), call, until, finished, is_renewal=True))
                    self._renewal = last
                elif gate.enter(_tick()):
                    try:
                        if self._must_give_way():
                            time.sleep(0.05)
                        else:
                            attempts.append(last := _Attempt(self, route.pop(0), call, until, finished))
                            last.has_connected.wait(PAUSE)
                    finally:
                        gate.leave()
                continue
            try:
                attempt = finished.get(timeout=min(max(due - now(), 0), _tick()))
            except queue.Empty:
                continue
            if attempt not in attempts:
                continue
            attempts.remove(attempt)
            backoff.note(attempt)
            if attempt.met_overload and (rounds or not route):
                self._saves_connections_until = now() + _jittered(OVERLOAD_TIME)
            if attempt.status == 400 and attempt.wait and str(attempt.body.get("error")).startswith("waitMs"):
                self.longest_wait = attempt.wait / 2 if attempt.wait > PAUSE else 0
                route.insert(0, attempt.server)
            elif answer := self._judge(call, attempt, bad_certificates, rejecters, began):
                if self._current is first:
                    self._current = answer.server
                return answer
            if attempt is last:
                last, resume = None, 0 if route else attempt.sent + min(PAUSE, self.patience / 4)
        return None

    def _must_give_way(self) -> bool:
        """A steady stream of handshakes can keep a busy server from answering a renewal."""
        renewal = self._renewal
        is_renewing = renewal is not None and renewal in _connections and now() < renewal.sent + 1
        return _is_crowded() or (is_renewing and len(_callers) > MAX_CONNECTING)

    def _patience_in(self, rounds: int, is_renewal: bool) -> float:
        if is_renewal:  # it reaches up to six servers in half a lease
            return min(max(self._lease / 2 / min(max(len(self._route()), 3), 6), 0.25), ANSWER_TIME)
        return min(self.patience * (1 + max(rounds, self.saves_connections())), ANSWER_TIME)

    def _route(self) -> list[_Server]:
        """One round of attempts, with the most promising servers first."""
        current, servers = self._current, list(self._all.values())
        place = servers.index(current) if current in servers else -1
        others = servers[place + 1:] + servers[:max(place, 0)]
        others.sort(key=lambda server: (server.has_left, not server.is_known))
        # Perhaps only a connection has died, and we cannot reach the other members at all.
        is_single = not any(server.is_known and not server.has_left for server in others)
        route = [current] * (2 if is_single and others and not current.has_left else 1)
        for place, server in enumerate(others):
            # Each address that is out of reach costs a timeout, in which ours may have recovered.
            if is_single and place and place % 2 == 0:
                route.append(current)
            route.append(server)
        return route

    def _known(self) -> set[_Server]:
        return {each for each in self._all.values() if each.is_known and not each.has_left}

    def _judge(self, call: _Call, attempt: _Attempt, bad_certificates: set[_Server],
               rejecters: set[_Server], began: float) -> _Answer | None:
        """Returns None if a retry can help, and raises LockError if it cannot."""
        server, status, body = attempt.server, attempt.status, attempt.body
        reason = str(body.get("error", status))
        decides = call.is_decided_by(status, body)
        is_rejected = status == 501 or (0 < status < 500 and status not in (200, 408, 409, 429))
        if status and not is_rejected:
            server.is_known = self._has_answered = True
            self._bad_certificates_since = math.inf
            bad_certificates.discard(server)
        if decides:
            if not self.is_fixed and isinstance(body.get("members"), list):
                self._learn(body["members"])
            self.trouble = ""
            self.strangers.forget()
            return _Answer(status == 200, body, attempt.sent, server)
        trouble = self.trouble = f"{server.url}: {reason}"
        known = self._known()
        self.strangers.note(server, attempt.is_of_other_cluster, known, began)
        # A proxy could have written a bare error, and another address may serve the call.
        (rejecters.add if is_rejected or not self._has_answered else rejecters.discard)(server)
        is_rejected = is_rejected and (len(body) > 1 or known <= rejecters)
        if (attempt.has_bad_certificate or status == 401) and server.is_known:
            bad_certificates.add(server)
            since = self._bad_certificates_since = min(self._bad_certificates_since, now())
            is_rejected = (not self._has_answered or now() >= since + CERTIFICATE_TIME) and known <= bad_certificates
        if is_rejected and server.is_known:
            raise LockError(trouble)
        return None

    def check_origin(self, server: _Server, call: _Call, status: int, body: dict[str, Any]) -> None:
        """Raises ValueError unless the answer is from our cluster. Another one would grant our locks again."""
        decides, named = call.is_decided_by(status, body), body.get("cluster", "")
        if not isinstance(named, str) or not (decides or _is_refusal(status, body)):
            raise ValueError(f"the answer (status {status}) is not from lockstepd")
        with self._learning:
            if decides and not self.cluster:
                self.cluster = named
            # From release 0.5.0 on, each decision names its cluster. Many refusals do not.
            if self.cluster in ("", named) or not (named or decides):
                return
            is_first, self._has_met_other_cluster = not self._has_met_other_cluster, True
        reason = ("this address leads to another cluster; if that one has replaced yours, restart this client"
                  if named else "the answer names no cluster; this address leads to another cluster, or to a member "
                  "that needs an upgrade to release 0.5.0 or later")
        if is_first:
            _warn("%s: %s", server.url, reason)
        raise _OtherCluster(reason)

    def _learn(self, members: list[object]) -> None:
        urls = [_url(each, self._scheme) for each in members
                if isinstance(each, str) and re.fullmatch(r"([\w.-]+|\[[\w:.%]+\]):\d+", each, re.ASCII)]
        if not urls:
            return
        with self._learning:
            servers = dict(self._all)
            for url in urls:
                servers.setdefault(url, _Server(url, is_given=False)).was_listed = True
            for url, server in servers.items():
                server.has_left = server.was_listed and url not in urls
            # A few former members stay, because the list may come from a server that is behind.
            for url in [url for url, server in servers.items() if server.has_left and not server.is_given][:-3]:
                del servers[url]
            self._all = servers


class _Condition(threading.Condition):
    """A condition whose mutex stays usable after an interrupt, such as KeyboardInterrupt.

    The base class locks and unlocks in Python functions, where an interrupt can leave the mutex locked for ever.
    Here, `with` calls the RLock itself, and runs no Python code in between.
    """

    if sys.version_info < (3, 14):
        __enter__: Any = property(attrgetter("_mutex.__enter__"))
    else:
        def __enter__(self) -> Any:
            """From 3.14 on, an interrupt can strike between a C function and the block of its `with`."""
            depth = self._mutex._recursion_count()
            try:
                return self._mutex.acquire()
            except BaseException:
                if self._mutex._recursion_count() > depth:
                    self._mutex.release()
                raise

    __exit__: Any = property(attrgetter("_mutex.__exit__"))

    def __init__(self) -> None:
        self._mutex: Any = threading.RLock()
        super().__init__(self._mutex)

    def wait(self, timeout: float | None = None) -> bool:
        try:
            return super().wait(timeout)
        except BaseException:
            if not self._mutex._is_owned():
                self._mutex.acquire()
            raise


class _Event(threading.Event):
    """An event that an interrupt cannot leave locked."""

    def __init__(self) -> None:
        super().__init__()
        self._cond = _Condition()


class _Gate:
    """Admits MAX_CONNECTING threads. If an interrupt keeps a thread from leaving, that costs only one place."""

    def __init__(self) -> None:
        self._changed = _Condition()  # guards the following
        self._inside: set[int] = set()

    def enter(self, timeout: float) -> bool:
        with self._changed:
            self._inside.discard(threading.get_ident())
            if has_room := self._changed.wait_for(lambda: len(self._inside) < MAX_CONNECTING, timeout):
                self._inside.add(threading.get_ident())
            return has_room

    def leave(self) -> None:
        with self._changed:
            self._inside.discard(threading.get_ident())
            self._changed.notify()


class _Thread(threading.Thread):
    """A thread of the client. It takes none of the application's signals."""

    _BLOCKED = signal.valid_signals() - {signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL}

    def start(self) -> None:
        # The thread inherits our mask. signal.pthread_sigmask() is Python code, in which an interrupt could strike
        # before the mask is restored.
        before = _signal.pthread_sigmask(signal.SIG_BLOCK, ())
        try:
            _signal.pthread_sigmask(signal.SIG_BLOCK, self._BLOCKED)
            super().start()
        finally:
            _signal.pthread_sigmask(signal.SIG_SETMASK, before)


class _Crew:
    """Runs functions on threads. Some stay in reserve, because the process may later be unable to start any."""

    def __init__(self, reserve: int) -> None:
        self._changed = _Condition()  # guards the following
        self._jobs: deque[Callable[[], None]] = deque()
        self._reserve, self._idle = reserve, 0
        for _ in range(reserve):
            self._hire()

    def run(self, function: Callable[..., None], *arguments: object) -> threading.Event:
        """The result is set when the function has ended. Without a thread, that waits for a free one."""
        done = _Event()

        def job() -> None:
            try:
                function(*arguments)
            finally:
                done.set()

        with self._changed:
            self._changed.notify_all()  # first, so that an interrupt leaves no job unnoticed
            self._jobs.append(job)
        self.is_behind()
        return done

    def is_behind(self) -> bool:
        """Starts a thread if one is missing. Returns True if that fails."""
        with self._changed:
            return len(self._jobs) > self._idle and not self._hire()

    def dismiss(self) -> None:
        with self._changed:
            self._reserve = 0
            self._changed.notify_all()

    def _hire(self) -> bool:
        with self._changed:
            try:
                _Thread(target=self._work, daemon=True).start()
            except (RuntimeError, MemoryError):
                return False
            self._idle += 1
            return True

    def _work(self) -> None:
        while job := self._next_job():
            try:
                job()
            except Exception:
                log.exception("a background task has failed")
            del job  # it may refer to a client that nobody else does
            with self._changed:
                self._idle += 1

    def _next_job(self) -> Callable[[], None] | None:
        with self._changed:
            self._changed.wait_for(lambda: self._jobs or self._idle > self._reserve)
            self._idle -= 1
            return self._jobs.popleft() if self._jobs else None


class _Trust(NamedTuple):
    """Decides which servers to accept."""

    context: ssl.SSLContext
    listed: Sequence[bytes] = ()  # the authorities in tls_ca, as DER
    # Those that have signed a listed intermediate. Their other intermediates, its sisters, are not trusted.
    parents: Sequence[bytes] = ()

    @staticmethod
    def of_files(cert: str, key: str, authorities: str) -> _Trust:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(authorities)
        described, listed = context.get_ca_certs(), context.get_ca_certs(binary_form=True)
        issuers = [each["issuer"] for each in described if each["issuer"] != each["subject"]]
        parents = [der for der, each in zip(listed, described) if each["subject"] in issuers]
        if parents and sys.version_info < (3, 10):  # it does not show a server's chain, so trust no parent at all
            context, children = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), set(listed) - set(parents)
            context.load_verify_locations(cadata=b"".join(children))
            parents = []
        context.verify_flags |= 0x80000  # VERIFY_X509_PARTIAL_CHAIN of Python 3.10: trust a listed intermediate
        context.load_cert_chain(cert, key)
        return _Trust(context, listed, parents)

    def secure(self, plain: socket.socket, host: str, shake_hands: Callable[[ssl.SSLSocket], None]) -> ssl.SSLSocket:
        connection = self.context.wrap_socket(plain, server_hostname=host, do_handshake_on_connect=False)
        try:
            shake_hands(connection)
        except BaseException:
            _close(connection)
            raise
        subject: Any = (connection.getpeercert() or {}).get("subject", ())
        # The same authority signs the certificates of clients, which must not pass as servers.
        if [value for part in subject for key, value in part if key == "organizationalUnitName"] != ["server"]:
            complaint = "expected a verified certificate with OU=server"
        elif self.parents and self._is_of_sister(connection):
            complaint = "the authority that signed the server's certificate is not in tls_ca"
        else:
            return connection
        _close(connection)
        raise ssl.SSLCertVerificationError(ssl.SSL_ERROR_SSL, complaint)

    def _is_of_sister(self, connection: Any) -> bool:
        # The public get_verified_chain() needs Python 3.13.
        chain = [ssl.PEM_cert_to_DER_cert(each.public_bytes()) for each in connection._sslobj.get_verified_chain()]
        first_listed = next((place for place, each in enumerate(chain) if each in self.listed), 0)
        return first_listed > 1 and chain[first_listed] in self.parents


class _Network:
    """Connects, and keeps connections and the addresses of names. Both work on while name servers are away."""

    def __init__(self, tls: ssl.SSLContext | None, files: list[str | None]) -> None:
        self.has_tls = tls is not None or any(files)
        self._files, self._contents = [], [b""]
        self._trust = _Trust(tls) if tls else None
        # The garbage collector may call close_idle() while its own thread has the mutex.
        self._mutex = _Condition()  # guards the following
        self._idle: dict[tuple[str, bool], list[socket.socket]] | None = {}  # by URL and `for_session`
        self._addresses: dict[str, list[str]] = {}  # each list is replaced, but never changed
        self._looked_up: dict[str, float] = {}
        self._passed_over: dict[str, float] = {}
        if self.has_tls and not tls:
            if not all(files):
                raise LockError("TLS needs all of tls_cert, tls_key and tls_ca, or of their variables")
            self._files = [os.path.abspath(file) for file in files if file]
            try:
                self._read_files()
            except OSError as error:
                raise LockError(f"cannot use the TLS files {', '.join(self._files)}: {error}") from error

    def idle_connection(self, url: str, for_session: bool) -> socket.socket | None:
        """The session's calls may also take the connections of other calls."""
        with self._mutex:
            kept = (self._idle or {}).get((url, for_session), [])
            while kept:
                events = select.poll()
                events.register(connection := kept.pop(), select.POLLIN)
                if not events.poll(0):
                    return connection
                _close(connection)  # the server has closed it
        return self.idle_connection(url, False) if for_session else None

    def keep(self, url: str, for_session: bool, connection: socket.socket) -> None:
        with self._mutex:
            if self._idle is not None and len(kept := self._idle.setdefault((url, for_session), [])) < MAX_IDLE:
                return kept.append(connection)
        return _close(connection)

    def close_idle(self, for_good: bool = False, also_for_session: bool = True) -> None:
        with self._mutex:
            idle = self._idle or {}
            closing = [idle.pop(key) for key in list(idle) if also_for_session or not key[1]]
            if for_good:
                self._idle = None
        for kept in closing:
            for connection in kept:
                _close(connection)

    def doubt(self, url: str, for_session: bool) -> None:
        """After a silence. A firewall may have forgotten all connections, and the name's first address may hang."""
        self.close_idle(also_for_session=for_session)
        host = urlsplit(url).hostname or ""
        with self._mutex:
            self._looked_up[host] = -math.inf
            # Several calls notice the same silence.
            if (known := self._addresses.get(host)) and now() >= self._passed_over.get(host, -math.inf) + PAUSE:
                self._addresses[host], self._passed_over[host] = known[1:] + known[:1], now()

    def avoid(self, url: str, address: str) -> None:
        """Something else than our cluster answers at this address of the name."""
        host = urlsplit(url).hostname or ""
        with self._mutex:
            self._addresses[host] = sorted(self._addresses[host], key=lambda each: each == address)
        self._look_up_soon(host)

    def connect(self, url: str, shake_hands: Callable[[ssl.SSLSocket], None]) -> socket.socket:
        parts = urlsplit(url)
        host, port = parts.hostname or "", parts.port or (443 if self.has_tls else 80)
        *others, last = self._addresses_of(host)
        try:
            for address in others:
                with suppress(OSError):
                    connection = socket.create_connection((address, port), ANSWER_TIME)
                    break
            else:
                connection = socket.create_connection((last, port), ANSWER_TIME)
        except OSError:
            self._look_up_soon(host)
            raise
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with suppress(OSError):  # files that are just being replaced leave the last good ones in use
            self._read_files()
        return self._trust.secure(connection, host, shake_hands) if self._trust else connection

    def _read_files(self) -> None:
        contents = []
        for name in self._files:
            with open(name, "rb") as file:
                contents.append(file.read())
        if self._files and contents != self._contents:
            self._trust, self._contents = _Trust.of_files(*self._files), contents

    def _addresses_of(self, host: str) -> list[str]:
        if host not in self._addresses:
            self._look_up(host)
        elif now() >= self._looked_up.get(host, -math.inf) + NAME_TIME:
            self._looked_up[host] = now()
            _try_in_background(self._look_up, host)
        return self._addresses[host]

    def _look_up_soon(self, host: str) -> None:
        """The name may have moved."""
        self._looked_up[host] = min(self._looked_up.get(host, 0), now() - NAME_TIME + PAUSE)

    def _look_up(self, host: str) -> None:
        found = list(dict.fromkeys(str(each[4][0]) for each in socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)))
        with self._mutex:
            self._looked_up[host] = now()
            if set(found) != set(self._addresses.get(host, [])):
                self._addresses[host] = found


class _Attempt:
    """One request.

    It has its own thread, because a socket's timeout covers neither a name lookup nor a whole answer.
    """

    def __init__(self, servers: _Servers, server: _Server, call: _Call, until: float,
                 finished: queue.SimpleQueue[_Attempt], is_renewal: bool = False) -> None:
        self.server, self.sent = server, now()
        self.wait: float = min(max(until - self.sent, 0), servers.longest_wait)
        self._is_cut_short = self.wait < until - self.sent
        self.status: int = 0  # without an answer, it stays 0, and the body has the error
        self.body: dict[str, Any] = {}
        self.has_tls: bool = servers.network.has_tls
        self.has_bad_certificate: bool = False
        self.is_of_other_cluster: bool = False
        self.met_overload: bool = False  # the server has let the TLS handshake wait in vain
        self.has_connected: threading.Event = _Event()  # or has failed to
        self._servers, self._call = servers, call
        self._mutex = _Condition()  # guards the following
        self._socket: socket.socket | None = None
        self._has_hung_up = False
        (servers.keepers if is_renewal else servers.couriers).run(self._run, finished)

    def must_repeat(self, is_stuck: Callable[[_Server, float], bool] | None) -> bool:
        if not (is_stuck and self.wait and now() < self.sent + self.wait):
            return False
        # If the server ended a wait that is shorter than ours, we would lose our place.
        return is_stuck(self.server, self.sent) or (self._is_cut_short and now() > self.sent + self.wait / 2)

    def hang_up(self) -> None:
        """Closing is not enough, because the child of a fork has the socket, too."""
        with self._mutex, suppress(OSError):
            connection, self._socket, self._has_hung_up = self._socket, None, True
            if connection:  # SSLSocket.shutdown() would let the other thread go on without TLS
                socket.socket.shutdown(connection, socket.SHUT_RDWR)

    def _run(self, finished: queue.SimpleQueue[_Attempt]) -> None:
        _connections.add(self)
        try:
            network, url = self._servers.network, self.server.url
            if kept := network.idle_connection(url, self._call.uses_session_connection()):
                with suppress(OSError, http.client.HTTPException):  # the server may just have closed it
                    self._use(kept)
            if not self.status and not self._has_hung_up:
                self._use(network.connect(url, self._shake_hands))
        except Exception as error:
            self.body = {"error": str(error)}
            self.is_of_other_cluster = isinstance(error, _OtherCluster)
            self.has_bad_certificate = isinstance(error, ssl.SSLCertVerificationError) or "_ALERT_" in str(error)
        finally:
            _connections.discard(self)
            finished.put(self)
            self.has_connected.set()

    def _shake_hands(self, connection: ssl.SSLSocket) -> None:
        """hang_up() ends a handshake, too, so that the server does not compute it for nobody."""
        began = now()
        try:
            with self._mutex:
                if self._has_hung_up:
                    raise ConnectionAbortedError
                self._socket = connection
            connection.do_handshake()
        except OSError:
            self.met_overload = now() >= began + SLOW_HANDSHAKE
            raise
        finally:
            with self._mutex:
                self._socket = None

    def _use(self, connection: socket.socket) -> None:
        self.has_connected.set()
        stays_open = False
        # This file keeps the descriptor open. Otherwise hang_up() could hit its next owner.
        with connection.makefile("rb", 0):
            try:
                with self._mutex:
                    self._socket = None if self._has_hung_up else connection
                stays_open = self._socket is not None and self._exchange(connection)
            finally:
                with self._mutex:
                    stays_open, self._socket = stays_open and not self._has_hung_up, None
                if stays_open:
                    self._servers.network.keep(self.server.url, self._call.uses_session_connection(), connection)
                else:
                    _close(connection)

    def _exchange(self, connection: socket.socket) -> bool:
        """Returns True if the connection can take another request."""
        call, url = self._call, urlsplit(self.server.url)
        # The answer names the cluster only with its members.
        fields = {"clientId": self._servers.client_id, "waitMs": math.ceil(self.wait * 1000), **call.body,
                  "members": "true" if call.method == "GET" else True}
        headers = {"Content-Type": "application/json", **({"Idempotency-Key": call.key} if call.key else {})}
        if cluster := self._servers.cluster:  # so that another cluster does not act
            headers["Lockstep-Cluster"] = quote(cluster, safe="")
        query, body = ("?" + urlencode(fields), None) if call.method == "GET" else ("", json.dumps(fields).encode())
        connection.settimeout(None)
        link = http.client.HTTPConnection(url.netloc)
        link.sock, address = connection, connection.getpeername()[0]
        link.request(call.method, url.path + call.path + query, body, headers)
        with link.getresponse() as response:
            answer = _object_in(response.read())
        try:
            self._servers.check_origin(self.server, call, response.status, answer)
        except ValueError:
            self._servers.network.avoid(self.server.url, address)
            raise
        self.status, self.body = response.status, answer
        return not response.will_close


@contextmanager
def _counted_call() -> Iterator[None]:
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0] // 2
    thread = threading.get_ident()
    try:
        _callers.add(thread)
        if len(_callers) > limit:
            raise LockError(f"too many calls wait at once in this process; the limit is {limit}, which is half of "
                            "its limit on open files; wait for fewer locks, or raise `ulimit -n`")
        yield
    finally:
        _callers.discard(thread)


def _tick() -> float:
    """How often a waiting thread checks for a cancellation. Hundreds of busy threads would starve the renewals."""
    return max(len(_callers) / 400, 0.1)


def _is_crowded() -> bool:
    """A quarter of the file descriptors stays free, for renewals and for the application."""
    return len(_connections) >= resource.getrlimit(resource.RLIMIT_NOFILE)[0] * 3 // 4


def _after_fork() -> None:
    _callers.clear()
    _connections.clear()
    for grant in _grants.values():
        grant.ended.__init__()  # type: ignore[misc]  # a thread of the parent may have locked its mutex
        grant.ended.set()


def _each_process() -> Iterator[str]:
    """Lists /proc until nothing is new, because a process may fork and end after it was listed."""
    seen: set[str] = set()
    for _ in range(50):
        new = set(filter(str.isdigit, os.listdir("/proc"))) - seen
        if not new:
            return
        seen |= new
        yield from sorted(new, key=int)
    raise OSError("new processes keep starting")


def _has_had_children() -> bool:
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        # A child that has ended leaves its page faults in our account, unless SIGCHLD is ignored.
        return (resource.getrusage(resource.RUSAGE_CHILDREN).ru_minflt > 0
                or signal.getsignal(signal.SIGCHLD) == signal.SIG_IGN)
    return True


def _childless_until() -> int:
    """Returns a time before which this process has started no other, in the unit of _Process.start."""
    with suppress(OSError, ValueError, IndexError), open("/proc/uptime", "rb") as file:  # libfaketime changes now()
        ticks = int(float(file.read().split()[0]) * os.sysconf("SC_CLK_TCK"))
        return 0 if _has_had_children() else ticks
    return 0


_CHILDLESS_UNTIL = _childless_until()


class _Process(NamedTuple):
    name: str
    parent: int
    start: int  # in clock ticks since the boot


def _running_process(number: int) -> _Process | None:
    with suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{number}/stat", "rb") as file:
        name, _, rest = file.read().partition(b"(")[2].rpartition(b")")
        fields = rest.split()  # 0: state, 1: parent, 17: threads, 19: start
        if fields and (fields[0] != b"Z" or int(fields[17]) > 1):  # a zombie's other threads may run on
            return _Process(name.decode(errors="replace"), int(fields[1]), int(fields[19]))
    return None


def _adopter_of_orphans() -> int | None:
    """Orphans pass to the nearest subreaper, or to process 1. Linux does not show which, so this makes an orphan."""
    script = "exec 3<&0; read line <&3 & echo $!"  # the orphan ends with its input
    with suppress(OSError, ValueError, RuntimeError), subprocess.Popen(
            ["/bin/sh", "-c", script], env={"PATH": ""}, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
        shell.wait()
        orphan = _running_process(int(shell.stdout.readline())) if shell.stdout else None
        return orphan.parent if orphan else None
    return None


def _possible_descendant() -> str:
    """Returns "" only if each process that this one has started, directly or not, has ended."""
    with suppress(ChildProcessError):
        if os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT) is None:
            return "a child process is still running"
    if not _has_had_children():
        return ""
    try:
        running = {int(name): process for name in _each_process() if (process := _running_process(int(name)))}
        earliest = max(running[os.getpid()].start, _CHILDLESS_UNTIL)
    except (OSError, KeyError):
        return "/proc does not show whether all child processes have ended"
    # An orphan passes to one of our ancestors, and then looks like any younger child of that process.
    family = [os.getpid()]
    while family[-1] in running:
        family.append(running[family[-1]].parent)
    suspects = {number: process for number, process in running.items()
                if process.parent in (1, *family) and number not in family and process.start >= earliest}
    adopter = _adopter_of_orphans() if suspects else None
    # If an ancestor has ended meanwhile, it may have been the adopter before.
    if adopter is not None and all(_running_process(number) for number in family[:-1]):
        suspects = {number: each for number, each in suspects.items() if each.parent in (family[0], adopter)}
    return next((f"process {number} ({process.name!r}) is running, and may have been started by this program"
                 for number, process in suspects.items()), "")


def _has_other_threads() -> bool:
    """True if a thread of the application runs beside this one, also one that `threading` does not know."""
    for ident, frame in sys._current_frames().items():
        while frame.f_back:
            frame = frame.f_back
        if ident != threading.get_ident() and frame.f_globals is not vars(threading):
            return True
    return any(thread is not threading.current_thread() and not isinstance(thread, _Thread)
               for thread in threading.enumerate())


def _has_open_output() -> bool:
    """Python writes the last bytes of a file that was never closed only after the exit handlers."""
    for stream in sys.stdout, sys.stderr:
        with suppress(AttributeError, OSError, ValueError):
            stream.flush()
    for one in gc.get_objects():
        if type(one) in (io.BufferedWriter, io.BufferedRandom):
            with suppress(OSError, ValueError):  # it is closed, or has no file
                if one.fileno() > 2:
                    return True
    return False


def _open_work() -> str:
    """Returns "" if all work has ended. Daemon threads run until the process is gone, and other processes longer."""
    if _has_other_threads():
        return "another thread is still running"
    return "a file is still open for writing" if _has_open_output() else _possible_descendant()


def _at_exit() -> None:
    clients = [client for client in _clients if not client._is_inherited()]
    open_work = _open_work() if any(client._closed_at == math.inf for client in clients) else ""
    for client in clients:
        client._begin_to_exit(open_work)
    for client in clients:
        client.close()
    # OpenSSL frees its global state when the process ends, so no thread should still be using it then.
    end = now() + 1
    while (running := [attempt for attempt in _connections.copy() if attempt.has_tls]) and now() < end:
        for attempt in running:
            attempt.hang_up()
        time.sleep(0.01)


class _AfterExitHandlers:
    """Calls _at_exit() after all handlers of atexit, when that module drops their arguments.

    Handlers run in reverse order. An older one may work under a lock, or wait for the children of multiprocessing.
    """

    is_due = False  # atexit also drops its handlers without running them, in a child of multiprocessing

    def arm(self) -> None:
        self.is_due = True

    def __del__(self) -> None:
        if self.is_due and not sys.is_finalizing():
            _at_exit()


def _prepare_exit_of_child() -> None:
    """A child of multiprocessing ends without atexit, but it runs the finalizers of that module."""
    def finish() -> None:
        getattr(threading, "_shutdown", lambda: None)()  # as before atexit, other threads may finish their work
        _at_exit()

    util = sys.modules.get("multiprocessing.util")
    if util and sys.modules["multiprocessing"].parent_process() and os.getpid() not in _prepared_children:
        _prepared_children.add(os.getpid())
        util.Finalize(None, finish, exitpriority=-1000)


os.register_at_fork(after_in_child=_after_fork)
atexit.register(_AfterExitHandlers().arm)


def _object_in(text: bytes) -> dict[str, Any]:
    """Empty unless the text is a JSON object."""
    with suppress(ValueError):
        if isinstance(parsed := json.loads(text), dict):
            return parsed
    return {}


def _is_refusal(status: int, body: dict[str, Any]) -> bool:
    """Each refusal of lockstepd has an `error`, and at most these members beside it."""
    others = {"error", "cluster", "warning", "opened", "renewed", "closed", "acquired", "released"}
    return status >= 400 and status != 409 and isinstance(body.get("error"), str) and body.keys() <= others


def _close(connection: socket.socket) -> None:
    """Closing is not enough, because the child of a fork has the socket, too."""
    with suppress(OSError):
        socket.socket.shutdown(connection, socket.SHUT_RDWR)
    connection.close()


def _url(server: str, scheme: str) -> str:
    url = urlsplit(server if "://" in server else f"{scheme}://{_with_port(server)}")
    return f"{url.scheme}://{url.netloc}{url.path.rstrip('/')}"


def _with_port(server: str) -> str:
    """Adds the default port to an address that has none."""
    return re.sub(r"^(\w+://)?(\[[^]]*\]|[^:/]+)(?=/|$)", r"\g<0>:7400", server)


def _path(name: str) -> str:
    return "/locks/" + quote(name, safe="")


def _jittered(most: float) -> float:
    """Keeps clients from acting together, also if their programs seed `random` alike."""
    return random.SystemRandom().uniform(most / 2, most)


def _sleep_until(moment: float) -> None:
    time.sleep(max(moment - now(), 0))


def _try_in_background(function: Callable[..., None], *arguments: object) -> None:
    """For work that may block, and that may also be left undone."""
    def run() -> None:
        with suppress(Exception):
            function(*arguments)

    with suppress(RuntimeError, MemoryError):
        _Thread(target=run, daemon=True).start()


def _warn(*message: object) -> None:
    _try_in_background(log.warning, *message)
