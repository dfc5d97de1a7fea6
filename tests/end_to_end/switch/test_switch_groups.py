"""For groups, a switch is an ordinary rebalance. Members have the default heartbeats, and use both instances."""

import contextlib
import unittest

from tests.end_to_end import admin
from tests.end_to_end.switch import groups
from tests.end_to_end.switch.applications import now
from tests.end_to_end.switch.case import SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.connect import Connect
from tests.end_to_end.switch.counters import Counters
from tests.end_to_end.switch.deployment import findings
from tests.end_to_end.versions import long_only

SHORT_SESSION_MS, DEFAULT_SESSION_MS, DEFAULT_HEARTBEAT_MS = 20_000, 45_000, 5000
NO_LIMIT = ("--settle", "1m")  # the longest


@long_only
class Handover(SwitchCase):
    def start(self, session_ms):
        clusters = (SwitchCluster("4.4.0", session_ms=session_ms, heartbeat_ms=DEFAULT_HEARTBEAT_MS) for _ in range(2))
        self.a, self.b = self.start_clusters(*clusters)
        self.deployment = self.deploy(self.a, self.b)
        self.deployment.balancer.spread_members()

    def start_groups(self, names, session_ms):
        self.start(session_ms)
        self.groups = self.enterContext(groups.Groups(self.deployment, names, session_ms))
        self.groups.start(self.a)

    def there_and_back(self, running, group_count):
        """On the way back, each member is held by one instance and rejoins through the other."""
        for shift, target in enumerate((self.b, self.a)):
            if shift:
                self.deployment.reverse()
            self.deployment.balancer.spread_members(shift)
            report = self.deployment.switch(target, "--replicas", "2", *NO_LIMIT)
            running.wait_for_progress()
            with self.subTest(switch=shift + 1):
                self.assert_clean(self.deployment, report, group_count)

    def assert_spared(self, names):
        for name in names:
            with self.subTest(name):
                harm = groups.avoidable(name, self.groups.harm(name))
                self.assertTrue(harm == groups.UNHARMED, harm)

    def move(self, *libraries):
        self.start_groups(groups.names(libraries), SHORT_SESSION_MS)
        self.there_and_back(self.groups, len(self.groups.names))
        self.assert_spared(self.groups.names)

    def test_java_and_librdkafka_notice_nothing_but_a_rebalance(self):
        self.move("java39", "java44", "librdkafka")

    def test_franz_go_notices_nothing_but_a_rebalance(self):
        self.move("franz")

    def begin_until(self, step, *options):
        command = self.deployment.begin_switch(self.b, *options)
        self.deployment.wait(lambda: f'"step":"{step}"' in command.log(), f"the step {step}")
        return command

    def cancel(self, command, *running):
        # The result would be "unchanged" if the switch had ended for another reason.
        self.assertEqual(self.deployment.run("switch", "cancel", "--yes")["result"], "done")
        self.deployment.result(command, 1)
        self.deployment.wait_for_phase("idle")
        self.assertEqual(self.deployment.state()["active_cluster"], self.a.cluster_id)
        self.assertEqual(self.b.groups_with_members(), set())
        for one in running:
            one.wait_for_progress()

    def test_held_members_go_on_at_the_old_cluster_after_a_cancellation_and_move_later(self):
        self.start_groups(groups.names(loads=["lagging"]), DEFAULT_SESSION_MS)
        names = [f"java44-{protocol}-{one}" for protocol in ("classic", "streams") for one in ("defaults", "eos")]
        counters = self.enterContext(contextlib.closing(Counters(self.deployment, self.a, "4.4.0", 2000, names)))
        counters.wait_until_started()
        self.a.create_topic("batch-job")

        with self.subTest("cancelled in drain"), admin.transaction(self.a, "batch-job"):
            self.cancel(self.begin_until("drain", *NO_LIMIT, "--accept", "open_transaction"), self.groups, counters)

        with admin.transaction(self.a, "batch-job"):
            command = self.begin_until("feed", *NO_LIMIT, "--accept", "open_transaction")
        with self.subTest("settled twice"):
            self.assert_clean(self.deployment, self.deployment.result(command), len(self.groups.names) + len(names))
        for one in (self.groups, counters):
            one.wait_for_progress()

        self.assert_spared(self.groups.names)
        restored = counters.finish()
        for name in names:
            with self.subTest(name):
                counters.check_counts(self, self.b, name)
                if "classic" in name:
                    self.assertEqual(restored[name], 0)

    def test_a_member_that_does_not_poll_is_named_and_harms_no_other_group(self):
        late = ["java39-eager-auto-lagging", "java44-consumer-auto-lagging"]
        punctual = groups.names(["java44"], ["eager", "consumer"], ["manual"], ["lagging"])
        self.start_groups([*late, *punctual], DEFAULT_SESSION_MS)
        self.deployment.wait_until_switchable(self.b)
        with self.groups.stalled(late[0]), self.groups.stalled(late[1]):
            report = self.deployment.switch(self.b, *SETTLE, exit_codes=(3,))
        subjects = sorted(subject for one in findings(report, "member_late") for subject in one["subjects"])
        self.assertEqual(len(subjects), len(late), report)
        for subject, group in zip(subjects, late, strict=True):
            self.assertLessEqual({f"{group}-member-1", group}, set(subject.split()))
        self.assert_handover(self.deployment, report, len(punctual), late)
        self.groups.wait_for_progress()
        self.assert_spared(punctual)
        self.assertEqual([self.groups.harm(group).skipped for group in late], [0, 0])

    def test_no_group_waits_for_another_and_one_that_exceeds_its_poll_timeout_is_not_clean(self):
        slow, impatient = "java44-consumer-manual-lagging", "java39-cooperative-auto-lagging-impatient"
        punctual = groups.names(["librdkafka", "franz"], ["eager", "consumer"], ["manual"], ["lagging"])
        self.start_groups([slow, impatient, *punctual], DEFAULT_SESSION_MS)
        self.deployment.wait_until_switchable(self.b)
        with self.groups.stalled(slow):
            command = self.begin_until("settle", *NO_LIMIT)
            with self.groups.stalled(impatient):
                self.deployment.wait_for_phase("open")
                self.groups.wait_for_all_members("read", now() + 20_000, punctual)
                self.assertEqual(self.deployment.state()["phase"], "open")
        report = self.deployment.result(command, 3)
        self.assert_handover(self.deployment, report, len(punctual) + 1, [impatient])
        self.groups.wait_for_progress()
        self.assert_spared([slow, *punctual])

    def test_two_connect_workers_keep_their_tasks_running(self):
        self.start(SHORT_SESSION_MS)
        connect = self.enterContext(contextlib.closing(Connect(self.deployment, self.a, {}, workers=2)))
        connect.start_connectors()
        before = connect.task_changes()
        self.assertTrue(all(before), "each worker has a task")
        self.there_and_back(connect, 2)  # the workers, and the sink's consumer
        connect.finish_and_check(self, self.a)
        self.assertEqual(connect.task_changes(), before)
        self.assertEqual(len(connect.copied()), len(set(connect.copied())))


if __name__ == "__main__":
    unittest.main()
