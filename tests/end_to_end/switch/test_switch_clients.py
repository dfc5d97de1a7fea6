"""Clients with unusual habits, which share one switch."""

import contextlib
import unittest

from tests.end_to_end import admin, kafka
from tests.end_to_end.switch import client
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.switch.deployment import Deployment
from tests.end_to_end.versions import IS_LONG

_TOPIC_RESOURCE, _OWN_SETTING = 2, 1  # in DescribeConfigs
PROTOCOLS = ("classic", "consumer")


def own_settings(cluster, topic):
    resource = {"resource_type": _TOPIC_RESOURCE, "resource_name": topic, "configuration_keys": None}
    (result,) = admin.call(cluster, "DescribeConfigs", 2, {"resources": [resource]})["results"]
    return {row["name"]: row["value"] for row in result["configs"] if row["config_source"] == _OWN_SETTING}


class AfterASwitch(unittest.TestCase):
    @classmethod
    def closing(cls, thing):
        return cls.enterClassContext(contextlib.closing(thing))

    @classmethod
    def start(cls, program, *arguments):
        return cls.closing(client.Client(cls.deployment, program, cls.deployment.bootstrap, *arguments))

    @classmethod
    def setUpClass(cls):
        a = cls.closing(DefaultCluster("4.4.0", extra={"message.max.bytes": 500_000}))
        cls.b = cls.closing(DefaultCluster("4.4.0"))
        kafka.start_all([a, cls.b])
        for topic in ("input", "output", "zombie", "kafkajs"):
            a.create_topic(topic)
        a.create_topic("configured", configs={"retention.ms": 86_400_000})
        cls.deployment = cls.closing(Deployment(a, cls.b))
        cls.deployment.start()

        cls.start(client.librdkafka("writer"), "input")
        cls.loop = cls.start(client.java("BatchLoop", "4.4.0"), "input", "output")
        cls.zombie = cls.start(client.java("Zombie", "3.9.2"), "zombie")
        cls.subscribers = [cls.start(client.librdkafka("subscriber"), one, one, "^.*") for one in PROTOCOLS]
        cls.kafkajs = None
        with contextlib.suppress(unittest.SkipTest):
            cls.kafkajs = cls.start(client.kafkajs("transactions"), "kafkajs")
            cls.kafkajs.wait_for("acknowledged")
        cls.loop.wait_for("committed")
        cls.zombie.wait_for("replaced")
        for subscriber in cls.subscribers:
            subscriber.wait_for("read")
        cls.deployment.switch(cls.b, "--replicas", "2", "--accept", "uncommitted")

    def test_a_fenced_java_3_9_producer_stays_fenced_after_it_has_failed_a_record(self):
        self.zombie.tell("return")
        self.zombie.wait_for("stopped")
        self.assertRegex(str(self.zombie.details("refused")), "ProducerFenced|InvalidProducerEpoch")
        expected = [b"first", b"successor before", b"successor after"]
        self.deployment.wait(lambda: len(self.b.values("zombie")) >= len(expected), "the last marker")
        self.assertEqual(self.b.values("zombie"), expected)

    def test_kafkajs_commits_each_transaction_once(self):
        if not self.kafkajs:
            self.assertFalse(IS_LONG, "kafkajs cannot be installed, and only CI may do without it")
            self.skipTest("kafkajs cannot be installed")
        self.kafkajs.wait_for_more("acknowledged", 5)
        self.kafkajs.stop()
        acknowledged = [number.encode() for number in self.kafkajs.details("acknowledged")]
        self.deployment.wait(lambda: acknowledged[-1] in self.b.values("kafkajs"), "the last marker")
        self.assertEqual(self.b.values("kafkajs"), acknowledged, self.kafkajs.details("threw"))

    def test_a_loop_that_commits_after_every_50_records_copies_each_once(self):
        self.loop.wait_for_more("committed", 2)
        self.loop.stop()
        count = int(self.loop.details("committed")[-1])
        self.deployment.wait(lambda: len(self.b.values("output")) >= count, "the last marker")
        self.assertEqual(self.b.values("output"), self.b.values("input")[:count])

    def test_subscribers_to_all_topics_get_none_of_mirrorpids(self):
        for protocol, subscriber in zip(PROTOCOLS, self.subscribers, strict=True):
            with self.subTest(protocol):
                subscriber.wait_for_more("read", 20)
                topics = {details.split()[0] for kind in ("assigned", "read") for details in subscriber.details(kind)}
                self.assertIn("input", topics)
                self.assertEqual([topic for topic in topics if topic.startswith("__mirrorpid_")], [])

    def test_a_topic_keeps_only_the_settings_that_differ_from_the_new_defaults(self):
        expected = {"retention.ms": "86400000", "max.message.bytes": "500000"}
        self.assertEqual(own_settings(self.b, "configured"), expected)


if __name__ == "__main__":
    unittest.main()
