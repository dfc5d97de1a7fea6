"""The proxy and a merge on brokers that lack one of Apache Kafka's habits, and on franz-go's kfake."""

import contextlib
import pathlib
import time
import unittest

from tests.end_to_end import admin, client_programs, copying, kafka, zookeeper_cluster
from tests.end_to_end.merge import broker_habits, merge_service, merging
from tests.end_to_end.merge.commands import PROBLEM, Merge
from tests.end_to_end.merge.merge_case import BIT_62, numbered, values, write
from tests.end_to_end.mirror.platforms import imitations
from tests.end_to_end.source_topics import records
from tests.end_to_end.topic_reader import read_batches
from tests.end_to_end.versions import long_only
from tests.support import kafka_batch, kafka_wire
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import Process, temporary_directory, wait_until

_NOT_ENOUGH_REPLICAS, _INVALID_RECORD = 19, 87
_PRODUCER = {"producer_id": 5, "producer_epoch": 0, "base_sequence": 0}


def send(proxy, source, node, topic, *batches):
    """Sends a batch for each of the first partitions in one request, and returns their error codes."""
    data = [{"index": index, "records": batch} for index, batch in enumerate(batches)]
    with kafka_wire.Connection(*proxy.node_address(source, node)) as connection:
        response = connection.call("Produce", 9, {"topic_data": [{"name": topic, "partition_data": data}]})
    return [
        code
        for _, code in sorted(
            (row["index"], row["error_code"]) for row in response["responses"][0]["partition_responses"]
        )
    ]


def send_until_stored(proxy, source, node, topic, batch):
    def is_stored():
        (code,) = send(proxy, source, node, topic, batch)
        if code not in (0, _NOT_ENOUGH_REPLICAS):
            raise AssertionError(f"error {code}")
        return code == 0

    wait_until(is_stored, merging.TIMEOUT, "the batch's salt")


