"""`--acls` and `--quotas` on clusters with SASL and an authorizer, through promotion, failover and reversal."""

import collections
import contextlib
import json
import shutil
import subprocess
import types
import unittest

from tests.end_to_end import admin, copying, kafka, secured
from tests.end_to_end.mirror_runs import TIMEOUT
from tests.end_to_end.secured import (
    ALLOW,
    ALTER,
    ALTER_CONFIGS,
    CLUSTER,
    DENY,
    DESCRIBE,
    DESCRIBE_CONFIGS,
    GROUP,
    READ,
    TOPIC,
    WRITE,
)
from tests.end_to_end.versions import IS_LONG
from tests.end_to_end.zookeeper_cluster import ZooKeeperCluster
from tests.support import kafka_batch, mirrorpid, sasl
from tests.support.authority import Authority
from tests.support.findings import full_text
from tests.support.process import temporary_directory, wait_until

ALL = 2
TRANSACTIONAL_ID = 5
ANY, LITERAL, PREFIXED = 1, 3, 4
TOPIC_AUTHORIZATION_FAILED = 29

Acl = collections.namedtuple(
    "Acl", "resource_type resource_name resource_pattern_type principal host operation permission_type"
)


def acl(user, operation, name, resource=TOPIC, permission=ALLOW):
    """A name such as `a*` is a prefix."""
    pattern = (name[:-1], PREFIXED) if name != "*" and name.endswith("*") else (name, LITERAL)
    return Acl(resource, *pattern, f"User:{user}", "*", operation, permission)


def acls(cluster, user=None):
    request = {"pattern_type_filter": ANY, "principal_filter": user and f"User:{user}"}
    return {
        Acl(row["resource_type"], row["resource_name"], row["pattern_type"], *(entry[key] for key in Acl._fields[3:]))
        for row in admin.call(cluster, "DescribeAcls", 1, request)["resources"]
        for entry in row["acls"]
    }


def create(cluster, *entries):
    admin.call(cluster, "CreateAcls", 1, {"creations": [entry._asdict() for entry in entries]})
    wait_until(lambda: acls(cluster).issuperset(entries), TIMEOUT, "the ACLs")


def delete(cluster, *entries):
    admin.call(cluster, "DeleteAcls", 1, {"filters": [entry._asdict() for entry in entries]})
    wait_until(lambda: acls(cluster).isdisjoint(entries), TIMEOUT, "the ACLs to be deleted")


def quotas(cluster):
    """{user: producer_byte_rate}; None is the default user."""
    entries = admin.call(cluster, "DescribeClientQuotas", 0, {})["entries"]
    return {row["entity"][0]["entity_name"]: row["values"][0]["value"] for row in entries}


def set_quota(cluster, user, value):
    operation = {"key": "producer_byte_rate", "value": value or 0, "remove": value is None}
    entry = {"entity": [{"entity_type": "user", "entity_name": user}], "ops": [operation]}
    admin.call(cluster, "AlterClientQuotas", 0, {"entries": [entry]})
    wait_until(lambda: quotas(cluster).get(user) == value, TIMEOUT, "the quota")


class AsUser:
    """A cluster whose connections authenticate as an application."""

    def __init__(self, cluster, user):
        self._cluster, self._user = cluster, user

    def __getattr__(self, name):
        return getattr(self._cluster, name)

    def connect(self, node=1):
        host, port = self._cluster.login_bootstrap("login")[node - 1].split(":")
        connection = secured.Client((host, int(port)))
        connection.sock.settimeout(TIMEOUT)
        connection.login("OAUTHBEARER", 1, sasl.oauthbearer(self._user))
        return connection

    def produce(self, topic, transactional_id=None, **options):
        """Returns the error code."""
        partitions = [{"index": 0, "records": kafka_batch.build([(b"k", b"v")], **options)}]
        request = {"transactional_id": transactional_id, "topic_data": [{"name": topic, "partition_data": partitions}]}
        with self.connect() as connection:
            return connection.call("Produce", 9, request)["responses"][0]["partition_responses"][0]["error_code"]


def secured_cluster(version, extra=None):
    if not shutil.which("openssl"):
        raise unittest.SkipTest("the openssl command, which creates the certificates, is not installed")
    authority = Authority()
    authority.issue("broker")
    return secured.SecuredCluster(version, authority, 0, extra={**secured.AUTHORIZER, **(extra or {})})


def endpoint(cluster, side):
    """The mirror's address of a cluster, and the options with which it authenticates there."""
    if not isinstance(cluster, secured.SecuredCluster):
        return cluster, []
    file = temporary_directory("properties-") / "client.properties"
    file.write_text(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
        f"sasl.username={secured.USER}\nsasl.password={secured.PASSWORD}\n"
    )
    return types.SimpleNamespace(bootstrap=cluster.login_bootstrap("login")), [f"--{side}-config", str(file)]


