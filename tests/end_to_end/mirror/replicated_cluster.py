"""A cluster in which a test moves leaders and interrupts replication while all brokers keep serving clients."""

import contextlib
import socket

from tests.end_to_end import admin, kafka
from tests.end_to_end.relays import Relay
from tests.support import ports
from tests.support.process import wait_until

_TIMEOUT = 300  # seconds


class _ReplicationRelay(Relay):
    def __init__(self, target):
        super().__init__(target)
        # Accepted sockets inherit the option. Without it a delayed ACK holds up each response to a follower.
        self._listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def cut_all(self):
        """Whether all connections have ended; cut() alone lets each forward one more read."""
        self.cut()
        with self._lock:
            return not any(connection.is_alive() for connection in self._connections)


class ReplicatedCluster(kafka.Cluster):
    """Its brokers reach one another through relays; clients and the controller use direct connections."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self._relays = {}

    def launch(self):
        self._relays = {node: _ReplicationRelay(("127.0.0.1", ports.free_ports())) for node in self.nodes}
        super().launch()

    def close(self):
        for relay in self._relays.values():
            relay.close()
        super().close()

    def _properties(self, node):
        relay = self._relays[node]
        properties = super()._properties(node)
        properties["listeners"] += f",REPLICATION://127.0.0.1:{relay.target[1]}"
        properties["advertised.listeners"] += f",REPLICATION://127.0.0.1:{relay.port}"
        properties["listener.security.protocol.map"] += ",REPLICATION:PLAINTEXT"
        return properties | {
            "inter.broker.listener.name": "REPLICATION",
            "auto.leader.rebalance.enable": "false",
            "replica.lag.time.max.ms": 5000,
            "broker.heartbeat.interval.ms": 500,  # a controlled shutdown takes several heartbeats
        }

    @contextlib.contextmanager
    def without_followers(self, leader):
        """No broker can fetch from `leader`, so its followers leave the ISR of each partition that is written to."""
        relay = self._relays[leader]
        target = relay.target
        with socket.socket() as refusing:
            refusing.bind(("127.0.0.1", 0))
            relay.target = refusing.getsockname()
            try:
                wait_until(relay.cut_all, _TIMEOUT, "the followers' connections to close")
                yield
            finally:
                relay.target = target

    def wait_for_isr(self, topic, nodes):
        """Waits until the ISR of partition 0 is `nodes`."""
        wait_until(lambda: set(self._partition(topic)["isr_nodes"]) == set(nodes), _TIMEOUT, f"ISR {nodes} of {topic}")

    def wait_for_leader(self, topic, node):
        """Waits until `node` serves partition 0 as its leader."""

        def leads():
            return self.leaders(topic)[0] == node and self.end_offset(topic, 0, node) is not None

        wait_until(leads, _TIMEOUT, f"node {node} to lead {topic}")

    def wait_fully_replicated(self):
        def is_fully_replicated():
            with self.connect() as connection:
                topics = connection.call("Metadata", 11)["topics"]
            return all(set(p["isr_nodes"]) == set(p["replica_nodes"]) for topic in topics for p in topic["partitions"])

        wait_until(is_fully_replicated, _TIMEOUT, "all replicas to be in sync")

    def prefer_leader(self, topic, node):
        """Makes `node` the first replica of partition 0. The leader stays until elect_preferred_leader."""
        replicas = sorted(self._partition(topic)["replica_nodes"], key=lambda replica: replica != node)
        admin.reassign(self, topic, {0: replicas})
        wait_until(lambda: self._partition(topic)["replica_nodes"] == replicas, _TIMEOUT, "the reassignment")

    def elect_preferred_leader(self, topic):
        self.wait_for_leader(topic, admin.elect_preferred(self, topic))

    def _partition(self, topic):
        return next(p for p in self.metadata(topic)["partitions"] if p["partition_index"] == 0)
