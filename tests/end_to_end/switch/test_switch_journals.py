"""A deployment knows which journal is its own, and what it moves."""

import contextlib
import unittest

from tests.end_to_end import admin, source_topics
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.switch.deployment import TIMEOUT, Deployment, findings
from tests.end_to_end.switch.outages import JOURNAL
from tests.end_to_end.versions import long_only
from tests.proxy.test_released import assert_keeps


def producer_of(cluster, transactional_id):
    node = admin.coordinator(cluster, transactional_id, key_type=1)
    request = {"transactional_ids": [transactional_id]}
    (state,) = admin.call(cluster, "DescribeTransactions", 0, request, node)["transaction_states"]
    return state["producer_id"], state["producer_epoch"]


class Journals(SwitchCase):
    def clusters_with(self, *topics):
        clusters = self.start_clusters(*(DefaultCluster("4.4.0") for _ in topics))
        for cluster, topic in zip(clusters, topics, strict=True):
            if topic:
                cluster.create_topic(topic)
                cluster.write(topic, topic.encode())
        return clusters

    def test_the_journal_of_an_earlier_migration_keeps_instances_from_starting_until_it_is_ended(self):
        x, a, b = self.clusters_with("earlier", "orders", None)
        earlier = self.deploy(x, b, instances=1)
        earlier.switch(b, "--settle", "0s")
        self.assertTrue(findings(earlier.run("switch", "end", "--yes", exit_codes=(3,)), "replicas_running"))
        earlier.stop()
        x.kill(1)

        deployment = self.enterContext(contextlib.closing(Deployment(a, b, instances=1)))
        deployment.launch(0)
        self.assertNotEqual(deployment.instances[0].wait(TIMEOUT), 0)
        for text in (x.cluster_id, b.bootstrap[0], "`destination`", "mirrorpid switch end"):
            self.assertIn(text, deployment.instances[0].log())
        self.assertEqual(a.topics(), {"orders"})

        self.assertEqual(deployment.run("switch", "end", "--dry-run")["result"], "planned")
        self.assertIn(JOURNAL, b.topics())
        ended = deployment.run("switch", "end", "--yes")
        self.assertEqual(ended["result"], "done")
        assert_keeps(self, "switch end", ended)
        deployment.wait(lambda: JOURNAL not in b.topics(), "the journal to be gone")
        deployment.switch_settings = {"exclude": ["earlier"]}
        deployment.write_files()
        deployment.start()
        self.assertEqual(deployment.state()["active_cluster"], a.cluster_id)
        deployment.switch(b, "--settle", "0s")
        self.assertEqual((b.values("orders"), b.values("earlier")), ([b"orders"], [b"earlier"]))
        self.assertNotIn("earlier", a.topics())

    @long_only
    def test_no_switch_begins_while_instances_select_different_topics(self):
        a, b = self.clusters_with("orders", None)
        a.create_topic("visits")
        a.write("visits", b"visit")
        first = self.deploy(a, b, instances=1, switch={"exclude": ["visits"]})
        second = self.deploy(a, b, instances=1, switch={"exclude": ["orders"]})
        for deployment in (first, second):
            deployment.wait_for_refusal(b, "selection", "")
        self.assertTrue(findings(first.run(*first.aimed_at(b), "--yes", exit_codes=(3,)), "selection"))

        for deployment in (first, second):
            deployment.switch_settings = {}
            deployment.write_files()
            deployment.restart()
        first.switch(b, "--replicas", "2", "--settle", "0s")
        self.assertEqual((b.values("orders"), b.values("visits")), ([b"orders"], [b"visit"]))

    @long_only
    def test_a_transactional_id_that_has_moved_by_hand_is_refused_and_not_fenced(self):
        a, b = self.clusters_with("orders", None)
        for cluster in (a, b):
            cluster.create_topic("moved")
            source_topics.produce_transaction(cluster, "moved", source_topics.records(1))
        producer = producer_of(b, "moved")
        deployment = self.deploy(a, b, instances=1, switch={"exclude": ["moved"]})
        deployment.wait_for_refusal(b, "transaction_used", "moved")
        deployment.run(*deployment.aimed_at(b), "--yes", exit_codes=(3,))
        self.assertEqual(producer_of(b, "moved"), producer)

        moved = deployment.switch(b, "--settle", "0s", "--accept", "transaction_used")
        self.assertEqual([one["severity"] for one in findings(moved, "transaction_used")], ["warning"])


if __name__ == "__main__":
    unittest.main()
