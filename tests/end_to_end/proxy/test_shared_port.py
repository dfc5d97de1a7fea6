"""All sources on one TLS port behind a load balancer that passes TLS through: copying tools, applications with
transactions, a merge and a switch. The clients resolve the names with an /etc/hosts of their own."""

import contextlib
import re
import socket
import subprocess
import unittest

from tests.end_to_end import admin, kafka, log_events, salted_load
from tests.end_to_end.collisions import CONFIGS, FIRST, REGION, SECOND, SEED, Judgement, Proxy, check_built
from tests.end_to_end.merge import merge_case, merge_service
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.deployment import Deployment
from tests.end_to_end.topic_reader import read_batches
from tests.proxy.peers import wait_for_log
from tests.proxy.test_names import with_etc
from tests.support import gateways, kafka_batch, kafka_wire, ports, prometheus
from tests.support.authority import Authority
from tests.support.mapping import JOINED_PRODUCER, mapped, region_of
from tests.support.mirrorpid import NamedSource
from tests.support.process import temporary_directory, wait_until

TIMEOUT = 180  # seconds
DOMAIN = "hub.test"
STATE_TOPIC = "__mirror_state"
ROLES = ("idempotent", "transactional", "classic", "transform")
MESSAGE_TOO_LARGE = 10


def setUpModule():
    check_built()


def resolving(*sources):
    """The first words of a command for which the sources' names lead to loopback."""
    etc = temporary_directory("etc-")
    labels = [source + suffix for source in sources for suffix in ("", "-1", "-2", "-3", "-4")]
    names = ["localhost", socket.gethostname(), *(f"{label}.{DOMAIN}" for label in labels)]
    (etc / "hosts").write_text("".join(f"127.0.0.1 {name}\n" for name in names))
    if subprocess.run(with_etc(etc, "true"), capture_output=True, check=False).returncode != 0:
        raise unittest.SkipTest("this machine does not let a process have an /etc/hosts of its own (unshare)")
    return with_etc(etc)


def start_applications(test, deployment, cluster, authority, **settings):
    """Java's and librdkafka's, as clients of the source `apps`. Both verify the names in the certificate."""
    java = {"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": authority / "ca.pem"}
    librdkafka = {"security.protocol": "SSL", "ssl.ca.location": authority / "ca.pem"}
    running = applications.Applications(deployment, java, librdkafka, **settings)
    test.addCleanup(running.close)
    for name, program in (("java", applications.java("4.4.0")), ("librdkafka", applications.librdkafka())):
        running.start(cluster, name, [*resolving("apps"), *program], ROLES)
    running.wait_for_progress()
    return running


class Hub:
    """Two instances behind one port of HAProxy. All sources but `apps` have a CA for their clients."""

    def __init__(self, stack, cluster, cluster_ids):
        self.port = ports.free_ports()
        self.bootstrap = f"apps.{DOMAIN}:{self.port}"
        self.authority = Authority()
        self.client_cas = {name: Authority() for name in cluster_ids if name != "apps"}
        for authority in self.client_cas.values():
            authority.issue("tool")
        self._mounted = self.authority.directory / "mounted"
        self._mount_certificate("first")
        self._admins = {ports.free_ports(): ports.free_ports() for _ in range(2)}  # by the instance's port
        self.instances = []
        for port, admin_port in self._admins.items():
            sources = [self._source(name, cluster_id, port) for name, cluster_id in cluster_ids.items()]
            instance = Proxy(sources, cluster, STATE_TOPIC)
            instance.extra |= {"admin": {"listen": f"127.0.0.1:{admin_port}"}, "log": {"level": "info"}}
            self.instances.append(stack.enter_context(instance))
            wait_for_log(instance, f" {log_events.SERVING} ", seconds=TIMEOUT)
        self._haproxy = stack.enter_context(gateways.haproxy(self.port, self._admins))

    def _source(self, name, cluster_id, port):
        tls = {"cert_file": str(self._mounted / "hub.pem"), "key_file": str(self._mounted / "hub.key")}
        if name in self.client_cas:
            tls["client_ca_file"] = self.client_cas[name] / "ca.pem"
        extra = {"proxy_protocol": {"accept_from": [gateways.HAPROXY_HOST]}}
        return NamedSource(
            name, cluster_id, listen_port=port, tls=tls, domain=DOMAIN, advertised_port=self.port, extra=extra
        )

    def _mount_certificate(self, subject):
        """Replaces the certificate and its key at once, as Kubernetes does."""
        (self.authority.directory / subject).mkdir()
        self.authority.issue(f"{subject}/hub", f"DNS:*.{DOMAIN}", subject=f"/CN={subject}")
        link = self.authority.directory / "new"
        link.symlink_to(subject)
        link.replace(self._mounted)

    def renew_certificate(self):
        self._mount_certificate("renewed")
        for instance in self.instances:
            wait_for_log(instance, log_events.RELOADED, seconds=TIMEOUT)

    def restart(self, instance):
        """The stop fails if it loses a response."""
        came_up = self._haproxy.log().count("is UP")
        instance.stop()
        self.wait(lambda: self._haproxy.log().count("is DOWN") > came_up, "HAProxy to miss the instance")
        instance.start()
        self.wait(lambda: self._haproxy.log().count("is UP") > came_up, "HAProxy to use the instance again")

    def connect(self, source, node=None):
        tls = self.authority.client_context()
        if source in self.client_cas:
            tls.load_cert_chain(*self.client_cas[source].files("tool").values())
        connection = kafka_wire.Connection("127.0.0.1", self.port)
        name = self.instances[0].sources[source].server_name(node)
        connection.sock = tls.wrap_socket(connection.sock, server_hostname=name)
        return connection

    def total(self, metric, **labels):
        return sum(prometheus.scrape(port).get(metric, **labels) for port in self._admins.values())

    def logs(self):
        processes = (*(instance.process for instance in self.instances), self._haproxy)
        return "\n".join(f"--- {process.log_path}\n{process.log_tail(25)}" for process in processes)

    def wait(self, condition, what):
        try:
            return wait_until(condition, TIMEOUT, what)
        except TimeoutError as error:
            raise TimeoutError(f"{error}\n{self.logs()}") from None