class Habits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.plain, cls.other = kafka.Cluster("3.9.2"), broker_habits.HabitCluster("4.4.0")
        cls.addClassCleanup(cls.plain.close)
        cls.addClassCleanup(cls.other.close)
        kafka.start_all([cls.plain, cls.other])

    def test_empty_responses_of_a_compacted_source_lose_no_record(self):
        self.other.create_topic("remote", configs={"cleanup.policy": "compact"})
        merge = Merge(self.other.relayed, self.plain, "remote")
        texts = numbered("record", 1000)
        write(self.other, "remote", texts[:200])
        self.other.platform = broker_habits.Habit()
        merge.once()
        write(self.other, "remote", texts[200:])
        for run in (merge.once, merge.verify):
            self.other.platform = broker_habits.FailsRemoteReads(offset=200 if run == merge.once else 0, failures=6)
            run()
            self.assertEqual(self.other.platform.failures, 0)
        self.assertEqual(values(self.plain, "remote")[0], texts)
        self.assertEqual(merge.verdicts("records"), [(1000,)])

    def proxy(self, state="off"):
        source = Source("site", kafka.random_cluster_id(), extra={"transactions": "refuse"})
        return Mirrorpid([source], self.other.relayed.bootstrap, extra={"state": state})

    def test_a_refused_batch_is_not_stored_by_a_broker_that_ignores_base_offsets(self):
        self.other.create_topic("refused", 2)
        aborted = kafka_batch.build(records(5), attributes=kafka_batch.TRANSACTIONAL, **_PRODUCER)
        good = kafka_batch.build(records(1), **_PRODUCER)
        with self.proxy() as proxy:
            for habit in (broker_habits.Habit, broker_habits.IgnoresBaseOffsets):
                self.other.platform = habit()
                self.assertEqual(send(proxy, "site", 1, "refused", aborted, good), [_INVALID_RECORD, 0])
            self.assertEqual([self.other.end_offset("refused", partition) for partition in (0, 1)], [0, 2])
            self.assertNotIn("should have refused", proxy.log())

            self.other.platform = broker_habits.IgnoresChecksumsToo()
            self.assertEqual(send(proxy, "site", 1, "refused", aborted), [0])
            wait_until(lambda: "should have refused" in proxy.log(), merging.TIMEOUT, "the report")
            self.assertRegex(proxy.log(), "should have refused.* topic=refused partition=0")

    def test_a_batch_waits_for_its_salt_at_a_broker_that_ignores_base_offsets(self):
        self.other.platform = broker_habits.IgnoresBaseOffsets()
        self.other.create_topic("salted")
        with self.proxy(state={"topic": "salts", "partitions": 1}) as proxy:
            batch = kafka_batch.build(records(1), **_PRODUCER | {"producer_id": 1 << 40})
            self.assertEqual(send(proxy, "site", 1, "salted", batch), [_NOT_ENOUGH_REPLICAS])
            send_until_stored(proxy, "site", 1, "salted", batch)
        self.assertEqual(self.other.end_offset("salted", 0), 1)

    def test_a_destination_without_offset_for_leader_epoch_stops_only_a_first_start(self):
        self.plain.create_topic("epochs")
        write(self.plain, "epochs", numbered("first", 5))
        merge = Merge(self.plain, self.other.relayed, "epochs", "--group", "epochs")
        entry = merge_service.entry("site", self.plain, "epochs", group="epochs")
        service = merge_service.Service(self.other.relayed, [entry], "__mirror_state")
        service.extra["state"] = {}
        service.directory = temporary_directory("check-")
        service.replace_config()
        self.other.platform = broker_habits.WithoutEpochEnds()
        checked = service.check()
        self.assertEqual(checked.returncode, PROBLEM, checked.stderr)
        self.assertIn("[destination_unsupported]", checked.stderr)
        self.assertIn("code=destination_unsupported", merge.once(exit_code=1))

        self.other.platform = broker_habits.Habit()
        merge.once()
        write(self.plain, "epochs", numbered("second", 5))
        self.other.platform = broker_habits.WithoutEpochEnds()
        self.assertIn("code=destination_unsupported", merge.once())
        self.assertEqual(service.check().returncode, 0)
        self.assertEqual(values(self.other, "epochs"), values(self.plain, "epochs"))

    def test_commands_connect_to_a_broker_that_closes_at_the_query_for_a_listener(self):
        self.other.platform = broker_habits.ClosesAtUnknownVersions()
        self.plain.create_topic("closing")
        write(self.plain, "closing", numbered("record", 5), producer_id=BIT_62 | 5)
        merge = Merge(self.plain, self.other.relayed, "closing")
        merge.once()
        self.assertEqual(merge.verdicts("records"), [(5,)])
        self.assertLess(max(batch.producer_id for batch in read_batches(self.other, "closing")[0]), -1)

    def test_a_listener_whose_connections_are_cut_at_that_query_is_not_taken_for_a_broker(self):
        class CutsThreeTimes(broker_habits.ClosesAtUnknownVersions):
            cuts = 3

            def see(self, *request):
                try:
                    super().see(*request)
                except kafka_wire.Closed:
                    self.cuts -= 1
                    if self.cuts >= 0:
                        raise

        self.other.platform = broker_habits.Habit()
        self.plain.create_topic("cut")
        with (
            self.proxy() as proxy,
            contextlib.closing(broker_habits.Gateway(proxy.address("site"), CutsThreeTimes())) as gateway,
        ):
            output = Merge(self.plain, gateway, "cut").once(exit_code=1)
        self.assertIn("is the proxy's listener for cluster", output)


