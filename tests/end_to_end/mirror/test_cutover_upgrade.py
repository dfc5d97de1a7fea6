"""Copies, topic records and ACL ledgers that a1d5cd7 has written continue after an upgrade.

The scenarios are in cutover/upgrades.py.
"""

import unittest

from tests.end_to_end import released
from tests.end_to_end.mirror.cutover import suite, upgrades


class Upgrade(suite.Suite, modules=[upgrades], a=("4.4.0", 1), b=("4.4.0", 1)):
    @classmethod
    def setUpClass(cls):
        released.program(released.V0_2)  # fails or skips before any broker starts
        super().setUpClass()


if __name__ == "__main__":
    unittest.main()
