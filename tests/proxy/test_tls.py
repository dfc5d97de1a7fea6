"""TLS on both sides: what clients connect to, and what is dialled."""

import json
import os
import shutil
import signal
import ssl
import subprocess
import unittest

from tests.proxy.peers import (
    CLUSTER_ID,
    OTHER_CLUSTER_ID,
    TIMEOUT,
    Client,
    ScriptedBroker,
    SessionCase,
    batch,
    kafka_batch,
    kafka_wire,
    log_size,
    produce,
    proxy_for,
    records_of,
    wait_for_log,
)
from tests.support import mirrorpid, ports
from tests.support.authority import Authority
from tests.support.mapping import mapped, region_of
from tests.support.process import wait_until

MAPPED = mapped(region_of(CLUSTER_ID), 5)


class TlsCase(SessionCase):
    @classmethod
    def setUpClass(cls):
        if not shutil.which("openssl"):
            raise unittest.SkipTest("the openssl command, which makes the certificates, is not installed")
        cls.authority = Authority()
        for name in ("server", "broker", "friend"):
            cls.authority.issue(name)

    def listener_tls(self, **more):
        return {"cert_file": self.authority / "server.pem", "key_file": self.authority / "server.key", **more}

    def start(self, broker_tls=None, destination=None, listener=None, limits=None):
        self.broker = self.enterContext(ScriptedBroker(tls=broker_tls))
        extra = {"tls": listener} if listener else {}
        self.proxy = proxy_for(
            self.broker,
            sources=[mirrorpid.Source("eu", CLUSTER_ID, extra=extra)],
            extra={"destination": {"bootstrap_servers": [self.broker.address], **(destination or {})}},
            limits=limits,
        )
        self.enterContext(self.proxy)

    def client(self, tls=None, node=None, session=None):
        address = self.proxy.address("eu") if node is None else self.proxy.node_address("eu", node)
        client = Client(address, tls=tls, server_hostname="localhost" if tls else None, session=session)
        self.addCleanup(client.close)
        return client

    def assert_works(self, client):
        client.send("Produce", 9, produce(batch(5), acks=1))
        upstream, request = self.upstream_of(client)
        self.assertEqual(kafka_batch.split(records_of(request))[0].producer_id, MAPPED)
        upstream.answer(request)
        self.assertEqual(client.response("Produce", 9)[0], 1)
        return upstream


