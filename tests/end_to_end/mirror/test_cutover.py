"""`promote`, `failover` and `reverse` between real clusters with SASL and ACLs. The scenarios are in cutover/.

    python3 -m unittest tests.end_to_end.mirror.test_cutover -k after_a_kill

MIRRORPID_LONG=1 adds every step and variant, and swaps the clusters' roles. MIRRORPID_DRILLS=COUNT sets how many
scenarios run at once, and MIRRORPID_CASE_TIMEOUT=SECONDS limits each wait.
"""

import unittest

from tests.end_to_end.mirror.cutover import (
    applications,
    damage,
    divergence,
    failback,
    fencing,
    kills,
    late_mirrors,
    ownership,
    races,
    readiness,
    retention,
    suite,
    usage,
)
from tests.end_to_end.versions import IS_LONG

# Scenarios start in this order, so the slowest come first.
MODULES = [applications, usage, failback, ownership, retention, late_mirrors, fencing, divergence]
MODULES += [damage, races, kills, readiness]


class FromKafka39(suite.Suite, modules=MODULES, a=("3.9.2", 1), b=("4.4.0", 3)):
    pass


if IS_LONG:

    class FromKafka44(suite.Suite, modules=[applications, failback, late_mirrors], a=("4.4.0", 1), b=("3.9.2", 3)):
        pass

    class FromThreeBrokers(suite.Suite, modules=[fencing, races, kills], a=("4.4.0", 3), b=("3.9.2", 1)):
        pass


if __name__ == "__main__":
    unittest.main()
