"""The order rule on three brokers: no batch with a negative producer ID overtakes one that has failed.

Relays stand between the proxy and the brokers, so that a test can end an error's cause after exactly one request."""

import collections
import itertools
import json
import pathlib
import re
import struct
import subprocess
import time
import unittest

from tests.end_to_end import admin, client_programs, collisions, jvm, kafka, programs
from tests.end_to_end.frame_relay import FrameRelay
from tests.end_to_end.relays import RelayedCluster
from tests.support import kafka_batch, kafka_wire, ports, prometheus
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import wait_until

UNKNOWN_TOPIC, NOT_LEADER, TIMED_OUT, TOO_LARGE, NOT_ENOUGH_REPLICAS, INVALID_RECORD = 3, 6, 7, 10, 19, 87
RECORD_COUNT_AT = 57  # in a batch
IN_FLIGHT = 5
TIMEOUT = 120  # seconds
MARK = 1 << 62


class BrokerRelay(FrameRelay):
    """`script` sees the Produce requests that are not the proxy's own."""

    is_sequential = True
    script = None

    def on_request(self, request):
        return self.script.on_request(request) if self.is_scripted(request) else request.payload

    def on_response(self, request, response):
        return self.script.on_response(request, response) if self.is_scripted(request) else response

    def is_scripted(self, request):
        return self.script and request.api == "Produce" and request.client_id != "mirrorpid"


class Hub(RelayedCluster):
    relay_type = BrokerRelay


HUB = Hub("4.4.0", nodes=3)


def setUpModule():
    programs.check_built()
    kafka.start_all([HUB])
    unittest.addModuleCleanup(HUB.close)


def result_of(response):
    return response["responses"][0]["partition_responses"][0]


class CureAfterFirstError:
    def __init__(self, cure):
        self.cure = cure

    def on_request(self, request):
        return request.payload

    def on_response(self, request, response):
        cure, self.cure = self.cure, None
        if cure:
            cure()
        return response


class Failing:
    """Lets the broker refuse some requests for their base offset, and reports that as another error. Its delay keeps
    several requests in flight."""

    def __init__(self):
        self.failing = None, None

    def error_for(self, records):
        """Returns the error for a batch that the proxy has admitted or refused, or None."""
        raise NotImplementedError

    def note_response(self, error):
        pass

    def on_request(self, request):
        time.sleep(0.04)
        records = request.body["topic_data"][0]["partition_data"][0]["records"]
        if not (error := self.error_for(records)):
            return request.payload
        self.failing = request, error
        return request.payload.replace(records, struct.pack(">q", 1) + records[8:])

    def on_response(self, request, response):
        _, body = kafka_wire.parse_response("Produce", request.version, response)
        failing, error = self.failing
        if request is failing and result_of(body)["error_code"] == INVALID_RECORD:
            result_of(body).update(error_code=error, record_errors=[], error_message=None)
        self.note_response(result_of(body)["error_code"])
        return kafka_wire.response_frame("Produce", request.version, request.correlation_id, body)[4:]


class FailSome(Failing):
    """Every sixth admitted batch with a number of records in the range gets the next of the errors."""

    def __init__(self, errors=(NOT_ENOUGH_REPLICAS, UNKNOWN_TOPIC, NOT_LEADER), records_min=1, records_max=1000):
        super().__init__()
        self.numbers = itertools.count(1)
        self.errors = itertools.cycle(errors)
        self.counts = range(records_min, records_max + 1)
        self.failures = 0

    def error_for(self, records):
        (count,) = struct.unpack_from(">i", records, RECORD_COUNT_AT)
        if records[:8] != bytes(8) or count not in self.counts or next(self.numbers) % 6:
            return None
        return next(self.errors)

    def note_response(self, error):
        self.failures += error not in (0, INVALID_RECORD)

    def is_done(self):
        return self.failures >= 3


