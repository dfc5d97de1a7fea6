"""A copier that sends compacted and LogAppendTime topics through listeners, which rebuild their batches."""

import time
import unittest

from tests.end_to_end import admin, copying, kafka, programs, secured, shared_clusters, source_topics
from tests.end_to_end.topic_reader import read_batches
from tests.end_to_end.versions import long_only
from tests.proxy.peers import produce, wait_for_log
from tests.support import kafka_batch, kafka_wire, ports, prometheus
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import wait_until

SHARES = "two nodes"
TOPIC_AUTHORIZATION_FAILED, INVALID_RECORD = 29, 87
TIMEOUT = 300  # seconds
HOUR = 3_600_000  # ms
SITES = ("eu", "us")
COMPACT = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0}
APPEND_TIME = {"message.timestamp.type": "LogAppendTime"}
EMPTY = kafka_batch.build([], producer_id=5, producer_epoch=0, base_sequence=0)
STAMPED = kafka_batch.build(source_topics.records(3), attributes=kafka_batch.LOG_APPEND_TIME)


def now():
    return int(time.time() * 1000)


def listener(name):
    return Source(name, kafka.random_cluster_id())


def send(address, topic, *batches):
    """Sends one request, with batch N for partition N. Returns each partition's error code and offset."""
    data = [{"index": index, "records": batch} for index, batch in enumerate(batches)]
    with kafka_wire.Connection(*address) as connection:
        response = connection.call("Produce", 9, {"topic_data": [{"name": topic, "partition_data": data}]})
    rows = sorted(response["responses"][0]["partition_responses"], key=lambda row: row["index"])
    return [(row["error_code"], row["base_offset"]) for row in rows]


