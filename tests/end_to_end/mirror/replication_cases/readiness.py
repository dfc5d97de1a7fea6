"""`status`, `verify --groups` and the status page say "ready" and "the same" exactly when that is true."""

import concurrent.futures
import contextlib
import itertools
import json
import os
import re
import select
import socket
import subprocess
import termios
import threading
import types

from tests.end_to_end import admin, copying, secured
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import TIMEOUT, Case
from tests.end_to_end.mirror.replication_cases.topic_records import RECORDS_TOPIC
from tests.end_to_end.versions import long_only

REPORTS_TOPIC = "__mirrorpid_progress"


def codes(findings):
    return {one["code"] for one in findings}


class Cases(Case):
    def assess(self, *reasons, arguments=()):
        """Asserts the codes of the reasons and the exit code, and returns the mirror's part of the output."""
        process = self._spawn("status", "--format", "json", *arguments)
        report = json.loads(self.finish(process, 3 if reasons else 0).splitlines()[-1])
        (result,) = report["mirrors"]
        self.assertEqual((report["ok"], report["ready"]), (not reasons, not reasons))
        self.assertEqual((result["ready"], codes(result["reasons"])), (not reasons, set(reasons)))
        return result

    def text(self, exit_code):
        output = self.finish(self._spawn("status"), exit_code)
        # A long name stays whole, on a line of its own.
        self.assertEqual([line for line in output.splitlines() if len(line) > 80 and len(line.split()) > 1], [])
        return output

    def commit(self, offset, cluster=None):
        admin.commit(cluster or self.source, self.group, self.topic, {0: offset})

    def stored(self, topic, key):
        records = logs.read(self.destination, topic) if logs.end_offset(self.destination, topic) else []
        return json.loads({record.key: record.value for record in records}.get(key.encode(), "{}"))

    def report(self):
        return self.stored(REPORTS_TOPIC, f"{self.topic}:0")

    @contextlib.contextmanager
    def source_down(self, hangs=False):
        with socket.socket() as dead:
            dead.bind(("127.0.0.1", 0))
            if hangs:
                dead.listen()
            self.mirror_from = types.SimpleNamespace(bootstrap=[f"127.0.0.1:{dead.getsockname()[1]}"])
            yield
        self.mirror_from = self.source

    @contextlib.contextmanager
    def source_frozen(self):
        """The relayed source stops responding to what a mirror measures its lag with."""
        with contextlib.ExitStack() as stack:
            for api in ("Fetch", "ListOffsets", "Metadata"):
                stack.enter_context(self.source.relay.holding_responses(api, lambda _: True))
            yield

    def test_without_a_mirror_only_a_complete_copy_is_ready(self):
        self.topic += "-long" * 20
        self.create_source()
        self.commit(40)
        self.assertEqual(self.assess("missing", "group_behind")["topics"][0]["lag_offsets"], 100)
        self.assertFalse(self.destination.leaders(self.topic))
        self.once("--groups", self.group)
        result = self.assess()
        self.assertEqual((result["instances"], result["groups"]), (0, [{"group": self.group, "differences": []}]))
        self.assertIn("not_running", codes(result["notes"]))
        self.assertRegex(self.text(0), r"(?s)\n- \[not_running\]\s.*Ready for failover\.\n.*: mirrorpid explain \w+\n")
        self.assess("unmatched", arguments=["misspelt"])
        self.commit(41)
        self.assess("group_behind")
        self.commit(42, self.destination)
        logs.produce(self.source, self.topic, logs.numbered(7), timestamp=logs.now() - logs.HOUR)
        (topic,) = self.assess("group_ahead", "not_running")["topics"]
        self.assertEqual((topic["state"], topic["lag_offsets"], topic["report_age_seconds"]), ("mirroring", 7, None))
        self.assertGreaterEqual(topic["behind_seconds"], 3600)
        self.assertRegex(self.text(3), r"mirroring +1 +7 +1\.\d h +live")

    def test_a_mirror_under_live_traffic_is_ready(self):
        self.create_source()
        self.commit(100)
        self.serve(groups=[self.group])
        self.wait(lambda: self.status()["groups"] and self.status()["failover_ready"], "readiness")
        done = threading.Event()

        def traffic():
            for offset in itertools.count(101):
                logs.produce(self.source, self.topic, logs.numbered(1))
                self.commit(offset)
                if done.wait(0.05):
                    return

        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(traffic)
            try:
                verify = self._spawn("verify", "--groups", self.group)
                self.assertEqual(self.assess()["instances"], 1)
                verify.wait(TIMEOUT)
                self.assertIn(f"group {self.group}: in sync", verify.log())
            finally:
                done.set()
            running.result()
        status = self.status()
        self.assertEqual(status["source"], self.source.bootstrap)
        self.assertEqual([(one["name"], one["state"]) for one in status["topics"]], [(self.topic, "mirroring")])
        with admin.transaction(self.source, self.topic) as transactional:
            logs.produce(self.source, self.topic, logs.numbered(5), **transactional)
            result = self.assess()
            self.assertEqual(result["topics"][0]["lag_offsets"], 5)
            self.assertIn("open_transaction", codes(result["notes"]))

    def test_unfinished_and_damaged_copies_are_not_ready(self):
        self.create_source(logs.KEPT_FOREVER)
        self.once()
        record = self.stored(RECORDS_TOPIC, self.topic)
        states = dict.fromkeys(("prepared", "cancelling", "committed", "reversing"), ("unfinished_command",))
        for state, reasons in (states | {"cleaning": ["seeding"], "later": ["unrecorded"], "mirroring": []}).items():
            value = json.dumps(record | {"state": state}).encode()
            logs.produce(self.destination, RECORDS_TOPIC, [(self.topic.encode(), value)])
            self.assess(*reasons)
        logs.delete_records(self.destination, self.topic, 10)
        self.assess("records_deleted")
        for cluster in (self.destination, self.source):
            logs.produce(cluster, self.topic, logs.numbered(1, cluster.cluster_id))
        admin.alter_configs(self.source, self.topic, {"max.message.bytes": 0})
        (topic,) = self.assess("diverged", "source_fenced")["topics"]
        self.assertEqual((topic["state"], topic["lag_offsets"]), ("diverged", None))

    def test_without_the_source_the_last_report_of_a_single_run_is_shown(self):
        self.create_source()
        self.once("--prefix", "copy.")
        for hangs in (False, True):
            with self.source_down(hangs):
                (topic,) = self.assess("source_unreachable", arguments=["--prefix", "copy."])["topics"]
            self.assertEqual((topic["lag_offsets"], topic["partitions"][0]["source_end"]), (0, 100))
            self.assertGreater(topic["report_age_seconds"], 0)
        with self.source_down():
            self.assess("source_unreachable", "unmatched")

    @long_only
    def test_an_outage_keeps_the_last_known_lag_of_a_blocked_partition(self):
        self.create_source()
        self.destination.deny(secured.TOPIC, self.topic, secured.WRITE)
        self.authenticate()
        self.mirror_from = self.source.relayed
        service = self.serve()
        self.wait(lambda: "problem" in self.report(), "a report of the denied write")
        self.assertEqual(self.metric("failover_ready"), 0)
        reasons = ("blocked", "incomplete_copy")  # no record has ever arrived
        messages = {one["code"]: one["message"] for one in self.assess(*reasons)["reasons"]}
        self.assertIn("--operation Write", messages["blocked"])
        with self.source_frozen():
            frozen_at = logs.now()
            self.assertEqual(self.assess("source_unreachable", *reasons)["topics"][0]["lag_offsets"], 100)
            service.process.terminate()
        self.assertEqual(self.report()["source_end"], 100)
        self.assertLessEqual(self.report()["timestamp"], frozen_at)

    @long_only
    def test_a_source_that_hangs_during_the_checks_is_unreachable(self):
        self.create_source()
        self.once()
        self.mirror_from = self.source.relayed
        with self.source.relay.holding_responses("DescribeConfigs", lambda _: True) as held:
            process = self._spawn("status")
            self.wait(lambda: held, "the checks to begin")
            with self.source_frozen():
                self.assertIn("[source_unreachable]", self.finish(process, 3))

    @long_only
    def test_one_bootstrap_server_that_hangs_is_no_outage(self):
        self.create_source()
        self.once()
        with self.source_down(hangs=True):
            self.mirror_from.bootstrap += self.source.bootstrap
            self.assess()

    @long_only
    def test_acls_that_differ_are_a_reason_if_they_are_synced(self):
        self.create_source()
        self.once()
        self.source.deny(secured.TOPIC, self.topic, secured.DESCRIBE_CONFIGS, "application")
        self.assertIn("acls", codes(self.assess()["notes"]))
        self.assertIn("User:application", str(self.assess("acls", arguments=["--acls"])["acls"]))
        self.once("--acls")
        self.assertEqual(self.assess()["acls"], [])

    @long_only
    def test_copying_works_without_permission_for_reports(self):
        self.create_source()
        self.destination.deny(secured.TOPIC, REPORTS_TOPIC, clusters.ALL_OPERATIONS, clusters.SECOND_USER)
        self.authenticate(clusters.SECOND_USER)
        self.assert_warning(self.once(), REPORTS_TOPIC)
        self.assert_copied()

    @long_only
    def test_status_only_reads_and_shares_its_requests(self):
        logs.create_topics(self.source, [self.topic], 200)
        for partition in range(200):
            logs.produce(self.source, self.topic, logs.numbered(1), partition)
            admin.commit(self.source, f"{self.group}-{partition}", self.topic, {partition: 1})
        self.once("--groups", f"{self.group}.*")
        for partition in range(200):
            logs.produce(self.source, self.topic, logs.numbered(1), partition)
        self.mirror_from, self.mirror_to = self.source.relayed, self.destination.relayed
        self.assertEqual(len(self.assess("not_running")["groups"]), 200)
        for cluster in (self.source, self.destination):
            self.assertLess(len(cluster.relay.exchanges), 100)
            for exchange in cluster.relay.exchanges:
                self.assertNotRegex(exchange.api, "^Produce|Commit|Create|Alter|Delete|Write|Join")

    def test_a_group_that_is_active_at_the_destination_lags(self):
        self.create_source()
        self.commit(40)
        self.once("--groups", self.group)
        admin.subscribe(self.destination, self.group, self.topic, [0])
        self.commit(70)
        verify = self._spawn("verify", "--groups", self.group, "--format", "json")
        self.serve(groups=[self.group])
        self.wait(lambda: self.metric("group_lag_offsets") == 30, "the group's lag")
        self.wait(lambda: self.metric("group_behind_seconds") > 4, "the lag to outlast a sync")
        self.assertIn("has members at the destination", self.status()["groups"][0]["problem"])
        (result,) = json.loads(self.finish(verify, 3))["mirrors"]
        difference = {"topic": self.topic, "partition": 0, "source": 70, "destination": 40}
        self.assertEqual(result["groups"], [{"group": self.group, "differences": [difference]}])
        self.assertEqual(result["partitions"][0]["differences"], 0)

    def create_with_transactions(self):
        self.create_source()
        for commits in (True, False):
            with admin.transaction(self.source, self.topic, commits) as transactional:
                logs.produce(self.source, self.topic, logs.numbered(5), **transactional)

    def assert_retired(self):
        self.wait(lambda: self.metric("topics", state="promoted") and self.metric("promoted"), "the promotion to show")
        for name in ("problem", "lag_offsets", "behind_seconds", "group_behind_seconds"):
            self.assertEqual(self.metric(name), 0, name)

    @long_only
    def test_status_and_verify_after_promote_and_reverse(self):
        self.create_with_transactions()
        self.commit(40)
        self.once("--groups", self.group)
        self.finish(self._spawn("promote", "--yes"))
        logs.produce(self.destination, self.topic, logs.numbered(10))
        self.commit(120, self.destination)
        self.assertEqual(self.compared("--groups", self.group)["to"], 112)
        self.assess("promoted")
        self.use(self.destination, self.source)
        self.assess("destination_fenced")
        self.finish(self._spawn("reverse", "--yes"))
        self.assertEqual(self.compared(exit_code=3)["examples"][0]["offset"], 112)
        self.once("--groups", self.group)
        self.verify("--groups", self.group)
        self.assess()
        self.use(self.destination, self.source)
        self.verify()
        self.assess("reversed")

    @long_only
    def test_after_a_failover_the_mirror_is_no_problem_and_the_marker_no_difference(self):
        self.create_with_transactions()
        self.mirror_from = self.source.relayed
        service = self.serve()
        self.wait_copied()
        self.wait(lambda: self.metric("failover_ready") == 1, "the standby to be Ready")
        self.assess()
        with self.source_frozen(), self.source_down():
            self.finish(self._spawn("failover", "--yes", "--accept=source_responds"))
            self._processes.append(service.process)
            self.assert_retired()
            service.process.terminate()
            self.serve()
            self.assert_retired()
        self.verify()
        self.use(self.destination, self.source)
        self.finish(self._spawn("reverse", "--yes"))
        self.verify()

    @long_only
    def test_verify_finds_the_records_that_a_failover_left_behind(self):
        self.create_source()
        self.once()
        logs.produce(self.source, self.topic, logs.numbered(5, "lost"))
        self.finish(self._spawn("failover", "--yes", "--accept=source_responds"))
        self.assertEqual(self.compared(exit_code=3)["differences"], 5)
        logs.produce(self.destination, self.topic, logs.numbered(20))
        self.assertEqual(self.compared(exit_code=3)["differences"], 5)

    def test_the_table_of_a_mirror_fits_a_terminal(self):
        self.topic += "-long" * 20
        self.create_source()
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        termios.tcsetwinsize(terminal, (24, 80))
        command = copying.command("mirror", self.source, self.destination, self.topic, "--group", self.mirror_group)
        mirror = self.enterContext(subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=terminal))
        self.addCleanup(mirror.kill)
        output = ""
        while not (table := re.search(r"(topic +parts.*)\r\n(case.*-long +1 +0 .* now)\r\n", output)):
            self.assertTrue(len(output) < 50_000 and select.select([screen], [], [], TIMEOUT)[0], output)
            output += os.read(screen, 4096).decode()
        self.assertEqual([len(line) for line in table.groups()], [80, 80])
