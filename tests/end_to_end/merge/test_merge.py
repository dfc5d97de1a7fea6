"""Two real source clusters merged into one topic through the proxy: what the destination's log holds then.

The sources are a Kafka 4.4 and a 3.9, with ordinary producers that own the same low producer ids on both. Each class
has a destination of another version, of two nodes, so that a merge needs the listeners of both.
"""

import collections
import re
import signal
import unittest

from tests.end_to_end import admin, kafka, log_events, programs, shared_clusters, source_topics
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.direct_copy import copy_directly
from tests.end_to_end.versions import long_only
from tests.support.kafka_batch import TRANSACTIONAL
from tests.support.mapping import mapped, region_of
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import Process, temporary_directory, wait_until

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
TOPIC = "orders"
PARTITIONS = 4
RECORDS = 240  # of each producer: three batches a partition
KEEP = "--batches", "keep"  # each batch gets its producer's mapped ID
SOURCES = {
    "eu": kafka.Cluster("4.4.0", cluster_id="MkU3OEVBNTcwNTJENDM2Qg"),
    "us": kafka.Cluster("3.9.2", cluster_id="4L6g3nShT-eMCtK--X86sw"),
}
SHARES = "two nodes"
DESTINATIONS = {version: shared_clusters.two_nodes(version) for version in ("4.4.0", "3.9.2")}
# What DumpLogSegments prints of a batch and mirroring must not change.
SAME_IN_DUMP = (
    *("count", "baseSequence", "lastSequence", "producerEpoch", "isControl"),
    *("CreateTime", "size", "magic", "compresscodec"),
)

source_dumps = {}  # name: {partition: [(row of the dump, batch), ...]}, of the committed batches


def setUpModule():
    programs.check_built()
    shared_clusters.start([*SOURCES.values(), *DESTINATIONS.values()])
    for cluster in SOURCES.values():
        unittest.addModuleCleanup(cluster.close)
    for seed, cluster in enumerate(SOURCES.values()):
        cluster.create_topic(TOPIC, PARTITIONS)
        # One after the other: so the same kind of producer gets the same id on both sources, the worst case.
        for codec in CODECS:
            programs.load(programs.load_command(cluster.address(), TOPIC, codec, RECORDS, PARTITIONS, seed))
        for codec in ("zstd", "lz4"):
            options = {"transactional_id": f"tx-{codec}", "transaction_records": 40, "abort_every": 3}
            programs.load(programs.load_command(cluster.address(), TOPIC, codec, RECORDS, PARTITIONS, seed, **options))
    for name, cluster in SOURCES.items():
        source_dumps[name] = {partition: committed(pairs) for partition, pairs in read_log(cluster, TOPIC).items()}


def committed(pairs):
    """A transactional batch shares the fate of its producer's next marker."""
    kept, is_committed = [], {}
    for row, batch in reversed(pairs):
        if batch.is_control:
            is_committed[batch.producer_id] = batch.read_records()[0].key[2:] == b"\0\1"
        elif not batch.is_transactional or is_committed[batch.producer_id]:
            kept.append((row, batch))
    return kept[::-1]


def read_log(cluster, topic):
    """{partition: [(row of the dump, batch on disk), ...]} in the order of the log."""
    dump = cluster.dump_logs([(topic, partition) for partition in range(PARTITIONS)])
    return {
        partition: list(zip(rows, cluster.raw_batches(topic, partition), strict=True))
        for (_, partition), rows in dump.items()
    }


def by_producer(pairs):
    groups = collections.defaultdict(list)
    for row, batch in pairs:
        groups[row["producerId"]].append((row, batch))
    return groups


class TheSources(unittest.TestCase):
    """What all the rest stands on."""

    def test_own_the_same_producer_ids_with_every_codec_and_transactions(self):
        owners = {name: set() for name in SOURCES}
        for name, partitions in source_dumps.items():
            rows = [row for pairs in partitions.values() for row, _ in pairs]
            owners[name] = {row["producerId"] for row in rows}
            self.assertEqual({row["compresscodec"] for row in rows}, set(CODECS))
            self.assertEqual({row["isTransactional"] for row in rows}, {True, False})
        self.assertEqual(owners["eu"], owners["us"])
        self.assertEqual(len(owners["eu"]), len(CODECS) + 2)


