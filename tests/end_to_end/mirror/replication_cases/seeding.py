"""The first copy of a compacted topic fills its holes with padding, which the destination's cleaner removes."""

import contextlib
import json

from tests.end_to_end import admin, log_events
from tests.end_to_end.mirror import compacted_topics
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.versions import long_only

ALWAYS = ("--seeding", "always")


class Cases(Case):
    def recorded_state(self):
        return compacted_topics.topic_record(self.destination, self.topic).get("state")

    def sleeping_cleaner(self):
        return admin.broker_config(self.destination, "log.cleaner.backoff.ms", logs.HOUR)

    def assert_seeded(self, *topics):
        for topic in topics:
            compacted_topics.assert_seeded(self, self.source, self.destination, topic)
        self.assertIn("the same", self.verify().splitlines())

    def assert_uses_markers(self):
        self.assertFalse(compacted_topics.topic_record(self.destination, self.topic).get("seed_ends"))
        batches = self.destination.raw_batches(self.topic, 0)
        self.assertGreater(sum(batch.is_control for batch in batches), 1)
        records = logs.read(self.destination, self.topic)
        self.assertEqual(records, logs.read(self.source, self.topic)[: len(records)])

    def seed_with_and_without_compression(self):
        topics = {f"{self.topic}-{codec}": codec for codec in ("none", "gzip")}
        for topic, codec in topics.items():
            compacted_topics.create(self.source, topic, codec)
        self.assertIn("would be seeded", self.dry_run(*ALWAYS))
        self.assertIn("all is copied", self.once(*ALWAYS))
        self.assert_seeded(*topics)

    def test_a_seeded_copy_has_the_records_and_settings_of_its_source(self):
        self.seed_with_and_without_compression()

    @long_only
    def test_each_of_three_replicas_is_clean_when_seeding_ends(self):
        self.use(self.source, *clusters.shared("replicated"))
        self.seed_with_and_without_compression()

    @long_only
    def test_the_marker_that_rolls_the_segment_waits_for_an_offline_replica(self):
        self.use(self.source, *clusters.shared("replicated"))
        compacted_topics.create(self.source, self.topic)
        self.destination.create_topic(self.topic, compacted_topics.PARTITIONS, replication_factor=3)
        self.destination.stop(3)
        self.addCleanup(self.destination.start, 3)
        mirror = self.start(*ALWAYS)
        self.wait_warning(mirror, self.topic, "broker 3")
        record = compacted_topics.topic_record(self.destination, self.topic)
        self.assertEqual(mirror.terminate(), 0)
        # As if the broker had failed just after the writing phase.
        rolling = json.dumps(record | {"state": "rolling"}).encode()
        logs.produce(self.destination, "__mirrorpid_topics", [(self.topic.encode(), rolling)])
        self.wait_warning(self.start(), self.topic, "broker 3")
        self.assertEqual(self.destination.end_offset(self.topic, 0), record["seed_ends"][0])

    def kill_at_response(self, api, state, min_end_offset=0):
        """Runs a mirror until the broker has executed such a request in this state of the topic record."""

        def is_due(_):
            end_offset = logs.end_offset(self.destination, self.topic) or 0
            return self.recorded_state() == state and end_offset >= min_end_offset

        with self.destination.relay.holding_responses(api, is_due) as held:
            mirror = self.start(*ALWAYS)
            self.wait(lambda: held, f"{api} in the state {state}")
            mirror.kill()
        self.assertEqual(self.recorded_state(), state)
        self.mirror_group += "-next"  # so that the next run does not wait for the session timeout

    def test_seeding_resumes_after_a_kill_in_each_phase(self):
        compacted_topics.create(self.source, self.topic)
        self.mirror_to = self.destination.relayed
        # The first Produce of a state stores the topic record, before the settings of that state are applied.
        with self.sleeping_cleaner():
            self.kill_at_response("Produce", "seeding")
            self.kill_at_response("Produce", "seeding", min_end_offset=1)
            self.kill_at_response("Produce", "rolling")
            self.kill_at_response("IncrementalAlterConfigs", "rolling")
            self.kill_at_response("WriteTxnMarkers", "rolling")
            self.kill_at_response("Produce", "cleaning")
            self.kill_at_response("IncrementalAlterConfigs", "cleaning")
        self.kill_at_response("Produce", "mirroring")
        self.assertFalse(compacted_topics.has_final_settings(self.destination, self.topic))
        self.once()
        self.assert_seeded(self.topic)

    @contextlib.contextmanager
    def stuck_in_cleaning(self):
        """Yields a service that has written every offset while the cleaner sleeps. Seeding ends after the block."""
        compacted_topics.create(self.source, self.topic)
        with self.sleeping_cleaner():
            service = self.serve(seeding="always")
            ends = end_offsets(self.source, self.topic)
            self.wait(lambda: end_offsets(self.destination, self.topic) == ends, "all offsets to be written")
            yield service
        self.wait(lambda: self.metric("lag_offsets") == self.metric("problem") == 0, "a lag of 0 and no problem")
        self.assert_seeded(self.topic)

    def test_a_copy_with_padding_is_never_caught_up(self):
        with self.stuck_in_cleaning():
            partitions = range(compacted_topics.PARTITIONS)
            records = sum(len(logs.read(self.source, self.topic, partition)) for partition in partitions)
            self.wait(lambda: self.metric("records_total") >= records, "the metrics to count all records")
            stored = sum(batch.count for batch in self.destination.raw_batches(self.topic, 0))
            self.assertEqual(stored, logs.end_offset(self.source, self.topic), "records with padding")
            self.assertGreaterEqual(self.metric("partitions", state="seeding"), len(compacted_topics.WITH_HOLES))
            self.assertNotEqual(self.metric("lag_offsets"), 0)
            status = self.status()
            self.assertTrue(status["lag_offsets"] > 0 or not status["lag_known"], status)

    @long_only
    def test_segments_roll_by_size_while_a_topic_is_seeded(self):
        hours = 50
        self.source.create_topic(self.topic, configs=logs.COMPACTED)
        for hour in range(hours):
            records = [(b"repeated", b""), (b"kept-%d" % hour, b"")]
            logs.produce(self.source, self.topic, records, timestamp=logs.now() - (hours - hour) * 2 * logs.HOUR)
        logs.compact_until(self.source, self.topic, lambda records: records[hours - 2].offset == 2 * hours - 3)
        admin.alter_configs(self.source, self.topic, {"segment.ms": logs.HOUR})
        with self.sleeping_cleaner():  # it would merge the segments
            mirror = self.start("--once", *ALWAYS)
            self.wait(lambda: f"{log_events.PHASE}cleaning" in mirror.log(), "all offsets to be written")
            self.assertLessEqual(len(self.destination.segments(self.topic, 0)), 3)
        self.finish(mirror)
        self.assertEqual(admin.configs(self.destination, self.topic)["segment.ms"], str(logs.HOUR))
        self.verify()

    @long_only
    def test_a_stuck_cleaner_is_reported_as_a_problem(self):
        with self.stuck_in_cleaning() as service:
            self.wait_warning(service, self.topic, "broker 1")
            self.wait(lambda: "broker 1" in self.status()["problem"], "the problem in the status")
            self.assertEqual(self.metric("problem"), 1)

    def copy_with_markers(self, *arguments):
        compacted_topics.create(self.source, self.topic)
        log = self.once(*arguments)
        self.assert_uses_markers()
        compacted_topics.assert_equal_on_disk(self, self.source, self.destination, self.topic)
        return log

    @long_only
    def test_a_destination_without_a_cleaner_gets_markers_and_a_warning(self):
        self.use(self.source, *clusters.shared("limited"))
        self.assert_warning(self.copy_with_markers(*ALWAYS), self.topic, "broker 1")

    def test_a_topic_with_few_holes_gets_markers_by_default(self):
        self.copy_with_markers()

    def create_source_with_many_holes(self):
        """Markers for its 10,000 runs of holes are estimated to take over a minute."""
        self.source.create_topic(self.topic, configs=logs.COMPACTED)
        batches = [sorted(logs.numbered(1000, str(number)) * 2) for number in range(10)]
        compacted_topics.compact(self.source, self.topic, [0], batches)
        admin.alter_configs(self.source, self.topic, compacted_topics.SETTINGS)

    def begin_with_markers(self, *arguments):
        self.create_source_with_many_holes()
        mirror = self.start(*arguments)
        self.wait(lambda: (logs.end_offset(self.destination, self.topic) or 0) > 20, "the first offsets")
        self.assertEqual(mirror.terminate(), 0)
        self.assert_uses_markers()
        return mirror.log()

    @long_only
    def test_a_topic_with_many_holes_is_seeded_by_default(self):
        self.create_source_with_many_holes()
        self.assertIn(log_events.FIRST_COPY_DONE, self.once())
        self.assert_copied()

    def test_a_subscribed_group_gets_markers_and_a_warning(self):
        admin.subscribe(self.destination, self.group, self.topic, [])
        self.assert_warning(self.begin_with_markers(), self.topic, "not seeded", "subscribed")

    def test_seeding_never_uses_markers(self):
        self.begin_with_markers("--seeding", "never")
