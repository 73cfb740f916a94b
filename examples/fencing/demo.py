#!/usr/bin/env python3
"""Two workers add to one balance under a lock. The first is paused until its lease has expired.

Start a server first, with script/serve.
"""

import argparse
import multiprocessing
import os
import signal
import sys
import tempfile

from accounts import Accounts, StaleToken
from lock_client import Lock, LockError


def deposit(options: argparse.Namespace, database: str, worker: str, amount: int, pause: bool) -> None:
    accounts = Accounts(database, fencing=not options.no_fencing)
    while True:
        with Lock(options.server.split(","), "fencing-demo", worker, options.lease, wait=options.lease + 5) as lock:
            try:
                balance = accounts.read("savings", lock.token)
                print(f"{worker} has token {lock.token}, and reads {balance}", flush=True)
                if not lock.is_held():
                    continue
                if pause:  # at the worst moment: after the check, and before the write
                    pause = False
                    os.kill(os.getpid(), signal.SIGSTOP)
                accounts.write("savings", balance + amount, lock.token)
                print(f"{worker} writes {balance + amount}", flush=True)
                return
            except StaleToken as refusal:
                print(f"the table refuses {worker}: {refusal}", flush=True)


def work(options: argparse.Namespace, database: str, worker: str, amount: int, pause: bool) -> None:
    try:
        deposit(options, database, worker, amount, pause)
    except LockError as error:
        print(f"{worker} did not get the lock: {error}; is script/serve running?", file=sys.stderr)
        sys.exit(2)


def play(options: argparse.Namespace, database: str) -> int:
    Accounts(database).create("savings", 100)
    # A SQLite connection must not cross a fork.
    first = multiprocessing.get_context("spawn").Process(target=work, args=(options, database, "worker-a", 10, True))
    first.start()
    assert first.pid is not None
    try:
        change = os.waitid(os.P_PID, first.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        if change is None or change.si_code != os.CLD_STOPPED:
            return 2
        print("worker-a is paused by SIGSTOP", flush=True)
        work(options, database, "worker-b", 20, False)
        print("worker-a goes on", flush=True)
        os.kill(first.pid, signal.SIGCONT)
        first.join()
    finally:
        first.kill()
    if first.exitcode != 0:
        return 2
    balance = Accounts(database).balance("savings")
    print(f"the balance is {balance}: " + ("both deposits count" if balance == 130 else "lost update; expected 130"))
    return 0 if balance == 130 else 1


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default="http://127.0.0.1:7400", help="URL,... (default %(default)s)")
    parser.add_argument("--lease", type=float, default=2, help="in seconds (default %(default)s)")
    parser.add_argument("--no-fencing", action="store_true", help="let the table ignore the tokens")
    options = parser.parse_args()
    if not all(server.startswith("http://") for server in options.server.split(",")):
        parser.error("--server must begin with http://")
    with tempfile.TemporaryDirectory() as folder:
        return play(options, os.path.join(folder, "accounts.db"))


if __name__ == "__main__":
    sys.exit(main())
