"""Brokers with a direct listener and delayed ones, and bulk operations on the topics of a single broker."""

import contextlib
import dataclasses
import os
import pathlib
import shutil
from collections.abc import Iterable
from typing import NamedTuple
from unittest import mock

from tests.bench.mirror import cpu
from tests.bench.mirror.relay import Relay
from tests.end_to_end import admin, jvm, kafka
from tests.support import ports
from tests.support.process import Process, wait_until

VERSION = "4.4.0"
FAR_ROUND_TRIP = 0.3
Topics = dict[str, int]  # partition counts by name

_JVM_OPTIONS = f"-XX:TieredStopAtLevel=4 -Xms1g -Xmx2g {cpu.JVM_FLAG}"
_IN_FLIGHT = 5
_PRODUCERS = 20


class BatchShape(NamedTuple):
    records: int
    key_bytes: int  # 0: the records have no key
    value_bytes: int


@dataclasses.dataclass(frozen=True)
class Route:
    """The bootstrap addresses that a mirror is given."""

    source: str
    destination: str


def add_relayed_listener(properties: dict[str, object], name: str, relay_port: int, listener_port: int) -> None:
    for key, addition in (
        ("listeners", f"://127.0.0.1:{listener_port}"),
        ("advertised.listeners", f"://127.0.0.1:{relay_port}"),
        ("listener.security.protocol.map", ":PLAINTEXT"),
    ):
        properties[key] = f"{properties[key]},{name}{addition}"


class JitCluster(kafka.Cluster):
    """Unlike the tests' brokers, these have the full JIT, a large heap and log segments of the usual size."""

    def __init__(self, nodes: int) -> None:
        super().__init__(VERSION, nodes)

    def _properties(self, node: int) -> dict[str, object]:
        properties = super()._properties(node)
        for name in ("log.segment.bytes", "log.index.size.max.bytes", "log.cleaner.dedupe.buffer.size"):
            del properties[name]  # Kafka's defaults
        return properties

    def _spawn(self, node: int, with_format: bool) -> Process:
        # This variable overrides the command line, where the tests trade the full JIT for a quick start.
        with mock.patch.dict(os.environ, _JAVA_OPTIONS=_JVM_OPTIONS):
            return super()._spawn(node, with_format)

    def end_offsets(self, topics: Topics, prefix: str = "", node: int = 1) -> list[int]:
        """In the order of `topics`, with -1 for a partition that does not exist yet or that `node` does not lead."""
        rows = [
            {"name": prefix + name, "partitions": [{"partition_index": index} for index in range(count)]}
            for name, count in topics.items()
        ]
        with self.connect(node) as connection:
            response = connection.call("ListOffsets", 5, {"topics": rows})["topics"]
        ends = {(one["name"], row["partition_index"]): row["offset"] for one in response for row in one["partitions"]}
        return [ends[prefix + name, index] for name, count in topics.items() for index in range(count)]


class DistantCluster(JitCluster):
    """Its followers fetch through the delayed listeners too, unless `round_trip` is 0. A third listener is for clients
    on another continent."""

    def __init__(self, round_trip: float, nodes: int = 1) -> None:
        super().__init__(nodes)
        self._round_trip = round_trip
        self._relayed_ports = {node: (ports.free_ports(), ports.free_ports()) for node in self.nodes}
        self.relays = {node: Relay(*pair, round_trip) for node, pair in self._relayed_ports.items()}
        self._far_ports = {node: (ports.free_ports(), ports.free_ports()) for node in self.nodes}
        self.far_relays = [Relay(*pair, FAR_ROUND_TRIP) for pair in self._far_ports.values()]
        self.far_address = f"127.0.0.1:{self._far_ports[1][0]}"
        self.relay_address = f"127.0.0.1:{self._relayed_ports[1][0]}"

    def _properties(self, node: int) -> dict[str, object]:
        properties = super()._properties(node)
        delayed = {"RELAYED": self._relayed_ports[node], "FAR": self._far_ports[node]}
        for name, pair in delayed.items():
            add_relayed_listener(properties, name, *pair)
        if len(self.nodes) > 1:
            properties["default.replication.factor"] = len(self.nodes)
            properties["inter.broker.listener.name"] = "RELAYED" if self._round_trip else "PLAINTEXT"
        return properties | {
            "log.cleaner.backoff.ms": 500,
            "log.initial.task.delay.ms": 1000,
            "socket.send.buffer.bytes": -1,
            "socket.receive.buffer.bytes": -1,
        }

    def create_topics(self, topics: Topics) -> None:
        rows = [{"name": name, "num_partitions": count} for name, count in topics.items()]
        admin.call(self, "CreateTopics", 5, {"topics": rows})
        wait_until(lambda: min(self.end_offsets(topics)) == 0, 300, "the new topics")

    def create_from_segments(
        self, topic: str, partitions: int, shape: BatchShape, batches: int, codec: str = "none"
    ) -> None:
        """Writes the directories of partitions with `batches` each, which the broker then adopts and indexes. That is
        the quick way to millions of batches, because a Produce request carries only one for each partition."""
        first, *others = (self._data_path(1) / f"{topic}-{index}" for index in range(partitions))
        program = pathlib.Path(__file__).with_name("SmallBatches.java")
        jvm.run(VERSION, program, first, batches, _PRODUCERS, *shape, codec)
        for directory in others:
            shutil.copytree(first, directory)
        admin.call(self, "CreateTopics", 5, {"topics": [{"name": topic, "num_partitions": partitions}]})
        ends = [batches * shape.records] * partitions
        wait_until(lambda: self.end_offsets({topic: partitions}) == ends, 300, f"the records of {topic}")

    def append(self, topics: Topics, batches: Iterable[bytes]) -> None:
        """Writes each batch to every partition."""
        with self.connect() as connection:

            def receive() -> None:
                for topic in connection.receive()["responses"]:
                    if any(row["error_code"] for row in topic["partition_responses"]):
                        raise RuntimeError(f"Produce failed: {topic}")

            in_flight = 0
            for batch in batches:
                rows = [
                    {"name": name, "partition_data": [{"index": index, "records": batch} for index in range(count)]}
                    for name, count in topics.items()
                ]
                connection.send("Produce", 8, {"topic_data": rows})
                in_flight += 1
                if in_flight == _IN_FLIGHT:
                    receive()
                    in_flight -= 1
            for _ in range(in_flight):
                receive()

    def disk_bytes(self, topics: Topics, prefix: str) -> int:
        """The size of the log segments, including those that are being cleaned or await deletion."""
        total = 0
        data = self._data_path(1)
        for name, count in topics.items():
            for index in range(count):
                with contextlib.suppress(FileNotFoundError), os.scandir(f"{data}/{prefix}{name}-{index}") as files:
                    total += sum(file.stat().st_size for file in files if ".log" in file.name)
        return total
