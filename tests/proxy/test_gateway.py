"""Sessions that end while responses are due, with nginx's stream proxy before the broker.

A copying tool sends a batch again if it gets no response, and a broker does not deduplicate mapped IDs. So each lost
response is a duplicate."""

import signal
import struct
import time
import unittest

from tests.end_to_end.versions import long_only
from tests.proxy.peers import (
    CLUSTER_ID,
    OTHER_CLUSTER_ID,
    TIMEOUT,
    ScriptedBroker,
    SessionCase,
    batch,
    log_size,
    produce,
    proxy_for,
    wait_for_log,
)
from tests.support import gateways, ports
from tests.support.mirrorpid import Source

IN_FLIGHT = 5
UNANSWERED = "connection closed with requests unanswered"


class BehindNginx(SessionCase):
    """The proxy holds all of the tool's requests but the first."""

    producer_id = 5

    def setUp(self):
        self.broker = self.enterContext(ScriptedBroker())
        port = ports.free_ports()
        self.nginx = self.enterContext(gateways.nginx(port, self.broker.address))
        self.broker.nodes = {0: ("127.0.0.1", port)}
        sources = [Source("eu", CLUSTER_ID), Source("us", OTHER_CLUSTER_ID)]
        self.proxy = proxy_for(self.broker, sources=sources, limits={"threads": 1, "drain_timeout": "2m"})
        self.proxy.bootstrap = [f"127.0.0.1:{port}"]
        self.enterContext(self.proxy)
        wait_for_log(self.proxy, "node", "id=0")
        self.tool, self.upstream = self.session(node=0)
        self.idle, self.idle_upstream = self.session(node=0)
        for sequence in range(IN_FLIGHT):
            self.tool.send("Produce", 9, produce(batch(self.producer_id, base_sequence=sequence)))
        self.tool.wait_sent()
        self.arrived = [self.upstream.request()]

    def wait_for_drain(self):
        """The proxy and nginx have one thread each. So a half-close of the tool's session has also come through."""
        self.assertEqual((self.idle.read_to_end(), self.idle_upstream.read_to_end()), (b"", b""))
        self.idle.close()

    def wait_for_round_trip(self):
        self.idle.send("ListOffsets", 1)
        self.idle_upstream.answer(self.idle_upstream.request())
        self.idle.response("ListOffsets", 1)

    def next_request(self):
        return self.arrived.pop() if self.arrived else self.upstream.request()

    def answer(self, count):
        for _ in range(count):
            request = self.next_request()
            self.upstream.answer(request)
            self.assertEqual(self.tool.response("Produce", 9)[0], request.correlation_id)

    def assert_all_are_answered(self):
        self.answer(IN_FLIGHT)
        self.assertEqual((self.tool.read_to_end(), self.upstream.read_to_end()), (b"", b""))
        self.tool.close()

    def begin_stop(self):
        self.proxy.process.send_signal(signal.SIGTERM)
        self.wait_for_drain()

    def test_a_stop_delivers_every_response(self):
        self.begin_stop()
        self.assert_all_are_answered()
        self.assertNotIn(UNANSWERED, self.proxy.wait_for_end(TIMEOUT))

    def test_a_stop_gives_the_client_time_to_read_its_last_response(self):
        """A gateway before the proxy would close both directions, and the client's next write would fail."""
        self.begin_stop()
        self.answer(IN_FLIGHT - 1)
        before = time.monotonic()
        self.answer(1)
        self.assertEqual(self.tool.read_to_end(), b"")
        self.assertGreater(time.monotonic() - before, 0.25)
        self.tool.close()
        self.assertNotIn(UNANSWERED, self.proxy.wait_for_end(TIMEOUT))

    def test_a_stop_does_not_wait_for_a_response_to_acks_0(self):
        self.tool.send("Produce", 9, produce(batch(self.producer_id, base_sequence=IN_FLIGHT), acks=0))
        self.tool.wait_sent()
        self.begin_stop()
        self.answer(IN_FLIGHT)
        self.assertEqual(self.upstream.request().body["acks"], 0)
        self.assertEqual((self.tool.read_to_end(), self.upstream.read_to_end()), (b"", b""))
        self.tool.close()
        self.assertNotIn(UNANSWERED, self.proxy.wait_for_end(TIMEOUT))

    def test_a_reload_that_removes_the_source_delivers_every_response(self):
        del self.proxy.sources["eu"]
        self.proxy.replace_config()
        self.wait_for_drain()
        self.assert_all_are_answered()

    @long_only
    def test_reloads_that_end_the_oldest_connections_deliver_every_response(self):
        for _ in range(101):
            lines = log_size(self.proxy)
            self.proxy.process.send_signal(signal.SIGHUP)
            wait_for_log(self.proxy, "configuration taken", after=lines)
            self.session()
        self.wait_for_drain()
        self.assert_all_are_answered()

    def test_a_client_that_has_half_closed_gets_every_response(self):
        self.tool.end()
        self.wait_for_round_trip()
        self.assert_all_are_answered()

    def test_the_requests_before_a_faulty_one_get_every_response(self):
        self.tool.send_bytes(struct.pack(">i", -1))
        self.wait_for_round_trip()
        self.assert_all_are_answered()

    def assert_stop_fails(self):
        self.assertEqual(self.tool.read_to_end(), b"")
        self.tool.close()
        self.proxy.wait_for_end(TIMEOUT, exit_code=1)
        wait_for_log(self.proxy, " error ", UNANSWERED, "source=eu")

    def test_a_stop_fails_if_the_broker_closes_with_responses_due(self):
        self.begin_stop()
        self.answer(2)
        self.upstream.close()
        self.assert_stop_fails()

    def test_a_stop_fails_if_the_broker_closes_inside_the_last_response(self):
        self.begin_stop()
        self.answer(IN_FLIGHT - 1)
        self.upstream.send_bytes(struct.pack(">ii", 100, self.next_request().correlation_id))
        self.upstream.close()
        self.tool.read_to_end()
        self.assert_stop_fails()

    def test_a_stop_fails_if_the_gateway_dies_with_responses_due(self):
        self.begin_stop()
        self.nginx.kill()
        self.assert_stop_fails()

    def test_a_response_that_was_lost_earlier_does_not_fail_a_stop(self):
        self.upstream.close()
        self.assertEqual(self.tool.read_to_end(), b"")
        self.tool.close()
        self.begin_stop()
        self.proxy.wait_for_end(TIMEOUT)


class OrdinaryProducerBehindNginx(BehindNginx):
    """All of its requests are in flight at the broker."""

    producer_id = 1 << 62 | 5
    test_reloads_that_end_the_oldest_connections_deliver_every_response = None


if __name__ == "__main__":
    unittest.main()
