"""Partitions with a history of many holes, written much faster than a transactional producer could."""

import time

from tests.end_to_end import admin, kafka
from tests.end_to_end.mirror import compacted_topics
from tests.support import kafka_batch

_PRODUCER_ID = 4711
_IN_FLIGHT = 100


def write(cluster: kafka.Cluster, topic: str, partitions: int, holes: int, records: int = 2) -> None:
    """Appends a batch of 100-byte records and a marker in turn, to each partition of a single broker."""
    marker = {"producer_id": _PRODUCER_ID, "topics": [{"name": topic, "partition_indexes": list(range(partitions))}]}
    with cluster.connect() as connection:
        for first in range(0, holes, _IN_FLIGHT):
            numbers = range(first, min(first + _IN_FLIGHT, holes))
            for number in numbers:
                values = [(None, b"%050d%050d" % (number, index)) for index in range(records)]
                batch = kafka_batch.build(values, timestamp=int(time.time() * 1000))
                data = [{"index": index, "records": batch} for index in range(partitions)]
                connection.send("Produce", 8, {"acks": 0, "topic_data": [{"name": topic, "partition_data": data}]})
                connection.send("WriteTxnMarkers", 1, {"markers": [marker]})
            for _ in numbers:
                connection.receive()


def in_sync_counts(cluster: kafka.Cluster, topic: str) -> list[int]:
    """By partition."""
    rows = sorted(cluster.metadata(topic)["partitions"], key=lambda row: row["partition_index"])
    return [len(row["isr_nodes"]) for row in rows]


def is_restored(cluster: kafka.Cluster, topic: str, state: str = "mirroring") -> bool:
    """Whether the copy has the state, all three replicas and the cluster's min.insync.replicas of 2."""
    record = compacted_topics.topic_record(cluster, topic)
    if record.get("state") != state or "replicas" in record:
        return False
    return set(in_sync_counts(cluster, topic)) == {3} and admin.configs(cluster, topic)["min.insync.replicas"] == "2"
