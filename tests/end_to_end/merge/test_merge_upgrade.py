"""Merges that 0.3 began, groups with an instance of 0.3 to 0.9, and the command with a proxy of 0.3."""

import json
import os
import re
import shlex
import subprocess
import unittest
from unittest import mock

from tests.end_to_end import admin, copying, released
from tests.end_to_end.merge import connect_offsets, merge_case, merging
from tests.end_to_end.merge.commands import Merge
from tests.end_to_end.merge.merge_case import DESTINATION, SOURCE, STATE_TOPIC, numbered, raw_values, values, write
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.merge.mock_registry import MockRegistry, framed
from tests.support import mirrorpid
from tests.support.process import temporary_directory, wait_until

SHARES = "two nodes"
PARTITIONS = 4


class Upgrade(merge_case.MergeCase):
    @classmethod
    def setUpClass(cls):
        cls.old = released.program(released.V0_3)
        super().setUpClass()
        cls.listener = cls.enterClassContext(merge_case.proxy(SOURCE, DESTINATION)).address("source")
        with mock.patch.dict(os.environ, MIRRORPID=str(cls.old)):
            cls.old_listener = cls.enterClassContext(merge_case.proxy(SOURCE, DESTINATION)).address("source")

    def start(self, listener, *arguments, program=None):
        """Returns once the instance has partitions."""
        words = merging.arguments(SOURCE, listener, *arguments, "--session-timeout", "6s")
        instance = merging.start(*words, program=program)
        self.addCleanup(instance.kill)
        wait_until(lambda: "partitions taken over" in instance.log(), merging.TIMEOUT, "an assignment")
        return instance

    @staticmethod
    def wait_for_commits(group, topic):
        """Until every partition has copied something that its source does not have yet."""
        ends = {index: SOURCE.end_offset(topic, index) for index in range(PARTITIONS)}

        def have_all_advanced():
            commits = admin.committed(SOURCE, group, topic)
            return all(commits.get(index, 0) > end for index, end in ends.items())

        wait_until(have_all_advanced, merging.TIMEOUT, f"every partition to advance in {group}")

    def test_an_old_and_a_new_instance_share_a_group_and_continue_each_other_s_positions(self):
        self.share_a_group("mixed", self.old)

    def test_an_instance_of_0_4_and_a_new_one_share_a_group_and_continue_each_other_s_positions(self):
        self.share_a_group("mixed-0-4", released.program(released.V0_4))

    def test_an_instance_of_0_5_and_a_new_one_share_a_group_and_continue_each_other_s_positions(self):
        self.share_a_group("mixed-0-5", released.program(released.V0_5))

    def test_an_instance_of_0_6_and_a_new_one_share_a_group_and_continue_each_other_s_positions(self):
        self.share_a_group("mixed-0-6", released.program(released.V0_6))

    def test_an_instance_of_0_7_and_a_new_one_share_a_group_and_continue_each_other_s_positions(self):
        self.share_a_group("mixed-0-7", released.program(released.V0_7))

    def test_an_instance_of_0_8_and_a_new_one_share_a_group_and_continue_each_other_s_positions(self):
        self.share_a_group("mixed-0-8", released.program(released.V0_8))

    def test_an_instance_of_0_9_and_a_new_one_share_a_group_and_continue_each_other_s_positions(self):
        self.share_a_group("mixed-0-9", released.program(released.V0_9))

    def test_0_5_and_this_release_continue_each_other_s_joined_batches_by_the_positions_at_the_destination(self):
        self.alternate_with_joined_batches("joined-0-5", released.program(released.V0_5))

    def test_0_6_and_this_release_continue_each_other_s_joined_batches_by_the_positions_at_the_destination(self):
        self.alternate_with_joined_batches("joined-0-6", released.program(released.V0_6))

    def test_0_7_and_this_release_continue_each_other_s_joined_batches_by_the_positions_at_the_destination(self):
        self.alternate_with_joined_batches("joined-0-7", released.program(released.V0_7))

    def test_0_8_and_this_release_continue_each_other_s_joined_batches_by_the_positions_at_the_destination(self):
        self.alternate_with_joined_batches("joined-0-8", released.program(released.V0_8))

    def test_0_9_and_this_release_continue_each_other_s_joined_batches_by_the_positions_at_the_destination(self):
        self.alternate_with_joined_batches("joined-0-9", released.program(released.V0_9))

    def alternate_with_joined_batches(self, topic, old):
        SOURCE.create_topic(topic)
        for run, program in enumerate((old, None, old)):
            write(SOURCE, topic, numbered(f"run {run}", 5))
            group = "--group", f"{topic}-{run}"  # has no commits
            merging.once(SOURCE, self.listener, topic, *group, "--batches", "join", program=program)
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))
        exit_code, output = copying.run("verify", SOURCE, DESTINATION, topic, "--merged", *group)
        self.assertEqual(exit_code, 0, output)

    def share_a_group(self, topic, old):
        into = f"{topic}-all"
        group, arguments = f"mirrorpid-merge-{DESTINATION.cluster_id}-{into}", (topic, "--into", into)
        SOURCE.create_topic(topic, PARTITIONS)
        load = self.start_load(topic, PARTITIONS, 1)
        instances = []
        for program in (old, None, old):
            instances.append(self.start(self.listener, *arguments, program=program))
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

    def test_the_command_and_the_service_continue_each_default_group_of_the_old_command(self):
        for name, count in (("kept-one", 1), ("kept-two", 2)):  # 0.3 has another group for each
            with self.subTest(name):
                topics = name, f"{name}-web"
                for topic in topics:
                    SOURCE.create_topic(topic)
                    write(SOURCE, topic, numbered(topic, 3), producer_id=1)
                merging.once(SOURCE, self.old_listener, *topics[:count], "--into", name, program=self.old)
                write(SOURCE, name, ["for the command"])
                merging.once(SOURCE, self.listener, *topics, "--into", name)
                write(SOURCE, name, ["for the service"])
                with Service(DESTINATION, [entry("eu", SOURCE, *topics, into=name)], STATE_TOPIC) as service:
                    service.wait_for_status("eu", partitions_copying=2, lag_known=True, lag_offsets=0)
                expected = [text for topic in topics for text in values(SOURCE, topic)[0]]
                self.assertCountEqual(values(DESTINATION, name)[0], expected)

    def test_through_an_old_proxy_a_kill_loses_nothing_and_duplicates_come_with_a_warning(self):
        # That proxy cannot say which ID a producer has at the destination, so no batch there is proof.
        topic = "old-proxy"
        arguments = topic, "--group", topic
        SOURCE.create_topic(topic, PARTITIONS)
        write(SOURCE, topic, numbered("plain", 3))
        load = self.start_load(topic, PARTITIONS, 1)
        instance = self.start(self.old_listener, *arguments)
        self.wait_for_commits(topic, topic)
        stored = merging.end_sum(DESTINATION, topic)
        wait_until(lambda: merging.end_sum(DESTINATION, topic) > stored, merging.TIMEOUT, "a write")
        instance.kill()
        self.assertEqual(load.terminate(), 0, load.log_tail())
        log = merging.once(SOURCE, self.old_listener, *arguments)
        originals = values(SOURCE, topic)
        for partition, texts in values(DESTINATION, topic).items():
            self.assertEqual(list(dict.fromkeys(texts)), originals[partition])
            if texts != originals[partition]:
                self.assertRegex(log, rf"records may be stored twice.* partition={topic}-{partition}")

    def test_through_an_old_proxy_a_producer_id_with_bit_62_is_mapped(self):
        self.write_bit_62("old-proxy-bit-62")
        merging.once(SOURCE, self.old_listener, "old-proxy-bit-62")
        self.assert_bit_62_is_mapped("old-proxy-bit-62")


