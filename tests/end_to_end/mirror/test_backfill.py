"""The first copy of a history with many holes, to three replicas."""

import json
import types
import unittest

from tests.end_to_end import admin, copying, kafka, log_events, source_topics
from tests.end_to_end.mirror import histories
from tests.end_to_end.mirror.backfill_case import FORCED, TIMEOUT, Backfill
from tests.support import ports
from tests.support.process import wait_until

NOT_ENOUGH_REPLICAS = 19


class WholeBackfill(Backfill):
    def test_the_trial_and_the_dry_run_predict_the_backfill(self):
        self.create("predicted")
        output = self.succeed("mirror", "predicted", "--dry-run", "--trial", "--format", "json")
        report = json.loads(next(line for line in output.splitlines() if line.startswith('{"trial"')))
        self.assertEqual(report["topics"][0]["backlog"], "backfill")
        self.assertEqual({row["step"]: row["result"] for row in report["trial"]}["backfill"], "works")
        self.assertIn(f"topic=predicted {log_events.FIRST_COPY_DONE}", self.succeed("mirror", "predicted", "--once"))
        self.assertTrue(histories.is_restored(self.destination, "predicted"))
        self.succeed("verify", "predicted")

    def test_another_instance_resumes_and_restores_the_assignment(self):
        assignment = self.interrupt_backfill("resumed")
        code, output = copying.run("status", self.source, self.destination, "resumed")
        self.assertEqual((code, "[seeding] resumed" in output), (3, True), output)
        self.succeed("mirror", "resumed", "--once")
        self.assertTrue(histories.is_restored(self.destination, "resumed"))
        self.assertEqual(self.replicas("resumed"), assignment)
        self.succeed("verify", "resumed")

    def test_a_failover_restores_the_assignment(self):
        assignment = self.interrupt_backfill("failed-over")
        self.fail_over_incomplete("failed-over", "seeding")
        self.assertTrue(histories.is_restored(self.destination, "failed-over", "promoted"))
        self.assertEqual(self.replicas("failed-over"), assignment)
        self.fail_over_incomplete("failed-over", "incomplete_copy")


class BackfillOnKafka36(WholeBackfill, unittest.TestCase):
    version = "3.6.2"  # asks for min.insync.replicas even of a single replica


class BackfillOnKafka44(WholeBackfill, unittest.TestCase):
    version = "4.4.0"


class BrokerFailures(Backfill, unittest.TestCase):
    """The added brokers are no controllers, so they may be stopped."""

    version = "4.4.0"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.source.create_topic("first")
        copying.run("mirror", cls.source, cls.destination, "first", "--once")  # places the mirror's own topics
        cls.destination.add(4)

    def reassign(self, topic, nodes):
        admin.reassign(self.destination, topic, {0: nodes, 1: nodes})
        wait_until(lambda: list(self.replicas(topic).values()) == [nodes] * 2, TIMEOUT, "the reassignment")

    def test_a_retired_broker_is_not_assigned_again(self):
        self.destination.add(5)
        self.interrupt_backfill("moved")
        self.reassign("moved", [4])
        self.destination.remove(5)
        self.succeed("mirror", "moved", "--once")
        self.assertTrue(histories.is_restored(self.destination, "moved"))
        self.assertTrue(all(4 in nodes and 5 not in nodes for nodes in self.replicas("moved").values()))
        self.succeed("verify", "moved")

    def test_a_removal_of_the_followers_that_waits_for_a_stopped_broker_is_cancelled(self):
        """The test repeats the backfill's reassignment, as if that had arrived just after its leader was stopped."""
        assignment = self.interrupt_backfill("waiting")
        admin.reassign(self.destination, "waiting", assignment)
        wait_until(lambda: histories.in_sync_counts(self.destination, "waiting") == [3, 3], TIMEOUT, "the followers")
        stopped = max(assignment[0][1:])
        self.destination.stop(stopped)
        try:
            admin.reassign(self.destination, "waiting", {0: [stopped]})
            wait_until(lambda: self.replicas("waiting")[0][0] == stopped, TIMEOUT, "the reassignment to begin")
            mirror = copying.Mirror(self.source, self.destination, "waiting", "--rate", "100KiB")
            self.addCleanup(mirror.kill)
            done = f"topic=waiting {log_events.FIRST_COPY_DONE}"
            wait_until(lambda: done in mirror.log(), TIMEOUT, "the end of the backfill")
        finally:
            self.destination.start(stopped)

        def in_sync():
            rows = self.destination.metadata("waiting")["partitions"]
            return next(row["isr_nodes"] for row in rows if row["partition_index"] == 0)

        wait_until(lambda: stopped in in_sync(), TIMEOUT, "the broker to catch up")
        self.assertCountEqual(self.replicas("waiting")[0], assignment[0])

    def test_the_remedy_for_a_lost_only_replica_works(self):
        self.interrupt_backfill("lost")
        self.reassign("lost", [4])
        self.destination.stop(4)
        self.addCleanup(self.destination.start, 4)
        code, output = copying.run("failover", self.source, self.destination, "lost", *FORCED, "--timeout", "5s")
        self.assertEqual((code, "--election-type unclean" in output), (1, True), output)
        election = {"election_type": 1, "topic_partitions": [{"topic": "lost", "partitions": [0, 1]}]}
        admin.call(self.destination, "ElectLeaders", 1, election)
        self.fail_over_incomplete("lost", "incomplete_copy")