class Kfake(zookeeper_cluster.ZooKeeperCluster):
    """Three brokers of kfake, with the methods that read a cluster."""

    def __init__(self):
        super().__init__("kfake")
        program = client_programs.build_go(pathlib.Path(imitations.__file__).with_name("kfake")) / "kfake"
        self._process = Process([program], temporary_directory("kfake-") / "log")
        address = wait_until(
            lambda: self._process.log().endswith("\n") and self._process.log(), merging.TIMEOUT, "kfake"
        )
        self._ports = {1: int(address.rpartition(":")[2])}
        described = self.describe()
        self.cluster_id = described["cluster_id"]
        self._ports = {broker["node_id"]: broker["port"] for broker in described["brokers"]}
        self.nodes = sorted(self._ports)

    def is_running(self, node):
        return True

    def close(self):
        self._process.kill()

    def create_topic(self, name, partitions=1):
        topic = {"name": name, "num_partitions": partitions, "replication_factor": 1}
        admin.call(self, "CreateTopics", 5, {"topics": [topic]}, self.describe()["controller_id"])


@long_only
class OnKfake(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.kfake, cls.kafka = Kfake(), kafka.Cluster("4.4.0")
        cls.addClassCleanup(cls.kfake.close)
        cls.addClassCleanup(cls.kafka.close)
        kafka.start_all([cls.kafka])

    def merge_with_two_kills(self, source, destination, topic):
        source.create_topic(topic, 3)
        options = (topic, "--group", topic, "--session-timeout", "6s")
        now = [int(time.time() * 1000)] * 200  # kfake deletes old records
        write(source, topic, ["first"], timestamps=now)
        Merge(source, destination, *options).once()
        for turn in range(3):
            process = merging.start(*copying.command("merge", source, destination, *options)[1:])
            self.addCleanup(process.kill)
            for part in range(2):
                for partition in range(3):
                    texts = numbered(f"{turn} {part} {partition}", 200)
                    write(
                        source,
                        topic,
                        texts,
                        partition,
                        producer_id=partition + 1,
                        first_sequence=turn * 400 + part * 200,
                        timestamps=now,
                    )
                if part == 0 or turn == 2:
                    wait_until(
                        lambda: merging.committed_sum(source, topic, topic) == merging.end_sum(source, topic),
                        merging.TIMEOUT,
                        "the commits",
                    )
            if turn < 2:
                process.kill()  # the second part is stored, or on its way, and not committed yet
        self.assertEqual(process.terminate(), 0, process.log())
        self.assertEqual(values(destination, topic), values(source, topic))
        self.assertEqual(Merge(source, destination, *options[:3]).verdicts("records"), [(1201,), (1200,), (1200,)])

    def test_it_is_the_source_of_a_merge_that_is_killed_twice(self):
        self.merge_with_two_kills(self.kfake, self.kafka, "from-kfake")

    def test_it_is_the_destination_of_a_merge_that_is_killed_twice(self):
        self.merge_with_two_kills(self.kafka, self.kfake, "to-kfake")

    def test_it_is_the_destination_of_the_proxy(self):
        self.kfake.create_topic("proxied")
        node = self.kfake.leaders("proxied")[0]
        sources = [Source(name, kafka.random_cluster_id(), extra={"transactions": "refuse"}) for name in ("eu", "us")]
        with Mirrorpid(sources, self.kfake.bootstrap, extra={"state": {"topic": "salts", "partitions": 1}}) as proxy:
            for source in ("eu", "us"):
                for producer_id in (5, 1 << 40):  # the second needs a salt
                    batch = kafka_batch.build(records(1, source), **_PRODUCER | {"producer_id": producer_id})
                    send_until_stored(proxy, source, node, "proxied", batch)
            aborted = kafka_batch.build(records(5), attributes=kafka_batch.TRANSACTIONAL, **_PRODUCER)
            self.assertEqual(send(proxy, "eu", node, "proxied", aborted), [_INVALID_RECORD])
        ids = [batch.producer_id for batch in read_batches(self.kfake, "proxied")[0]]
        self.assertEqual((len(ids), len(set(ids))), (4, 4))
        self.assertLess(max(ids), -1)


if __name__ == "__main__":
    unittest.main()