class ListenerTls(TlsCase):
    def test_clients_are_served_over_tls_at_every_listener(self):
        self.start(listener=self.listener_tls())
        wait_for_log(self.proxy, "node", "id=0")
        tls = self.authority.client_context()
        for node in (None, 0):
            self.assert_works(self.client(tls, node=node))

    def test_clients_must_ask_for_a_name_where_names_are_given(self):
        self.start(listener=self.listener_tls(server_names=["localhost", "*.mirrorpid.example"]))
        served = "serves localhost, *.mirrorpid.example"
        tls = self.authority.client_context()
        anybody = self.authority.client_context()
        anybody.check_hostname = False
        refused = {
            "other.example": "asks for the server name 'other.example'",
            "mirrorpid.example": "asks for the server name 'mirrorpid.example'",
            "a.b.mirrorpid.example": "asks for the server name 'a.b.mirrorpid.example'",
            None: "asks for no server name (SNI)",
        }
        for name, asked in refused.items():
            with self.subTest(name=name), self.assertRaises((ssl.SSLError, ConnectionError)):
                Client(self.proxy.address("eu"), tls=anybody, server_hostname=name)
            wait_for_log(self.proxy, "TLS handshake failed", f"{asked}, and this listener {served}")
        for name in ("Node-1.mirrorpid.example", "LOCALHOST"):
            with self.subTest(name=name):
                client = Client(self.proxy.address("eu"), tls=anybody, server_hostname=name)
                self.addCleanup(client.close)
                self.assert_works(client)
        self.assert_works(self.client(tls))

    def test_large_requests_and_responses_pass_in_order(self):
        self.start(listener=self.listener_tls())
        client = self.client(self.authority.client_context())
        upstream = self.assert_works(client)
        payload = bytes(range(256)) * 12_000
        for _ in range(3):
            client.send("Produce", 9, produce(batch(5, payload=payload), acks=0))
            (got,) = kafka_batch.split(records_of(upstream.request()))
            self.assertEqual((got.producer_id, got.data[-3000:]), (MAPPED, batch(5, payload=payload)[-3000:]))
        client.send("Fetch", 12)
        request = upstream.request()
        body = {"responses": [{"partitions": [{"records": payload}]}]}
        upstream.answer(request, body)
        answer = client.response("Fetch", 12)[1]
        self.assertEqual(answer["responses"][0]["partitions"][0]["records"], payload)

    def test_many_small_requests_in_one_record_and_one_in_many(self):
        self.start(listener=self.listener_tls())
        client = self.client(self.authority.client_context())
        upstream = self.assert_works(client)
        frame = kafka_wire.request_frame("Produce", 9, 2, produce(batch(5), acks=0))
        client.send_bytes(frame * 300)
        for i in range(len(frame)):
            client.send_bytes(frame[i : i + 1])
        for _ in range(301):
            (got,) = kafka_batch.split(records_of(upstream.request()))
            self.assertEqual(got.producer_id, MAPPED)

    def test_the_end_of_one_side_comes_through(self):
        self.start(listener=self.listener_tls())
        client = self.client(self.authority.client_context())
        upstream = self.assert_works(client)
        upstream.close()
        self.assertEqual(client.read_to_end(), b"")
        client = self.client(self.authority.client_context())
        upstream = self.assert_works(client)
        client.sock.unwrap().close()
        self.assertEqual(upstream.read_to_end(), b"")

    def test_plain_bytes_at_a_tls_listener_are_closed_with_a_line(self):
        self.start(listener=self.listener_tls())
        client = self.client()
        client.send("ApiVersions", 0)
        client.read_to_end()
        wait_for_log(self.proxy, "TLS handshake failed", "source=eu", "peer=127.0.0.1:")
        self.assertEqual(self.broker.dialled, 0)

    def test_a_client_that_says_nothing_is_not_waited_for_at_sigterm(self):
        self.start(listener=self.listener_tls())
        client = self.client()
        self.proxy.process.send_signal(signal.SIGTERM)
        client.read_to_end()
        client.close()
        self.proxy.wait_for_end(TIMEOUT)

    def test_unacknowledged_requests_just_sent_are_forwarded_at_sigterm(self):
        self.start(listener=self.listener_tls())
        client = self.client(self.authority.client_context())
        upstream = self.assert_works(client)
        frame = kafka_wire.request_frame("Produce", 9, 2, produce(batch(5), acks=0))
        for _ in range(300):
            client.send_bytes(frame)
        client.wait_sent()
        self.proxy.process.send_signal(signal.SIGTERM)
        received = upstream.read_to_end()
        self.assertEqual(len(received), 300 * len(frame))
        client.read_to_end()
        client.close()
        self.proxy.wait_for_end(TIMEOUT)

    def test_health_asks_over_tls_too(self):
        self.start(listener=self.listener_tls())
        command = [mirrorpid.program(), "health", "--config", self.proxy.directory / "mirrorpid.yaml"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            upstream = self.broker.accept()
            self.addCleanup(upstream.close)
            upstream.answer(upstream.request(), {"api_keys": []})
            out, _ = process.communicate(timeout=TIMEOUT)
        self.assertEqual(process.returncode, 0, out)


class Terms(TlsCase):
    def attempt(self, **options):
        """The cipher and version that a client gets who wants these; raises where there is no agreement."""
        tls = self.authority.client_context()
        for name, value in options.items():
            setattr(tls, name, value)
        client = self.client(tls)
        self.assert_works(client)
        return client.sock.cipher()[:2]

    def test_a_listener_may_ask_for_the_latest_version(self):
        self.start(listener=self.listener_tls(min_version="1.3"))
        self.assertEqual(self.attempt()[1], "TLSv1.3")
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            self.attempt(maximum_version=ssl.TLSVersion.TLSv1_2)
        wait_for_log(self.proxy, "TLS handshake failed", "unsupported protocol")

    def test_a_listener_takes_the_named_ciphers_alone(self):
        older, newer = "ECDHE-ECDSA-AES128-GCM-SHA256", "TLS_AES_128_GCM_SHA256"
        self.start(listener=self.listener_tls(ciphers=[older, newer]))
        self.assertEqual(self.attempt()[0], newer)
        self.assertEqual(self.attempt(maximum_version=ssl.TLSVersion.TLSv1_2)[0], older)

    def test_a_version_of_which_no_cipher_is_named_is_not_spoken(self):
        self.start(listener=self.listener_tls(ciphers=["ECDHE-ECDSA-AES128-GCM-SHA256"]))
        self.assertEqual(self.attempt(), ("ECDHE-ECDSA-AES128-GCM-SHA256", "TLSv1.2"))

    def test_a_key_may_be_encrypted(self):
        self.authority.encrypt_key("server", "open sesame")
        password = self.authority.directory / "password"
        password.write_text("open sesame\n")
        key = {"key_file": self.authority / "server.encrypted.key"}
        for more in ({"key_password": "open sesame"}, {"key_password_file": str(password)}):
            with self.subTest(more=more):
                self.start(listener=self.listener_tls(**key, **more))
                self.assert_works(self.client(self.authority.client_context()))

    def test_a_wrong_password_is_told_and_nobody_is_asked_for_another(self):
        self.authority.encrypt_key("server", "open sesame")
        key = {"key_file": self.authority / "server.encrypted.key"}
        self.start()
        config = self.proxy.config()
        for more, says in (({}, "give its `key_password`"), ({"key_password": "wrong"}, "another password")):
            with self.subTest(more=more):
                config["sources"][0]["tls"] = self.listener_tls(**key, **more)
                path = self.proxy.directory / "wrong.yaml"
                path.write_text(json.dumps(config))
                command = [mirrorpid.program(), "check", "--config", path]
                done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, stdin=subprocess.DEVNULL)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(says, done.stderr)


