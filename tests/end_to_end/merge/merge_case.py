"""A base class for short tests of merges between the two shared clusters, with batches that the tests write."""

import unittest

from tests.end_to_end import admin, programs, shared_clusters
from tests.end_to_end.merge import merging
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.topic_reader import read_batches
from tests.support import kafka_batch
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import Process, temporary_directory, wait_until

SOURCE, DESTINATION = shared_clusters.two_nodes("3.9.2"), shared_clusters.two_nodes("4.4.0")
STATE_TOPIC = "__mirror_state_merge_cases"
BIT_62 = 1 << 62


def proxy(source, destination, **state):
    """Not started yet. Its listener is named `source`."""
    extra = {"state": state or {"topic": STATE_TOPIC, "partitions": 1}}
    return Mirrorpid([Source("source", source.cluster_id)], destination.bootstrap, extra=extra)


def _produce(connection, topic, partition, batch):
    data = [{"index": partition, "records": batch}]
    response = connection.call("Produce", 9, {"topic_data": [{"name": topic, "partition_data": data}]})
    if response["responses"][0]["partition_responses"][0]["error_code"]:
        raise AssertionError(f"Produce failed: {response}")


def write(cluster, topic, texts, partition=0, producer_id=None, first_sequence=0, timestamps=None):
    """Appends a batch for each text, which is its record's key and value."""
    with cluster.connect(cluster.leaders(topic)[partition]) as connection:
        for index, text in enumerate(texts):
            fields = {"timestamp": timestamps[index]} if timestamps else {}
            if producer_id is not None:
                fields |= {"producer_id": producer_id, "producer_epoch": 0, "base_sequence": first_sequence + index}
            _produce(connection, topic, partition, kafka_batch.build([(text.encode(), text.encode())], **fields))


def write_values(cluster, topic, payloads, partition=0):
    """Appends one batch, whose records have these bytes as values, and no keys."""
    with cluster.connect(cluster.leaders(topic)[partition]) as connection:
        _produce(connection, topic, partition, kafka_batch.build([(None, payload) for payload in payloads]))


def numbered(label, count):
    return [f"{label} {index}" for index in range(count)]


def raw_values(cluster, topic):
    """{partition: [bytes, ...]}"""
    return {
        partition: [record.value for batch in batches for record in batch.read_records()]
        for partition, batches in read_batches(cluster, topic).items()
    }


def values(cluster, topic):
    """{partition: [text, ...]}. A value of `kafka_client load` repeats its text after a semicolon."""
    return {
        partition: [value.decode().partition(";")[0] for value in found]
        for partition, found in raw_values(cluster, topic).items()
    }


def producer_ids(cluster, topic):
    """{text: producer ID} of partition 0."""
    batches = read_batches(cluster, topic)[0]
    return {record.value.decode(): batch.producer_id for batch in batches for record in batch.read_records()}


def add_partitions(cluster, topic, count):
    admin.add_partitions(cluster, topic, count)

    def is_ready():
        ends = end_offsets(cluster, topic)
        is_known = all(len(cluster.metadata(topic, node)["partitions"]) == count for node in cluster.nodes)
        return is_known and len(ends) == count and None not in ends.values()

    wait_until(is_ready, merging.TIMEOUT, f"{count} partitions of {topic}")


class MergeCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        programs.check_built()
        shared_clusters.start([SOURCE, DESTINATION])
        for cluster in (SOURCE, DESTINATION):
            admin.coordinator(cluster, "any")

    def start_load(self, topic, partitions, seed):
        """An idempotent producer at the source, whose batches `values` can read."""
        command = programs.load_command(SOURCE.address(), topic, "gzip", 10**8, partitions, seed, per_second=200)
        load = Process(command, temporary_directory("load-") / "log")
        self.addCleanup(load.kill)
        return load

    def write_bit_62(self, topic):
        """Producers whose IDs differ only in bit 62, and one of the destination's own with the same low bits and
        sequences: a broker would take the source's batches for its retries."""
        for cluster in (SOURCE, DESTINATION):
            cluster.create_topic(topic)
        write(DESTINATION, topic, numbered("local", 5), producer_id=900_005)
        write(SOURCE, topic, numbered("high", 5), producer_id=BIT_62 | 900_005)
        write(SOURCE, topic, numbered("low", 5), producer_id=900_005)

    def assert_bit_62_is_mapped(self, topic):
        self.assertEqual(values(DESTINATION, topic)[0], numbered("local", 5) + values(SOURCE, topic)[0])
        pairs = {(text.split()[0], pid) for text, pid in producer_ids(DESTINATION, topic).items()}
        ids = dict(pairs)
        self.assertEqual((len(pairs), len(set(ids.values()))), (3, 3), pairs)
        self.assertLess(max(ids["high"], ids["low"]), -1)
