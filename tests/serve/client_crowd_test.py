"""One C++ client with many locks, waits and observers. It needs the machine's processors for itself."""

import unittest

from client_trouble_test import Case


class Crowd(Case):
    def test_a_thousand_locks_stay_through_a_failover(self):
        self.check("a crowd", size=3, tls=True, options=())


if __name__ == "__main__":
    unittest.main()
