"""aiokafka keeps its position when it reconnects, so it needs the printed steps if a failover lacks an instance."""

import contextlib
import re
import signal
import unittest

from tests.end_to_end import admin, pages, source_topics
from tests.end_to_end.switch import client
from tests.end_to_end.switch.case import SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.deployment import findings
from tests.end_to_end.versions import long_only
from tests.support.process import temporary_directory

TOPIC = "orders"
STOPPED = ("stopped member", "stopped assigner")
FORGOTTEN = ("Bob's member", "forgotten assigner", "unlisted assigner")
SLOW = "slow member"


def write(cluster, name, count, timestamp=1_000_000, **options):
    values = [f"{name}-{number}" for number in range(count)]
    records = [(None, value.encode()) for value in values]
    source_topics.produce(cluster, TOPIC, records, timestamp=timestamp, **options)
    return values


@long_only
class Aiokafka(SwitchCase):
    def start(self, *groups):
        self.a, self.b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0"))
        self.a.create_topic(TOPIC)
        self.deployment = self.deploy(self.a, self.b, instances=1)
        self.readers = {}
        for group in groups:
            admin.commit(self.a, group, TOPIC, {0: 0})
            self.start_reader(group)

    def start_reader(self, group):
        mode = "assign" if group.endswith("assigner") else "subscribe"
        program = client.aiokafka("aiokafka_reader")
        reader = self.client(self.deployment, program, self.deployment.bootstrap, group, TOPIC, mode)
        self.readers.setdefault(group, []).append(reader)

    def read_by(self, group):
        return [value for reader in self.readers[group] for value in reader.details("read")]

    def wait_until_read(self, values, *groups):
        for group in groups:
            reader = self.readers[group][-1]
            reader.wait(lambda one=reader: values[-1] in one.details("read"), f"{group} to read {values[-1]}")

    def wait_for_offset(self, cluster, offset, *groups):
        def is_committed():
            return all(admin.committed(cluster, group, TOPIC) == {0: offset} for group in groups)

        self.deployment.wait(is_committed, f"offset {offset} of {groups}")

    def skipped_by(self, group):
        return {value.decode() for value in self.b.values(TOPIC)} - set(self.read_by(group))

    def test_a_planned_switch_skips_and_repeats_nothing(self):
        groups = ("member", "assigner")
        self.start(*groups)
        writer = self.client(self.deployment, client.librdkafka("writer"), self.deployment.bootstrap, TOPIC)
        self.wait_until_read(["5"], *groups)
        self.deployment.switch(self.b, *SETTLE)
        writer.wait_for_more("acknowledged", 20)
        writer.stop()
        values = writer.details("acknowledged")
        self.wait_until_read(values, *groups)
        for group in groups:
            self.assertEqual(self.read_by(group), values, group)

    def test_the_printed_steps_of_a_failover_without_an_instance_skip_no_record_of_the_new_cluster(self):
        running = (*STOPPED, *FORGOTTEN)
        self.start(*running, SLOW)
        self.wait_until_read(write(self.a, "early", 10), SLOW)
        self.readers[SLOW][0].tell("pause")
        self.readers[SLOW][0].wait_for("paused")
        write(self.a, "copied", 10)
        self.wait_for_offset(self.b, 20, *running)
        self.wait_for_offset(self.b, 10, SLOW)
        self.deployment.wait_until_switchable(self.b)

        transaction = admin.transaction(self.a, TOPIC)  # it never ends, so the standby lags by its records
        self.wait_until_read(write(self.a, "lost", 30, **transaction.__enter__()), *running)
        self.a.kill(1)
        self.deployment.instances[0].kill()
        self.deployment.launch(0)  # it is not ready without an active cluster
        self.deployment.wait(self.deployment.state, "the new instance")

        failover = (*self.deployment.aimed_at(self.b), "--failover", "--accept-data-loss")
        refusal = self.deployment.run(*failover, "--yes", exit_codes=(3,))
        self.assertEqual((refusal["result"], len(findings(refusal, "stop_consumers"))), ("refused", 1))
        for group in STOPPED:
            self.readers[group][0].close()
        for group in FORGOTTEN:  # producers reach the new cluster first
            self.readers[group][0].send_signal(signal.SIGSTOP)
        report = self.deployment.run(*failover, "--yes", "--accept", "stop_consumers")
        write(self.b, "new", 60, timestamp=1000)  # a rewind to a time would miss them
        for group in FORGOTTEN:
            self.readers[group][0].send_signal(signal.SIGCONT)
        for group in STOPPED:
            self.start_reader(group)
        last = write(self.b, "last", 1)
        self.wait_until_read(last, *running)
        self.assertNotIn(b"lost-0", self.b.values(TOPIC))
        for group in FORGOTTEN:
            self.assertIn("new-0", self.skipped_by(group), group)

        remedies = {"".join(one["subjects"]): one["remedy"] for one in findings(report, "kept_position")}
        unlisted = FORGOTTEN[-1]  # follows the advice for a group that no command names
        remedies[unlisted] = remedies[""].replace("GROUP", f"'{unlisted}'").replace("TOPIC", TOPIC)
        shell = self.enterContext(contextlib.closing(pages.Shell(temporary_directory("shell-"))))
        for group in (*FORGOTTEN, SLOW):
            self.readers[group][0].stop()
            self.deployment.wait(lambda one=group: one not in self.b.groups_with_members(), "the group to be empty")
            (command,) = re.findall(r"`([^`]*)`", remedies[group])
            self.assertNotIn("Error", shell.expect(command))  # the tool exits with 0 then too
            self.start_reader(group)
        self.wait_until_read(last, *self.readers)
        for group in self.readers:
            self.assertEqual(self.skipped_by(group), set(), group)
        self.assertEqual(self.readers[FORGOTTEN[0]][1].details("read")[0], "new-0")


if __name__ == "__main__":
    unittest.main()
