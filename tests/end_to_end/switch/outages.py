"""Ordinary failures of an active cluster of three brokers, while the other cluster is off."""

from tests.end_to_end import admin
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.support.process import wait_until

JOURNAL = "__mirrorpid_switch"
_TIMEOUT = 300  # seconds


def three_brokers():
    """All are controllers, so that each can stop."""
    extra = {"default.replication.factor": 3, "min.insync.replicas": 2}
    return DefaultCluster("4.4.0", nodes=3, controllers=3, extra=extra)


def wait_fully_replicated(cluster):
    def is_in_sync():
        topics = admin.call(cluster, "Metadata", 9, {"topics": None})["topics"]
        return all(len(one["isr_nodes"]) == len(one["replica_nodes"]) for t in topics for one in t["partitions"])

    wait_until(is_in_sync, _TIMEOUT, "all replicas to be in sync")


def journal_leader(cluster):
    return cluster.leaders(JOURNAL)[0]


def wait_for_heartbeats(cluster):
    """Until the journal has a running leader, and grows."""
    ends = set()

    def has_grown():
        leader = journal_leader(cluster)
        if leader in cluster.nodes and cluster.is_running(leader):
            ends.add(cluster.end_offset(JOURNAL, 0, leader))
        return len(ends - {None}) > 3

    wait_until(has_grown, _TIMEOUT, "the instances' heartbeats")


def interrupt(cluster, node, end):
    """`end(node)` stops or kills a broker. It returns once the instances have done without it."""
    end(node)
    wait_for_heartbeats(cluster)
    cluster.start(node)
    wait_fully_replicated(cluster)


def elect_preferred_leaders(cluster):
    """After restarts, so that every broker leads partitions again."""
    for topic in cluster.topics() - {"__consumer_offsets", "__transaction_state"}:
        for partition in cluster.leaders(topic):
            admin.elect_preferred(cluster, topic, partition)
