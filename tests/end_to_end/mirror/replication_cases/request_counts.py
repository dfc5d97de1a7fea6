"""The number and the size of requests do not grow with the number of partitions."""

import collections

from tests.end_to_end import admin
from tests.end_to_end.mirror import compacted_topics
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.mirror.replication_cases.frame_relay import HEARTBEAT
from tests.end_to_end.versions import long_only

MANY = 100  # partitions


class Cases(Case):
    def count_requests(self, command):
        """{(side, API): requests}, without heartbeats, whose number only measures time."""
        self.mirror_from, self.mirror_to = self.source.relayed, self.destination.relayed
        relays = {"source": self.source.relay, "destination": self.destination.relay}
        for relay in relays.values():
            relay.reset()
        command()
        return collections.Counter(
            (side, one.api) for side, relay in relays.items() for one in relay.exchanges if one.api != HEARTBEAT
        )

    def produce_to_each(self, partitions):
        for partition in range(partitions):
            logs.produce(self.source, self.topic, logs.numbered(1), partition)

    def count_for_each_command(self, topic, partitions):
        self.topic = topic
        # A compacted topic takes the most requests, because it is sampled for holes.
        logs.create_topics(self.source, [topic], partitions, {"cleanup.policy": "compact"})
        self.produce_to_each(partitions)
        counts = {"--dry-run": self.count_requests(self.dry_run), "first copy": self.count_requests(self.once)}
        self.produce_to_each(partitions)
        return counts | {"--once": self.count_requests(self.once), "verify": self.count_requests(self.verify)}

    def test_no_command_sends_a_request_for_each_partition(self):
        name = self.topic
        few, many = self.count_for_each_command(f"{name}-few", 2), self.count_for_each_command(f"{name}-many", MANY)
        for command, counts in many.items():
            with self.subTest(command):
                self.assertGreater(counts["source", "ListOffsets"], 0)
                # Retries and polls vary between runs, but a request for each partition would add MANY.
                self.assertFalse({kind: added for kind, added in (counts - few[command]).items() if added > MANY // 2})

    def test_markers_of_many_partitions_share_requests(self):
        partitions, holes = range(30), 20
        logs.create_topics(self.source, [self.topic], len(partitions), logs.COMPACTED)
        compacted_topics.compact(self.source, self.topic, partitions, [sorted(logs.numbered(holes) * 2)])
        admin.alter_configs(self.source, self.topic, compacted_topics.SETTINGS)
        counts = self.count_requests(lambda: self.once("--seeding", "never"))
        for partition in partitions:
            self.assertEqual(sum(one.is_control for one in self.destination.raw_batches(self.topic, partition)), holes)
        for api in ("WriteTxnMarkers", "Produce", "ListOffsets"):
            self.assertIn(counts["destination", api], range(1, len(partitions) * holes // 3), api)
        self.verify()

    def start_and_commit(self, partitions):
        """Starts a mirror behind the source's relay, and waits until it has committed one record of each partition."""
        logs.create_topics(self.source, [self.topic], partitions)
        self.produce_to_each(partitions)
        self.mirror_from = self.source.relayed
        self.start()
        self.wait_committed(partitions, 1)

    def wait_committed(self, partitions, offset):
        expected = dict.fromkeys(range(partitions), offset)
        self.wait(lambda: admin.committed(self.source, self.mirror_group, self.topic) == expected, "the commits")

    def source_exchanges(self, api):
        return [one for one in self.source.relay.exchanges if one.api == api and one.response]

    def test_idle_partitions_are_left_out_of_fetches_and_commits(self):
        self.start_and_commit(MANY)

        def has_small_exchanges(api, count):
            # A partition that is listed takes over 10 bytes.
            latest = self.source_exchanges(api)[-count:]
            return sum(len(one.request) + len(one.response) < 5 * MANY for one in latest) == count

        self.wait(lambda: has_small_exchanges("Fetch", 3), "three small fetches in a row")
        self.wait(lambda: has_small_exchanges("OffsetCommit", 2), "two small commits in a row")
        logs.produce(self.source, self.topic, logs.numbered(1))
        self.wait_copied()

    @long_only
    def test_a_source_without_fetch_session_slots_is_copied(self):
        self.use(*clusters.shared("limited"), self.destination)
        self.start_and_commit(10)
        self.produce_to_each(10)
        self.wait_committed(10, 2)
        self.assertEqual({one.response_body()["session_id"] for one in self.source_exchanges("Fetch")}, {0})
        self.verify()