class ImportedPosition(merge_case.MergeCase):
    def test_an_instance_of_0_7_continues_at_an_imported_position(self):
        """The second import raises a position that 0.7 has stored, as after a return to MirrorMaker 2."""
        topic, old = "imported-0-7", released.program(released.V0_7)
        words = topic, "--instance-group", topic
        for cluster in (SOURCE, DESTINATION):
            cluster.create_topic(topic)
        for run in range(2):
            alias, copied = f"old{run}", numbered(f"copied {run}", 5)
            write(SOURCE, topic, copied + numbered(f"later {run}", 5))
            write(DESTINATION, topic, copied)
            connect_offsets.store(DESTINATION, alias, topic, {0: 10 * run + 4})
            exit_code, output = copying.run("import offsets", SOURCE, DESTINATION, *words, "--alias", alias, "--yes")
            self.assertEqual(exit_code, 0, output)
            merging.once(SOURCE, DESTINATION.address(), *words, program=old)
            self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))
        Merge(SOURCE, DESTINATION, *words).verify()

    def test_0_8_and_this_release_keep_the_mark_of_each_other_s_imports(self):
        old, new = released.program(released.V0_8), mirrorpid.program()
        for topic, importer, other in (("imported-by-0-8", old, new), ("imported-for-0-8", new, old)):
            with self.subTest(topic):
                words = topic, "--instance-group", topic
                for cluster, text in ((SOURCE, "order"), (DESTINATION, "changed")):
                    cluster.create_topic(topic)
                    write(cluster, topic, numbered(text, 5))
                connect_offsets.store(DESTINATION, topic, topic, {0: 4})
                with mock.patch.dict(os.environ, MIRRORPID=str(importer)):
                    code, output = copying.run("import offsets", SOURCE, DESTINATION, *words, "--alias", topic, "--yes")
                self.assertEqual(code, 0, output)
                for text, program in (("first", other), ("second", importer)):
                    write(SOURCE, topic, [text])
                    merging.once(SOURCE, DESTINATION.address(), *words, program=program)
                self.assertEqual(values(DESTINATION, topic)[0], [*numbered("changed", 5), "first", "second"])
                self.assertEqual(Merge(SOURCE, DESTINATION, *words).verdicts("left_to_copier", "missing"), [(5, 0)])

    def test_0_8_continues_at_a_new_position_and_a_group_stays_before_what_it_has_merged(self):
        topic = group = "followed-0-8"
        words = topic, "--group", f"{topic}-merge"
        SOURCE.create_topic(topic)
        counts = []
        for run, program in enumerate((None, released.program(released.V0_8), None)):
            write(SOURCE, topic, numbered(f"run {run}", 5))
            merging.once(SOURCE, DESTINATION.address(), *words, program=program)
            counts += [re.findall(r" alone=(\d+)", admin.committed(SOURCE, words[-1], topic, "metadata")[0])]
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))
        self.assertEqual(counts, [["5"], [], ["5"]])

        admin.commit(SOURCE, group, topic, {0: 12})
        merge = {"name": "eu", "source": {"bootstrap_servers": SOURCE.bootstrap}, "topics": [topic]}
        merge |= {"group": words[-1], "groups": [group]}
        file = temporary_directory("followed-") / "mirrorpid.yaml"
        hub = {"bootstrap_servers": DESTINATION.bootstrap}
        file.write_text(json.dumps({"version": 1, "destination": hub, "merges": [merge]}))
        service = merging.start("serve", "--config", file)
        self.addCleanup(service.kill)
        remedy = wait_until(lambda: re.search(r"`mirrorpid (groups move .*?)`", service.log()), merging.TIMEOUT, "it")
        self.assertEqual(admin.committed(DESTINATION, group, topic), {0: 0})
        subprocess.run([mirrorpid.program(), *shlex.split(remedy[1]), "--yes"], check=True, timeout=merging.TIMEOUT)
        admin.commit(SOURCE, group, topic, {0: 14})
        wait_until(lambda: admin.committed(DESTINATION, group, topic) == {0: 14}, merging.TIMEOUT, "the group")


