"""Who may connect, how many at a time, for how long, and what they may ask."""

import contextlib
import json
import unittest
import urllib.request

from tests.proxy.peers import (
    CLUSTER_ID,
    TIMEOUT,
    ScriptedBroker,
    SessionCase,
    kafka_wire,
    proxy_for,
    wait_for_fds,
    wait_for_log,
)
from tests.support import ports
from tests.support.mirrorpid import Source
from tests.support.process import wait_until


class AccessCase(SessionCase):
    def start(self, limits=None, **source):
        self.broker = self.enterContext(ScriptedBroker())
        self.admin = ports.free_ports()
        self.proxy = self.enterContext(
            proxy_for(
                self.broker,
                sources=[Source("eu", CLUSTER_ID, extra=source)],
                extra={"admin": {"listen": f"127.0.0.1:{self.admin}"}},
                limits=limits,
            )
        )
        wait_for_log(self.proxy, "node", "id=0")
        wait_until(self.is_alone, TIMEOUT, "the end of the connection that found it listening")

    def is_alone(self):
        connections, refused = self.counter("connections"), self.counter("connections_refused")
        return connections + refused > 0 and connections == self.counter("connections_closed")

    def counter(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin}/api/v1/status", timeout=TIMEOUT) as answer:
            return json.load(answer)["sources"][0]["counters"][name]

    def assert_counted(self, name, count):
        wait_until(lambda: self.counter(name) >= count, TIMEOUT, name)
        self.assertEqual(self.counter(name), count)

    def assert_refused(self, reason):
        client = self.client()
        self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, "connection refused", "source=eu", "peer=127.0.0.1:", reason)


class Addresses(AccessCase):
    def test_a_client_that_is_not_on_the_list_is_refused(self):
        self.start(allow_clients=["10.0.0.0/8", "fd00::/8"])
        before = self.counter("connections_refused")
        self.assert_refused("allow_clients")
        self.assert_counted("connections_refused", before + 1)

    def test_a_request_is_not_passed_on_for_a_client_that_has_reset_its_connection_already(self):
        self.start(allow_clients=["10.0.0.0/8"])
        before, dialled = self.counter("connections_refused"), self.broker.dialled
        for _ in range(100):  # some are accepted only then, when the socket knows its peer no more
            client = self.client()
            client.send("ListOffsets", 1)
            client.reset()
        self.assert_counted("connections_refused", before + 100)
        self.assertEqual(self.broker.dialled, dialled)

    def test_a_client_that_is_on_the_list_is_served(self):
        self.start(allow_clients=["10.0.0.0/8", "127.0.0.0/8"])
        self.session()


class Places(AccessCase):
    def assert_has_one_place(self, reason):
        fds = self.proxy.session_fds()
        client, upstream = self.session()
        self.assert_refused(reason)
        client.close()
        upstream.read_to_end()
        upstream.close()
        wait_for_fds(self.proxy, fds)
        self.session()  # the place is free again

    def test_no_more_connections_than_all_may_have(self):
        self.start(limits={"connections_max": 1})
        self.assert_has_one_place("limits.connections_max")

    def test_no_more_connections_than_a_source_may_have(self):
        self.start(connections_max=1)
        self.assert_has_one_place("its `connections_max`")

    def test_no_more_connections_than_an_address_may_have(self):
        self.start(limits={"connections_per_address_max": 1})
        self.assert_has_one_place("limits.connections_per_address_max")


class Silence(AccessCase):
    def test_a_connection_on_which_nothing_moves_is_closed(self):
        self.start(limits={"idle_timeout": "1s"})
        client, upstream = self.session()
        self.assertEqual((client.read_to_end(), upstream.read_to_end()), (b"", b""))
        wait_for_log(self.proxy, "connection closed", "limits.idle_timeout", "peer=127.0.0.1:")
        self.assert_counted("connections_idle", 1)

    def test_a_connection_that_waits_for_an_answer_is_not_idle(self):
        self.start(limits={"idle_timeout": "1s"})
        waiting, upstream = self.session()
        waiting.send("Fetch", 12)
        request = upstream.request()
        idle, _ = self.session()
        idle.read_to_end()  # which takes as long as would close the other
        upstream.answer(request)
        self.assertEqual(waiting.response("Fetch", 12)[0], request.correlation_id)

    def test_a_request_that_does_not_go_on_holds_no_place_for_ever(self):
        self.start(limits={"idle_timeout": "1s"})
        client = self.client()
        client.send_bytes(kafka_wire.request_frame("ApiVersions", 0, 1, {}, client.id)[:12])
        self.assertEqual(client.read_to_end(), b"")
        self.assert_counted("connections_idle", 1)

    def test_a_client_that_takes_nothing_is_given_up(self):
        self.start(limits={"tcp_user_timeout": "1s"})
        client, upstream = self.session()
        client.send("ListOffsets", 1)
        request = upstream.request()
        answer = kafka_wire.frame(request.correlation_id.to_bytes(4, "big") + bytes(64 << 20))
        with contextlib.suppress(OSError):  # what nobody is left to read is thrown away
            upstream.send_bytes(answer)
        wait_for_log(self.proxy, "connection closed", "limits.tcp_user_timeout", "peer=127.0.0.1:")
        self.assert_counted("connections_idle", 1)


