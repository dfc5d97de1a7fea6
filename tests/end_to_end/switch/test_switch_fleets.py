"""Groups whose members have the same client id, and start and stop during a switch. Everything has its defaults."""

import collections
import contextlib
import itertools
import unittest

from tests.end_to_end import admin
from tests.end_to_end.switch import applications, client, fleets
from tests.end_to_end.switch.applications import committed_records, now
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster, SwitchCluster
from tests.end_to_end.versions import extent, long_only
from tests.support.findings import codes_of, problems_in

SWITCHES = extent("MIRRORPID_SWITCHES", 2, full=10)


def member_count(cluster, group):
    arguments = ("--bootstrap-server", cluster.bootstrap[0], "--describe", "--members", "--group", group)
    return sum(line.split()[:1] == [group] for line in cluster.tool("ConsumerGroupCommand", *arguments).splitlines())


@long_only
class Fleets(SwitchCase):
    def start(self, size, *kinds, extra=None):
        """The clusters' brokers have other node ids."""
        clusters = DefaultCluster("4.4.0", extra=extra), DefaultCluster("4.4.0", node_ids=[2])
        self.a, self.b = self.start_clusters(*clusters)
        self.a.create_topic(fleets.TOPIC, fleets.PARTITIONS)
        self.deployment = self.deploy(self.a, self.b, timeout=300)
        arguments = (self.deployment.bootstrap, fleets.TOPIC, fleets.PARTITIONS)
        self.writer = self.client(self.deployment, client.librdkafka("writer"), *arguments)
        started = [fleets.Fleet(self.deployment, self.a, kind, size) for kind in kinds]
        self.fleets = [self.enterContext(contextlib.closing(fleet)) for fleet in started]
        for fleet in self.fleets:
            fleet.wait_for_progress()
            if fleet.kind != "streams":  # its tasks move only after probing rebalances
                fleet.wait_for_readers(size)
        self.since = now()

    def finish(self, cluster):
        for fleet in self.fleets:
            fleet.tell("rest")
            fleet.wait_for_progress()
        self.writer.stop()
        for fleet in self.fleets:
            with self.subTest(fleet.kind):
                fleet.check(self, cluster)
                self.assertEqual([one for one in fleet.events("lost") if one.time > self.since], [])
                self.assertEqual(fleet.needless_restores(self.since), [])

    def test_pods_that_start_during_settle_commit_no_record_twice(self):
        self.start(3, "slowexact", "cooperative")
        command = self.deployment.begin_switch(self.b)
        self.deployment.wait(lambda: '"step":"settle"' in command.log(), "the step settle")
        for fleet in self.fleets:
            fleet.tell("grow")
        self.assert_clean(self.deployment, self.deployment.result(command), 2)
        for fleet in self.fleets:
            fleet.wait_for_readers(6)
        self.finish(self.b)
        self.assertEqual(self.fleets[1].repeated(self.since), [])

    def test_sarama_and_franz_go_move_to_another_node_id_and_back(self):
        self.start(20, "sarama", "franz")
        writers = {}
        for kind in ("writer", "idempotent"):
            self.a.create_topic(kind, 2)
            writers[kind] = self.client(self.deployment, fleets.go_program(), self.deployment.bootstrap, kind)
            writers[kind].wait_for("acknowledged")
        for target in (self.b, self.a):
            self.assert_clean(self.deployment, self.deployment.switch(target), 2)
            for fleet in self.fleets:
                fleet.wait_for_progress()
            self.deployment.reverse()
            counts = {group: member_count(target, group) for group in ("sarama", "franz")}
            self.assertEqual(counts, {"sarama": 20, "franz": 20}, "no member has joined twice")
        self.finish(self.a)
        self.assertEqual([fleet.repeated(self.since) for fleet in self.fleets], [[], []])
        for kind, writer in writers.items():
            writer.stop()
            stored = [int(one.value) for records in committed_records(self.a, kind).values() for one in records]
            acknowledged = list(map(int, writer.details("acknowledged")))
            self.assertEqual(sorted(stored if kind == "idempotent" else set(stored)), acknowledged)

    def test_the_asynchronous_producer_of_sarama_fails_no_send_and_keeps_its_order(self):
        for node_ids in ([1], [2]):
            with self.subTest(node_ids=node_ids):
                active, standby = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0", node_ids=node_ids))
                active.create_topic("async", 3)
                deployment = self.deploy(active, standby)
                writer = self.client(deployment, fleets.go_program(), deployment.bootstrap, "async")
                for _ in range(max(SWITCHES // 2, 2)):  # at least there and back
                    writer.wait_for_more("sent", 100)
                    deployment.switch(standby, "--settle", "0s")
                    deployment.reverse()
                    active, standby = standby, active
                writer.stop()
                logs = [list(map(int, active.values("async", partition))) for partition in range(3)]
                sent, failed = int(writer.details("sent")[-1]), collections.Counter(writer.details("failed"))
                swapped = sum(one >= other for log in logs for one, other in itertools.pairwise(log))
                print(f"{sent} sends, {failed.total()} failed, {swapped} out of order", flush=True)
                self.assertEqual((failed, swapped, sum(map(len, logs))), ({}, 0, sent))

    def test_idempotent_sarama_writes_to_a_partition_that_had_forgotten_it(self):
        self.start(0, extra={"producer.id.expiration.ms": 3000, "producer.id.expiration.check.interval.ms": 500})
        self.a.create_topic("idempotent")
        writer = self.client(self.deployment, fleets.go_program(), self.deployment.bootstrap, "idempotent")
        writer.wait_for("acknowledged", 5)
        writer.tell("pause")
        request = {"topics": [{"name": "idempotent", "partition_indexes": [0]}]}

        def is_forgotten():
            (topic,) = admin.call(self.a, "DescribeProducers", 0, request)["topics"]
            return not topic["partitions"][0]["active_producers"]

        self.deployment.wait(is_forgotten, "the producer to expire")
        self.deployment.switch(self.b)
        writer.tell("resume")
        writer.wait_for_more("acknowledged", 20)
        writer.stop()
        self.assertEqual(self.b.values("idempotent"), [number.encode() for number in writer.details("acknowledged")])

    def test_a_protocol_that_the_standby_has_turned_off_refuses_the_switch(self):
        classic = {"group.coordinator.rebalance.protocols": "classic"}
        a, b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0", classic))
        deployment = self.deploy(a, b)
        self.start_clients(deployment, a, {"new": (applications.librdkafka(), ("idempotent", "consumer"))})
        deployment.wait_for_refusal(b, "group_protocol", "group.coordinator.rebalance.protocols")

    def churn(self, *kinds):
        self.start(20, *kinds)
        for fleet in self.fleets:
            fleet.tell("churn")
        active, standby = self.a, self.b
        for number in range(SWITCHES):
            report = self.deployment.switch(standby, exit_codes=(0, 3))
            # A member that stops while it has no connection sends no LeaveGroup, and counts as late.
            with self.subTest(switch=number + 1):
                self.assertLessEqual(set(codes_of(problems_in(report))), {"member_late"})
            active, standby = standby, active
            for fleet in self.fleets:
                fleet.wait_for_progress()
            self.deployment.wait_until_reversible()
            self.deployment.reverse()
        self.finish(active)

    def test_exactly_once_loops_come_and_go_through_switches(self):
        self.churn("exact", "eager", "consumer")

    def test_streams_instances_come_and_go_through_switches(self):
        self.churn("streams")

    def test_go_members_come_and_go_through_switches(self):
        self.churn("sarama", "franz")


if __name__ == "__main__":
    unittest.main()
