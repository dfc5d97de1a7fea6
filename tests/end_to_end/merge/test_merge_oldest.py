"""The oldest source and destination that docs/install.md names for a merge."""

import unittest

from tests.end_to_end import copying, kafka
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.commands import PROBLEM, Merge, follow
from tests.end_to_end.merge.merge_case import numbered, values, write
from tests.end_to_end.source_topics import produce, produce_transaction, records
from tests.end_to_end.topic_reader import read_batches
from tests.end_to_end.versions import OLDEST
from tests.end_to_end.zookeeper_cluster import ZooKeeperCluster
from tests.support.process import wait_until


class Oldest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.source, cls.destination = ZooKeeperCluster("2.4.1"), kafka.Cluster(OLDEST)
        kafka.start_all([cls.source, cls.destination])
        cls.addClassCleanup(cls.source.close)
        cls.addClassCleanup(cls.destination.close)

    def test_committed_records_of_kafka_2_4_arrive_once_in_two_runs(self):
        source, destination = self.source, self.destination
        source.create_topic("orders")
        produce(source, "orders", records(10), producer_id=5, producer_epoch=0, base_sequence=0)
        merging.once(source, destination.address(), "orders")
        produce_transaction(source, "orders", records(3, "aborted"), commit=False)
        produce_transaction(source, "orders", records(5, "committed"))
        merging.once(source, destination.address(), "orders")

        batches = read_batches(destination, "orders")[0]
        stored = [(record.key, record.value) for batch in batches for record in batch.read_records()]
        self.assertEqual(stored, records(10) + records(5, "committed"))
        self.assertLess(max(batch.producer_id for batch in batches), -1)
        code, output = copying.run("verify", source, destination, "orders", "--merged")
        self.assertEqual(code, 0, output)

    def test_a_topic_without_an_id_that_is_recreated_between_two_runs_stops_and_is_then_copied_from_its_start(self):
        source, topic = self.source, "recreated"
        merge = Merge(source, self.destination, topic, "--group", topic)
        source.create_topic(topic)
        write(source, topic, numbered("old", 100))
        merge.once()
        source.delete_topic(topic)
        wait_until(lambda: merging.committed_sum(source, topic, topic) == 0, merging.TIMEOUT, "the commit's deletion")
        source.create_topic(topic)
        write(source, topic, numbered("new", 150))
        self.assertIn("code=position_unconfirmed", merge.once(exit_code=1))
        self.assertEqual(self.destination.end_offset(topic, 0), 100)

        follow(merge.status(PROBLEM))
        merge.once()
        self.assertEqual(values(self.destination, topic)[0], numbered("old", 100) + numbered("new", 150))
        self.assertEqual(merge.verdicts("records"), [(150,)])


if __name__ == "__main__":
    unittest.main()
