"""Group offsets arrive at the destination, or the mirror says why they do not."""

import pathlib
import re
import subprocess

from tests.end_to_end import admin, kafka, secured
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import Case, warnings
from tests.end_to_end.switch import applications
from tests.end_to_end.versions import long_only
from tests.support.process import temporary_directory

COORDINATOR_LOAD_IN_PROGRESS = 14


class Cases(Case):
    def setUp(self):
        super().setUp()
        self.groups = ("--groups", f"{self.group}.*")

    def commit(self, offset, group=None, **options):
        admin.commit(self.source, group or self.group, self.topic, {0: offset}, **options)

    def copied_offset(self, group=None):
        return admin.committed(self.destination, group or self.group, self.topic).get(0)

    def wait_offset(self, offset):
        self.wait(lambda: self.copied_offset() == offset, f"the destination's group to be at {offset}")

    def start_with_group_at(self, offset):
        self.create_source()
        self.commit(offset)
        mirror = self.start(*self.groups)
        self.wait_copied()
        self.wait_offset(offset)
        return mirror

    def test_offsets_reach_a_destination_without_an_offsets_topic(self):
        # With Kafka's default of 50 partitions, a broker is named as coordinator well before it acts as one.
        new = kafka.Cluster(self.destination.version, extra={"offsets.topic.num.partitions": 50})
        self.use(self.source, self.enterContext(new))
        self.create_source()
        self.commit(40)
        self.assertFalse(self.destination.leaders("__consumer_offsets"))
        self.once(*self.groups)
        self.assertEqual(self.copied_offset(), 40)

    def test_the_last_commit_before_sigterm_is_copied(self):
        mirror = self.start_with_group_at(50)
        self.commit(100)
        self.assertEqual(mirror.terminate(), 0)
        self.assertEqual(self.copied_offset(), 100)

    def test_once_copies_offsets_when_no_record_is_left_to_copy(self):
        self.create_source()
        for offset in (40, 100):
            self.commit(offset)
            self.assertIn("all is copied", self.once(*self.groups))
            self.assertEqual(self.copied_offset(), offset)

    def count_words(self, cluster, words, last_word):
        """Appends "word" so many times, runs the application with no local state, and returns its total."""
        logs.produce(cluster, self.topic, [(None, b"word")] * words + [(None, last_word.encode())])
        command = applications.java(cluster.version, pathlib.Path(__file__).with_name("WordCount.java"))
        command += [cluster.bootstrap[0], self.topic, last_word, temporary_directory("mirrorpid-streams-")]
        done = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return int(done.stdout.split()[-1])

    @long_only
    def test_a_streams_application_keeps_its_count(self):
        self.source.create_topic(self.topic)
        self.assertEqual(self.count_words(self.source, 100, "first"), 100)
        listed = admin.call(self.source, "ListGroups", 5, {"types_filter": ["streams"]})["groups"]
        self.assertIn(self.topic, [group["group_id"] for group in listed])
        self.once("--groups", f"{self.topic}.*")
        self.assertEqual(self.count_words(self.destination, 1, "second"), 101)

    def test_a_share_group_keeps_its_start_offset(self):
        self.create_source()
        admin.set_share_start(self.source, self.group, self.topic, 40)
        self.once(*self.groups)
        self.assertEqual(admin.share_start(self.destination, self.group, self.topic), 40)

    def test_a_share_group_that_the_destination_cannot_hold_causes_a_warning(self):
        self.use(*clusters.shared("source", "older"))
        self.create_source()
        admin.set_share_start(self.source, self.group, self.topic, 40)
        mirror = self.start(*self.groups)
        self.wait_copied()
        self.wait_warning(mirror, "share group", self.group)

    def test_a_group_without_read_permission_is_named_with_the_acl(self):
        self.create_source()
        self.commit(40)
        self.destination.deny(secured.GROUP, self.group, secured.READ)  # Describe remains
        self.authenticate()
        log = self.once(*self.groups, exit_code=1)
        self.assertRegex(log, rf"kafka-acls\.sh .*--operation Read --group '?{self.group}")
        self.assertNotIn("all is copied", log)
        self.assert_copied()

    def test_forbidden_groups_hold_up_no_other_group(self):
        self.create_source()
        groups = [f"{self.group}-{number:02}" for number in range(12)]
        forbidden = groups[1:4]
        for group in groups:
            self.commit(40, group)
        for group in forbidden:
            self.destination.deny(secured.GROUP, group, clusters.ALL_OPERATIONS)
        self.authenticate()
        log = self.once(*self.groups, exit_code=1)
        self.assertEqual([group for group in groups if self.copied_offset(group) != 40], forbidden)
        for group in forbidden:
            self.assert_warning(log, group)

    def test_commit_metadata_is_copied(self):
        self.create_source()
        self.commit(40, metadata="checkpoint é")
        self.once(*self.groups)
        self.assertEqual(admin.committed(self.destination, self.group, self.topic, "metadata"), {0: "checkpoint é"})

    def test_a_reset_at_the_source_moves_the_group_back(self):
        self.start_with_group_at(100)
        self.commit(20)
        self.commit(30)
        self.wait_offset(30)

    def test_a_group_that_committed_at_the_destination_is_left_alone(self):
        mirror = self.start_with_group_at(50)
        admin.commit(self.destination, self.group, self.topic, {0: 80})
        self.commit(30)
        self.wait_warning(mirror, self.group, "committed at the destination")
        mirror.terminate()
        self.assertEqual(self.copied_offset(), 80)

    def test_a_failed_list_groups_is_reported_and_retried(self):
        self.create_source()
        self.commit(40)
        hooks = self.source.relay.on_response
        hooks["ListGroups"] = lambda exchange: exchange.replace_response({"error_code": COORDINATOR_LOAD_IN_PROGRESS})
        self.mirror_from = self.source.relayed
        mirror = self.start(*self.groups)
        self.wait_copied()
        about_listing = re.compile("list.*groups|groups.*list", re.IGNORECASE)
        self.wait(lambda: any(map(about_listing.search, warnings(mirror.log()))), "a warning about ListGroups")
        hooks.clear()
        self.wait_offset(40)
