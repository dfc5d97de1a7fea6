"""Kafka Streams keeps its stores through a switch and back, with Kafka's default settings."""

import contextlib
import unittest

from tests.end_to_end.switch.case import SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.switch.counters import Counters
from tests.end_to_end.versions import long_only


@long_only
class Streams(SwitchCase):
    def there_and_back(self, version, keys, *names):
        """Returns how many records each application has restored."""
        a, b = self.start_clusters(DefaultCluster("4.4.0"), DefaultCluster("4.4.0"))
        deployment = self.deploy(a, b)
        deployment.balancer.spread_members()
        counters = self.enterContext(contextlib.closing(Counters(deployment, a, version, keys, names)))
        counters.wait_until_started()
        self.assert_clean(deployment, deployment.switch(b, "--replicas", "2", *SETTLE), len(names))
        counters.wait_for_progress()
        deployment.reverse()
        deployment.balancer.spread_members(shift=1)
        self.assert_clean(deployment, deployment.switch(a, "--replicas", "2", *SETTLE), len(names))
        counters.wait_for_progress()
        restored = counters.finish()
        for name in names:
            with self.subTest(name):
                counters.check_counts(self, a, name)
        return restored

    def test_no_record_of_a_million_keys_is_restored(self):
        names = ("java44-classic-defaults", "java44-classic-eos")
        self.assertEqual(self.there_and_back("4.4.0", 1_000_000, *names), dict.fromkeys(names, 0))

    def test_version_3_9_restores_no_record(self):
        names = ("java39-classic-defaults", "java39-classic-eos")
        self.assertEqual(self.there_and_back("3.9.2", 100_000, *names), dict.fromkeys(names, 0))

    def test_the_streams_protocol_counts_exactly(self):
        """Its coordinator does not know which instance had a task, so the stores may be restored."""
        self.there_and_back("4.4.0", 100_000, "java44-streams-defaults", "java44-streams-eos")


if __name__ == "__main__":
    unittest.main()
