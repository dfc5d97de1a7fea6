"""`mirrorpid mirror` between real clusters: what consumers read there is what they read at the source, at the same
offsets. With MIRRORPID_LONG=1 between more versions."""

import json
import subprocess
import unittest
import urllib.request

from tests.end_to_end import copying, kafka, log_events
from tests.end_to_end.versions import IS_LONG, long_only
from tests.support import kafka_batch, ports
from tests.support.mirrorpid import Mirrorpid, program
from tests.support.process import wait_until

PAIRS = [("4.4.0", "3.9.2")]
if IS_LONG:
    PAIRS += [("3.9.2", "4.4.0"), ("3.6.2", "4.0.2"), ("4.0.2", "3.6.2")]
TIMEOUT = 120
FIRST = 10_000_000  # offset of a topic that has lost its beginning
COMPACT_AT_ONCE = {
    "cleanup.policy": "compact",
    "min.cleanable.dirty.ratio": 0.01,
    "segment.ms": 100,
    "segment.bytes": 1 << 20,
    "delete.retention.ms": 100,
}

clusters = {}


def setUpModule():
    extra = {"log.cleaner.backoff.ms": 200, "log.initial.task.delay.ms": 500}
    for version in {version for pair in PAIRS for version in pair}:
        clusters[version] = kafka.Cluster(version, extra=extra)
    kafka.start_all(clusters.values())
    for cluster in clusters.values():
        unittest.addModuleCleanup(cluster.close)


def produce(cluster, topic, records, partition=0, **options):
    """The offset of the first one."""
    batch = records if isinstance(records, bytes) else kafka_batch.build(records, **options)
    data = [{"name": topic, "partition_data": [{"index": partition, "records": batch}]}]
    with cluster.connect() as connection:
        answer = connection.call("Produce", 9, {"topic_data": data})["responses"][0]["partition_responses"][0]
    if answer["error_code"]:
        raise AssertionError(answer)
    return answer["base_offset"]


