"""Several sources on one TLS port, where the server name (SNI) selects the source and the node."""

import contextlib
import json
import signal
import ssl
import struct
import subprocess
import unittest

from tests.proxy.identify_case import plain_login, put
from tests.proxy.login_broker import LoginBroker
from tests.proxy.peers import TIMEOUT, log_size, wait_for_fds, wait_for_log
from tests.proxy.shared_port_case import CLUSTER_IDS, TLS_VERSIONS, SharedPortCase
from tests.support import mirrorpid, ports, prometheus
from tests.support.mirrorpid import NamedSource, Source
from tests.support.process import temporary_directory

HEADER_V1 = b"PROXY TCP4 10.1.2.3 10.9.9.9 5000 443\r\n"
HEADER_V2 = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\x0a\x01\x02\x03\x0a\x09\x09\x09\x13\x88\x01\xbb"
RECORD_HEAD = 5  # bytes


class Routing(SharedPortCase):
    def test_a_name_selects_the_source_and_the_node(self):
        brokers = {0: self.broker, 7: self.add_broker(7), 2**31 - 1: self.add_broker(2**31 - 1)}
        self.start()
        for source in ("eu", "us"):
            for node, broker in brokers.items():
                for version in TLS_VERSIONS:
                    with self.subTest(source=source, node=node, version=version):
                        client = self.connect(f"{source}-{node}.hub.example", self.context(version=version))
                        self.assert_served(client, source, broker)

    def test_each_server_name_is_a_bootstrap_name(self):
        self.start(self.source("eu", {"server_names": ["eu.hub.example", "europe.hub.example"]}), self.source("us"))
        for name, source in (("eu", "eu"), ("europe", "eu"), ("us", "us")):
            self.assert_served(self.connect(f"{name}.hub.example"), source)

    def test_names_are_compared_without_case(self):
        seventh = self.add_broker(7)
        nodes = {"advertise": "US-{node}.Hub.Example"}
        self.start(self.source("eu"), self.source("us", {"server_names": ["US.Hub.Example"]}, nodes=nodes))
        self.assert_served(self.connect("EU-7.HUB.example"), "eu", seventh)
        self.assert_served(self.connect("us-7.hub.example"), "us", seventh)

    def advertised(self, source):
        client, upstream = self.session_of(source)
        client.send("Metadata", 12)
        brokers = [{"node_id": node, "host": host, "port": port} for node, (host, port) in self.broker.nodes.items()]
        upstream.answer(upstream.request(), {"brokers": brokers})
        return {one["node_id"]: (one["host"], one["port"]) for one in client.response("Metadata", 12)[1]["brokers"]}

    def test_clients_get_their_source_s_names_with_the_advertised_port_or_that_of_listen(self):
        self.start(self.source("eu"), self.source("us", advertised_port=0))
        self.assertEqual(self.advertised("eu"), {0: ("eu-0.hub.example", 443)})
        self.assertEqual(self.advertised("us"), {0: ("us-0.hub.example", self.port)})

    def test_a_broker_that_a_client_has_just_heard_of_is_reachable_at_once(self):
        self.start()
        added = self.add_broker(1000)
        name, _ = self.advertised("eu")[1000]
        self.assertEqual(name, "eu-1000.hub.example")
        self.assert_served(self.connect(name), "eu", added)

    def test_a_broker_that_a_client_has_heard_of_from_another_instance_is_reachable_at_once(self):
        self.start()
        added = self.add_broker(1000)
        self.assert_served(self.connect("us-1000.hub.example"), "us", added)

    def test_the_name_of_a_node_that_does_not_exist_leads_to_no_broker(self):
        self.start(limits={"connect_timeout": "1s"})
        self.assert_refused(lambda: self.connect("eu-9.hub.example"), "warn", "source=eu", "9")

    def test_a_name_of_no_source_fails_the_handshake_and_is_logged(self):
        self.start()
        labels = ("ap", "ap-0", "eu-", "eu-07", "eu-00", "eu--1", "eu-1x", "eu-2147483648", "x.eu-0", "xeu-0")
        for name in (*(f"{label}.hub.example" for label in labels), "hub.example", "eu-0.hub.example.test"):
            with self.subTest(name=name):
                self.assert_unrecognized(name)
                wait_for_log(self.proxy, "warn", "TLS handshake failed", "peer=127.0.0.1:", f"'{name}'")
        self.assertEqual(self.broker.dialled, 0)

    def test_a_client_without_a_name_is_not_even_given_the_port_s_only_source(self):
        self.start(self.source("eu"))
        self.assert_unrecognized(None)
        wait_for_log(self.proxy, "warn", "TLS handshake failed", "no server name")
        self.session_of("eu")

    def test_a_source_with_a_port_for_each_node_serves_beside_a_shared_port(self):
        plain = Source("ap", CLUSTER_IDS["ap"])
        plain.choose_ports()
        self.start(self.source("eu"), plain, self.source("us"))
        self.assert_served(self.client(node=0, source="ap"), "ap")
        self.session_of("us")

    def test_a_name_counts_only_at_the_port_of_its_source(self):
        us = self.source("us")
        us.listen_port = ports.free_ports()
        self.start(self.source("eu"), us)
        self.assert_unrecognized("us.hub.example")
        self.port = us.listen_port
        self.session_of("us")

    def test_the_first_and_the_last_of_500_sources_are_reached(self):
        tls = self.hub.files("hub")
        self.start(*(
            NamedSource(f"s{number}", f"cluster-{number}", listen_port=self.port, tls=tls, extra={"region": number})
            for number in range(1, 501)
        ))
        for number in (1, 50, 500):
            for name in (f"s{number}.hub.example", f"s{number}-0.hub.example"):
                self.assert_served(self.connect(name), f"s{number}", region=number)
        self.assert_unrecognized("s501.hub.example")


