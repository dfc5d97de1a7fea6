"""Two clusters, a mirror of a pipeline between them, and the commands that read its topic list."""

import json
import re
import time
import unittest

from tests.end_to_end import admin, kafka, pages, source_topics
from tests.end_to_end.merge.merge_service import entry
from tests.end_to_end.mirror.mirror_service import MirrorService
from tests.support import ports
from tests.support.process import Process, temporary_directory

TIMEOUT = 120


def write(cluster, topic, count, **options):
    source_topics.produce(cluster, topic, source_topics.records(count), timestamp=int(time.time() * 1000), **options)


class TopicListCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.a, cls.b = kafka.Cluster("3.9.2"), kafka.Cluster("4.4.0")
        kafka.start_all([cls.a, cls.b])
        for cluster in (cls.a, cls.b):
            cls.addClassCleanup(cluster.close)
        cls.shell = pages.Shell(temporary_directory("shell-"))
        cls.addClassCleanup(cls.shell.close)
        cls.forth = f"--from {cls.a.bootstrap[0]} --to {cls.b.bootstrap[0]}"
        cls.back = f"--from {cls.b.bootstrap[0]} --to {cls.a.bootstrap[0]}"
        cls.lost = f"--from 127.0.0.1:{ports.free_ports()} --to {cls.b.bootstrap[0]}"

    def call(self, exit_code, words):
        """Returns the findings."""
        code, output, errors = self.shell.run(f"mirrorpid {words} --format json")
        self.assertEqual(code, exit_code, f"{words}\n{output}{errors}")
        report = json.loads(output)
        if not words.startswith("status"):
            return report["findings"]
        (mirror,) = report["mirrors"]
        return mirror["reasons"] + mirror["notes"]

    def status(self, exit_code):
        return self.call(exit_code, f"status --config {self.mirror.file}")

    def find(self, findings, code, subject):
        found = [one for one in findings if one["code"] == code and subject in one["subjects"]]
        self.assertEqual(len(found), 1, findings)
        return found[0]

    def follow(self, finding):
        (command,) = re.findall(r"`([^`]*kafka-[\w-]+\.sh[^`]*)`", finding["remedy"])
        self.assertNotIn("Error", self.shell.expect(command))  # kafka-consumer-groups.sh exits with 0 then too

    def create(self, topic):
        self.a.create_topic(topic)
        write(self.a, topic, 100)

    def start_mirror(self, name, *topics, **keys):
        mirror = entry(name, self.a, *topics, groups=[name], group=f"mirrorpid-{name}", **keys)
        self.mirror = self.enterContext(MirrorService(self.b, mirror))

    def run_mirror(self, program, *words):
        process = Process([program, "mirror", *self.forth.split(), *words], temporary_directory("mirror-") / "log")
        self.addCleanup(process.kill)
        return process

    def start_pipeline(self, name, *suffixes, by_name=False, **keys):
        """The group `name` reads NAME-in."""
        topics = [f"{name}-{suffix}" for suffix in ("in", *suffixes)]
        for topic in topics:
            self.create(topic)
        self.start_mirror(name, *(topics if by_name else [f"{name}-.*"]), **keys)
        self.commit_and_await(name, 10)
        self.await_metric(1)

    def commit_and_await(self, name, offset):
        admin.commit(self.a, name, f"{name}-in", {0: offset})
        self.mirror.wait_for(lambda: self.synced(name) == offset, f"the offset {offset}")

    def synced(self, name):
        return admin.committed(self.b, name, f"{name}-in").get(0)

    def metric(self):
        return self.mirror.metrics()["mirrorpid_mirror_failover_ready"]

    def await_metric(self, value):
        self.mirror.wait_for(lambda: self.metric() == value, f"failover_ready to be {value}")
