"""A merge replaces MirrorMaker 2 under traffic: stop it, and start the merge with `continue`."""

import itertools
import time
import unittest

from tests.end_to_end import admin, kafka, log_events, programs
from tests.end_to_end.merge import merging, mirror_makers
from tests.end_to_end.merge.commands import PROBLEM, Merge
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.source_topics import produce
from tests.support import ports
from tests.support.process import Process, temporary_directory, wait_until

PATTERN = "shop-.*"
ORDERS, PAYMENTS, STOCK = TOPICS = "shop-orders", "shop-payments", "shop-stock"
PARTITIONS = 3
PROMPT_RETENTION = {"log.retention.check.interval.ms": 500, "log.initial.task.delay.ms": 0}
DAY = 86_400_000  # ms
OLD_RECORDS = 20  # in each partition and day
FILLED = [one for one in itertools.product(TOPICS, range(PARTITIONS)) if one != (STOCK, 0)]


def ends(cluster, prefix=""):
    """Of the partitions in FILLED, with 0 for those that do not exist yet."""
    offsets = {topic: end_offsets(cluster, prefix + topic) for topic in TOPICS}
    return [offsets[topic].get(partition) or 0 for topic, partition in FILLED]


def content(record):
    return record.name, record.key, record.timestamp, record.headers


def expire(cluster, topic, retention):
    """Lets the broker delete all records. A transaction's marker has today's time, so that takes a brief retention."""
    targets = end_offsets(cluster, topic)

    def has_expired():
        return all(cluster.start_offset(topic, partition) >= end for partition, end in targets.items())

    admin.alter_configs(cluster, topic, {"retention.ms": 1})
    wait_until(has_expired, merging.TIMEOUT, f"the records of {topic} to expire")
    admin.alter_configs(cluster, topic, {"retention.ms": retention})
    wait_until(lambda: admin.configs(cluster, topic)["retention.ms"] == str(retention), merging.TIMEOUT, "retention.ms")