class Settings(SharedPortCase):
    """Those of the named source apply, and not those of another on the port."""

    def test_each_source_shows_its_own_certificate(self):
        for name in ("eu", "us"):
            self.hub.issue(name, f"DNS:{name}.hub.example,DNS:{name}-0.hub.example")
        self.start(*(self.source(name, self.hub.files(name)) for name in ("eu", "us")))
        for name in ("eu", "us"):
            client = self.connect(f"{name}-0.hub.example")
            self.assertEqual(client.sock.getpeercert()["subject"], ((("commonName", name),),))

    def test_each_source_has_its_own_lowest_tls_version(self):
        self.start(self.source("eu"), self.source("us", {"min_version": "1.3"}))
        older = self.context(version=ssl.TLSVersion.TLSv1_2)
        self.assert_served(self.connect("eu.hub.example", older), "eu")
        self.assert_refused(lambda: self.connect("us.hub.example", older), "TLS handshake failed", "source=us")

    def test_each_source_has_its_own_allowed_addresses(self):
        self.start(self.source("eu", allow_clients=["10.0.0.0/8"]), self.source("us", allow_clients=["127.0.0.1"]))
        self.assert_refused(lambda: self.connect("eu-0.hub.example"), "refused", "source=eu", "allow_clients")
        self.session_of("us")

    def test_each_source_has_its_own_limit_of_connections(self):
        self.start(self.source("eu", connections_max=1), self.source("us"))
        others = [self.session_of("us") for _ in range(2)]
        descriptors = self.proxy.session_fds()
        client, upstream = self.session_of("eu")
        self.assert_refused(lambda: self.connect("eu-0.hub.example"), "source=eu", "its `connections_max`")
        self.assert_goes_on(*others[0])
        client.close()
        upstream.read_to_end()
        upstream.close()
        wait_for_fds(self.proxy, descriptors)
        self.session_of("eu")

    def test_each_source_identifies_its_clients_in_its_own_way(self):
        logins = temporary_directory("logins-")
        passwords = {user: f"secret-{user}" for user in ("admin", "billing", "shop")}
        for user in ("billing", "shop"):
            put(logins, user, plain_login(user, passwords[user]))
        self.broker = self.enterContext(contextlib.closing(LoginBroker(passwords)))
        own = dict(line.split("=") for line in plain_login("admin", passwords["admin"]).splitlines())
        destination = {"bootstrap_servers": [self.broker.address], "logins": str(logins), "client": own}
        self.start(
            self.certified_source("eu", identify={"subjects": {"CN=tool": "billing"}}),
            self.certified_source("us", identify={"everyone": "shop"}, allow_clients=["127.0.0.1"]),
            extra={"destination": destination},
        )
        for source, user in (("eu", "billing"), ("us", "shop")):
            client = self.connect(f"{source}-0.hub.example", self.context(source))
            client.send("Metadata", 12, {"topics": []})
            self.assertEqual(client.response("Metadata", 12)[1]["cluster_id"], user)  # the broker's principal

    def test_traffic_is_counted_for_the_named_source(self):
        admin = ports.free_ports()
        self.start(extra={"admin": {"listen": f"127.0.0.1:{admin}"}})
        for source in ("eu", "us", "us"):
            self.session_of(source)
        samples = prometheus.scrape(admin)
        for metric in ("mirrorpid_batches_mapped_total", "mirrorpid_connections_total"):
            self.assertEqual([samples.get(metric, source=source) for source in ("eu", "us")], [1, 2], metric)

    def test_a_client_with_an_unknown_name_is_counted_for_the_port_s_first_source(self):
        admin = ports.free_ports()
        self.start(extra={"admin": {"listen": f"127.0.0.1:{admin}"}})
        self.assert_unrecognized("ap.hub.example")
        wait_for_log(self.proxy, "warn", "TLS handshake failed")
        self.assertEqual(prometheus.scrape(admin).get("mirrorpid_disconnects_total", source="eu", cause="tls"), 1)


