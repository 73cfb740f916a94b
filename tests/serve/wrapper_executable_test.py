"""Signals to each process that runs the file lockstepctl, as from `kill $(pidof /usr/bin/lockstepctl)`."""

import os
import pathlib
import signal
import unittest

from cluster import LOCKSTEPCTL, Cluster, until
from wrapper_test import STUBBORN, Wrapper, children_of


def signal_by_executable(wrapper, number):
    """Looks only at this wrapper's own processes."""
    own = [wrapper.process.pid, wrapper.guardian(), *children_of(wrapper.guardian())]
    for process in [each for each in reversed(own) if os.path.samefile(f"/proc/{each}/exe", LOCKSTEPCTL)]:
        os.kill(process, number)


class ByExecutable(unittest.TestCase):
    def setUp(self):
        self.wrapper = self.enterContext(Wrapper("job", STUBBORN, server=Cluster(self)[0].url))
        self.wrapper.hear("up", 4)

    def test_the_job_gets_sigterm_and_no_child_survives_sigkill(self):
        signal_by_executable(self.wrapper, signal.SIGTERM)
        self.wrapper.hear("term")
        signal_by_executable(self.wrapper, signal.SIGKILL)
        until(self.wrapper.is_gone, "the end of the job's children")

    def test_the_command_lines_of_guardian_and_witness_are_only_their_names(self):
        def lines():
            guardian = self.wrapper.guardian()
            return {pathlib.Path(f"/proc/{each}/cmdline").read_text().rstrip("\0")
                    for each in (guardian, *children_of(guardian))}
        until(lambda: lines() >= {"lock-guardian", "sig-witness"}, "the names")


if __name__ == "__main__":
    unittest.main()
