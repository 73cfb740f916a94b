"""Holds the alert rules and `lockstepctl status` against real servers that are healthy and broken.

Each scrape of the servers stands for some minutes of Prometheus's time.
"""

import json
import re
import shutil
import signal
import time
import unittest

from cluster import BUILD, ROOT, Cluster, run, until
from ctl_support import ctl
from pki import DAY, TlsCluster, file_of, install, reload

RULES = ROOT / "examples/service/alerts.yml"


class Scrapes:
    """The samples of a cluster, one for each minute."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.began = time.time()
        self.minutes = []

    def take(self, minutes=1, unreachable=()):
        samples = {}
        for server in self.cluster.servers:
            target = f'job="locks",instance="{server.address}"'
            is_up = server in self.cluster.running() and server not in unreachable
            samples[f"up{{{target}}}"] = int(is_up)
            text = server.call("GET", "/metrics")[1] if is_up else ""
            for name, labels, value in re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", text, re.MULTILINE):
                if not name.startswith("lockstep_request_seconds"):  # many series that no rule uses
                    # promtool's clock begins at 0.
                    shift = int(self.began) if name.endswith("_timestamp_seconds") else 0
                    samples[f"{name}{{{target},{labels}}}"] = float(value) - shift
        self.minutes += [samples] * minutes
        return self

    def values_of(self, series):
        return " ".join(f"{now[series]:f}" if series in now else "stale" if series in before else "_"
                        for before, now in zip([{}, *self.minutes], self.minutes))

    def expect(self, *alerts):
        """Exactly these alerts must have fired."""
        test = self.cluster.test
        if not shutil.which("promtool"):
            test.skipTest("promtool is missing; to install it, type: script/bootstrap --ci")
        check = {"expr": 'group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1d]))',
                 "eval_time": f"{len(self.minutes) - 1}m",
                 "exp_samples": [{"labels": f'{{alertname="Lockstep{name}"}}', "value": 1} for name in alerts]}
        series = [{"series": name, "values": self.values_of(name)} for name in set().union(*self.minutes)]
        file = self.cluster.folder / "rules-test.yml"
        file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "1m",
                                    "tests": [{"interval": "1m", "input_series": series,
                                               "promql_expr_test": [check]}]}))
        done = run("promtool", "test", "rules", file)
        test.assertEqual(done.returncode, 0, done.stdout + done.stderr)


def metrics_of(cluster):
    return "".join(server.call("GET", "/metrics")[1] for server in cluster.running())


class Case(unittest.TestCase):
    def expect_status(self, cluster, code, pattern, *options):
        done = ctl(cluster.urls(), *options, "status")
        self.assertEqual(done.returncode, code, done)
        self.assertRegex(done.stdout, pattern)

    def kill_follower(self, cluster):
        leader = cluster.leader()
        victim = next(server for server in cluster.running() if server is not leader)
        victim.kill()
        until(lambda: re.search(rf'lockstep_member_up{{member="{victim.id}",.*}} 0', metrics_of(cluster)))
        return victim


class Healthy(Case):
    def test_nothing_fires(self):
        for size, shards in ((1, 1), (1, 3), (3, 1), (3, 8), (5, 2)):
            with self.subTest(size=size, shards=shards):
                cluster = Cluster(self, size, shards, options=())
                self.expect_status(cluster, 0, r" ok\n\Z")
                scrapes = Scrapes(cluster)
                for number in range(10):
                    cluster[number % size].acquire(f"job{number}")
                    self.expect_status(cluster, 0, r" ok\n\Z")  # a lag of a moment would count as three minutes
                    scrapes.take(3)
                for server in cluster.servers:
                    server.kill()
                scrapes.expect()

    def test_nothing_fires_with_tls_or_while_the_servers_restart_in_turn(self):
        cluster = TlsCluster(self)
        for _ in range(3):
            cluster.add(cluster.root.issue("server"), cluster.root)
        scrapes = Scrapes(cluster).take(5)
        for server in cluster.servers:
            server.stop()
            scrapes.take()
            server.start().healthy().acquire(f"job{server.id}")
            scrapes.take(2)
        scrapes.take(20).expect()

    def test_promtool_accepts_the_metrics(self):
        cluster = Cluster(self, 2, tls=True)
        if not shutil.which("promtool"):
            self.skipTest("promtool is missing; to install it, type: script/bootstrap --ci")
        done = run("promtool", "check", "metrics", input=cluster.leader().call("GET", "/metrics")[1])
        self.assertEqual(done.returncode, 0, done.stderr)


class Broken(Case):
    def test_members_fail_until_no_leader_is_left(self):
        cluster = Cluster(self, 5)
        for code, pattern, alerts in ((1, r"no answer(?![\s\S]*warning)", ["MemberDown"]),
                                      (1, "warning: no fault tolerance", ["MemberDown", "NoFaultTolerance"])):
            scrapes = Scrapes(cluster).take()
            self.kill_follower(cluster)
            self.expect_status(cluster, code, pattern)
            scrapes.take(20).expect("ServerUnreachable", *alerts)
        cluster.leader().kill()
        until(lambda: 'lockstep_has_leader{shard="0"} 1' not in metrics_of(cluster))
        self.expect_status(cluster, 1, r"knows no leader[\s\S]*warning: no majority")
        Scrapes(cluster).take(20).expect("NoLeader")

    def test_a_member_of_several_shards_hangs_and_is_removed(self):
        cluster = Cluster(self, 4, shards=3)
        hanging = cluster.servers.pop()
        hanging.signal(signal.SIGSTOP)
        until(lambda: len(re.findall(r'lockstep_member_up{member="4",.*} 0', metrics_of(cluster))) == 3)
        Scrapes(cluster).take(20).expect("MemberDown", "NoFaultTolerance")
        self.assertEqual(cluster[0].settled("DELETE", "/cluster/members/4")[0], 200)
        until(lambda: 'member="4"' not in metrics_of(cluster) and "uneven_members 1" not in metrics_of(cluster))
        Scrapes(cluster).take(20).expect()

    def test_learners_are_forgotten(self):
        cluster = Cluster(self)
        learners = [cluster.join().start().healthy() for _ in range(3)]
        for learner, alerts in zip(learners, (["NoFaultTolerance"], ["NoFaultTolerance"], [])):
            self.expect_status(cluster, 1, f"learner .* has no vote; type: lockstepctl member add {learner.id}\n")
            Scrapes(cluster).take(20).expect("LearnerForgotten", *alerts)
            cluster.promote(learner)
        self.expect_status(cluster, 0, r" ok\n\Z")

    def test_two_voters_tolerate_no_fault(self):
        cluster = Cluster(self, 2)
        self.expect_status(cluster, 0, "warning: no fault tolerance")
        Scrapes(cluster).take(20).expect("NoFaultTolerance")

    def test_shards_have_different_members(self):
        """Leaves the cluster as if a change had reached only shard 0, by putting an older log back."""
        cluster = Cluster(self, shards=2)
        server = cluster[0]

        def in_one_shard(change):
            for member in cluster.running():
                member.stop()
            members = list(cluster.servers)
            saved = {path: path.read_bytes() for member in members for path in member.data.glob("log-1*")}
            for member in members:
                member.start()
            change()
            for member in cluster.running():
                member.kill()
                (member.data / "log-1.tail").unlink()
            for path, content in saved.items():
                path.write_bytes(content)
            for member in members:
                member.start()
            for member in members:
                member.healthy()
            until(lambda: metrics_of(cluster).count("lockstep_uneven_members 1") == len(members))

        learner = cluster.join().start().healthy()
        in_one_shard(lambda: cluster.promote(learner))
        self.expect_status(cluster, 1, "votes in only 1 of 2 shards; type: lockstepctl member add 2\n")
        member = json.loads(ctl(cluster.urls(), "status", "--json").stdout)["members"][1]
        self.assertEqual((member["voter"], member["voterIn"], member["memberIn"]), (False, [0], [0, 1]))
        Scrapes(cluster).take(20).expect("ShardsDisagree", "LearnerForgotten", "NoFaultTolerance")
        cluster.promote(learner)
        self.expect_status(cluster, 0, " ok\n")
        in_one_shard(lambda: server.settled("POST", "/cluster/members", {"address": cluster.new_server().address}))
        self.expect_status(cluster, 1, "a member of only 1 of 2 shards; type: lockstepctl member remove 3\n")

    def test_leaders_keep_changing(self):
        cluster = Cluster(self, 3)
        scrapes = Scrapes(cluster)
        for _ in range(12):
            cluster[0].settled("POST", "/cluster/leader", {"member": cluster.leader().id % 3 + 1})
            for server in cluster.servers:
                server.healthy()
            scrapes.take()
        scrapes.expect("LeadersKeepChanging")

    def test_a_disk_is_slow_and_then_hangs(self):
        cluster = Cluster(self, 3, options=())
        victim = next(server for server in cluster.servers if server is not cluster.leader())
        victim.stop()
        victim.start(env={"LD_PRELOAD": str(BUILD / "tests/libbad_disk.so"), "BAD_DISK": str(cluster.folder)}).healthy()
        hang, hanging = cluster.folder / "hang", cluster.folder / "hanging"

        def block_the_disk(key):
            hanging.unlink(missing_ok=True)
            hang.touch()
            cluster.leader().acquire(key)
            until(hanging.exists)

        scrapes = Scrapes(cluster)
        for number in range(6):
            block_the_disk(f"job{number}")
            time.sleep(0.3)
            hang.unlink()
            self.expect_status(cluster, 0, " ok\n")
            scrapes.take(3)
        scrapes.expect("SlowDisk")
        block_the_disk("last")
        self.expect_status(cluster, 1, rf"{victim.address} .* entries behind: 1\n[\s\S]*warning: no fault tolerance")
        Scrapes(cluster).take(20).expect("MemberStuck")

    def test_calls_keep_failing_from_the_first_one_on(self):
        cluster = Cluster(self, options=("--max-leases", "1"))
        for call in ("acquire", "renew", "release", "open_session", "backup", "other"):
            for status in (429, 503, 504):
                self.assertIn(f'lockstep_requests_total{{call="{call}",status="{status}"}} 0\n', metrics_of(cluster))
        cluster[0].acquire("the only lease")
        scrapes = Scrapes(cluster)
        for _ in range(15):
            self.assertEqual(cluster[0].call("POST", "/locks/b/acquire?clientId=b&leaseDurationMs=900")[0], 429)
            scrapes.take()
        scrapes.expect("CallsFail")

    def test_certificates(self):
        cluster = TlsCluster(self)
        root = cluster.root
        server = cluster.add(root.issue("server", lasts=5 * DAY), root)
        Scrapes(cluster).take(20).expect("CertificateExpiresSoon")
        install(server, root.issue("server", lasts=200), root)
        reload(server)
        Scrapes(cluster).take(3).take(20, unreachable=[server]).expect("CertificateExpired", "ServerUnreachable")
        install(server, root.issue("server"), root)
        reload(server)
        file_of(server, "key").write_text("")
        reload(server)
        Scrapes(cluster).take(20).expect("CertificateReloadFailed")
        server.stop()
        install(server, root.issue("server", "extendedKeyUsage=serverAuth"), root)
        server.start().healthy()
        Scrapes(cluster).take(20).expect()
        server.settled("POST", "/cluster/members", {"address": Cluster(self, size=0).new_server().address})
        until(lambda: 'lockstep_member_up{member="2",shard="0"} 0' in metrics_of(cluster))
        Scrapes(cluster).take(8).expect("CertificateDoesNotFit", "MemberDown", "NoFaultTolerance")


if __name__ == "__main__":
    unittest.main()
