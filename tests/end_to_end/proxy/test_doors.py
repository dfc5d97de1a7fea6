"""Who gets in, at real brokers that ask for a login, for certificates and for permissions: TLS on either side of
mirrorpid and on both, and what is wrong with a certificate told in the log."""

import shutil
import unittest

from tests.end_to_end import kafka, programs, secured
from tests.support import kafka_batch, kafka_wire
from tests.support.authority import Authority
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import wait_until

TIMEOUT = 120
SOURCE_ID, OTHER_SOURCE_ID = "MkU3OEVBNTcwNTJENDM2Qg", "4L6g3nShT-eMCtK--X86sw"
RECORDS = 500
TOPIC_AUTHORIZATION_FAILED = 29
LOGIN = "SCRAM-SHA-512"
OLDER = {"ciphers": ["ECDHE-ECDSA-AES128-GCM-SHA256"]}  # of TLS 1.2, which alone is spoken then
NEWER = {"min_version": "1.3"}


class Doors(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        programs.check_built()
        if not shutil.which("openssl"):
            raise unittest.SkipTest("the openssl command, which makes the certificates, is not installed")
        cls.authority = Authority()
        for name in ("broker", "server", "eu", "us"):
            cls.authority.issue(name)
        cls.authority.issue("elsewhere", "DNS:elsewhere.example")
        cls.authority.issue("expired", days=0)
        cls.authority.issue_self_signed("self-signed")
        certified = {"mutual": "broker", "elsewhere": "elsewhere", "expired": "expired", "selfsigned": "self-signed"}
        # Debian 12's librdkafka cannot log in by SCRAM at brokers from 4.0 on.
        cls.cluster = cls.enterClassContext(
            secured.SecuredCluster("3.9.2", cls.authority, 0, certified=certified, extra=secured.AUTHORIZER)
        )
        rights = {secured.TOPIC: [secured.READ, secured.WRITE], secured.GROUP: [secured.READ]}
        secured.allow(cls.cluster, rights, name="open")

    def proxy(self, listener, source=None, tls=None, more_sources=()):
        """`tls`: of the way to the brokers, which then is TLS; `source`: more keys of the source."""
        destination = {"bootstrap_servers": self.cluster.login_bootstrap(listener), "cluster_id": self.cluster.cluster_id}
        if listener in secured.PROTOCOLS:
            properties = {**secured.librdkafka_properties(listener, self.authority), "sasl.mechanism": LOGIN}
            destination["client"] = properties
        if tls is not None:
            destination["tls"] = {"ca_file": self.authority / "ca.pem", **tls}
        sources = [Source("eu", SOURCE_ID, extra=source or {}), *more_sources]
        return self.enterContext(Mirrorpid(sources, bootstrap=[], extra={"destination": destination}))

    def certificate(self, name):
        return {"cert_file": self.authority / f"{name}.pem", "key_file": self.authority / f"{name}.key"}

    def assert_serves(self, proxy, listener, case):
        """Java's and librdkafka's producers and groups, with a login and permissions."""
        address = proxy.address("eu")
        properties = secured.java_properties(address, listener, LOGIN, self.authority)
        file = proxy.directory / "client.properties"
        file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        load = ["--num-records", RECORDS, "--record-size", 100, "--throughput", -1, "--producer.config", file]
        self.assertIn(f"{RECORDS} records sent", self.cluster.tool("ProducerPerformance", "--topic", "open", *load))
        login = {**secured.librdkafka_properties(listener, self.authority), "sasl.mechanism": LOGIN}
        more = " ".join(f"{name}={value}" for name, value in login.items())
        (done,) = programs.load(programs.load_command(address, "open", "lz4", RECORDS, 1, 1, set=more))
        self.assertEqual(done["acknowledged"], RECORDS)
        read = programs.consume(address, "open", group="open", set=more)
        self.assertGreaterEqual(read["records"], 2 * RECORDS, case)
        options = ["--group-id", "open", "--max-messages", RECORDS, "--reset-policy", "earliest"]
        options += ["--consumer.config", file, "--bootstrap-server", properties["bootstrap.servers"]]
        self.assertIn("records_consumed", self.cluster.tool("VerifiableConsumer", "--topic", "open", *options))

    def test_1_producers_and_groups_over_tls_on_either_side_and_on_both(self):
        """At first, while the topic is small."""
        self.cluster.create_topic("open")
        server = self.certificate("server")
        cases = {
            "TLS from clients": (self.proxy("login", {"tls": {**server, **NEWER}}), "secure"),
            "TLS to brokers": (self.proxy("secure", tls=NEWER), "login"),
            "TLS 1.2 on both sides": (self.proxy("secure", {"tls": {**server, **OLDER}}, OLDER), "secure"),
            "TLS 1.3 on both sides": (self.proxy("secure", {"tls": {**server, **NEWER}}, NEWER), "secure"),
        }
        for case, (proxy, listener) in cases.items():
            with self.subTest(case=case):
                self.assert_serves(proxy, listener, case)
                self.assertNotIn(secured.PASSWORD, proxy.log())

    def produce(self, connection, topic):
        records = kafka_batch.build([(b"k", b"v")], producer_id=5, producer_epoch=0, base_sequence=0)
        body = {"topic_data": [{"name": topic, "partition_data": [{"index": 0, "records": records}]}]}
        return connection.call("Produce", 9, body)["responses"][0]["partition_responses"][0]["error_code"]

    def test_brokers_judge_a_client_by_its_own_login(self):
        self.cluster.create_topic("closed")
        client = secured.Client(self.proxy("login").address("eu"))
        self.addCleanup(client.close)
        client.login(LOGIN, 1)
        self.assertEqual(self.produce(client, "closed"), TOPIC_AUTHORIZATION_FAILED)

    def test_brokers_give_each_source_the_rights_of_its_certificate(self):
        for name in ("eu", "us"):
            self.cluster.create_topic(f"{name}-orders")
            rights = {secured.TOPIC: [secured.WRITE]}
            secured.allow(self.cluster, rights, principal=f"User:CN={name}", name=f"{name}-orders")
        local = {"allow_clients": ["127.0.0.0/8"]}
        other = Source("us", OTHER_SOURCE_ID, extra=local | {"destination_certificate": self.certificate("us")})
        own = local | {"destination_certificate": self.certificate("eu")}
        tls = {**self.certificate("broker"), "lend_certificate": True}
        proxy = self.proxy("mutual", own, tls, more_sources=[other])
        for source, allowed, denied in (("eu", "eu-orders", "us-orders"), ("us", "us-orders", "eu-orders")):
            with self.subTest(source=source), kafka_wire.Connection(*proxy.address(source)) as client:
                self.assertEqual(self.produce(client, allowed), 0)
                self.assertEqual(self.produce(client, denied), TOPIC_AUTHORIZATION_FAILED)

    def assert_closed(self, proxy, *texts):
        """Whoever comes is let go at once, and the log says why."""
        with kafka_wire.Connection(*proxy.address("eu")) as client:
            with self.assertRaises((kafka_wire.Closed, ConnectionError)):
                client.call("ApiVersions", 0)
        wait_until(
            lambda: any(all(text in line for text in texts) for line in proxy.log().splitlines()),
            TIMEOUT,
            f"a line with {texts}: {proxy.log()}",
        )

    def test_what_is_wrong_with_a_broker_s_certificate_is_told(self):
        own = {**self.certificate("eu"), "lend_certificate": True}
        stranger = Authority()
        cases = {
            "elsewhere": ("elsewhere", {}, "mismatch"),
            "expired": ("expired", {}, "expired"),
            "selfsigned": ("selfsigned", {}, "self"),
            "of an unknown authority": ("mutual", {"ca_file": stranger / "ca.pem"}, "issuer certificate"),
        }
        for case, (listener, tls, says) in cases.items():
            with self.subTest(case=case):
                self.assert_closed(self.proxy(listener, tls={**own, **tls}), "unreachable", "TLS: ", says)

    def test_a_broker_that_misses_a_certificate_is_told(self):
        self.assert_closed(self.proxy("mutual", tls={}), "the broker closed", "certificate")


if __name__ == "__main__":
    unittest.main()