class MirroredThrough:
    """The tests of one destination version; `via` is the version of the cluster in the middle of the chain."""

    version = via = None

    @classmethod
    def setUpClass(cls):
        cls.destination = DESTINATIONS[cls.version]
        cls.proxy = cls.enterClassContext(
            Mirrorpid(
                [Source(name, cluster.cluster_id) for name, cluster in SOURCES.items()],
                bootstrap=cls.destination.bootstrap,
            )
        )
        for name, cluster in SOURCES.items():
            merging.once(cluster, cls.proxy.address(name), TOPIC, "--into", "mirrored", *KEEP)

    def assert_holds(self, cluster, topic, expected):
        """`expected`: {partition: {producer id: [(row, batch) of the source, ...]}}. Nothing else may be there."""
        for partition, pairs in read_log(cluster, topic).items():
            found = by_producer(pairs)
            self.assertEqual(set(found), set(expected[partition]), f"producer ids in partition {partition}")
            for producer_id, wanted in expected[partition].items():
                with self.subTest(partition=partition, producer_id=producer_id):
                    self.assertEqual(len(found[producer_id]), len(wanted))
                    for (row, batch), (source_row, source_batch) in zip(found[producer_id], wanted, strict=True):
                        self.assert_same_but_for_the_id(row, batch, source_row, source_batch)

    def assert_same_but_for_the_id(self, row, batch, source_row, source_batch):
        self.assertTrue(row["isvalid"], "the CRC")
        self.assertEqual({name: row[name] for name in SAME_IN_DUMP}, {name: source_row[name] for name in SAME_IN_DUMP})
        self.assertEqual(batch.attributes, source_batch.attributes & ~TRANSACTIONAL)
        # In the bytes: all but base offset, leader epoch, CRC, attributes and producer id.
        for first, last in ((8, 12), (16, 17), (23, 43), (51, None)):
            self.assertEqual(batch.data[first:last], source_batch.data[first:last], f"bytes {first} to {last}")

    def expected_of(self, *names):
        """What the named sources leave behind in a destination."""
        expected = {partition: {} for partition in range(PARTITIONS)}
        for name in names:
            region = region_of(SOURCES[name].cluster_id)
            for partition, pairs in source_dumps[name].items():
                for producer_id, group in by_producer(pairs).items():
                    expected[partition][mapped(region, producer_id)] = group
        return expected

    def test_every_producer_keeps_apart_and_every_batch_is_the_source_s_byte_for_byte(self):
        # A second run resumes from the group, and adds nothing.
        self.assertIn("records=0", merging.once(SOURCES["eu"], self.proxy.address("eu"), TOPIC, "--into", "mirrored"))
        self.assert_holds(self.destination, "mirrored", self.expected_of("eu", "us"))
        self.assertNotRegex(self.proxy.log(), r"(?m)^\S+ error ")

    def test_a_consumer_that_checks_crcs_reads_all_of_it_through_mirrorpid(self):
        counts = {
            partition: sum(row["count"] for name in SOURCES for row, _ in source_dumps[name][partition])
            for partition in range(PARTITIONS)
        }
        consumed = programs.consume(self.proxy.address("eu"), "mirrored")
        self.assertEqual({entry["partition"]: entry["records"] for entry in consumed["partitions"]}, counts)
        self.assertEqual(consumed, programs.consume(self.destination.address(), "mirrored"))

    def test_a_chain_of_two_keeps_the_value_that_the_first_one_made(self):
        middle = DESTINATIONS[self.via]
        topic = f"chain-to-{self.version}"
        for cluster in (middle, self.destination):
            cluster.create_topic(topic, PARTITIONS)
        with (
            Mirrorpid([Source("a", SOURCES["eu"].cluster_id)], bootstrap=middle.bootstrap) as first,
            Mirrorpid([Source("b", middle.cluster_id)], bootstrap=self.destination.bootstrap) as second,
        ):
            merging.once(SOURCES["eu"], first.address("a"), TOPIC, "--into", topic, *KEEP)
            # The middle has producers of its own, too; they get its region.
            programs.load(programs.load_command(middle.address(), topic, "gzip", RECORDS, PARTITIONS, 77))
            merging.once(middle, second.address("b"), topic, *KEEP)
        expected = self.expected_of("eu")
        self.assertTrue(all(expected.values()))
        for partition, pairs in read_log(middle, topic).items():
            own = {pid: group for pid, group in by_producer(pairs).items() if pid >= 0}
            self.assertEqual(len(own), 1)
            for producer_id, group in own.items():
                expected[partition][mapped(region_of(middle.cluster_id), producer_id)] = group
        self.assert_holds(self.destination, topic, expected)

    def test_without_the_proxy_the_same_records_are_acknowledged_and_lost(self):
        self.destination.create_topic("control", PARTITIONS)
        acknowledged = sum(copy_directly(cluster, self.destination, TOPIC, "control") for cluster in SOURCES.values())
        self.assertLess(merging.end_sum(self.destination, "control"), acknowledged)

    def test_the_listener_of_another_source_is_refused(self):
        eu = SOURCES["eu"]
        log = merging.once(eu, self.proxy.address("us"), TOPIC, "--into", "refused", exit_code=1)
        self.assertIn(f"listener for cluster {SOURCES['us'].cluster_id}, but --from is cluster {eu.cluster_id}", log)
        self.assertEqual(self.destination.leaders("refused"), {})

    def test_the_command_maps_at_a_broker_as_the_listener_does(self):
        logged = len(self.destination.broker_log())
        merging.once(SOURCES["eu"], self.destination.address(), TOPIC, "--into", "unlistened", *KEEP)
        self.assert_holds(self.destination, "unlistened", self.expected_of("eu"))
        self.assertNotIn("InvalidRequestException", self.destination.broker_log()[logged:])

    def test_too_few_partitions_are_an_error_until_they_are_added(self):
        self.destination.create_topic("narrow", PARTITIONS - 1)
        route = SOURCES["us"], self.proxy.address("us"), TOPIC, "--into", "narrow"
        log = merging.once(*route, exit_code=1)
        self.assertEqual(merging.end_sum(self.destination, "narrow"), 0)
        self.destination.tool("TopicCommand", *re.search(r"kafka-topics.sh (.*--partitions \d+)", log)[1].split())
        wait_until(lambda: len(self.destination.leaders("narrow")) == PARTITIONS, merging.TIMEOUT, "the partition")
        merging.once(*route, *KEEP)
        self.assert_holds(self.destination, "narrow", self.expected_of("us"))


