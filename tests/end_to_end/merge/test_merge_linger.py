"""The requests that a merge makes for live traffic."""

import itertools
import unittest

from tests.end_to_end import admin, kafka
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.commands import Merge
from tests.end_to_end.mirror.replication_cases.frame_relay import FrameRelay
from tests.end_to_end.relays import RelayedCluster
from tests.support import kafka_batch
from tests.support.process import wait_until

PARTITIONS, ROUNDS = 12, 8


class WatchedCluster(RelayedCluster):
    relay_type = FrameRelay


def write_round(cluster, topic, text):
    """One request, with a batch for each partition."""
    data = [{"index": index, "records": kafka_batch.build([(None, text.encode())])} for index in range(PARTITIONS)]
    admin.call(cluster, "Produce", 9, {"topic_data": [{"name": topic, "partition_data": data}]})


class Linger(unittest.TestCase):
    def test_fetches_keep_the_linger_and_each_one_takes_one_produce_request(self):
        source, destination = clusters = WatchedCluster("4.4.0"), WatchedCluster("4.4.0")
        for cluster in clusters:
            self.addCleanup(cluster.close)
        kafka.start_all(clusters)
        source.create_topic("live", PARTITIONS)
        destination.create_topic("live", PARTITIONS)

        def copy_round(number):
            write_round(source, "live", f"round-{number}")
            wanted = number * PARTITIONS
            wait_until(lambda: merging.end_sum(destination, "live") == wanted, merging.TIMEOUT, f"round {number}")

        merge = Merge(source.relayed, destination.relayed, "live", "--linger", "400ms")
        with merge.running():
            copy_round(1)
            copy_round(2)  # all partitions are in the fetch session now
            for cluster in clusters:
                cluster.relays[1].reset()
            for number in range(3, 3 + ROUNDS):
                copy_round(number)
        fetches = [one for one in source.relays[1].exchanges if one.api == "Fetch"]
        with_records = [one for one in fetches if b"round-" in one.response]
        writes = [one for one in destination.relays[1].exchanges if one.api == "Produce" and b"round-" in one.request]
        # The first round's Fetch request can be from before the reset.
        self.assertIn(len(writes) - len(with_records), (0, 1))
        pauses = [
            following.requested_at - fetch.requested_at
            for fetch, following in itertools.pairwise(fetches)
            if fetch in with_records and following.connection is fetch.connection
        ]
        self.assertGreaterEqual(len(pauses), ROUNDS // 2)
        self.assertGreaterEqual(min(pauses), 0.2)  # a lower bound, with room for a relay that notes a request late
        self.assertEqual(merge.verdicts("records"), [(2 + ROUNDS,)] * PARTITIONS)
