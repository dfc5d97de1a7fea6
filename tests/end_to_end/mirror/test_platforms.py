"""The trial's verdict on imitations of managed services and on kfake, and what a mirror then does."""

import json
import pathlib
import signal
import subprocess
import types
import unittest

from tests.end_to_end import admin, client_programs, copying, kafka, log_events, source_topics
from tests.end_to_end.mirror.platforms import imitations
from tests.end_to_end.versions import long_only
from tests.proxy.test_released import assert_keeps
from tests.support import mirrorpid, ports
from tests.support.findings import codes_of, full_text, problems_in
from tests.support.process import Process, temporary_directory, wait_until

_TIMEOUT = 300  # seconds
_ALL = {"plain", "late", "transactional", "compacted"}
_NO_MARKERS = {"markers": "fails", "seeding": "skipped", "seal": "fails"}


class Platforms(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.source = kafka.Cluster("3.9.2", extra=source_topics.FAST_CLEANER)
        extra = source_topics.FAST_CLEANER | {"default.replication.factor": 3}
        cls.cluster = imitations.ImitatingCluster("4.4.0", nodes=3, extra=extra)
        cls.addClassCleanup(cls.source.close)
        cls.addClassCleanup(cls.cluster.close)
        kafka.start_all([cls.source, cls.cluster])

    def imitate(self, platform):
        """The mirror's own topics go too, so that it creates them under each platform's rules."""
        for topic in self.topics():
            if topic != "__consumer_offsets":
                self.cluster.delete_topic(topic)
        self.cluster.platform = platform
        self.destination = self.cluster.relayed

    def topics(self):
        return [topic["name"] for topic in admin.call(self.cluster, "Metadata", 9, {"topics": None})["topics"]]

    def create_topics(self, prefix):
        for kind in ("plain", "late", "transactional"):
            self.source.create_topic(f"{prefix}-{kind}", 2)
            source_topics.produce(self.source, f"{prefix}-{kind}", source_topics.records(10))
        source_topics.delete_records(self.source, f"{prefix}-late", 10)
        source_topics.produce_transaction(self.source, f"{prefix}-transactional", source_topics.records(5))
        for kind in ("late", "transactional"):
            source_topics.produce(self.source, f"{prefix}-{kind}", source_topics.records(10))
        source_topics.create_compacted(self.source, f"{prefix}-compacted")

    def run_json(self, *arguments):
        command = copying.command(*arguments, "--format", "json")
        done = subprocess.run(command, capture_output=True, text=True, timeout=_TIMEOUT, check=False)
        return done.returncode, json.loads(done.stdout)

    def expect(self, exit_code, subcommand, *arguments, is_back=False):
        ends = (self.destination, self.source) if is_back else (self.source, self.destination)
        actual, report = self.run_json(subcommand, *ends, *arguments)
        self.assertEqual(actual, exit_code, report)
        return report

    def compare(self, prefix, shortfalls, copied):
        """Returns the log of the mirror."""
        self.create_topics(prefix)
        options = (f"{prefix}-.*", "--seeding", "always")
        trial = "--once", "--dry-run", "--trial"
        exit_code, dry_run = self.run_json("mirror", self.source, self.destination, *options, *trial)
        assert_keeps(self, "mirror --dry-run --trial", dry_run)
        actual = {row["step"]: row["result"] for row in dry_run["trial"] if row["result"] != "works"}
        self.assertEqual(actual, shortfalls, dry_run["trial"])
        rows = {row["topic"].removeprefix(f"{prefix}-"): row for row in dry_run["topics"]}
        self.assertEqual({kind for kind, row in rows.items() if not problems_in(row)}, copied, rows)
        self.assertEqual(exit_code, 0 if copied == _ALL else 3)

        exit_code, log = copying.run("mirror", self.source, self.destination, *options, "--once")
        self.assertEqual(exit_code == 0, copied == _ALL, log)
        self.assertEqual(log_events.FIRST_COPY_DONE in log, rows["compacted"]["seeding"], log)
        for kind in _ALL:
            exit_code, output = copying.run("verify", self.source, self.destination, f"{prefix}-{kind}")
            self.assertEqual(exit_code == 0, kind in copied, output + log)
        if "transactional" not in copied:
            self.assertIn(f"{prefix}-transactional-0", log)
            stopped = copying.run("status", self.source, self.destination, f"{prefix}-transactional")[1]
            self.assertIn("[blocked]", stopped)

        source_topics.produce(self.source, f"{prefix}-plain", source_topics.records(10))
        self.expect(0, "promote", f"{prefix}-plain", "--yes")
        # A copy that has stopped at a hole fails over too, but the command must not call that a success.
        is_complete = "transactional" in copied
        forced = ("--yes", "--accept=source_responds")
        failover = self.expect(0 if is_complete else 1, "failover", f"{prefix}-transactional", *forced)
        self.assertEqual([topic["state"] for topic in failover["topics"]], ["promoted"])
        self.assertEqual("incomplete_copy" in codes_of(failover["findings"]), not is_complete, failover)
        self.assertEqual("unsealed" in codes_of(failover["findings"]), "seal" in shortfalls, failover)
        self.assertFalse([topic for topic in self.topics() if "trial" in topic])
        return log

    def test_apache_kafka(self):
        self.imitate(imitations.ApacheKafka())
        self.assertIn(log_events.FIRST_COPY_DONE, self.compare("apache", {}, _ALL))

    @long_only
    def test_msk_express(self):
        self.imitate(imitations.MskExpress())
        self.compare("express", {"create": "limited", "seeding": "fails", "settings": "limited"}, _ALL)

    def test_msk_serverless(self):
        self.imitate(imitations.MskServerless())
        shortfalls = _NO_MARKERS | {"create": "limited", "padding": "fails", "policy": "fails", "settings": "limited"}
        self.compare("serverless", shortfalls, {"plain"})
        (status,) = self.expect(3, "status", "serverless-late")["mirrors"]
        self.assertIn("blocked", codes_of(status["reasons"]))
        for api in ("DeleteRecords", "WriteTxnMarkers"):
            self.assertIn(api, full_text(one for one in status["notes"] if one["code"] == "missing_api"))

    @long_only
    def test_confluent_cloud(self):
        self.imitate(imitations.ConfluentCloud())
        self.compare("confluent", {"seeding": "fails", "settings": "limited"}, _ALL)
        for topic in ("confluent-late", "__mirrorpid_progress"):
            self.assertEqual(admin.configs(self.cluster, topic)["segment.bytes"], str(50 << 20))

    @long_only
    def test_redpanda_as_destination_and_as_source(self):
        self.imitate(imitations.Redpanda())
        self.compare("redpanda", _NO_MARKERS, {"plain", "late"})
        self.expect(0, "reverse", "redpanda-plain", "--yes", is_back=True)
        promotion = self.expect(0, "promote", "redpanda-plain", "--yes", is_back=True)
        self.assertIn("fence_unconfirmed", codes_of(promotion["findings"]))
        self.assertEqual(admin.configs(self.cluster, "redpanda-plain")["max.message.bytes"], "0")

    def test_check_names_the_topics_that_the_standby_of_a_switch_cannot_hold(self):
        self.imitate(imitations.Redpanda())
        self.create_topics("standby")
        first = ports.free_ports(5)
        nodes = {"advertise": "127.0.0.1", "first_port": first + 1, "count": 4}
        destination = {"bootstrap_servers": self.source.bootstrap, "cluster_id": self.source.cluster_id}
        config = {"version": 1, "destination": destination, "state": "off"}
        config["switch"] = {"peer": {"bootstrap_servers": self.destination.bootstrap}, "topics": ["standby-.*"]}
        config["sources"] = [{"name": "apps", "listen": f"127.0.0.1:{first}", "nodes": nodes}]
        file = temporary_directory("trial-") / "config.yaml"
        file.write_text(json.dumps(config))
        command = [mirrorpid.program(), "check", "--config", file, "--trial", "--format", "json"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=_TIMEOUT, check=False)
        result = json.loads(done.stdout)
        topics = {problem.get("topic") for problem in problems_in(result)}
        self.assertEqual((done.returncode, topics), (3, {"standby-transactional", "standby-compacted"}), result)
        self.assertEqual({row["result"] for row in result["trial"]}, {"works"})
        self.assertIn("fails", {row["result"] for row in result["peer_trial"]})
        assert_keeps(self, "check --trial", result)

    @long_only
    def test_aiven_diskless_topics(self):
        self.imitate(imitations.AivenDiskless())
        self.compare("aiven", _NO_MARKERS, {"plain", "late"})

    @long_only
    def test_kfake(self):
        program = client_programs.build_go(pathlib.Path(imitations.__file__).with_name("kfake")) / "kfake"
        kfake = Process([program], temporary_directory("kfake-") / "log")
        self.addCleanup(kfake.kill)
        address = wait_until(lambda: kfake.log().endswith("\n") and kfake.log().strip(), _TIMEOUT, "kfake")
        self.destination = types.SimpleNamespace(bootstrap=[address])
        # It accepts a reassignment, and ignores it.
        self.compare("kfake", _NO_MARKERS | {"backfill": "fails"}, {"plain", "late"})

    def test_check_removes_the_topic_after_ctrl_c(self):
        self.imitate(imitations.ConfluentCloud())  # its ignored setting keeps the trial waiting
        directory = temporary_directory("trial-")
        mirror = {"name": "one", "source": {"bootstrap_servers": self.source.bootstrap}, "topics": ["none"]}
        config = {"version": 1, "destination": {"bootstrap_servers": self.destination.bootstrap}, "mirrors": [mirror]}
        (directory / "config.yaml").write_text(json.dumps(config))
        command = [mirrorpid.program(), "check", "--config", directory / "config.yaml", "--trial", "--format", "json"]
        check = Process(command, directory / "log", directory / "output")
        self.addCleanup(check.kill)
        wait_until(lambda: any("trial" in topic for topic in self.topics()), _TIMEOUT, "the trial's topic")
        check.send_signal(signal.SIGINT)
        self.assertEqual(check.wait(_TIMEOUT), 1, check.log())
        report = json.loads((directory / "output").read_text())
        results = {row["step"]: row["result"] for row in report["trial"]}
        self.assertEqual((results["settings"], results["remove"]), ("skipped", "works"))
        self.assertIn("trial_incomplete", codes_of(problems_in(report)))
        wait_until(lambda: not any("trial" in topic for topic in self.topics()), _TIMEOUT, "the topic to be gone")


if __name__ == "__main__":
    unittest.main()
