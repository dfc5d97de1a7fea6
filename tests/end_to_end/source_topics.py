"""Writes topics with known offsets to a source of any version from 2.4 on. All functions use partition 0."""

import time

from tests.end_to_end import admin
from tests.support import kafka_batch
from tests.support.process import wait_until

_TIMEOUT = 300  # seconds
_DAY = 86_400_000  # ms
_TRANSACTION_KEY = 1  # in FindCoordinator
_RETRIABLE = {14, 15, 16, 51}  # the three coordinator errors, and CONCURRENT_TRANSACTIONS

FAST_CLEANER = {"log.cleaner.backoff.ms": 500}  # broker properties for create_compacted


def records(count, label="record"):
    return [(f"key{index}".encode(), f"{label} {index}".encode()) for index in range(count)]


def produce(cluster, topic, batch_records, transactional_id=None, partition=0, **batch_options):
    batch = kafka_batch.build(batch_records, **batch_options)
    data = [{"name": topic, "partition_data": [{"index": partition, "records": batch}]}]
    with cluster.connect(cluster.leaders(topic)[partition]) as connection:
        response = connection.call("Produce", 8, {"transactional_id": transactional_id, "topic_data": data})
    if response["responses"][0]["partition_responses"][0]["error_code"]:
        raise AssertionError(f"Produce failed: {response}")


def _call_with_retries(connection, api, request, error_code=lambda response: response["error_code"]):
    def attempt():
        response = connection.call(api, 1, request)
        return None if error_code(response) in _RETRIABLE else response

    response = wait_until(attempt, _TIMEOUT, api)
    if error_code(response):
        raise AssertionError(f"{api} failed: {response}")
    return response


def produce_transaction(cluster, topic, batch_records, commit=True):
    """Writes one batch and waits for its marker. The topic's name is the transactional id."""
    end = cluster.end_offset(topic, 0) + len(batch_records) + 1
    with cluster.connect() as connection:
        coordinator = _call_with_retries(connection, "FindCoordinator", {"key": topic, "key_type": _TRANSACTION_KEY})
    with cluster.connect(coordinator["node_id"]) as connection:
        assigned = _call_with_retries(connection, "InitProducerId", {"transactional_id": topic})
        producer = {"transactional_id": topic} | {name: assigned[name] for name in ("producer_id", "producer_epoch")}
        _call_with_retries(
            connection,
            "AddPartitionsToTxn",
            producer | {"topics": [{"name": topic, "partitions": [0]}]},
            lambda response: response["results_by_topic"][0]["results_by_partition"][0]["partition_error_code"],
        )
        produce(cluster, topic, batch_records, base_sequence=0, attributes=kafka_batch.TRANSACTIONAL, **producer)
        _call_with_retries(connection, "EndTxn", producer | {"committed": commit})
    wait_until(lambda: cluster.end_offset(topic, 0) == end, _TIMEOUT, f"the transaction marker in {topic}")


def create_compacted(cluster, topic):
    """Creates a topic of 201 offsets and waits until all replicas have cleaned it down to 30 records, with holes
    inside and between batches. The cleaner leaves later records alone, so consumers of a copy read exactly the same."""
    configs = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0, "min.compaction.lag.ms": _DAY}
    cluster.create_topic(topic, 1, configs, replication_factor=len(cluster.nodes))
    for index in range(10):
        overwritten = records(19, f"version {index}")
        produce(cluster, topic, [*overwritten[:10], (f"unique{index}".encode(), b"kept"), *overwritten[10:]])
    produce(cluster, topic, [(b"recent", b"rolls the segment")], timestamp=int(time.time() * 1000))

    def is_cleaned():
        return all(sum(batch.count for batch in cluster.raw_batches(topic, 0, node)) == 30 for node in cluster.nodes)

    wait_until(is_cleaned, _TIMEOUT, f"the compaction of {topic}")


def delete_records(cluster, topic, offset):
    """For a cluster of one broker."""
    partitions = [{"partition_index": 0, "offset": offset}]
    admin.call(cluster, "DeleteRecords", 1, {"topics": [{"name": topic, "partitions": partitions}]})