class Following(merge_case.MergeCase):
    def test_0_9_and_this_release_continue_each_other_s_stamps_through_each_other_s_records(self):
        topic = group = "followed-0-9"
        old, new = released.program(released.V0_9), mirrorpid.program()
        SOURCE.create_topic(topic)
        merge = entry("eu", SOURCE, topic, group=f"{topic}-merge", groups=[group], batches="join")
        for run, program in enumerate((old, new, old)):
            write(SOURCE, topic, numbered(f"run {run}", 5))
            offset = 5 * run + 2  # the next run must pass the other three records
            admin.commit(SOURCE, group, topic, {0: offset})
            with mock.patch.dict(os.environ, MIRRORPID=str(program)), Service(DESTINATION, [merge], STATE_TOPIC) as one:
                one.wait_for_status("eu", records=5)
                one.wait_for(lambda at=offset: admin.committed(DESTINATION, group, topic) == {0: at}, "the group")
            stamp = admin.committed(DESTINATION, group, topic, "metadata")[0]
            self.assertRegex(stamp, rf"^mirrorpid \S+ {offset} {offset}\b")
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))


class Translation(merge_case.MergeCase):
    topic, plain = "translated-0-6", "ignored-0-6"

    def write_round(self, text):
        for partition in range(PARTITIONS):
            merge_case.write_values(SOURCE, self.topic, [framed(1, text.encode())], partition)
        write(SOURCE, self.plain, [text])

    def wait_for_refusals(self, old, count):
        def refused():
            return set(re.findall(rf"waiting {self.topic}-(\d+): .*is not understood", old.log()))

        wait_until(lambda: len(refused()) >= count, merging.TIMEOUT, f"0.6 to wait at {count} partitions")

    def test_an_instance_of_0_6_in_the_same_group_copies_nothing_of_a_translated_partition(self):
        source, hub = self.enterContext(MockRegistry(1)), self.enterContext(MockRegistry(501))
        source.register(f"{self.topic}-value", '"string"')
        SOURCE.create_topic(self.topic, PARTITIONS)
        SOURCE.create_topic(self.plain)
        words = self.topic, self.plain, "--group", self.topic
        registries = "--source-registry", source.url, "--destination-registry", hub.url
        merge = Merge(SOURCE, DESTINATION, *words, *registries, "--ignore-schemas", f"{self.plain}-.*")
        self.write_round("before")
        merge.once()

        with merge.running() as new:
            wait_until(lambda: "partitions taken over" in new.log(), merging.TIMEOUT, "an assignment")
            arguments = copying.command("merge", SOURCE, DESTINATION, *words)[1:]
            old = merging.start(*arguments, program=released.program(released.V0_6))
            self.addCleanup(old.kill)
            self.wait_for_refusals(old, 1)
            self.write_round("together")
        copied = raw_values(DESTINATION, self.topic)
        self.write_round("alone")
        self.wait_for_refusals(old, PARTITIONS)
        wait_until(lambda: "alone" in values(DESTINATION, self.plain)[0], merging.TIMEOUT, "the other topic")
        self.assertEqual(old.terminate(), 0, old.log_tail())
        self.assertEqual(raw_values(DESTINATION, self.topic), copied)

        merge.once()
        expected = [framed(501, text) for text in (b"before", b"together", b"alone")]
        self.assertEqual(raw_values(DESTINATION, self.topic), dict.fromkeys(range(PARTITIONS), expected))
        self.assertEqual(values(DESTINATION, self.plain), values(SOURCE, self.plain))
        merge.verify()


if __name__ == "__main__":
    unittest.main()
