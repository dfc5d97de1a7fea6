"""Sources with ZooKeeper: an upgrade in place from Kafka 2.5 to 3.9, restarts, and a cleaned end of a compacted log."""

import time
import unittest

from tests.end_to_end import admin, kafka, programs, source_topics
from tests.end_to_end.merge import merge_service, merging
from tests.end_to_end.merge.commands import Merge
from tests.end_to_end.merge.merge_case import numbered, values, write
from tests.end_to_end.zookeeper_cluster import ZooKeeperCluster
from tests.support.process import Process, temporary_directory, wait_until

PROTOCOL = "inter.broker.protocol.version"
NO_ID = bytes(16)


class OldSource(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.hub = kafka.Cluster("4.4.0")
        cls.addClassCleanup(cls.hub.close)
        kafka.start_all([cls.hub])

    def start_source(self, version, extra):
        source = ZooKeeperCluster(version, extra)
        self.addCleanup(source.close)
        kafka.start_all([source])
        admin.coordinator(source, "any")
        return source

    def test_a_merge_and_its_group_go_on_while_the_source_is_upgraded(self):
        source = self.start_source("2.5.1", {PROTOCOL: "2.5"})
        for topic in ("orders", "nightly"):
            source.create_topic(topic, 3)
        write(source, "nightly", numbered("left out", 10))
        nightly = Merge(source, self.hub, "nightly", "--group", "nightly", "--start", "latest")
        nightly.once()
        write(source, "nightly", numbered("before", 40))
        nightly.once()

        service = merge_service.Service(
            self.hub, [merge_service.entry("eu", source, "orders", groups=["billing"])], "__mirror_state"
        )
        service.extra["state"] = {}
        self.enterContext(service)
        command = programs.load_command(source.address(), "orders", "gzip", 10**8, 3, 1, per_second=200)
        load = Process(command, temporary_directory("load-") / "log")
        self.addCleanup(load.kill)

        def expect_group_to_follow():
            before = merging.end_sum(source, "orders")
            service.wait_for(lambda: merging.end_sum(source, "orders") > before + 100, "new records")
            read = {partition: source.end_offset("orders", partition) for partition in range(3)}
            admin.commit(source, "billing", "orders", read)
            service.wait_for(lambda: admin.committed(self.hub, "billing", "orders") == read, "the group")

        expect_group_to_follow()
        for protocol in ("2.5", "3.9"):
            source.restart_as("3.9.2", {PROTOCOL: protocol})
            expect_group_to_follow()
            self.assertEqual(source.metadata("orders")["topic_id"] == NO_ID, protocol == "2.5")
        load.kill()
        service.wait_for(lambda: values(self.hub, "orders") == values(source, "orders"), "equal topics")
        for code in ("topic_deleted", "records_deleted", "group_not_followed"):
            self.assertNotIn(code, service.log())
        running = Merge(source, self.hub, "orders")
        running.wait_for_no_problems()
        running.verify()

        write(source, "nightly", numbered("after", 5))
        nightly.once()
        self.assertEqual(values(self.hub, "nightly")[0], numbered("before", 40) + numbered("after", 5))

    def test_a_merge_finishes_at_the_cleaned_end_of_a_compacted_log(self):
        for version in ("2.4.1", "2.8.2"):
            with self.subTest(version):
                source, topic = self.start_source(version, source_topics.FAST_CLEANER), f"cleaned-{version}"
                source.create_topic(topic, configs={"segment.ms": 60_000, "min.cleanable.dirty.ratio": 0})
                producer = {"producer_id": 5, "producer_epoch": 0, "base_sequence": 0}
                source_topics.produce(source, topic, source_topics.records(10), **producer)
                source_topics.produce(source, topic, [(None, b"the cleaner removes a record without a key")] * 5)
                # A broker rolls the segment before it finds that a batch is a duplicate, so the new one stays empty.
                source_topics.produce(
                    source, topic, source_topics.records(10), timestamp=int(time.time() * 1000), **producer
                )
                admin.alter_configs(source, topic, {"cleanup.policy": "compact"})
                wait_until(
                    lambda source=source, topic=topic: len(source.raw_batches(topic, 0)) == 1,
                    merging.TIMEOUT,
                    "the cleaner",
                )
                self.assertEqual(source.end_offset(topic, 0), 15)

                merge = Merge(source, self.hub, topic, "--group", topic)
                merge.once()
                self.assertEqual(merging.committed_sum(source, topic, topic), 15)
                self.assertEqual(merge.verdicts("records"), [(10,)])


if __name__ == "__main__":
    unittest.main()
