"""A copier that sends fetched batches through the proxy without touching them."""

import struct
import subprocess
import zlib

from tests.end_to_end import admin, kafka, shared_clusters, source_topics
from tests.end_to_end.topic_reader import read_batches
from tests.end_to_end.versions import on_each_version
from tests.proxy.peers import wait_for_log
from tests.support import kafka_batch, kafka_wire, ports, prometheus
from tests.support.mirrorpid import Mirrorpid, Source, program

SHARES = "two nodes"
INVALID_TIMESTAMP, TRANSACTIONAL_ID_AUTHORIZATION_FAILED, INVALID_RECORD = 32, 53, 87
DELETE_HORIZON = 0x40


class CopiedBatches:
    """The sources' topics are in the destination's cluster, which saves starting more brokers."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = shared_clusters.two_nodes(cls.version)
        shared_clusters.start([cls.cluster])
        keys = {"transactions": "committed", "batches": "keep"}
        sources = [Source(name, kafka.random_cluster_id(), extra=keys) for name in ("eu", "us")]
        cls.admin = ports.free_ports()
        extra = {"admin": {"listen": f"127.0.0.1:{cls.admin}"}}
        cls.proxy = cls.enterClassContext(Mirrorpid(sources, cls.cluster.bootstrap, extra))

    def topic(self, name, configs=None):
        self.cluster.create_topic(f"copied-{name}", configs=configs)
        return f"copied-{name}"

    def fill(self, topic):
        for sequence in range(0, 20, 5):
            records = source_topics.records(5, f"{topic} {sequence}")
            producer = {"producer_id": 777, "producer_epoch": 0, "base_sequence": sequence}
            source_topics.produce(self.cluster, topic, records, **producer)
        return self.batches(topic)

    def batches(self, topic):
        return read_batches(self.cluster, topic)[0]

    def send(self, topic, records, source="eu", transactional_id=None):
        """Returns the error code. Without a source it bypasses the proxy."""
        address = self.proxy.node_address(source, 1) if source else self.cluster.address()
        data = [{"name": topic, "partition_data": [{"index": 0, "records": records}]}]
        with kafka_wire.Connection(*address) as connection:
            response = connection.call("Produce", 8, {"transactional_id": transactional_id, "topic_data": data})
        return response["responses"][0]["partition_responses"][0]["error_code"]

    def test_two_sources_with_one_producer_id_arrive_whole_with_their_own_base_offsets(self):
        hub, direct = self.topic("hub"), self.topic("direct")
        sent = []
        for source in ("eu", "us"):
            batches = self.fill(self.topic(source))
            self.assertEqual([0, 5, 10, 15], [batch.base_offset for batch in batches])
            self.assertEqual([0] * 4, [self.send(hub, batch.data, source) for batch in batches])
            self.assertEqual([0] * 4, [self.send(direct, bytes(8) + batch.data[8:], None) for batch in batches])
            sent += batches
        self.assertEqual([batch.records for batch in sent], [batch.records for batch in self.batches(hub)])
        self.assertEqual((40, 20), (self.cluster.end_offset(hub, 0), self.cluster.end_offset(direct, 0)))

    def test_a_committed_transactions_batch_loses_its_bit(self):
        source, hub = self.topic("transaction"), self.topic("transaction-hub")
        source_topics.produce_transaction(self.cluster, source, source_topics.records(10))
        batch, marker = self.batches(source)
        self.assertEqual(TRANSACTIONAL_ID_AUTHORIZATION_FAILED, self.send(hub, batch.data, None))
        self.assertEqual(0, self.send(hub, batch.data))
        self.assertEqual(0, self.send(hub, self.batches(hub)[0].data, "us"))  # the next link of a chain
        self.assertEqual([False, False], [one.is_transactional for one in self.batches(hub)])
        self.assertEqual([batch.records] * 2, [one.records for one in self.batches(hub)])
        self.assertEqual(INVALID_RECORD, self.send(hub, marker.data))
        wait_for_log(self.proxy, hub, "control batch", "leave out commit and abort markers")

    def test_an_application_that_moves_to_a_listener_inside_its_transaction_stores_nothing(self):
        hub = self.topic("moved")
        with admin.transaction(self.cluster, hub, commits=False) as options:
            transactional_id = options.pop("transactional_id")
            batch = kafka_batch.build(source_topics.records(5), **options)
            self.assertEqual(INVALID_RECORD, self.send(hub, batch, transactional_id=transactional_id))
        self.assertEqual([True], [one.is_control for one in self.batches(hub)])
        wait_for_log(self.proxy, hub, "batch refused", "restart that application")

    def test_a_transactional_batch_is_refused_until_the_listener_declares_it_committed(self):
        source, hub = self.topic("declared"), self.topic("declared-hub")
        source_topics.produce_transaction(self.cluster, source, source_topics.records(5))
        batch, _ = self.batches(source)
        listener = Source("eu", kafka.random_cluster_id())
        extra = {"state": {"topic": "copied-state", "partitions": 1}}
        self.proxy = self.enterContext(Mirrorpid([listener], self.cluster.bootstrap, extra))
        self.assertEqual(INVALID_RECORD, self.send(hub, batch.data))
        wait_for_log(self.proxy, hub, "batch refused", "of a source's transaction", "isolation.level=read_committed")
        for value, error in (("committed", 0), ("refuse", INVALID_RECORD)):
            listener.extra["transactions"] = value
            self.proxy.replace_config()
            subprocess.run([program(), "reload", "--process", str(self.proxy.process.pid)], check=True, timeout=120)
            self.assertEqual(error, self.send(hub, batch.data))
        self.assertEqual(0, self.send(hub, kafka_batch.build(source_topics.records(1))))
        self.assertEqual(6, self.cluster.end_offset(hub, 0))

    def test_a_tombstone_loses_the_sources_delete_horizon(self):
        hub = self.topic("horizon")
        tombstone = kafka_batch.build([(b"key", None)], attributes=DELETE_HORIZON)
        self.assertEqual([0, 0], [self.send(hub, tombstone, source) for source in (None, "eu")])
        direct, proxied = self.batches(hub)
        self.assertEqual((DELETE_HORIZON, 0), (direct.attributes, proxied.attributes))
        self.assertEqual(direct.read_records()[0][1:], proxied.read_records()[0][1:])

    def test_the_log_explains_what_a_header_cannot_repair(self):
        hub = self.topic("refusing-hub", {"message.timestamp.type": "LogAppendTime"})
        source_topics.create_compacted(self.cluster, "copied-compacted")
        plain = self.fill(self.topic("plain"))
        stamped = self.fill(self.topic("stamped", {"message.timestamp.type": "LogAppendTime"}))
        before = prometheus.scrape(self.admin)["mirrorpid_batches_refused_total"]
        for records, error, reason, remedy in [
            (self.batches("copied-compacted")[1].data, INVALID_RECORD, "offsets without records", "batches: keep"),
            (kafka_batch.build([]), INVALID_RECORD, "has no records", "batches: keep"),
            (plain[0].data + plain[1].data, INVALID_RECORD, "several batches", "one batch per partition"),
            (old_message(), INVALID_RECORD, "before Kafka 0.11", "message.format.version"),
            (stamped[1].data, INVALID_TIMESTAMP, "has LogAppendTime", "batches: keep"),
        ]:
            with self.subTest(reason):
                self.assertEqual(error, self.send(hub, records))
                wait_for_log(self.proxy, hub, reason, remedy)
        self.assertEqual(0, self.cluster.end_offset(hub, 0))
        self.assertEqual(before + 4, prometheus.scrape(self.admin)["mirrorpid_batches_refused_total"])


def old_message():
    message = struct.pack(">bbqii", 1, 0, 0, -1, -1)
    return struct.pack(">qiI", 0, 4 + len(message), zlib.crc32(message)) + message


on_each_version(globals(), CopiedBatches)
