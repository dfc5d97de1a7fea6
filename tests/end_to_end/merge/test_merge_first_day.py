"""What `check --connect` foresees for a site with ordinary topics and Apicurio."""

import json
import subprocess
import time
import unittest

from tests.end_to_end import admin, kafka, programs, source_topics
from tests.end_to_end.merge import apicurio, merging, serializers
from tests.end_to_end.merge.commands import PROBLEM
from tests.end_to_end.merge.merge_case import raw_values, write_values
from tests.end_to_end.merge.merging import TIMEOUT
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.topic_reader import read_batches
from tests.support import mirrorpid
from tests.support.findings import codes_of, full_text, problems_in
from tests.support.process import temporary_directory, wait_until

CLUSTERS = {name: kafka.Cluster("4.4.0") for name in ("eu", "us", "hub")}
EU, US, HUB = CLUSTERS.values()
REGISTRIES = {}


def setUpModule():
    programs.check_built()
    for name in ("eu", "hub"):
        REGISTRIES[name] = apicurio.Apicurio()
        unittest.addModuleCleanup(REGISTRIES[name].close)
    kafka.start_all(list(CLUSTERS.values()))
    for cluster in CLUSTERS.values():
        unittest.addModuleCleanup(cluster.close)
        admin.coordinator(cluster, "any")
    for registry in REGISTRIES.values():
        registry.wait_ready()


def stored(topic):
    return sum(filter(None, end_offsets(HUB, topic).values()))


def long_bytes(number):
    return number.to_bytes(8, "big")


class File:
    def __init__(self, text):
        self.path = temporary_directory("first-day-") / "mirrorpid.yaml"
        self.path.write_text(text)

    @classmethod
    def of_merge(cls, pattern):
        """The merge of `eu` with both registries, whose entry ends the file."""
        return cls(
            f"version: 1\n"
            f"destination: {{bootstrap_servers: [{HUB.bootstrap[0]}], schema_registry: '{REGISTRIES['hub'].url}'}}\n"
            f"merges:\n"
            f"  - name: eu\n"
            f"    source: {{bootstrap_servers: [{EU.bootstrap[0]}], schema_registry: '{REGISTRIES['eu'].url}'}}\n"
            f"    topics: ['{pattern}']\n"
        )

    def append(self, text):
        self.path.write_text(self.path.read_text() + text)

    def run(self, *words, exit_code=0):
        command = [mirrorpid.program(), *words, "--config", self.path]
        done = subprocess.run(command, input="", capture_output=True, text=True, timeout=TIMEOUT, check=False)
        if done.returncode != exit_code:
            raise AssertionError(f"{words}: exit code {done.returncode}\n{done.stdout}\n{done.stderr}")
        return done.stdout + done.stderr

    def check(self, exit_code=0):
        output = self.run("check", "--connect", "--format", "json", exit_code=exit_code)
        return json.loads(output.splitlines()[0])


