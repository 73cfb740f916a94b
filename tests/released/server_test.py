"""What lockstepd has stored opens whole: a data folder after kill -9, and a backup."""

import json
import shutil
import unittest
from urllib.parse import quote

from cluster import LOCKSTEPD, ROOT, Cluster, must_run

SAMPLES = sorted((ROOT / "tests/released").glob("lockstepd-*"))
RELEASES = sorted(path.parent for path in (ROOT / "tests/released").glob("*/server-data.tar.gz"))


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
                if "holder" in lock:  # it may have more keys now
                    lock["holder"] = now["holder"] | lock["holder"]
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

    def test_the_data_folder_of_a_release_keeps_its_session_and_grants(self):
        self.assertTrue(RELEASES)
        for release in RELEASES:
            then = json.loads((release / "server-grants.json").read_text())
            server = Cluster(self, 0).new_server()
            server.data.mkdir(mode=0o700)
            must_run("tar", "xzf", release / "server-data.tar.gz", "-C", server.data, "--strip-components=1",
                     "--no-same-owner")
            server.start()
            status, session = server.settled("POST", f"/sessions/{then['session']}/renew", {"clientId": "c"})
            self.assertEqual((status, session["renewed"]), (200, True))
            for key, token in then["tokens"].items():
                status, answer = server.settled("DELETE", f"/locks/{quote(key, safe='')}",
                                                {"clientId": "c", "fencingToken": token})
                self.assertEqual((status, answer["released"]), (200, True))
                self.assertGreater(server.acquire(key), token)

    def test_a_backup_is_restored(self):
        files = [sample / "backup.json" for sample in SAMPLES]
        for file in files + [release / "server-backup.json" for release in RELEASES]:
            server = Cluster(self, 0).new_server()
            must_run(LOCKSTEPD, "restore", "--data", server.data, "--backup", file, "--quiet", "0")
            backup = json.loads(file.read_text())
            self.assertGreater(server.start().acquire("report"), backup["highestToken"])
            self.assertEqual(len(server.groups()), backup["shards"])


if __name__ == "__main__":
    unittest.main()
