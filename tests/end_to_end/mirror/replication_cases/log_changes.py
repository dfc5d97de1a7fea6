"""A log changes under the mirror, or while no mirror runs."""

from tests.end_to_end import admin
from tests.end_to_end.mirror.replication_cases import logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.versions import long_only


class Cases(Case):
    def test_foreign_writes_stop_an_idle_copy(self):
        self.create_source()
        mirror = self.start()
        self.wait_copied()
        logs.produce(self.destination, self.topic, logs.numbered(50, "foreign"))
        self.wait_warning(mirror, f"stopped {self.topic}-0: ", "another producer")
        self.assertEqual(mirror.terminate(), 1)

    def test_a_compacted_source_recreated_during_an_outage_stops_the_copy(self):
        self.create_source(logs.COMPACTED)
        self.once()
        logs.produce(self.source, self.topic, logs.numbered(1, "last"))  # a batch of its own in the copy
        self.once()
        original = logs.read(self.source, self.topic)
        self.source.delete_topic(self.topic)
        self.source.create_topic(self.topic, configs=logs.COMPACTED)
        # The new log gets a hole where the copy ends, so comparing the last batch proves nothing.
        logs.produce(self.source, self.topic, logs.numbered(90, "new"))
        logs.produce(self.source, self.topic, [(b"repeated", b"value")] * 100)
        logs.compact_until(self.source, self.topic, lambda records: records[90].offset > 100)
        self.assert_warning(self.once(exit_code=1), f"stopped {self.topic}-0: ", "recreated")
        self.assert_copied(original)

    def test_expired_records_are_counted_when_the_copy_has_expired_too(self):
        self.create_source()
        self.once()
        logs.produce(self.source, self.topic, logs.numbered(500))
        logs.produce(self.source, self.topic, logs.numbered(10))
        logs.delete_records(self.source, self.topic, 600)
        logs.delete_records(self.destination, self.topic, 100)
        service = self.serve()
        self.wait_copied()
        self.wait_warning(service, "the source deleted records before they were copied", "offsets=500")
        self.assertEqual(self.wait(lambda: self.metric("expired_offsets_total"), "the counter"), 500)
        self.assert_copied()

    def test_tombstones_cleaned_during_an_outage_cause_a_warning_and_a_difference(self):
        self.create_source({**logs.COMPACTED, "delete.retention.ms": 1000})
        self.once()
        logs.produce(self.source, self.topic, logs.numbered(50, value=None))
        logs.compact_until(self.source, self.topic, lambda records: all(one.value is not None for one in records))
        mirror = self.start()
        self.wait_copied()
        self.wait_warning(mirror, self.topic, "delete.retention.ms")
        self.verify(exit_code=3)

    def test_follow_log_start_off_keeps_what_the_source_deleted(self):
        self.create_source(logs.KEPT_FOREVER)
        original = logs.read(self.source, self.topic)
        self.once()
        logs.delete_records(self.source, self.topic, 90)
        self.once("--follow-log-start", "off")
        self.assert_copied(original)
        self.once("--follow-log-start", "on")
        self.assert_copied(original[90:])

    def test_follow_log_start_off_is_remembered_by_a_run_without_the_flag(self):
        self.create_source(logs.KEPT_FOREVER)
        original = logs.read(self.source, self.topic)
        self.once("--follow-log-start", "off")
        logs.delete_records(self.source, self.topic, 90)
        self.once()
        self.assert_copied(original)

    def delete_a_mirrored_source_topic(self):
        """Returns the mirror, which has a second topic."""
        self.create_source()
        self.source.create_topic(f"{self.topic}-kept")
        mirror = self.start()
        self.wait(lambda: admin.committed(self.source, self.mirror_group, self.topic) == {0: 100}, "the commit")
        self.source.delete_topic(self.topic)
        return mirror

    def test_sigterm_ends_the_mirror_after_a_source_topic_was_deleted(self):
        self.assertEqual(self.delete_a_mirrored_source_topic().terminate(), 0)
        self.assertEqual(len(logs.read(self.destination, self.topic)), 100)

    @long_only
    def test_sigterm_ends_the_mirror_after_it_has_dropped_a_deleted_source_topic(self):
        mirror = self.delete_a_mirrored_source_topic()
        self.wait_warning(mirror, self.topic, "no longer mirrored")
        self.assertEqual(mirror.terminate(), 0)
        self.assertEqual(len(logs.read(self.destination, self.topic)), 100)
