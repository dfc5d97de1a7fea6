"""A copy that the released mirror has begun continues after an upgrade."""

import contextlib
import re

from tests.end_to_end import admin, copying, kafka, released, source_topics, topic_reader
from tests.end_to_end.mirror_runs import MirrorRunTest
from tests.end_to_end.source_topics import produce, produce_transaction, records

LOG_START = 1000


class Upgrade(MirrorRunTest):
    @classmethod
    def setUpClass(cls):
        cls.released = released.program()
        cls.source = kafka.Cluster("4.4.0", extra=source_topics.FAST_CLEANER)
        cls.destination = kafka.Cluster("4.4.0", extra={"log.cleaner.backoff.ms": 3_600_000})  # tests compare its bytes
        kafka.start_all([cls.source, cls.destination])
        cls.addClassCleanup(cls.source.close)
        cls.addClassCleanup(cls.destination.close)

    def create_topics(self, prefix):
        """Their copies end with markers, have markers between records, start with padding, and have only padding."""
        topics = [f"{prefix}-{kind}" for kind in ("transactional", "compacted", "trimmed", "emptied")]
        transactional, compacted, trimmed, emptied = topics
        self.source.create_topic(transactional)
        self.append([transactional], "first")
        source_topics.create_compacted(self.source, compacted)
        for topic, remaining in ((trimmed, 100), (emptied, 0)):
            self.source.create_topic(topic)
            produce(self.source, topic, records(LOG_START + remaining))
            source_topics.delete_records(self.source, topic, LOG_START)
        return topics

    def append(self, topics, label):
        for topic in topics:
            for commit in (True, False):
                produce_transaction(self.source, topic, records(10, label), commit)

    def copy_with_release(self, *topics, program=None):
        with self.mirror(*topics, "--once", program=program or self.released) as mirror:
            self.assert_exits(mirror, 0)

    @contextlib.contextmanager
    def assert_only_appends(self, topics):
        """The copies keep their topic ids, and the bytes of all batches from their log starts on."""

        def snapshot(topic):
            start = self.destination.start_offset(topic, 0)
            batches = [batch for batch in self.destination.raw_batches(topic, 0) if batch.last_offset >= start]
            return [self.destination.metadata(topic)["topic_id"], start, *(batch.data for batch in batches)]

        snapshots = {topic: snapshot(topic) for topic in topics}
        yield
        for topic, before in snapshots.items():
            self.assertEqual(snapshot(topic)[: len(before)], before, topic)

    def recorded_topics(self):
        partitions = topic_reader.read_batches(self.destination, "__mirrorpid_topics").values()
        return {record.key.decode() for batches in partitions for batch in batches for record in batch.read_records()}

    def test_a_copy_continues_without_recopying_and_is_adopted(self):
        topics = self.create_topics("continued")
        self.copy_with_release(*topics)
        self.append(topics, "after the upgrade")
        with self.assert_only_appends(topics), self.mirror(*topics, "--once") as mirror:
            self.assert_exits(mirror, 0)
            self.assert_same(*topics)
            self.assertLessEqual(set(topics), self.recorded_topics())

    def test_an_adopted_copy_follows_the_log_start_only_on_request(self):
        adopted, fresh = topics = ("adopted", "fresh")
        for topic in topics:
            self.source.create_topic(topic)
            produce(self.source, topic, records(100))
        self.copy_with_release(adopted)
        source_topics.delete_records(self.source, adopted, 90)

        def wait_for_log_start(mirror, topic, offset):
            self.wait_for(mirror, lambda: self.destination.start_offset(topic, 0) == offset, f"the start of {topic}")

        # The second run finds a topic record, which must still say that the copy was adopted.
        for run, offset in enumerate((50, 90)):
            produce(self.source, adopted, records(10))
            with self.mirror(*topics) as mirror:
                self.wait_copied(mirror, *topics)
                source_topics.delete_records(self.source, fresh, offset)
                wait_for_log_start(mirror, fresh, offset)  # proves that the mirror has compared the log starts
                self.assertEqual(mirror.terminate(), 0)
                self.assertEqual(self.destination.start_offset(adopted, 0), 0)
                if run == 0:
                    self.assertRegex(mirror.log(), "warn.*follow_log_start")
        with self.mirror(adopted, "--follow-log-start", "on") as mirror:
            wait_for_log_start(mirror, adopted, 90)

    def test_an_old_and_a_new_instance_share_the_group(self):
        self.share_the_group("shared", self.released)

    def test_an_instance_of_0_5_and_a_new_one_share_the_group(self):
        self.share_the_group("shared-0-5", released.program(released.V0_5))

    def test_an_instance_of_0_6_and_a_new_one_share_the_group(self):
        self.share_the_group("shared-0-6", released.program(released.V0_6))

    def test_an_instance_of_0_7_and_a_new_one_share_the_group(self):
        self.share_the_group("shared-0-7", released.program(released.V0_7))

    def test_an_instance_of_0_8_and_a_new_one_share_the_group(self):
        self.share_the_group("shared-0-8", released.program(released.V0_8))

    def test_an_instance_of_0_9_and_a_new_one_share_the_group(self):
        self.share_the_group("shared-0-9", released.program(released.V0_9))

    def test_a_standby_of_0_6_is_ready_without_the_topic_list_and_with_it(self):
        program, topics = released.program(released.V0_6), ("listed-in", "listed-out")
        arguments = (*topics, "--groups", "listed")
        for topic in topics:
            self.source.create_topic(topic)

        def assert_ready(mirror, offset):
            self.append(topics, f"before {offset}")
            admin.commit(self.source, "listed", topics[0], {0: offset})
            self.wait_committed(mirror, "listed", topics[0], {0: offset})
            for one in (None, program):
                with self.running("status", *arguments, program=one) as status:
                    self.assert_exits(status, 0)

        def misses_list(option):
            code, output = copying.run("failover", self.source, self.destination, *topics, option, "--format", "json")
            self.assertEqual(code, 0, output)
            return "topic list lacks it" in output

        with self.mirror(*arguments, program=program) as old:
            assert_ready(old, 10)
            self.assertTrue(misses_list("--dry-run"))
            with self.mirror(*arguments) as new:
                self.wait_for(new, lambda: not misses_list("--dry-run"), "the topic list")
                self.wait_for(new, lambda: "partitions taken over" in new.log(), "a share of the partitions")
                assert_ready(new, 20)
                self.assertEqual(new.terminate(), 0)
            assert_ready(old, 30)
            self.assertFalse(misses_list("--yes"))

    def share_the_group(self, prefix, program):
        topics = self.create_topics(prefix)
        self.copy_with_release(*topics, program=program)

        def copy_more(mirror, label):
            self.append(topics, label)
            self.wait_copied(mirror, *topics)

        def wait_for_assignment(mirror):
            assigned = re.compile(r"partitions taken over.* partitions=[1-9]")
            self.wait_for(mirror, lambda: assigned.search(mirror.log()), "a share of the partitions")

        with self.assert_only_appends(topics), self.mirror(*topics, program=program) as old:
            copy_more(old, "old alone")
            with self.mirror(*topics) as new:
                self.append(topics, "during the rebalance")
                wait_for_assignment(new)
                copy_more(new, "both")
                self.assertEqual(new.terminate(), 0)
                copy_more(old, "rolled back")
            with self.mirror(*topics) as new:
                wait_for_assignment(new)
                self.assertEqual(old.terminate(), 0)
                copy_more(new, "new alone")
                self.assert_same(*topics)