class Copying:
    versions = None

    @classmethod
    def setUpClass(cls):
        cls.source, cls.destination = (clusters[version] for version in cls.versions)

    def group(self):
        """One for each test: nobody waits for the members that another test has killed."""
        return "--group", f"mirrorpid-{self.id().rpartition('.')[2]}"

    def mirror(self, *arguments, exit_code=0):
        """Copies all that is there now."""
        code, out = copying.run("mirror", self.source, self.destination, "--once", *self.group(), *arguments)
        self.assertEqual(code, exit_code, out)
        return out

    def assert_same(self, *topics):
        """To consumers, and to `verify`."""
        here = copying.read(self.source, "read_committed", *topics)
        for isolation in ("read_committed", "read_uncommitted"):
            self.assertEqual(copying.read(self.destination, isolation, *topics), here)
        code, out = copying.run("verify", self.source, self.destination, *topics)
        self.assertEqual(code, 0, out)

    def test_records_of_every_kind_in_every_codec(self):
        topics = [f"{kind}-{self.versions[0]}" for kind in ("kinds", "stamped")]
        self.source.create_topic(topics[0], 3)
        self.source.create_topic(topics[1], 1, {"message.timestamp.type": "LogAppendTime"})
        for topic in topics:
            copying.write_all_kinds(self.source, topic, 200)
        self.mirror(*topics)
        self.assert_same(*topics)
        self.assertIn("CreateTime", self.destination.tool("ConfigCommand", "--bootstrap-server",
            self.destination.bootstrap[0], "--describe", "--topic", topics[1], "--all"))

    @long_only
    def test_a_compacted_topic(self):
        topic = f"compacted-{self.versions[0]}"
        self.source.create_topic(topic, 1, COMPACT_AT_ONCE)
        copying.write_all_kinds(self.source, topic, 300, 50)
        produce(self.source, topic, [(b"a new segment", b"")])

        def records_left():
            return sum(batch.count for batch in self.source.raw_batches(topic, 0))

        wait_until(lambda: records_left() < 1000, TIMEOUT, "compaction")  # of 4500
        self.mirror(topic)
        code, out = copying.run("verify", self.source, self.destination, topic)
        self.assertEqual(code, 0, out)
        self.assertEqual(self.destination.end_offset(topic, 0), self.source.end_offset(topic, 0))

    @long_only
    def test_a_topic_that_has_lost_its_beginning(self):
        topic = f"late-{self.versions[0]}"
        self.source.create_topic(topic)
        nothing = kafka_batch.build([(None, None)] * 200_000, codec="gzip")
        for _ in range(FIRST // 200_000):
            produce(self.source, topic, nothing)
        produce(self.source, topic, [(b"k", b"v")] * 100)
        self.assertEqual(self.source.delete_records(topic, FIRST), 0)
        self.mirror(topic)
        self.assert_same(topic)
        self.assertEqual(copying.read(self.destination, "read_committed", topic)[0].split()[1], "100")

    def test_a_consumer_group_that_moves_in_the_middle_of_its_work(self):
        topic, group = f"worked-{self.versions[0]}", f"workers-{self.versions[0]}"
        self.source.create_topic(topic, 2)
        for partition in range(2):
            produce(self.source, topic, [(b"k", b"v")] * 300, partition)
        total = 600
        before = copying.java("group", self.source.bootstrap[0], topic, group, total // 2)
        self.mirror(topic, "--groups", "workers-.*")
        # What the group has not read yet, aborted records apart: its application reads committed ones.
        everybody = copying.java("group", self.destination.bootstrap[0], topic, f"another-{group}", total)
        left = len(everybody) - len(before)
        after = copying.java("group", self.destination.bootstrap[0], topic, group, left)
        self.assertEqual(sorted(before + after), sorted(everybody))

    @long_only
    def test_a_group_that_the_destination_forgets_is_told_to_it_again(self):
        """One that somebody has set back there stays where it is."""
        topic = f"idle-{self.versions[0]}"
        forgotten, set_back = (f"{name}-{self.versions[0]}" for name in ("forgotten", "set-back"))
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")] * 5)
        for group in (forgotten, set_back):
            copying.java("group", self.source.bootstrap[0], topic, group, 5)
        self.start(topic, "--groups", forgotten, "--groups", set_back)

        def groups(*options):
            return self.destination.tool("ConsumerGroupCommand", "--bootstrap-server", self.destination.bootstrap[0], *options)

        wait_until(lambda: {forgotten, set_back} <= set(groups("--list").split()), TIMEOUT, "the groups")
        groups("--reset-offsets", "--to-offset", 2, "--topic", topic, "--execute", "--group", set_back)
        groups("--delete", "--group", forgotten)
        wait_until(lambda: forgotten in groups("--list").split(), TIMEOUT, "the group again")
        (row,) = [line.split() for line in groups("--describe", "--group", set_back).splitlines() if topic in line]
        self.assertEqual(row[3], "2")

    def start(self, *arguments):
        options = (*self.group(), *arguments, "--session-timeout", "6s")
        mirror = copying.Mirror(self.source, self.destination, *options)
        self.addCleanup(mirror.kill)
        return mirror

    def wait_copied(self, topic):
        wait_until(
            lambda: self.destination.metadata(topic)["error_code"] == 0
            and self.destination.end_offset(topic, 0) == self.source.end_offset(topic, 0),
            TIMEOUT,
            topic,
        )

    def test_somebody_who_writes_to_the_copy_is_named_and_stops_that_partition_alone(self):
        watched, other = (f"{name}-{self.versions[0]}" for name in ("watched", "other"))
        for topic in (watched, other):
            self.source.create_topic(topic)
            produce(self.source, topic, [(b"k", b"v")])
        mirror = self.start(watched, other)
        self.wait_copied(watched)
        self.wait_copied(other)
        stranger = {"producer_id": 77, "producer_epoch": 0, "base_sequence": 0}
        produce(self.destination, watched, [(b"k", b"not the source's")], **stranger)
        for topic in (watched, other):
            produce(self.source, topic, [(b"k", b"later")])
        self.wait_copied(other)
        wait_until(lambda: f"stopped {watched}-0: " in mirror.log(), TIMEOUT, "the stop")
        self.assertIn("another producer", mirror.log())
        self.assertIn("producer id 77", mirror.log())

    @long_only
    def test_a_source_topic_that_was_made_anew_is_not_mixed_with_the_old_one(self):
        """Nor where the mirror, because of its rate, asks for nothing while that happens."""
        topic = f"renewed-{self.versions[0]}"
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", bytes(250_000))] * 3)
        mirror = self.start(topic, "--rate", "64KiB")
        self.wait_copied(topic)
        self.source.delete_topic(topic)
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"new")] * 9)
        wait_until(lambda: f"{log_events.PARTITION_STOPPED}{topic}-0: " in mirror.log(), TIMEOUT, "the stop")
        self.assertIn("[diverged]", copying.run("status", self.source, self.destination, topic)[1])
        self.assertEqual(self.destination.end_offset(topic, 0), 3)
        self.destination.delete_topic(topic)
        self.wait_copied(topic)
        self.assert_same(topic)

    def tombstone_retention(self, topic):
        """At the destination."""
        resource = {"resource_type": 2, "resource_name": topic, "configuration_keys": ["delete.retention.ms"]}
        with self.destination.connect() as connection:
            (result,) = connection.call("DescribeConfigs", 1, {"resources": [resource]})["results"]
        return result["configs"][0]["value"]

    @long_only
    def test_a_copy_that_is_deleted_is_made_again_though_nothing_new_comes(self):
        topic = f"deleted-{self.versions[0]}"
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")] * 5)
        self.start(topic)
        self.wait_copied(topic)
        self.destination.delete_topic(topic)
        self.wait_copied(topic)
        self.assert_same(topic)

    @staticmethod
    def topics(cluster):
        return cluster.tool("TopicCommand", "--bootstrap-server", cluster.bootstrap[0], "--list").split()

    def test_a_source_that_ends_before_its_copy_stops_the_partition(self):
        topic = f"shorter-{self.versions[0]}"
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")] * 10)
        self.mirror(topic)
        self.source.delete_topic(topic)
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")] * 3)
        mirror = self.start(topic)  # which knows nothing of the first one
        wait_until(lambda: f"{log_events.PARTITION_STOPPED}{topic}-0: " in mirror.log(), TIMEOUT, "the stop")
        self.assertIn("recreated", mirror.log())
        self.assertEqual(self.destination.end_offset(topic, 0), 10)

    @long_only
    def test_a_batch_that_the_destination_does_not_take_is_named_and_copied_when_it_may_be(self):
        topic = f"heavy-{self.versions[0]}"
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")])
        mirror = self.start(topic)
        self.wait_copied(topic)
        limit = ("--alter", "--entity-type", "topics", "--entity-name", topic, "--add-config", "max.message.bytes=1000")
        self.destination.tool("ConfigCommand", "--bootstrap-server", self.destination.bootstrap[0], *limit)
        produce(self.source, topic, [(b"k", bytes(100_000))])
        wait_until(lambda: log_events.TOO_LARGE in mirror.log(), TIMEOUT, "a line about it")
        self.wait_copied(topic)  # the mirror keeps the source's limit there

    def test_records_that_expired_before_they_were_copied_are_counted(self):
        topic = f"expiring-{self.versions[0]}"
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")] * 10)
        self.mirror(topic)
        produce(self.source, topic, [(b"k", b"lost")] * 20)
        self.assertEqual(self.source.delete_records(topic, 25), 0)
        self.assertIn("offsets=15", self.mirror(topic))
        code, out = copying.run("verify", self.source, self.destination, topic)
        self.assertEqual(code, 0, out)
        self.assertIn("offsets 25 to 30, 5 records the same", out)

    def test_a_copy_that_ends_with_a_record_without_key_and_value_is_kept(self):
        """Such records bring the mirror to an offset, too, and are deleted then."""
        topic = f"empty-record-{self.versions[0]}"
        self.source.create_topic(topic)
        for records in ([(b"k", b"v")] * 5, [(None, None)]):
            produce(self.source, topic, records)
            self.mirror(topic)
        produce(self.source, topic, [(b"k", b"lost")] * 5)
        self.assertEqual(self.source.delete_records(topic, 8), 0)
        self.assertIn("offsets=2", self.mirror(topic, "--follow-log-start", "off"))
        self.assertEqual(self.destination.start_offset(topic, 0), 0)

    def test_what_would_be_done_is_told_and_not_done(self):
        topic = f"planned-{self.versions[0]}"
        self.source.create_topic(topic)
        copying.write_all_kinds(self.source, topic, 21)
        code, out = copying.run("mirror", self.source, self.destination, topic, "--dry-run", "--format", "json")
        self.assertEqual(code, 0, out)
        (told,) = json.loads(out)
        seen = int(copying.read(self.source, "read_committed", topic)[0].split()[1])
        self.assertEqual((told["action"], told["offsets"]), ("make", self.source.end_offset(topic, 0)))
        self.assertEqual(told["markers"], told["offsets"] - seen)
        self.assertNotEqual(self.destination.metadata(topic)["error_code"], 0)

    def test_what_can_never_be_copied_ends_at_once(self):
        code, out = copying.run("mirror", self.source, self.destination, "no-such-topic", "--once")
        self.assertEqual(code, 1, out)
        self.assertIn("no topic to copy that matches no-such-topic", out)
        code, out = copying.run("mirror", self.source, self.source, "any")
        self.assertEqual(code, 1, out)
        self.assertIn("the same cluster", out)
        topic = f"itself-{self.versions[0]}"
        self.source.create_topic(topic)
        code, out = copying.run("verify", self.source, self.source, topic)
        self.assertEqual(code, 2, out)
        for command in (["mirror", "--once"], ["verify"]):
            code, out = copying.run(command[0], self.source, self.destination, topic, "mistyped", *command[1:])
            self.assertEqual(code, 1, out)
            self.assertRegex(out, "no topic .*mistyped")
        code, out = copying.run("mirror", self.source, self.destination, "--once", "--prefix", "__", topic)
        self.assertEqual(code, 1, out)  # its copy would be one of the destination's internal topics
        self.assertIn(f"no topic to copy that matches {topic}", out)
        for name in ("o.x", "o_x"):  # which Kafka does not tell apart
            (self.source if name == "o.x" else self.destination).create_topic(f"{name}-{self.versions[0]}")
        code, out = copying.run("mirror", self.source, self.destination, "--once", f"o.x-{self.versions[0]}")
        self.assertEqual(code, 1, out)
        self.assertIn("collides", out)
        code, out = copying.run("verify", self.source, self.destination, "__consumer_offsets")  # which is not copied
        self.assertEqual(code, 1, out)

    def test_an_emptied_topic_is_not_taken_for_a_copy(self):
        topic = f"emptied-{self.versions[0]}"
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")] * 10)
        self.destination.create_topic(topic)
        produce(self.destination, topic, [(b"k", b"v")] * 5)
        self.assertEqual(self.destination.delete_records(topic, 5), 0)
        mirror = self.start(topic)
        wait_until(lambda: "is empty and ends at offset 5" in mirror.log(), TIMEOUT, "a line about it")
        self.assertEqual(self.destination.end_offset(topic, 0), 5)

    @long_only
    def test_what_comes_later_follows_with_new_topics_partitions_and_configurations(self):
        first, second = (f"{name}-{self.versions[0]}" for name in ("grows", "grows-too"))
        self.source.create_topic(first)
        produce(self.source, first, [(b"k", b"1")])
        mirror = self.start(f"grows.*{self.versions[0]}")

        def is_copied(topic, partition):
            there = self.destination.metadata(topic)
            if there["error_code"] or len(there["partitions"]) <= partition:
                return False
            return self.destination.end_offset(topic, partition) == self.source.end_offset(topic, partition)

        wait_until(lambda: is_copied(first, 0), TIMEOUT, "the first topic")
        address = self.source.bootstrap[0]
        self.source.tool("TopicCommand", "--bootstrap-server", address, "--alter", "--topic", first, "--partitions", 2)
        self.source.create_topic(second)
        produce(self.source, second, [(b"k", b"2")])
        produce(self.source, first, [(b"k", b"3")], partition=1)
        wait_until(lambda: is_copied(first, 1) and is_copied(second, 0), TIMEOUT, "partition and topic")

        group = self.group()[1]

        def lag():
            options = ("--bootstrap-server", address, "--describe", "--group", group)
            rows = [line.split() for line in self.source.tool("ConsumerGroupCommand", *options).splitlines()]
            return {(row[1], row[2]): row[5] for row in rows if row[:1] == [group]}.get((first, "1"))

        wait_until(lambda: lag() == "0", TIMEOUT, "the position to be committed")
        self.assertEqual(mirror.terminate(), 0, mirror.log_tail())
        self.assert_same(first, second)


