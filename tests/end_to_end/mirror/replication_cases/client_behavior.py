"""The mirror as a Kafka client: quotas, slow links, unusual names, and the number of its requests."""

import collections
import itertools

from tests.end_to_end import admin, secured
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.mirror.replication_cases.frame_relay import HEARTBEAT
from tests.end_to_end.versions import long_only


class Cases(Case):
    def test_a_throttled_mirror_waits_and_copies_everything(self):
        self.enterContext(admin.quota(self.source, "mirrorpid", "consumer_byte_rate", 100_000))
        self.source.create_topic(self.topic)
        for _ in range(15):
            logs.produce(self.source, self.topic, logs.numbered(30, value=bytes(1000)))
        self.mirror_from = self.source.relayed
        self.once()
        self.assert_copied()
        fetches = [one for one in self.source.relay.exchanges if one.api == "Fetch" and one.response]
        pauses = [
            (1000 * (following.requested_at - fetch.responded_at), throttle_ms)
            for fetch, following in itertools.pairwise(fetches)
            if following.connection is fetch.connection and following.requested_at > fetch.responded_at
            if (throttle_ms := fetch.response_body()["throttle_time_ms"])
        ]
        self.assertTrue(pauses, "the broker throttled no Fetch")
        for paused_ms, throttle_ms in pauses:  # a lower bound, which a busy machine cannot break
            self.assertGreaterEqual(paused_ms, throttle_ms / 2, "ms between a throttled Fetch and the next")

    @long_only
    def test_a_response_that_takes_15_seconds_on_a_slow_link_is_copied(self):
        self.source.create_topic(self.topic)
        logs.produce(self.source, self.topic, logs.numbered(1, value=bytes(900_000)))
        self.source.relay.response_bytes_per_second = 60_000
        self.mirror_from = self.source.relayed
        self.once()
        self.assert_copied()

    def test_control_characters_in_a_group_name_are_escaped_in_the_log(self):
        group = f"{self.group}\nsecond-line\x1b[31m"
        self.create_source()
        admin.commit(self.source, group, self.topic, {0: 40})
        self.destination.deny(secured.GROUP, group, clusters.ALL_OPERATIONS)  # a reason to log the name
        self.authenticate()
        mirror = self.start("--groups", rf"{self.group}[\s\S]*")
        self.wait(lambda: "second-line" in mirror.log(), "a line about the group")
        mirror.terminate()
        self.assertNotIn("\nsecond-line", mirror.log())
        self.assertNotIn("\x1b", mirror.log())

    def test_a_restart_coalesces_the_requests_of_200_partitions_and_30_groups(self):
        topics = [f"{self.topic}-{number}" for number in range(20)]
        partitions = list(itertools.product(topics, range(10)))
        groups = {f"{self.group}-{number}": topics[number % 20] for number in range(30)}
        logs.create_topics(self.source, topics, 10)

        def advance_to(end):
            for topic, partition in partitions:
                logs.produce(self.source, topic, logs.numbered(1), partition)
            for group, topic in groups.items():
                admin.commit(self.source, group, topic, dict.fromkeys(range(10), end))
            self.once("--groups", f"{self.group}.*")

        advance_to(1)
        self.mirror_from, self.mirror_to = self.source.relayed, self.destination.relayed
        advance_to(2)
        counts = collections.Counter(
            (side, exchange.api)
            for side, cluster in (("source", self.source), ("destination", self.destination))
            for exchange in cluster.relay.exchanges
            if exchange.api != HEARTBEAT  # their number only measures time
        )
        self.assertGreater(min(counts["source", "Fetch"], counts["destination", "Produce"]), 0)
        self.assertFalse({kind: count for kind, count in counts.items() if count > len(partitions) // 3})
        self.assertEqual({self.destination.end_offset(*partition, node=1) for partition in partitions}, {2})
        for group, topic in groups.items():
            self.assertEqual(admin.committed(self.destination, group, topic), dict.fromkeys(range(10), 2))
