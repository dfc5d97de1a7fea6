"""Sites and a hub at which the merge's user has exactly the ACLs of docs/merge-guide.md."""

import contextlib
import json
import re
import subprocess
import unittest

from tests.end_to_end import admin, kafka, secured
from tests.end_to_end.merge.merging import TIMEOUT
from tests.end_to_end.mirror.test_access_sync import acl, create
from tests.end_to_end.pages import Page, code_blocks
from tests.support import mirrorpid
from tests.support.authority import Authority
from tests.support.process import temporary_directory, wait_until

_LITERAL, _PREFIXED = 3, 4
LOGIN = {
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.username": secured.USER,
    "sasl.password": secured.PASSWORD,
}


def _guide_acls(is_hub, topic):
    """The guide's ACLs for that side, with `topic` in the place of its own."""
    (script,) = code_blocks(Page("docs/merge-guide.md", {}).sections["Grant access"], "bash")
    script = script.replace("\\\n", "").replace("--cluster", "--cluster kafka-cluster")
    for line in re.findall(r"\$allow (.*)", script.split("\ndone\n")[is_hub]):
        for kind, name in re.findall(r"--(topic|group|cluster) (\S+)", line):
            for operation in re.findall(r"--operation (\w+)", line):
                yield {
                    "resource_type": getattr(secured, kind.upper()),
                    "resource_name": topic if name.endswith("orders") else name,
                    "resource_pattern_type": _PREFIXED if "prefixed" in line else _LITERAL,
                    "principal": f"User:{secured.USER}",
                    "host": "*",
                    "operation": getattr(secured, operation.replace("Configs", "_Configs").upper()),
                    "permission_type": secured.ALLOW,
                }


def _filter(topic, operation, permission):
    return {
        "resource_type_filter": secured.TOPIC,
        "resource_name_filter": topic,
        "pattern_type_filter": _LITERAL,
        "principal_filter": None,
        "host_filter": None,
        "operation": operation,
        "permission_type": permission,
    }


def _has_acls(cluster, topic, operation, permission=secured.ALLOW):
    return bool(admin.call(cluster, "DescribeAcls", 3, _filter(topic, operation, permission))["resources"])


def grant(cluster, topic, is_hub):
    admin.call(cluster, "CreateAcls", 3, {"creations": list(_guide_acls(is_hub, topic))})
    wait_until(lambda: _has_acls(cluster, topic, secured.READ), TIMEOUT, f"the ACLs of {topic}")


def grant_prefix(source, prefix):
    """What a pattern needs in addition."""
    create(source, *(acl(secured.USER, one, f"{prefix}*") for one in (secured.READ, secured.DESCRIBE_CONFIGS)))


def revoke(cluster, topic, operation=1):
    """The operation 1 stands for any."""
    acls = {"resource_type": secured.TOPIC, "resource_name": topic, "principal": None, "host": None}
    admin.call(cluster, "DeleteAcls", 3, {"filters": [acls | {"operation": operation, "permission_type": 1}]})
    wait_until(lambda: not _has_acls(cluster, topic, operation), TIMEOUT, f"the ACLs of {topic} to be gone")


@contextlib.contextmanager
def read_denied(cluster, topic):
    def is_denied():
        return _has_acls(cluster, topic, secured.READ, secured.DENY)

    secured.allow(cluster, {secured.TOPIC: [secured.READ]}, name=topic, permission=secured.DENY)
    try:
        wait_until(is_denied, TIMEOUT, "the denial")
        yield
    finally:
        acls = {"resource_type": secured.TOPIC, "resource_name": topic, "principal": None, "host": None}
        denial = acls | {"operation": secured.READ, "permission_type": secured.DENY}
        admin.call(cluster, "DeleteAcls", 3, {"filters": [denial]})
        wait_until(lambda: not is_denied(), TIMEOUT, "the end of the denial")


def as_user(cluster):
    return {"bootstrap_servers": cluster.login_bootstrap("login"), "client": LOGIN}


class GuideCase(unittest.TestCase):
    versions = ("3.9.2", "4.4.0", "4.4.0")  # of eu, us and the hub

    @classmethod
    def setUpClass(cls):
        cls.authority = authority = Authority()
        authority.issue("broker")
        cls.eu, cls.us, cls.hub = clusters = [
            secured.SecuredCluster(version, authority, 0, extra=secured.AUTHORIZER) for version in cls.versions
        ]
        kafka.start_all(clusters)
        for cluster in clusters:
            cls.addClassCleanup(cluster.close)
            admin.coordinator(cluster, "any")

    def grant(self, topic, *clusters):
        for cluster in clusters:
            grant(cluster, topic, is_hub=cluster is self.hub)

    def job(self, name, topics, **keys):
        return {"name": name, "source_id": name, "source": as_user(getattr(self, name)), "topics": [topics], **keys}

    def write_file(self, **keys):
        self.file = temporary_directory("file-") / "mirrorpid.yaml"
        self.file.write_text(json.dumps({"version": 1, "destination": as_user(self.hub), **keys}))

    def run_program(self, exit_code, *words):
        done = subprocess.run([mirrorpid.program(), *words], input="", capture_output=True, text=True, timeout=TIMEOUT)
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return done

    def cluster_flags(self, site):
        login = temporary_directory("login-") / "client.properties"
        login.write_text("".join(f"{key}={value}\n" for key, value in LOGIN.items()))
        source, hub = (cluster.login_bootstrap("login")[0] for cluster in (site, self.hub))
        return "--from", source, "--source-config", login, "--to", hub, "--destination-config", login

    def run_with_flags(self, exit_code, command, name, *words):
        """Returns the output and the log."""
        clusters = self.cluster_flags(getattr(self, name))
        done = self.run_program(exit_code, command, *clusters, "--source-id", name, *words)
        return done.stdout + done.stderr

    def report(self, exit_code, command, *words):
        done = self.run_program(exit_code, command, "--config", self.file, "--format", "json", *words)
        return json.loads(done.stdout)
