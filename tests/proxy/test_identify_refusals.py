"""Each way in which a listener with `identify` could let the wrong person in."""

import base64
import unittest

from tests.end_to_end import secured
from tests.end_to_end.mirror.identity_providers import TokenEndpoint
from tests.proxy.identify_case import MARK, IdentifyCase, plain_login, put
from tests.proxy.login_broker import LoginBroker
from tests.proxy.peers import TIMEOUT, wait_for_log
from tests.support import kafka_wire, sasl
from tests.support.authority import Authority
from tests.support.process import wait_until


def say(*tokens):
    for token in tokens:
        yield token.encode()


class WrongPerson(IdentifyCase):
    def refusal_of(self, mechanism, speaker):
        with self.assertRaises(secured.RefusedLogin) as refusal:
            self.connect().login(mechanism, 1, speaker)
        self.assertEqual(refusal.exception.args[0], 58)
        return refusal.exception.args

    def start_with_certificates(self, subjects):
        self.authority = authority = Authority()
        for name in ("server", "admin", "billing", "shop", "billing/O=Other", "billing-2"):
            authority.issue(name.replace("/O=", "-"), subject=f"/CN={name}")
        files = {name: {"cert_file": authority / f"{name}.pem", "key_file": authority / f"{name}.key"}
                 for name in ("server", "admin")}
        for user in ("billing", "shop"):
            put(self.logins, user, f"security.protocol=SSL\nssl.certificate.location={authority / user}.pem\n"
                                   f"ssl.key.location={authority / user}.key\n")
        put(self.logins, "bare", "")
        tls = files["server"] | {"client_ca_file": authority / "ca.pem"}
        self.start(
            source={"tls": tls, "identify": {"subjects": subjects}},
            broker=LoginBroker({}, authority.server_context("server", asks=True)),
            destination={"tls": files["admin"] | {"ca_file": authority / "ca.pem"}},
        )

    def connect_as(self, certificate):
        return self.connect(self.authority.client_context(certificate))

    def test_a_request_behind_a_failed_or_missing_login_reaches_no_broker(self):
        self.start()
        handshake = kafka_wire.request_frame("SaslHandshake", 1, 1, {"mechanism": "PLAIN"})
        wrong, right = (
            kafka_wire.request_frame("SaslAuthenticate", 2, 2, {"auth_bytes": f"\0shop\0{password}".encode()})
            for password in ("wrong", f"{MARK}-shop")
        )
        metadata = kafka_wire.request_frame("Metadata", 12, 3, {"topics": []})
        for frames, responses in (((handshake, wrong, right), 2), ((handshake,), 1), ((), 0), ((right,), 0)):
            client = self.connect()
            client.sock.sendall(b"".join((*frames, metadata)))
            for _ in range(responses):
                kafka_wire.read_frame(client.sock)
            self.assert_closed(client)
        self.assertEqual(self.broker.relayed(), [])
        self.assertNotIn(("key-shop", True), self.broker.logins)

    def test_a_user_without_a_file_does_not_become_the_administrator(self):
        (self.logins / "shop.properties").unlink()
        self.start()
        self.assert_closed(self.log_in("shop"))
        self.assertEqual(self.broker.relayed(), [])

    def test_a_user_without_a_certificate_does_not_borrow_the_administrator_s(self):
        self.start_with_certificates({"CN=billing": "bare"})

        def is_refused():  # a reset can overtake the broker's TLS alert, and looks like an outage
            self.connect_as("billing").send("Metadata", 12, {"topics": []})
            return self.metric("broker_login_failing", user="bare")

        wait_until(is_refused, TIMEOUT, "the broker to ask for a certificate")
        self.assertEqual(self.broker.relayed(), [])

    def test_no_claim_counts_but_the_password(self):
        self.start()
        self.refusal_of("PLAIN", say(f"billing\0shop\0{MARK}-shop"))
        self.refusal_of("SCRAM-SHA-512", say("n,a=billing,n=shop,r=abc"))
        self.refusal_of("SCRAM-SHA-512", say("n,,n=shop,r=abc,tokenauth=true"))
        client = self.connect()
        client.login("SCRAM-SHA-512", 1, say("n,,n=billing,r=abc"))
        client.send("Metadata", 12, {"topics": []})
        self.assert_closed(client)
        client = self.connect()
        client.client_id = "billing"
        client.login("PLAIN", 1, sasl.plain("shop", f"{MARK}-shop"))
        self.assertEqual(self.principal(client), "key-shop")

    def test_a_recorded_scram_login_cannot_be_repeated(self):
        self.start()
        tokens = []

        def record(speaker):
            tokens.append(speaker.send(None))
            tokens.append(speaker.send((yield tokens[0])))
            yield tokens[1]

        self.connect().login("SCRAM-SHA-512", 1, record(sasl.scram_sha_512("shop", f"{MARK}-shop")))
        self.refusal_of("SCRAM-SHA-512", say(*(token.decode() for token in tokens)))
        wait_for_log(self.proxy, "login refused", "nonce")

    def test_a_file_without_a_password_matches_nobody(self):
        put(self.passwords, "shop", plain_login("shop", ""))
        put(self.passwords, "billing", plain_login("billing", "left-over").replace("=PLAIN\n", "=OAUTHBEARER\n"))
        put(self.passwords, "open", "")
        self.start()
        for name, password in (("shop", ""), ("billing", "left-over"), ("open", ""), ("", "")):
            self.assertFalse(self.may_log_in(name, password))
        self.refusal_of("SCRAM-SHA-512", sasl.scram_sha_512("shop", ""))

    def test_a_login_name_in_two_files_is_not_the_newcomer_s(self):
        self.add_user("search")
        put(self.passwords, "search", plain_login("billing", f"{MARK}-search"))
        self.start()
        self.assertFalse(self.may_log_in("billing", f"{MARK}-search"))
        self.assertEqual(self.principal(self.log_in("billing")), "key-billing")
        self.change_users(lambda: put(self.passwords, "search", plain_login("shop", f"{MARK}-search")))
        self.assertFalse(self.may_log_in("shop", f"{MARK}-search"))
        self.assertEqual(self.principal(self.log_in("shop")), "key-shop")

    def test_a_login_name_that_two_unrelated_users_claim_admits_neither(self):
        for user in ("billing", "shop"):
            put(self.passwords, user, plain_login("app", f"{MARK}-{user}"))
        self.start()
        self.assertFalse(self.may_log_in("app", f"{MARK}-billing") or self.may_log_in("app", f"{MARK}-shop"))

    def test_later_logins_and_delegation_tokens_are_not_forwarded(self):
        self.start()
        offered = {api["api_key"] for api in self.connect().call("ApiVersions", 3)["api_keys"]}
        self.assertEqual(offered & {17, 36, 38}, {17, 36})
        for key in (17, 36, 38, 39, 40, 41):
            client = self.log_in("shop")
            self.principal(client)
            client.sock.sendall(kafka_wire.frame(kafka_wire.request_header(key, 1, 9, "tests", False) + bytes(16)))
            self.assert_closed(client)
        self.assertEqual(set(self.broker.relayed()), {"Metadata"})

    def test_only_the_whole_subject_counts_and_its_removal_closes_its_connections(self):
        subjects = {"CN=billing": "billing", "subject=CN=shop": "shop"}  # as openssl prints it
        self.start_with_certificates(subjects)
        for certificate in ("billing-Other", "billing-2"):
            client = self.connect_as(certificate)
            client.send("Metadata", 12, {"topics": []})
            self.assert_closed(client)
        wait_for_log(self.proxy, "login refused", "O=Other,CN=billing")
        billing, shop = self.connect_as("billing"), self.connect_as("shop")
        self.assertEqual(self.principal(billing), "billing")
        subjects["CN=billing"] = "shop"
        self.proxy.replace_config()
        self.assert_closed(billing)
        self.assertEqual(self.principal(shop), "shop")

    def test_users_share_no_tls_session(self):
        self.start_with_certificates({"CN=billing": "billing", "CN=shop": "shop"})
        order = ["billing", "shop", "billing", "shop"]
        self.assertEqual([self.principal(self.connect_as(user)) for user in order], order)

    def test_users_share_no_token(self):
        endpoint = self.enterContext(TokenEndpoint("billing", f"{MARK}-billing"))
        for user in ("billing", "shop"):
            put(self.logins, user, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"
                f"sasl.oauthbearer.token.endpoint.url={endpoint.url}\nsasl.oauthbearer.client.id={user}\n"
                f"sasl.oauthbearer.client.secret={MARK}-{user}\n")
        self.start()
        self.assertEqual(self.principal(self.log_in("billing")), "billing")
        self.log_in("shop")
        wait_for_log(self.proxy, "cannot log in at a broker", "user=shop", "HTTP 401")

    def test_a_name_on_the_wire_is_no_path_and_shows_no_existence(self):
        (self.passwords / "inner").mkdir()
        put(self.passwords / "inner", "hidden", plain_login("inner/hidden", MARK))
        self.start()
        names = ("shop", "nobody", "inner/hidden", f"../{self.logins.name}/shop", "shop.properties")
        self.assertEqual(len({self.refusal_of("PLAIN", sasl.plain(name, MARK)) for name in names}), 1)
        self.assertEqual(len({self.refusal_of("SCRAM-SHA-512", sasl.scram_sha_512(name, MARK)) for name in names}), 1)

        def challenge(name):
            client = self.connect()
            client.handshake("SCRAM-SHA-512", 1)
            response = client.call("SaslAuthenticate", 2, {"auth_bytes": f"n,,n={name},r=abc".encode()})
            _, salt, iterations = response["auth_bytes"].split(b",")
            return base64.b64decode(salt[2:]), iterations

        self.assertEqual(challenge("nobody"), challenge("nobody"))
        self.assertNotEqual(challenge("nobody"), challenge("somebody"))
        self.assertEqual(len({(len(salt), count) for salt, count in map(challenge, names)}), 1)
        self.assertNotIn("nobody", self.proxy.log())


if __name__ == "__main__":
    unittest.main()
