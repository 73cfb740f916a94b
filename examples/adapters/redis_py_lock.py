"""apt-get install python3-redis
lockstep live redis --adapter '/usr/bin/python3 redis_py_lock.py'

This library does not renew by itself. So each check renews, as a worker would between two steps.
"""
import os
import sys

import redis  # type: ignore

env = os.environ
ttl = int(env["LOCK_TTL_MS"]) / 1000
client = redis.Redis(env["LOCK_HOST"], int(env["LOCK_PORT"]), socket_timeout=ttl / 2)
wait = int(env["LOCK_WAIT_MS"]) / 1000 if "LOCK_WAIT_MS" in env else None
lock = client.lock(env["LOCK_NAME"], timeout=ttl, blocking_timeout=wait)
verbs = {"acquire": lock.acquire, "release": lock.release, "check": lock.reacquire}

print("lockstep: ready", flush=True)
for verb in map(str.strip, sys.stdin):
    try:
        answer = "no" if verbs[verb]() is False else "ok"
    except redis.exceptions.LockError:
        answer = "no"
    except redis.RedisError as error:
        answer = f"unknown {error!r}"
    print(f"lockstep: {verb} {answer}", flush=True)