class ClientCertificates(SharedPortCase):
    def test_a_certificate_opens_its_own_source_and_no_other(self):
        self.start(self.certified_source("eu"), self.certified_source("us"))
        for version in TLS_VERSIONS:
            for own, other in (("eu", "us"), ("us", "eu")):
                with self.subTest(version=version, own=own):
                    tls = self.context(own, version)
                    self.assert_served(self.connect(f"{own}-0.hub.example", tls), own)
                    self.assert_turned_down(f"{other}-0.hub.example", tls)

    def test_a_source_without_a_ca_does_not_open_one_that_has_a_ca(self):
        self.start(self.source("eu"), self.certified_source("us"))
        for version in TLS_VERSIONS:
            with self.subTest(version=version):
                tls = self.context(version=version)
                self.assert_turned_down("us.hub.example", tls)
                self.assert_turned_down("us.hub.example", tls, self.resumable_session(tls))

    def assert_turned_down(self, name, tls, session=None):
        """With TLS 1.3, the client learns of it only after its own handshake."""
        dialled = self.broker.dialled
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            client = self.connect(name, tls, session)
            client.send("ApiVersions", 0)
            client.sock.recv(1)
        wait_for_log(self.proxy, "TLS handshake failed", "certificate")
        self.assertEqual(self.broker.dialled, dialled)

    def resumable_session(self, tls):
        """One of eu's, which has just been resumed there."""
        first, _ = self.assert_served(self.connect("eu-0.hub.example", tls), "eu")
        second, _ = self.assert_served(self.connect("eu-0.hub.example", tls, first.sock.session), "eu")
        self.assertTrue(second.sock.session_reused)
        return second.sock.session

    def test_a_session_of_one_source_cannot_be_resumed_at_another(self):
        self.start(self.certified_source("eu"), self.certified_source("us"))
        for version in TLS_VERSIONS:
            for tickets in (0, ssl.OP_NO_TICKET):
                with self.subTest(version=version, tickets=not tickets):
                    tls = self.context("eu", version)
                    tls.options |= tickets
                    self.assert_turned_down("us-0.hub.example", tls, self.resumable_session(tls))

    def test_sources_with_the_same_ca_share_no_sessions(self):
        self.start(self.certified_source("eu"), self.source("us", {"client_ca_file": self.client_cas["eu"] / "ca.pem"}))
        for version in TLS_VERSIONS:
            with self.subTest(version=version):
                tls = self.context("eu", version)
                client = self.connect("us-0.hub.example", tls, self.resumable_session(tls))
                self.assertFalse(client.sock.session_reused)
                self.assert_served(client, "us")

    def test_a_resuming_client_reaches_the_node_that_it_names_now(self):
        self.start(self.certified_source("eu"))
        seventh = self.add_broker(7)
        for version in TLS_VERSIONS:
            with self.subTest(version=version):
                tls = self.context("eu", version)
                self.assert_served(self.connect("eu-7.hub.example", tls, self.resumable_session(tls)), "eu", seventh)


