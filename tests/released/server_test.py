"""What lockstepd has stored opens whole: a data folder after kill -9, and a backup."""

import json
import shutil
import unittest

from cluster import LOCKSTEPD, ROOT, Cluster, must_run

SAMPLES = sorted((ROOT / "tests/released").glob("lockstepd-*"))


class StoredServerTest(unittest.TestCase):
    def test_a_data_folder_keeps_its_holders_session_and_waiter(self):
        self.assertTrue(SAMPLES)
        for sample in SAMPLES:
            then = json.loads((sample / "expected.json").read_text())
            server = Cluster(self, 0).new_server()
            shutil.copytree(sample / "data", server.data)
            server.start()
            self.assertEqual(server.call("GET", "/cluster")[1]["cluster"], then["cluster"])
            for lock in then["locks"]:
                now = server.lock(lock["resourceKey"])
                self.assertEqual(now, now | lock)
            status, session = server.settled("POST", f"/sessions/{then['session']}/renew", {"clientId": "batch"})
            self.assertEqual((status, session["locks"]), (200, then["sessionLocks"]))

            token = server.lock("report")["holder"]["fencingToken"]
            status, repeated = server.settled("POST", "/locks/report/acquire",
                                              {"clientId": "worker-7", "leaseDurationMs": 3_600_000},
                                              {"Idempotency-Key": "first"})
            self.assertEqual((status, repeated["fencingToken"]), (200, token))
            server.settled("DELETE", "/locks/report", {"clientId": "worker-7", "fencingToken": token})
            successor = server.lock("report")["holder"]
            self.assertEqual(successor["clientId"], "worker-8")
            self.assertGreater(successor["fencingToken"], token)

    def test_a_backup_is_restored(self):
        for sample in SAMPLES:
            server = Cluster(self, 0).new_server()
            must_run(LOCKSTEPD, "restore", "--data", server.data, "--backup", sample / "backup.json", "--quiet", "0")
            backup = json.loads((sample / "backup.json").read_text())
            self.assertGreater(server.start().acquire("report"), backup["highestToken"])
            self.assertEqual(len(server.groups()), backup["shards"])


if __name__ == "__main__":
    unittest.main()
