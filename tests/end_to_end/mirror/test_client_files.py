"""Client files and authentication against a real broker. A copy needs both the raw connections and librdkafka's."""

import contextlib
import itertools
import os
import select
import socket
import socketserver
import threading
import types
import unittest
from unittest import mock

from tests.end_to_end import copying, kafka, secured, versions
from tests.end_to_end.mirror import client_files
from tests.end_to_end.mirror.client_files import MARK, PASSWORD, STORE
from tests.end_to_end.mirror.identity_providers import REALM, Kdc, TokenEndpoint
from tests.end_to_end.mirror.test_copying import produce
from tests.support.authority import Authority
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import wait_until

TIMEOUT = 180
RECORDS = [(b"k", b"v")] * 3
NUMBERS = itertools.count()


class Broker(secured.SecuredCluster):
    """Adds Kerberos and the users of the client files. Resources without ACLs are open to everybody."""

    def __init__(self, authority, kdc):
        flags = [f"-Djava.security.krb5.conf={kdc.config}"]
        certified = {"mutual": "broker", "older": "broker"}
        super().__init__("4.4.0", authority, 10_000, certified=certified, jvm_flags=flags, extra=secured.AUTHORIZER)
        self.format_arguments = ["--add-scram", f"SCRAM-SHA-512=[name=scram,password={PASSWORD}]"]
        self.keytab = kdc.add("kafka/127.0.0.1")

    def _properties(self, node):
        return super()._properties(node) | {
            "allow.everyone.if.no.acl.found": "true",
            "sasl.kerberos.service.name": "kafka",
            "listener.name.older.ssl.enabled.protocols": "TLSv1.2",
            "listener.name.secure.sasl.enabled.mechanisms": ",".join([*secured.MECHANISMS, "GSSAPI"]),
            "listener.name.secure.plain.sasl.jaas.config": client_files.BROKER_USERS,
            "listener.name.secure.gssapi.sasl.jaas.config": "com.sun.security.auth.module.Krb5LoginModule required "
            f'useKeyTab=true storeKey=true keyTab="{self.keytab}" principal="kafka/127.0.0.1@{REALM}";',
        }


@contextlib.contextmanager
def recording_relay(address):
    """Yields the relay's address, and a list of what each of its clients has sent."""
    streams = []

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            streams.append(sent := bytearray())
            with contextlib.suppress(OSError), socket.create_connection(tuple(address.split(":"))) as broker:
                peers = {self.request: broker, broker: self.request}
                while (ready := select.select(list(peers), [], [], TIMEOUT)[0]) and (data := ready[0].recv(65536)):
                    if ready[0] is self.request:
                        sent.extend(data)
                    peers[ready[0]].sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}", streams
        finally:
            server.shutdown()