class Hellos(SharedPortCase):
    def setUp(self):
        super().setUp()
        self.start(limits={"threads": 1})
        self.other = self.session_of("eu")

    def test_a_client_hello_may_arrive_in_pieces(self):
        client, plain, hello = self.connect_stepped("us-0.hub.example")
        inside_name = hello.index(b"us-0") + 2
        cuts = (0, 1, RECORD_HEAD, RECORD_HEAD + 2, inside_name, len(hello) - 1, len(hello))
        for begin, end in zip(cuts, cuts[1:], strict=False):
            plain.sendall(hello[begin:end])
            self.assert_goes_on(*self.other)  # the only thread has seen the piece by then
        self.assert_served(client, "us")

    def test_a_client_hello_may_be_split_into_records(self):
        for size in (16, 100):
            with self.subTest(size=size):
                client, plain, hello = self.connect_stepped("us-0.hub.example")
                pieces = (hello[begin : begin + size] for begin in range(RECORD_HEAD, len(hello), size))
                plain.sendall(b"".join(hello[:3] + struct.pack(">H", len(piece)) + piece for piece in pieces))
                self.assert_served(client, "us")

    def test_a_client_hello_may_have_the_size_of_post_quantum_key_shares(self):
        tls = self.context()
        tls.set_alpn_protocols([f"{number:0200}" for number in range(30)])
        self.assert_served(self.connect("us-0.hub.example", tls), "us")

    def test_a_client_without_tls_is_closed_with_a_warning(self):
        self.assert_refused(self.connect_plain, "warn", "TLS handshake failed", "peer=127.0.0.1:")

    def test_a_client_that_leaves_inside_its_hello_holds_no_descriptor(self):
        descriptors = self.proxy.session_fds()
        _, plain, hello = self.connect_stepped("us.hub.example")
        plain.sendall(hello[:50])
        self.assert_goes_on(*self.other)
        plain.close()
        wait_for_fds(self.proxy, descriptors)

    def test_a_stop_does_not_wait_for_clients_that_have_named_no_source(self):
        silent = self.connect_plain()
        _, plain, hello = self.connect_stepped("us.hub.example")
        plain.sendall(hello[:50])
        self.assert_goes_on(*self.other)
        self.proxy.process.send_signal(signal.SIGTERM)
        self.assertEqual(silent.read_to_end(), b"")
        self.other[0].close()
        self.proxy.wait_for_end(TIMEOUT)


class Crowds(SharedPortCase):
    def test_silent_connections_make_room_for_a_client_when_descriptors_are_short(self):
        self.start(wrapper=("prlimit", "--nofile=200"))
        before = self.session_of("eu")
        silent = [self.connect_plain() for _ in range(200)]
        wait_for_log(self.proxy, "connection closed", "to make room")
        self.assertEqual(silent[0].read_to_end(), b"")
        self.assert_goes_on(*before)
        for client in silent:
            client.close()


