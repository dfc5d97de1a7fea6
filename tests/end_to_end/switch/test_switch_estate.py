"""A switch in a long-running installation: producers that bypass the proxy, an authorizer or other broker limits at the
standby, and topics and groups that were deleted at the source."""

import contextlib
import threading
import unittest

from tests.end_to_end import admin, secured
from tests.end_to_end.switch import applications, client
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.switch.deployment import NODES, TIMEOUT, findings
from tests.end_to_end.versions import long_only
from tests.support import kafka_batch, kafka_wire
from tests.support.authority import Authority

FAIL_OVER = ("--failover", "--accept-data-loss", "--yes")
INVALID_RECORD = 87


class LoginCluster(DefaultCluster, secured.SecuredCluster):
    """The instances authenticate as `mirror` with PLAIN, and applications as `app` with SCRAM."""

    def __init__(self, authority, extra=None):
        super().__init__("4.4.0", authority, 0, extra=extra)
        self.format_arguments += ["--add-scram", "SCRAM-SHA-512=[name=app,password=app-secret]"]

    def settings(self):
        login = {"sasl.mechanism": "PLAIN", "sasl.username": secured.USER, "sasl.password": secured.PASSWORD}
        login["security.protocol"] = "SASL_PLAINTEXT"
        return {"bootstrap_servers": self.login_bootstrap("login"), "client": login}


class EstateCase(SwitchCase):
    def start(self, *topics, at_b=None, **options):
        self.a, self.b = self.start_clusters(DefaultCluster("4.4.0"), DefaultCluster("4.4.0", extra=at_b))
        for topic in topics:
            self.a.create_topic(topic)
            self.a.write(topic, b"first")
        self.deployment = self.deploy(self.a, self.b, **options)
        self.deployment.wait_until_switchable(self.b)

    def writer(self, topic):
        writer = self.client(self.deployment, client.librdkafka("writer"), self.deployment.bootstrap, topic)
        writer.wait_for("acknowledged")
        return writer

    def subscriber(self, topic, *settings):
        arguments = (self.deployment.bootstrap, "billing", "classic", topic, "auto.offset.reset=earliest", *settings)
        subscriber = self.client(self.deployment, client.librdkafka("subscriber"), *arguments)
        subscriber.tell("commit")
        subscriber.wait_for("committed")
        return subscriber


@long_only
class Pause(EstateCase):
    def test_a_producer_that_bypasses_the_proxy_loses_no_record_in_silence(self):
        self.start("direct", *(f"topic-{number}" for number in range(50)))
        written = [b"first"]

        def write_until_refused():
            with contextlib.suppress(Exception):
                while True:
                    self.a.write("direct", b"%d" % len(written))
                    written.append(b"%d" % len(written))

        writing = threading.Thread(target=write_until_refused, daemon=True)
        writing.start()
        report = self.deployment.result(self.deployment.begin_switch(self.b), 0, 3)
        writing.join(TIMEOUT)
        self.assertFalse(writing.is_alive())
        is_named = [one["subjects"] for one in findings(report, "left_behind")] == [["direct-0"]]
        self.assertEqual(self.b.values("direct") != written, is_named, report)
        self.assertEqual(admin.configs(self.a, "topic-49")["max.message.bytes"], "0")

    def test_clients_are_released_at_the_deadline_if_the_standby_freezes(self):
        self.start("orders", "batch-job")
        writer = self.writer("orders")
        with admin.transaction(self.a, "batch-job"):
            command = self.deployment.begin_switch(self.b, "--timeout", "10s", "--accept", "open_transaction")
            self.deployment.wait(lambda: '"step":"drain"' in command.log(), "the step drain")
            self.b.pause(1)
        self.deployment.wait_for_phase("cleanup")
        writer.wait_for_more("acknowledged", 20)
        self.assertIn("--timeout", self.deployment.result(command, 1)["error"])


