"""Neither the copy's settings nor an unusual batch destroys or blocks records."""

import gzip

from tests.end_to_end import admin
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.versions import long_only
from tests.support import kafka_batch

DYNAMIC_TOPIC_CONFIG = 1


class Cases(Case):
    def test_existing_topics_are_configured_before_the_first_write(self):
        topics = [f"{self.topic}-{number}" for number in range(40)]
        logs.create_topics(self.source, topics, configs=logs.KEPT_FOREVER)
        logs.create_topics(self.destination, topics)
        for topic in topics:
            logs.produce(self.source, topic, logs.numbered(1), timestamp=logs.now() - logs.MONTH)
        self.once()
        logs.wait_for_retention(self.destination)
        self.assertEqual(sum(len(logs.read(self.destination, topic)) for topic in topics), 40, "records in the copies")

    @long_only
    def test_markers_do_not_push_records_out_by_retention_bytes(self):
        self.source.create_topic(self.topic, configs={"retention.bytes": 2 << 20, "segment.bytes": 1 << 20})
        logs.produce(self.source, self.topic, logs.numbered(1000))
        with admin.transaction(self.source, self.topic, commits=False) as transactional:
            logs.produce(self.source, self.topic, [(b"aborted", b"")] * 60_000, codec="gzip", **transactional)
        logs.produce(self.source, self.topic, logs.numbered(1))
        self.once()
        logs.wait_for_retention(self.destination)
        self.assert_copied([record for record in logs.read(self.source, self.topic) if record.key != b"aborted"])
        self.assertEqual(admin.configs(self.destination, self.topic)["retention.bytes"], "-1")
        self.assertIn("unrestored", self.promotion_codes())
        logs.wait_for_retention(self.destination)
        self.assertEqual(len(logs.read(self.destination, self.topic)), 1001)
        self.assertGreater(int(admin.configs(self.destination, self.topic)["retention.bytes"]), 2 << 20)

    def assert_copied_with_a_warning_about(self, key):
        plan = self.dry_run()
        self.assert_warning(self.once(), key)
        self.assert_copied()
        self.assertIn(key, plan)
        self.assertEqual(admin.configs(self.destination, self.topic)["retention.ms"], "-1")

    def test_segment_bytes_below_the_destinations_minimum_is_clamped(self):
        self.use(*clusters.shared("older", "destination"))
        self.create_source({**logs.KEPT_FOREVER, "segment.bytes": 1_000_000})
        self.assert_copied_with_a_warning_about("segment.bytes")
        self.assertEqual(admin.configs(self.destination, self.topic)["segment.bytes"], str(1 << 20))

    def test_a_config_that_the_destination_does_not_know_is_dropped(self):
        def add_vendor_config(exchange):
            body = exchange.response_body()
            for result in body["results"]:
                result["configs"].append({"name": "vendor.mode", "value": "on", "config_source": DYNAMIC_TOPIC_CONFIG})
            exchange.replace_response(body)

        self.create_source(logs.KEPT_FOREVER)
        self.source.relay.on_response["DescribeConfigs"] = add_vendor_config
        self.mirror_from = self.source.relayed
        self.assert_copied_with_a_warning_about("vendor.mode")

    def restart_after(self, batch):
        """Makes `batch` the last one of the copy, which a restarted mirror compares. Returns that mirror."""
        self.source.create_topic(self.topic)
        logs.append(self.source, self.topic, batch)
        (stored,) = self.source.raw_batches(self.topic, 0)
        self.assertEqual(stored.records, batch[kafka_batch.HEADER_SIZE :], "the broker recompressed the batch")
        self.once()
        logs.produce(self.source, self.topic, logs.numbered(1))
        service = self.serve()
        self.wait_copied()
        self.assert_copied()
        self.verify()
        return service

    def test_a_restart_reads_a_batch_of_two_gzip_members(self):
        batch = kafka_batch.build(logs.numbered(100), codec="gzip", timestamp=logs.now())
        records = gzip.decompress(batch[kafka_batch.HEADER_SIZE :])
        self.restart_after(kafka_batch.with_payload(batch, gzip.compress(records[:999]) + gzip.compress(records[999:])))

    def test_a_restart_reads_a_batch_that_unpacks_to_70_mb_in_less_memory(self):
        batch = kafka_batch.build(logs.numbered(70, value=bytes(1_000_000)), codec="gzip", timestamp=logs.now())
        self.assertLess(self.restart_after(batch).peak(), 70_000_000)
