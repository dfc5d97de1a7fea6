"""A failover does what it can, and its exit code says what it could not."""

import unittest

from tests.end_to_end import admin
from tests.end_to_end.switch import client, groups
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.switch.deployment import findings
from tests.end_to_end.versions import long_only
from tests.support.findings import full_text, problems_in


@long_only
class Failover(SwitchCase):
    def start(self, *topics, version="4.4.0"):
        self.a, self.b = self.start_clusters(DefaultCluster(version), DefaultCluster(version))
        for topic in topics:
            self.a.create_topic(topic)
            self.a.write(topic, b"first")
        self.deployment = self.deploy(self.a, self.b)

    def fail_over(self, cluster, exit_code, *options):
        words = (*self.deployment.aimed_at(cluster), "--failover", "--accept-data-loss", "--yes", *options)
        return self.deployment.run(*words, exit_codes=(exit_code,))

    def status(self):
        return self.deployment.run("switch", "status", exit_codes=(0, 3))

    def writer(self, topic):
        writer = self.client(self.deployment, client.librdkafka("writer"), self.deployment.bootstrap, topic)
        writer.wait_for("acknowledged")
        return writer

    def expect_writes_at(self, cluster, topic):
        end = cluster.end_offset(topic, 0)
        self.writer(topic).stop()
        self.assertGreater(cluster.end_offset(topic, 0), end)
        self.assertEqual(cluster.values(topic)[0], b"first")

    def test_clients_return_to_the_former_cluster_if_the_new_one_dies_before_reverse(self):
        self.start("orders")
        writer = self.writer("orders")
        self.deployment.switch(self.b, "--settle", "0s")
        writer.wait_for_more("acknowledged", 5)
        self.b.kill(1)
        self.assertEqual([one["severity"] for one in findings(self.fail_over(self.a, 0), "data_loss")][:1], ["warning"])
        end = self.a.end_offset("orders", 0)
        writer.wait(lambda: self.a.end_offset("orders", 0) > end + 20, "the running producer to return")
        writer.stop()
        self.expect_writes_at(self.a, "orders")

    def return_static_members(self, version):
        self.start(version=version)
        names = groups.names(["java44", "librdkafka"], ["static"], ["auto"], ["lagging"])
        members = self.enterContext(groups.Groups(self.deployment, names, session_ms=300_000))
        members.start(self.a)
        self.deployment.switch(self.b, "--settle", "1m")
        self.b.kill(1)
        self.fail_over(self.a, 0)
        members.wait_for_progress()
        self.assertEqual([members.harm(name).threw for name in names], [[], []])

    def test_static_members_return_within_their_session_on_kafka_3_9(self):
        self.return_static_members("3.9.2")

    def test_static_members_return_within_their_session_on_kafka_4_4(self):
        self.return_static_members("4.4.0")

    def test_clients_move_although_a_partition_has_no_leader_and_its_topic_is_finished_later(self):
        self.start("orders")
        self.deployment.wait_until_switchable(self.b)
        admin.coordinator(self.b, "none", key_type=1)  # like all other internal topics, on the broker that stays
        self.b.add(2)
        self.a.create_topic("spread", 2)
        self.a.write("spread", b"first")
        self.deployment.wait_for_refusal(self.b, "weak_topic", "__mirrorpid_switch")
        self.deployment.wait_until_switchable(self.b, "--accept", "weak_topic")
        self.deployment.wait(lambda: self.b.values("spread") == [b"first"], "the copy")
        self.assertEqual(set(self.b.leaders("spread").values()), {1, 2})
        self.a.kill(1)
        self.b.stop(2)

        # Whether its consumers have passed the copy's end cannot be seen without the partition's leader.
        incomplete = self.fail_over(self.b, 3, "--accept", "stop_consumers")
        self.assertEqual(incomplete["result"], "incomplete")
        self.assertIn("spread", str(findings(incomplete, "unfinished")))
        self.expect_writes_at(self.b, "orders")

        self.b.start(2)
        self.deployment.wait(lambda: not findings(self.status(), "unfinished"), "the instances to finish the topic")
        self.expect_writes_at(self.b, "spread")

    def test_a_topic_that_reverse_has_left_diverged_is_named_by_the_failover_and_opened_by_cancel(self):
        self.start("orders", "recreated")
        self.deployment.switch(self.b, "--settle", "0s")
        self.b.delete_topic("recreated")
        self.b.create_topic("recreated")
        self.b.write("recreated", b"other")
        self.b.write("orders", b"second")
        self.deployment.wait_for_phase("idle")
        reversal = self.deployment.run("reverse", "--yes", exit_codes=(3,))
        states = {one["topic"]: one["state"] for one in reversal["topics"]}
        self.assertEqual(states, {"orders": "mirroring", "recreated": "diverged"})
        self.deployment.wait(lambda: self.a.values("orders") == [b"first", b"second"], "the other topic's copy")

        self.b.kill(1)
        (fenced,) = findings(self.fail_over(self.a, 3), "left_fenced")
        self.assertEqual(fenced["subjects"], ["recreated"])
        self.assertIn("switch cancel", fenced["remedy"])
        self.expect_writes_at(self.a, "orders")
        self.deployment.run("switch", "cancel", "--yes")
        self.expect_writes_at(self.a, "recreated")

    def test_status_exits_with_3_once_a_copy_has_diverged(self):
        self.start("orders")
        self.deployment.wait_until_switchable(self.b)
        self.deployment.wait(lambda: self.b.values("orders") == [b"first"], "the copy")
        self.deployment.run("switch", "status")
        self.b.write("orders", b"stray")
        self.a.write("orders", b"second")
        self.deployment.wait(lambda: "orders" in full_text(problems_in(self.status())), "the divergence to be reported")
        self.assertIn("orders", str(self.deployment.run("switch", "status", exit_codes=(3,))["findings"]))


if __name__ == "__main__":
    unittest.main()
