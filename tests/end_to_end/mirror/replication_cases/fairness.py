"""A partition with much work, or with a slow broker, does not hold up the others."""

from tests.end_to_end import log_events
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import Case
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.versions import long_only
from tests.support import kafka_batch

RECORD_SIZE = 100_000  # bytes


class Cases(Case):
    def create_backlog(self, topic, partitions, records):
        """Each partition gets so many batches of one large record."""
        logs.create_topics(self.source, [topic], partitions)
        batch = kafka_batch.build([(None, bytes(RECORD_SIZE))], timestamp=logs.now())
        for partition in range(partitions):
            for _ in range(records):
                logs.append(self.source, topic, batch, partition)

    def count_copied(self, topic):
        return sum(end or 0 for end in end_offsets(self.destination, topic).values())

    def test_a_small_topic_is_copied_long_before_a_big_one_under_a_rate(self):
        big, small = f"{self.topic}-a", f"{self.topic}-z"
        self.create_backlog(big, 8, 60)
        self.create_backlog(small, 1, 3)
        self.start("--rate", "2MiB")
        self.wait(lambda: self.count_copied(small) == 3, "the small topic")
        self.assertLess(self.count_copied(big), 8 * 60 // 2)

    @long_only
    def test_the_rate_is_reported_as_the_limit(self):
        self.create_backlog(self.topic, 4, 150)
        mirror = self.start("--rate", "1MiB")
        self.wait(lambda: log_events.BOTTLENECK in mirror.log(), "a progress line with a limit")
        self.assertRegex(mirror.log(), rf" {log_events.BOTTLENECK}rate\b")

    @long_only
    def test_a_destination_broker_that_does_not_respond_delays_only_its_own_partitions(self):
        self.use(self.source, *clusters.shared("replicated"))
        stalled, healthy = f"{self.topic}-a", f"{self.topic}-z"
        for topic, node in ((stalled, 2), (healthy, 3)):
            self.create_backlog(topic, 8, 40)  # about four times the memory
            self.destination.create_topic(topic, 8, leaders=[node] * 8)
        self.mirror_to = self.destination.relayed
        relay = self.destination.relays[2]
        # The size exempts the topic records, which this broker may lead.
        with relay.holding_responses("Produce", lambda exchange: len(exchange.request) > RECORD_SIZE) as held:
            mirror = self.start("--once", "--memory", "8MiB")
            self.wait(lambda: held and self.count_copied(healthy) == 8 * 40, "the partitions of the healthy broker")
            self.assertLess(self.count_copied(stalled), 8 * 40 // 2)
        self.finish(mirror)
        self.verify()

    @long_only
    def test_padding_is_deleted_along_the_way_while_another_partition_is_copied(self):
        start = 50_000_000
        self.source.create_topic(self.topic, 2)
        logs.advance_start(self.source, self.topic, start)
        for partition in range(2):
            logs.produce(self.source, self.topic, logs.numbered(100), partition)
        before_deletions = []
        self.destination.relay.on_request["DeleteRecords"] = lambda _: before_deletions.append(
            (self.destination.start_offset(self.topic, 0), end_offsets(self.destination, self.topic))
        )
        self.mirror_to = self.destination.relayed
        self.once()
        self.assertLess(max(ends[0] - log_start for log_start, ends in before_deletions), start // 2)
        self.assertIn(100, [ends[1] for _, ends in before_deletions if ends[0] < start])
        self.assertEqual(self.destination.start_offset(self.topic, 0), start)
        self.assert_copied()
