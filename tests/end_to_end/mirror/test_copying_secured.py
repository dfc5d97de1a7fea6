"""`mirrorpid mirror` at clusters that ask who it is and what it may: logins over TLS on both sides, and permissions."""

import re
import shutil
import unittest

from tests.end_to_end import copying, kafka, programs, secured
from tests.end_to_end.secured import (
    ALTER,
    ALTER_CONFIGS,
    AUTHORIZER,
    CLUSTER,
    CREATE,
    DELETE,
    DENY,
    DESCRIBE,
    DESCRIBE_CONFIGS,
    GROUP,
    READ,
    TOPIC,
    WRITE,
    allow,
)
from tests.end_to_end.mirror.test_copying import produce
from tests.support import sasl
from tests.support.authority import Authority
from tests.support.process import temporary_directory, wait_until

TIMEOUT = 120
# As docs/permissions.md lists them: operations by what they are about.
AT_SOURCE = {TOPIC: [READ, DESCRIBE_CONFIGS], GROUP: [READ], CLUSTER: [DESCRIBE]}
AT_DESTINATION = {TOPIC: [READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE_CONFIGS, ALTER_CONFIGS], GROUP: [READ]}
AT_DESTINATION[CLUSTER] = [DESCRIBE]
MARKERS = {CLUSTER: [ALTER]}


class Secured(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        programs.check_built()
        if not shutil.which("openssl"):
            raise unittest.SkipTest("the openssl command, which makes the certificates, is not installed")
        cls.authority = Authority()
        cls.authority.issue("broker")
        cls.source, cls.destination = (
            secured.SecuredCluster("3.9.2", cls.authority, 5000, extra=AUTHORIZER) for _ in range(2)
        )
        kafka.start_all([cls.source, cls.destination])
        cls.addClassCleanup(cls.source.close)
        cls.addClassCleanup(cls.destination.close)
        allow(cls.source, AT_SOURCE)
        allow(cls.destination, AT_DESTINATION)
        cls.directory = temporary_directory("properties-")
        cls.options = ["--source-config", cls.properties("source", "SCRAM-SHA-512")]
        cls.options += ["--destination-config", cls.properties("destination", "SCRAM-SHA-512")]
        cls.token = cls.directory / "token"

    @classmethod
    def properties(cls, name, mechanism):
        """As Java's clients take them."""
        file = cls.directory / f"{name}.properties"
        properties = secured.java_properties(("unused", 1), "secure", mechanism, cls.authority)
        if mechanism == "OAUTHBEARER":
            del properties["sasl.jaas.config"]
            properties["sasl.oauthbearer.token.endpoint.url"] = f"file://{cls.token}"
        file.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
        return file

    @property
    def addresses(self):
        return (type("Secure", (), {"bootstrap": cluster.login_bootstrap("secure")})
                for cluster in (self.source, self.destination))

    def test_permissions_that_are_missing_are_named_and_hold_up_no_other_topic(self):
        for topic in ("whole", "with-holes"):
            self.source.create_topic(topic)
            produce(self.source, topic, [(b"k", b"v")] * 3)
        copying.write_all_kinds(self.source, "with-holes", 21)
        mirror = copying.Mirror(*self.addresses, "whole", "with-holes", "--groups", ".*", *self.options)
        self.addCleanup(mirror.kill)
        wait_until(lambda: "waiting with-holes-0" in mirror.log(), TIMEOUT, "the permission to be missed")
        self.assertIn("--allow-principal User:mirror --operation Alter --cluster", mirror.log())
        wait_until(lambda: self.destination.end_offset("whole", 0) == 3, TIMEOUT, "the other topic")
        allow(self.destination, MARKERS)
        end = self.source.end_offset("with-holes", 0)
        wait_until(lambda: self.destination.end_offset("with-holes", 0) == end, TIMEOUT, "the topic with holes")
        self.assertEqual(mirror.terminate(), 0, mirror.log_tail())
        code, out = copying.run("verify", *self.addresses, "whole", "with-holes", *self.options)
        self.assertEqual(code, 0, out)
        self.assertNotIn(secured.PASSWORD, mirror.log())

    def test_what_keeps_a_mirror_from_beginning_is_told(self):
        self.source.create_topic("barred")
        allow(self.source, {GROUP: [READ]}, name="barred", permission=DENY)
        allow(self.destination, {TOPIC: [CREATE]}, name="barred.barred", permission=DENY)
        for options, reason in (
            (["--group", "barred"], "cannot join its group at the source: "),
            (["--prefix", "barred."], "--operation Create --topic barred.barred"),
        ):
            mirror = copying.Mirror(*self.addresses, "barred", *options, *self.options)
            self.addCleanup(mirror.kill)
            wait_until(lambda: re.search(f'problem=".*{reason}', mirror.log()), TIMEOUT, reason)
            mirror.terminate()

    def test_tokens_are_read_from_their_file(self):
        self.source.create_topic("by-token")
        produce(self.source, "by-token", [(b"k", b"v")] * 3)
        self.token.write_text(sasl.unsecured_token(secured.USER))
        options = ["--source-config", self.properties("token", "OAUTHBEARER")]
        options += ["--destination-config", self.properties("token", "OAUTHBEARER")]
        code, out = copying.run("mirror", *self.addresses, "by-token", "--once", *options)
        self.assertEqual(code, 0, out)
        self.assertEqual(self.destination.end_offset("by-token", 0), 3)

    def test_a_wrong_password_and_a_property_that_cannot_be_honoured_are_told(self):
        file = self.directory / "wrong.properties"
        file.write_text(self.properties("right", "PLAIN").read_text().replace(secured.PASSWORD, "guessed"))
        mirror = copying.Mirror(*self.addresses, "whole", "--source-config", file, *self.options[2:])
        self.addCleanup(mirror.kill)
        wait_until(lambda: "login refused" in mirror.log(), TIMEOUT, "the login to be refused")
        mirror.terminate()
        file.write_text("security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nssl.engine.id=pkcs11\n")
        code, out = copying.run("mirror", *self.addresses, "whole", "--source-config", file)
        self.assertEqual(code, 2)
        self.assertIn("ssl.engine.id", out)


if __name__ == "__main__":
    unittest.main()
