"""The proxy checks its clients, and logs in for them at the broker."""

import contextlib
import subprocess
import time
import unittest

from tests.end_to_end import secured
from tests.proxy.identify_case import MARK, IdentifyCase, plain_login, put
from tests.proxy.login_broker import LoginBroker
from tests.proxy.peers import TIMEOUT, wait_for_log
from tests.support import kafka_wire, mirrorpid, sasl
from tests.support.process import temporary_directory, wait_until


class Logins(IdentifyCase):
    def test_each_mechanism_and_handshake_arrives_as_the_user_s_principal(self):
        self.start()
        for mechanism, speak in (("PLAIN", sasl.plain), ("SCRAM-SHA-512", sasl.scram_sha_512)):
            for version in (0, 1):
                with self.subTest(mechanism=mechanism, version=version):
                    client = self.connect()
                    self.assertFalse(client.login(mechanism, version, speak("shop", f"{MARK}-shop")), "no lifetime")
                    self.assertEqual(self.principal(client), "key-shop")
        self.assertEqual(self.metric("logins_total"), 4)

    def test_another_mechanism_is_told_which_there_are(self):
        self.start()
        with self.assertRaises(secured.RefusedLogin) as refusal:
            self.connect().handshake("OAUTHBEARER", 1)
        self.assertEqual(refusal.exception.args, (33, ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]))

    def test_everyone_is_one_user(self):
        self.start(source={"identify": {"everyone": "billing"}, "allow_clients": ["127.0.0.1"]})
        self.assertEqual(self.principal(self.connect()), "key-billing")

    def test_a_session_is_renewed_in_place_also_after_it_has_expired_and_with_a_new_secret(self):
        self.start()
        self.broker.lifetime_ms = 4000
        client = self.log_in("billing")
        self.principal(client)
        self.secrets["key-billing"] = f"{MARK}-new"
        self.change_users(lambda: put(self.logins, "billing", plain_login("key-billing", f"{MARK}-new")))
        time.sleep(4)  # the session's lifetime
        for _ in range(20):
            client.send("Metadata", 12, {"topics": []})
        self.assertEqual([client.receive()["cluster_id"] for _ in range(20)], ["key-billing"] * 20)
        self.assertGreaterEqual(self.metric("logins_renewed_total"), 1)

    def test_a_broken_secret_holds_the_client_without_an_error_until_it_is_mended(self):
        self.start()
        other = self.log_in("shop")
        self.secrets["key-billing"] = f"{MARK}-new"
        began = time.monotonic()
        clients = [self.log_in("billing")]
        self.wait_for_metric("broker_login_failing", 1, user="billing", cluster=self.broker.address)
        clients += [self.log_in("billing") for _ in range(20)]
        for client in clients:
            client.send("Metadata", 12, {"topics": []})
        self.assertEqual(self.principal(other), "key-shop")
        put(self.logins, "billing", plain_login("key-billing", f"{MARK}-new"))
        self.assertEqual({client.receive()["cluster_id"] for client in clients}, {"key-billing"})
        self.assertLessEqual(self.broker.logins.count(("key-billing", False)), time.monotonic() - began + 1)
        self.assertEqual(self.metric("broker_login_failing"), 0)
        wait_for_log(self.proxy, "cannot log in at a broker", "user=billing", f"cluster={self.broker.address}")

    def test_a_broker_with_a_stale_password_does_not_slow_the_user_at_another(self):
        self.start()
        stale = self.enterContext(contextlib.closing(LoginBroker({"admin": self.secrets["admin"]})))
        self.broker.others = {1: stale.port}
        wait_for_log(self.proxy, "node", "id=1")
        for _ in range(10):
            waiting = self.enterContext(secured.Client(self.proxy.node_address("apps", 1)))
            waiting.login("PLAIN", 1, sasl.plain("shop", f"{MARK}-shop"))
        self.wait_for_metric("broker_login_failing", 1, user="shop")
        self.assertEqual({self.principal(self.log_in("shop")) for _ in range(30)}, {"key-shop"})
        self.assertEqual(self.metric("broker_login_failing", user="shop"), 1)

    def test_a_broker_s_limit_on_logins_is_no_broken_secret(self):
        self.start()
        self.broker.refusal = "[4f2a]: Too many connects"
        secret = self.secrets.pop("key-shop")
        client = self.log_in("shop")
        wait_until(lambda: self.metric("broker_logins_failed_total") > 1, TIMEOUT, "two refusals")
        self.assertEqual(self.metric("broker_login_failing"), 0)
        self.secrets["key-shop"] = secret
        self.assertEqual(self.principal(client), "key-shop")