class FollowerDown(Backfill, unittest.TestCase):
    version = "3.9.2"
    controllers = 3  # any broker may be the one that is stopped

    def test_a_backfill_ends_as_an_under_replicated_copy(self):
        self.interrupt_backfill("short")
        (idle,) = sorted(set(self.destination.nodes) - set(self.destination.leaders("short").values()))[-1:]
        self.destination.stop(idle)
        self.addCleanup(self.destination.start, idle)
        self.assertIn("[unconfirmed_end] short", self.fail_over_incomplete("short", "seeding"))
        (topic,) = admin.call(self.destination, "Metadata", 11, {"topics": [{"name": "short"}]})["topics"]
        self.assertEqual([len(row["isr_nodes"]) for row in topic["partitions"]], [2, 2])
        # A broker can learn of the change after the failover has exited. No mirror runs that could make it instead.
        setting = "min.insync.replicas"
        wait_until(lambda: admin.configs(self.destination, "short")[setting] == "2", TIMEOUT, f"{setting}=2")


class TooFewReplicas(Backfill, unittest.TestCase):
    version = "4.4.0"
    controllers = 3

    def test_one_replica_acknowledges_no_record_after_a_failover(self):
        self.destination.create_topic("strict", 2, {"min.insync.replicas": 3}, replication_factor=3)
        self.interrupt_backfill("strict")
        (idle,) = sorted(set(self.destination.nodes) - set(self.destination.leaders("strict").values()))[-1:]
        self.destination.stop(idle)
        lost = types.SimpleNamespace(bootstrap=[f"127.0.0.1:{ports.free_ports()}"])
        code, output = copying.run("failover", lost, self.destination, "strict", "--yes", "--timeout", "15s")
        self.assertEqual(code, 1, output)
        with self.assertRaisesRegex(AssertionError, f"'error_code': {NOT_ENOUGH_REPLICAS},"):
            source_topics.produce(self.destination, "strict", source_topics.records(1))


class ThreeSites(unittest.TestCase):
    def test_sites_that_mirror_each_other_settle_on_a_fixed_set_of_topics(self):
        sites = {name: kafka.Cluster("4.4.0") for name in "abc"}
        kafka.start_all(list(sites.values()))
        for site in sites.values():
            self.addCleanup(site.close)
            site.create_topic("orders")
        mirrors = {
            (source, destination): copying.Mirror(sites[source], sites[destination], ".*", "--prefix", f"{source}-")
            for source in sites
            for destination in sites
            if source != destination
        }
        for mirror in mirrors.values():
            self.addCleanup(mirror.kill)
        # Of a site's five topics, three have passed each other site.
        for mirror in mirrors.values():
            wait_until(lambda one=mirror: one.log().count(log_events.TOPIC_LEFT_OUT) == 3, TIMEOUT, "those topics")
        with sites["a"].connect() as connection:
            names = {topic["name"] for topic in connection.call("Metadata", 9, {"topics": None})["topics"]}
        expected = {"orders", "b-orders", "c-orders", "b-c-orders", "c-b-orders"}
        self.assertEqual({name for name in names if not name.startswith("__")}, expected)


if __name__ == "__main__":
    unittest.main()