class Outages(Failing):
    """Every batch gets one error for a second. Each outage begins after ten successes."""

    def __init__(self):
        super().__init__()
        self.errors = [NOT_LEADER, TIMED_OUT, NOT_ENOUGH_REPLICAS]
        self.error, self.ends_at, self.successes = None, 0, 0
        self.recoveries = {}  # by error: the seconds from the outage's end to the next success
        self.refusals = collections.Counter()  # by error: the proxy's own, after the outage's end

    def error_for(self, records):
        if self.successes >= 10 and self.errors:
            self.error, self.ends_at, self.successes = self.errors.pop(0), time.monotonic() + 1, 0
        return self.error if time.monotonic() < self.ends_at else None

    def note_response(self, error):
        self.successes += error == 0
        self.refusals[self.error] += error == INVALID_RECORD
        if error == 0 and self.error:
            self.recoveries.setdefault(self.error, round(time.monotonic() - self.ends_at, 2))

    def is_done(self):
        return not self.errors and self.successes >= 10


class Unmarking(FrameRelay):
    """Gives a client the broker's own producer ID, as if DNS had moved it to the listener after it had got that."""

    def on_response(self, request, response):
        if request.api != "InitProducerId":
            return response
        _, body = kafka_wire.parse_response(request.api, request.version, response)
        if body["producer_id"] > 0:
            body["producer_id"] &= ~MARK
        return kafka_wire.response_frame(request.api, request.version, request.correlation_id, body)[4:]


class OrderCase(unittest.TestCase):
    def setUp(self):
        self.topic = self.id().rpartition(".test_")[2][:80]
        self.admin = ports.free_ports()

    def serve(self, *sources, state="off"):
        extra = {"admin": {"listen": f"127.0.0.1:{self.admin}"}, "state": state}
        extra["destination"] = {"bootstrap_servers": HUB.relayed.bootstrap, "cluster_id": HUB.cluster_id}
        self.proxy = self.enterContext(Mirrorpid(sources, [], extra))

    def deferred(self):
        return prometheus.scrape(self.admin)["mirrorpid_batches_deferred_total"]

    def follow(self, script):
        BrokerRelay.script = script
        self.addCleanup(setattr, BrokerRelay, "script", None)

    def create_topic(self, leader=1, min_in_sync=2):
        configs = {"min.insync.replicas": min_in_sync, "compression.type": "uncompressed"}
        HUB.create_topic(self.topic, 1, configs, [leader], replication_factor=3)

    def stored(self):
        """The batches at the leader, and the numbers of their records."""
        batches = HUB.raw_batches(self.topic, 0, HUB.leaders(self.topic)[0])
        values = [record.value for batch in batches for record in batch.read_records()]
        return batches, [int(re.search(rb"record-(\d+);", value)[1]) for value in values]


def numbered(number, producer_id=7):
    """As a source's log has it."""
    producer = {"producer_id": producer_id, "producer_epoch": 0, "base_sequence": number} if producer_id >= 0 else {}
    return kafka_batch.build([(None, b"record-%d;" % number)], base_offset=100 + number, **producer)


