"""The state topic moves while brokers are upgraded and rolled back, and its restore is killed."""

import re
import shlex
import unittest

from tests.end_to_end import admin, kafka, log_events
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.state_case import FALLBACK, SOURCE, TIMEOUT, USUAL, StateCase
from tests.end_to_end.reserving_kafka import VERSION, restart
from tests.end_to_end.source_topics import produce
from tests.end_to_end.topic_reader import StateTopic
from tests.support.process import wait_until


def setUpModule():
    unittest.enterModuleContext(SOURCE)


class Move(StateCase):
    def test_a_rolling_upgrade_and_its_rollback(self):
        self.start_hub(kafka.Cluster(VERSION, nodes=2))
        once = f"{self.merge_line} --once"
        restart(self.hub, 2, reserves=True)
        merge = merging.start(*shlex.split(once))
        self.addCleanup(merge.kill)
        wait_until(lambda: log_events.ONLY_SOME_BROKERS in merge.log(), TIMEOUT, "a first start to wait")
        merge.kill()
        self.assertFalse(self.exists(USUAL) or self.exists(FALLBACK))
        restart(self.hub, 2, reserves=False)

        with self.owner() as owner:
            restart(self.hub, 1, reserves=True)
            backup, restore = self.suggested_by(owner.process)  # although it has nothing to write
            self.command(backup)
            self.command(restore, 1)
            self.assertFalse(self.exists(FALLBACK))
            restart(self.hub, 2, reserves=True)
            self.hub.create_topic(FALLBACK, 50, {"cleanup.policy": "compact"})
            self.assertNotIn("`merges`", self.assert_refused(once, "state restore state.backup"))
            self.assertEqual(StateTopic(self.hub, FALLBACK).records, [])
            self.hub.delete_topic(FALLBACK)
            self.assertIn(restore, self.command(f"check --connect -c {owner.directory}/mirrorpid.yaml"))
            self.command(restore)
            former = StateTopic(self.hub, USUAL).records
            for node in self.hub.nodes:
                restart(self.hub, node, reserves=False)
            self.merge("rolled back", 5)
            self.assertEqual(len(self.salts(FALLBACK)), 1)
            self.assertNotEqual(self.send(owner, self.topic, 1 << 40), 0)
            self.assertEqual(StateTopic(self.hub, USUAL).records, former)

        admin.alter_configs(self.hub, USUAL, {"cleanup.policy": "compact", "retention.ms": -1})
        (remedy,) = re.findall(r"`kafka-configs.sh ([^`]+)`", self.command(once, 1))
        self.hub.tool("ConfigCommand", *shlex.split(remedy))
        self.command(once)
        self.hub.delete_topic(FALLBACK)
        self.assert_refused(once, "state restore")
        self.assertIn(FALLBACK, self.command(f"state restore state.backup {self.to}"))

    def test_a_killed_restore_does_not_count_and_is_continued(self):
        self.start_hub(kafka.Cluster(VERSION))
        salted = self.merge("first", 1 << 40)
        for batch in range(20):
            produce(self.hub, USUAL, [(b"\0\x7f%d %d" % (batch, index), b"x" * 100) for index in range(1000)])
        backup, restore = (f"state {verb} {self.directory}/good {self.to}" for verb in ("backup", "restore"))
        self.command(backup)
        self.hub.delete_topic(USUAL)
        with admin.quota(self.hub, "mirrorpid", "producer_byte_rate", 50_000):
            process = merging.start(*shlex.split(restore))
            self.addCleanup(process.kill)
            wait_until(lambda: self.exists(USUAL) and self.hub.end_offset(USUAL, 0), TIMEOUT, "the first batch")
            process.kill()
        self.assertLess(self.hub.end_offset(USUAL, 0), 20_000)
        once = f"{self.merge_line} --once"
        for line in (once, backup):
            self.assert_refused(line, "state restore")
        self.command(restore)
        self.command(f"state backup again {self.to}")
        self.assertEqual((self.directory / "again").read_bytes(), (self.directory / "good").read_bytes())
        self.assertEqual(self.merge("second", 1 << 40, 1), salted)


if __name__ == "__main__":
    unittest.main()
