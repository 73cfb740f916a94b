"""Holds real servers against docs/server/openapi.yaml.

Each answer must be documented, with all its members. Each documented answer must occur.
"""

import concurrent.futures
import json
import re
import signal
import unittest
from urllib.parse import urlencode

import jsonschema
import yaml

from cluster import ROOT, Cluster, answer_of, until

SPEC = yaml.safe_load((ROOT / "docs/server/openapi.yaml").read_text())
OPERATIONS = {operation["operationId"]: (method.upper(), path, operation)
              for path, item in SPEC["paths"].items() for method, operation in item.items() if method != "parameters"}
# A session would have to end between two steps of the call that opens it, and a leader between two
# steps of a revocation.
CANNOT_BE_PROVOKED = {("openSession", "409"), ("revoke", "504")}


def resolved(node):
    """Follows references, and forbids the members that an object's schema does not list."""
    if isinstance(node, list):
        return [resolved(item) for item in node]
    if not isinstance(node, dict):
        return node
    result = {key: resolved(value) for key, value in node.items() if key != "$ref"}
    if "$ref" in node:
        target = SPEC
        for step in node["$ref"].split("/")[1:]:
            target = target[step]
        return {"allOf": [resolved(target), result]} if result else resolved(target)
    return result | {"additionalProperties": False} if node.get("type") == "object" else result