@long_only
class Service(EstateCase):
    def test_an_authorizer_that_would_lock_the_applications_out_is_a_problem_until_they_have_acls(self):
        authority = Authority()
        authority.issue("broker")
        authorizer = secured.AUTHORIZER | {"super.users": "User:ANONYMOUS;User:mirror"}
        self.a, self.b = self.start_clusters(LoginCluster(authority), LoginCluster(authority, authorizer))
        self.a.create_topic("orders")
        self.a.write("orders", b"first")
        self.deployment = self.deploy(self.a, self.b)
        login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-512"}
        login |= {"sasl.username": "app", "sasl.password": "app-secret"}
        running = self.applications(self.deployment, librdkafka_settings=login)
        running.start(self.a, "app", applications.librdkafka(), ("idempotent", "transactional", "classic"))
        running.wait_for_progress()
        file = self.deployment.directory / "app.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in login.items()))

        for options in (("--accept", "login_untested"), ("--client-config", file)):
            refusal = self.deployment.wait_for_refusal(self.b, "access", "Read", *options)
            self.assertEqual([one["subjects"] for one in findings(refusal, "access")], [["app"]])
        self.deployment.wait_for_finding("access", "app", "switch", "status")
        grants = {secured.TOPIC: (secured.READ, secured.WRITE), secured.GROUP: (secured.READ,)}
        secured.allow(self.b, grants, "User:app")
        self.deployment.wait_for_refusal(self.b, "access", "transactional", "--client-config", file)
        secured.allow(self.b, {secured.TRANSACTIONAL_ID: (secured.WRITE,)}, "User:app")
        self.deployment.switch(self.b, "--client-config", file)
        running.wait_for_progress()
        running.finish_and_check(self, self.b)

    def test_a_session_timeout_above_the_standbys_limit_refuses_a_switch_and_is_named_by_a_failover(self):
        self.start("orders", at_b={"group.max.session.timeout.ms": 300_000})
        self.subscriber("orders", "session.timeout.ms=600000", "max.poll.interval.ms=600000")
        self.deployment.wait_for_refusal(self.b, "broker_limit", "billing")
        self.deployment.wait_for_finding("broker_limit", "600000", "switch", "status")
        self.a.kill(1)
        report = self.deployment.run(*self.deployment.aimed_at(self.b), *FAIL_OVER, exit_codes=(3,))
        self.assertIn("group.max.session.timeout.ms", str(findings(report, "broker_limit")))

    def test_a_broker_without_a_port_is_a_problem_but_leaves_the_instances_ready(self):
        self.start("orders")
        node = NODES[-1] + 1
        self.a.add(node)
        self.a.create_topic("beyond", leaders=[node])
        self.deployment.wait_for_finding("no_route", f"node {node}", "switch", "status")
        self.deployment.wait(lambda: self.deployment.metrics()["mirrorpid_nodes_without_port"] == 1, "the metric")
        status = self.deployment.status()
        self.assertIn(f"node {node}", status["switch"]["problem"])
        self.assertEqual(self.deployment.get("/readyz"), "ok\n")


@long_only
class Weeks(EstateCase):
    def test_an_instance_with_the_file_of_an_ended_deployment_does_not_start(self):
        self.start("orders")
        self.deployment.switch(self.b)
        self.deployment.reverse()
        self.deployment.stop()
        self.deployment.run("switch", "end", "--yes")
        self.deployment.launch(0)
        self.assertNotEqual(self.deployment.instances[0].wait(TIMEOUT), 0)
        self.assertIn(self.b.bootstrap[0], self.deployment.instances[0].log())

    def test_a_failover_does_not_serve_the_deleted_records_of_a_recreated_topic(self):
        self.start("orders", "recreated", "deleted")
        for topic in ("recreated", "deleted"):
            self.a.delete_topic(topic)
        self.a.create_topic("recreated")

        def are_noted():
            noted = findings(self.deployment.run("switch", "status", exit_codes=(0, 3)), "source_deleted")
            return [one["subjects"] for one in noted] == [["deleted", "recreated"]]

        self.deployment.wait(are_noted, "the instances to note the deletions")
        self.a.kill(1)
        report = self.deployment.run(*self.deployment.aimed_at(self.b), *FAIL_OVER, exit_codes=(3,))
        self.assertEqual([one["subjects"] for one in findings(report, "obsolete")], [["deleted", "recreated"]])
        subscriber = self.subscriber("^[a-z].*")
        self.assertEqual(subscriber.details("assigned"), ["orders"])
        data = [{"name": "recreated", "partition_data": [{"index": 0, "records": kafka_batch.build([(None, b"x")])}]}]
        with self.deployment.connect(1) as connection:
            (written,) = connection.call("Produce", 9, {"topic_data": data})["responses"]
        self.assertEqual(written["partition_responses"][0]["error_code"], INVALID_RECORD)

        self.b.delete_topic("recreated")
        self.b.create_topic("recreated")

        # A producer could otherwise learn of the topic from one instance, and write through one that still hides it.
        def is_listed_by(instance):
            with contextlib.suppress(OSError, kafka_wire.Closed), self.deployment.connect(1, instance) as connection:
                topics = connection.call("Metadata", 9, {"topics": None})["topics"]
                return "recreated" in {topic["name"] for topic in topics}
            return False  # an instance closes its connections when it stops hiding a topic

        self.deployment.wait(lambda: is_listed_by(0) and is_listed_by(1), "both instances to list the new topic")
        self.writer("recreated").stop()
        self.assertNotIn(b"first", self.b.values("recreated"))

    def test_deleted_topics_and_groups_do_not_stop_a_switch(self):
        self.start("orders", "recreated", "deleted", switch={"delete_copies_after": "5s"})
        admin.commit(self.a, "dead", "orders", {0: 1})
        self.deployment.wait(lambda: admin.committed(self.b, "dead", "orders"), "the group's copy")
        admin.delete_group(self.a, "dead")
        for topic in ("recreated", "deleted"):
            self.a.delete_topic(topic)
        self.a.create_topic("recreated")
        self.a.write("recreated", b"second")
        self.deployment.switch(self.b)
        self.assertEqual(self.b.values("recreated"), [b"second"])
        self.assertNotIn("deleted", self.b.topics())
        self.assertEqual(admin.committed(self.b, "dead", "orders").get(0, -1), -1)


if __name__ == "__main__":
    unittest.main()
