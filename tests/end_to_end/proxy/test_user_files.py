"""Users' files before a real broker, whose ACLs let each principal see only the topic of its own name."""

import contextlib
import subprocess
import unittest

from tests.end_to_end import secured
from tests.end_to_end.switch.logins import MARK, SCRAM, LoginCluster, put
from tests.proxy.peers import CLUSTER_ID, wait_for_log
from tests.support import kafka_wire, mirrorpid, sasl
from tests.support.authority import Authority
from tests.support.process import temporary_directory, wait_until

USERS = ("billing", "shop")
PROVIDER = {
    "config.providers": "env",
    "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
}
VARIABLES = {"KAFKA_USER": secured.USER, "KAFKA_PASSWORD": secured.PASSWORD, "SHOP_PASSWORD": f"{MARK}-shop"}


class UserFiles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        authority = Authority()
        authority.issue("broker")
        cls.cluster = cls.enterClassContext(LoginCluster("4.4.0", authority, USERS, session_ms=5000))
        cls.cluster.allow_mirrorpid()
        for user in USERS:
            cls.cluster.allow_own_names(user)
            cls.cluster.create_topic(user)
        variables = {"sasl.username": "${env:KAFKA_USER}", "sasl.password": "${env:KAFKA_PASSWORD}"}
        cls.own = cls.cluster.with_password("shop", SCRAM) | PROVIDER | variables

    def start(self, user, login, passwords=None):
        self.folder, own = temporary_directory("logins-"), temporary_directory("own-")
        put(self.folder, user, login)
        put(own, "own", self.own)
        destination = {"bootstrap_servers": self.cluster.login_bootstrap("secure"), "logins": str(self.folder)}
        extra = {"destination": destination | {"client_file": str(own / "own.properties")}}
        identify = {"passwords": [str(passwords or self.folder)]}
        source = mirrorpid.Source("apps", CLUSTER_ID, extra={"identify": identify})
        self.proxy = self.enterContext(mirrorpid.Mirrorpid([source], [], extra, env=VARIABLES))
        wait_for_log(self.proxy, "serving")

    def check(self):
        command = [mirrorpid.program(), "check", "--config", self.proxy.directory / "mirrorpid.yaml"]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False, env=VARIABLES)

    def log_in(self, name, password):
        client = self.enterContext(secured.Client(self.proxy.address("apps")))
        client.login("PLAIN", 1, sasl.plain(name, password))
        return client

    def try_log_in(self, name, password):
        try:
            return self.log_in(name, password)
        except secured.RefusedLogin:
            return None

    @staticmethod
    def topics_of(client):
        return {topic["name"] for topic in client.call("Metadata", 9, {"topics": None})["topics"]} & set(USERS)

    def test_a_file_with_the_variables_of_client_file_has_mirrorpid_s_permissions_and_a_warning(self):
        self.start("shop", self.own)
        self.assertEqual(self.topics_of(self.log_in(secured.USER, secured.PASSWORD)), set(USERS))
        for output in (self.proxy.log(), self.check().stderr):
            self.assertIn(f"as User:{secured.USER}, which is mirrorpid's own login", output)

    def test_a_connection_with_mirrorpid_s_login_ends_when_its_user_gets_its_own(self):
        login, passwords = self.cluster.with_password("shop", SCRAM), temporary_directory("passwords-")
        put(passwords, "shop", login)
        self.start("shop", self.own, passwords)
        privileged = self.log_in("shop", f"{MARK}-shop")
        self.assertEqual(self.topics_of(privileged), set(USERS))
        put(self.folder, "shop", login)
        wait_for_log(self.proxy, "connection closed", "another password or identity")
        with self.assertRaises((kafka_wire.Closed, ConnectionError)):
            kafka_wire.read_frame(privileged.sock)

        def has_own_permissions():
            with contextlib.suppress(kafka_wire.Closed, ConnectionError):  # each thread takes the file at its next tick
                return self.topics_of(self.log_in("shop", f"{MARK}-shop")) == {"shop"}
            return False

        wait_until(has_own_permissions, 60, "a connection with the user's own login")

    def test_a_variable_without_its_provider_is_no_password(self):
        login = self.cluster.with_password("shop", SCRAM) | {"sasl.password": "${env:SHOP_PASSWORD}"}
        self.start("shop", login)
        self.assertIsNone(self.try_log_in("shop", "${env:SHOP_PASSWORD}"))
        self.assertRegex(self.check().stderr, r"shop.properties:5:1: .* declare its provider in config.providers")
        reload = [mirrorpid.program(), "reload", "--process", str(self.proxy.process.pid)]
        self.assertIn(b"a user's file has a fault", subprocess.run(reload, capture_output=True, check=False).stderr)
        put(self.folder, "shop", login | PROVIDER)
        client = wait_until(lambda: self.try_log_in("shop", f"{MARK}-shop"), 60, "the corrected file")
        self.assertEqual(self.topics_of(client), {"shop"})

    def test_the_connection_of_a_leaked_password_ends_with_its_rotation(self):
        login = self.cluster.with_password("billing", SCRAM)
        self.start("billing", login)
        leaked = self.log_in("billing", f"{MARK}-billing")
        self.assertEqual(self.topics_of(leaked), {"billing"})
        change = ("--alter", "--user", "billing", "--add-config", f"{SCRAM}=[password={MARK}-new]")
        self.cluster.tool("ConfigCommand", "--bootstrap-server", self.cluster.bootstrap[0], *change)
        put(self.folder, "billing", login | {"sasl.password": f"{MARK}-new"})
        with self.assertRaises((kafka_wire.Closed, ConnectionError)):
            kafka_wire.read_frame(leaked.sock)
        client = wait_until(lambda: self.try_log_in("billing", f"{MARK}-new"), 60, "the new password")
        self.assertEqual(self.topics_of(client), {"billing"})


if __name__ == "__main__":
    unittest.main()
