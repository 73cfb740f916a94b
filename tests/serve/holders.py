"""Processes that hold one lock, with each of the three clients."""

import contextlib
import sys

from client_test import PROGRAMS, start
from cluster import LOCKSTEPCTL, ROOT

# The one beside the other programs has their sanitizer.
CTL = str(PROGRAMS.parent / "lockstepctl") if (PROGRAMS.parent / "lockstepctl").is_file() else LOCKSTEPCTL
CLIENTS = ("c++", "python", "lockstepctl")
JOB = """echo held "$LOCKSTEP_FENCING_TOKEN"
while read -r order && [ "$order" != exit ]; do
    [ "$order" != take ] || "$0" lock --wait 20s "$1-next" -- true || exit
    [ "$order" != delegate ] || { echo yes; sleep 6 & wait; exit; }
    [ "$order" != abandon ] || { (sleep 6 & echo $! >"$1.pid"); exit; }
    echo yes
done"""


class Holder:
    """Asks for the lock at once. A `renew_ms` of 0 leaves the default."""

    def __init__(self, cluster, client, lock, lease_ms, renew_ms=0, **variables):
        times = [str(lease_ms), str(renew_ms)]
        renewal = ["--renew", f"{renew_ms}ms"] if renew_ms else []
        command = {
            "c++": [PROGRAMS / "holder_probe", lock, *times],
            "python": [sys.executable, "-B", ROOT / "tests/serve/holder_probe.py", lock, *times],
            "lockstepctl": [CTL, "lock", lock, "--lease", f"{lease_ms}ms", *renewal, "--",
                            "sh", "-c", JOB, CTL, lock],
        }[client]
        self.process = start(cluster, *command, **{"PYTHONPATH": str(ROOT / "examples/fencing")} | variables)

    def token(self):
        """Waits for the grant."""
        line = self.process.stdout.readline()
        assert line.startswith("held "), line
        return int(line.split()[1])

    def tell(self, order):
        """See holder_probe.py for the orders."""
        with contextlib.suppress(BrokenPipeError), open(self.process.stdin.fileno(), "wb", 0, closefd=False) as orders:
            orders.write(order.encode() + b"\n")

    def has_done(self):
        return self.process.stdout.readline() == "yes\n"

    def holds(self):
        self.tell("check")
        return self.has_done()
