"""What the jobs observe of a topic's records, its owner and its consumers before they copy it."""

import json
import pathlib
import struct
import subprocess
import time
import unittest

from tests.end_to_end import admin, jvm, source_topics
from tests.end_to_end.admission import case
from tests.end_to_end.admission.case import PROBLEM, Job, Site, offered
from tests.end_to_end.merge import merge_case
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.mirror.topic_list_case import TIMEOUT, write
from tests.end_to_end.switch.applications import committed_records
from tests.support import mirrorpid
from tests.support.process import wait_until

SHARES = "authorizers"
SOURCE, HUB = Site("source", "none"), Site("destination", "none")
OTHER_SOURCE = Site("second source", "none")
COMPACTED = {"cleanup.policy": "compact"}
DAY = 86_400_000  # ms


def put(topic, key, value):
    source_topics.produce(SOURCE.cluster, topic, [(key, value)], timestamp=int(time.time() * 1000))


def acquired_by_worker(site, group, topic):
    program = pathlib.Path(__file__).with_name("ShareWorker.java")
    return int(jvm.run(case.VERSION, program, site.bootstrap[0], group, topic).split()[-1])


def command(service, *words):
    line = [mirrorpid.program(), *words, "--config", service.directory / "mirrorpid.yaml"]
    return subprocess.run(line, capture_output=True, text=True, timeout=TIMEOUT)