class Denied(AccessCase):
    def setUp(self):
        self.start(deny_apis=["DeleteTopics", "ListOffsets"])

    def test_a_denied_request_never_reaches_the_broker(self):
        client, upstream = self.session()
        client.send("ListOffsets", 1)
        self.assertEqual((client.read_to_end(), upstream.read_to_end()), (b"", b""))
        wait_for_log(self.proxy, "its client may not send", "api=ListOffsets", "deny_apis")
        self.assert_counted("requests_denied", 1)

    def test_no_broker_is_dialled_for_a_denied_request(self):
        dialled = self.broker.dialled
        client = self.client()
        client.send("ListOffsets", 1)
        self.assertEqual(client.read_to_end(), b"")
        self.assertEqual(self.broker.dialled, dialled)

    def test_clients_are_not_told_of_denied_apis(self):
        client = self.client()
        client.send("ApiVersions", 3)
        upstream, request = self.upstream_of(client)
        upstream.answer(request, {"api_keys": [{"api_key": key, "max_version": 1} for key in (0, 2, 20, 21)]})
        told = client.response("ApiVersions", 3)[1]["api_keys"]
        self.assertEqual([api["api_key"] for api in told], [0, 21])


class Balancers(AccessCase):
    """The PROXY protocol, on either side."""

    V1 = b"PROXY TCP4 10.1.2.3 10.9.9.9 5000 9092\r\n"
    V2 = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\x0a\x01\x02\x03\x0a\x09\x09\x09\x13\x88\x23\x84"
    LOCAL = b"\r\n\r\n\0\r\nQUIT\n\x20\0\0\0"

    def assert_served(self, header):
        client = self.client()
        request = kafka_wire.request_frame("ListOffsets", 1, 1, {}, client.id)
        client.send_bytes(header + request)
        upstream = self.upstream_of(client)[0]
        upstream.close()
        client.read_to_end()

    def test_the_client_has_the_address_that_the_balancer_tells(self):
        self.start(proxy_protocol={"accept_from": ["127.0.0.1"]}, allow_clients=["10.1.0.0/16"])
        for header in (self.V1, self.V2):
            with self.subTest(header=header):
                lines = len(self.proxy.log().splitlines())
                self.assert_served(header)
                wait_for_log(self.proxy, "connected to a broker", "peer=10.1.2.3:5000", after=lines)

    def test_a_client_behind_a_balancer_may_be_refused(self):
        self.start(proxy_protocol={"accept_from": ["127.0.0.1"]}, allow_clients=["10.2.0.0/16"])
        client = self.client()
        client.send_bytes(self.V2)
        self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, "connection refused", "peer=10.1.2.3:5000", "allow_clients")
        self.assert_counted("connections_refused", 1)

    def test_a_balancer_that_names_nobody_is_judged_as_itself(self):
        for header in (self.LOCAL, b"PROXY UNKNOWN\r\n"):
            with self.subTest(header=header):
                self.start(proxy_protocol={"accept_from": ["127.0.0.1"]}, allow_clients=["127.0.0.1"])
                self.assert_served(header)
                self.start(proxy_protocol={"accept_from": ["127.0.0.1"]}, allow_clients=["10.1.0.0/16"])
                client = self.client()
                client.send_bytes(header)
                self.assertEqual(client.read_to_end(), b"")
                wait_for_log(self.proxy, "connection refused", "peer=127.0.0.1:", "allow_clients")

    def test_a_balancer_that_does_not_say_whose_it_is_is_refused(self):
        self.start(proxy_protocol={"accept_from": ["127.0.0.1"]})
        client = self.client()
        client.send("ApiVersions", 0)
        self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, "does not say whose", "no PROXY header")
        self.assertEqual(self.broker.dialled, 0)

    def test_who_is_no_balancer_cannot_pretend_to_be_another(self):
        self.start(proxy_protocol={"accept_from": ["10.0.0.1"]})
        client = self.client()
        client.send_bytes(self.V1)
        self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, "does not speak Kafka")
        self.session()

    def test_brokers_are_told_whose_connection_it_is(self):
        for version in ("v1", "v2"):
            with self.subTest(version=version):
                self.start(proxy_protocol={"send": version})
                client = self.client()
                host, port = client.sock.getsockname()
                client.send("ApiVersions", 0)
                upstream = self.broker.accept()
                self.addCleanup(upstream.close)
                listen = self.proxy.address("eu")[1]
                if version == "v1":
                    expected = f"PROXY TCP4 {host} 127.0.0.1 {port} {listen}\r\n".encode()
                else:
                    ends = b"\x7f\0\0\x01" * 2 + port.to_bytes(2, "big") + listen.to_bytes(2, "big")
                    expected = self.V2[:16] + ends
                self.assertEqual(upstream.read(len(expected)), expected)
                self.assertEqual(upstream.request().client_id, client.id)


if __name__ == "__main__":
    unittest.main()
