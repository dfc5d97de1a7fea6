"""The oldest source and destination that docs/install.md names for a merge."""

import unittest

from tests.end_to_end import copying, kafka
from tests.end_to_end.merge import merging
from tests.end_to_end.source_topics import produce, produce_transaction, records
from tests.end_to_end.topic_reader import read_batches
from tests.end_to_end.versions import OLDEST
from tests.end_to_end.zookeeper_cluster import ZooKeeperCluster


class Oldest(unittest.TestCase):
    def test_committed_records_of_kafka_2_4_arrive_once_in_two_runs(self):
        source, destination = ZooKeeperCluster("2.4.1"), kafka.Cluster(OLDEST)
        kafka.start_all([source, destination])
        self.addCleanup(source.close)
        self.addCleanup(destination.close)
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


if __name__ == "__main__":
    unittest.main()
