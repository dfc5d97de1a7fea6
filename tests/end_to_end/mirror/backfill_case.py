"""A history with many holes, and a destination with three replicas."""


from tests.end_to_end import copying, kafka
from tests.end_to_end.mirror import compacted_topics, histories
from tests.support.process import wait_until

TIMEOUT = 180
HOLES = 4000
FORCED = ("--yes", "--accept", "source_responds")  # the tests share their source, so it keeps running


class Backfill:
    controllers = 1

    @classmethod
    def setUpClass(cls):
        cls.source = kafka.Cluster("4.4.0")
        copies = {"default.replication.factor": 3, "min.insync.replicas": 2}
        cls.destination = kafka.Cluster(cls.version, nodes=3, extra=copies, controllers=cls.controllers)
        kafka.start_all([cls.source, cls.destination])
        cls.addClassCleanup(cls.source.close)
        cls.addClassCleanup(cls.destination.close)

    def create(self, topic, partitions=2):
        self.source.create_topic(topic, partitions)
        histories.write(self.source, topic, partitions, HOLES)

    def succeed(self, command, *arguments):
        code, output = copying.run(command, self.source, self.destination, *arguments)
        self.assertEqual(code, 0, output)
        return output

    def fail_over_incomplete(self, topic, finding):
        """The failover must promote the topic, and then fail for the records that it lacks."""
        code, output = copying.run("failover", self.source, self.destination, topic, *FORCED)
        self.assertEqual(code, 1, output)
        self.assertIn(f"[{finding}] {topic}:", output)
        self.assertEqual(compacted_topics.topic_record(self.destination, topic)["state"], "promoted")
        return output

    def replicas(self, topic):
        return {row["partition_index"]: row["replica_nodes"] for row in self.destination.metadata(topic)["partitions"]}

    def interrupt_backfill(self, topic):
        """Returns the assignment that the topic was created with. The rate keeps the backfill from finishing."""
        self.create(topic)
        mirror = copying.Mirror(self.source, self.destination, topic, "--rate", "100KiB", "--session-timeout", "6s")
        self.addCleanup(mirror.kill)
        wait_until(lambda: histories.in_sync_counts(self.destination, topic) == [1, 1], TIMEOUT, "single replicas")
        wait_until(lambda: self.destination.end_offset(topic, 0), TIMEOUT, "the first records")
        mirror.kill()
        record = compacted_topics.topic_record(self.destination, topic)
        self.assertEqual(record["state"], "backfilling")
        return {row["partition"]: row["brokers"] for row in record["replicas"]["assignment"]}
