"""The mirror with ZooKeeper-based brokers: Kafka 2.8 and, with MIRRORPID_LONG=1, Kafka 2.4."""

import unittest

from tests.end_to_end import admin, copying, kafka, source_topics
from tests.end_to_end.mirror_runs import MirrorRunTest, end_offsets, paused
from tests.end_to_end.source_topics import produce, produce_transaction, records
from tests.end_to_end.versions import IS_LONG
from tests.end_to_end.zookeeper_cluster import ZooKeeperCluster

current = kafka.Cluster("4.4.0")


def setUpModule():
    unittest.enterModuleContext(current)


class OldSource:
    version = None
    destination = current

    @classmethod
    def setUpClass(cls):
        cls.source = cls.enterClassContext(ZooKeeperCluster(cls.version, source_topics.FAST_CLEANER))

    def named(self, name):
        """The sources share the destination, so their topics and groups need different names."""
        return f"{name}-{self.version}"

    def test_topics_and_groups_are_copied_and_a_restarted_mirror_continues(self):
        topics = [self.named(name) for name in ("mixed", "transactional", "compacted", "trimmed")]
        mixed, transactional, compacted, trimmed = topics
        group = self.named("readers")
        self.source.create_topic(mixed, 3)
        copying.write_all_kinds(self.source, mixed, 30)
        self.source.create_topic(transactional)
        for commit in (True, False):
            produce_transaction(self.source, transactional, records(10), commit)
        source_topics.create_compacted(self.source, compacted)
        self.source.create_topic(trimmed)
        produce(self.source, trimmed, records(100))
        source_topics.delete_records(self.source, trimmed, 35)
        admin.commit(self.source, group, trimmed, {0: 60})

        with self.mirror(*topics, "--groups", group) as mirror:
            self.wait_copied(mirror, *topics)
            self.wait_committed(mirror, group, trimmed, {0: 60})
            self.assertEqual(mirror.terminate(), 0)

        for topic in topics:
            produce(self.source, topic, records(10, "after the restart"))
        produce_transaction(self.source, transactional, records(10))
        admin.commit(self.source, group, trimmed, {0: 105})
        with self.mirror(*topics, "--groups", group, "--once") as mirror:
            self.assert_exits(mirror, 0)
            self.assertEqual(admin.committed(self.destination, group, trimmed), {0: 105})
            self.assertEqual(self.destination.start_offset(trimmed, 0), 35)
            self.assertEqual(admin.configs(self.destination, compacted)["cleanup.policy"], "compact")
            self.assert_same(*topics)

    def create(self, topic):
        self.source.create_topic(topic)
        produce(self.source, topic, records(10, "old"))

    def recreate(self, topic):
        """The new log has the same leader epoch and is longer, so a Fetch at the mirror's position succeeds."""
        self.source.delete_topic(topic)
        self.source.create_topic(topic)
        produce(self.source, topic, records(30, "new"))

    def test_a_recreated_topic_stops_its_partition(self):
        topic = self.named("replaced")
        self.create(topic)
        with self.mirror(topic) as mirror:
            self.wait_copied(mirror, topic)
            self.recreate(topic)
            self.wait_stopped(mirror, topic, 10)
        with self.running("verify", topic) as verify:
            self.assert_exits(verify, 3)


class FromKafka28(OldSource, MirrorRunTest):
    version = "2.8.2"

    def wait_for_fetches_to_expire(self, topic):
        """A Fetch that waits longer than the mirror's returns after it. The deletion would fail a waiting one."""
        partitions = [{"partition": 0, "fetch_offset": self.source.end_offset(topic, 0)}]
        request = {"max_wait_ms": 2000, "topics": [{"topic": topic, "partitions": partitions}]}
        admin.call(self.source, "Fetch", 11, request)

    def test_a_topic_recreated_between_two_fetches_stops_its_partition(self):
        """Kafka 2.8 has topic ids in Metadata but not in Fetch, so no Fetch fails."""
        topic = self.named("unseen")
        self.create(topic)
        with self.mirror(topic, "--session-timeout", "60s") as mirror:
            self.wait_copied(mirror, topic)
            with paused(mirror):
                self.wait_for_fetches_to_expire(topic)
                self.recreate(topic)
            self.wait_stopped(mirror, topic, 10)
        self.assertIn("[diverged]", copying.run("status", self.source, self.destination, topic)[1])


@unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
class FromKafka24(OldSource, MirrorRunTest):
    version = "2.4.1"

    def test_as_a_destination_it_gets_one_message_about_the_missing_api(self):
        self.source, self.destination = self.destination, self.source
        topic = "backwards"
        self.source.create_topic(topic, 3)
        produce(self.source, topic, records(10))
        with self.mirror(topic, "--once") as mirror:
            self.assert_exits(mirror, 1)
            self.assertEqual(mirror.log().count("DescribeProducers"), 1)
            self.assertFalse(any(end_offsets(self.destination, topic).values()))

    def test_a_replicated_topic_is_promoted_only_without_the_fence(self):
        self.source = self.enterContext(ZooKeeperCluster(self.version))
        self.source.add(2)  # the first broker stays the controller
        topic = "replicated"
        self.source.create_topic(topic, replication_factor=2)
        produce(self.source, topic, records(10))
        limit = admin.configs(self.source, topic)["max.message.bytes"]
        with self.mirror(topic, "--once") as mirror:
            self.assert_exits(mirror, 0)
        code, output = copying.run("promote", self.source, self.destination, topic, "--yes")
        self.assertEqual(code, 3, output)
        self.assertIn(f"[unpromotable] {topic}", output)
        code, output = copying.run("promote", self.source, self.destination, topic, "--yes", "--no-fence")
        self.assertEqual(code, 0, output)
        self.assertEqual(admin.configs(self.source, topic)["max.message.bytes"], limit)