class CopyingTool(OrderCase):
    """The brokers themselves give these errors."""

    def connect(self, source="eu", node=1):
        return self.enterContext(kafka_wire.Connection(*self.proxy.node_address(source, node)))

    def send(self, connection, batch):
        data = [{"name": self.topic, "partition_data": [{"index": 0, "records": batch}]}]
        connection.send("Produce", 9, {"acks": -1, "timeout_ms": 30_000, "topic_data": data})

    def copy(self, connection, batches):
        """Keeps five requests in flight, and sends a failed batch again before any new one. Returns the errors."""
        waiting, in_flight, errors = collections.deque(batches), collections.deque(), []
        deadline = time.monotonic() + TIMEOUT
        while waiting or in_flight:
            self.assertLess(time.monotonic(), deadline, errors[-20:])
            while waiting and len(in_flight) < IN_FLIGHT:
                in_flight.append(waiting.popleft())
                self.send(connection, in_flight[-1])
            batch = in_flight.popleft()
            if error := result_of(connection.receive())["error_code"]:
                errors.append(error)
                waiting.appendleft(batch)
        return errors

    def move_leader(self):
        admin.reassign(HUB, self.topic, {0: [1, 2, 3]})
        wait_until(lambda: admin.elect_preferred(HUB, self.topic) == 1, TIMEOUT, "the election")
        wait_until(lambda: HUB.end_offset(self.topic, 0, 1) is not None, TIMEOUT, "the new leader")

    def assert_in_order_after(self, error, cure, producer_id=7):
        self.serve(Source("eu", kafka.random_cluster_id()))
        self.follow(CureAfterFirstError(cure))
        errors = self.copy(self.connect(), [numbered(number, producer_id) for number in range(20)])
        self.assertEqual(list(range(20)), self.stored()[1])
        self.assertEqual([error] + [NOT_ENOUGH_REPLICAS] * (IN_FLIGHT - 1), errors)
        self.assertEqual(IN_FLIGHT - 1, self.deferred())

    def test_after_an_unknown_topic(self):
        self.assert_in_order_after(UNKNOWN_TOPIC, self.create_topic)

    def test_after_an_unknown_topic_with_batches_that_have_no_producer_id(self):
        self.assert_in_order_after(UNKNOWN_TOPIC, self.create_topic, producer_id=-1)

    def test_after_a_broker_was_not_the_leader_yet(self):
        self.create_topic(leader=2)
        self.assert_in_order_after(NOT_LEADER, self.move_leader)

    def test_after_a_failed_batch_has_gone_to_another_broker_and_the_leader_has_come_back(self):
        self.create_topic(leader=2)
        self.serve(Source("eu", kafka.random_cluster_id()))
        kept = self.connect()
        self.send(kept, numbered(0))
        self.assertEqual(NOT_LEADER, result_of(kept.receive())["error_code"])
        self.assertEqual([], self.copy(self.connect(node=2), [numbered(0)]))
        self.move_leader()
        self.copy(kept, map(numbered, range(1, 20)))
        self.assertEqual(list(range(20)), self.stored()[1])

    def test_after_too_few_replicas(self):
        def in_sync():
            return len(HUB.metadata(self.topic, 1)["partitions"][0]["isr_nodes"])

        def start_replica():
            HUB.start(3)
            wait_until(lambda: in_sync() == 3, TIMEOUT, "the replica to catch up")

        self.create_topic(min_in_sync=3)
        HUB.stop(3)
        self.addCleanup(lambda: HUB.is_running(3) or HUB.start(3))
        wait_until(lambda: in_sync() == 2, TIMEOUT, "the replica to drop out")
        self.assert_in_order_after(NOT_ENOUGH_REPLICAS, start_replica)

    def test_while_one_of_two_producers_waits_for_its_salt(self):
        self.create_topic()
        self.serve(*collisions.sources(collisions.FIRST, collisions.SECOND), state={"topic": "salts", "partitions": 3})
        connection = self.connect(collisions.SECOND)
        self.copy(connection, [numbered(0)])
        errors = self.copy(connection, [numbered(number, 7 + number % 2) for number in range(1, 20)])
        batches, numbers = self.stored()
        self.assertEqual(list(range(20)), numbers)
        self.assertEqual({NOT_ENOUGH_REPLICAS}, set(errors))
        self.assertEqual(2, len({batch.producer_id for batch in batches}))


