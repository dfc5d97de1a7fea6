"""`batches: rebuild` under load: bounded memory, fairness between clients, and shutdown."""

import concurrent.futures
import signal
import unittest

from tests.proxy.peers import (
    CLUSTER_ID,
    TIMEOUT,
    ScriptedBroker,
    SessionCase,
    batch,
    has_sanitizer,
    produce,
    proxy_for,
    records_of,
    wait_for_log,
)
from tests.support import kafka_batch, kafka_wire, ports, prometheus
from tests.support.kafka_batch import LOG_APPEND_TIME, varint
from tests.support.mirrorpid import Source
from tests.support.process import wait_until

MIB = 1 << 20
MEMORY_MAX = 128 * MIB
INVALID_RECORD = 87
RECORDS = 1024  # of 1 MiB, in an expanding batch
REBUILD_TIMEOUT = 300  # seconds


def record_head(index):
    """A record without a key, up to its value of 1 MiB - 1. With the header count, 1 MiB of zeros completes it."""
    fields = bytes(2) + varint(index) + varint(-1) + varint(MIB - 1)
    return varint(len(fields) + MIB) + fields


def expanding_batch(window_log):
    """About 50 KB of zstd (RFC 8878) that expand to 1 GiB. Its decoder keeps the last 2 ** `window_log` bytes."""
    raw, last, run = 0, 1, 2

    def block(flags, size, content):
        return (size << 3 | flags).to_bytes(3, "little") + content

    zeros = block(run, MIB // 8, b"\0") * 8
    blocks = b"".join(block(raw, len(head), head) + zeros for head in map(record_head, range(RECORDS)))
    frame = b"\x28\xb5\x2f\xfd\0" + bytes([(window_log - 10) << 3]) + blocks + block(last, 0, b"")
    header = kafka_batch.build([(None, None)] * RECORDS, attributes=LOG_APPEND_TIME | kafka_batch.CODECS.index("zstd"))
    return kafka_batch.with_payload(header, frame)


def respond(client, upstream):
    """Like a broker, refuses a partition without a batch. Returns the forwarded batches and the client's error code."""
    upstream.sock.settimeout(REBUILD_TIMEOUT)
    request = upstream.request()
    batches = kafka_batch.split(records_of(request))
    row = {"index": 0, "error_code": 0 if batches else INVALID_RECORD}
    upstream.answer(request, {"responses": [{"name": "orders", "partition_responses": [row]}]})
    return batches, client.response("Produce", 9)[1]["responses"][0]["partition_responses"][0]["error_code"]


class Rebuild(SessionCase):
    def start(self, **limits):
        self.background = self.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        self.broker, self.admin = self.enterContext(ScriptedBroker()), ports.free_ports()
        sources = [Source("eu", CLUSTER_ID)]
        extra = {"admin": {"listen": f"127.0.0.1:{self.admin}"}}
        limits = {"memory_max": f"{MEMORY_MAX // MIB}MiB", **limits}
        self.proxy = self.enterContext(proxy_for(self.broker, sources=sources, extra=extra, limits=limits))

    def held(self):
        return prometheus.scrape(self.admin)["mirrorpid_memory_held_bytes"]

    def assert_served(self, client, upstream, attributes=0):
        client.send("Produce", 9, produce(batch(attributes=attributes)))
        (forwarded,), error = respond(client, upstream)
        self.assertEqual((0, 0, b"value"), (error, forwarded.attributes, forwarded.read_records()[0].value))

    def begin_large_request(self):
        """Returns a session whose incomplete request is first in the queue for memory."""
        client, upstream = self.session()
        frame = kafka_wire.request_frame("Produce", 9, 2, produce(batch(attributes=LOG_APPEND_TIME) + bytes(9 * MIB)))
        client.send_bytes(frame[:1000])
        wait_until(lambda: self.held() >= len(frame), TIMEOUT, "the request's buffer")
        return client, upstream

    def test_100_batches_that_expand_to_1_gb_are_refused_within_the_memory_limit(self):
        self.start(frame_size_max="10MiB")
        other, *sessions = (self.session() for _ in range(101))
        request = produce(expanding_batch(window_log=27))
        before = self.proxy.rss()
        # It holds up the queue, so the other client is certain to be served while batches wait.
        blocker, _ = self.begin_large_request()
        for client, _ in sessions:
            client.send("Produce", 9, request)
        results = self.background.submit(lambda: [respond(*session) for session in sessions])
        self.assert_served(*other)
        self.assertFalse(results.done())
        blocker.reset()

        def is_done():
            self.assertLessEqual(self.held(), MEMORY_MAX)
            self.assert_served(*other)
            return results.done()

        wait_until(is_done, REBUILD_TIMEOUT, "all responses")
        self.assertEqual([([], INVALID_RECORD)] * 100, results.result())
        wait_for_log(self.proxy, "orders", "expands beyond limits.frame_size_max")
        self.assertEqual(100, prometheus.scrape(self.admin)["mirrorpid_batches_refused_total"])
        if not has_sanitizer():
            self.assertLess(self.proxy.peak() - before, MEMORY_MAX)
        self.assert_served(*sessions[0], LOG_APPEND_TIME)

    def test_an_incomplete_request_is_closed_once_others_wait_for_its_memory(self):
        self.start(frame_size_max="10MiB")
        stalled, stalled_upstream = self.begin_large_request()
        client, upstream = self.session()
        self.assert_served(client, upstream, LOG_APPEND_TIME)
        self.assertTrue(stalled.is_silent(0))
        client.send("Produce", 9, produce(expanding_batch(window_log=27)))
        self.assertEqual(([], INVALID_RECORD), respond(client, upstream))
        self.assertEqual((b"", b""), (stalled.read_to_end(), stalled_upstream.read_to_end()))
        wait_for_log(self.proxy, "connection closed", "memory")

    def assert_wait_is_reported(self, body):
        """Of a request behind an incomplete one. Returns its session, once that no longer has to wait."""

        def paused():
            return prometheus.scrape(self.admin).get("mirrorpid_paused_seconds_total", waits_for="memory")

        self.start(frame_size_max="10MiB")
        client, upstream = self.session()
        blocker, _ = self.begin_large_request()
        self.assertEqual(0, paused())
        self.background.submit(client.send, "Produce", 9, body)
        wait_for_log(self.proxy, " warning ", "a request waits for memory", "source=eu")
        wait_until(paused, TIMEOUT, "the wait to be counted")
        blocker.reset()
        return client, upstream

    def test_a_request_that_waits_for_memory_to_arrive_in_is_logged_and_counted(self):
        records = batch(payload=bytes(MIB // 8))
        partitions = [{"index": index, "records": records} for index in range(72)]
        body = {"topic_data": [{"name": "orders", "partition_data": partitions}]}
        batches, error = respond(*self.assert_wait_is_reported(body))
        self.assertEqual((1, 0), (len(batches), error))

    def test_a_request_that_waits_for_memory_to_be_rebuilt_in_is_logged_and_counted(self):
        session = self.assert_wait_is_reported(produce(expanding_batch(window_log=27)))
        self.assertEqual(([], INVALID_RECORD), respond(*session))

    def test_the_log_names_the_limit_of_memory_that_a_request_exceeds(self):
        self.start()
        client, _ = self.session()
        frame = kafka_wire.request_frame("Produce", 9, 2, produce(batch()))
        client.send_bytes((90 * MIB).to_bytes(4, "big") + frame[4:])
        self.assertEqual(b"", client.read_to_end())
        wait_for_log(self.proxy, "connection closed: a request exceeds a limit", "limits.memory_max")
        self.assertNotIn("cannot parse", self.proxy.log())

    def test_a_request_that_is_being_rebuilt_at_sigterm_is_delivered(self):
        self.start(frame_size_max="1100MiB", drain_timeout=f"{REBUILD_TIMEOUT}s")
        client, upstream = self.session()
        client.send("Produce", 9, produce(expanding_batch(window_log=20)))
        wait_until(lambda: self.held() > MIB or not upstream.is_silent(0), TIMEOUT, "the rebuild to begin")
        self.proxy.process.send_signal(signal.SIGTERM)
        (rebuilt,), error = respond(client, upstream)
        self.assertEqual((0, RECORDS, False), (error, rebuilt.count, rebuilt.has_append_time))
        self.assertEqual(rebuilt.computed_crc(), rebuilt.crc)
        client.close()
        upstream.close()
        self.proxy.wait_for_end()


if __name__ == "__main__":
    unittest.main()
