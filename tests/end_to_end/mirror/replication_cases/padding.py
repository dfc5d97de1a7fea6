"""Consumers do not notice the padding and markers that bring a copy to the source's offsets."""

import re

from tests.end_to_end import admin, log_events
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import TIMEOUT, Case
from tests.end_to_end.versions import long_only
from tests.support import kafka_batch
from tests.support.process import wait_until

OFFSET_OUT_OF_RANGE = 1


class Cases(Case):
    def count_received_while_copying(self, *options):
        """Follows the copy as a consumer with auto.offset.reset=earliest does, and counts the records it receives."""
        end = logs.end_offset(self.source, self.topic)
        position = received = 0

        def poll():
            nonlocal position, received
            response = logs.fetch(self.destination, self.topic, position, wait_ms=1000)
            if response["error_code"] == OFFSET_OUT_OF_RANGE:
                position = self.destination.start_offset(self.topic, 0)
            for batch in kafka_batch.split(response["records"] or b""):
                received += 0 if batch.is_control else batch.count
                position = batch.last_offset + 1
            return position == end

        # The consumer always wins the race against the deletion of padding.
        self.destination.relay.on_request["DeleteRecords"] = lambda _: self.wait(
            lambda: position >= logs.end_offset(self.destination, self.topic), "the consumer to catch up"
        )
        self.mirror_to = self.destination.relayed
        mirror = self.start("--once", *options)
        wait_until(poll, TIMEOUT, "the consumer to reach the end")
        self.finish(mirror)
        return received

    def assert_waiting_group_receives_no_padding(self, start, topic_exists):
        self.create_source(start=start)
        if topic_exists:
            self.destination.create_topic(self.topic)
        admin.subscribe(self.destination, self.group, self.topic, [0] if topic_exists else [])
        self.assertEqual(self.count_received_while_copying("--accept", "topic_in_use"), 100)
        self.assert_copied()

    def test_a_waiting_group_receives_no_padding_up_to_5(self):
        self.assert_waiting_group_receives_no_padding(5, topic_exists=True)

    @long_only
    def test_a_waiting_group_receives_no_padding_up_to_300000(self):
        self.assert_waiting_group_receives_no_padding(300_000, topic_exists=True)

    @long_only
    def test_a_group_waiting_for_the_topic_to_exist_receives_no_padding(self):
        self.assert_waiting_group_receives_no_padding(300_000, topic_exists=False)

    @long_only
    def test_a_chain_of_mirrors_does_not_copy_padding(self):
        first, middle, last = clusters.shared("source", "destination", "older")
        self.create_source(start=10**7)
        middle.create_topic(self.topic)
        self.use(middle, last)
        second_hop = self.start()
        self.wait(lambda: log_events.TAKEN_OVER in second_hop.log(), "the second hop to start")
        self.wait_copied()
        self.use(first, middle)
        self.start("--accept", "topic_in_use")  # the topic exists so that the second hop sees the padding arrive
        self.use(first, last)
        self.wait_copied()
        self.assertEqual(second_hop.terminate(), 0)
        # The count shows copied padding even if following the log start has deleted it since.
        copied = re.search(rf" {log_events.ENDED} {log_events.RECORDS}(\d+)", second_hop.log())
        self.assertLessEqual(int(copied[1]), 100)
        self.assert_copied()

    def test_a_record_that_precedes_padding_survives_a_restart_and_a_failover(self):
        self.create_source(start=1_100_000)  # too far for markers, whatever groups the destination has

        def is_padding(exchange):
            return len(exchange.request) > 50_000  # topic records and reports are far smaller

        def write_first(exchange):
            if is_padding(exchange) and logs.end_offset(self.destination, self.topic) == 0:
                logs.produce(self.destination, self.topic, [(b"foreign", b"")])

        self.mirror_to = self.destination.relayed
        self.destination.relay.on_request["Produce"] = write_first
        # The response would tell the mirror that its padding has the wrong offset.
        with self.destination.relay.holding_responses("Produce", is_padding) as held:
            mirror = self.start()
            self.wait(lambda: held, "the first padding")
            mirror.kill()
        self.assertIn("another producer (no producer id) wrote offset 0", self.once(exit_code=1))
        failover = self._spawn("failover", "--yes", "--accept=source_responds")
        self.assertIn("would delete the record at offset 0", self.finish(failover, 1))
        self.assertEqual(logs.read(self.destination, self.topic)[0].key, b"foreign")

    def test_a_lookup_by_time_is_exact_after_padding(self):
        self.source.create_topic(self.topic, configs={"segment.bytes": 1 << 20})
        beginning = logs.now() - logs.HOUR
        logs.produce(self.source, self.topic, logs.numbered(10), timestamp=beginning)
        logs.delete_records(self.source, self.topic, 10)
        offsets = range(10, 5010, 500)
        for offset in offsets:
            logs.produce(self.source, self.topic, logs.numbered(500, value=bytes(500)), timestamp=beginning + offset)
        self.once()
        for cluster in (self.source, self.destination):
            self.assertGreater(len(cluster.segments(self.topic, 0)), 2)
            found = [logs.offset_for_time(cluster, self.topic, beginning + offset) for offset in offsets]
            self.assertEqual(found, list(offsets))

    def test_a_late_start_is_reached_in_an_existing_compacted_topic(self):
        configs = {"cleanup.policy": "compact,delete"}
        self.create_source(configs, start=5)
        self.destination.create_topic(self.topic, configs=configs)
        self.once()
        self.assert_copied()
        self.assertEqual(admin.configs(self.destination, self.topic)["cleanup.policy"], "compact,delete")

    def test_a_late_start_is_reached_with_a_small_max_message_bytes(self):
        self.create_source({"max.message.bytes": 100_000}, start=100_000)
        self.once()
        self.assert_copied()

    def test_dry_run_names_the_clients_that_deliver_markers(self):
        self.source.create_topic(self.topic, configs=logs.COMPACTED)
        logs.produce(self.source, self.topic, logs.numbered(1))
        logs.produce(self.source, self.topic, [(b"repeated", b"")] * 100_001, codec="gzip")
        logs.compact_until(self.source, self.topic, lambda records: records[1].offset > 100_000)
        self.assertIn("kafka-go", self.dry_run())

    def test_a_lookup_by_time_among_markers_is_never_late(self):
        self.source.create_topic(self.topic)
        timestamps = []
        for _ in range(10):
            with admin.transaction(self.source, self.topic) as transactional:
                timestamps.append(logs.now())
                logs.produce(self.source, self.topic, logs.numbered(9), timestamp=timestamps[-1], **transactional)
        self.once()
        self.assert_copied()
        for number, timestamp in enumerate(timestamps):
            self.assertLessEqual(logs.offset_for_time(self.destination, self.topic, timestamp), 10 * number)
