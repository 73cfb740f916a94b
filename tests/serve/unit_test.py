"""The systemd unit, as far as it can be judged without starting it."""

import re
import unittest

from cluster import ROOT, Cluster, must_run, until

UNIT = dict(re.findall(r"^(\w+)=(.*)$", (ROOT / "serve/debian/lockstepd.service").read_text(), re.MULTILINE))


class Unit(unittest.TestCase):
    def test_its_reload_reaches_the_server(self):
        server = Cluster(self, tls=True)[0]
        must_run(*UNIT["ExecReload"].replace("$MAINPID", str(server.process.pid)).split())
        until(lambda: "reloaded the certificates" in server.log())

    def test_it_starts_only_with_a_file_that_init_creates(self):
        data = re.search(r"--data (\S+)", UNIT["ExecStart"]).group(1)
        self.assertTrue((Cluster(self)[0].data / UNIT["AssertPathExists"].removeprefix(f"{data}/")).is_file())

    def test_failing_starts_reach_the_limit(self):
        interval = 60 * int(UNIT["StartLimitIntervalSec"].removesuffix("min"))
        self.assertLess(int(UNIT["StartLimitBurst"]) * int(UNIT["RestartSec"]), interval / 2)


if __name__ == "__main__":
    unittest.main()
