"""A hub's life after its first day, with only the program and one file."""

import json
import subprocess
import time
import unittest

from tests.end_to_end import admin, copying, kafka, log_events, source_topics
from tests.end_to_end.merge import commands, merging
from tests.end_to_end.merge.commands import PROBLEM
from tests.end_to_end.served_file import TIMEOUT, ServedFile
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.versions import long_only
from tests.proxy import browser
from tests.support.process import wait_until

EU, US = (DefaultCluster("4.4.0") for _ in range(2))


def setUpModule():
    kafka.start_all([EU, US])
    for cluster in (EU, US):
        unittest.addModuleCleanup(cluster.close)
        admin.coordinator(cluster, "any")


def merge(name, site, topic, **settings):
    return {"name": name, "source_id": name, "source": site.settings(), "topics": [topic], **settings}


def write(site, topic, producer, count):
    """Batches of one record, of an idempotent producer."""
    for sequence in range(count):
        options = {"producer_id": producer, "producer_epoch": 0, "base_sequence": sequence}
        source_topics.produce(site, topic, [(None, b"%d-%d" % (producer, sequence))], timestamp=now(), **options)


def now():
    return int(time.time() * 1000)


@long_only
class DayTwo(unittest.TestCase):
    def setUp(self):
        self.hub = DefaultCluster("4.4.0")  # it remembers each source's region
        self.addCleanup(self.hub.close)
        kafka.start_all([self.hub])
        admin.coordinator(self.hub, "any")

    def hub_file(self, *merges):
        return ServedFile(self, {"destination": self.hub.settings(), "merges": list(merges)})

    def wait_for_records(self, topic, count):
        def ends():
            return [self.hub.end_offset(topic, partition) for partition in self.hub.leaders(topic)]

        # A new partition has no leader yet, and no record.
        wait_until(lambda: topic in self.hub.topics() and sum(filter(None, ends())) == count, TIMEOUT, "the records")

    def test_a_site_is_added_paused_repeated_named_and_retired(self):
        EU.create_topic("orders", 3)
        US.create_topic("orders", 12, configs={"retention.ms": 1_209_600_000})
        write(EU, "orders", 7, 5)
        write(US, "orders", 7, 5)
        # With one region, the second site needs salts.
        eu, us = merge("eu", EU, "orders", region=1), merge("us", US, "orders", region=1, batches="keep")
        file = self.hub_file(eu)
        service = file.serve()
        wait_until(file.status, TIMEOUT, "the admin endpoint")
        (status,) = json.loads(file.attempt("status", "--format", "json").stdout)["merges"]
        self.assertIn(status["topics"][0]["state"], ("starting", "running"))
        self.wait_for_records("orders", 5)

        planned = self.hub_file(eu, us)
        plan = planned.report("check", "--connect")["plan"]
        changes = [(one["merge"], one["change"], one["settings"]) for one in plan]
        self.assertEqual(changes, [("us", "grow", {}), ("us", "alter", {"retention.ms": "1209600000"})])
        self.assertEqual((plan[0]["partitions"], plan[0]["irreversible"]), (12, True))
        self.assertEqual(len(self.hub.leaders("orders")), 3)
        file.settings["merges"].append(us)
        file.reload()
        self.wait_for_records("orders", 10)
        self.assertEqual(len(self.hub.leaders("orders")), 12)
        self.assertEqual(admin.configs(self.hub, "orders")["retention.ms"], "1209600000")

        us["paused"] = ["orders"]
        file.reload()
        file.wait_for("status", text="[paused]")
        wait_until(lambda: f"merge {log_events.ENDED}" in service.log(), TIMEOUT, "the former merge to end")
        US.write("orders", b"waiting")
        (topic,) = file.report("status", "--merge", "us")["merges"][0]["topics"]
        self.assertEqual((topic["state"], topic["lag_offsets"]), ("paused", 1))
        wait_until(lambda: file.status()["merges"][-1]["lag_offsets"] == 1, TIMEOUT, "the instance's lag")
        self.assertEqual(merging.end_sum(self.hub, "orders"), 10)
        del us["paused"]
        file.reload()
        self.wait_for_records("orders", 11)

        joined, salted = file.report("decode", "orders:0@3", "orders:0@6")
        self.assertEqual((joined["source"], joined["producer"], joined["original"]), ("eu", "7", "orders:0@3"))
        self.assertEqual((salted["source"], salted["producer"], salted["salted"]), ("us", "7", True))
        self.assertEqual(file.report("decode", "orders:0@99", "orders:0@6", exit_code=1)[-1], salted)

        repeat = ("position", "set", "--merge", "eu", "orders:0@3")
        self.assertIn("[members]", file.run(*repeat, "--yes", exit_code=PROBLEM))
        file.run("position", "set", "orders:0@3", exit_code=2)
        self.assertEqual(service.terminate(), 0)
        file.run(*repeat, exit_code=1)  # nobody confirms
        self.assertEqual([one["repeated"] for one in file.report(*repeat, "--yes")["partitions"]], [2])
        file.serve()
        self.wait_for_records("orders", 13)

        file.wait_for("status", "--merge", "us")
        file.run("verify", "--merge", "us")
        file.settings["merges"].remove(us)
        file.reload()
        file.wait_for("status")
        (retired,) = file.report("decode", "orders:0@6")
        self.assertEqual((retired["source"], retired["producer"], retired["salted"]), ("us", "7", True))

    def test_a_script_gets_a_summary_and_a_command_line_gets_its_missing_option_and_its_remedy(self):
        EU.create_topic("clicks")
        EU.write("clicks", b"1", b"2")
        job = commands.Merge(EU, self.hub, "clicks", "--source-id", "eu")
        once = copying.command("merge", EU, self.hub, "clicks", "--source-id", "eu", "--once", "--format", "json")
        summary = json.loads(subprocess.run(once, capture_output=True, check=True, timeout=TIMEOUT).stdout)
        self.assertEqual((summary["ok"], summary["records"], summary["topics"][0]["topic"]), (True, 2, "clicks"))
        for command in ("status", "verify"):
            code, output = copying.run(command, EU, self.hub, "clicks")
            self.assertEqual((code, "--merged --source-id eu" in output), (2, True), output)

        EU.write("clicks", b"lost", b"3")
        EU.delete_records("clicks", 3)
        job.once(exit_code=1)
        commands.follow(job.status(PROBLEM))
        job.once()
        self.assertEqual(self.hub.values("clicks"), [b"1", b"2", b"3"])

    def test_the_pages_of_two_instances_say_what_they_cover(self):
        EU.create_topic("large", 2)
        self.hub.create_topic("large", 2, configs={"max.message.bytes": 1000})
        files = [self.hub_file(merge("eu", EU, "large")) for _ in range(2)]
        for file in files:
            file.serve()

        def wait_for_states(*wanted):
            def states():
                merges = [file.status().get("merges", [{}])[0] for file in files]
                return sorted((one.get("partitions_copying", 0), one.get("partitions_waiting", 0)) for one in merges)

            wait_until(lambda: states() == sorted(wanted), TIMEOUT, "the partitions")

        def headlines():
            pages = [[browser.show(file.url, width=width) for width in (1280, 390)] for file in files]
            for desktop, phone in pages:
                self.assertEqual(desktop.headline, phone.headline)
                self.assertIn("1 of 2", phone.text)
                self.assertIn("table", phone.names)
                self.assertNotIn("Salts", phone.text)
            return sorted((one.headline[0], "1 of 2" in one.headline, "large-0" in one.headline) for one, _ in pages)

        healthy = ("✓", True, False)
        wait_for_states((1, 0), (1, 0))
        self.assertEqual(headlines(), [healthy, healthy])
        EU.write("large", bytes(5000))
        wait_for_states((1, 0), (0, 1))
        self.assertEqual(headlines(), [("!", False, True), healthy])
        report = json.loads(files[0].wait_for("status", "--format", "json", exit_code=PROBLEM, text='"blocked"'))
        (blocked,) = (one for one in report["merges"][0]["findings"] if one["code"] == "blocked")
        self.assertEqual(blocked["partition"], 0)
        self.assertIn("max.message.bytes", blocked["remedy"])


if __name__ == "__main__":
    unittest.main()
