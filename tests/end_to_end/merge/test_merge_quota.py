"""A merge that works through a backlog under `producer_byte_rate` stops and hands over without duplicates."""

import unittest

from tests.end_to_end import admin, copying, kafka
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.commands import Merge
from tests.end_to_end.merge.merge_case import write_values
from tests.end_to_end.versions import long_only
from tests.support.process import wait_until

PARTITIONS, RECORD_SIZE = 24, 10_000
GRACE_PERIOD = 40  # seconds that the chart leaves after its pause
SOURCE, DESTINATION = kafka.Cluster("4.4.0"), kafka.Cluster("4.4.0")


def setUpModule():
    for cluster in (SOURCE, DESTINATION):
        unittest.addModuleCleanup(cluster.close)
    kafka.start_all([SOURCE, DESTINATION])
    admin.coordinator(SOURCE, "any")


class Quota(unittest.TestCase):
    def write_backlog(self, topic, batches, batch_records):
        self.topic, self.records = topic, batches * batch_records * PARTITIONS
        for cluster in (SOURCE, DESTINATION):
            cluster.create_topic(topic, PARTITIONS)
        for partition in range(PARTITIONS):
            for batch in range(batches):
                texts = [f"{partition} {batch} {index}".encode() for index in range(batch_records)]
                write_values(SOURCE, topic, [text.ljust(RECORD_SIZE) for text in texts], partition)

    def start(self):
        options = "--earlier-copies", "none", "--session-timeout", "6s"
        process = merging.start(*copying.command("merge", SOURCE, DESTINATION, self.topic, *options)[1:])
        self.addCleanup(process.kill)
        return process

    def wait_for_more(self, size):
        wanted = merging.end_sum(DESTINATION, self.topic) + size // RECORD_SIZE
        self.assertLess(wanted, self.records, "the backlog is too short")
        wait_until(lambda: merging.end_sum(DESTINATION, self.topic) >= wanted, merging.TIMEOUT, f"{wanted} records")

    def stop(self, process):
        self.assertEqual(process.terminate(GRACE_PERIOD), 0, process.log_tail())
        for words in ("not acknowledged", "stored twice", "found records"):
            self.assertNotIn(words, process.log())

    def stop_and_hand_over(self, rate, stops):
        """A broker accepts ten seconds' bytes at once. So each instance is throttled when it has stored eleven."""
        with admin.quota(DESTINATION, "mirrorpid", "producer_byte_rate", rate):
            for _ in range(stops):
                process = self.start()
                self.wait_for_more(11 * rate)
                self.stop(process)
            first = self.start()
            self.wait_for_more(rate)
            second = self.start()
            wait_until(lambda: "partitions taken over" in second.log(), merging.TIMEOUT, "the handover")
            self.assertIn("partitions handed over", first.log())
            self.wait_for_more(rate)
            self.stop(first)
            self.wait_for_more(rate)
            self.stop(second)
        merge = Merge(SOURCE, DESTINATION, self.topic)
        merge.once()
        self.assertEqual(merging.end_sum(DESTINATION, self.topic), self.records)
        self.assertEqual(merge.verdicts("records"), [(self.records // PARTITIONS,)] * PARTITIONS)

    def test_a_stop_and_a_handover_duplicate_nothing(self):
        self.write_backlog("stopped", batches=40, batch_records=10)
        self.stop_and_hand_over(rate=1 << 20, stops=1)

    @long_only
    def test_six_stops_duplicate_nothing(self):
        self.write_backlog("stopped-often", batches=80, batch_records=10)
        self.stop_and_hand_over(rate=1 << 20, stops=6)

    @long_only
    def test_stops_under_a_tenth_of_that_quota_duplicate_nothing(self):
        self.write_backlog("stopped-slowly", batches=80, batch_records=1)
        self.stop_and_hand_over(rate=100_000, stops=3)
