"""`mirrorpid switch` under running clients."""

import unittest

from tests.end_to_end.switch.case import SwitchCase, franz_go, java_and_librdkafka
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.versions import long_only


class Switch(SwitchCase):
    def move(self, clients, version):
        programs = clients(has_new_protocols=version == "4.4.0")
        a, b = self.start_clusters(SwitchCluster(version), SwitchCluster("4.4.0", node_ids=[2]))
        deployment = self.deploy(a, b)
        running = self.start_clients(deployment, a, programs)
        self.there_and_back_and_there(deployment, running, a, b)
        running.restart_proxy()
        running.finish_and_check(self, b)
        self.assertIn("mirrorpid_switch_term 3", deployment.get("/metrics"))

    @long_only
    def test_clients_move_three_times_between_two_clusters_of_kafka_4_4(self):
        self.move(java_and_librdkafka, "4.4.0")

    @long_only
    def test_clients_move_three_times_between_kafka_3_9_and_4_4(self):
        self.move(java_and_librdkafka, "3.9.2")

    def test_franz_go_moves_three_times_between_two_clusters_of_kafka_4_4(self):
        self.move(franz_go, "4.4.0")

    @long_only
    def test_franz_go_moves_three_times_between_kafka_3_9_and_4_4(self):
        self.move(franz_go, "3.9.2")


if __name__ == "__main__":
    unittest.main()
