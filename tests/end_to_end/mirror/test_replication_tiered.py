"""The mirror with a source of three brokers and tiered storage: slow remote reads, leaders and coordinators that move,
and a rolling restart under load."""

import contextlib
import json
import pathlib
import unittest

from tests.end_to_end import admin, jvm, kafka, source_topics, topic_reader
from tests.end_to_end.mirror.tiered_cluster import TieredCluster
from tests.end_to_end.mirror_runs import MirrorRunTest, end_offsets, paused
from tests.end_to_end.source_topics import produce, records
from tests.support.process import Process, temporary_directory

VERSION = "4.4.0"
OFFSETS_TOPIC = "__consumer_offsets"
SEGMENT_RECORDS = 1000
SEGMENT_MS = 3_600_000
SLOW_READ_MS = 700
SLOW_READS = 6  # about four seconds of them

three_brokers = TieredCluster(VERSION, nodes=3, extra=source_topics.FAST_CLEANER)
one_broker = kafka.Cluster(VERSION)


def setUpModule():
    kafka.start_all([three_brokers, one_broker])
    unittest.addModuleCleanup(three_brokers.close)
    unittest.addModuleCleanup(one_broker.close)
    three_brokers.create_topic(OFFSETS_TOPIC, 1, {"cleanup.policy": "compact"}, leaders=[1], replication_factor=3)


def produce_segment(cluster, topic, index):
    """The timestamp is more than segment.ms after that of the previous index, so a tiered topic rolls a segment."""
    timestamp = 1_700_000_000_000 + index * 2 * SEGMENT_MS
    produce(cluster, topic, records(SEGMENT_RECORDS, f"segment {index}".ljust(100)), timestamp=timestamp)


def create_tiered(topic, segments):
    configs = {"remote.storage.enable": "true", "local.retention.ms": 1000, "segment.ms": SEGMENT_MS}
    three_brokers.create_topic(topic, 1, configs, leaders=[2], replication_factor=3)
    for index in range(segments):
        produce_segment(three_brokers, topic, index)
    three_brokers.wait_offloaded(topic, (segments - 1) * SEGMENT_RECORDS)


class ThreeBrokerTest(MirrorRunTest):
    source = three_brokers
    destination = one_broker

    def setUp(self):
        three_brokers.wait_fully_replicated()


class SlowRemoteReads(ThreeBrokerTest):
    def wait_for_slow_reads(self, process, count):
        self.wait_for(process, lambda: count() >= SLOW_READS or process.exit_code is not None, "slow remote reads")

    def test_empty_responses_after_a_leader_election_are_not_a_hole(self):
        topic = "elected"
        create_tiered(topic, 20)
        self.source.prefer_leader(topic, 3)
        with self.mirror(topic, "--once", "--rate", "256KiB", "--session-timeout", "60s") as mirror:
            self.wait_for(mirror, lambda: end_offsets(self.destination, topic).get(0), "the first records")
            with paused(mirror):
                self.source.elect_preferred_leader(topic)
            with self.source.slow_remote_reads(SLOW_READ_MS) as count:
                self.wait_for_slow_reads(mirror, count)
            self.assert_exits(mirror, 0)
            self.assertGreater(count(), 0, "the copy was finished before remote reads became slow")
            batches = topic_reader.read_batches(self.destination, topic)[0]
            self.assertEqual(sum(batch.count for batch in batches if not batch.is_control), 20 * SEGMENT_RECORDS)
            self.assert_same(topic)

    def verify_with_slow_reads(self, topic, exit_code):
        """The leader changes after the first slow read, so `verify` is left with a connection to a follower."""
        self.source.prefer_leader(topic, 3)
        with contextlib.ExitStack() as stack:
            with self.source.slow_remote_reads(SLOW_READ_MS) as count:
                verify = stack.enter_context(self.running("verify", topic, "--format", "json"))
                self.wait_for(verify, count, "the first slow remote read")
                with paused(verify):
                    self.source.elect_preferred_leader(topic)
                self.wait_for_slow_reads(verify, count)
            self.assert_exits(verify, exit_code)
            (row,) = json.loads(verify.log().splitlines()[-1])["mirrors"][0]["partitions"]
            return row

    def test_verify_waits_for_the_records_of_a_correct_copy(self):
        topic = "correct"
        create_tiered(topic, 3)
        self.destination.create_topic(topic)
        for index in range(3):
            produce_segment(self.destination, topic, index)
        self.assertEqual(self.verify_with_slow_reads(topic, 0)["records"], 3 * SEGMENT_RECORDS)

    def test_verify_finds_that_remote_records_are_missing_from_a_copy(self):
        """Neither side returns a committed record at first, but only the copy really has none."""
        topic = "incomplete"
        create_tiered(topic, 3)
        self.destination.create_topic(topic)
        source_topics.produce_transaction(self.destination, topic, records(3 * SEGMENT_RECORDS - 1), commit=False)
        self.verify_with_slow_reads(topic, 3)


