"""apt-get install python3-psycopg2
lockstep live postgres --adapter '/usr/bin/python3 advisory_lock.py'
"""
import os
import sys

import psycopg2  # type: ignore

env = os.environ
# An advisory lock lasts as long as its session, so any answer proves that it is still there.
queries = {
    "acquire": "SELECT pg_advisory_lock(hashtext(%(name)s))",
    "release": "SELECT pg_advisory_unlock(hashtext(%(name)s))",
    "check": "SELECT 1",
}
connection = None

print("lockstep: ready", flush=True)
for verb in map(str.strip, sys.stdin):
    try:
        if connection is None and verb == "acquire":
            connection = psycopg2.connect(host=env["LOCK_HOST"], port=env["LOCK_PORT"], user="postgres")
            connection.autocommit = True
        if connection is not None:
            connection.cursor().execute(queries[verb], {"name": env["LOCK_NAME"]})
        answer = "no" if connection is None else "ok"
    except psycopg2.Error as error:
        connection = None
        answer = f"unknown {error!r}"
    print(f"lockstep: {verb} {answer}", flush=True)
