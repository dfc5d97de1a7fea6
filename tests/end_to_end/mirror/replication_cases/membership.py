"""How the instances of one group share partitions."""

import itertools
import re

from tests.end_to_end import admin
from tests.end_to_end.mirror.replication_cases import logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.mirror.replication_cases.frame_relay import HEARTBEAT
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.versions import long_only

PARTITIONS = {"a": 1, "b": 3, "c": 7, "d": 2, "e": 12}  # by the topic's last letter
EVERY_TOPIC = "".join(PARTITIONS)
UNKNOWN_MEMBER_ID = 25
OVERLAPPING = ("ab", "bc", "cde", "ae")


def count(mirror, event):
    return sum(map(int, re.findall(rf"partitions {event}.* partitions=(\d+)", mirror.log())))


def held(mirror):
    return count(mirror, "taken over") - count(mirror, "handed over")


class Cases(Case):
    def setUp(self):
        super().setUp()
        self.mirrors = []
        self.selected = set()
        for letter, partitions in PARTITIONS.items():
            logs.create_topics(self.source, [f"{self.topic}-{letter}"], partitions)

    def wait_running(self, condition, what):
        """Any instance may lead the group, so none may exit."""

        def attempt():
            self.assertEqual([one.exit_code for one in self.mirrors], [None] * len(self.mirrors), "exit codes")
            return condition()

        self.wait(attempt, what)

    def join(self, letters):
        """Starts an instance for these topics, and waits until it has a share and every partition has an owner."""
        mirror = self.start("--exclude", f"{self.topic}-[^{letters}]")
        self.mirrors.append(mirror)
        self.selected |= set(letters)
        total = sum(PARTITIONS[letter] for letter in self.selected)
        self.wait_running(lambda: held(mirror) and sum(map(held, self.mirrors)) == total, f"a share of {letters}")

    def assert_every_partition_is_copied(self):
        for letter, partitions in PARTITIONS.items():
            for partition in range(partitions):
                logs.produce(self.source, f"{self.topic}-{letter}", logs.numbered(3), partition)
        ends = {f"{self.topic}-{letter}": end_offsets(self.source, f"{self.topic}-{letter}") for letter in PARTITIONS}
        self.wait_running(lambda: all(end_offsets(self.destination, one) == ends[one] for one in ends), "the copies")

    def share_among(self, selections):
        for letters in selections:
            self.join(letters)
        self.assert_every_partition_is_copied()

    def test_four_mirrors_with_overlapping_topics_share_a_group(self):
        """Needs a patch in cmake/librdkafka/."""
        self.share_among(["ab", "cde", "bc", "ae"])

    @long_only
    def test_mirrors_with_overlapping_topics_start_in_other_orders(self):
        for number, order in enumerate(list(itertools.permutations(OVERLAPPING))[::5]):
            self.mirror_group = f"mirror-{self.topic}-{number}"
            self.share_among(order)
            for mirror in self.mirrors:
                mirror.kill()
            self.mirrors, self.selected = [], set()

    @long_only
    def test_a_new_topic_is_selected_while_the_instance_joins_again(self):
        """Needs a patch in cmake/librdkafka/."""
        relay, late = self.source.relay, f"{self.topic}-late"
        self.mirror_from = self.source.relayed
        self.join(EVERY_TOPIC)

        def expel(exchange):
            exchange.response = exchange.response[:8] + UNKNOWN_MEMBER_ID.to_bytes(2, "big")

        with relay.holding_responses("JoinGroup", lambda _: True) as joins:
            relay.on_response[HEARTBEAT] = expel
            self.wait_running(lambda: joins, "a JoinGroup without a member id")
            del relay.on_response[HEARTBEAT]
            logs.create_topics(self.source, [late], 1)
            subscribed = rf"created a topic.*{late}(?s:.*) info copying (?s:.*) info copying "  # ten seconds apart
            self.wait_running(lambda: re.search(subscribed, self.mirrors[0].log()), late)
        logs.produce(self.source, late, logs.numbered(3))
        self.wait_running(lambda: end_offsets(self.destination, late) == end_offsets(self.source, late), "the copy")

    def test_a_third_instance_causes_only_the_handovers_that_it_needs(self):
        self.join(EVERY_TOPIC)
        self.join(EVERY_TOPIC)
        before = sum(count(mirror, "handed over") for mirror in self.mirrors)
        self.share_among([EVERY_TOPIC])
        self.assertEqual(sum(count(mirror, "handed over") for mirror in self.mirrors) - before, 8)
        self.assertEqual(sorted(map(held, self.mirrors)), [8, 8, 9])

    def test_an_applications_group_is_refused_as_the_instances_group(self):
        self.create_source()
        admin.commit(self.source, self.mirror_group, self.topic, {0: 40})
        self.assertIn("--groups selects", self.finish(self.start("--dry-run"), exit_code=3))
        self.assertIn("--groups selects", self.once(exit_code=1))
        self.assertEqual(admin.committed(self.source, self.mirror_group, self.topic), {0: 40})
        self.assertEqual(self.destination.leaders(self.topic), {})
