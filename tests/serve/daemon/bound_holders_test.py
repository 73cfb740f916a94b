"""With --bind-holders, a grant or session belongs to the certificate that took it."""

import re
import ssl
import unittest

from cluster import LOCKSTEPCTL, LOCKSTEPD, Cluster, run, until
from holders import CLIENTS, Holder


def context_of(cluster, host):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cluster.authority.ca)
    context.load_cert_chain(*cluster.authority.issue("client", host))
    return context


def decided(server, context, method, path, body):
    def attempt():
        answer = server.call(method, path, body, context=context)
        return answer[0] not in (503, 504) and answer
    return until(attempt, f"an answer to {method} {path}")


def bound_cluster(test, **shape):
    return Cluster(test, tls=True, options=("--election-timeout", "300ms", "--bind-holders", ""), **shape)


class BoundHolders(unittest.TestCase):
    def test_a_second_certificate_can_neither_renew_nor_release_nor_close(self):
        cluster = bound_cluster(self, size=3, shards=2)
        owner, other = context_of(cluster, "owner"), context_of(cluster, "other")
        lease = {"clientId": "me", "leaseDurationMs": 600_000}
        plain = decided(cluster[0], owner, "POST", "/locks/plain/acquire", lease)[1]["fencingToken"]
        session = decided(cluster[0], owner, "POST", "/sessions", lease)[1]["sessionId"]
        in_session = {"clientId": "me", "sessionId": session}
        member = decided(cluster[0], owner, "POST", "/locks/member/acquire", in_session)[1]["fencingToken"]
        calls = [("POST", "/locks/plain/renew", {"clientId": "me", "fencingToken": plain}),
                 ("POST", f"/sessions/{session}/renew", {"clientId": "me"}),
                 ("POST", "/locks/more/acquire", in_session),
                 ("DELETE", "/locks/plain", {"clientId": "me", "fencingToken": plain}),
                 ("DELETE", "/locks/member", {"clientId": "me", "fencingToken": member}),
                 ("DELETE", f"/sessions/{session}", {"clientId": "me"})]
        for is_after_failover in False, True:
            if is_after_failover:
                cluster.leader().kill()
            for server in cluster.running():
                before = server.log().count("another certificate's lock")
                for call in calls:
                    self.assertEqual(decided(server, other, *call)[0], 403, call)
                lines = [line for line in server.log().splitlines() if "another certificate's lock" in line]
                self.assertEqual(len(lines) - before, len(calls))
                self.assertIn("client-other", lines[-1])
                self.assertEqual([server.lock(name)["holder"]["clientId"] for name in ("plain", "member")], ["me"] * 2)
        for call in calls:
            self.assertEqual(decided(cluster.running()[0], owner, *call)[0], 200, call)

    def test_status_names_a_server_without_the_option(self) -> None:
        cluster = bound_cluster(self, size=3)
        status = (LOCKSTEPCTL, "--server", cluster.urls(), *cluster.authority.options("admin"), "status")
        self.assertNotIn("bind-holders", run(*status).stdout)
        for server in reversed(cluster.servers):
            server.stop()
            server.options = ["--election-timeout", "300ms"]
            server.start().healthy()
            named = re.findall(r"warning: member (\d): runs without --bind-holders", run(*status).stdout)
            self.assertEqual(named, {3: ["3"], 2: ["2", "3"], 1: []}[server.id])

    def test_all_clients_work_and_an_admin_revokes(self):
        cluster = bound_cluster(self)
        for client in CLIENTS:
            holder = Holder(cluster, client, client, 2000)
            holder.token()
            self.assertEqual(cluster[0].settled("POST", f"/locks/{client}/revoke")[0], 200)
            until(lambda holder=holder: not holder.holds(), "the loss")
        self.assertNotIn("another certificate's lock", cluster[0].log())

    def test_turning_the_option_on_and_off_costs_no_lock(self):
        server = Cluster(self, tls=True)[0]
        for name, option in ("unbound", ("--bind-holders", "")), ("bound", ()):
            grant = {"clientId": "a", "fencingToken": server.acquire(name)}
            server.stop()
            server.start(*option).healthy()
            self.assertEqual(server.settled("POST", f"/locks/{name}/renew", grant)[0], 200)
            self.assertEqual(server.settled("DELETE", f"/locks/{name}", grant)[0], 200)

    def test_a_server_without_the_option_logs_that_another_certificate_ends_a_bound_grant(self) -> None:
        cluster = bound_cluster(self, shards=2)
        server, owner, other = cluster[0], context_of(cluster, "owner"), context_of(cluster, "other")
        lease, ends = {"clientId": "me", "leaseDurationMs": 600_000}, []
        for name, caller, lines in ("own", owner, 0), ("foreign", other, 1):
            token = decided(server, owner, "POST", f"/locks/{name}/acquire", lease)[1]["fencingToken"]
            session = decided(server, owner, "POST", "/sessions", lease)[1]["sessionId"]
            ends += [(caller, f"/locks/{name}?fencingToken={token}", lines), (caller, f"/sessions/{session}", lines)]
        server.stop()
        server.options = []
        server.start().healthy()
        for caller, path, lines in ends:
            before = len(server.log())
            self.assertEqual(decided(server, caller, "DELETE", path, {"clientId": "me"})[0], 200)
            found = re.findall("another certificate's lock.*client-other.*client-owner", server.log()[before:])
            self.assertEqual(len(found), lines, path)

    def test_a_subject_keeps_its_locks_in_any_string_type(self) -> None:
        cluster = bound_cluster(self)
        authority, config = cluster.authority, cluster.folder / "config"

        def context_with(subject: str, types: str) -> ssl.SSLContext:
            config.write_text(f"[req]\ndistinguished_name = name\nstring_mask = {types}\n[name]\n")
            authority._request("client-any", subject, "-utf8", "-config", config, "-CA", authority.ca,
                               "-CAkey", authority.folder / "ca.key", "-addext", "basicConstraints=CA:FALSE")
            return context_of(cluster, "any")

        subject = "/OU=client/O=a/CN=Zoë"
        taken = decided(cluster[0], context_with(subject, "utf8only"), "POST", "/locks/a/acquire",
                        {"clientId": "me", "leaseDurationMs": 600_000})[1]
        grant = {"clientId": "me", "fencingToken": taken["fencingToken"]}
        for name, types, status in ((subject, "default", 200), (subject, "pkix", 200),
                                    ("/OU=client/O=a,CN=Zoë", "utf8only", 403), (subject[:-1] + "é", "pkix", 403)):
            self.assertEqual(decided(cluster[0], context_with(name, types), "POST", "/locks/a/renew", grant)[0], status)

    def test_the_option_needs_certificates(self):
        done = run(LOCKSTEPD, "run", "--data", Cluster(self, size=0).folder, "--bind-holders")
        self.assertEqual(done.returncode, 2)
        self.assertIn("needs certificates", done.stderr)


if __name__ == "__main__":
    unittest.main()
