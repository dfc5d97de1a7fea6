"""Builds and reads partition logs on a single-node cluster."""

import functools
import time
import uuid
from collections.abc import Callable, Sequence
from typing import Any

from tests.end_to_end import admin
from tests.end_to_end.kafka import Cluster
from tests.support import kafka_batch
from tests.support.process import wait_until

KeyValue = tuple[bytes | None, bytes | None]

HOUR = 3600 * 1000  # ms
MONTH = 30 * 24 * HOUR
COMPACTED = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0, "segment.ms": 100}
KEPT_FOREVER = {"retention.ms": -1}

_TIMEOUT = 120


def now() -> int:
    return int(time.time() * 1000)


def numbered(count: int, prefix: str = "key", value: bytes | None = b"value") -> list[KeyValue]:
    """Records with distinct keys."""
    return [(f"{prefix}-{number}".encode(), value) for number in range(count)]


def create_topics(
    cluster: Cluster, topics: Sequence[str], partitions: int = 1, configs: admin.Message | None = None
) -> None:
    """Creates many topics in one request, and waits until the broker leads all partitions."""
    rows = [{"name": name, "value": str(value)} for name, value in (configs or {}).items()]
    request = {"topics": [{"name": topic, "num_partitions": partitions, "configs": rows} for topic in topics]}
    admin.call(cluster, "CreateTopics", 5, request)

    def is_ready() -> bool:
        return all(cluster.end_offset(topic, index, node=1) == 0 for topic in topics for index in range(partitions))

    wait_until(is_ready, _TIMEOUT, f"{len(topics)} topics")


def append(cluster: Cluster, topic: str, batch: bytes, partition: int = 0, transactional_id: str | None = None) -> None:
    data = [{"name": topic, "partition_data": [{"index": partition, "records": batch}]}]
    leader = cluster.leaders(topic)[partition] if len(cluster.nodes) > 1 else None
    admin.call(cluster, "Produce", 9, {"transactional_id": transactional_id, "topic_data": data}, leader)


def produce(cluster: Cluster, topic: str, records: Sequence[KeyValue], partition: int = 0, **options: Any) -> None:
    """Appends one batch, dated now by default. `options` are those of kafka_batch.build, and `transactional_id`."""
    transactional_id = options.pop("transactional_id", None)
    append(cluster, topic, kafka_batch.build(records, **{"timestamp": now(), **options}), partition, transactional_id)


def delete_records(cluster: Cluster, topic: str, before: int) -> None:
    admin.call(cluster, "DeleteRecords", 2, {"topics": [{"name": topic, "partitions": [{"offset": before}]}]})


@functools.cache
def _filler(count: int) -> bytes:
    return kafka_batch.build([(b"", b"")] * count, codec="gzip", timestamp=now())


def advance_start(cluster: Cluster, topic: str, start: int) -> None:
    """Makes an empty topic start at an offset. Each batch of the filler is below 100,000 bytes."""
    step = 20_000
    for offset in range(0, start, step):
        append(cluster, topic, _filler(min(step, start - offset)))
    delete_records(cluster, topic, start)


def fetch(cluster: Cluster, topic: str, offset: int, partition: int = 0, wait_ms: int = 0) -> admin.Message:
    """The partition's entry in the response to one Fetch, which may hold an error."""
    topics = [{"topic": topic, "partitions": [{"partition": partition, "fetch_offset": offset}]}]
    with cluster.connect() as connection:
        return connection.call("Fetch", 11, {"max_wait_ms": wait_ms, "topics": topics})["responses"][0]["partitions"][0]


def read(cluster: Cluster, topic: str, partition: int = 0) -> list[kafka_batch.Record]:
    """The records that a read_uncommitted consumer receives."""
    position, end = cluster.start_offset(topic, partition), cluster.end_offset(topic, partition)
    records = []
    while position < end:
        response = fetch(cluster, topic, position, partition)
        if not response["records"]:
            raise AssertionError(f"nothing to fetch from {topic}-{partition} at {position}: {response}")
        for batch in kafka_batch.split(response["records"]):
            if batch.count and not batch.is_control:
                records += [record for record in batch.read_records() if record.offset >= position]
            position = batch.last_offset + 1
    return records


def end_offset(cluster: Cluster, topic: str) -> int | None:
    """The high watermark of partition 0; None while the topic does not exist."""
    return cluster.end_offset(topic, 0, node=1)


def offset_for_time(cluster: Cluster, topic: str, timestamp: int) -> int:
    """Where --reset-offsets --to-datetime puts a group: at the end, if the broker finds no record."""
    request = {"topics": [{"name": topic, "partitions": [{"timestamp": timestamp}]}]}
    offset = admin.call(cluster, "ListOffsets", 6, request)["topics"][0]["partitions"][0]["offset"]
    return offset if offset >= 0 else cluster.end_offset(topic, 0)


def compact_until(cluster: Cluster, topic: str, is_clean: Callable[[list[kafka_batch.Record]], bool]) -> None:
    """Keeps writing one key to a COMPACTED topic, so that its segments roll and the cleaner has work."""

    def attempt() -> bool:
        produce(cluster, topic, [(b"roll", b"")])
        return is_clean(read(cluster, topic))

    wait_until(attempt, _TIMEOUT, f"the cleaner to compact {topic}")


def wait_for_retention(cluster: Cluster) -> None:
    """Waits until a retention check that began after this call has visited every log."""
    topic = f"expiring-{uuid.uuid4()}"
    cluster.create_topic(topic, configs={"retention.ms": HOUR})
    for _ in range(3):  # the first check may have begun earlier, and the last may not have ended
        produce(cluster, topic, numbered(1), timestamp=now() - MONTH)
        wait_until(lambda: cluster.start_offset(topic, 0) == end_offset(cluster, topic), _TIMEOUT, "retention")