class MovingLeaders(ThreeBrokerTest):
    def test_records_are_copied_after_the_old_leader_has_left_the_isr(self):
        """A follower serves a Fetch without a leader epoch, so nothing tells such a client that the leader moved."""
        topic = "moved"
        # Replication from the coordinator goes on: a mirror whose commits fail would look up the leader anyway.
        coordinator = admin.coordinator(self.source, self.mirror_group)
        old_leader, new_leader = (node for node in self.source.nodes if node != coordinator)
        self.source.create_topic(topic, leaders=[old_leader], replication_factor=3)
        self.source.prefer_leader(topic, new_leader)
        produce(self.source, topic, records(100))
        with self.mirror(topic, "--session-timeout", "60s") as mirror:
            self.wait_copied(mirror, topic)
            self.source.elect_preferred_leader(topic)
            with self.source.without_followers(new_leader):
                produce(self.source, topic, records(1000, "later"))
                self.source.wait_for_isr(topic, [new_leader])
                self.wait_copied(mirror, topic)
                self.assert_same(topic)

    def check_offsets_follow_a_coordinator_move(self, topic):
        group = f"{topic}-readers"
        self.source.create_topic(topic)
        produce(self.source, topic, records(100))
        admin.commit(self.source, group, topic, {0: 40})
        self.assertEqual(admin.committed(self.destination, group, topic), {})
        three_brokers.prefer_leader(OFFSETS_TOPIC, admin.coordinator(three_brokers, group) % 3 + 1)
        with self.mirror(topic, "--groups", group) as mirror:
            self.wait_committed(mirror, group, topic, {0: 40})
            three_brokers.elect_preferred_leader(OFFSETS_TOPIC)
            admin.commit(self.source, group, topic, {0: 90})
            self.wait_committed(mirror, group, topic, {0: 90})
            self.assertEqual(mirror.terminate(), 0)

    def test_group_offsets_follow_when_the_source_coordinator_moves(self):
        self.check_offsets_follow_a_coordinator_move("outbound")

    def test_group_offsets_follow_when_the_destination_coordinator_moves(self):
        self.source, self.destination = one_broker, three_brokers
        self.check_offsets_follow_a_coordinator_move("inbound")


class RollingRestart(ThreeBrokerTest):
    TOPICS = ("transactional", "plain", "compacted", "tiered")  # in the order that LiveApplication takes them
    GROUPS = ("live-classic", "live-consumer")

    def start_application(self):
        directory = temporary_directory("application-")
        self.stop_file = directory / "stop"
        program = pathlib.Path(__file__).with_name("LiveApplication.java")
        java = jvm.command(VERSION, "-Xmx256m", classes=jvm.compile_class(VERSION, program))
        arguments = [",".join(self.source.bootstrap), self.stop_file, *self.TOPICS]
        self.application = Process([*java, program.stem, *arguments], directory / "log")
        self.addCleanup(self.application.kill)

    def wait_for_new_commits(self, mirror):
        """Waits until each group's offsets at the destination are past what the source holds now."""
        topic = "transactional"
        end = sum(offset or 0 for offset in end_offsets(self.source, topic).values())

        def have_advanced():
            self.assertIsNone(self.application.exit_code, self.application.log_tail())
            return all(sum(admin.committed(self.destination, group, topic).values()) > end for group in self.GROUPS)

        self.wait_for(mirror, have_advanced, "new commits of the live groups")

    def test_topics_and_live_groups_reach_a_new_destination(self):
        self.destination = self.enterContext(kafka.Cluster(VERSION))
        for topic in ("transactional", "plain"):
            self.source.create_topic(topic, 3, leaders=[1, 2, 3], replication_factor=3)
        source_topics.create_compacted(self.source, "compacted")
        create_tiered("tiered", 10)
        admin.commit(self.source, "idle", "tiered", {0: 500})
        self.start_application()

        with self.mirror(*self.TOPICS, "--groups", ".*") as mirror:
            self.wait_committed(mirror, "idle", "tiered", {0: 500})
            self.wait_for_new_commits(mirror)
            for node in self.source.nodes:
                self.source.stop(node)
                self.source.start(node)
                self.source.wait_fully_replicated()
                self.wait_for_new_commits(mirror)
            self.stop_file.touch()
            self.wait_for(mirror, lambda: self.application.exit_code is not None, "the application to finish")
            self.assertEqual(self.application.exit_code, 0, self.application.log_tail())

            self.wait_copied(mirror, *self.TOPICS)
            for group in self.GROUPS:
                for topic in self.TOPICS:
                    offsets = admin.committed(self.source, group, topic)
                    self.assertEqual(offsets.keys(), self.source.leaders(topic).keys())
                    self.wait_committed(mirror, group, topic, offsets)
            self.assert_same(*self.TOPICS)
            self.assertEqual(mirror.terminate(), 0)