def validate(value, schema):
    formats = jsonschema.FormatChecker(())
    formats.checks("date-time")(lambda text: re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z", text))
    jsonschema.Draft202012Validator(schema, format_checker=formats).validate(value)


class Interface(unittest.TestCase):
    def send(self, server, method, target, body=None, headers=None, context=None):
        connection = server.connect(context)
        self.addCleanup(connection.close)
        connection.request(method, target, None if body is None else json.dumps(body).encode(), headers or {})
        return connection.getresponse()

    def check(self, response, documented):
        documented = resolved(documented)
        body = answer_of(response)[1]
        validate(body, documented["content"][response.headers.get_content_type()]["schema"])
        for header in documented.get("headers", {}):
            self.assertIn(header, response.headers)
        return body

    def call(self, server, name, expected, body=None, query=None, headers=None, context=None, **values):
        """`expected` is a status, or None for any that is documented."""
        method, path, operation = OPERATIONS[name]
        target = path.format(**self.values | values) + ("?" + urlencode(query) if query else "")
        response = self.send(server, method, target, body, headers, context)
        if expected is not None and response.status != expected:
            self.fail(f"{name}: expected {expected}, got {answer_of(response)}")
        status = "4XX" if expected in (408, 421, 431) else str(response.status)
        self.assertIn(status, operation["responses"], f"{name}: undocumented status")
        if status == "200" and body is not None:
            validate(body, resolved(operation["requestBody"])["content"]["application/json"]["schema"])
        self.seen.add((name, status))
        return self.check(response, operation["responses"][status])

    def test_every_documented_answer_and_no_other(self):
        self.seen = set()
        self.values = {"resourceKey": "a%2Fb", "sessionId": "1", "id": 2}
        self.lease = {"clientId": "me", "leaseDurationMs": 600_000}
        grant = {"clientId": "me", "fencingToken": 1}
        self.bodies = {"acquire": self.lease, "renew": grant, "release": grant, "openSession": self.lease,
                       "renewSession": {"clientId": "me"}, "closeSession": {"clientId": "me"},
                       "addLearner": {"address": Cluster(self, size=0).new_server().address},
                       "transferLeadership": {"member": 2}, "campaign": self.lease}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            slow = pool.submit(self.without_majority)
            self.locks_and_sessions()
            self.members()
            self.refusals()
            self.owners()
            self.elections()
            slow.result()
        documented = {(name, status) for name, (*_, operation) in OPERATIONS.items()
                      for status in operation["responses"]}
        self.assertEqual(documented - self.seen, CANNOT_BE_PROVOKED)

    def locks_and_sessions(self):
        server = Cluster(self, shards=2)[0]
        token = self.call(server, "acquire", 200, self.lease, headers={"Idempotency-Key": "k"})["fencingToken"]
        grant = {"clientId": "me", "fencingToken": token}
        self.assertEqual(self.call(server, "acquire", 200, self.lease, headers={"Idempotency-Key": "k"})
                         ["fencingToken"], token)
        self.call(server, "acquire", 409, self.lease)
        self.call(server, "renew", 200, grant)
        session = self.call(server, "openSession", 200, self.lease)["sessionId"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiter = pool.submit(self.call, server, "acquire", 200,
                                 {"clientId": "me", "sessionId": session, "waitMs": 50_000})
            until(lambda: self.call(server, "showLock", 200)["waiters"], "the waiter")
            self.assertEqual(len(self.call(server, "listLocks", 200, query={"prefix": "a/"})["locks"]), 1)
            self.call(server, "release", 200, query=grant)
            waiter.result()
        self.call(server, "renew", 409, grant)
        self.call(server, "release", 409, grant)
        owner = {"clientId": "me"}
        self.assertEqual(len(self.call(server, "renewSession", 200, owner, sessionId=session)["locks"]), 1)
        self.call(server, "revoke", 200, {"immediately": False})
        self.assertTrue(self.call(server, "showLock", 200)["holder"]["revoked"])
        self.call(server, "revoke", 409, {"fencingToken": token})
        self.call(server, "closeSession", 200, owner, sessionId=session)
        self.call(server, "closeSession", 409, owner, sessionId=session)
        self.call(server, "renewSession", 409, owner, sessionId=session)
        self.assertFalse(self.call(server, "showLock", 200)["held"])

    def owners(self):
        cluster = Cluster(self, tls=True, options=("--bind-holders", ""))
        server, other = cluster[0], cluster.authority.context("client")
        grant = {"clientId": "me", "fencingToken": self.call(server, "acquire", 200, self.lease)["fencingToken"]}
        session = self.call(server, "openSession", 200, self.lease)["sessionId"]
        for names, body in ((("renew", "release"), grant), (("renewSession", "closeSession"), {"clientId": "me"}),
                            (("acquire", "campaign"), {"clientId": "me", "sessionId": session})):
            for name in names:
                self.call(server, name, 403, body, context=other, sessionId=session)

    def elections(self):
        cluster = Cluster(self)
        server, body = cluster[0], self.lease | {"value": "v", "atLeastMs": 600_000}
        self.call(server, "campaign", 200, body)
        self.call(server, "campaign", 409, body)
        for name in ("watch", "showLock"):
            self.assertEqual(self.call(server, name, 200)["holder"]["value"], "v")
        self.call(server, "acquire", 409, self.lease | {"value": 42})  # this route ignores a value

    def members(self):
        cluster = Cluster(self)
        server, learner = cluster[0], cluster.join().start()
        self.call(server, "promoteMember", 200)
        self.call(server, "transferLeadership", 200, {"member": 2, "group": 0})
        self.call(server, "addLearner", 409, {"address": learner.address})
        self.call(server, "addLearner", 200, self.bodies["addLearner"])
        self.call(server, "removeMember", 200, id=3)
        for name in ("promoteMember", "removeMember"):
            self.call(server, name, 409, id=9)
        self.call(server, "transferLeadership", 409, {"member": 9})
        for name in ("health", "metrics", "showCluster", "backup"):
            self.call(server, name, 200)

    def refusals(self):
        cluster = Cluster(self, tls=True, options=("--max-leases", "1"))
        server, stranger, client = cluster[0], cluster.authority.context(None), cluster.authority.context("client")
        server.acquire("the only lease")
        for name, (*_, operation) in OPERATIONS.items():
            body, documented = self.bodies.get(name), operation["responses"]
            self.call(server, name, 431, body, headers={"Padding": "x" * 17_000})
            self.call(server, name, 421, body, headers={"Lockstep-Cluster": "another"})
            self.call(server, name, 401 if "401" in documented else 200, body, context=stranger)
            if documented.get("403", {}).get("$ref", "").endswith("NotAdmin"):
                self.call(server, name, 403, body, context=client)
            if "400" in documented:
                self.call(server, name, 400, query={"limit": 0}, resourceKey="%00", id="x")
            if "413" in documented:
                self.call(server, name, 413, {"padding": "x" * 4096})
            if "429" in documented:
                self.call(server, name, 429, body)
        for method, path, status, name in (("GET", "/lock", 404, "NotFound"), ("PUT", "/locks/a", 405, "WrongMethod")):
            response = self.send(server, method, path)
            self.assertEqual(response.status, status)
            self.check(response, SPEC["components"]["responses"][name])

    def without_majority(self):
        """A follower forwards calls to a leader that has just stopped, and later knows no leader."""
        cluster = Cluster(self, size=2, options=("--election-timeout", "2s"))
        leader = cluster.leader()
        (follower,) = set(cluster.servers) - {leader}
        reads = [name for name, (*_, operation) in OPERATIONS.items() if "503" in operation["responses"]]
        changes = [name for name in reads if "504" in OPERATIONS[name][2]["responses"]]
        leader.signal(signal.SIGSTOP)
        with concurrent.futures.ThreadPoolExecutor(2 * len(reads)) as pool:
            calls = [pool.submit(self.call, follower, name, None, self.bodies.get(name)) for name in changes]
            until(lambda: follower.call("GET", "/health")[0] == 503, "the loss of the leader")
            self.call(follower, "health", 503)
            calls += [pool.submit(self.call, follower, name, 503, self.bodies.get(name)) for name in reads]
            for call in calls:
                call.result()


if __name__ == "__main__":
    unittest.main()
