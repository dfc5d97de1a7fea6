"""The clusters behind the instances."""

import time

from tests.end_to_end import admin, kafka, relays, source_topics
from tests.end_to_end.switch.applications import committed_records

# What the tests' brokers set only to be quick or predictable.
_TUNING = (
    "auto.create.topics.enable",
    "log.retention.ms",
    "log.segment.bytes",
    "offsets.topic.num.partitions",
    "transaction.state.log.num.partitions",
)


class _Cluster(kafka.Cluster):
    """Its node ids need not include 1, and a new group has Kafka's default delay."""

    def _properties(self, node):
        properties = super()._properties(node)
        del properties["group.initial.rebalance.delay.ms"]
        return properties | self.extra

    def connect(self, node=1, timeout=60.0):
        if node not in self.nodes or not self.is_running(node):
            node = self.running_node()
        return super().connect(node, timeout)

    def settings(self):
        """The cluster in the instances' file."""
        return {"bootstrap_servers": self.bootstrap}

    def topics(self):
        with self.connect() as connection:
            return {topic["name"] for topic in connection.call("Metadata", 9, {"topics": None})["topics"]}

    def groups_with_members(self):
        groups = admin.call(self, "ListGroups", 4, {})["groups"]
        return {group["group_id"] for group in groups if group["group_state"] != "Empty"}

    def write(self, topic, *values):
        """One batch without a producer ID, to partition 0."""
        source_topics.produce(self, topic, [(None, value) for value in values], timestamp=int(time.time() * 1000))

    def values(self, topic, partition=0):
        return [record.value for record in committed_records(self, topic)[partition]]


class SwitchCluster(_Cluster):
    """Its sessions are short, because going back waits for their end. So are its heartbeats, which `settle` awaits."""

    def __init__(self, version, extra=None, session_ms=15_000, heartbeat_ms=1000, **options):
        sessions = {
            f"group.{protocol}.{bound}{key}": value
            for protocol in ("consumer", "streams")
            for bound in ("min.", "")
            for key, value in (("session.timeout.ms", session_ms), ("heartbeat.interval.ms", heartbeat_ms))
        }
        super().__init__(version, extra=sessions | (extra or {}), **options)


class DefaultCluster(_Cluster):
    """Has Kafka's default settings, except for its threads, its memory and the replicas of Kafka's own topics."""

    def _properties(self, node):
        return {name: value for name, value in super()._properties(node).items() if name not in _TUNING} | self.extra


class RoutedCluster(DefaultCluster, relays.RelayedCluster):
    """Instances reach it through relays, so a test can choose the address from which they seem to come."""

    def settings(self):
        return {"bootstrap_servers": self.relayed.bootstrap}

    def show_instances_at(self, host):
        for relay in self.relays.values():
            relay.source_host = host
