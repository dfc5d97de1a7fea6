"""Backlogs under quotas: stops, handovers and kills under `producer_byte_rate`, and a shared `consumer_byte_rate`."""

import contextlib
import threading
import unittest

from tests.end_to_end import admin, copying, kafka, log_events
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.commands import PROBLEM, Merge
from tests.end_to_end.merge.merge_case import write_values
from tests.end_to_end.versions import long_only
from tests.support import kafka_wire
from tests.support.process import wait_until

PARTITIONS, RECORD_SIZE = 24, 10_000
GRACE_PERIOD = 40  # seconds that the chart leaves after its pause
RUNS = "--batches", "keep", "--pipelining", "on"
SOURCE, DESTINATION = kafka.Cluster("4.4.0"), kafka.Cluster("4.4.0")


def setUpModule():
    for cluster in (SOURCE, DESTINATION):
        unittest.addModuleCleanup(cluster.close)
    kafka.start_all([SOURCE, DESTINATION])
    admin.coordinator(SOURCE, "any")


class Backlog(unittest.TestCase):
    def write_backlog(self, topic, batches, batch_records):
        self.topic, self.records = topic, batches * batch_records * PARTITIONS
        for cluster in (SOURCE, DESTINATION):
            cluster.create_topic(topic, PARTITIONS)
        for partition in range(PARTITIONS):
            for batch in range(batches):
                texts = [f"{partition} {batch} {index}".encode() for index in range(batch_records)]
                write_values(SOURCE, topic, [text.ljust(RECORD_SIZE) for text in texts], partition)

    def start(self, *options):
        options += "--earlier-copies", "none", "--session-timeout", "6s"
        process = merging.start(*copying.command("merge", SOURCE, DESTINATION, self.topic, *options)[1:])
        self.addCleanup(process.kill)
        return process

    def wait_for_more(self, size):
        wanted = merging.end_sum(DESTINATION, self.topic) + size // RECORD_SIZE
        self.assertLess(wanted, self.records, "the backlog is too short")
        wait_until(lambda: merging.end_sum(DESTINATION, self.topic) >= wanted, merging.TIMEOUT, f"{wanted} records")

    def assert_exact_after_a_last_run(self):
        merge = Merge(SOURCE, DESTINATION, self.topic)
        merge.once()
        self.assertEqual(merging.end_sum(DESTINATION, self.topic), self.records)
        self.assertEqual(merge.verdicts("records"), [(self.records // PARTITIONS,)] * PARTITIONS)
        self.assertNotIn("doubts", merge.codes())


class WriteQuota(Backlog):
    def stop(self, process):
        self.assertEqual(process.terminate(GRACE_PERIOD), 0, process.log_tail())
        self.assertNotIn(log_events.RECOGNIZED_RECORDS, process.log())  # the sign of an unclean stop before

    def stop_and_hand_over(self, rate, stops, *options):
        """A broker accepts ten seconds' bytes at once. So each instance is throttled when it has stored eleven."""
        with admin.quota(DESTINATION, "mirrorpid", "producer_byte_rate", rate):
            for _ in range(stops):
                process = self.start(*options)
                self.wait_for_more(11 * rate)
                self.stop(process)
            first = self.start(*options)
            self.wait_for_more(rate)
            second = self.start(*options)
            wait_until(lambda: log_events.TAKEN_OVER in second.log(), merging.TIMEOUT, "the handover")
            self.wait_for_more(rate)
            self.stop(first)
            self.wait_for_more(rate)
            self.stop(second)
        self.assert_exact_after_a_last_run()

    def kill(self, rate, kills):
        with admin.quota(DESTINATION, "mirrorpid", "producer_byte_rate", rate):
            for _ in range(kills):
                process = self.start()
                self.wait_for_more(5 * rate)
                process.kill()
        self.assert_exact_after_a_last_run()

    def test_kills_duplicate_nothing(self):
        self.write_backlog("killed", batches=12, batch_records=10)
        self.kill(rate=1 << 20, kills=2)

    @long_only
    def test_fifteen_kills_duplicate_nothing(self):
        self.write_backlog("killed-often", batches=120, batch_records=10)
        self.kill(rate=1 << 20, kills=15)

    def test_a_stop_and_a_handover_duplicate_nothing(self):
        self.write_backlog("stopped", batches=40, batch_records=10)
        self.stop_and_hand_over(rate=1 << 20, stops=1)

    @long_only
    def test_six_stops_in_runs_duplicate_nothing(self):
        self.write_backlog("stopped-often", batches=80, batch_records=10)
        self.stop_and_hand_over(1 << 20, 6, *RUNS)

    @long_only
    def test_stops_in_runs_under_a_tenth_of_that_quota_duplicate_nothing(self):
        self.write_backlog("stopped-slowly", batches=80, batch_records=1)
        self.stop_and_hand_over(100_000, 3, *RUNS)


class ReadQuota(Backlog):
    RATE = 2 << 20

    @contextlib.contextmanager
    def half_used_quota(self):
        """Another client with the same ID reads half of the rate, and the topic TOPIC-live has some traffic."""
        topic, size, stopped = f"{self.topic}-other", self.RATE // 20, threading.Event()
        for name in (topic, f"{self.topic}-live"):
            SOURCE.create_topic(name)
        write_values(SOURCE, topic, [bytes(size)])
        fetch = {"max_bytes": size, "topics": [{"topic": topic, "partitions": [{"partition_max_bytes": size}]}]}

        def read():
            with kafka_wire.Connection(*SOURCE.address(), client_id="mirrorpid") as connection:
                while not stopped.wait(0.1):
                    connection.call("Fetch", 11, fetch)
                    write_values(SOURCE, f"{self.topic}-live", [b"live"])

        with admin.quota(SOURCE, "mirrorpid", "consumer_byte_rate", self.RATE):
            reader = threading.Thread(target=read)
            reader.start()
            try:
                yield
            finally:
                stopped.set()
                reader.join()

    def test_a_merge_gets_the_free_half_and_names_the_quota(self):
        self.write_backlog("read-by-merge", batches=20, batch_records=10)
        with self.half_used_quota():
            process = self.start(f"{self.topic}-live")
            wait_until(lambda: "consumer_byte_rate" in process.log(), merging.TIMEOUT, "the warning")
            self.assertIn(copying.run("status", SOURCE, DESTINATION, self.topic, "--merged")[0], (0, PROBLEM))
            wait_until(lambda: merging.end_sum(DESTINATION, self.topic) == self.records, 120, "the backlog")
        self.assertEqual(process.terminate(), 0, process.log_tail())
        self.assertNotRegex(process.log(), "partition=read-by-merge-live-0 code=throttled")
        self.assert_exact_after_a_last_run()

    @long_only
    def test_a_mirror_gets_the_free_half_and_names_the_quota(self):
        self.write_backlog("read-by-mirror", batches=20, batch_records=10)
        with self.half_used_quota():
            exit_code, log = copying.run("mirror", SOURCE, DESTINATION, self.topic, "--once", timeout=150)
        self.assertEqual(exit_code, 0, log)
        self.assertIn("consumer_byte_rate", log)
        self.assertEqual(merging.end_sum(DESTINATION, self.topic), self.records)
