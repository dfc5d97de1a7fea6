"""Only the source's log start deletes from a copy."""

from tests.end_to_end import admin
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.versions import long_only

NO_TIMESTAMP = -1


class Cases(Case):
    def retention(self):
        configs = admin.configs(self.destination, self.topic)
        return int(configs["retention.ms"]), int(configs["retention.bytes"])

    def test_a_deletion_within_the_retention_is_followed_logged_and_counted(self):
        self.create_source()
        service = self.serve()
        self.wait_copied()
        logs.delete_records(self.source, self.topic, 90)
        self.assertEqual(self.wait(lambda: self.metric("deleted_within_retention_offsets_total"), "the counter"), 90)
        self.wait(lambda: "deleted records within their retention" in service.log(), "the log line")
        self.assertRegex(service.log(), f"within their retention.* partition={self.topic}-0 from=0 to=90")
        self.assertEqual(self.destination.start_offset(self.topic, 0), 90)
        self.assert_copied()

    @long_only
    def test_records_without_a_timestamp_behind_padding_survive_also_the_promotion(self):
        self.use(*clusters.shared("older", "destination"))
        self.create_source(start=100, timestamp=NO_TIMESTAMP)
        self.once()
        logs.wait_for_retention(self.destination)
        self.assert_copied()
        self.assertIn("unrestored", self.promotion_codes())
        self.assertEqual(admin.configs(self.destination, self.topic)["retention.ms"], "-1")
        logs.wait_for_retention(self.destination)
        self.assertEqual(len(logs.read(self.destination, self.topic)), 100)
        self.assert_copied()

    def test_records_deleted_from_a_copy_are_not_put_down_to_its_retention(self):
        self.create_source({"retention.ms": logs.MONTH, "retention.bytes": 10**9})
        self.once("--follow-log-start", "off")
        self.assertEqual(self.retention(), (logs.MONTH, 10**9))
        logs.delete_records(self.destination, self.topic, 90)
        self.assertIn('"records_deleted"', self.finish(self._spawn("status", "--format", "json"), 3))
        self.assertIn("lost records", self.finish(self._spawn("promote", "--yes"), 3))
        self.verify(exit_code=3)

    @long_only
    def test_a_late_start_leaves_the_history_at_the_source_also_after_reverse(self):
        self.create_source()
        history = logs.read(self.source, self.topic)
        self.once("--start", "latest")
        self.assertEqual(self.destination.start_offset(self.topic, 0), 100)
        self.verify()
        self.assertIn("late_start", self.promotion_codes())
        self.use(self.destination, self.source)
        self.finish(self._spawn("reverse", "--yes"))
        self.once("--follow-log-start", "on")
        self.assertEqual(logs.read(self.destination, self.topic), history)

    def test_log_start_delay_leaves_time_to_fail_over_after_a_deletion(self):
        self.create_source({"retention.ms": logs.MONTH, "retention.bytes": 10**9})
        original = logs.read(self.source, self.topic)
        self.once("--log-start-delay", "1h")
        self.assertEqual(self.retention(), (-1, -1))
        logs.delete_records(self.source, self.topic, 100)
        self.once()  # without the flag, the topic record has the delay
        self.finish(self._spawn("failover", "--yes", "--accept=source_responds"))
        self.assertEqual(self.retention(), (logs.MONTH, 10**9))
        self.assert_copied(original)

    @long_only
    def test_a_deletion_is_followed_after_log_start_delay(self):
        self.create_source()
        self.start("--log-start-delay", "1s")
        self.wait_copied()
        logs.delete_records(self.source, self.topic, 90)
        self.wait(lambda: self.destination.start_offset(self.topic, 0) == 90, "the copy to start at 90")
        self.assert_copied()
