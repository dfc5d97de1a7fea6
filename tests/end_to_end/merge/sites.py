"""Two sites with one cluster id, as from one container image, and a hub with Kafka's default retention."""

import unittest

from tests.end_to_end import admin, kafka, shared_clusters
from tests.end_to_end.merge.commands import Merge
from tests.end_to_end.merge.merge_case import write
from tests.end_to_end.relays import RelayedCluster

VERSION = "4.4.0"
WEEK = 7 * 86_400_000  # ms
EU = kafka.Cluster(VERSION)
US = kafka.Cluster(VERSION, cluster_id=EU.cluster_id)
HUB = RelayedCluster(VERSION, extra={"log.retention.ms": WEEK})
AS_US = "--source-id", "us"


def create(cluster, topic, texts, configs=None):
    """Every topic has the same producer ID and sequences."""
    cluster.create_topic(topic, configs=configs)
    write(cluster, topic, texts, producer_id=7)


class SitesCase(unittest.TestCase):
    """EU is the first to use the sites' cluster id at the hub, whichever tests run."""

    @classmethod
    def setUpClass(cls):
        shared_clusters.start([EU, US, HUB])
        for cluster in (EU, US, HUB):
            admin.coordinator(cluster, "any")
        if EU.metadata("first")["error_code"]:
            create(EU, "first", ["first"])
            Merge(EU, HUB, "first").once()
