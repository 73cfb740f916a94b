"""What a restored cluster owes to the holders of the old one, and what a start owes to a failed sync."""

import json
import time
import unittest

from cluster import BUILD, LOCKSTEPCTL, LOCKSTEPD, ROOT, Cluster, must_run, run, until

ACQUIRE = {"clientId": "b", "leaseDurationMs": 1_000}


def quiet_for_ms(server):
    return server.call("GET", "/cluster")[1].get("quietForMs")


class RestoreTest(unittest.TestCase):
    def restored(self, cluster, *options):
        """Returns the running server, and what `restore` has printed."""
        server = cluster.new_server()
        printed = must_run(LOCKSTEPD, "restore", "--data", server.data, *options)
        return server.start().healthy(), printed

    def test_a_lease_from_before_a_lower_limit_is_waited_for(self):
        cluster = Cluster(self, shards=2)
        old, backup = cluster[0], cluster.folder / "backup.json"
        old.acquire("job", lease_ms=600_000)
        old.stop()
        old.start("--lease-max", "1s").healthy()
        must_run(LOCKSTEPCTL, "--server", old.url, "backup", backup)
        old.kill()
        new, printed = self.restored(cluster, "--backup", backup)
        self.assertNotIn("Warning", printed)
        self.assertTrue(500_000 < quiet_for_ms(new) <= 600_000)
        status, body = new.call("POST", "/locks/job/acquire", ACQUIRE)
        self.assertEqual(status, 503)
        self.assertRegex(body["error"], r"try again in [56]\d\d s")
        self.assertIn("--lease-max", until(lambda: "warning" in new.log() and new.log()))
        self.assertIn("longer than --quiet", self.restored(cluster, "--backup", backup, "--quiet", "1s")[1])

    def test_a_backup_has_the_highest_limit_of_all_members(self):
        cluster = Cluster(self, size=3, options=("--election-timeout", "300ms", "--lease-max", "2s"))
        other = next(server for server in cluster.servers if server is not cluster.leader())
        other.stop()
        other.start("--lease-max", "90s").healthy()
        command = (LOCKSTEPCTL, "--server", cluster.leader().url, "backup", "-")
        backup = json.loads(must_run(*command))
        self.assertEqual((backup["leaseMaxMs"], backup["coversLeases"]), (90_000, True))
        other.stop()
        done = run(*command)
        self.assertIn(f"lacks the --lease-max of member {other.id}", done.stderr)
        self.assertEqual((done.returncode, json.loads(done.stdout)["coversLeases"]), (0, False))

    def test_a_backup_takes_no_other_member_for_a_dead_one(self):
        first, moved, dead = Cluster(self, size=3).servers
        dead.kill()
        moved.kill()
        moved.address = dead.address
        moved.start().healthy()
        until(lambda: first.groups()[0]["members"][1]["address"] == dead.address)
        done = run(LOCKSTEPCTL, "--server", first.url, "backup", "-")
        self.assertIn("member 3: another server answers", done.stderr)
        self.assertFalse(json.loads(done.stdout)["coversLeases"])

    def test_the_limit_in_a_backup_of_the_last_release_is_not_trusted(self):
        cluster = Cluster(self, size=0)
        document = json.loads((ROOT / "tests/released/67e10b6/server-backup.json").read_text())
        backup = cluster.folder / "backup.json"
        backup.write_text(json.dumps(document | {"leaseMaxMs": 2_000}))
        new, printed = self.restored(cluster, "--backup", backup, "--tokens-above", 1_000_000)
        self.assertIn("may not name the longest lease", printed)
        self.assertGreater(quiet_for_ms(new), 3_000_000)

    def test_a_restart_continues_the_quiet_time(self):
        began = time.monotonic()
        server, _ = self.restored(Cluster(self, size=0), "--quiet", "6s")
        until(lambda: (quiet_for_ms(server) or 0) < 3_000)
        server.kill()
        self.assertLess(quiet_for_ms(server.start()) or 0, 5_000)
        server.acquire("job")
        self.assertGreater(time.monotonic() - began, 6)
        self.assertIsNone(quiet_for_ms(server))
        until(lambda: "the quiet time of the restore is over" in server.log())

    def test_a_start_serves_only_from_a_new_copy_of_its_log(self):
        cluster = Cluster(self)
        server = cluster[0]
        token = server.acquire("job")
        server.kill()
        bad_disk = {"LD_PRELOAD": str(BUILD / "tests/libbad_disk.so"), "BAD_DISK": str(cluster.folder)}
        (cluster.folder / "fail").touch()
        self.assertIn("cannot sync", run(*server.command(), env=bad_disk).stderr)
        trace = cluster.folder / "trace"
        trace.unlink()
        server.start(env=bad_disk)
        self.assertEqual(trace.read_text().splitlines()[:3],
                         ["sync log.new", "rename log.new", f"sync {server.data.name}"])
        self.assertEqual(server.lock("job")["holder"]["fencingToken"], token)


if __name__ == "__main__":
    unittest.main()
