"""The verdicts that come from the standby's topic list, with their remedies followed word for word."""

import datetime
import re
import signal
import time
import unittest

from tests.end_to_end import admin, log_events, source_topics
from tests.end_to_end.mirror.topic_list_case import TIMEOUT, TopicListCase, write
from tests.end_to_end.mirror_runs import end_offsets
from tests.support import mirrorpid
from tests.support.process import wait_until

_TIME = r"\d{4}-\d\d-\d\dT[\d:]+Z"


class TopicList(TopicListCase):
    def forget_a_failover_test(self, name):
        self.start_pipeline(name, "out")
        self.call(0, f"failover {self.forth} {name}-out --yes --accept source_responds")
        self.status(0)
        write(self.a, f"{name}-out", 500)
        finding = self.find(self.status(3), "promoted", f"{name}-out")
        self.commit_and_await(name, 100)
        self.await_metric(0)
        return finding

    def overtake(self, name):
        self.start_pipeline(name, "out", by_name=True, hold_offsets="20m")
        self.a.delete_topic(f"{name}-out")
        self.create(f"{name}-out")
        self.commit_and_await(name, 100)
        self.find(self.status(3), "overtaken", f"{name}-out")
        self.await_metric(0)

    def fail_over_and_rewind(self, name, code):
        self.mirror.kill()
        self.mirror.wait_for_end(exit_code=-signal.SIGKILL)
        findings = self.call(1, f"failover {self.lost} '{name}-.*' --yes")
        self.find(findings, code, f"{name}-out")
        self.follow(self.find(findings, "rewind", name))

    def test_a_forgotten_failover_test_fails_the_real_failover(self):
        self.forget_a_failover_test("forgotten")
        self.fail_over_and_rewind("forgotten", "promoted")
        self.assertEqual(self.synced("forgotten"), 0)

    def test_the_remedy_discards_a_failover_test(self):
        remedy = self.forget_a_failover_test("trial")["remedy"]
        self.assertIn("`mirrorpid promote --cancel`", remedy)
        self.assertNotIn("reverse", remedy)
        self.b.delete_topic("trial-out")
        self.call(0, f"promote --cancel {self.forth} trial-out --yes")
        self.mirror.wait_for(lambda: end_offsets(self.b, "trial-out") == {0: 600}, "the new copy")
        self.await_metric(1)
        self.status(0)
        self.mirror.stop()
        self.call(0, f"failover {self.lost} 'trial-.*' --yes")

    def test_a_group_is_rewound_to_where_it_overtook_a_topic(self):
        self.overtake("rewound")
        self.fail_over_and_rewind("rewound", "overtaken")
        self.assertEqual(self.synced("rewound"), 10)

    def test_an_excluded_topic_leaves_the_verdict(self):
        self.overtake("scratch")
        self.mirror.process.terminate()
        self.mirror.wait_for_end(exit_code=1)  # for the stopped partition
        self.start_mirror("scratch", "scratch-in", exclude=["scratch-out"])
        self.await_metric(1)
        self.status(0)
        self.a.delete_topic("scratch-out")
        self.status(0)
        self.mirror.stop()
        findings = self.call(1, f"failover {self.lost} 'scratch-.*' --yes")
        self.assertRegex(self.find(findings, "deselected", "scratch-out")["message"], _TIME)

    def test_the_second_wave_of_a_failover_fails_with_the_rewind(self):
        self.overtake("waves")
        self.call(1, f"failover {self.lost} waves-out --yes")
        self.mirror.wait_for(lambda: log_events.DESELECTED in self.mirror.log(), "the mirror to notice")
        findings = self.call(1, f"failover {self.lost} waves-in --yes")
        self.find(findings, "overtaken", "waves-out")
        self.follow(self.find(findings, "rewind", "waves"))
        self.assertEqual(self.synced("waves"), 10)
        self.mirror.kill()
        self.mirror.wait_for_end(exit_code=-signal.SIGKILL)

    def test_a_failover_of_everything_agrees_with_ready_after_an_exclusion(self):
        self.forget_a_failover_test("excluded")
        self.mirror.stop()
        self.start_mirror("excluded", "excluded-.*", exclude=["excluded-out"])
        self.await_metric(1)
        self.status(0)
        self.mirror.stop()
        for _ in range(2):
            findings = self.call(0, f"failover {self.lost} 'excluded-.*' --yes")
            self.assertNotIn("rewind", [one["code"] for one in findings])

    def test_a_failover_after_a_test_of_all_topics_says_since_when_nothing_was_copied(self):
        self.create("tested")
        mirror = self.run_mirror(mirrorpid.program(), "tested")
        wait_until(lambda: "tested" in mirror.log() and end_offsets(self.b, "tested") == {0: 100}, TIMEOUT, "the copy")
        wait_until(lambda: self.shell.run(f"mirrorpid status {self.forth} tested")[0] == 0, TIMEOUT, "the first report")
        began = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
        self.call(0, f"failover {self.forth} tested --yes --accept source_responds")
        ended = datetime.datetime.now(datetime.UTC)
        wait_until(lambda: log_events.ALL_PROMOTED in mirror.log(), TIMEOUT, "the mirror to notice")
        mirror.terminate()
        write(self.a, "tested", 500)
        message = self.find(self.call(0, f"failover {self.lost} tested --yes"), "promoted", "tested")["message"]
        (promoted_at,) = re.findall(_TIME, message)
        self.assertTrue(began <= datetime.datetime.fromisoformat(promoted_at) <= ended, message)

    def test_a_young_transaction_raises_no_alarm_after_a_restart_or_beside_a_wave(self):
        self.a.create_topic("young-out")
        source_topics.produce(self.a, "young-out", source_topics.records(10), timestamp=int(time.time() - 3600) * 1000)
        self.create("young-in")
        self.start_mirror("young", "young-.*")
        self.commit_and_await("young", 10)
        with admin.transaction(self.a, "young-out") as producer:
            write(self.a, "young-out", 1, **producer)
            self.mirror.stop()
            self.start_mirror("young", "young-.*")
            self.await_metric(1)
            self.assertNotIn("abort", str(self.status(0)))
            admin.commit(self.a, "young", "young-in", {0: 100})
            self.call(0, f"promote {self.forth} young-in --yes")
            self.assertEqual(self.synced("young"), 100)
            self.find(self.status(0), "open_transaction", "young-out-0")
            self.await_metric(1)

    def test_a_hold_behind_a_transaction_of_a_minute_is_a_note(self):
        self.start_pipeline("sink", "out")
        with admin.transaction(self.a, "sink-out") as producer:
            write(self.a, "sink-out", 1, **producer)
            admin.commit(self.a, "sink", "sink-in", {0: 100})
            end = time.monotonic() + 60
            while time.monotonic() < end:
                findings = self.status(0)
                self.assertRegex(self.find(findings, "offsets_held", "sink")["message"], r"\b90\b")
                self.assertNotIn("abort", str(findings))
                self.assertEqual((self.metric(), self.synced("sink")), (1, 10))
        self.status(0)
        self.mirror.wait_for(lambda: self.synced("sink") == 100, "the held offset")

    def test_deleted_topics_are_named_and_not_copied_back(self):
        before, after, topics = "gone-before.v1", "gone-after.v1", "'gone-.*'"
        self.start_pipeline("gone", "before.v1", "after.v1", "before-v1")  # the last one matches an unescaped dot
        self.a.delete_topic(before)
        plan = f"failover {self.lost} {topics} --dry-run"
        self.mirror.wait_for(lambda: time.sleep(1) or "source_deleted" in str(self.call(0, plan)), "the list")
        self.status(0)
        self.mirror.stop()
        copy = self.find(self.call(0, f"failover {self.lost} {topics} --yes"), "source_deleted", before)
        self.b.delete_topic(after)

        findings = self.call(0, f"reverse {self.back} {topics} --yes")
        self.assertIn(self.find(findings, "source_deleted", before)["remedy"], copy["remedy"])
        self.shell.expect(f"mirrorpid mirror {self.back} {topics} --groups gone --once")
        self.assertEqual((self.a.leaders(before), self.b.leaders(after)), ({}, {}))
        self.call(0, f"status {self.back} {topics}")
        self.follow(copy)
        self.follow(self.find(findings, "source_deleted", after))

        self.call(0, f"promote {self.back} {topics} --yes")
        self.call(0, f"reverse {self.forth} {topics} --yes")
        self.start_mirror("gone", "gone-.*")
        self.await_metric(1)
        self.status(0)
        for cluster in (self.a, self.b):
            self.assertEqual([len(cluster.leaders(one)) for one in (before, after, "gone-before-v1")], [0, 0, 1])


if __name__ == "__main__":
    unittest.main()
