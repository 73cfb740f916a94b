"""What the tests of lockstepctl and of the examples share."""

import os
import socket
import unittest

from cluster import LOCKSTEPCTL, Cluster, run

# Nobody listens on this port, and no other test can get it.
_RESERVED = socket.socket()
_RESERVED.bind(("127.0.0.1", 0))
DEAD_URL = f"http://127.0.0.1:{_RESERVED.getsockname()[1]}"
# Each test fails if lockstepctl uses the proxy.
ENVIRONMENT = {name: value for name, value in os.environ.items()
               if not name.startswith("LOCKSTEP_") and name.lower() != "no_proxy"}
ENVIRONMENT |= dict.fromkeys(("http_proxy", "https_proxy", "ALL_PROXY"), DEAD_URL)
# Otherwise a client would go around the relays that cut it off.
ENVIRONMENT["LOCKSTEP_FIXED_SERVERS"] = "1"


def ctl(servers, *arguments, **options):
    return run(LOCKSTEPCTL, "--server", servers, *arguments, env=ENVIRONMENT, **options)


def server_for_module():
    """Call it in setUpModule()."""
    owner = unittest.TestCase()
    unittest.addModuleCleanup(owner.doCleanups)
    return Cluster(owner)[0]
