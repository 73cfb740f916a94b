"""apt-get install python3-kazoo
lockstep live zookeeper --adapter '/usr/bin/python3 kazoo_lock.py SUSPENDED LOST'

The arguments are the states of the connection at which the holder stops.
"""
import os
import sys

from kazoo.client import KazooClient  # type: ignore


def say(text: str) -> None:
    os.write(1, f"lockstep: {text}\n".encode())  # one write, because two threads print


env = os.environ
client = KazooClient(env["LOCK_SERVERS"], timeout=int(env["LOCK_TTL_MS"]) / 1000)
client.add_listener(lambda state: say("lost") if state in sys.argv[1:] else None)
client.start()
lock = client.Lock("/" + env["LOCK_NAME"])
verbs = {"acquire": lock.acquire, "release": lock.release, "check": lambda: lock.is_acquired}

say("ready")
for verb in map(str.strip, sys.stdin):
    try:
        say(f"{verb} {'ok' if verbs[verb]() else 'no'}")
    except Exception as error:
        say(f"{verb} unknown {error!r}")