class OnKafka44(MirroredThrough, unittest.TestCase):
    version, via = "4.4.0", "3.9.2"


@long_only
class OnKafka39(MirroredThrough, unittest.TestCase):
    version, via = "3.9.2", "4.4.0"


class Running(unittest.TestCase):
    def test_instances_that_join_and_stop_cleanly_duplicate_nothing(self):
        source, destination, topic, group = SOURCES["eu"], DESTINATIONS["3.9.2"], "shared", "mirrorpid-shared"
        source.create_topic(topic, PARTITIONS)
        proxy = self.enterContext(Mirrorpid([Source("eu", source.cluster_id)], bootstrap=destination.bootstrap))
        command = programs.load_command(source.address(), topic, "lz4", 10**8, PARTITIONS, 5, per_second=500)
        load = Process(command, temporary_directory("load-") / "log")
        self.addCleanup(load.kill)
        arguments = merging.arguments(source, proxy.address("eu"), topic, "--group", group, "--session-timeout", "6s")
        instances = []
        for _ in range(3):
            instances.append(merging.start(*arguments))
            self.addCleanup(instances[-1].kill)
            wait_until(lambda: "partitions taken over" in instances[-1].log(), merging.TIMEOUT, "an assignment")
            before = admin.committed(source, group, topic)

            def have_all_advanced(before=before):
                now = admin.committed(source, group, topic)
                return all(now.get(index, 0) > before.get(index, 0) for index in range(PARTITIONS))

            wait_until(have_all_advanced, merging.TIMEOUT, "every partition to advance")
        self.assertEqual(instances[0].terminate(), 0, instances[0].log_tail())
        for instance in instances[1:]:  # together, and during the rebalance
            instance.send_signal(signal.SIGTERM)
        for instance in instances[1:]:
            self.assertEqual(instance.wait(merging.TIMEOUT), 0, instance.log_tail())
        self.assertEqual(load.terminate(), 0)
        merging.once(source, proxy.address("eu"), topic, "--group", group)

        def names(cluster):
            return {
                index: [one.name for one in log] for index, (log, _) in merging.read_records(cluster, topic).items()
            }

        self.assertEqual(names(destination), names(source))
        self.assertEqual(set(admin.committed(source, group, topic, "committed_leader_epoch").values()), {0})

    @long_only
    def test_partitions_that_are_refused_leave_the_memory_to_the_others(self):
        source, destination = SOURCES["eu"], DESTINATIONS["3.9.2"]
        for topic, partitions, min_in_sync in (("starving-refused", 16, 2), ("starving-healthy", 1, 1)):
            source.create_topic(topic, partitions)
            destination.create_topic(topic, partitions, {"min.insync.replicas": min_in_sync}, [1] * partitions, 2)
        destination.stop(2)
        self.addCleanup(destination.start, 2)
        command = programs.load_command(source.address(), "starving-refused", "none", 60_000, 16, 6)
        programs.load([*command, "--set", "batch.num.messages=2000"])
        proxy = self.enterContext(Mirrorpid([Source("eu", source.cluster_id)], bootstrap=destination.bootstrap))
        arguments = merging.arguments(source, proxy.address("eu"), "starving-.*", "--memory", "8MiB")
        process = merging.start(*arguments, "--group", "starving")
        self.addCleanup(process.kill)
        refusal = f"{log_events.PARTITION_WAITS}starving-refused"
        wait_until(lambda: refusal in process.log(), merging.TIMEOUT, "the refusal")
        source_topics.produce(source, "starving-healthy", source_topics.records(1))
        wait_until(lambda: merging.end_sum(destination, "starving-healthy") == 1, merging.TIMEOUT, "the healthy topic")


if __name__ == "__main__":
    unittest.main()
