"""What the tests of a port with routing by SNI share."""

import contextlib
import ssl

from tests.proxy.peers import (
    CLUSTER_ID,
    OTHER_CLUSTER_ID,
    Client,
    ScriptedBroker,
    SessionCase,
    batch,
    log_size,
    produce,
    proxy_for,
    records_of,
    wait_for_log,
)
from tests.support import kafka_batch, ports
from tests.support.authority import Authority
from tests.support.mapping import mapped, region_of
from tests.support.mirrorpid import NamedSource

CLUSTER_IDS = {"eu": CLUSTER_ID, "us": OTHER_CLUSTER_ID, "ap": "q1Sh-9_ISia_zwGINzRvyQ"}
TLS_VERSIONS = (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)


class SteppedTls:
    """Stands for a TLS socket whose ClientHello the test sends by itself, over `plain`."""

    def __init__(self, plain, context, name):
        self.plain = plain
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=name)
        with contextlib.suppress(ssl.SSLWantReadError):
            self._tls.do_handshake()
        self.hello = self._outgoing.read()

    def _complete(self, step, *arguments):
        while True:
            try:
                return step(*arguments)
            except ssl.SSLWantReadError:
                pass
            finally:
                if self._outgoing.pending:
                    self.plain.sendall(self._outgoing.read())
            data = self.plain.recv(1 << 16)
            if not data:
                raise ConnectionResetError("closed by the proxy")
            self._incoming.write(data)

    def sendall(self, data):
        self._complete(self._tls.write, data)

    def recv(self, count):
        return self._complete(self._tls.read, count)

    def close(self):
        self.plain.close()


class SharedPortCase(SessionCase):
    """The hub's certificate covers *.hub.example. eu and us each have a CA for their clients."""

    @classmethod
    def setUpClass(cls):
        cls.hub = Authority()
        cls.hub.issue("hub", "DNS:*.hub.example")
        cls.client_cas = {name: Authority() for name in ("eu", "us")}
        for authority in cls.client_cas.values():
            authority.issue("tool")

    def setUp(self):
        self.port = ports.free_ports()
        self.broker = self.enterContext(ScriptedBroker())

    def source(self, name, tls=None, advertised_port=443, **extra):
        tls = self.hub.files("hub") | (tls or {})
        return NamedSource(
            name, CLUSTER_IDS[name], listen_port=self.port, tls=tls, advertised_port=advertised_port, extra=extra
        )

    def certified_source(self, name, **extra):
        """Its clients need a certificate from its own CA."""
        return self.source(name, {"client_ca_file": self.client_cas[name] / "ca.pem"}, **extra)

    def start(self, *sources, **options):
        sources = sources or (self.source("eu"), self.source("us"))
        self.proxy = self.enterContext(proxy_for(self.broker, sources=sources, **options))
        wait_for_log(self.proxy, "node", "id=0")

    def add_broker(self, node):
        broker = self.enterContext(ScriptedBroker(node))
        self.broker.nodes = broker.nodes = self.broker.nodes | broker.nodes
        return broker

    def context(self, certified_by=None, version=None):
        context = self.hub.client_context()
        if certified_by:
            context.load_cert_chain(*self.client_cas[certified_by].files("tool").values())
        if version:
            context.minimum_version = context.maximum_version = version
        return context

    def connect(self, name, tls=None, session=None):
        client = Client(("127.0.0.1", self.port), tls or self.context(), name, session)
        self.addCleanup(client.close)
        return client

    def connect_plain(self):
        client = Client(("127.0.0.1", self.port))
        self.addCleanup(client.close)
        return client

    def connect_stepped(self, name, tls=None):
        """A client that has sent nothing yet, with its plain socket and its ClientHello."""
        client = self.connect_plain()
        client.sock = SteppedTls(client.sock, tls or self.context(), name)
        return client, client.sock.plain, client.sock.hello

    def assert_served(self, client, source, broker=None, region=None):
        """A batch arrives at the broker with the source's region. Returns both ends of the session."""
        client.send("Produce", 9, produce(batch(5)))
        upstream, request = self.upstream_of(client, broker)
        (forwarded,) = kafka_batch.split(records_of(request))
        self.assertEqual(forwarded.producer_id, mapped(region or region_of(CLUSTER_IDS[source]), 5))
        upstream.answer(request)
        self.assertEqual(client.response("Produce", 9)[0], request.correlation_id)
        return client, upstream

    def session_of(self, source):
        return self.assert_served(self.connect(f"{source}.hub.example"), source)

    def assert_goes_on(self, client, upstream):
        client.send("ListOffsets", 1)
        request = upstream.request()
        upstream.answer(request)
        self.assertEqual(client.response("ListOffsets", 1)[0], request.correlation_id)

    def assert_refused(self, connect, *texts):
        """During the handshake or after it, with a log line that has the texts. No broker is dialled."""
        lines, dialled = log_size(self.proxy), self.broker.dialled
        with contextlib.suppress(ssl.SSLError, ConnectionError):
            client = connect()
            client.send("Produce", 9, produce(batch(5)))
            self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, *texts, after=lines)
        self.assertEqual(self.broker.dialled, dialled)

    def assert_unrecognized(self, name):
        tls = self.context()
        tls.check_hostname = False
        with self.assertRaisesRegex(ssl.SSLError, "unrecognized.name"):
            self.connect(name, tls)