class Records(case.AdmissionCase):
    @classmethod
    def setUpClass(cls):
        case.start(SOURCE, HUB, OTHER_SOURCE)

    def test_no_job_joins_the_batches_of_a_topic_that_a_share_group_uses(self):
        def test(kind):
            topics = {SOURCE: f"jobs-{kind}-source", HUB: f"jobs-{kind}-hub", None: f"jobs-{kind}-neither"}
            job = Job(kind, SOURCE, HUB, *topics.values())
            for topic in topics.values():
                SOURCE.cluster.create_topic(topic)
                put(topic, b"first", b"job")
            job.once()
            for site in (SOURCE, HUB):
                self.assertEqual(acquired_by_worker(site, topics[site], topics[site]), 1)
            for topic in topics.values():
                merge_case.write(SOURCE.cluster, topic, merge_case.numbered("job", 240))
            job.once()
            acquired = [acquired_by_worker(HUB, f"{topic}-new", topic) for topic in topics.values()]
            self.assertEqual(acquired, [5, 5, 241])

        self.each_job(test)

    def test_a_merge_waits_for_a_compacted_topic_with_the_hub_s_own_keys(self):
        for topic, destination in (("customers", "customers"), ("clients", "all-clients")):
            SOURCE.create(topic, COMPACTED)
            HUB.create(destination, COMPACTED)
            job = Job("merge", SOURCE, HUB, topic, *(["--into", destination] if destination != topic else []))
            self.assertEqual(offered(job.once(exit_code=1)), {f"shared_keys:{topic}"})
            job.once("--accept", "shared_keys:other", exit_code=1)
            self.assertEqual(HUB.count(destination), 100)
            job.once("--accept", f"shared_keys:{topic}")
            self.assertEqual(HUB.count(destination), 200)

    def test_a_merge_fails_after_it_has_missed_a_tombstone(self):
        settings = {"delete.retention.ms": 1, "min.cleanable.dirty.ratio": 0, "segment.ms": 1}
        SOURCE.cluster.create_topic("erased", configs=COMPACTED | settings)
        put("erased", b"erased", b"v")
        job = Job("merge", SOURCE, HUB, "erased")
        job.once()
        put("erased", b"erased", None)

        def is_erased():
            time.sleep(1)
            put("erased", b"roll", b"v")
            return b"erased" not in {record.key for record in committed_records(SOURCE.cluster, "erased")[0]}

        wait_until(is_erased, TIMEOUT, "the tombstone's removal")
        job.once(exit_code=1)
        self.assertEqual(offered(job.run("status", exit_code=PROBLEM)), {"missed_tombstones:erased"})
        job.run("status", "--accept", "missed_tombstones:erased")

    def test_an_old_backlog_that_was_not_compacted_is_promoted(self):
        SOURCE.create("weekend", COMPACTED | {"delete.retention.ms": 1})
        job = Job("mirror", SOURCE, HUB, "weekend")
        job.once()
        write(SOURCE.cluster, "weekend", 10)
        job.run("promote", "--yes")
        self.assertEqual(HUB.count("weekend"), 110)

    def test_the_retention_that_a_hub_s_owner_has_set_is_a_note(self):
        SOURCE.create("short", {"retention.ms": 7 * DAY})
        HUB.cluster.create_topic("short", configs={"retention.ms": 3 * DAY})
        job = Job("merge", SOURCE, HUB, "short")
        job.once()
        self.assertIn("topics_differ", job.run("status"))

    def test_an_empty_topic_that_was_created_beforehand_is_advanced_to_a_high_log_start(self):
        start = 1_050_000
        SOURCE.cluster.create_topic("terraformed")
        for _ in range(start // 50_000):
            source_topics.produce(SOURCE.cluster, "terraformed", [(None, b"")] * 50_000)
        write(SOURCE.cluster, "terraformed", 100)
        SOURCE.cluster.delete_records("terraformed", start)
        HUB.cluster.create_topic("terraformed")
        job = Job("mirror", SOURCE, HUB, "terraformed")
        job.once()
        self.assertEqual((HUB.cluster.start_offset("terraformed", 0), HUB.count("terraformed")), (start, start + 100))
        job.run("verify")

    def test_ids_in_a_header_or_of_eight_bytes_are_not_mixed_and_longs_are(self):
        rows = (
            ("id-in-header", b"data", [(b"apicurio.value.globalId", struct.pack(">q", 7))], 1),
            ("id-of-8-bytes", struct.pack(">bq", 0, 7) + b"data", [], 1),
            ("longs", struct.pack(">q", time.time_ns() // 10**6), [], 0),
        )
        for topic, value, headers, exit_code in rows:
            with self.subTest(topic):
                for site in (SOURCE, OTHER_SOURCE):
                    site.cluster.create_topic(topic)
                    source_topics.produce(site.cluster, topic, [(site.side.encode(), value)] * 3, headers=headers)
                Job("merge", SOURCE, HUB, topic).once()
                output = Job("merge", OTHER_SOURCE, HUB, topic).once(exit_code=exit_code)
                self.assertEqual(offered(output), {f"shared_registry:{topic}"} if exit_code else set())

    def test_a_plan_prints_only_the_settings_that_differ_from_the_defaults(self):
        SOURCE.create("planned", {"retention.ms": 30 * DAY})
        output = Job("merge", SOURCE, HUB, "planned").run("merge", "--dry-run")
        self.assertIn(f"retention.ms={30 * DAY}", output)
        self.assertNotIn("cleanup.policy", output)

    def test_a_running_merge_shows_a_blocked_topic_and_takes_a_position_for_a_paused_one(self):
        SOURCE.create("steered-paused")
        for site in (SOURCE, HUB):
            site.create("steered-blocked", COMPACTED)
        merge = entry("eu", SOURCE, "steered-.*", group="steered")
        with Service(HUB, [merge], "state-of-services") as service:
            service.wait_for_status("eu", records=100)
            service.reload([merge | {"paused": ["steered-paused"]}])

            def states():
                (report,) = json.loads(command(service, "status", "--format", "json").stdout)["merges"]
                return {topic["topic"]: topic["state"] for topic in report["topics"]}

            service.wait_for(lambda: states() == {"steered-paused": "paused", "steered-blocked": "blocked"}, "both")
            done = command(service, "position", "set", "steered-paused:0@60", "--yes")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertEqual(admin.committed(SOURCE.cluster, "steered", "steered-paused"), {0: 60})
            service.reload([merge])
            service.wait_for(lambda: HUB.count("steered-paused") == 140, "the repeated records")


if __name__ == "__main__":
    unittest.main()
