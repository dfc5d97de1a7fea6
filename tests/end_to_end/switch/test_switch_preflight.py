"""The preflight judges what the instances see of real clients, and its remedies lead to a switch."""

import unittest

from tests.end_to_end.switch import client
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster, RoutedCluster
from tests.end_to_end.switch.deployment import findings
from tests.end_to_end.versions import long_only
from tests.end_to_end.zookeeper_cluster import ZooKeeperCluster


class OldCluster(ZooKeeperCluster):
    def settings(self):
        return {"bootstrap_servers": self.bootstrap}


class Preflight(SwitchCase):
    def writer(self, deployment, bootstrap, topic):
        writer = self.client(deployment, client.librdkafka("writer"), bootstrap, topic)
        writer.wait_for("acknowledged")
        return writer

    def subscriber(self, deployment, bootstrap, *group_protocol_and_subscription):
        subscriber = self.client(
            deployment, client.librdkafka("subscriber"), bootstrap, *group_protocol_and_subscription
        )
        subscriber.wait_for("read")
        return subscriber

    def assert_skips_nothing(self, subscriber, cluster, topic):
        """From the first record that it has read."""
        end = cluster.end_offset(topic, 0)
        subscriber.wait(lambda: f"{topic} 0 {end}" in subscriber.details("read"), "the records after the switch")
        offsets = {int(details.split()[2]) for details in subscriber.details("read")}
        self.assertEqual(set(range(min(offsets), end)) - offsets, set())

    def test_a_pattern_without_commits_is_refused_and_a_rollout_under_a_classic_consumer_is_not(self):
        a, b = self.start_clusters(RoutedCluster("4.4.0"), RoutedCluster("4.4.0"))
        a.create_topic("orders")
        for cluster in (a, b):
            cluster.show_instances_at("127.0.0.2")
        deployment = self.deploy(a, b)
        self.writer(deployment, deployment.bootstrap, "orders")
        classic = self.subscriber(deployment, deployment.bootstrap, "billing", "classic", "orders")
        classic.tell("commit")
        pattern = self.subscriber(deployment, deployment.bootstrap, "audit", "consumer", "^ord.*")
        with self.subTest("the pattern"):
            deployment.wait_for_refusal(b, "uncommitted", "audit")
        pattern.tell("commit")

        deployment.stop()
        deployment.wait(lambda: a.groups_with_members() == {"billing", "audit"}, "the old instances' sessions to end")
        for cluster in (a, b):
            cluster.show_instances_at("127.0.0.3")
        deployment.start()
        for subscriber in (classic, pattern):
            subscriber.wait_for_more("committed")
        self.assertEqual(classic.details("assigned"), ["orders"], "it has joined only once")
        deployment.switch(b, "--replicas", "2", "--settle", "1s")
        for subscriber in (classic, pattern):
            self.assert_skips_nothing(subscriber, b, "orders")

    @long_only
    def test_clients_that_bypass_the_proxy_or_use_old_api_versions_are_refused_until_they_are_corrected(self):
        a, b = self.start_clusters(DefaultCluster("3.9.2"), DefaultCluster("4.4.0"))
        for topic in ("orders", "visits"):
            a.create_topic(topic)
        deployment = self.deploy(a, b)
        writer = self.writer(deployment, a.bootstrap[0], "orders")
        subscriber = self.subscriber(deployment, a.bootstrap[0], "billing", "classic", "orders")
        subscriber.tell("commit")
        pinned = self.client(deployment, client.kafka_python("pinned_writer"), deployment.bootstrap, "visits", "0.10.1")
        pinned.wait_for("acknowledged")
        for code, subject in (("bypass", "orders"), ("bypass", "billing"), ("api_version", "pinned-0.10.1")):
            with self.subTest(code=code, subject=subject):
                refusal = deployment.wait_for_refusal(b, code, subject)
        self.assertIn("Produce", str(findings(refusal, "api_version")))

        deployment.wait_until_switchable(b, "--accept", "bypass,api_version")
        accepted = deployment.run(*deployment.aimed_at(b), "--dry-run", "--accept", "bypass,api_version")
        for code in ("bypass", "api_version"):
            self.assertEqual({one["severity"] for one in findings(accepted, code)}, {"warning"})

        for one in (writer, subscriber, pinned):
            one.stop()
        writer = self.writer(deployment, deployment.bootstrap, "orders")
        subscriber = self.subscriber(deployment, deployment.bootstrap, "billing", "classic", "orders")
        subscriber.tell("commit")
        pinned = self.client(deployment, client.kafka_python("pinned_writer"), deployment.bootstrap, "visits", "2.1")
        pinned.wait_for("acknowledged")
        deployment.switch(b, "--replicas", "2", "--settle", "1s")
        for one in (writer, pinned):
            one.wait_for_more("acknowledged", 5)
        self.assert_skips_nothing(subscriber, b, "orders")

    @long_only
    def test_a_transactional_producer_at_kafka_2_8_is_refused(self):
        a, b = self.start_clusters(OldCluster("2.8.2"), DefaultCluster("4.4.0"))
        a.create_topic("orders")
        deployment = self.deploy(a, b, instances=1)
        producer = self.client(deployment, client.java("Zombie", "3.9.2"), deployment.bootstrap, "orders")
        producer.wait_for("replaced")
        deployment.wait_for_refusal(b, "transactions_unlisted", "")

        producer.close()
        deployment.switch(b, "--settle", "0s", "--accept", "transactions_unlisted")
        self.assertEqual(b.values("orders"), [b"first", b"successor before"])


if __name__ == "__main__":
    unittest.main()