class Replacement(unittest.TestCase):
    def setUp(self):
        programs.check_built()
        self.site, self.hub = (kafka.Cluster(version, extra=PROMPT_RETENTION) for version in ("3.9.2", "4.4.0"))
        kafka.start_all([self.site, self.hub])
        self.addCleanup(self.site.close)
        self.addCleanup(self.hub.close)
        for topic in TOPICS:
            self.site.create_topic(topic, PARTITIONS, {"cleanup.policy": "compact" if topic == STOCK else "delete"})
        self.stock_updates = itertools.count()

    def start(self, command):
        process = Process(command, temporary_directory("replacement-") / "log")
        self.addCleanup(process.kill)
        return process

    def start_load(self, topic, seed, **options):
        arguments = self.site.address(), topic, "gzip", 10**8, PARTITIONS, seed
        return self.start(programs.load_command(*arguments, per_second=100, **options))

    def start_mirror_maker(self, settings):
        properties = {
            "clusters": "site,hub",
            "site.bootstrap.servers": self.site.bootstrap[0],
            "hub.bootstrap.servers": self.hub.bootstrap[0],
            "site->hub.enabled": "true",
            "site->hub.topics": PATTERN,
            "hub->site.emit.heartbeats.enabled": "false",
            "sync.topic.configs.enabled": "false",  # the hub has a retention of its own
            **mirror_makers.QUICK_START,
            **mirror_makers.single_replicas(),
            **settings,
        }
        process = mirror_makers.start_dedicated(mirror_makers.properties_text(properties))
        self.addCleanup(process.kill)
        return process

    def wait_for_traffic(self, writer, cluster, prefix=""):
        """Updates the compacted topic until each filled partition of the cluster is well past the site's end."""
        targets = [end + 50 for end in ends(self.site)]

        def has_advanced():
            self.assertIsNone(writer.exit_code, writer.log_tail())
            for partition in range(1, PARTITIONS):
                index = next(self.stock_updates)
                record = f"item-{index % 20}".encode(), f"seed-3-record-{index}".encode()
                # After an old record a transaction's marker would roll the segment, and the cleaner could hide a fault.
                produce(self.site, STOCK, [record], partition=partition, timestamp=int(time.time() * 1000))
            return all(end >= target for end, target in zip(ends(cluster, prefix), targets, strict=True))

        wait_until(has_advanced, merging.TIMEOUT, "records in each partition")

    def copy_old_orders(self, copy, days):
        """Returns when MirrorMaker has copied them."""
        for partition in range(PARTITIONS):
            records = [(b"old", f"seed-{days}{partition}-record-{index}".encode()) for index in range(OLD_RECORDS)]
            produce(self.site, ORDERS, records, partition=partition, timestamp=int(time.time() * 1000) - days * DAY)

        def has_arrived(partition):
            last = f"seed-{days}{partition}-record-{OLD_RECORDS - 1}".encode()
            is_filled = end_offsets(self.hub, copy).get(partition)
            return is_filled and any(last in batch.records for batch in self.hub.raw_batches(copy, partition))

        wait_until(lambda: all(map(has_arrived, range(PARTITIONS))), merging.TIMEOUT, "the old orders")

    def run_past_retention(self, copy):
        """Both clusters delete the oldest orders. The hub also deletes later orders, which the site keeps."""
        self.copy_old_orders(copy, days=30)
        expire(self.site, ORDERS, retention=20 * DAY)
        self.copy_old_orders(copy, days=10)
        expire(self.hub, copy, retention=7 * DAY)

    def replace(self, prefix, settings):
        mirror_maker = self.start_mirror_maker(settings)
        self.run_past_retention(prefix + ORDERS)
        transactions = {"transactional_id": "payments", "transaction_records": 30, "abort_every": 5}
        loads = self.start_load(ORDERS, 1), self.start_load(PAYMENTS, 2, **transactions)
        self.wait_for_traffic(mirror_maker, self.hub, prefix)
        mirror_maker.terminate(merging.TIMEOUT)
        self.wait_for_traffic(loads[1], self.site)
        copied = ends(self.hub, prefix)

        into = ("--into", prefix + "{topic}") if prefix else ()
        merge = Merge(self.site, self.hub, PATTERN, *into, "--accept", "topics_differ")  # the copies keep less
        with merge.running() as process:
            wait_until(lambda: "code=position_missing" in process.log(), merging.TIMEOUT, "the message")
            with self.subTest("status, while the merge creates its own topics"):
                self.assertIn("position_missing", merge.codes(PROBLEM))
            waits = f" {log_events.PARTITION_WAITS}shop-"
            wait_until(lambda: process.log().count(waits) >= len(FILLED), merging.TIMEOUT, "all to wait")
            self.wait_for_traffic(process, self.site)
        self.assertEqual(ends(self.hub, prefix), copied)

        with merge.running("--earlier-copies", "continue") as process:
            self.wait_for_traffic(process, self.hub, prefix)
            merge.wait_for_no_problems()
        for load in loads:
            self.assertEqual(load.terminate(), 0, load.log_tail())
        merge.once()
        count = sum(self.assert_each_record_once(topic, prefix + topic) for topic in TOPICS)
        self.assertEqual(sum(records for (records,) in merge.verdicts("records")), count)

    def assert_each_record_once(self, topic, copy):
        """Returns the number of records. Expired ones must not return, and only MirrorMaker may copy aborted ones."""
        originals, copies = merging.read_records(self.site, topic), merging.read_records(self.hub, copy)
        for partition, (committed, aborted) in originals.items():
            committed[:] = [record for record in committed if record.key != "old"]
            names = {record.name for record in aborted}
            stored = [one for one in copies[partition][0] if one.producer_id < -1 or one.name not in names]
            self.assertEqual(list(map(content, stored)), list(map(content, committed)), f"{topic}-{partition}")
            if (topic, partition) in FILLED:
                self.assertEqual((stored[0].producer_id < -1, stored[-1].producer_id < -1), (False, True))
        return sum(len(committed) for committed, _ in originals.values())

    def test_a_mirror_maker_that_keeps_the_names_and_copies_aborted_records_is_replaced(self):
        self.replace("", {"replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"})

    def test_a_mirror_maker_that_prefixes_the_names_and_writes_transactions_is_replaced(self):
        exactly_once = {
            "hub.exactly.once.source.support": "enabled",
            "site.consumer.isolation.level": "read_committed",
            "dedicated.mode.enable.internal.rest": "true",
            "listeners": f"http://127.0.0.1:{ports.free_ports()}",
        }
        self.replace("site.", exactly_once)


if __name__ == "__main__":
    unittest.main()
