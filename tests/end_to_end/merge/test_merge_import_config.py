"""MirrorMaker 2 and the merge that `import config` makes of its file create the same topics."""

import json
import re
import subprocess
import unittest

from tests.end_to_end import kafka, kafka_jars
from tests.end_to_end.merge import merging
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.source_topics import produce
from tests.support import mirrorpid
from tests.support.process import Process, temporary_directory, wait_until

MIRROR_MAKER_VERSION = "4.4.0"
TOPICS = (
    "orders", "Orders", "orders-7", "orders-77", "orders.tmp", "_schemas", "__private", ".hidden", "stock.replica",
    "app.internal", "app-internal", "mm2-own-internal", "mm2-old.internal", "eu.checkpoints.internal",
    "mycheckpoints.internal", "eu-checkpoints-internal", "hub.orders", "eu.hub.orders", "github.events", "orders.hub",
    "hub.", "dc-1-orders", "hub-orders", "heartbeats-of-pumps",
)
OWN_TOPICS = re.compile(  # of the brokers and the two copiers
    r"__(consumer_offsets|transaction_state|mirror.*)|mm2-(offsets|status|configs|offset-syncs)[.-].*"
    r"|(.*[.-])?heartbeats|(site|shop|eu-1)[.-]checkpoints[.-]internal"
)
STORES = ("checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", "offset.storage", "status.storage",
          "config.storage")


def topics_of(cluster):
    with cluster.connect() as connection:
        return {topic["name"] for topic in connection.call("Metadata", 11, {"topics": None})["topics"]}


class SameTopics(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.jars = kafka_jars.get(MIRROR_MAKER_VERSION, "mirror-maker")
        cls.site, cls.hub = kafka.Cluster("4.4.0"), kafka.Cluster("4.4.0")
        kafka.start_all([cls.site, cls.hub])
        cls.addClassCleanup(cls.site.close)
        cls.addClassCleanup(cls.hub.close)
        for topic in TOPICS:
            cls.site.create_topic(topic)
            produce(cls.site, topic, [(b"key", b"value")])

    def setUp(self):
        self.directory = temporary_directory("import-config-")

    def start(self, *command):
        process = Process(command, temporary_directory("import-config-") / "log")
        self.addCleanup(process.kill)
        return process

    def copies(self):
        return {topic for topic in topics_of(self.hub) if not OWN_TOPICS.fullmatch(topic)}

    def take_copies(self):
        """Returns their names, and deletes them for the next copier."""
        copies = self.copies()
        for topic in copies:
            self.hub.delete_topic(topic)
        return copies

    def wait_for_copies(self, process, has_finished):
        def is_done():
            self.assertIsNone(process.exit_code, process.log_tail())
            return has_finished()

        wait_until(is_done, merging.TIMEOUT, "the copies")
        process.terminate(merging.TIMEOUT)
        return self.take_copies()

    def topics_of_mirror_maker(self, file, copy_of_orders):
        """Its connector creates all topics before a task copies the first record."""
        java = kafka_jars.java(), "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{self.jars}/*"
        process = self.start(*java, "org.apache.kafka.connect.mirror.MirrorMaker", file)
        return self.wait_for_copies(process, lambda: end_offsets(self.hub, copy_of_orders).get(0))

    def topics_of_merge(self, file):
        out = self.directory / "out"
        arguments = "import", "config", file, "--as", "merge", "--out", out
        done = subprocess.run([mirrorpid.program(), *arguments], capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        (converted,) = out.glob("*/mirrorpid.yaml")
        process = self.start(mirrorpid.program(), "serve", "--config", converted)

        def has_no_lag():
            command = [mirrorpid.program(), "status", "--config", converted, "--format", "json"]
            status = subprocess.run(command, capture_output=True, text=True, timeout=merging.TIMEOUT)
            topics = json.loads(status.stdout)["merges"][0]["topics"] if status.returncode == 0 else []
            return topics and all(topic["lag_offsets"] == 0 for topic in topics)

        return self.wait_for_copies(process, has_no_lag)

    def compare(self, source, destination, settings, copy_of_orders):
        """Each test has its own alias for the source, so that neither copier finds the offsets of another."""
        lines = [
            f"clusters = {source}, {destination}",
            f"{source}.bootstrap.servers = {self.site.bootstrap[0]}",
            f"{destination}.bootstrap.servers = {self.hub.bootstrap[0]}",
            f"{destination}->{source}.emit.heartbeats.enabled = false",  # saves the second worker
            "plugin.discovery = service_load",  # the default scans the class path for most of a minute
            "replication.factor = 1",
            "offset.storage.partitions = 1",
            "status.storage.partitions = 1",
            *(f"{store}.replication.factor = 1" for store in STORES),
            *settings,
        ]
        file = self.directory / "mm2.properties"
        file.write_text("\n".join(lines))
        expected = self.topics_of_mirror_maker(file, copy_of_orders)
        self.assertEqual(self.topics_of_merge(file), expected)
        return expected

    def test_with_the_defaults(self):
        copies = self.compare("site", "hub", ["site->hub.enabled = true"], "site.orders")
        self.assertLessEqual({"site.mm2-own-internal", "site.mycheckpoints.internal", "site.hub."}, copies)
        self.assertFalse({"site..hidden", "site.eu.hub.orders", "site.stock.replica"} & copies)

    def test_with_the_identity_policy_and_lists_of_patterns(self):
        settings = [
            "shop->hub.enabled = true",
            "replication.policy.class = org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
            "topics = stock.*",
            r"shop->hub.topics = orders(-\\d)?, .*\\..*, __private",
            r"topics.exclude = .*\\.tmp",
        ]
        copies = self.compare("shop", "hub", settings, "orders")
        self.assertLessEqual({"orders-7", "hub.orders", "stock.replica"}, copies)
        self.assertFalse({"orders-77", "orders.tmp", ".hidden"} & copies)

    def test_with_another_alias_and_a_separator_that_is_part_of_the_destinations_alias(self):
        settings = [
            "enabled = true",  # the way back stays off, because it has no heartbeats and so no worker
            "source.cluster.alias = eu-1",
            "replication.policy.separator = -",
        ]
        copies = self.compare("plant", "dc-1", settings, "eu-1-orders")
        self.assertLessEqual({"eu-1-dc-1-orders", "eu-1-eu.checkpoints.internal"}, copies)
        self.assertFalse({"eu-1-mm2-own-internal", "eu-1-eu-checkpoints-internal"} & copies)


if __name__ == "__main__":
    unittest.main()
