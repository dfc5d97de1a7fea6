"""Switches between clusters of three brokers with TLS, SCRAM and ACLs, with Kafka Connect, and on to a third one."""

import contextlib
import unittest

from tests.end_to_end import secured
from tests.end_to_end.secured import CREATE, DELETE, DESCRIBE_CONFIGS, READ, WRITE
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import CLASSIC_ROLES, SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.connect import Connect
from tests.end_to_end.switch.logins import MIRRORPID
from tests.end_to_end.versions import IS_LONG
from tests.support.authority import Authority
from tests.support.findings import problems_in

MECHANISM = "SCRAM-SHA-512"
LATE_SINK = ("member_late", ["connector-consumer-Sink-0 at /127.0.0.1 in group connect-Sink"])
APPLICATIONS = {
    secured.TOPIC: (CREATE, READ, WRITE, DELETE, DESCRIBE_CONFIGS),
    secured.GROUP: (READ,),
    secured.TRANSACTIONAL_ID: (WRITE,),
}


class SecuredSwitchCluster(SwitchCluster, secured.SecuredCluster):
    def __init__(self, version, authority, **options):
        super().__init__(version, secured.AUTHORIZER, authority=authority, login_lifetime=0, **options)
        self.format_arguments = [*self.format_arguments, "--add-scram", f"{MECHANISM}=[name=app,password=app-secret]"]

    def settings(self):
        trusted = self._authority / "ca.pem"
        client = {"security.protocol": "SASL_SSL", "sasl.mechanism": MECHANISM, "ssl.ca.location": trusted}
        client |= {"sasl.username": secured.USER, "sasl.password": secured.PASSWORD}
        return {"bootstrap_servers": self.login_bootstrap("secure"), "tls": {"ca_file": trusted}, "client": client}


def allow_applications(cluster):
    creations = [
        {
            "resource_type": resource,
            "resource_name": prefix,
            "resource_pattern_type": 4,
            "principal": "User:app",
            "host": "*",
            "operation": operation,
            "permission_type": secured.ALLOW,
        }
        for prefix in ("java", "librdkafka", "connect")
        for resource, operations in APPLICATIONS.items()
        for operation in operations
    ]
    with cluster.connect() as connection:
        results = connection.call("CreateAcls", 3, {"creations": creations})["results"]
    assert not any(result["error_code"] for result in results), results


@unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
class SecuredSwitch(SwitchCase):
    def switch(self, deployment, connect, target, *options):
        """The TLS and SCRAM logins of all clients, with six brokers on two cores, can keep the worker from its
        coordinator for three seconds. Kafka's WorkerCoordinator then stops the sink, whose consumer cannot leave its
        group yet, and the switch rightly reports it."""
        timeouts = connect.discovery_timeouts()
        report = deployment.switch(target, *SETTLE, *options, exit_codes=(0, 3))
        problems = [(one["code"], one["subjects"]) for one in problems_in(report)]
        if problems and connect.discovery_timeouts() > timeouts:
            self.assertEqual(problems, [LATE_SINK])
        else:
            self.assertEqual((report["result"], problems), ("done", []), deployment.logs())

    def test_secured_clients_and_connect_move_three_times_and_on_to_a_third_cluster(self):
        authority = Authority()
        authority.issue("broker")
        a, b = self.start_clusters(*(SecuredSwitchCluster(one, authority, nodes=3) for one in ("3.9.2", "4.4.0")))
        for cluster in (a, b):
            secured.allow(cluster, MIRRORPID)
        allow_applications(a)
        tls = {"cert_file": authority / "broker.pem", "key_file": authority / "broker.key"}
        deployment = self.deploy(a, b, switch={"acls": True}, listener={"tls": tls})

        java = secured.java_properties(("", 0), "secure", MECHANISM, authority)
        java["sasl.jaas.config"] = java["sasl.jaas.config"].replace('"mirror"', '"app"').replace("secret", "app-secret")
        del java["bootstrap.servers"]
        librdkafka = secured.librdkafka_properties("secure", authority)
        librdkafka |= {"sasl.mechanism": MECHANISM, "sasl.username": "app", "sasl.password": "app-secret"}
        running = self.applications(deployment, java_settings=java, librdkafka_settings=librdkafka)
        running.start(a, "java44", applications.java("4.4.0"), (*CLASSIC_ROLES, "streams"))
        running.start(a, "librdkafka", applications.librdkafka(), CLASSIC_ROLES)
        connect = self.enterContext(contextlib.closing(Connect(deployment, a, java)))
        connect.start_connectors()
        running.wait_for_progress()

        refusal = deployment.run(*deployment.aimed_at(b), "--dry-run", exit_codes=(3,))
        untested = [one for one in problems_in(refusal) if one["code"] == "login_untested"]
        self.assertIn(["app"], [one["subjects"] for one in untested])
        self.assertIn("acl_pattern", {one["code"] for one in refusal["findings"]})
        allow_applications(b)
        options = ("--client-config", running.directory / "java.properties")
        for target in (b, a, b):
            if deployment.state()["term"] > 0:
                deployment.reverse()
            self.switch(deployment, connect, target, "--replicas", len(deployment.instances), *options)
            running.wait_for_progress()
        connect.wait_for_progress()

        a.close()
        (c,) = self.start_clusters(SecuredSwitchCluster("4.4.0", authority, node_ids=[2, 3, 4]))
        secured.allow(c, MIRRORPID)
        allow_applications(c)
        deployment.destination, deployment.peer = b, c
        deployment.write_files()
        running.restart_proxy()
        self.switch(deployment, connect, c, *options)
        running.wait_for_progress()
        connect.finish_and_check(self, c)
        running.finish_and_check(self, c)


if __name__ == "__main__":
    unittest.main()
