"""Runs docs/secured.md between two clusters with TLS, SCRAM and ACLs. Only addresses and paths are changed."""

import re
import shlex
import subprocess
import unittest

from tests.end_to_end import admin, copying, jvm, kafka, kafka_jars, secured
from tests.end_to_end.source_topics import produce, records
from tests.support import mirrorpid
from tests.support.authority import Authority

PAGE = mirrorpid.REPOSITORY / "docs/secured.md"
VERSION = "4.4.0"
TIMEOUT = 900  # seconds
LOGIN_LIFETIME = 3_600_000  # milliseconds


def code_blocks(language):
    return "".join(re.findall(rf"```{language}\n(.*?)```", PAGE.read_text(), re.DOTALL))


class Walkthrough(unittest.TestCase):
    def test_a_secured_pair_is_mirrored_verified_and_promoted(self):
        authority = Authority()
        authority.issue("broker")
        a, b = (secured.SecuredCluster(VERSION, authority, LOGIN_LIFETIME, extra=secured.AUTHORIZER) for _ in range(2))
        kafka.start_all([a, b])
        self.addCleanup(a.close)
        self.addCleanup(b.close)
        a.create_topic("orders")
        produce(a, "orders", records(10))
        admin.commit(a, "billing", "orders", {0: 7})

        # The administrator is the super user of the plaintext listener.
        script = code_blocks("bash").replace("kafka-$1:9093", "${plaintext[$1]}")
        for name, cluster in (("a", a), ("b", b)):
            script = script.replace(f"kafka-{name}:9093", cluster.login_bootstrap("secure")[0])
            properties = code_blocks("properties").replace("/etc/kafka", str(authority.directory))
            (authority.directory / f"{name}.properties").write_text(properties)
            (authority.directory / f"admin-{name}.properties").touch()
        acls = shlex.join(map(str, [*jvm.command(VERSION), kafka_jars.tool_class(VERSION, "AclCommand")]))
        setup = f"""
            declare -A plaintext=([a]={a.bootstrap[0]} [b]={b.bootstrap[0]})
            kafka-acls.sh() {{ {acls} "$@"; }}
            mirrorpid() {{ {shlex.quote(str(mirrorpid.program().resolve()))} "$@"; }}
            keytool -importcert -noprompt -file ca.pem -storepass changeit -storetype JKS -keystore truststore.jks
        """
        command = ["bash", "-ec", setup + script.replace("mirrorpid promote", "mirrorpid promote --yes")]
        done = subprocess.run(
            command, cwd=authority.directory, capture_output=True, text=True, timeout=TIMEOUT, check=False
        )

        self.assertEqual(done.returncode, 0, done.stdout[-3000:] + done.stderr[-3000:])
        self.assertEqual(copying.read(b, "read_committed", "orders"), copying.read(a, "read_committed", "orders"))
        self.assertEqual(admin.committed(b, "billing", "orders"), {0: 7})
        self.assertEqual(admin.configs(a, "orders")["max.message.bytes"], "0")