class Changes(IdentifyCase):
    def test_a_user_is_added_and_revoked_without_closing_another_s_connection(self):
        self.start()
        other = self.log_in("shop")
        self.add_user("search")
        self.wait_for_metric("users", 3)
        wait_until(lambda: self.may_log_in("search"), TIMEOUT, "the new user")
        for folder, user in ((self.passwords, "search"), (self.logins, "billing")):
            revoked = self.log_in(user)
            self.principal(revoked)
            (folder / f"{user}.properties").unlink()
            self.assert_closed(revoked)
        self.assertFalse(self.may_log_in("search"))
        self.assertEqual(self.principal(other), "key-shop")

    def test_a_second_folder_rotates_a_password_and_no_number_of_such_changes_closes_a_connection(self):
        self.start()
        clients = [self.log_in("shop"), self.log_in("billing")]
        for number in range(4):  # older configurations are drained after three reloads
            folder = temporary_directory("passwords-")
            put(folder, "billing", f"sasl.username=billing\nsasl.password={MARK}-{number}\n")
            self.source.extra["identify"]["passwords"][1:] = [str(folder)]
            self.change_users(self.proxy.replace_config)
            wait_until(lambda n=number: self.may_log_in("billing", f"{MARK}-{n}"), TIMEOUT, "the new password")
        self.assertTrue(self.may_log_in("billing"))
        self.assertFalse(self.may_log_in("billing", f"{MARK}-2"))
        self.assertEqual([self.principal(client) for client in clients], ["key-shop", "key-billing"])

    def test_a_connection_from_before_a_reload_is_revoked_too(self):
        self.start()
        client = self.log_in("shop")
        self.proxy.extra["limits"]["in_flight_max"] = 100
        self.proxy.replace_config()
        wait_for_log(self.proxy, "configuration taken")
        self.assertEqual(self.principal(client), "key-shop")
        (self.passwords / "shop.properties").unlink()
        self.assert_closed(client)

    def test_a_broken_file_or_folder_keeps_its_last_content(self):
        self.start()
        put(self.logins, "billing", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n")
        self.passwords.rename(self.passwords.with_suffix(".away"))
        self.addCleanup(self.passwords.with_suffix(".away").rename, self.passwords)
        self.wait_for_metric("user_file_problems", 2)
        self.assertEqual(self.principal(self.log_in("billing")), "key-billing")
        wait_for_log(self.proxy, "billing.properties", "needs username and password")


class Versions(IdentifyCase):
    def test_a_client_is_not_offered_a_newer_sasl_authenticate_than_the_proxy_answers(self):
        key = kafka_wire.APIS["SaslAuthenticate"].key
        broker = LoginBroker(self.secrets)
        broker.api_keys = [one | {"max_version": 3} if one["api_key"] == key else one for one in broker.api_keys]
        self.start(broker=broker)
        offered = self.connect().call("ApiVersions", 3)["api_keys"]
        self.assertEqual([one["max_version"] for one in offered if one["api_key"] == key], [2])
        self.assertEqual(self.principal(self.log_in("shop")), "key-shop")


class OwnClients(IdentifyCase):
    def test_a_mirror_that_takes_the_listener_for_a_broker_is_told_so_before_its_login(self):
        self.start()
        listener = ":".join(map(str, self.proxy.address("apps")))
        words = ["mirror", "--from", listener, "--source-config", self.passwords / "shop.properties"]
        words += ["--to", self.broker.address, "orders", "--dry-run"]
        done = subprocess.run([mirrorpid.program(), *words], capture_output=True, text=True, timeout=120, check=False)
        self.assertIn("Use the brokers' addresses", done.stdout + done.stderr)
        self.assertEqual(self.metric("logins_total"), 0)


class Strangers(IdentifyCase):
    def test_they_take_no_place_of_a_limit_and_share_one_request_to_the_broker(self):
        self.start(limits={"connections_max": 2})
        strangers = [self.connect() for _ in range(100)]
        before = len(self.broker.requests)
        for stranger in strangers:
            stranger.send("ApiVersions", 3)
        self.assertEqual({stranger.receive()["error_code"] for stranger in strangers}, {0})
        self.assertLess(len(self.broker.requests) - before, 30)
        for user in ("shop", "billing"):
            self.assertEqual(self.principal(self.log_in(user)), f"key-{user}")
        self.assert_closed(self.log_in("shop"))  # after its login, so it cannot look like a wrong password

    def test_their_frames_and_their_time_are_limited(self):
        self.start()
        slow, large, talkative = self.connect(), self.connect(), self.connect()
        slow.handshake("PLAIN", 1)
        large.sock.sendall((5000).to_bytes(4, "big") + bytes(100))
        for _ in range(6):
            talkative.call("ApiVersions", 0)
        talkative.send("ApiVersions", 0)
        for client in (large, talkative, slow):
            self.assert_closed(client)
        self.assertEqual(self.broker.relayed(), [])


class Check(IdentifyCase):
    def test_it_lists_the_users_and_tries_their_logins(self):
        code, output = self.check()
        self.assertEqual(code, 0, output)
        self.assertIn("identifies billing, shop", output)
        self.secrets["key-shop"] = "other"
        code, output = self.check("--connect")
        self.assertNotEqual(code, 0)
        self.assertIn("cannot log in for user shop", output)

    def test_it_names_each_fault_of_the_files_at_its_place(self):
        put(self.logins, "billing", f"security.protocol=SASL_SSL\nsasl.pasword={MARK}\n")
        put(self.passwords, "search", plain_login("shop", MARK))
        put(self.passwords, "audit", plain_login("audit", MARK))
        put(self.passwords, "two words", "")
        put(self.passwords, "emptied", "")
        code, output = self.check()
        self.assertEqual(code, 2, output)
        self.assertIn("billing.properties:2:1: sasl.pasword is not supported", output)
        self.assertRegex(output, r"yaml:\d+:\d+: the files of users search and shop have the same login name")
        self.assertRegex(output, r"yaml:\d+:\d+: user audit has no file audit.properties")
        self.assertIn("emptied.properties: has no name and password", output)
        self.assertIn("two words.properties: the name of its user", output)


if __name__ == "__main__":
    unittest.main()
