"""`mirrorpid merge --once` through the proxy: positions, partitions, loops, and unusual topics and producers."""

import shlex
import subprocess
import time
import unittest

from tests.end_to_end import admin
from tests.end_to_end.merge import merge_case, merging
from tests.end_to_end.merge.merge_case import BIT_62, DESTINATION, SOURCE, numbered, values, write
from tests.end_to_end.topic_reader import read_batches
from tests.end_to_end.versions import long_only
from tests.support.mirrorpid import program
from tests.support.process import wait_until

SHARES = "two nodes"
HOUR = 3_600_000  # ms


class Command(merge_case.MergeCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.proxy = cls.enterClassContext(merge_case.proxy(SOURCE, DESTINATION))

    def merge(self, *arguments):
        return merging.once(SOURCE, self.proxy.address("source"), *arguments)

    def merge_on_terminal(self, *arguments):
        words = merging.arguments(SOURCE, self.proxy.address("source"), "--once", *arguments)
        command = ["script", "-qec", shlex.join([str(program()), *words]), "/dev/null"]
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300).stdout

    def test_on_a_terminal_a_summary_names_a_command_that_verifies_or_says_that_the_merge_is_incomplete(self):
        SOURCE.create_topic("summed")
        write(SOURCE, "summed", numbered("a", 3), producer_id=1)
        screen = self.merge_on_terminal("summe.", "--into", "eu.{topic}", "--group", "it's mine")
        self.assertRegex(screen, r" records=3 .*\n\nMerged 1 topic.* 3 records .*\n  summed -> eu.summed")
        verify = merging.start(*shlex.split(screen.splitlines()[-1])[1:])
        self.addCleanup(verify.kill)
        self.assertEqual(verify.wait(merging.TIMEOUT), 0, verify.log_tail())
        self.assertIn("3 records once and in order", verify.log())
        screen = self.merge_on_terminal("no-such-topic")
        self.assertIn("The merge is not complete", screen)
        self.assertEqual(screen.splitlines()[-1], "For causes and remedies: mirrorpid explain unmatched")

    def test_a_producer_id_with_bit_62_is_mapped_like_any_other(self):
        self.write_bit_62("bit-62")
        self.merge("bit-62", "--batches", "keep")
        self.assert_bit_62_is_mapped("bit-62")

    def test_batches_are_joined_under_one_id_with_a_header_and_a_template_s_name(self):
        SOURCE.create_topic("clicks")
        for producer_id in (1, 2, None):
            write(SOURCE, "clicks", numbered(producer_id, 5), producer_id=producer_id)
        self.merge("click.*", "--into", "eu.{topic}", "--origin-header", "origin")
        self.assertEqual(values(DESTINATION, "eu.clicks"), values(SOURCE, "clicks"))
        (batch,) = read_batches(DESTINATION, "eu.clicks")[0]
        self.assertLess(batch.producer_id, -1)
        self.assertEqual(batch.records.count(b"\x02\x0corigin\x2c" + SOURCE.cluster_id.encode()), 15)  # one header each

    def test_a_topic_that_is_added_to_the_command_leaves_the_other_s_position(self):
        for topic in ("sales", "sales-web"):
            SOURCE.create_topic(topic)
            write(SOURCE, topic, numbered(topic, 3), producer_id=1)
        self.merge("sales", "--into", "sales")
        self.merge("sales", "sales-web", "--into", "sales")
        self.assertEqual(values(DESTINATION, "sales"), {0: numbered("sales", 3) + numbered("sales-web", 3)})

    @long_only
    def test_a_topic_that_is_taken_from_the_command_leaves_the_other_s_position(self):
        for topic in ("refunds", "refunds-web"):
            SOURCE.create_topic(topic)
            write(SOURCE, topic, numbered(topic, 3), producer_id=1)
        self.merge("refunds", "refunds-web", "--into", "refunds")
        write(SOURCE, "refunds", ["later"], producer_id=1, first_sequence=3)
        self.merge("refunds")
        expected = [*numbered("refunds", 3), *numbered("refunds-web", 3), "later"]
        self.assertCountEqual(values(DESTINATION, "refunds")[0], expected)

    def assert_nothing_returns(self, topic, producer_ids):
        for name, cluster in (("a", SOURCE), ("b", DESTINATION)):
            cluster.create_topic(topic)
            for producer_id in producer_ids:
                write(cluster, topic, numbered(f"{name} {producer_id}", 2), producer_id=producer_id)
        a, b = values(SOURCE, topic)[0], values(DESTINATION, topic)[0]
        # The command looks for salts under the state topic's default name.
        forth, back = (
            (source, self.enterContext(merge_case.proxy(source, target, topic="__mirror_state")).address("source"))
            for source, target in ((SOURCE, DESTINATION), (DESTINATION, SOURCE))
        )
        for route in (forth, back, forth):
            merging.once(*route, topic)
        self.assertEqual((values(SOURCE, topic), values(DESTINATION, topic)), ({0: a + b}, {0: b + a}))

    @long_only
    def test_in_both_directions_no_record_returns_with_a_producer_id_or_without(self):
        self.assert_nothing_returns("both-ways", (3, None))

    @long_only
    def test_in_both_directions_no_record_of_a_salted_producer_returns(self):
        self.assert_nothing_returns("both-ways-salted", (3, 3 + (1 << 31), BIT_62 | 3))

    @long_only
    def test_a_topic_that_merge_has_created_grows_with_its_source(self):
        SOURCE.create_topic("growing", 2)
        write(SOURCE, "growing", ["before"], 1)
        self.merge("growing")
        merge_case.add_partitions(SOURCE, "growing", 4)
        for partition in range(4):
            write(SOURCE, "growing", [f"after {partition}"], partition)
        self.merge("growing")
        self.assertEqual(values(DESTINATION, "growing"), values(SOURCE, "growing"))

    def test_partitions_sends_partition_n_to_n_mod_k_and_warns_if_k_does_not_divide_the_count(self):
        counts = {"fold-six": 6, "fold-three": 3}
        for topic, count in counts.items():
            SOURCE.create_topic(topic, count)
            for partition in range(count):  # one producer has the same sequences in each
                write(SOURCE, topic, numbered(f"{topic} {partition}", 3), partition, producer_id=1)
        log = self.merge(*counts, "--into", "folded", "--partitions", "2")
        merged = values(DESTINATION, "folded")
        self.assertEqual({index: len(texts) for index, texts in merged.items()}, {0: 15, 1: 12})
        for topic in counts:
            for partition, texts in values(SOURCE, topic).items():
                self.assertEqual([text for text in merged[partition % 2] if text in texts], texts)
        self.assertRegex(log, r" warning .*fold-three")
        self.assertNotRegex(log, r" warning .*fold-six")

    def test_start_latest_applies_only_until_a_partition_has_a_position(self):
        SOURCE.create_topic("from-latest")
        write(SOURCE, "from-latest", ["old"])
        self.merge("from-latest", "--start", "latest")
        write(SOURCE, "from-latest", ["new"])
        self.merge("from-latest", "--start", "latest")
        self.assertEqual(values(DESTINATION, "from-latest"), {0: ["new"]})

    @long_only
    def test_start_at_a_time_begins_at_the_first_record_since_or_else_at_the_end(self):
        noon = 1_704_110_400_000
        SOURCE.create_topic("from-noon", 2)
        write(SOURCE, "from-noon", ["before", "at", "after"], timestamps=[noon - 1, noon, noon + 1])
        write(SOURCE, "from-noon", ["before"], 1, timestamps=[noon - 1])
        self.merge("from-noon", "--start", "2024-01-01T12:00:00Z")
        self.assertEqual(values(DESTINATION, "from-noon"), {0: ["at", "after"], 1: []})

    def test_the_history_of_a_compacted_topic_fills_one_segment_and_segment_ms_is_then_the_source_s(self):
        topic, hours, now = "history", 300, int(time.time() * 1000)
        SOURCE.create_topic(topic, 1, {"cleanup.policy": "compact", "segment.ms": 2 * hours * HOUR})
        write(SOURCE, topic, numbered("hour", hours), timestamps=range(now - hours * HOUR, now, HOUR))
        admin.alter_configs(SOURCE, topic, {"segment.ms": HOUR})
        self.merge(topic)
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))
        self.assertEqual(len(DESTINATION.segments(topic, 0, DESTINATION.leaders(topic)[0])), 1)
        wait_until(lambda: admin.configs(DESTINATION, topic)["segment.ms"] == str(HOUR), merging.TIMEOUT, "segment.ms")
        self.assertEqual(admin.configs(DESTINATION, topic)["cleanup.policy"], "compact")


if __name__ == "__main__":
    unittest.main()
