"""`check --connect`, `mirror --dry-run` and topic selection on real brokers with SASL and ACLs."""

import contextlib
import json
import re
import shlex
import unittest

from tests.end_to_end import admin, kafka, log_events, relays, secured
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import warnings
from tests.proxy.test_commands import run
from tests.support.findings import codes_of, full_text, problems_in
from tests.support.process import temporary_directory, wait_until

TIMEOUT = 120
OPERATIONS = ["Read", "Write", "Create", "Delete", "Alter", "Describe"]
OPERATIONS += ["ClusterAction", "DescribeConfigs", "AlterConfigs"]
RESOURCES = {"--topic": secured.TOPIC, "--group": secured.GROUP, "--cluster": secured.CLUSTER}


class ClusterWithoutAcls(clusters.CaseCluster):
    def wait_ready(self):
        relays.RelayedCluster.wait_ready(self)


def contents(cluster):
    """The names of all topics and groups, internal ones included."""
    topics = admin.call(cluster, "Metadata", 11, {"topics": None})["topics"]
    groups = admin.call(cluster, "ListGroups", 4, {})["groups"]
    return {topic["name"] for topic in topics}, {group["group_id"] for group in groups}


def grant(cluster, words):
    """Does what a kafka-acls.sh command would, without the seconds that its JVM takes."""
    pairs = list(zip(words, [*words[1:], "kafka-cluster"], strict=True))
    creations = [
        {
            "resource_type": RESOURCES[resource],
            "resource_name": name,
            "resource_pattern_type": 4 if "prefixed" in words else 3,
            "principal": dict(pairs)["--allow-principal"],
            "host": "*",
            "operation": secured.READ + OPERATIONS.index(operation),
            "permission_type": secured.ALLOW,
        }
        for resource, name in pairs
        for option, operation in pairs
        if resource in RESOURCES and option == "--operation"
    ]
    admin.call(cluster, "CreateAcls", 3, {"creations": creations})


def grants_at(cluster, problems):
    """The arguments of the kafka-acls.sh commands for this cluster, a line for each."""
    text = full_text(one for one in problems if one["code"] == "not_permitted")
    return "\n".join(re.findall(rf"kafka-acls\.sh --bootstrap-server {cluster.authenticated.bootstrap[0]} (.*)", text))


