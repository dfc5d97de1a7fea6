"""The last release and this one share a merge, and continue at each other's positions and stamps."""

import os
import unittest
from unittest import mock

from tests.end_to_end import admin, copying, log_events, released
from tests.end_to_end.merge import merge_case, merging
from tests.end_to_end.merge.merge_case import DESTINATION, SOURCE, STATE_TOPIC, numbered, values, write
from tests.end_to_end.merge.merge_service import Service, entry
from tests.support import mirrorpid
from tests.support.process import wait_until

SHARES = "two nodes"
PARTITIONS = 4


class Upgrade(merge_case.MergeCase):
    @classmethod
    def setUpClass(cls):
        cls.old = released.program()
        super().setUpClass()
        cls.listener = cls.enterClassContext(merge_case.proxy(SOURCE, DESTINATION)).address("source")

    def start(self, *arguments, program=None):
        """Returns once the instance has partitions."""
        words = merging.arguments(SOURCE, self.listener, *arguments, "--session-timeout", "6s")
        instance = merging.start(*words, program=program)
        self.addCleanup(instance.kill)
        wait_until(lambda: log_events.TAKEN_OVER in instance.log(), merging.TIMEOUT, "an assignment")
        return instance

    @staticmethod
    def wait_for_commits(group, topic):
        """Until every partition has copied something that its source does not have yet."""
        ends = {index: SOURCE.end_offset(topic, index) for index in range(PARTITIONS)}

        def have_all_advanced():
            commits = admin.committed(SOURCE, group, topic)
            return all(commits.get(index, 0) > end for index, end in ends.items())

        wait_until(have_all_advanced, merging.TIMEOUT, f"every partition to advance in {group}")

    def test_they_continue_each_other_s_joined_batches_by_the_positions_at_the_destination(self):
        topic = "upgrade-joined"
        SOURCE.create_topic(topic)
        for run, program in enumerate((self.old, None, self.old)):
            write(SOURCE, topic, numbered(f"run {run}", 5))
            group = "--group", f"{topic}-{run}"  # has no commits
            merging.once(SOURCE, self.listener, topic, *group, "--batches", "join", program=program)
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))
        exit_code, output = copying.run("verify", SOURCE, DESTINATION, topic, "--merged", *group)
        self.assertEqual(exit_code, 0, output)

    def test_they_share_a_group_and_continue_each_other_s_positions(self):
        topic, into = "upgrade-shared", "upgrade-shared-all"
        group, arguments = f"mirrorpid-merge-{DESTINATION.cluster_id}-{into}", (topic, "--into", into)
        SOURCE.create_topic(topic, PARTITIONS)
        load = self.start_load(topic, PARTITIONS, 1)
        instances = []
        for program in (self.old, None, self.old):
            instances.append(self.start(*arguments, program=program))
            self.wait_for_commits(group, topic)
            if len(instances) == 2:
                leaving = instances.pop(0)
                self.assertEqual(leaving.terminate(), 0, leaving.log_tail())
                self.wait_for_commits(group, topic)
        self.assertEqual(load.terminate(), 0, load.log_tail())
        self.assertEqual(instances[0].terminate(), 0, instances[0].log_tail())
        merging.once(SOURCE, self.listener, *arguments)
        self.assertEqual(values(DESTINATION, into), values(SOURCE, topic))
        exit_code, output = copying.run("verify", SOURCE, DESTINATION, *arguments)
        self.assertEqual(exit_code, 0, output)

    def test_this_one_continues_exactly_where_the_last_was_killed(self):
        topic = "upgrade-killed"
        SOURCE.create_topic(topic, PARTITIONS)
        load = self.start_load(topic, PARTITIONS, 2)
        for program in (self.old, None, self.old):
            instance = self.start(topic, "--group", topic, program=program)
            self.wait_for_commits(topic, topic)

            def has_uncommitted_records():
                return merging.end_sum(DESTINATION, topic) > merging.committed_sum(SOURCE, topic, topic) + 20

            wait_until(has_uncommitted_records, merging.TIMEOUT, "records behind the commits")
            instance.kill()
        self.assertEqual(load.terminate(), 0, load.log_tail())
        self.assertIn(log_events.RECOGNIZED_RECORDS, merging.once(SOURCE, self.listener, topic, "--group", topic))
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))
        exit_code, output = copying.run("verify", SOURCE, DESTINATION, topic, "--merged", "--group", topic)
        self.assertEqual(exit_code, 0, output)

    def test_they_continue_each_other_s_stamps_through_each_other_s_records(self):
        topic = group = "upgrade-followed"
        SOURCE.create_topic(topic)
        merge = entry("eu", SOURCE, topic, group=f"{topic}-merge", groups=[group], batches="join")
        for run, program in enumerate((self.old, mirrorpid.program(), self.old)):
            write(SOURCE, topic, numbered(f"run {run}", 5))
            offset = 5 * run + 2  # the next run must pass the other three records
            admin.commit(SOURCE, group, topic, {0: offset})
            with mock.patch.dict(os.environ, MIRRORPID=str(program)), Service(DESTINATION, [merge], STATE_TOPIC) as one:
                one.wait_for_status("eu", records=5)
                one.wait_for(lambda at=offset: admin.committed(DESTINATION, group, topic) == {0: at}, "the group")
            stamp = admin.committed(DESTINATION, group, topic, "metadata")[0]
            self.assertRegex(stamp, rf"^mirrorpid \S+ {offset} {offset}\b")
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))


if __name__ == "__main__":
    unittest.main()