class AnyVersion:
    """The brokers' versions make no difference to these, so one pair covers them."""

    @long_only
    def test_a_topic_of_somebody_else_is_refused_and_the_others_go_on(self):
        taken, free = (f"{name}-{self.versions[0]}" for name in ("taken", "free"))
        for topic in (taken, free):
            self.source.create_topic(topic)
            produce(self.source, topic, [(b"k", b"the source's")] * 3)
        self.destination.create_topic(taken)
        produce(self.destination, taken, [(b"k", b"another")] * 2)
        self.assertIn(f"{taken}-0", self.mirror(taken, free, exit_code=1))
        self.assertEqual(self.destination.end_offset(taken, 0), 2)
        self.assert_same(free)

    @long_only
    def test_a_new_topic_is_copied_after_others_were_recreated_and_deleted(self):
        """A recreated topic must leave no freed entry in librdkafka's metadata cache."""
        prefix = f"churn-{self.versions[0]}"
        topics = [f"{prefix}-{number}" for number in range(6)]

        def create(topic, count):
            self.source.create_topic(topic)
            produce(self.source, topic, [(b"k", b"v")] * count)

        for topic in topics:
            create(topic, 1)
        mirror = self.start(f"{prefix}-.*")
        for topic in topics:
            self.wait_copied(topic)
        for topic in topics:
            self.source.delete_topic(topic)
            create(topic, 2)
        for topic in topics:
            wait_until(lambda: f"{log_events.PARTITION_STOPPED}{topic}-0: " in mirror.log(), TIMEOUT, "the stop")
            self.destination.delete_topic(topic)
        for topic in topics:
            self.wait_copied(topic)
        self.source.delete_topic(topics.pop())
        topics.append(f"{prefix}-new")
        create(topics[-1], 3)
        self.wait_copied(topics[-1])
        self.assert_same(*topics)
        self.assertEqual(mirror.terminate(), 0, mirror.log())

    @long_only
    def test_a_copy_that_has_become_an_original_keeps_its_configuration(self):
        """The source's could delete what nobody else has."""
        original, copy = (f"{name}-{self.versions[0]}" for name in ("became-original", "still-a-copy"))
        for topic in (original, copy):
            self.source.create_topic(topic, 2)
            for partition in range(2):
                produce(self.source, topic, [(b"k", b"v")], partition)
        self.mirror(original, copy)
        produce(self.destination, original, [(b"k", b"after the failover")] * 5, 1)
        hour = "3600000"
        address = self.source.bootstrap[0]
        for topic in (original, copy):
            produce(self.source, topic, [(b"k", b"for a while")] * 50, 1)  # so that its offsets are no reason for doubt
            change = ("--alter", "--entity-type", "topics", "--entity-name", topic, "--add-config", f"delete.retention.ms={hour}")
            self.source.tool("ConfigCommand", "--bootstrap-server", address, *change)
            self.source.tool("TopicCommand", "--bootstrap-server", address, "--alter", "--topic", topic, "--partitions", 3)
        mirrors = [self.start(original, copy) for _ in range(2)]  # of which one has the partition without foreign records
        wait_until(lambda: self.tombstone_retention(copy) == hour, TIMEOUT, "the configuration of the copy")
        wait_until(lambda: self.destination.end_offset(copy, 1) == 51, TIMEOUT, "the records of the copy")
        told = f"topic {original}: its partitions and configuration at the destination stay as they are"
        wait_until(lambda: any(told in mirror.log() for mirror in mirrors), TIMEOUT, "the judgement")
        self.assertNotEqual(self.tombstone_retention(original), hour)
        self.assertEqual([len(self.destination.leaders(topic)) for topic in (original, copy)], [2, 3])
        for mirror in mirrors:
            mirror.terminate()
        code, out = copying.run("mirror", self.source, self.destination, *self.group(), "--once", original)
        self.assertEqual(code, 1, out)

    def test_mirrors_in_both_directions_do_not_copy_each_others_copies(self):
        here, there = (f"{name}-both-{self.versions[0]}" for name in ("here", "there"))
        self.source.create_topic(here)
        self.destination.create_topic(there)
        forth, back = (self.source, self.destination, "--prefix", "a."), (self.destination, self.source, "--prefix", "b.")
        for way, topic in ((forth, here), (back, there), (forth, f".*-both-{self.versions[0]}"), (back, f".*-both-{self.versions[0]}")):
            code, out = copying.run("mirror", *way, "--once", topic)
            self.assertEqual(code, 0, out)
        self.assertIn(f"topic a.{here}: left out", out)
        own = f"-both-{self.versions[0]}"  # the pair of the opposite direction uses the same clusters
        self.assertEqual([name for name in self.topics(self.source) if own in name], [f"b.{there}", here])
        self.assertEqual([name for name in self.topics(self.destination) if own in name], [f"a.{here}", there])

    def test_a_copy_that_is_interrupted_is_no_success_and_ends_at_once_however_slowly_it_may_read(self):
        topic = f"slow-{self.versions[0]}"
        self.source.create_topic(topic, 6)
        for partition in range(6):
            for _ in range(2):  # of which one is read at a time
                produce(self.source, topic, [(b"k", bytes(1_000_000))], partition)
        mirror = self.start(topic, "--once", "--rate", "64KiB")
        has_begun = lambda: self.destination.leaders(topic) and self.destination.end_offset(topic, 0) == 1  # noqa: E731
        wait_until(has_begun, TIMEOUT, "the first records")
        self.assertEqual(mirror.terminate(), 1)
        self.assertIn("ended before all was copied", mirror.log())

    def test_records_that_the_destination_alone_has_are_a_difference(self):
        topic = f"longer-{self.versions[0]}"
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")] * 3)
        self.mirror(topic)
        produce(self.destination, topic, [(b"k", b"not the source's")] * 2)
        code, out = copying.run("verify", self.source, self.destination, topic)
        self.assertEqual(code, 3, out)
        self.assertIn(f"{topic}-0 offset 3: offsets up to 4 exist only at the destination", out)

    def test_the_service_copies_and_tells_how_it_is(self):
        topic, port = f"served-{self.versions[0]}", ports.free_ports(2)
        self.source.create_topic(topic)
        produce(self.source, topic, [(b"k", b"v")] * 5)
        mirror = {
            "name": "other",
            "source": {"bootstrap_servers": self.source.bootstrap},
            "topics": [f"served-{self.versions[0]}"],
            "topic_prefix": "copy.",
        }

        def start(port):  # an instance
            extra = {"mirrors": [mirror], "admin": {"listen": f"127.0.0.1:{port}"}}
            return Mirrorpid([], self.destination.bootstrap, extra=extra)

        def ask(path, port=port):
            with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=TIMEOUT) as response:
                return response.read().decode()

        def status(port=port):
            return json.loads(ask("/api/v1/status", port))["mirrors"][0]

        with start(port) as service:
            wait_until(lambda: " serving " in service.log(), TIMEOUT, "the service")
            wait_until(lambda: status()["records"] == 5, TIMEOUT, "5 records")
            self.assertIn('mirrorpid_mirror_records_total{mirror="other"} 5', ask("/metrics"))
            self.assertIn('mirrorpid_mirror_partitions{mirror="other",state="copying"} 1', ask("/metrics"))
            self.assertEqual(ask("/readyz"), "ok\n")
            health = [program(), "health", "--config", service.directory / "mirrorpid.yaml"]
            self.assertEqual(subprocess.check_output(health, text=True), f"admin 127.0.0.1:{port}: ok\n")
            with start(port + 1) as spare:  # for which there is no partition
                wait_until(lambda: " serving " in spare.log(), TIMEOUT, "another instance")
                wait_until(lambda: not status(port + 1)["idle"], TIMEOUT, "its group's answer")
                self.assertEqual([status(port)["problem"], status(port + 1)["problem"]], ["", ""])
        self.assertEqual(self.destination.end_offset(f"copy.{topic}", 0), 5)

    def test_the_service_takes_another_topic_while_it_copies_the_first(self):
        first, second = (f"{name}-{self.versions[0]}" for name in ("first", "second"))
        for topic in (first, second):
            self.source.create_topic(topic, 1)
            produce(self.source, topic, [(b"k", b"v")] * 5)
        mirror = {"name": "more", "source": {"bootstrap_servers": self.source.bootstrap}, "topics": [first]}
        mirror["topic_prefix"] = "more."

        def wait_for(topic, count):
            copy = f"more.{topic}"
            has_all = lambda: self.destination.leaders(copy) and self.destination.end_offset(copy, 0) == count  # noqa: E731
            wait_until(has_all, TIMEOUT, f"{count} records of {topic}")

        with Mirrorpid([], self.destination.bootstrap, extra={"mirrors": [mirror]}) as service:
            wait_until(lambda: " serving " in service.log(), TIMEOUT, "the service")
            wait_for(first, 5)
            mirror["topics"] = [first, second]
            service.replace_config()
            produce(self.source, first, [(b"k", b"w")] * 5)
            wait_for(second, 5)
            wait_for(first, 10)


for _source, _destination in PAIRS:
    _name = f"From{_source.replace('.', '')}To{_destination.replace('.', '')}"
    _mixins = (Copying, AnyVersion) if (_source, _destination) == PAIRS[0] else (Copying,)
    _members = {"versions": (_source, _destination), "__module__": __name__}
    globals()[_name] = type(_name, (*_mixins, unittest.TestCase), _members)

if __name__ == "__main__":
    unittest.main()