def between(source, destination):
    origin, origin_options = endpoint(source, "source")
    target, target_options = endpoint(destination, "destination")
    return origin, target, *origin_options, *target_options


class AccessTest(unittest.TestCase):
    @classmethod
    def start(cls, *clusters):
        kafka.start_all(clusters)
        for cluster in clusters:
            cls.addClassCleanup(cluster.close)

    def command(self, name, source, destination, *arguments, exit_code=0):
        code, output = copying.run(name, *between(source, destination), *arguments)
        self.assertEqual(code, exit_code, output)
        return output

    def once(self, source, destination, *arguments, exit_code=0):
        return self.command("mirror", source, destination, "--once", *arguments, exit_code=exit_code)


class AccessSync(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.a, cls.b = secured_cluster("3.9.2"), secured_cluster("4.4.0")
        cls.a.format_arguments += ["--add-scram", "SCRAM-SHA-256=[name=only-at-a,password=unused]"]
        cls.start(cls.a, cls.b)
        for cluster in cls.a, cls.b:
            create(cluster, acl("mirror", ALL, "*"), acl("mirror", READ, "*", GROUP))
            create(cluster, acl("mirror", DESCRIBE, "*", TRANSACTIONAL_ID))
            create(
                cluster, *(acl("mirror", operation, "kafka-cluster", CLUSTER) for operation in (ALTER, ALTER_CONFIGS))
            )

    @contextlib.contextmanager
    def mirror(self, *arguments):
        process = copying.Mirror(*between(self.a, self.b), *arguments)
        try:
            yield process
            self.assertEqual(process.terminate(), 0)
        except Exception as error:
            error.add_note(process.log_tail())
            raise
        finally:
            process.kill()

    def test_write_access_moves_with_promotion_reversal_and_failover(self):
        a, b = self.a, self.b
        for cluster, topic in (a, "shop-orders"), (a, "shop-stock"), (b, "shop-local"):
            cluster.create_topic(topic)
        clients = acl("shop", READ, "shop*", GROUP), acl("shop", WRITE, "*", TRANSACTIONAL_ID)
        create(a, acl("shop", ALL, "shop-*"), acl("shop", ALTER_CONFIGS, "kafka-cluster", CLUSTER), *clients)
        original = acls(a, "shop")
        at_a, at_b = AsUser(a, "shop"), AsUser(b, "shop")
        self.assertEqual(at_a.produce("shop-orders"), 0)
        self.once(a, b, "shop-.*", "--acls")
        self.assertEqual(at_b.produce("shop-orders"), TOPIC_AUTHORIZATION_FAILED)
        admin.commit(at_b, "shop-reader", "shop-orders", {0: 1})

        self.command("promote", a, b, "shop-orders", "--yes")
        with admin.transaction(at_b, "shop-orders") as options:
            self.assertEqual(at_b.produce("shop-orders", **options), 0)
        read_only = {acl("shop", operation, "shop-stock") for operation in (READ, DESCRIBE, DESCRIBE_CONFIGS)}
        self.assertEqual(acls(b, "shop"), {acl("shop", ALL, "shop-orders"), *read_only, *clients})

        delete(a, *original)
        self.once(a, b, "shop-stock", "--acls")
        self.assertEqual(acls(b, "shop"), {acl("shop", ALL, "shop-orders"), *clients})
        create(a, *original)

        self.command("reverse", b, a, "shop-orders", "--yes")
        self.assertEqual(at_a.produce("shop-orders"), TOPIC_AUTHORIZATION_FAILED)
        self.assertEqual(at_a.produce("shop-stock"), 0)
        create(b, acl("newcomer", WRITE, "shop-orders"))
        self.once(b, a, "shop-orders", "--acls")
        target, options = endpoint(a, "destination")
        failover = [mirrorpid.program(), "failover", "--to", *target.bootstrap, *options, "shop-orders", "--yes"]
        done = subprocess.run(failover, capture_output=True, text=True, timeout=TIMEOUT)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(AsUser(a, "newcomer").produce("shop-orders"), 0)
        self.assertEqual(acls(a, "shop"), original)

    def test_two_instances_follow_revocations_and_spare_the_operators_acls(self):
        a, b = self.a, self.b
        a.create_topic("logs", partitions=2)
        granted = acl("audit", READ, "log*"), acl("audit", DESCRIBE_CONFIGS, "logs")
        create(a, *granted, acl("audit", WRITE, "log*", permission=DENY), acl("*", ALTER, "logs", permission=DENY))
        operators = acl("audit", DESCRIBE_CONFIGS, "a.logs")
        create(b, operators)
        lasting = {operators, acl("audit", WRITE, "a.logs", permission=DENY)}
        arguments = "logs", "--acls", "--prefix", "a."
        with self.mirror(*arguments) as first, self.mirror(*arguments):
            wait_until(lambda: acls(b, "audit") == {*lasting, acl("audit", READ, "a.logs")}, TIMEOUT, "the ACLs")
            delete(a, *granted)
            wait_until(lambda: acls(b, "audit") == lasting, TIMEOUT, "the revocation")
            warning = "DENY User:* Alter on topic a.logs could lock the mirror out"
            wait_until(lambda: warning in first.log(), TIMEOUT, "the warning")
            for cluster, topic in (a, "logs"), (b, "a.logs"):
                cluster.delete_topic(topic)
            wait_until(lambda: acls(b, "audit") == {operators}, TIMEOUT, "the deleted copy to lose its ACLs")

    def test_quotas_follow_and_status_lists_what_differs(self):
        a, b = self.a, self.b
        a.create_topic("metered")
        for user in None, "changed", "deleted", "tuned":
            set_quota(a, user, 1e9)
        self.once(a, b, "metered", "--quotas")
        self.assertEqual(quotas(b), quotas(a))
        set_quota(a, "changed", 2000)
        set_quota(a, "deleted", None)
        set_quota(b, "tuned", 3000)
        create(a, acl("meter", WRITE, "metered"))
        _, output = copying.run("status", *between(a, b), "metered", "--format", "json")
        for text in "ALLOW User:meter Write on topic metered", "user changed is 2000", "only-at-a has no SCRAM-SHA-256":
            self.assertIn(text, output)
        self.once(a, b, "metered", "--quotas")
        self.assertEqual(quotas(b), {None: 1e9, "changed": 2000, "tuned": 3000})
        self.assertEqual(acls(b, "meter"), set())

    @unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
    def test_more_acls_than_fit_in_one_request(self):
        for index in range(30):
            self.a.create_topic(f"many-{index}")
        granted = [acl(f"many{index}", READ, "many-*") for index in range(400)]
        for change, count in (create, 12_000), (delete, 0):
            change(self.a, *granted)
            self.once(self.a, self.b, "many-.*", "--acls")
            self.assertEqual(sum(entry.principal.startswith("User:many") for entry in acls(self.b)), count)

    @unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
    def test_a_denied_listing_fails_the_run_and_revokes_nothing(self):
        self.a.create_topic("kept")
        create(self.a, acl("keeper", READ, "kept"))
        self.once(self.a, self.b, "kept", "--acls")
        denial = acl("mirror", DESCRIBE, "kafka-cluster", CLUSTER, DENY)
        create(self.a, denial)
        self.addCleanup(delete, self.a, denial)
        self.assertIn("--operation Describe --cluster", self.once(self.a, self.b, "kept", "--acls", exit_code=1))
        _, output = copying.run("status", *between(self.a, self.b), "kept", "--format", "json")
        (mirror,) = json.loads(output.splitlines()[-1])["mirrors"]
        unchecked = [one for one in mirror["reasons"] + mirror["notes"] if one["code"] == "unchecked"]
        self.assertIn("DescribeUserScramCredentials", full_text(unchecked))
        self.assertEqual(acls(self.b, "keeper"), acls(self.a, "keeper"))


@unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
class OtherAuthorizers(AccessTest):
    @classmethod
    def setUpClass(cls):
        authorizer = {**secured.AUTHORIZER, "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer"}
        cls.old = ZooKeeperCluster("2.4.1", extra=authorizer)
        cls.open = secured_cluster("4.4.0", {"allow.everyone.if.no.acl.found": "true"})
        cls.unsecured = kafka.Cluster("4.4.0")
        cls.start(cls.old, cls.open, cls.unsecured)
        cls.old.create_topic("events")
        create(cls.old, acl("app", WRITE, "event*"))

    def test_the_mirror_keeps_its_access_where_everyone_is_allowed_by_default(self):
        self.once(self.old, self.open, "events", "--acls")
        self.assertEqual(acls(self.open), {acl("mirror", ALL, "events"), acl("app", DESCRIBE, "events")})
        self.assertEqual(AsUser(self.open, "app").produce("events"), TOPIC_AUTHORIZATION_FAILED)
        self.once(self.old, self.open, "events", "--acls")

    def test_a_source_without_the_quota_api_fails_the_run(self):
        self.assertIn("DescribeClientQuotas", self.once(self.old, self.unsecured, "events", "--quotas", exit_code=1))

    def test_a_destination_without_an_authorizer_fails_the_run(self):
        self.once(self.old, self.unsecured, "events", "--acls", exit_code=1)
        self.assertIn("[acls]", self.command("mirror", self.old, self.unsecured, "events", "--acls", "--dry-run",
                                             exit_code=3))

    def test_a_source_without_an_authorizer_has_nothing_to_copy(self):
        self.unsecured.create_topic("plain")
        before = acls(self.open)
        self.once(self.unsecured, self.open, "plain", "--acls")
        self.assertEqual((len(self.open.leaders("plain")), acls(self.open)), (1, before))


if __name__ == "__main__":
    unittest.main()
