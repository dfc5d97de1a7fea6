"""What a standby says about itself after holds, cancelled commands and mistakes."""

import time
import types
import unittest

from tests.end_to_end import admin, copying, kafka, source_topics
from tests.support import ports
from tests.support.process import wait_until

TIMEOUT = 180


def write(cluster, topic, count):
    source_topics.produce(cluster, topic, [(None, b"value")] * count, timestamp=int(time.time() * 1000))


class StandbyVerdict(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.a, cls.b = kafka.Cluster("3.9.2"), kafka.Cluster("4.4.0")
        kafka.start_all([cls.a, cls.b])
        for cluster in (cls.a, cls.b):
            cls.addClassCleanup(cluster.close)
        cls.lost = types.SimpleNamespace(bootstrap=[f"127.0.0.1:{ports.free_ports()}"])

    def expect(self, code, command, source, destination, *arguments):
        actual, output = copying.run(command, source, destination, *arguments)
        self.assertEqual(actual, code, output)
        return output

    def create(self, *topics):
        for topic in topics:
            self.a.create_topic(topic)
            write(self.a, topic, 100)

    def start_pipeline(self, name, *options):
        self.create(f"{name}-in", f"{name}-out")
        mirror = copying.Mirror(self.a, self.b, f"{name}-.*", "--group", f"mirrorpid-{name}", *options)
        self.addCleanup(mirror.kill)
        self.commit_and_await(name, 10)

    def commit_and_await(self, name, offset):
        admin.commit(self.a, name, f"{name}-in", {0: offset})
        wait_until(lambda: admin.committed(self.b, name, f"{name}-in") == {0: offset}, TIMEOUT, f"the offset {offset}")

    def test_a_promotion_that_times_out_leaves_offsets_held_and_a_new_group_without_any(self):
        self.start_pipeline("held")
        with admin.transaction(self.a, "held-out") as producer:
            source_topics.produce(self.a, "held-out", [(None, b"open")], **producer)
            for group in ("held", "held-new"):
                admin.commit(self.a, group, "held-in", {0: 100})
            self.expect(1, "promote", self.a, self.b, "held-.*", "--yes", "--timeout", "10s")

            def is_named():
                return "held-new: the group has no offset" in self.expect(3, "status", self.lost, self.b, "held-.*")

            wait_until(is_named, TIMEOUT, "the report")
            self.assertIn("held-new", self.expect(1, "failover", self.lost, self.b, "held-.*", "--yes"))
        self.assertEqual([admin.committed(self.b, group, "held-in") for group in ("held", "held-new")], [{0: 10}, {}])

    def test_with_a_limit_a_recreated_topic_holds_nobody_and_is_named(self):
        self.start_pipeline("scratch", "--hold-offsets", "20m")
        self.a.delete_topic("scratch-out")
        self.create("scratch-out")
        self.commit_and_await("scratch", 100)
        named = "scratch-out: group offsets have overtaken"
        self.assertIn(named, self.expect(3, "status", self.a, self.b, "scratch-.*"))
        self.assertIn(named, self.expect(1, "failover", self.lost, self.b, "scratch-.*", "--yes"))

    def test_a_recreated_former_source_gets_its_copy(self):
        self.create("back")
        self.expect(0, "mirror", self.a, self.b, "back", "--once")
        self.expect(0, "promote", self.a, self.b, "back", "--yes")
        self.a.delete_topic("back")
        self.a.create_topic("back")
        self.expect(3, "status", self.b, self.a, "back.*")
        self.expect(0, "mirror", self.b, self.a, "back.*", "--once")
        self.expect(0, "verify", self.b, self.a, "back.*")
        self.assertGreaterEqual(self.a.end_offset("back", 0), 100)

    def test_the_end_of_a_chain_that_started_late_is_not_ready(self):
        self.create("late")
        admin.commit(self.a, "slow", "late", {0: 10})
        self.expect(0, "mirror", self.a, self.b, "late", "--groups", "slow", "--once", "--start", "latest")
        onward = ("late", "--groups", "slow", "--prefix", "again.")
        self.expect(0, "mirror", self.b, self.a, *onward, "--once")
        self.assertIn("slow: the group is at offset 10", self.expect(3, "status", self.b, self.a, *onward))

    def test_a_deleted_topic_does_not_return(self):
        self.create("gone")
        self.expect(0, "mirror", self.a, self.b, "gone", "--once")
        self.expect(0, "failover", self.a, self.b, "gone", "--yes", "--accept=source_responds")
        write(self.a, "gone", 5)
        self.expect(0, "reverse", self.b, self.a, "gone", "--recopy", "--yes")
        self.b.delete_topic("gone")
        self.assertIn("left out", copying.run("mirror", self.a, self.b, "gone", "--once")[1])
        topics = admin.call(self.b, "Metadata", 9, {"topics": None})["topics"]
        self.assertNotIn("gone", [topic["name"] for topic in topics])

    def test_a_live_topic_that_is_empty_now_does_not_become_a_copy(self):
        self.create("live")
        self.a.delete_records("live", 50)
        self.b.create_topic("live")
        write(self.b, "live", 20)
        self.b.delete_records("live", 20)
        settings = admin.configs(self.b, "live")
        code, output = copying.run("mirror", self.a, self.b, "live", "--once")
        self.assertNotEqual(code, 0)
        self.assertIn("never was a copy", output)
        self.assertEqual((self.b.end_offset("live", 0), admin.configs(self.b, "live")), (20, settings))


if __name__ == "__main__":
    unittest.main()
