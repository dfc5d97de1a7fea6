"""Exit code 0, "the same", "all is copied" and a lag of 0 appear only when they are true."""

import json
import re
import threading

from tests.end_to_end import admin, secured
from tests.end_to_end.mirror.replication_cases import logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.versions import long_only


class Cases(Case):
    @long_only
    def test_verify_rejects_an_emptied_copy(self):
        self.create_source(logs.KEPT_FOREVER)
        self.once()
        logs.delete_records(self.destination, self.topic, 100)
        self.assertGreater(self.compared(exit_code=3)["differences"], 0)

    def test_verify_excuses_only_records_past_the_retention(self):
        self.source.create_topic(self.topic, configs=logs.KEPT_FOREVER)
        logs.produce(self.source, self.topic, logs.numbered(50), timestamp=logs.now() - 2 * logs.HOUR)
        logs.produce(self.source, self.topic, logs.numbered(50))
        self.once()
        for cluster in (self.source, self.destination):  # the old records stay, in one segment with the new ones
            admin.alter_configs(cluster, self.topic, {"retention.ms": logs.HOUR})
        logs.delete_records(self.destination, self.topic, 50)
        self.assertIn("retention", self.verify())
        logs.delete_records(self.destination, self.topic, 51)
        self.verify(exit_code=3)

    def test_verify_rejects_a_copy_that_lacks_a_tombstone(self):
        timestamp = logs.now()
        for cluster in (self.source, self.destination):
            cluster.create_topic(self.topic, configs={"cleanup.policy": "compact"})
            logs.produce(cluster, self.topic, [(b"deleted", b"value")], timestamp=timestamp)
        logs.produce(self.source, self.topic, [(b"deleted", None)])
        with admin.transaction(self.destination, self.topic):
            pass  # the marker takes the tombstone's offset
        for cluster in (self.source, self.destination):
            logs.produce(cluster, self.topic, [(b"kept", b"value")], timestamp=timestamp)
        self.verify(exit_code=3)

    def test_records_behind_an_open_transaction_are_reported(self):
        self.create_source()
        with admin.transaction(self.source, self.topic) as transactional:
            logs.produce(self.source, self.topic, logs.numbered(1), **transactional)
            logs.produce(self.source, self.topic, logs.numbered(100))
            log = self.once()
            self.assertEqual(logs.end_offset(self.destination, self.topic), 100)
            for output in (log, self.verify(exit_code=3)):
                self.assertRegex(output, r"(?m)^(?=.*open transaction)(?=.*\b100\b)(?=.*\b(101|200|201)\b)")
            self.assertIn("copied, except what the warnings name", log)
            self.assertNotIn("all is copied", log)
        self.assertIn("all is copied", self.once())
        self.assert_copied()

    @long_only
    def test_the_lag_is_not_zero_during_padding(self):
        self.create_source(start=1_000_000)
        resumed = threading.Event()
        self.addCleanup(resumed.set)
        first_write = threading.Semaphore()

        def hold_after_the_first_write(exchange):
            topic_id = self.destination.metadata(self.topic)["topic_id"]
            targets = {one.get("name") or one["topic_id"] for one in exchange.request_body()["topic_data"]}
            if targets & {self.topic, topic_id} and not first_write.acquire(blocking=False):
                resumed.wait()

        self.destination.relay.on_request["Produce"] = hold_after_the_first_write
        self.mirror_to = self.destination.relayed
        mirror = self.start()
        self.wait(lambda: logs.end_offset(self.destination, self.topic), "the first padding")
        progress, seen = re.compile(r" copying .* lag=(\S+) .*\n"), len(mirror.log())
        line = self.wait(lambda: progress.search(mirror.log(), seen), "a progress line")
        self.assertTrue(line[1] == "?" or int(line[1]) >= 100, line[0])
        self.assertNotIn("caught_up_in=now", line[0])
        resumed.set()
        self.wait_copied()

    def test_a_denied_write_shows_in_the_metrics_that_alerts_use(self):
        self.create_source(timestamp=logs.now() - logs.HOUR)
        self.destination.deny(secured.TOPIC, self.topic, secured.WRITE)
        self.authenticate()
        self.wait_warning(self.serve(), self.topic, "--operation Write")
        self.wait(lambda: self.metric("lag_offsets") == 100, "a lag of 100")
        self.wait(lambda: self.metric("behind_seconds") > 0, "behind_seconds to be above 0")
        self.wait(
            lambda: self.metric("behind_seconds") > 300 or self.metric("problem") == 1,
            "the condition of MirrorpidMirrorBehind or MirrorpidMirrorProblem",
        )

    def test_a_refused_topic_is_a_problem_although_the_others_are_copied(self):
        refused = f"{self.topic}-refused"
        self.create_source()
        self.source.create_topic(refused, 1)
        self.destination.create_topic(refused, 2)
        self.wait_warning(self.serve(topics=[self.topic, refused]), refused, "not copied")
        self.wait(lambda: self.metric("records_total") == 100, "the other topic to be copied")
        self.assertEqual(self.metric("problem"), 1)
        self.assertEqual(self.status()["refused_topics"], 1)

    def test_the_status_keeps_the_released_keys_of_a_troubled_partition(self):
        self.create_source()
        self.serve()
        self.wait_copied()
        for cluster in (self.destination, self.source):
            logs.produce(cluster, self.topic, logs.numbered(1, cluster.cluster_id))
        (troubled,) = self.wait(lambda: self.status()["troubled"], "a troubled partition")
        self.assertEqual((troubled["partition"], troubled["state"]), (f"{self.topic}-0", "stopped"))
        self.assertIn("another producer", troubled["reason"])

    def assert_one_row(self, rows, expected):
        """It has at least the expected keys. Returns it."""
        (row,) = rows
        self.assertEqual({key: row.get(key) for key in expected}, expected)
        return row

    def test_verify_keeps_its_released_json_keys(self):
        def partitions(exit_code):
            (mirror,) = json.loads(self.verify("--format", "json", exit_code=exit_code))["mirrors"]
            return mirror["partitions"]

        self.create_source()
        self.once()
        expected = {"topic": self.topic, "partition": 0, "from": 0, "records": 100, "compacted": 0}
        self.assert_one_row(partitions(0), {**expected, "to": 100, "differences": 0, "examples": []})
        logs.produce(self.source, self.topic, [(b"key", b"one")])
        logs.produce(self.destination, self.topic, [(b"key", b"another")])
        (example,) = self.assert_one_row(partitions(3), {**expected, "to": 101, "differences": 1})["examples"]
        self.assertEqual(example["offset"], 100)
        self.assertIsInstance(example["what"], str)

    def test_dry_run_keeps_its_released_json_keys(self):
        self.source.create_topic(self.topic, 2)
        logs.produce(self.source, self.topic, logs.numbered(100))
        for existing_partitions, action in enumerate(("make", "add partitions", "is there")):
            prefix = f"copy{existing_partitions}."
            if existing_partitions:
                self.destination.create_topic(prefix + self.topic, existing_partitions)
            expected = {"topic": self.topic, "destination_topic": prefix + self.topic, "action": action}
            expected |= {"partitions": 2, "offsets": 100, "markers": 0}
            self.assert_one_row(json.loads(self.dry_run("--format", "json", "--prefix", prefix)), expected)