class ReroutedProducers(OrderCase):
    """Idempotent producers whose IDs the proxy maps, so that no broker checks their sequences."""

    def assert_exact(self, client, script, gives_up=False):
        """`client` returns a producer's command, and how to stop it if closing its standard input does not."""
        first = ports.free_ports(4)
        relays = [Unmarking(("127.0.0.1", first + index)) for index in range(4)]
        for relay in relays:
            self.addCleanup(relay.close)
        nodes = {n: {"advertise": f"127.0.0.1:{relays[n].port}", "listen_port": first + n} for n in HUB.nodes}
        self.serve(Source("eu", kafka.random_cluster_id(), listen_port=first, extra={"nodes": {"map": nodes}}))
        self.create_topic()
        self.follow(script)
        command, stop = client(("127.0.0.1", relays[0].port))
        producer = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.addCleanup(producer.kill)
        wait_until(script.is_done, TIMEOUT, "each of the errors")
        if isinstance(script, FailSome):
            wait_until(self.deferred, TIMEOUT, "a batch behind a failed one")
        if stop:
            stop(producer)
        output, _ = producer.communicate(timeout=TIMEOUT)
        self.assertEqual(0, producer.returncode)
        result = json.loads(output.splitlines()[-1])
        failed = result.get("failed", [])
        self.assertEqual(gives_up, bool(failed))
        batches, numbers = self.stored()
        self.assertEqual([one for one in range(result["acknowledged"] + len(failed)) if one not in failed], numbers)
        self.assertLess(max(batch.producer_id for batch in batches), -1)
        self.assertEqual(0, prometheus.scrape(self.admin)["mirrorpid_client_faults_total"], self.proxy.log())
        return failed

    def assert_exact_after_outages(self, client, gives_up=False):
        failed = self.assert_exact(client, outages := Outages(), gives_up)
        print(f"{client.__name__}: {len(failed)} failed sends; seconds to recover, by error: {outages.recoveries}")
        print(f"{client.__name__}: the proxy's refusals after each outage: {dict(+outages.refusals)}")
        return failed

    def java(self, to):
        classes = jvm.compile_class(HUB.version, pathlib.Path(__file__).with_name("Numbers.java"))
        return [*jvm.command(HUB.version, classes=classes), "Numbers", programs.endpoint(to), self.topic], None

    def librdkafka(self, to):
        command = programs.load_command(to, self.topic, "none", 50 * TIMEOUT, 1, 1, per_second=50)
        return command, subprocess.Popen.terminate

    def franz_go(self, to):
        return [*client_programs.go_program("numbers"), programs.endpoint(to), self.topic], None

    def sarama(self, to, mode="sync"):
        return [*client_programs.go_program("saramanumbers"), programs.endpoint(to), self.topic, mode], None

    def asynchronous_sarama(self, to):
        return self.sarama(to, "async")

    def test_java(self):
        self.assert_exact(self.java, FailSome())

    def test_librdkafka(self):
        self.assert_exact(self.librdkafka, FailSome())

    def test_franz_go(self):
        self.assert_exact(self.franz_go, FailSome())

    def test_java_splits_batches_that_are_too_large(self):
        self.assert_exact(self.java, FailSome([TOO_LARGE], records_min=2))

    def test_java_gives_up_records_that_are_too_large(self):
        self.assert_exact(self.java, FailSome([TOO_LARGE], records_max=1), gives_up=True)

    def test_java_after_outages(self):
        self.assert_exact_after_outages(self.java)

    def test_librdkafka_after_outages(self):
        self.assert_exact_after_outages(self.librdkafka)

    def test_franz_go_after_outages(self):
        self.assert_exact_after_outages(self.franz_go)

    def test_sarama_gives_batches_up_in_outages_and_then_goes_on(self):
        failed = self.assert_exact_after_outages(self.sarama, gives_up=True)
        # A send fails after three backoffs of 100 ms. So a second of errors and three of refusals fail at most 14.
        self.assertLessEqual(len(failed), 3 * 14)

    def test_asynchronous_sarama_goes_on_with_its_connection(self):
        """It sends a batch only once if its records have used up their retries while they waited."""
        self.assert_exact_after_outages(self.asynchronous_sarama, gives_up=True)
