"""Healthy workloads are merged by the manual's file, and no call of `status` or `verify` fails."""

import collections
import json
import subprocess
import time
import unittest

from tests.end_to_end import kafka
from tests.end_to_end.healthy_workloads import LASTING_TOPICS, NIGHTLY_RECORDS, REPARTITION, SHARED, Workloads
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.merge.merging import TIMEOUT
from tests.end_to_end.mirror.tiered_cluster import TieredCluster
from tests.end_to_end.switch.applications import committed_records
from tests.end_to_end.versions import extent
from tests.support import mirrorpid

VERSION = "4.4.0"
SECONDS = extent("MIRRORPID_HEALTHY_SECONDS", 130, full=600)
PAUSE = 1  # seconds before each call, to limit the CPU load


def contents(topic, *clusters):
    return collections.Counter(
        (partition, record.key, record.value)
        for cluster in clusters
        for partition, records in committed_records(cluster, topic).items()
        for record in records
    )


class Healthy(unittest.TestCase):
    def setUp(self):
        self.busy, self.quiet, self.hub = TieredCluster(VERSION), kafka.Cluster(VERSION), kafka.Cluster(VERSION)
        kafka.start_all([self.busy, self.quiet, self.hub])
        for cluster in (self.busy, self.quiet, self.hub):
            self.addCleanup(cluster.close)
        sites = {"eu": self.busy, "us": self.quiet}
        merges = [entry(name, site, ".*", exclude=[".*-repartition"], source_id=name) for name, site in sites.items()]
        self.service = Service(self.hub, merges, "__mirror_state")
        self.service.extra["state"] = {}
        self.positions = {}  # in partition 0 of the busy site's topics, by the last `status`
        self.calls, self.failures = 0, []
        self.began = time.monotonic()

    def call(self, name, *options):
        time.sleep(PAUSE)
        command = [mirrorpid.program(), name, "--config", self.service.directory / "mirrorpid.yaml", *options]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT)
        self.calls += 1
        if done.returncode != 0:
            self.failures.append(f"{name} after {time.monotonic() - self.began:.0f} s: exit code {done.returncode}")
            print(self.failures[-1], done.stdout, done.stderr, sep="\n", flush=True)
        return done.stdout

    def inspect(self):
        self.call("verify")
        status = json.loads(self.call("status", "--format", "json") or "{}")
        self.positions = {
            topic["topic"]: topic["partitions"][0]["position"]
            for merge in status.get("merges", [])
            for topic in merge.get("topics", [])
            if merge["name"] == "eu" and topic["partitions"]
        }

    def inspect_until(self, condition, seconds, what):
        deadline = time.monotonic() + seconds
        while not condition():
            self.assertLess(time.monotonic(), deadline, f"waited {seconds} s for {what}")
            self.assertIsNone(self.service.process.exit_code, self.service.process.log_tail())
            self.inspect()

    def has_arrived(self, topic):
        sites = (self.busy, self.quiet) if topic == SHARED else (self.busy,)
        return contents(topic, self.hub) == contents(topic, *sites)

    def test_no_call_of_status_or_verify_fails(self):
        with Workloads(self.busy, [self.quiet], lambda topic: self.positions.get(topic) == NIGHTLY_RECORDS) as running:
            self.enterContext(self.service)
            for name in ("eu", "us"):
                self.service.wait_for(lambda name=name: self.service.merges()[name]["records"], f"records of {name}")
            self.began = time.monotonic()

            def is_over():
                running.check()
                return time.monotonic() - self.began > SECONDS and running.have_all_happened()

            self.inspect_until(is_over, SECONDS + TIMEOUT, "every workload")

        for topic in LASTING_TOPICS:
            self.inspect_until(lambda topic=topic: self.has_arrived(topic), TIMEOUT, f"each record of {topic}, once")
        self.inspect()
        print(f"{self.calls} calls, {running.transactions} long transactions, {len(running.deleted_topics)} nights")
        for topic in running.deleted_topics:
            self.assertEqual(list(contents(topic, self.hub).values()), [1] * NIGHTLY_RECORDS, topic)
        self.assertEqual(self.hub.metadata(REPARTITION)["partitions"], [])
        self.assertEqual(self.failures, [])


if __name__ == "__main__":
    unittest.main()
