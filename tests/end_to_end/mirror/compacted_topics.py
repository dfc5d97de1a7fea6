"""Source topics that the cleaner has already compacted, and what their copies hold on disk."""

import json

from tests.end_to_end import admin
from tests.end_to_end.mirror.replication_cases import logs
from tests.support.process import wait_until

PARTITIONS = 5
EMPTY, WITHOUT_HOLES, LATE = 1, 2, 3
WITH_HOLES = (0, LATE, 4)
LATE_START = 30
# Seeding overrides each of these. With them, a copy neither rolls nor is cleaned again by itself.
SETTINGS = {
    "cleanup.policy": "compact",
    "retention.ms": str(logs.MONTH),
    "segment.ms": str(logs.MONTH),
    "min.cleanable.dirty.ratio": "0.99",
}
COPY_SETTINGS = SETTINGS | {"retention.ms": "-1"}  # only the source's log start deletes from a copy

_RECORDS_TOPIC = "__mirrorpid_topics"
_TIMEOUT = 120  # seconds


def compact(cluster, topic, partitions, batches, codec="none"):
    """Writes the batches and one more record to partitions of a logs.COMPACTED topic, and waits for the cleaner."""
    timestamp = logs.now() - logs.HOUR
    for partition in partitions:
        for batch in batches:
            logs.produce(cluster, topic, batch, partition, codec=codec, timestamp=timestamp)
        logs.produce(cluster, topic, [(b"roll", b"")], partition, codec=codec, timestamp=timestamp + 1000)

    def is_compacted(partition):
        keys = [record.key for record in logs.read(cluster, topic, partition)]
        return len(keys) == len(set(keys))

    wait_until(lambda: all(map(is_compacted, partitions)), _TIMEOUT, f"the compaction of {topic}")


def create(cluster, topic, codec="none"):
    """On a single node. The holes are at the log start, inside batches and between them, and next to tombstones."""
    cluster.create_topic(topic, PARTITIONS, {**logs.COMPACTED, "cleanup.policy": "compact,delete"})
    logs.produce(cluster, topic, logs.numbered(20), WITHOUT_HOLES, codec=codec)
    repeated = logs.numbered(10)
    batches = [
        [*repeated[:5], (b"kept-%d" % number, b"value"), (b"deleted-%d" % number, None), *repeated[5:]]
        for number in range(10)
    ]
    compact(cluster, topic, WITH_HOLES, [logs.numbered(10, "deleted"), *batches], codec)
    partitions = [{"partition_index": LATE, "offset": LATE_START}]
    admin.call(cluster, "DeleteRecords", 2, {"topics": [{"name": topic, "partitions": partitions}]})
    admin.alter_configs(cluster, topic, SETTINGS)


def has_final_settings(cluster, topic):
    return COPY_SETTINGS.items() <= admin.configs(cluster, topic).items()


def stored_records(cluster, topic, partition, node=1):
    """The records in a replica's segments from the log start on, including padding."""
    start = cluster.start_offset(topic, partition)
    batches = [one for one in cluster.raw_batches(topic, partition, node) if one.count and not one.is_control]
    return [record for batch in batches for record in batch.read_records() if record.offset >= start]


def topic_record(cluster, topic):
    """The latest record of a copy; empty if it has none."""
    leader = cluster.leaders(_RECORDS_TOPIC)[0]
    values = [one.value for one in stored_records(cluster, _RECORDS_TOPIC, 0, leader) if one.key == topic.encode()]
    return json.loads(values[-1]) if values else {}


def assert_equal_on_disk(test, source, destination, topic):
    """Every node of the destination has the source's records and no padding."""
    for partition in range(PARTITIONS):
        expected = logs.read(source, topic, partition)
        for node in destination.nodes:
            codecs = {batch.codec for batch in destination.raw_batches(topic, partition, node) if batch.count}
            test.assertNotIn("zstd", codecs, f"a batch of padding alone in {topic}-{partition} on node {node}")
            actual = stored_records(destination, topic, partition, node)
            test.assertEqual(actual, expected, f"{topic}-{partition} on node {node}")


def assert_seeded(test, source, destination, topic):
    record = topic_record(destination, topic)
    test.assertEqual(record["state"], "mirroring", topic)
    test.assertEqual(tuple(partition for partition, end in enumerate(record["seed_ends"]) if end), WITH_HOLES, topic)
    assert_equal_on_disk(test, source, destination, topic)
    for partition in WITH_HOLES:
        batches = destination.raw_batches(topic, partition, 1)
        start = LATE_START if partition == LATE else 0
        markers = [batch.base_offset for batch in batches if batch.is_control and batch.base_offset >= start]
        test.assertEqual(markers, [record["seed_ends"][partition]], f"markers in {topic}-{partition}")
    # While a broker cannot list its groups, markers lead up to the log start in place of padding, and they stay.
    if not any(one.is_control and one.base_offset < LATE_START for one in destination.raw_batches(topic, LATE, 1)):
        test.assertEqual(destination.start_offset(topic, LATE), LATE_START, topic)
    configs = admin.configs(destination, topic)
    test.assertEqual({key: configs[key] for key in SETTINGS}, COPY_SETTINGS, topic)
    test.assertEqual(record["source_configs"]["retention.ms"], SETTINGS["retention.ms"], topic)
