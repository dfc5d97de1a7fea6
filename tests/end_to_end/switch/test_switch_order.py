"""Switches between clusters of three brokers whose partitions have other leaders."""

import unittest

from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import SETTLE, SwitchCase, java_and_librdkafka
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.producers import Producers
from tests.end_to_end.versions import extent, long_only

SWITCHES = extent("MIRRORPID_SWITCHES", 2, full=10)


@long_only
class Order(SwitchCase):
    def start_pair(self):
        extra = {"default.replication.factor": 3, "min.insync.replicas": 2, "broker.session.timeout.ms": 60_000}
        # A partition's old leader is either missing in the new cluster, or a follower there.
        clusters = (SwitchCluster("4.4.0", extra, node_ids=ids) for ids in ([1, 2, 3], [2, 3, 4]))
        return self.start_clusters(*clusters)

    def test_librdkafka_doubles_no_record_while_one_of_its_leaders_is_slow_to_connect(self):
        active, standby = self.start_pair()
        deployment = self.deploy(active, standby)
        roles = [f"idempotent.{number}" for number in range(30)]
        running = self.start_clients(deployment, active, {"many": (applications.librdkafka(), roles)})
        for number in range(3):
            if number > 0:
                deployment.reverse()
            deployment.wait(lambda copy=standby: "many-in" in copy.topics(), "the copy")
            deployment.delay_connections(standby.leaders("many-in")[1], 3)
            deployment.switch(standby, "--replicas", "2", *SETTLE, victims="idempotent")
            active, standby = standby, active
            running.wait_for_progress()
        running.finish_and_check(self, active)

    def test_no_record_of_20_java_producers_and_the_other_clients_is_lost_doubled_or_out_of_order(self):
        active, standby = self.start_pair()
        deployment = self.deploy(active, standby)
        producers = Producers(deployment, active, "numbers", 20, interval_ms=50)
        self.addCleanup(producers.close)
        running = self.start_clients(deployment, active, java_and_librdkafka(has_new_protocols=True))
        producers.wait_for_progress()
        for number in range(SWITCHES):
            if number > 0:
                deployment.reverse()
            deployment.switch(standby, "--replicas", "2", *SETTLE, victims="idempotent")
            self.assertNotEqual(active.leaders("numbers"), standby.leaders("numbers"))
            active, standby = standby, active
            producers.wait_for_progress()
            running.wait_for_progress()
        self.assertEqual(deployment.state()["term"], SWITCHES)
        with self.subTest("the 20 producers"):
            producers.finish_and_check(self, active)
        running.finish_and_check(self, active)


if __name__ == "__main__":
    unittest.main()
