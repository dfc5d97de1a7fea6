"""Copies, topic records and ACL ledgers that a1d5cd7 has written continue after an upgrade.

Runs with MIRRORPID_LONG=1. The scenarios are in cutover/upgrades.py.
"""

import unittest

from tests.end_to_end import released
from tests.end_to_end.mirror.cutover import suite, upgrades
from tests.end_to_end.versions import IS_LONG


@unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
class Upgrade(suite.Suite, modules=[upgrades], a=("4.4.0", 1), b=("4.4.0", 1)):
    @classmethod
    def setUpClass(cls):
        released.program(released.V0_2)  # builds it, or skips, before any broker starts
        super().setUpClass()


if __name__ == "__main__":
    unittest.main()
