"""What a mirror may write to and delete, between clusters whose copies have three replicas."""

import json
import time
import unittest

from tests.end_to_end import admin, copying, kafka, source_topics
from tests.end_to_end.versions import long_only


def write(cluster, topic, count):
    source_topics.produce(cluster, topic, [(None, b"value")] * count, timestamp=int(time.time() * 1000))


@long_only
class Lineage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        copies = {"default.replication.factor": 3, "min.insync.replicas": 2}
        cls.a, cls.b, cls.c = (
            kafka.Cluster("4.4.0"),
            kafka.Cluster("3.9.2", nodes=3, extra=copies),
            kafka.Cluster("4.4.0", nodes=3, extra=copies),
        )
        kafka.start_all([cls.a, cls.b, cls.c])
        for cluster in (cls.a, cls.b, cls.c):
            cls.addClassCleanup(cluster.close)

    def expect(self, code, command, source, destination, *arguments):
        actual, output = copying.run(command, source, destination, *arguments)
        self.assertEqual(actual, code, output)
        return output

    def create(self, topic):
        self.a.create_topic(topic, configs={"retention.ms": 86_400_000})
        write(self.a, topic, 100)

    def test_an_original_does_not_become_the_copy_of_its_copy(self):
        self.create("ring-orders")
        self.expect(0, "mirror", self.a, self.b, "ring-.*", "--once")
        settings = admin.configs(self.a, "ring-orders")
        self.assertIn("[reversed] ring-orders", self.expect(0, "mirror", self.b, self.a, "ring-.*", "--dry-run"))
        self.b.delete_records("ring-orders", 50)
        for is_promoted in (False, True):
            if is_promoted:
                self.expect(0, "failover", self.a, self.b, "ring-.*", "--yes", "--accept=source_responds")
            exit_code = 1 if is_promoted else 0  # a copy is left out, and a promoted topic is refused
            self.expect(exit_code, "mirror", self.b, self.a, "ring-.*", "--once", "--follow-log-start", "on")
            self.assertEqual(self.a.start_offset("ring-orders", 0), 0)
            self.assertEqual(admin.configs(self.a, "ring-orders"), settings)

    def test_the_last_history_stays_and_a_group_before_the_start_is_moved_there(self):
        self.create("late")
        admin.commit(self.a, "slow", "late", {0: 10})
        late = ("late", "--groups", "slow")
        self.expect(0, "mirror", self.a, self.b, *late, "--once", "--start", "latest")
        write(self.a, "late", 50)
        self.expect(0, "mirror", self.a, self.c, "late", "--once")
        self.expect(0, "mirror", self.a, self.b, *late, "--once")
        verdict = json.loads(self.expect(3, "verify", self.a, self.b, *late, "--format", "json").splitlines()[-1])
        (mirror,) = verdict["mirrors"]
        self.assertEqual([(row["skipped"], row["differences"]) for row in mirror["partitions"]], [(100, 0)])
        self.assertEqual([row["source"] for row in mirror["groups"][0]["differences"]], [10])
        failover = self.expect(1, "failover", self.a, self.b, "late", "--yes", "--accept=source_responds")
        self.assertRegex(failover, r"\[group_before_start\].*\bslow\b")
        self.assertEqual(admin.committed(self.b, "slow", "late"), {0: 100})
        self.expect(0, "mirror", self.b, self.c, "late", "--once", "--follow-log-start", "on")
        self.assertEqual(self.c.start_offset("late", 0), 0)
        self.assertGreaterEqual(self.c.end_offset("late", 0), 150)

    def test_a_released_copy_leaves_its_source_alone(self):
        self.create("staged")
        settings = admin.configs(self.a, "staged")
        self.expect(0, "mirror", self.a, self.c, "staged", "--once")
        output = self.expect(0, "release", self.a, self.c, "staged", "--yes", "--format", "json")
        self.assertEqual(json.loads(output.splitlines()[-1])["result"], "done")
        self.assertEqual(admin.configs(self.c, "staged")["retention.ms"], "86400000")
        write(self.c, "staged", 5)
        write(self.a, "staged", 10)
        self.assertIn("[irreversible] staged", self.expect(3, "reverse", self.c, self.a, "staged", "--recopy", "--yes"))
        self.assertEqual((admin.configs(self.a, "staged"), self.a.end_offset("staged", 0)), (settings, 110))

        self.c.delete_topic("staged")
        self.expect(0, "mirror", self.a, self.c, "staged", "--once")
        self.expect(0, "verify", self.a, self.c, "staged")


if __name__ == "__main__":
    unittest.main()