def create_compacted(cluster, topic, codec):
    """Returns the records that the cleaner will leave, as a batch each. They are four to five hours old."""
    compression = "uncompressed" if codec == "none" else codec
    cluster.create_topic(topic, configs={**COMPACT, "segment.ms": HOUR // 2, "compression.type": compression})
    start, latest = now() - 5 * HOUR, {}
    # The cleaner keeps a producer's last batch when it is empty. The last row rolls the segment.
    rows = [("abcde", 0, 0, 0), ("xy", 1, 0, 10), ("acxy", 0, 5, 20), ("e", 0, 9, 30), ("z", 0, 10, HOUR)]
    for keys, producer, sequence, delay in rows:
        records = [(f"{topic} {key}".encode(), None if keys == "e" else f"{key}{delay}".encode() * 50) for key in keys]
        headers = [(b"keys", keys.encode()), (b"null", None)]
        producer_id = 7000 + 2 * kafka_batch.CODECS.index(codec) + producer
        fields = {"producer_id": producer_id, "producer_epoch": 0, "base_sequence": sequence, "headers": headers}
        source_topics.produce(cluster, topic, records, timestamp=start + delay, timestamp_step=1, **fields)
        for index, (key, value) in enumerate(records):
            latest.pop(key, None)
            latest[key] = kafka_batch.build([(key, value)], timestamp=start + delay + index, headers=headers)
    return list(latest.values())


def wait_cleaned(cluster, topic, count):
    def is_cleaned():
        return sum(batch.count for batch in read_batches(cluster, topic)[0]) == count

    wait_until(is_cleaned, TIMEOUT, f"the compaction of {topic}")


def read_records(cluster, topic):
    return [record for batch in read_batches(cluster, topic)[0] for record in batch.read_records()]


class RebuiltBatches:
    """Both sites' topics are in one source cluster, which saves starting more brokers."""

    @classmethod
    def setUpClass(cls):
        programs.check_built()
        cls.source, cls.destination = map(shared_clusters.two_nodes, (cls.source_version, cls.version))
        shared_clusters.start([cls.source, cls.destination])
        for cluster in (cls.source, cls.destination):
            admin.coordinator(cluster, "any")

    def setUp(self):
        self.admin = ports.free_ports()
        extra = {"admin": {"listen": f"127.0.0.1:{self.admin}"}}
        self.proxy = self.enterContext(Mirrorpid(map(listener, SITES), self.destination.bootstrap, extra))

    def hub(self, name, configs=None, partitions=1):
        self.destination.create_topic(f"rebuilt-hub-{name}", partitions, configs, leaders=[1] * partitions)
        return f"rebuilt-hub-{name}"

    def copy(self, site, topic, hub):
        batches = read_batches(self.source, topic)[0]
        for batch in batches:
            offset = self.destination.end_offset(hub, 0) if batch.count else -1
            self.assertEqual([(0, offset)], send(self.proxy.node_address(site, 1), hub, batch.data))
        return batches

    def assert_counted(self, site, **counts):
        samples = prometheus.scrape(self.admin)
        self.assertEqual(counts, {name: samples.get(f"mirrorpid_batches_{name}_total", source=site) for name in counts})

    def replace_tool(self, site, pattern, hub):
        common = [pattern, "--into", hub, "--source-id", self.proxy.sources[site].cluster_id]
        for command in ("merge --once --earlier-copies continue --accept shared_keys", "verify"):
            exit_code, output = copying.run(command, self.source, self.destination, *common)
            self.assertEqual(0, exit_code, output)

    def assert_consumers_read(self, hub, batches):
        """The consumers' digests include offsets, so they are compared on a topic without the sources' holes."""
        expected = self.hub("expected")
        for offset, batch in enumerate(batches):
            self.assertEqual([(0, offset)], send(self.destination.address(), expected, batch))
        java = copying.read(self.destination, "read_committed", expected, hub)
        self.assertEqual(*(line.split()[1:] for line in java))
        self.assertEqual(*(programs.consume(self.destination.address(), one)["partitions"] for one in (expected, hub)))

    def test_compacted_topics_of_two_sources_are_copied_continued_by_merges_and_compacted_again(self):
        hub = self.hub("compacted", {**COMPACT, "segment.ms": 3 * HOUR})
        topics = {f"rebuilt-{site}-{codec}": (site, codec) for codec in kafka_batch.CODECS for site in SITES}
        kept = [batch for topic, (_, codec) in topics.items() for batch in create_compacted(self.source, topic, codec)]
        sent = []
        for topic, (site, codec) in topics.items():
            wait_cleaned(self.source, topic, 8)
            batches = self.copy(site, topic, hub)
            self.assertEqual([2, 0, 4, 1, 1], [batch.count for batch in batches])
            sent += [(codec, batch.producer_epoch, batch.base_sequence) for batch in batches if batch.count]
        stored = read_batches(self.destination, hub)[0]
        self.assertEqual(sent, [(batch.codec, batch.producer_epoch, batch.base_sequence) for batch in stored])
        self.assertEqual(len(topics), len({batch.producer_id for batch in stored}))
        self.assert_consumers_read(hub, kept)

        for topic in topics:
            timestamp = read_batches(self.source, topic)[0][-1].max_timestamp + 1
            source_topics.produce(self.source, topic, [(f"{topic} b".encode(), b"newer")], timestamp=timestamp)
        for site in SITES:
            self.assert_counted(site, rebuilt=5, empty=5)
            self.replace_tool(site, f"rebuilt-{site}-.*", hub)
        self.assertEqual(len(kept) + len(topics), self.destination.end_offset(hub, 0))

        source_topics.produce(self.destination, hub, [(b"recent", b"rolls the segment")], timestamp=now())
        wait_cleaned(self.destination, hub, len(kept) + 1)
        cleaned = read_batches(self.destination, hub)[0][: len(stored)]
        self.assertEqual([1, 4, 1, 1] * len(topics), [batch.count for batch in cleaned])

    def stamped_topic(self, name):
        topic = f"rebuilt-{name}"
        self.source.create_topic(topic, configs=APPEND_TIME)
        for sequence, codec in ((0, "none"), (5, "gzip")):
            fields = {"producer_id": 777, "producer_epoch": 0, "base_sequence": sequence, "timestamp_step": 1}
            source_topics.produce(self.source, topic, source_topics.records(5, codec), codec=codec, **fields)
        return topic

    def test_copies_have_the_sources_append_times_so_a_merge_continues_after_them(self):
        topic, hub = self.stamped_topic("stamped"), self.hub("create-time")
        self.copy("eu", topic, hub)
        self.assertEqual(read_records(self.source, topic), read_records(self.destination, hub))
        self.assert_counted("eu", rebuilt=2, empty=0)
        source_topics.produce(self.source, topic, source_topics.records(5))
        self.replace_tool("eu", topic, hub)
        self.assertEqual(read_records(self.source, topic), read_records(self.destination, hub))

    def test_a_destination_with_append_time_sets_its_own_timestamps(self):
        topic, hub = self.stamped_topic("stamped-twice"), self.hub("append-time", APPEND_TIME)
        self.copy("eu", topic, hub)
        self.assertEqual([True, True], [batch.has_append_time for batch in read_batches(self.destination, hub)[0]])
        both = read_records(self.source, topic), read_records(self.destination, hub)
        self.assertEqual(*([(record.key, record.value) for record in records] for records in both))

    def test_empty_and_corrupt_batches_do_not_affect_other_partitions(self):
        hub = self.hub("mixed", partitions=5)
        plain = kafka_batch.build(source_topics.records(1))
        wrong_crc = STAMPED.replace(b"record 1", b"record 9")
        gzipped = kafka_batch.build(source_topics.records(3), attributes=kafka_batch.LOG_APPEND_TIME, codec="gzip")
        undecodable = kafka_batch.with_payload(gzipped, b"this is not gzip")
        results = send(self.proxy.node_address("eu", 1), hub, EMPTY, wrong_crc, STAMPED, undecodable, plain)
        self.assertEqual([(0, -1), (INVALID_RECORD, -1), (0, 0), (INVALID_RECORD, -1), (0, 0)], results)
        self.assertEqual([0, 0, 3, 0, 1], [self.destination.end_offset(hub, index) for index in range(5)])
        wait_for_log(self.proxy, hub, "corrupt", "kafka-dump-log.sh")
        self.assert_counted("eu", rebuilt=1, empty=1, refused=2)

    def test_an_empty_batch_with_acks_0_leaves_the_connection_open(self):
        hub = self.hub("acks-0")
        with kafka_wire.Connection(*self.proxy.node_address("eu", 1)) as connection:
            for batch in (EMPTY, STAMPED, EMPTY):
                connection.send("Produce", 9, produce(batch, acks=0, topic=hub))
            response = connection.call("Produce", 9, produce(STAMPED, topic=hub))
        self.assertEqual(3, response["responses"][0]["partition_responses"][0]["base_offset"])

    @long_only
    def test_an_empty_batch_needs_the_write_permission(self):
        extra = {**secured.AUTHORIZER, "super.users": "User:nobody", "allow.everyone.if.no.acl.found": "true"}
        cluster = self.enterContext(kafka.Cluster(self.version, extra=extra))
        cluster.create_topic("orders")
        address = self.enterContext(Mirrorpid([listener("eu")], cluster.bootstrap)).address("eu")
        self.assertEqual([(0, -1)], send(address, "orders", EMPTY))
        secured.allow(cluster, {secured.TOPIC: [secured.READ]}, "User:ANONYMOUS", "orders")
        denied = [(TOPIC_AUTHORIZATION_FAILED, -1)]
        wait_until(lambda: send(address, "orders", STAMPED) == denied, TIMEOUT, "the ACL")
        self.assertEqual(denied, send(address, "orders", EMPTY))


class RebuiltBatchesOnKafka44(RebuiltBatches, unittest.TestCase):
    source_version, version = "3.9.2", "4.4.0"


@long_only
class RebuiltBatchesOnKafka39(RebuiltBatches, unittest.TestCase):
    source_version, version = "4.4.0", "3.9.2"
