"""Callers of lockstepd that know what each answer must be, whatever happens to the servers."""
import itertools
import random
import threading
import time
from collections import deque
from dataclasses import dataclass
from functools import partial
from typing import Callable, Optional

from real_cluster import UNKNOWN, Failure, Json, Lockstepd, call, wait_for

HOUR_MS = 3_600_000


class Broken(Exception):
    """The service broke a promise."""


class Stopped(Exception):
    """Ends a caller."""


@dataclass
class Grant:
    lock: str
    client: str
    token: int


class Load:
    """`with` runs the callers. Each repeats a call at any server until it gets an answer."""

    def __init__(self, cluster: Lockstepd, lease_ms: int) -> None:
        self.cluster, self.lease_ms = cluster, lease_ms
        self.grants = self.renewals = 0
        # Seconds from the sending of a renewal to the answer of the next one. A holder must stop after a lease.
        self.longest_reliance = 0.0
        self._last_token: dict[str, int] = {}
        self._tokens: set[int] = set()
        self._mutex = threading.Lock()
        self._stopping = threading.Event()
        self._errors: list[Exception] = []
        callers = [partial(self.churn, f"churner-{i}") for i in range(3)] + \
                  [partial(self.compete, f"rival-{i}") for i in range(2)] + \
                  [partial(self.keep, f"keeper-{i}") for i in range(2)]
        self._threads = [threading.Thread(target=self._run, args=(caller,)) for caller in callers]

    def __enter__(self) -> "Load":
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        for thread in self._threads:
            thread.join()
        self.check()

    def _run(self, caller: Callable[[], None]) -> None:
        try:
            caller()
        except Stopped:
            pass
        except Exception as error:  # the main thread raises it
            self._errors.append(error)

    def check(self) -> None:
        if self._errors:
            raise self._errors[0]

    def wait_for_grants(self, count: int) -> None:
        wanted = self.grants + count

        def ask() -> bool:
            self.check()
            self.cluster.check()
            return self.grants >= wanted
        wait_for(f"{count} more grants", ask)

    def ask(self, method: str, path: str, body: Json, key: str = "") -> tuple[bool, Json, bool]:
        """Returns whether the call was carried out, its answer, and whether an earlier attempt may have been."""
        in_doubt = False
        while not self._stopping.wait(0.01):
            status, answer = call(random.choice(self.cluster.servers).port, method, path, body, 5, key)
            if status in (200, 409):
                return status == 200, answer, in_doubt
            if status not in (UNKNOWN, 503, 504):
                raise Failure(f"{method} {path}: {status} {answer}")
            in_doubt = in_doubt or status != 503
            time.sleep(0.05)
        raise Stopped

    def acquire(self, lock: str, client: str, lease_ms: int, wait_ms: int = 0) -> Optional[Grant]:
        with self._mutex:
            before = self._last_token.get(lock, 0)
        done, answer, _ = self.ask("POST", f"/locks/{lock}/acquire",
                                   {"clientId": client, "leaseDurationMs": lease_ms, "waitMs": wait_ms},
                                   key=f"{client}-{time.monotonic_ns()}")
        if not done:
            return None
        token = answer["fencingToken"]
        with self._mutex:
            # Each shard counts by itself.
            if token <= before or (token in self._tokens and self.cluster.shards == 1):
                raise Broken(f"{lock} was granted with token {token}, which is not new; its last one was {before}")
            self._tokens.add(token)
            self._last_token[lock] = max(token, self._last_token.get(lock, 0))
            self.grants += 1
        return Grant(lock, client, token)

    def acquire_free(self, lock: str, client: str, lease_ms: int) -> Grant:
        grant = self.acquire(lock, client, lease_ms)
        if grant is None:
            raise Broken(f"{lock} was refused, although it was never taken or its release was acknowledged")
        return grant

    def renew(self, grant: Grant) -> None:
        if not self.ask("POST", f"/locks/{grant.lock}/renew",
                        {"clientId": grant.client, "fencingToken": grant.token})[0]:
            raise Broken(f"the acknowledged grant of {grant.lock} with token {grant.token} is lost")
        with self._mutex:
            self.renewals += 1

    def release(self, grant: Grant) -> bool:
        """Returns false if the grant had surely ended before."""
        done, _, in_doubt = self.ask("DELETE", f"/locks/{grant.lock}",
                                     {"clientId": grant.client, "fencingToken": grant.token})
        return done or in_doubt

    def churn(self, client: str) -> None:
        """Goes round four locks of its own. Each grant must still be there when its turn comes again."""
        held: deque[Grant] = deque()
        for number in itertools.cycle(range(4)):
            held.append(self.acquire_free(f"{client}-{number}", client, HOUR_MS))
            if len(held) == 4:
                self.renew(held[0])
                if not self.release(held.popleft()):
                    raise Broken(f"a grant of {client} was lost between its renewal and its release")

    def compete(self, client: str) -> None:
        """Waits in a queue, and lets some grants expire."""
        for turn in itertools.count():
            grant = self.acquire("contested", client, 300, wait_ms=1000)
            if grant and turn % 5 != 0:
                self.release(grant)

    def keep(self, client: str) -> None:
        """Holds one lock from the start to the end, and tries to take it under another name."""
        sent = time.monotonic()
        grant = self.acquire_free(client, client, self.lease_ms)
        while not self._stopping.wait(min(1, self.lease_ms / 10_000)):
            before, sent = sent, time.monotonic()
            self.renew(grant)
            with self._mutex:
                self.longest_reliance = max(self.longest_reliance, time.monotonic() - before)
            if self.acquire(grant.lock, "intruder", self.lease_ms):
                raise Broken(f"{grant.lock} was granted while its holder renewed it")