class Authentication(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.kdc = cls.enterClassContext(Kdc())
        cls.enterClassContext(mock.patch.dict(os.environ, cls.kdc.environment, no_proxy="127.0.0.1"))
        cls.authority = Authority()
        client_files.create_stores(cls.authority)
        cls.files = client_files.ClientFiles(cls.authority)
        cls.broker = cls.enterClassContext(Broker(cls.authority, cls.kdc))
        cls.broker.create_topic("orders")
        produce(cls.broker, "orders", RECORDS)

    def write(self, text):
        path = self.authority.directory / f"{next(NUMBERS)}.properties"
        path.write_bytes(text.encode())
        return str(path)

    def arguments(self, text, name, destination=None, address=None, topic="orders"):
        listener = "secure" if "SASL_SSL" in text else "mutual"
        cluster = types.SimpleNamespace(bootstrap=[address] if address else self.broker.login_bootstrap(listener))
        files = ["--source-config", self.write(text), "--destination-config", self.write(destination or text)]
        group = f"mirrorpid-{name}"  # as by default, so that no other mirror takes it for an application's
        return [cluster, cluster, topic, "--prefix", f"{name}.", "--group", group, "--accept", "open_copy", *files]

    def run_once(self, text, name, **options):
        code, output = copying.run("mirror", *self.arguments(text, name, **options), "--once", timeout=TIMEOUT)
        self.assertNotRegex(output, f"{MARK}|PRIVATE KEY|eyJ")
        return code, output

    def assert_copies(self, text, name, **options):
        code, output = self.run_once(text, name, **options)
        self.assertEqual(code, 0, output)
        self.assertEqual(self.broker.end_offset(f"{name}.orders", 0), len(RECORDS))

    def assert_refused(self, text, pattern, **options):
        code, output = self.run_once(text, "refused", **options)
        self.assertIn(code, (1, 2), output)
        self.assertRegex(output, pattern)

    def wait_for_copy(self, topic, end):
        wait_until(lambda: self.broker.leaders(topic) and self.broker.end_offset(topic, 0) == end, TIMEOUT, topic)

    def start_mirror(self, text, name, **options):
        mirror = copying.Mirror(*self.arguments(text, name, **options))
        self.addCleanup(mirror.kill)
        return mirror

    def service(self, text, listener="secure", **extra):
        """A proxy with a state topic, which only librdkafka's connections create and read."""
        cluster = {"bootstrap_servers": self.broker.login_bootstrap(listener)[0], "client_file": self.write(text)}
        state = {"topic": f"state-{next(NUMBERS)}", "partitions": 1}
        source = Source("eu", kafka.random_cluster_id())
        keys = {"destination": cluster, "state": state, **extra}
        return Mirrorpid([source], [], keys, cluster_id=self.broker.cluster_id)

    def test_every_form_copies(self):
        for name, text in self.files.accepted().items():
            with self.subTest(name):
                self.assert_copies(text, name)

    def test_a_failure_names_its_cause(self):
        for text, pattern in self.files.refused():
            with self.subTest(pattern):
                self.assert_refused(text, pattern)

    def test_a_suggested_acl_names_the_subject_of_the_client_certificate(self):
        secured.allow(self.broker, {secured.TOPIC: [secured.READ]}, "User:another", "barred.orders")
        mirror = self.start_mirror(self.files.accepted()["jks"], "barred")
        wait_until(lambda: "User:CN=mirror" in mirror.log(), TIMEOUT, "the suggested command")

    def test_the_certificate_must_name_the_host_unless_that_is_turned_off(self):
        address = self.broker.login_bootstrap("secure")[0].replace("127.0.0.1", "localhost")
        text = self.files.accepted()["intermediate-ca"]
        self.assert_refused(text, "not trusted: hostname mismatch", address=address)
        self.assert_copies(text + "ssl.endpoint.identification.algorithm=\n", "any-host", address=address)

    def test_librdkafka_also_enforces_the_truststore_and_the_tls_version(self):
        mutual = self.files.accepted()["jks"]
        self.assert_copies(mutual, "tls-1.2", address=self.broker.login_bootstrap("older")[0])
        for text in (mutual + "ssl.enabled.protocols=TLSv1.3\n", mutual.replace("trust.jks", "other.pem")):
            with contextlib.closing(self.service(text, "older")) as service:
                service.launch(fresh_ports=True)
                wait_until(lambda: "SSL handshake failed" in service.process.log(), TIMEOUT, "the handshake to fail")

    def test_oauth_over_https(self):
        endpoint = self.enterContext(TokenEndpoint("mirror", PASSWORD, tls=self.authority.server_context("broker")))
        trust = f'ssl.truststore.location="{self.authority / "trust.p12"}" ssl.truststore.password="{STORE}"'
        self.assert_copies(self.files.oauth(endpoint, f'{trust} scope="a b&c"'), "oauth")
        self.assertEqual(endpoint.forms[-1], {"grant_type": "client_credentials", "scope": "a b&c"})
        self.assert_refused(self.files.oauth(endpoint), "token endpoint's certificate is not trusted")
        self.assert_refused(self.files.oauth(endpoint, trust, secret=MARK), r"HTTP 401 \(invalid_client\)")

    def test_oauth_extensions_are_sent_on_every_connection(self):
        endpoint = self.enterContext(TokenEndpoint("mirror", PASSWORD))
        java = self.files.oauth(endpoint, 'extension_cluster="c" extension_pools="a,b"')
        settings = ["method=oidc", "client.id=mirror", f"client.secret={PASSWORD}", r"extensions=cluster=c,pools=a\,b"]
        settings.append(f"token.endpoint.url={endpoint.url}")
        kcat = self.files.sasl("OAUTHBEARER") + "".join(f"sasl.oauthbearer.{line}\n" for line in settings)
        java, kcat = (text.replace("SASL_SSL", "SASL_PLAINTEXT") for text in (java, kcat))
        with recording_relay(self.broker.login_bootstrap("login")[0]) as (address, streams):
            self.assert_copies(java, "extensions", destination=kcat, address=address)
        logins = [sent for sent in streams if b"auth=Bearer" in sent]
        self.assertEqual({b"librdkafka" in sent for sent in logins}, {True, False})
        for sent in logins:
            self.assertIn(b"\1cluster=c\1pools=a,b\1\1", sent)

    def test_a_mirror_stops_while_the_token_endpoint_does_not_respond(self):
        endpoint = self.enterContext(TokenEndpoint("mirror", PASSWORD))
        endpoint.responding.clear()
        mirror = self.start_mirror(self.files.oauth(endpoint), "stalled")
        wait_until(lambda: endpoint.forms and mirror.log().count("\n") > 2, TIMEOUT, "a log line after the two notes")
        self.assertEqual(mirror.terminate(), 0, mirror.log_tail())

    def test_each_cluster_has_its_own_kerberos_principal(self):
        reader, writer = self.kdc.add("reader"), self.kdc.add("writer")
        every_operation = 2
        secured.allow(self.broker, {secured.GROUP: [every_operation]}, "User:reader", "kerberos")
        # The mirrors of the other tests sync all groups.
        secured.allow(self.broker, {secured.GROUP: [secured.READ]}, "User:*", "kerberos")
        secured.allow(self.broker, {secured.TOPIC: [every_operation]}, "User:writer", "kerberos.orders")
        kcat = self.files.sasl("GSSAPI") + f"sasl.kerberos.keytab={writer}\nsasl.kerberos.principal=writer\n"
        with mock.patch.dict(os.environ, PATH=""):  # no kinit
            self.assert_copies(self.files.keytab(reader), "kerberos", destination=kcat)
        self.assertFalse((self.kdc.directory / "default-cache").exists())
        self.assert_refused(kcat + "sasl.kerberos.service.name=absent\n", "Kerberos service absent/127.0.0.1")

    def test_kerberos_ticket_cache(self):
        cache = self.kdc.directory / "cache"
        self.kdc.run("kinit", "-c", cache, "-kt", self.kdc.add("person"), "person")
        options = f'useTicketCache=true ticketCache="{cache}"'
        self.assert_copies(self.files.kerberos(options), "cache")
        self.assert_refused(self.files.kerberos(f"{options} principal=another"), "no Kerberos ticket")

    def test_yaml_names_client_files_for_the_state_topic_and_a_mirror(self):
        oauth = self.files.oauth(self.enterContext(TokenEndpoint("mirror", PASSWORD)))
        kerberos = self.files.keytab(self.kdc.add("service"))
        for name, source, destination in (("to-oauth", kerberos, oauth), ("to-kerberos", oauth, kerberos)):
            cluster = {"bootstrap_servers": self.broker.login_bootstrap("secure"), "client_file": self.write(source)}
            mirror = {"name": name, "group": name, "source": cluster, "topics": ["orders"], "topic_prefix": f"{name}."}
            mirror["accept"] = ["open_copy"]
            with self.service(destination, mirrors=[mirror], log={"level": "trace"}) as service:
                self.wait_for_copy(f"{name}.orders", len(RECORDS))
                wait_until(lambda: self.broker.leaders(service.extra["state"]["topic"]), TIMEOUT, "the state topic")
                self.assertNotRegex(service.stop(), f"{MARK}|eyJ")

    @unittest.skipUnless(versions.IS_LONG, "waits for tokens and tickets to expire")
    def test_mirrors_outlive_their_tokens_and_tickets(self):
        endpoint = self.enterContext(TokenEndpoint("mirror", PASSWORD, lifetime=15))
        texts = {"token": self.files.oauth(endpoint), "ticket": self.files.keytab(self.kdc.add("brief", lifetime=15))}
        self.broker.create_topic("late")
        mirrors = {name: self.start_mirror(text, name, topic="late") for name, text in texts.items()}
        wait_until(lambda: min(len(endpoint.forms), self.kdc.logins("brief")) >= 6, 2 * TIMEOUT, "several refreshes")
        produce(self.broker, "late", RECORDS)
        for name, mirror in mirrors.items():
            self.wait_for_copy(f"{name}.late", len(RECORDS))
            self.assertEqual(mirror.terminate(), 0, mirror.log_tail())
            self.assertNotIn("authentication failed", mirror.log())


if __name__ == "__main__":
    unittest.main()
