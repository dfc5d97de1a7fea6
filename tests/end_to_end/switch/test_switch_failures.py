"""Switches that fail, and the failover, under librdkafka's clients. Their output is held to the released JSON."""

import re
import signal
import unittest

from tests.end_to_end import admin, source_topics, topic_reader
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.proxy.test_released import assert_keeps
from tests.support.findings import codes_of, problems_in


class SwitchFailures(SwitchCase):
    def start(self, *roles, **settings):
        self.a, self.b = self.start_clusters(SwitchCluster("3.9.2"), SwitchCluster("4.4.0"))
        self.a.create_topic("batch-job")
        self.deployment = self.deploy(self.a, self.b)
        self.running = self.applications(self.deployment, **settings)
        self.running.start(self.a, "librdkafka", applications.librdkafka(), roles)
        self.running.wait_for_progress()

    def begin_until(self, step, *options):
        command = self.deployment.begin_switch(self.b, *SETTLE, *options)
        self.deployment.wait(lambda: f'"step":"{step}"' in command.log(), f"the step {step}")
        return command

    def expect_clients_at(self, cluster):
        self.deployment.wait_for_phase("idle")
        self.assertEqual(self.deployment.state()["active_cluster"], cluster.cluster_id)
        self.running.wait_for_progress()

    def assert_released_journal_keys(self, cluster):
        batches = topic_reader.read_batches(cluster, "__mirrorpid_switch")[0]
        keys = [record.key.decode() for batch in batches for record in batch.read_records()]
        for pattern in (r"state/1/0/\w+", r"member/\w+", r"blob/1/tables-\w+-[0-9a-f]{8}/0"):
            self.assertTrue(any(re.fullmatch(pattern, key) for key in keys), pattern)

    def test_clients_notice_only_a_pause_when_switches_are_cancelled(self):
        self.start("idempotent", "transactional", "classic", "transform")

        self.assertEqual(problems_in(self.deployment.run("check", "--connect")), [])
        self.deployment.peer = self.a
        self.deployment.write_files(self.deployment.directory / "wrong.yaml")
        self.deployment.peer = self.b
        wrong = self.deployment.run("check", "--connect", file="wrong.yaml", exit_codes=(3,))
        self.assertEqual(codes_of(problems_in(wrong)), ["same_cluster"])

        with admin.transaction(self.a, "batch-job"):  # so that the switch cannot be quicker than the test
            command = self.begin_until("replicas", "--accept", "open_transaction")
            cancellation = self.deployment.run("switch", "cancel", "--yes")
        self.assertEqual(cancellation["result"], "done")
        assert_keeps(self, "switch cancel", cancellation)
        cancelled = self.deployment.result(command, 1)
        self.assertIn("`switch cancel` was run", cancelled["error"])
        assert_keeps(self, "switch, cancelled", cancelled)
        self.expect_clients_at(self.a)

        with admin.transaction(self.a, "batch-job") as transaction:
            # --timeout also limits each step of `prepare`, which must not be what cancels this switch.
            limits = ("--settle", "4s", "--timeout", "20s", "--accept", "open_transaction")
            command = self.deployment.begin_switch(self.b, *limits)
            self.assertIn(transaction["transactional_id"], self.deployment.result(command, 1)["error"])
        self.expect_clients_at(self.a)

        with admin.transaction(self.a, "batch-job"):
            command = self.begin_until("settle", "--accept", "open_transaction")
            command.send_signal(signal.SIGSTOP)
        self.expect_clients_at(self.a)
        command.send_signal(signal.SIGCONT)
        self.assertIn("its command has stopped", self.deployment.result(command, 1)["error"])

        self.begin_until("commit").kill()
        self.deployment.wait_for_phase("idle")
        self.deployment.switch(self.b, *SETTLE)
        self.expect_clients_at(self.b)
        self.running.finish_and_check(self, self.b, spared=False)  # the holds can outlast a session
        self.assert_released_journal_keys(self.b)

        source_topics.produce(self.b, "__mirrorpid_switch", [(b"state/9/0", b'{"version": 2}')])
        self.deployment.wait(lambda: "later release" in self.deployment.state()["problem"], "the damage to be seen")
        self.assertFalse(self.deployment.status()["ready"])

    def test_a_failover_keeps_the_offsets_and_fences_the_cluster_that_returns(self):
        self.start("idempotent", "classic", "assign")
        to_b = self.deployment.aimed_at(self.b)
        self.deployment.wait_until_switchable(self.b)
        assert_keeps(self, "/api/v1/status with a standby", self.deployment.status())
        refused = self.deployment.run(*to_b, "--dry-run", "--replicas", "3", exit_codes=(3,))
        self.assertEqual(refused["result"], "refused")
        assert_keeps(self, "switch --dry-run, refused", refused)
        self.deployment.wait(lambda: all(len(copied) >= 10 for copied in self.values(self.b)), "ten copied records")
        with self.running.losing_brokers():
            self.a.kill(1)
            failover = self.deployment.run(*to_b, "--failover", "--accept-data-loss", "--yes")
            assert_keeps(self, "switch --failover", failover)
            status = self.deployment.begin("switch", "status")
            self.expect_clients_at(self.b)
        assert_keeps(self, "switch status", self.deployment.result(status, 3))

        self.a.start(1)
        self.deployment.wait(lambda: admin.configs(self.a, "librdkafka-in")["max.message.bytes"] == "0", "the fence")
        for old, new in zip(*(self.values(cluster) for cluster in (self.a, self.b)), strict=True):
            self.assertEqual(old[:10], new[:10])
        self.deployment.wait_until_reversible("--recopy")
        assert_keeps(self, "reverse with switch", self.deployment.reverse("--recopy"))
        assert_keeps(self, "switch", self.deployment.switch(self.a, *SETTLE))
        self.expect_clients_at(self.a)

    def test_consumers_that_are_ahead_of_a_lagging_standby_skip_no_record(self):
        topic = "librdkafka-in"
        self.start("idempotent", "classic", "assign", librdkafka_settings={"isolation.level": "read_uncommitted"})
        readers = self.running.names(*applications.READERS)

        def write(cluster, name, count, **options):
            values = [f"{name}-{number}" for number in range(count)]
            source_topics.produce(cluster, topic, [(None, value.encode()) for value in values], **options)
            return values

        def read_by(reader):
            return {one.details for one in self.running.events()[reader] if one.kind == "value"}

        def wait_until_read(value):
            self.deployment.wait(lambda: all(value in read_by(one) for one in readers), f"{value} to be read")

        self.deployment.wait(lambda: all(len(admin.committed(self.b, one, topic)) == 2 for one in readers), "the sync")
        self.deployment.wait_until_switchable(self.b)
        transaction = admin.transaction(self.a, topic)  # it never ends, so the standby lags by its records
        wait_until_read(write(self.a, "lost", 30, **transaction.__enter__())[-1])

        with self.running.losing_brokers():
            # The new log grows past the consumers' positions before they return, so no offset is out of range.
            with self.running.suspended():
                end = self.a.end_offset(topic, 0)
                self.a.kill(1)
                self.deployment.run(*self.deployment.aimed_at(self.b), "--failover", "--accept-data-loss", "--yes")
                new = write(self.b, "new", end)
            wait_until_read(new[-1])
            self.expect_clients_at(self.b)
        stored = [one.value.decode() for one in applications.committed_records(self.b, topic)[0]]
        self.assertNotIn("lost-0", stored)
        for reader in readers:
            self.assertEqual(set(stored[: stored.index(new[-1])]) - read_by(reader), set(), reader)

    @staticmethod
    def values(cluster):
        partitions = topic_reader.read_batches(cluster, "librdkafka-in")
        return [
            [(one.offset, one.value) for batch in partitions[index] for one in batch.read_records()] for index in (0, 1)
        ]


if __name__ == "__main__":
    unittest.main()
