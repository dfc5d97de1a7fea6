"""Brokers that serve a single load, and tell what it has cost them."""

import collections
import pathlib
import socket

from tests.bench.mirror.cluster import VERSION, JitCluster, Topics, add_relayed_listener
from tests.bench.mirror.relay import Relay
from tests.end_to_end import jvm
from tests.support import ports

REQUESTS = ("Produce", "FetchConsumer", "FetchFollower")


class MeteredCluster(JitCluster):
    """It has no relays, and Kafka's default threads and buffers."""

    def __init__(self, nodes: int) -> None:
        super().__init__(nodes)
        self.classes = jvm.compile_class(VERSION, pathlib.Path(__file__).with_name("RequestCounts.java"))
        self._count_ports = {node: ports.free_ports() for node in self.nodes}

    def _properties(self, node: int) -> dict[str, object]:
        properties = super()._properties(node)
        del properties["num.network.threads"], properties["num.io.threads"]
        return properties | {
            "default.replication.factor": len(self.nodes),
            "log.segment.delete.delay.ms": 1000,  # or one copier's files would be deleted in the window of another
            "metric.reporters": "org.apache.kafka.common.metrics.JmxReporter,RequestCounts",
            "request.counts.port": self._count_ports[node],
        }

    @property
    def pids(self) -> list[int]:
        return [process.pid for process in self._processes.values()]

    def create_spread_topic(self, name: str, partitions: int) -> None:
        """Each broker has a replica of every partition, and they lead in turn."""
        leaders = [self.nodes[index % len(self.nodes)] for index in range(partitions)]
        self.create_topic(name, partitions, {"min.insync.replicas": min(2, len(self.nodes))}, leaders, len(self.nodes))

    def leaders_end_offsets(self, topics: Topics, prefix: str = "") -> list[int]:
        by_node = [self.end_offsets(topics, prefix, node) for node in self.nodes]
        return [max(offsets) for offsets in zip(*by_node, strict=True)]

    def request_counts(self) -> collections.Counter[str]:
        """Of each of REQUESTS, at all brokers since their start."""
        counts = collections.Counter[str]()
        for port in self._count_ports.values():
            with socket.create_connection(("127.0.0.1", port), timeout=60) as connection:
                lines = connection.makefile().readlines()
            counts.update({request: int(count) for request, count in map(str.split, lines)})
        return counts


class RelayedCluster(MeteredCluster):
    """It has a second listener for clients that are `round_trip` seconds away."""

    def __init__(self, nodes: int, round_trip: float) -> None:
        super().__init__(nodes)
        self._relayed_ports = {node: (ports.free_ports(), ports.free_ports()) for node in self.nodes}
        self._relays = [Relay(*pair, round_trip) for pair in self._relayed_ports.values()]
        self.relay_address = f"127.0.0.1:{self._relayed_ports[1][0]}"

    def _properties(self, node: int) -> dict[str, object]:
        properties = super()._properties(node)
        add_relayed_listener(properties, "RELAYED", *self._relayed_ports[node])
        return properties