class Balancers(SharedPortCase):
    def start_behind(self, balancer, **options):
        header = {"accept_from": [balancer]}
        eu = self.source("eu", proxy_protocol=header, allow_clients=["10.1.0.0/16"])
        self.start(eu, self.source("us", proxy_protocol=header, allow_clients=["10.2.0.0/16", "127.0.0.1"]), **options)

    def behind(self, header, name):
        client, plain, hello = self.connect_stepped(name)
        plain.sendall(header + hello)
        return client

    def test_a_proxy_header_may_precede_the_client_hello(self):
        self.start_behind("127.0.0.1")
        for header in (HEADER_V1, HEADER_V2):
            with self.subTest(header=header):
                lines = log_size(self.proxy)
                self.assert_served(self.behind(header, "eu-0.hub.example"), "eu")
                wait_for_log(self.proxy, "connected to a broker", "peer=10.1.2.3:5000", after=lines)

    def test_the_header_and_the_hello_may_arrive_in_pieces(self):
        self.start_behind("127.0.0.1", limits={"threads": 1})
        other = self.assert_served(self.behind(HEADER_V2, "eu.hub.example"), "eu")
        for header in (HEADER_V1, HEADER_V2):
            with self.subTest(header=header):
                client, plain, hello = self.connect_stepped("eu-0.hub.example")
                for piece in (header[:3], header[3:-1], header[-1:] + hello[:3], hello[3:]):
                    plain.sendall(piece)
                    self.assert_goes_on(*other)
                self.assert_served(client, "eu")

    def test_the_named_source_judges_the_address_in_the_header(self):
        self.start_behind("127.0.0.1")
        texts = ("connection refused", "source=us", "peer=10.1.2.3:5000", "allow_clients")
        self.assert_refused(lambda: self.behind(HEADER_V2, "us.hub.example"), *texts)

    def test_the_warning_of_an_unknown_name_has_the_address_in_the_header(self):
        self.start_behind("127.0.0.1")
        texts = ("TLS handshake failed", "ap.hub.example", "peer=10.1.2.3:5000")
        self.assert_refused(lambda: self.behind(HEADER_V1, "ap.hub.example"), *texts)

    def test_a_balancer_must_send_a_header(self):
        self.start_behind("127.0.0.1")
        self.assert_refused(lambda: self.connect("us.hub.example"), "no PROXY header")

    def test_another_address_connects_without_a_header_and_cannot_send_one(self):
        self.start_behind("10.0.0.1")
        self.session_of("us")
        self.assert_refused(lambda: self.behind(HEADER_V1, "eu.hub.example"), "TLS handshake failed", "peer=127.0.0.1:")


class Health(SharedPortCase):
    """No name under .example resolves."""

    def health(self, requests):
        config = self.proxy.directory / "mirrorpid.yaml"
        command = [mirrorpid.program(), "health", "--format", "json", "--config", config]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            for _ in range(requests):
                upstream = self.broker.accept()
                self.addCleanup(upstream.close)
                upstream.answer(upstream.request(), {"api_keys": []})
            rows = json.loads(process.communicate(timeout=TIMEOUT)[0])
        return process.returncode, [(row["source"], row["ok"], row["warning"]) for row in rows]

    def test_it_asks_a_broker_through_each_source_without_dns(self):
        self.start(self.source("eu"), self.source("us", {"server_names": ["*.us.hub.example"]}))
        self.assertEqual(self.health(requests=2), (0, [("eu", True, ""), ("us", True, "")]))
        for source in ("eu", "us"):
            wait_for_log(self.proxy, "connected to a broker", f"source={source}")

    def test_it_passes_without_a_warning_in_the_log_if_clients_need_a_certificate(self):
        self.start(self.certified_source("eu"), self.source("us"))
        self.assertEqual(self.health(requests=1), (0, [("eu", True, ""), ("us", True, "")]))
        self.assertNotIn("TLS handshake failed", self.proxy.stop())

    def test_it_fails_when_nothing_listens(self):
        self.start()
        self.proxy.stop()
        self.assertEqual(self.health(requests=0), (1, [("eu", False, ""), ("us", False, "")]))


if __name__ == "__main__":
    unittest.main()
