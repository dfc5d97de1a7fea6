"""Ordinary operations on a cluster do not stop the copy."""

import json

from tests.end_to_end import admin, kafka
from tests.end_to_end.mirror.replication_cases import logs
from tests.end_to_end.mirror.replication_cases.case import TIMEOUT, Case
from tests.end_to_end.mirror.replication_cases.topic_records import RECORDS_TOPIC
from tests.end_to_end.versions import long_only
from tests.support import kafka_batch
from tests.support.process import wait_until


class TwoDiskCluster(kafka.Cluster):
    def disks(self):
        return [self._data_path(1) / name for name in ("first", "second")]

    def _properties(self, node):
        return super()._properties(node) | {"log.dirs": ",".join(map(str, self.disks()))}

    def move_to_the_other_disk(self, *topics):
        """Moves partition 0 of each topic, with AlterReplicaLogDirs."""
        targets = {topic: disk for topic in topics for disk in self.disks() if not (disk / f"{topic}-0").exists()}
        rows = [
            {"topic": topic, "partition": 0, "replicas": [1], "log_dirs": [str(disk)]}
            for topic, disk in targets.items()
        ]
        plan = self.directory / "reassignment.json"
        plan.write_text(json.dumps({"version": 1, "partitions": rows}))
        options = ["--bootstrap-server", self.bootstrap[0], "--execute", "--reassignment-json-file", plan]
        self.tool("ReassignPartitionsCommand", *options)
        wait_until(lambda: all((disk / f"{topic}-0").exists() for topic, disk in targets.items()), TIMEOUT, "the move")


class Cases(Case):
    @long_only
    def test_a_topic_with_two_leading_underscores_is_copied_if_it_is_named_and_listed_otherwise(self):
        name, pattern = f"__{self.topic}", f".*{self.topic}"
        self.create_source()
        self.source.create_topic(name)
        logs.produce(self.source, name, logs.numbered(10))
        for output in (self.dry_run(pattern), self.once(pattern), self.finish(self._spawn("status", pattern))):
            self.assertIn(name, output)
        self.assertFalse(self.destination.leaders(name))
        self.once(name)
        self.assertEqual(logs.read(self.destination, name), logs.read(self.source, name))
        self.assertIn(name, self.verify(name))

    def test_a_record_without_a_key_is_copied_right_after_its_topic_has_stopped_being_compacted(self):
        self.create_source({"cleanup.policy": "compact"})
        mirror = self.start()
        self.wait_copied()
        admin.alter_configs(self.source, self.topic, {"cleanup.policy": "delete"})
        batch = kafka_batch.build([(None, b"value")], timestamp=logs.now())
        data = [{"name": self.topic, "partition_data": [{"index": 0, "records": batch}]}]

        def is_accepted():
            """A broker reports a new setting before its log has it, and until then refuses the record."""
            with self.source.connect() as connection:
                (topic,) = connection.call("Produce", 9, {"topic_data": data})["responses"]
            return topic["partition_responses"][0]["error_code"] == 0

        wait_until(is_accepted, TIMEOUT, "the source to accept a record without a key")
        self.wait_copied()
        self.assert_copied()
        self.assertEqual(mirror.terminate(), 0)

    def test_a_copy_that_the_sources_log_start_has_passed_is_emptied_and_padded(self):
        start = 200_000
        self.create_source()
        self.once()
        logs.advance_start(self.source, self.topic, start)
        deletions = []
        self.destination.relay.on_request["DeleteRecords"] = lambda _: deletions.append(
            logs.end_offset(self.destination, self.topic)
        )
        self.mirror_to = self.destination.relayed
        self.assert_warning(self.once(), "the source deleted records before they were copied")
        self.assertEqual(deletions[0], 100, "the copy's end when its records were deleted")
        self.assertLess(sum(one.api == "WriteTxnMarkers" for one in self.destination.relay.exchanges), 10)
        self.assertEqual(self.destination.start_offset(self.topic, 0), start)
        self.assert_copied()

    @long_only
    def test_a_copy_that_has_moved_to_another_disk_is_continued_and_failed_over(self):
        """After a restart and a move, OffsetForLeaderEpoch returns -1 until the next write (KAFKA-15608)."""
        self.use(self.source, self.enterContext(TwoDiskCluster(self.destination.version)))
        self.create_source()
        self.once()
        self.restart_and_move()
        logs.produce(self.source, self.topic, logs.numbered(10))
        self.once()
        self.restart_and_move()
        self.finish(self._spawn("failover", "--yes", "--accept=source_responds"))
        self.assert_copied()

    def restart_and_move(self):
        self.destination.stop(1)
        self.destination.start(1)
        self.destination.move_to_the_other_disk(self.topic, RECORDS_TOPIC)