class FirstDay(unittest.TestCase):
    def serve(self, file):
        process = merging.start("serve", "--config", file.path)
        self.addCleanup(process.kill)
        return process

    def orders(self, action, name, topic, *options):
        run = serializers.Orders(action, CLUSTERS[name], REGISTRIES[name], topic, *options)
        self.addCleanup(run.kill)
        return run.result()

    def write_orders(self, topic, *options):
        EU.create_topic(topic)
        return self.orders("write", "eu", topic, "--site", "eu", "--count", 20, "--codec", "gzip", *options)

    def test_two_sites_with_a_pattern_leave_the_empty_schemas_topic_of_the_hub_alone(self):
        compacted = {"cleanup.policy": "compact"}
        HUB.create_topic("_schemas", configs=compacted)
        merges = []
        for name, site in (("eu", EU), ("us", US)):
            for topic in ("_schemas", "_plain"):
                site.create_topic(topic, configs=compacted)
                source_topics.produce(site, topic, source_topics.records(5, name))
            merge = {"name": name, "source": {"bootstrap_servers": site.bootstrap}, "topics": ["_.*"]}
            merges.append(merge | {"accept": ["shared_keys"]})
        file = File(json.dumps({"version": 1, "destination": {"bootstrap_servers": HUB.bootstrap}, "merges": merges}))
        refused = [(one["merge"], one["code"], one["topic"]) for one in problems_in(file.check(PROBLEM))]
        self.assertEqual(refused, [("eu", "not_merged", "_schemas"), ("us", "not_merged", "_schemas")])
        self.serve(file)
        wait_until(lambda: stored("_plain") == 10, TIMEOUT, "the other topic")
        self.assertIn("not_merged", file.run("status", "--format", "json", exit_code=PROBLEM))
        self.assertEqual(stored("_schemas"), 0)

    def test_copies_get_one_finding_and_no_line_that_would_exclude_a_copied_tool_topic(self):
        now = int(time.time() * 1000)
        for cluster in (EU, HUB):
            for topic in ("kafkasql-journal", "copied-1", "copied-2"):
                cluster.create_topic(topic)
                source_topics.produce(cluster, topic, source_topics.records(5, topic), timestamp=now)
        merge = {"name": "eu", "source": {"bootstrap_servers": EU.bootstrap}, "topics": ["kafkasql-.*", "copied-.*"]}
        file = File(json.dumps({"version": 1, "destination": {"bootstrap_servers": HUB.bootstrap}, "merges": [merge]}))
        report = file.check(exit_code=PROBLEM)
        self.assertEqual(codes_of(problems_in(report)), ["not_merged", "position_missing"], report)
        for problem in problems_in(report):
            self.assertIn("mirrorpid import offsets", full_text([problem]))
        self.assertEqual(report["rehearsals"][0]["exclude"], [])

    def test_after_the_printed_lines_are_pasted_and_completed_mixed_topics_merge_without_a_wait_and_decode(self):
        written = {
            "shop.orders": self.write_orders("shop.orders"),
            "shop_events": self.write_orders("shop_events", "--record-names"),
        }
        avro = raw_values(EU, "shop.orders")[0][0]
        like_an_id = int.from_bytes(avro[1:5], "big") << 24
        unchanged = {
            "shop.clicks": [(long_bytes(2_000_000_000 + index), b"click") for index in range(20)],
            "shop.counts": [(b"word", long_bytes(index)) for index in range(20)],
            "shop.totals": [(b"word", long_bytes(like_an_id + index)) for index in range(20)],
            "shop.logs": [(b"host", b"text")] * 20,
        }
        for topic, records in unchanged.items():
            EU.create_topic(topic)
            source_topics.produce(EU, topic, records)
        EU.create_topic("shop.empty")
        file, subjects = File.of_merge("shop.*"), REGISTRIES["hub"].get("subjects")

        output = file.run("check", "--connect", exit_code=PROBLEM)
        report = file.check(PROBLEM)
        self.assertEqual([(one["tried"], one["topics"]) for one in report["rehearsals"]], [(6, 7)])
        named = {problem["topic"] for problem in problems_in(report)}
        self.assertEqual(named, {"shop.clicks", "shop.counts", "shop.totals", "shop_events"})
        self.assertEqual(REGISTRIES["hub"].get("subjects"), subjects)
        file.append("".join(line for line in output.splitlines(keepends=True) if line.startswith("    ")))
        # These numbers begin like a known id, so only the operator can tell that they are not short Avro values.
        self.assertNotIn("totals", file.path.read_text())
        (problem,) = problems_in(file.check(PROBLEM))
        self.assertEqual(problem["topic"], "shop.totals")
        self.assertIn("ignore_schemas", json.dumps(problem))
        file = File(file.path.read_text().replace("ignore_schemas: [", "ignore_schemas: ['shop.totals-value', "))
        self.assertEqual(file.check()["findings"], [])

        process = self.serve(file)
        wait_until(lambda: all(stored(topic) == 20 for topic in (*written, *unchanged)), TIMEOUT, "all topics")
        self.assertNotIn("schema_unknown", process.log())
        for topic, records in written.items():
            self.assertEqual(self.orders("read", "hub", topic), records)
        for topic, records in unchanged.items():
            copies = [(one.key, one.value) for batch in read_batches(HUB, topic)[0] for one in batch.read_records()]
            self.assertEqual(copies, records)
        self.assertEqual(file.check()["findings"], [])

    def test_ids_of_eight_bytes_are_named_with_the_settings_of_the_converter(self):
        self.write_orders("changes")
        avro = raw_values(EU, "changes")[0][0]
        EU.delete_records("changes", 20)
        write_values(EU, "changes", [bytes(5) + avro[1:]])  # as Apicurio's converter frames it by default
        report = File.of_merge("changes").check(PROBLEM)
        (problem,) = problems_in(report)
        self.assertRegex(full_text([problem]), "as-confluent=true.*use-id=contentId")
        self.assertEqual(report["rehearsals"][0]["ignore_schemas"], [])

    def test_a_history_of_small_batches_gets_a_warning_unless_they_are_joined(self):
        EU.create_topic("history")
        load = "--topic", "history", "--num-records", 60_000, "--record-size", 100, "--throughput", -1
        settings = f"bootstrap.servers={EU.bootstrap[0]}", "batch.size=0", "acks=1", "enable.idempotence=false"
        EU.tool("ProducerPerformance", *load, "--producer-props", *settings, timeout=TIMEOUT)
        file = File.of_merge("history")
        self.assertEqual(file.check()["findings"], [])
        file.append("    batches: keep\n")
        self.assertEqual(codes_of(file.check()["findings"]), ["small_batches"])


if __name__ == "__main__":
    unittest.main()
