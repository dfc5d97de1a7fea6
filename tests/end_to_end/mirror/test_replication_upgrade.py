"""An instance of the last release and one of this release share a mirror."""

import contextlib
import re

from tests.end_to_end import kafka, released, source_topics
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

    def create_topics(self):
        """Their copies end with markers, have markers between records, start with padding, and have only padding."""
        transactional, compacted, trimmed, emptied = topics = "transactional", "compacted", "trimmed", "emptied"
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

    def test_an_old_and_a_new_instance_share_the_group(self):
        topics = self.create_topics()
        with self.mirror(*topics, "--once", program=self.released) as old:
            self.assert_exits(old, 0)

        def copy_more(mirror, label):
            self.append(topics, label)
            self.wait_copied(mirror, *topics)

        def wait_for_assignment(mirror):
            assigned = re.compile(r"partitions taken over.* partitions=[1-9]")
            self.wait_for(mirror, lambda: assigned.search(mirror.log()), "a share of the partitions")

        with self.assert_only_appends(topics), self.mirror(*topics, program=self.released) as old:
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