class ClientCertificates(TlsCase):
    def setUp(self):
        self.start(listener=self.listener_tls(client_ca_file=self.authority / "ca.pem"))

    def test_a_client_with_a_certificate_is_served(self):
        self.assert_works(self.client(self.authority.client_context("friend")))

    def test_its_next_connection_may_resume_the_session(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            with self.subTest(version=version):
                tls = self.authority.client_context("friend")
                tls.maximum_version = version
                first = self.client(tls)
                self.assert_works(first)
                second = self.client(tls, session=first.sock.session)
                self.assertTrue(second.sock.session_reused)
                self.assert_works(second)

    def test_a_client_without_one_is_refused_with_a_line(self):
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            client = self.client(self.authority.client_context())
            client.send("ApiVersions", 0)
            client.sock.recv(1)
        wait_for_log(self.proxy, "TLS handshake failed", "certificate")
        self.assertEqual(self.broker.dialled, 0)

    def test_a_client_of_another_authority_is_refused(self):
        stranger = Authority()
        stranger.issue("stranger")
        tls = self.authority.client_context()
        tls.load_cert_chain(stranger / "stranger.pem", stranger / "stranger.key")
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            client = self.client(tls)
            client.send("ApiVersions", 0)
            client.sock.recv(1)
        wait_for_log(self.proxy, "TLS handshake failed")


class IssuingAuthorities(TlsCase):
    """One root has an issuing CA for each site."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.own, cls.other = Authority(cls.authority), Authority(cls.authority)
        for site in (cls.own, cls.other):
            site.issue("peer")

    def client_of(self, issuer, name="peer"):
        tls = self.authority.client_context()
        tls.load_cert_chain(*issuer.files(name).values())
        return self.client(tls)

    def test_a_listener_admits_the_clients_of_its_issuing_ca_and_no_others_of_the_root(self):
        self.start(listener=self.listener_tls(client_ca_file=self.own / "ca.pem"))
        self.assert_works(self.client_of(self.own))
        for issuer, name in ((self.other, "peer"), (self.authority, "friend")):
            before = log_size(self.proxy)
            with self.subTest(name=name), self.assertRaises((ssl.SSLError, ConnectionError)):
                client = self.client_of(issuer, name)
                client.send("ApiVersions", 0)
                client.sock.recv(1)
            wait_for_log(self.proxy, "TLS handshake failed", after=before)

    def test_brokers_are_trusted_by_their_issuing_ca_alone(self):
        self.start(broker_tls=self.own.server_context("peer"), destination={"tls": {"ca_file": self.own / "ca.pem"}})
        self.assert_works(self.client())
        wait_for_log(self.proxy, "node", "id=0")  # which librdkafka has asked for

    def test_brokers_of_another_issuing_ca_are_not_trusted(self):
        self.start(broker_tls=self.other.server_context("peer"), destination={"tls": {"ca_file": self.own / "ca.pem"}})
        client = self.client()
        client.send("ApiVersions", 0)
        self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, "unreachable", "TLS: ")
        wait_for_log(self.proxy, "librdkafka", "certificate verify failed")
        self.assertEqual((self.broker.dialled, self.broker.looks), (0, 0))


class HealthWithClientCertificates(TlsCase):
    def start_guarded(self, extra=None, **source):
        self.broker = self.enterContext(ScriptedBroker())
        keys = {"tls": self.listener_tls(client_ca_file=self.authority / "ca.pem"), **source}
        sources = [mirrorpid.Source("eu", CLUSTER_ID, extra=keys)]
        self.proxy = self.enterContext(proxy_for(self.broker, sources=sources, extra=extra))
        wait_for_log(self.proxy, "node", "id=0")

    def assert_health(self, code, text, *arguments, **changes):
        """`changes`: top-level keys in which the file of `health` differs from that of the proxy."""
        path = self.proxy.directory / "health.yaml"
        path.write_text(json.dumps(self.proxy.config() | changes))
        command = [mirrorpid.program(), "health", "--config", path, *arguments]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(text, done.stdout)

    def test_it_fails_as_soon_as_the_destination_is_dead(self):
        for extra in ({}, {"admin": {"listen": f"127.0.0.1:{ports.free_ports()}"}}):
            with self.subTest(extra=extra):
                self.start_guarded(extra)
                self.assert_health(0, "clients need a certificate")
                self.broker.close()
                self.assert_health(1, "the destination cannot serve its clients")
                self.assertNotIn("TLS handshake failed", self.proxy.stop())

    def test_it_fails_if_the_proxy_hangs(self):
        self.start_guarded()
        self.proxy.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.proxy.process.send_signal, signal.SIGCONT)
        os.waitid(os.P_PID, self.proxy.process.pid, os.WSTOPPED)
        self.assert_health(1, "no response within 100 ms", "--timeout-ms", "100")

    def test_it_fails_if_the_listener_does_not_admit_it(self):
        self.start_guarded(allow_clients=["10.0.0.0/8"])
        self.assert_health(1, "eu 127.0.0.1")

    def test_it_fails_if_no_broker_has_a_port(self):
        self.start_guarded()
        self.broker.nodes = {1001: self.broker.nodes[0]}
        self.assert_health(1, "must include node 1001")

    def test_it_fails_if_another_cluster_responds(self):
        self.start_guarded()
        self.assert_health(1, "scripted", destination={"bootstrap_servers": [self.broker.address], "cluster_id": "hub"})

    def test_a_dead_cluster_of_a_switch_passes_only_if_the_proxy_says_that_it_serves_the_other(self):
        admin = {"listen": f"127.0.0.1:{ports.free_ports()}"}
        self.start_guarded()
        dead = {"bootstrap_servers": [f"127.0.0.1:{ports.free_ports()}"]}
        self.assert_health(1, "needs `admin.listen`", switch={"peer": dead})
        self.start_guarded({"admin": admin})
        self.assert_health(0, "ok", switch={"peer": dead})
        standby = self.enterContext(ScriptedBroker(cluster_id="standby"))
        self.broker.close()
        self.assert_health(1, "the destination cannot", switch={"peer": {"bootstrap_servers": [standby.address]}})


class DestinationTls(TlsCase):
    def test_brokers_are_dialled_over_tls_and_nodes_are_learnt_over_it(self):
        tls = self.authority.server_context("broker")
        self.start(broker_tls=tls, destination={"tls": {"ca_file": self.authority / "ca.pem"}})
        wait_for_log(self.proxy, "node", "id=0")
        for node in (None, 0):
            client = self.client(node=node)
            upstream = self.assert_works(client)
            records = batch(5, payload=bytes(3_000_000))
            client.send("Produce", 9, produce(records, acks=0))
            self.assertEqual(len(records_of(upstream.request())), len(records))

    def test_both_sides_over_tls(self):
        tls = self.authority.server_context("broker")
        self.start(
            broker_tls=tls, destination={"tls": {"ca_file": self.authority / "ca.pem"}}, listener=self.listener_tls()
        )
        self.assert_works(self.client(self.authority.client_context()))

    def test_a_broker_that_asks_for_a_certificate_gets_ours(self):
        files = {"cert_file": self.authority / "friend.pem", "key_file": self.authority / "friend.key"}
        self.start(
            broker_tls=self.authority.server_context("broker", asks=True),
            destination={"tls": {"ca_file": self.authority / "ca.pem", **files, "lend_certificate": True}},
        )
        wait_for_log(self.proxy, "node", "id=0")
        self.assert_works(self.client())

    def test_a_source_may_have_a_certificate_of_its_own(self):
        self.authority.issue("link")
        files = lambda name: {"cert_file": self.authority / f"{name}.pem", "key_file": self.authority / f"{name}.key"}
        self.broker = self.enterContext(ScriptedBroker(tls=self.authority.server_context("broker", asks=True)))
        tls = {"ca_file": self.authority / "ca.pem", **files("friend"), "lend_certificate": True}
        own = {"destination_certificate": files("link"), "allow_clients": ["127.0.0.1"]}
        self.proxy = proxy_for(
            self.broker,
            sources=[
                mirrorpid.Source("eu", CLUSTER_ID, extra=own),
                mirrorpid.Source("us", OTHER_CLUSTER_ID),
            ],
            extra={"destination": {"bootstrap_servers": [self.broker.address], "tls": tls}},
        )
        self.enterContext(self.proxy)
        for source, shown in (("eu", "link"), ("us", "friend")):
            with self.subTest(source=source):
                client = Client(self.proxy.address(source))
                self.addCleanup(client.close)
                client.send("ApiVersions", 0)
                upstream, _ = self.upstream_of(client)
                self.assertEqual(upstream.sock.getpeercert()["subject"], ((("commonName", shown),),))

    def test_a_broker_whose_certificate_is_for_another_host_is_not_trusted(self):
        self.authority.issue("elsewhere", "DNS:elsewhere.example")
        self.start(
            broker_tls=self.authority.server_context("elsewhere"),
            destination={"tls": {"ca_file": self.authority / "ca.pem"}},
        )
        client = self.client()
        client.send("ApiVersions", 0)
        self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, "unreachable", "TLS: ")
        self.assertEqual(self.broker.dialled, 0)

    def test_a_server_name_is_the_certificate_s_name_but_sni_is_the_broker_s_host(self):
        self.authority.issue("named", "DNS:kafka.example")
        for host, sent in (("localhost", "localhost"), ("127.0.0.1", None)):
            with self.subTest(host=host):
                names = set()
                tls = self.authority.server_context("named")
                tls.sni_callback = lambda _socket, name, _context, names=names: names.add(name)
                self.broker = self.enterContext(ScriptedBroker(tls=tls))
                self.broker.nodes = {0: (host, self.broker.port)}
                destination = {
                    "bootstrap_servers": [f"{host}:{self.broker.port}"],
                    "tls": {"ca_file": self.authority / "ca.pem", "server_name": "kafka.example"},
                    "client": {"ssl.endpoint.identification.algorithm": "none"},
                }
                self.proxy = self.enterContext(proxy_for(self.broker, extra={"destination": destination}))
                wait_for_log(self.proxy, "node", "id=0")
                for node in (None, 0):
                    self.assert_works(self.client(node=node))
                command = [mirrorpid.program(), "check", "--connect", "--config", self.proxy.directory / "mirrorpid.yaml"]
                done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT)
                self.assertNotIn("cannot forward", done.stdout + done.stderr)
                self.assertEqual(names, {sent})

    def test_a_plain_broker_behind_a_tls_destination_is_told(self):
        self.start(destination={"tls": {"ca_file": self.authority / "ca.pem"}})
        before = log_size(self.proxy)
        client = self.client()
        client.send("ApiVersions", 0)
        while client.is_silent(0):
            self.broker.accept().close()  # a TLS hello: no frame size that a broker would take
        self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, "unreachable", "TLS: ", after=before)


if __name__ == "__main__":
    unittest.main()
