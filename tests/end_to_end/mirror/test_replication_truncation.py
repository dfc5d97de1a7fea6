"""An unclean leader election takes the last 50 records from a source or from a copy. Runs with MIRRORPID_LONG=1."""

import unittest

from tests.end_to_end import kafka
from tests.end_to_end.merge import merging
from tests.end_to_end.mirror.replicated_cluster import ReplicatedCluster
from tests.end_to_end.mirror_runs import MirrorRunTest, paused
from tests.end_to_end.source_topics import produce, produce_transaction, records
from tests.end_to_end.versions import IS_LONG
from tests.support.mirrorpid import Mirrorpid, Source

SURVIVOR, LEADER = 1, 2


@unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
class UncleanElection(MirrorRunTest):
    @classmethod
    def setUpClass(cls):
        extra = {"unclean.leader.election.enable": "true", "default.replication.factor": 2}
        cls.lossy = ReplicatedCluster("4.4.0", nodes=2, extra=extra)
        cls.stable = kafka.Cluster("4.4.0")
        kafka.start_all([cls.lossy, cls.stable])
        cls.addClassCleanup(cls.lossy.close)
        cls.addClassCleanup(cls.stable.close)
        for topic in ("__consumer_offsets", "__transaction_state"):
            cls.lossy.create_topic(topic, 1, {"cleanup.policy": "compact"}, leaders=[SURVIVOR])

    def setUp(self):
        if not self.lossy.is_running(LEADER):
            self.lossy.start(LEADER)

    def copy_with_unreplicated_tail(self, mirror, topic):
        """Copies 100 records, of which the follower in the lossy cluster gets the first 50. The last batch has one
        record, so comparing that batch says nothing about the offsets before it."""
        produce(self.source, topic, records(50, "replicated"))
        self.wait_copied(mirror, topic)
        self.enterContext(self.lossy.without_followers(LEADER))
        for count in (49, 1):
            produce(self.source, topic, records(count, "unreplicated"))
            self.wait_copied(mirror, topic)
        self.lossy.wait_for_isr(topic, [LEADER])

    def lose_tail(self, topic):
        self.lossy.stop(LEADER)
        self.lossy.wait_for_leader(topic, SURVIVOR)

    def check_truncated_source_stops(self, topic, session_expires):
        self.source, self.destination = self.lossy, self.stable
        self.source.create_topic(topic, leaders=[LEADER], replication_factor=2)
        with self.mirror(topic, "--session-timeout", "10s" if session_expires else "120s") as mirror:
            self.copy_with_unreplicated_tail(mirror, topic)
            with paused(mirror):
                self.lose_tail(topic)
                self.assertEqual(self.source.end_offset(topic, 0), 50)
                produce_transaction(self.source, topic, records(49, "regrown"))  # its marker takes offset 99
                produce(self.source, topic, records(10, "later"))
                if session_expires:
                    expiry = f"{self.mirror_group} has failed"
                    self.wait_for(mirror, lambda: expiry in self.source.broker_log(), "the session to expire")
            self.wait_stopped(mirror, topic, 100)
        with self.running("verify", topic) as verify:
            self.assert_exits(verify, 3)

    def test_a_source_that_regrows_while_the_mirror_is_paused_stops_the_partition(self):
        self.check_truncated_source_stops("short-pause", session_expires=False)

    def test_a_source_that_regrows_while_the_mirror_is_out_of_its_group_stops_the_partition(self):
        self.check_truncated_source_stops("long-pause", session_expires=True)

    def test_a_merge_that_was_stopped_goes_back_to_the_truncation(self):
        topic = "merged"
        self.lossy.create_topic(topic, leaders=[LEADER], replication_factor=2)
        proxy = self.enterContext(Mirrorpid([Source("lossy", self.lossy.cluster_id)], self.stable.bootstrap))
        produce(self.lossy, topic, records(50, "replicated"))
        self.enterContext(self.lossy.without_followers(LEADER))
        produce(self.lossy, topic, records(50, "unreplicated"))
        merging.once(self.lossy, proxy.address("lossy"), topic)
        self.lose_tail(topic)
        produce(self.lossy, topic, records(60, "regrown"))
        self.assertIn("code=source_truncated", merging.once(self.lossy, proxy.address("lossy"), topic))
        self.assertEqual(self.stable.end_offset(topic, 0), 160)

    def test_a_merge_copies_again_what_its_destination_has_lost_and_another_producer_has_refilled(self):
        topic = "refilled"
        self.stable.create_topic(topic)
        self.lossy.create_topic(topic, leaders=[LEADER], replication_factor=2)
        produce(self.stable, topic, records(50, "replicated"))
        proxy = self.enterContext(Mirrorpid([Source("stable", self.stable.cluster_id)], self.lossy.bootstrap))
        self.lossy.create_topic("__mirrorpid_merges", 1, {"cleanup.policy": "compact"}, leaders=[SURVIVOR])
        merging.once(self.stable, proxy.address("stable"), topic)
        self.enterContext(self.lossy.without_followers(LEADER))
        produce(self.stable, topic, records(100, "unreplicated"))
        merging.once(self.stable, proxy.address("stable"), topic)
        self.lose_tail(topic)
        produce(self.lossy, topic, records(120, "refilled"))
        self.assertIn("code=destination_truncated", merging.once(self.stable, proxy.address("stable"), topic))
        self.assertEqual(self.lossy.end_offset(topic, 0), 270)

    def test_an_idle_copy_gets_its_lost_records_again(self):
        topic = "idle"
        self.source, self.destination = self.stable, self.lossy
        self.source.create_topic(topic)
        self.destination.create_topic(topic, leaders=[LEADER], replication_factor=2)
        with self.mirror(topic) as mirror:
            self.copy_with_unreplicated_tail(mirror, topic)
            self.assertEqual(self.destination.raw_batches(topic, 0, SURVIVOR)[-1].last_offset, 49)
            self.lose_tail(topic)
            self.wait_copied(mirror, topic)
            self.assert_same(topic)