class CopyingTool(salted_load.Load):
    """Every tool has the same producer IDs."""

    def __init__(self, hub, source, topic, partitions, client):
        super().__init__(hub.instances[0].sources[source].cluster_id, topic, partitions, [], seed=SEED, client=client)
        self._hub, self._source = hub, source

    def _connect(self, node):
        if node not in self._connections:
            self._connections[node] = self._hub.connect(self._source, node)
        return self._connections[node]


class BehindHaproxy(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster, cls.origin = kafka.Cluster("4.4.0", nodes=3), kafka.Cluster("4.4.0")
        kafka.start_all([cls.cluster, cls.origin])
        for cluster in (cls.cluster, cls.origin):
            cls.addClassCleanup(cluster.close)

    def setUp(self):
        cluster_ids = {"eu": FIRST, "us": SECOND, "ap": self.origin.cluster_id, "apps": "MkU3OEVBNTcwNTJENDM2Qg"}
        self.hub = Hub(self.enterContext(contextlib.ExitStack()), self.cluster, cluster_ids)

    def start_tools(self, topic, leaders):
        self.cluster.create_topic(topic, len(leaders), CONFIGS, leaders=leaders, replication_factor=3)
        clients = {"eu": salted_load.BY_ID, "us": salted_load.OLD}
        tools = [CopyingTool(self.hub, source, topic, len(leaders), client) for source, client in clients.items()]
        for tool in tools:
            self.addCleanup(tool.start().abandon)
        return tools

    def assert_exact(self, topic, tools):
        judged = Judgement(self, self.cluster, topic, STATE_TOPIC, {FIRST: REGION, SECOND: REGION})
        judged.assert_all(*tools)
        self.assertEqual(len(judged.said), sum(len(tool.acknowledged) for tool in tools), "duplicates")
        eu, us = ({(identity.pid, identity.partition) for identity in tool.identities} for tool in tools)
        self.assertTrue(eu & us)

    def test_tools_and_applications_are_exact_through_a_new_broker_a_new_certificate_and_restarts(self):
        # The manual's setting. librdkafka 2.16 bootstraps again when all its connections close, and then waits for ever
        # for the group coordinator that it has discarded, without sending TxnOffsetCommit (its issue 5511).
        settings = {"metadata.recovery.strategy": "none"}
        running = start_applications(self, self.hub, self.cluster, self.hub.authority, transform_settings=settings)
        tools = {"copied": self.start_tools("copied", [1, 2, 3])}

        def wait_for_progress():
            for tool in (tool for pair in tools.values() for tool in pair):
                goal = len(tool.acknowledged) + 20
                tool.wait_for(lambda tool=tool, goal=goal: len(tool.acknowledged) >= goal)
            running.wait_for_progress()

        wait_for_progress()
        self.cluster.add(4)
        # The tools get a new topic there, because a change of leader can duplicate a batch with any proxy.
        tools["copied-later"] = self.start_tools("copied-later", [4])
        for topic in ("java-in", "librdkafka-in"):
            admin.reassign(self.cluster, topic, {0: [4, 1, 2]})
            self.hub.wait(lambda topic=topic: self.is_in_sync(topic, 4), "the new replica")
            self.assertEqual(admin.elect_preferred(self.cluster, topic), 4)
        wait_for_progress()

        self.hub.renew_certificate()
        for _ in self.hub.instances:
            with self.hub.connect("eu") as connection:
                self.assertEqual(connection.sock.getpeercert()["subject"], ((("commonName", "renewed"),),))
        wait_for_progress()

        for instance in self.hub.instances * 2:
            self.hub.restart(instance)
            wait_for_progress()

        for pair in tools.values():
            for tool in pair:
                tool.stop()
        running.finish_and_check(self, self.cluster)
        for topic, pair in tools.items():
            self.assert_exact(topic, pair)

    def is_in_sync(self, topic, node):
        rows = self.cluster.metadata(topic)["partitions"]
        return any(row["partition_index"] == 0 and node in row["isr_nodes"] for row in rows)

    def test_a_merge_writes_through_the_port(self):
        self.origin.create_topic("merged", 3)
        self.cluster.create_topic("merged", 3, leaders=[1, 2, 3], replication_factor=3)
        for partition in range(3):
            merge_case.write(self.origin, "merged", merge_case.numbered(partition, 20), partition, producer_id=5)
        certificate, key = self.hub.client_cas["ap"].files("tool").values()
        client = {"security.protocol": "SSL", "ssl.ca.location": self.hub.authority / "ca.pem"}
        client |= {"ssl.certificate.location": certificate, "ssl.key.location": key}
        listener = {"bootstrap_servers": [f"ap.{DOMAIN}:{self.hub.port}"], "client": client}
        merge = merge_service.entry("ap", self.origin, "merged", listener=listener)
        service = merge_service.Service(self.cluster, [merge], STATE_TOPIC)
        service.extra["state"] = self.hub.instances[0].extra["state"]
        service.wrapper = resolving("ap")
        expected = merge_case.values(self.origin, "merged")
        with service:
            service.wait_for(lambda: merge_case.values(self.cluster, "merged") == expected, "the merged records")
        producer_ids = set(merge_case.producer_ids(self.cluster, "merged").values())
        self.assertEqual(producer_ids, {mapped(region_of(self.origin.cluster_id), JOINED_PRODUCER)})
        batches = sum(map(len, read_batches(self.cluster, "merged").values()))
        self.assertEqual(self.hub.total("mirrorpid_batches_mapped_total", source="ap"), batches)

    def test_a_batch_that_a_broker_refuses_by_topic_id_is_counted_and_logged_with_the_topic_s_name(self):
        self.cluster.create_topic("small", configs={"max.message.bytes": 1000}, leaders=[1])
        batch = kafka_batch.build([(None, bytes(2000))], producer_id=5, producer_epoch=0, base_sequence=0)
        with self.hub.connect("ap", 1) as connection:
            (topic,) = connection.call("Metadata", 12, {"topics": [{"name": "small"}]})["topics"]

            def is_refused():
                errors = salted_load.produce(connection, salted_load.BY_ID, "small", topic["topic_id"], {0: batch})
                return errors == {0: MESSAGE_TOO_LARGE}

            self.hub.wait(is_refused, "the refusal")
        self.assertEqual(self.hub.total("mirrorpid_produce_errors_total", source="ap", code="10"), 1)
        line = "the broker refused a batch .*topic=small partition=0 code=10"
        self.hub.wait(lambda: re.search(line, self.hub.logs()), "the warning")


class SharedPortDeployment(Deployment):
    def __init__(self, destination, peer, authority):
        self._authority = authority
        super().__init__(destination, peer)
        self.bootstrap = f"apps.{DOMAIN}:{self._front}"

    def _sources(self, first):
        for name in ("others", "apps"):
            nodes = {"advertise": f"{name}-{{node}}.{DOMAIN}:{self._front}"}
            tls = self._authority.files("hub") | {"server_names": [f"{name}.{DOMAIN}"]}
            yield {"name": name, "listen": f"127.0.0.1:{first}", "nodes": nodes, "tls": tls}


class Switch(SwitchCase):
    def test_applications_move_to_a_cluster_with_other_node_ids(self):
        authority = Authority()
        authority.issue("hub", f"DNS:*.{DOMAIN}")
        a, b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0", node_ids=[2]))
        deployment = self.enterContext(contextlib.closing(SharedPortDeployment(a, b, authority)))
        deployment.start()
        running = start_applications(self, deployment, a, authority)
        deployment.switch(b, "--replicas", len(deployment.instances), *SETTLE)
        running.wait_for_progress()
        running.finish_and_check(self, b)


if __name__ == "__main__":
    unittest.main()