class Preflight(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.source, cls.destination = cls.both = ClusterWithoutAcls("3.9.2"), ClusterWithoutAcls("4.4.0")
        kafka.start_all(cls.both)
        for cluster in cls.both:
            cls.enterClassContext(contextlib.closing(cluster))
        cls.plain = ["--from", cls.source.bootstrap[0], "--to", cls.destination.bootstrap[0]]

    def create(self, *topics):
        for topic in topics:
            self.source.create_topic(topic)
            logs.produce(self.source, topic, logs.numbered(10))

    def write(self, text):
        path = temporary_directory("preflight-") / "file"
        path.write_text(text)
        return path

    def authenticated(self, client):
        file = self.write("".join(f"{key}={value}\n" for key, value in client.items()))
        source, destination = (cluster.authenticated.bootstrap[0] for cluster in self.both)
        return ["--from", source, "--to", destination, "--source-config", file, "--destination-config", file]

    def config(self, client=None, **mirror):
        source, destination = (
            {"bootstrap_servers": (cluster.authenticated if client else cluster).bootstrap, "client": client or {}}
            for cluster in self.both
        )
        mirrors = [{"name": "m", "source": source, **mirror}]
        return ["--config", self.write(json.dumps({"version": 1, "destination": destination, "mirrors": mirrors}))]

    def expect(self, exit_code, *arguments):
        code, out, err = run(*arguments)
        self.assertEqual(code, exit_code, out + err)
        return out, err

    def test_acls_suggested_by_one_run_suffice_and_checking_changes_nothing(self):
        group, client = "it's mine", clusters.client_properties()
        self.create("granted")
        admin.commit(self.source, "billing", "granted", {0: 3})
        admin.commit(self.source, group, "granted", {0: 4})
        secured.allow(self.source, {secured.GROUP: [secured.DESCRIBE]}, name=group)
        wait_until(lambda: admin.call(self.source, "DescribeAcls", 2, {})["resources"], TIMEOUT, "the ACL")
        before = [*map(contents, self.both)]
        config = self.config(client, topics=["granted"], groups=["billing", group], acls=True, quotas=True)
        _, err = self.expect(3, "check", "--connect", *config)
        for command in re.findall(r"kafka-acls\.sh (.*)", err):
            words = shlex.split(command)
            (cluster,) = (one for one in self.both if words[:2] == ["--bootstrap-server", *one.authenticated.bootstrap])
            self.assertEqual(words[2:4], ["--command-config", "admin.properties"])
            if group in words:
                cluster.tool("AclCommand", words[0], cluster.bootstrap[0], words[2], self.write(""), *words[4:])
            else:
                grant(cluster, words)

        def has_no_findings():
            return json.loads(run("check", "--connect", "--format", "json", *config)[1])["findings"] == []

        wait_until(has_no_findings, TIMEOUT, f"these to suffice: {err}")
        mirror = ["mirror", *self.authenticated(client), "granted", "--groups", f"billing,{group}"]
        mirror += ["--acls", "--quotas"]
        self.assertEqual(self.expect(0, *mirror, "--dry-run")[1], "")
        self.assertEqual([*map(contents, self.both)], before)
        self.assertEqual(warnings(self.expect(0, *mirror, "--once")[1]), [])
        self.assertEqual(admin.committed(self.destination, group, "granted"), {0: 4})
        self.assertTrue(has_no_findings())

    def test_check_names_the_acls_of_the_state_topic(self):
        client = clusters.client_properties(clusters.SECOND_USER)
        source = {"name": "eu", "cluster_id": self.source.cluster_id, "listen": "127.0.0.1:21000"}
        source["nodes"] = {"advertise": "localhost", "first_port": 21001, "count": 2}
        destination = {"bootstrap_servers": self.destination.authenticated.bootstrap, "client": client}
        file = self.write(json.dumps({"version": 1, "destination": destination, "sources": [source]}))
        _, err = self.expect(3, "check", "--connect", "-c", file)
        self.assertRegex(err, "--operation Write .*--topic __mirror_state")

    def restricted_problems(self, **mirror):
        config = self.config(clusters.client_properties(clusters.SECOND_USER), **mirror)
        out, _ = self.expect(3, "check", "--connect", "--format", "json", *config)
        return problems_in(json.loads(out))

    def allow_restricted(self, cluster, name, operations):
        secured.allow(cluster, operations, f"User:{clusters.SECOND_USER}", name)
        request = {"resource_name_filter": name}
        wait_until(lambda: admin.call(cluster, "DescribeAcls", 2, request)["resources"], TIMEOUT, "the ACLs")

    def test_names_that_do_not_exist_yet_are_checked_and_a_source_group_needs_only_describe(self):
        operations = {secured.TOPIC: [secured.READ, secured.DESCRIBE_CONFIGS], secured.GROUP: [secured.DESCRIBE]}
        self.allow_restricted(self.source, "future", operations)
        problems = self.restricted_problems(topics=["future"], groups=["future", "hidden"])
        source, destination = (grants_at(cluster, problems) for cluster in self.both)
        self.assertIn("--topic future", destination)
        self.assertRegex(destination, "--operation Read .*--group future --group hidden")
        self.assertRegex(source, "--operation Describe .*--group hidden")
        self.assertNotIn("future", source)

    def test_both_preflights_report_a_topic_that_needs_the_acl_for_markers(self):
        self.create("gaps")
        with admin.transaction(self.source, "gaps", commits=False) as transaction:
            logs.produce(self.source, "gaps", logs.numbered(5), **transaction)
        logs.produce(self.source, "gaps", logs.numbered(5))
        operations = [secured.CREATE, secured.READ, secured.WRITE, secured.DESCRIBE_CONFIGS]
        for cluster in self.both:
            self.allow_restricted(cluster, "gaps", {secured.TOPIC: operations})

        def assert_both_are_missing(problems):
            self.assertIn("unfillable", codes_of(problems))
            self.assertRegex(grants_at(self.source, problems), "--operation Read .*--group mirrorpid-")

        assert_both_are_missing(self.restricted_problems(topics=["gaps"]))

        mirror = ["mirror", *self.authenticated(clusters.client_properties(clusters.SECOND_USER)), "gaps"]
        out, err = self.expect(3, *mirror, "--dry-run", "--format", "json")
        self.assertIn("ClusterAction", err)
        assert_both_are_missing(problems_in(json.loads(out)[0]))
        (row,) = json.loads(self.expect(1, *mirror, "absent", "--dry-run", "--format", "json")[0])
        self.assertIsNone(row["offsets"])
        self.assertIn("absent", full_text(problems_in(row)))

    def test_one_shot_commands_do_not_retry_a_wrong_password(self):
        client = clusters.client_properties() | {"sasl.password": "made-up-wrong"}
        names = ("mirror --once", "mirror --dry-run", "verify", "status", "promote -y", "failover -y", "reverse -y")
        commands = [[*name.split(), *self.authenticated(client), "t"] for name in names]
        for command in (*commands, ["check", "--connect", *self.config(client, topics=["t"])]):
            with self.subTest(command[:2]):
                _, err = self.expect(1, *command)
                self.assertIn(log_events.FAILED_LOGIN, err)
                self.assertNotRegex(err, "retrying|made-up-wrong")

    def test_every_topic_that_cannot_be_copied_is_reported_once(self):
        self.create("x-fine", "x-foreign", "x-wider", "x-fenced", "x-promoted", "x-recreated", "x-a.b")
        self.expect(0, "mirror", *self.plain, "--once", "x-fine,x-promoted,x-recreated")
        self.expect(0, "promote", *self.plain, "--yes", "x-promoted")
        self.source.delete_topic("x-recreated")
        self.create("x-recreated")
        self.destination.create_topic("x-foreign")
        logs.produce(self.destination, "x-foreign", logs.numbered(5, "other"))
        self.destination.create_topic("x-wider", 2)
        self.destination.create_topic("x-fenced", configs={"max.message.bytes": 78})
        self.destination.create_topic("x-a_b")
        expected = {"x-foreign": "diverged", "x-wider": "partition_count", "x-fenced": "destination_fenced"}
        expected |= {"x-promoted": "promoted", "x-recreated": "diverged", "x-a.b": "settings"}

        out, err = self.expect(3, "mirror", *self.plain, "--dry-run", "--format", "json", "x-.*")
        age = re.compile(r" \(\d+ (s|min) ago\)")  # of the promotion, which grows between the commands
        rows = json.loads(age.sub("", out))
        planned = {row["topic"]: full_text(problems_in(row)) for row in rows if problems_in(row)}
        out = age.sub("", self.expect(3, "check", "--connect", "--format", "json", *self.config(topics=["x-.*"]))[0])
        self.assertEqual({one["topic"]: full_text([one]) for one in problems_in(json.loads(out))}, planned)
        self.assertEqual({row["topic"]: one["code"] for row in rows for one in problems_in(row)}, expected)
        for topic in expected:
            self.assertEqual(err.count(f"] {topic}: "), 1, err)
        (command,) = re.findall("`mirrorpid (.*)`", planned["x-promoted"])
        self.expect(0, *shlex.split(command), "--yes")

    def test_patterns_select_what_they_say(self):
        self.create("orders", "orders-v2", "orders.v2", "qq", "r1")
        for pattern, topics, warning in (
            ("orders,q{1,3}", {"orders", "qq"}, None),
            ("[r-s][0-9]", {"r1"}, None),
            ("orders*", {"orders"}, "'orders.*'"),
            ("orders.v2", {"orders.v2", "orders-v2"}, r"'orders\.v2'"),
        ):
            with self.subTest(pattern):
                out, err = self.expect(0, "mirror", *self.plain, "--dry-run", pattern)
                self.assertEqual(set(re.findall(r"(?m)^(\S+): ", out)), topics)
                self.assertEqual(err.count(warning or "pattern"), 1 if warning else 0, err)

    def test_topics_beside_a_file_narrow_its_selection(self):
        self.create("n-in-1", "n-in-2", "n-out-1")
        self.expect(0, "mirror", *self.plain, "--once", "n-in-1")
        out, _ = self.expect(0, "verify", *self.config(topics=["n-in-.*"]), "--format", "json", "n-.*-1")
        self.assertEqual([row["topic"] for row in json.loads(out)["mirrors"][0]["partitions"]], ["n-in-1"])


if __name__ == "__main__":
    unittest.main()
