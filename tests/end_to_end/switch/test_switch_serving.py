"""Between switches, serving depends on the active cluster alone."""

import contextlib
import types
import unittest

from tests.end_to_end.relays import Relay
from tests.end_to_end.switch import client, outages
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.switch.producers import Producers
from tests.end_to_end.versions import long_only
from tests.support.findings import problems_in
from tests.support.kafka_wire import Closed


class Serving(SwitchCase):
    @contextlib.contextmanager
    def connections_that_stay(self, deployment, nodes):
        """A connection to each node through each instance must outlive the block."""

        def probe():
            for connection in connections:
                self.assertTrue(connection.call("Metadata", 9, {"topics": []})["brokers"])

        with contextlib.ExitStack() as stack:
            instances = range(len(deployment.instances))
            connections = [stack.enter_context(deployment.connect(node, one)) for node in nodes for one in instances]
            probe()
            yield
            probe()

    @long_only
    def test_a_rolling_restart_and_a_kill_of_the_journals_leader_close_no_connection_to_a_healthy_broker(self):
        a, b = self.start_clusters(outages.three_brokers(), DefaultCluster("4.4.0"))
        deployment = self.deploy(a, b)
        producers = Producers(deployment, a, "numbers", 2)
        self.addCleanup(producers.close)
        producers.wait_for_progress()
        deployment.wait_until_switchable(b)
        with self.connections_that_stay(deployment, a.nodes):
            b.kill(1)
            outages.wait_for_heartbeats(a)

        def interrupt(node, end):
            with self.connections_that_stay(deployment, set(a.nodes) - {node}):
                outages.interrupt(a, node, end)
                producers.wait_for_progress()

        for node in a.nodes:
            interrupt(node, a.stop)
        interrupt(outages.journal_leader(a), a.kill)
        producers.finish_and_check(self, a)

    @long_only
    def test_after_a_switch_a_connection_to_a_stopped_broker_does_not_stay_with_another_one(self):
        a, b = self.start_clusters(DefaultCluster("4.4.0"), outages.three_brokers())
        a.create_topic("orders")
        deployment = self.deploy(a, b, instances=1)
        deployment.switch(b, "--settle", "0s")
        node = b.nodes[-1]
        b.stop(node)

        def brokers_at(connection):
            try:
                return connection.call("Metadata", 9, {"topics": []})["brokers"]
            except (OSError, Closed):
                return None

        def connect_to_stand_in():
            connection = self.enterContext(deployment.connect(node))
            return brokers_at(connection) and connection

        early = deployment.wait(connect_to_stand_in, "another broker to respond at its port")
        b.start(node)
        deployment.wait(lambda: brokers_at(early) is None, "the connection to be closed")
        with deployment.connect(node) as connection:
            self.assertEqual(len(brokers_at(connection)), 3)

    @long_only
    def test_each_cluster_id_names_its_own_cluster_whichever_is_active(self):
        a, b = self.start_clusters(DefaultCluster("4.4.0"), DefaultCluster("4.4.0"))

        def pinned(cluster, cluster_id):
            settings = cluster.settings() | {"cluster_id": cluster_id}
            return types.SimpleNamespace(settings=settings.copy, cluster_id=cluster_id)

        a.create_topic("orders")
        deployment = self.deploy(pinned(a, a.cluster_id), pinned(b, b.cluster_id), instances=1)
        writer = self.client(deployment, client.librdkafka("writer"), deployment.bootstrap, "orders")
        writer.wait_for("acknowledged")
        deployment.switch(b, "--settle", "0s")
        deployment.restart()
        writer.wait_for_more("acknowledged", 20)
        ids = deployment.run("check", "--connect")["cluster_ids"]
        self.assertEqual(ids, {"destination": a.cluster_id, "switch.peer": b.cluster_id})

        deployment.destination = pinned(a, b.cluster_id)
        deployment.write_files(deployment.directory / "active.yaml")
        (problem,) = problems_in(deployment.run("check", "--connect", file="active.yaml", exit_codes=(1,)))
        self.assertEqual((problem["code"], problem["cluster"]), ("wrong_cluster", "destination"))

    def test_clients_go_on_wherever_the_name_of_the_former_cluster_leads(self):
        a, b, other = self.start_clusters(*(DefaultCluster("4.4.0") for _ in range(3)))
        name = self.enterContext(contextlib.closing(Relay(a.address())))  # stands for a DNS name
        named = types.SimpleNamespace(settings=lambda: {"bootstrap_servers": [f"127.0.0.1:{name.port}"]})
        named.cluster_id = a.cluster_id
        a.create_topic("orders")
        other.create_topic("unrelated")
        deployment = self.deploy(named, b)
        deployment.has_cluster_id = False  # so that the journals alone tell the clusters apart
        deployment.write_files()
        deployment.restart()
        writer = self.client(deployment, client.librdkafka("writer"), deployment.bootstrap, "orders")
        writer.wait_for("acknowledged")
        deployment.switch(b, "--settle", "0s")
        deployment.reverse()

        def point_name_at(cluster, code):
            with self.connections_that_stay(deployment, b.nodes):
                name.target = cluster.address()
                name.cut()
                a.kill(1)
                deployment.wait_for_finding(code, "", "switch", "status")
                deployment.wait(lambda: deployment.metrics()["mirrorpid_switch_problem"] == 1, "the metric")
                writer.wait_for_more("acknowledged", 20)
            deployment.restart()
            writer.wait_for_more("acknowledged", 20)

        with self.subTest("the active cluster"):
            point_name_at(b, "same_cluster")
        with self.subTest("another cluster with topics"):
            point_name_at(other, "foreign_cluster")
            self.assertEqual(other.topics(), {"unrelated"})
        with self.subTest("a foreign journal"):
            other.stop(1)
            other.move(1)  # the name no longer leads to it while it gets its journal
            (fourth,) = self.start_clusters(DefaultCluster("4.4.0"))
            self.deploy(other, fourth, instances=1).wait_until_switchable(fourth)
            point_name_at(other, "foreign_journal")
            self.assertNotIn("orders", other.topics())
            self.assertNotIn("unrelated", b.topics())

        deployment.destination, deployment.peer = b, None
        deployment.write_files()
        deployment.wait(lambda: deployment.metrics()["mirrorpid_switch_problem"] == 0, "the retirement to help")
        writer.stop()
        self.assertEqual(b.values("orders"), [number.encode() for number in writer.details("acknowledged")])


if __name__ == "__main__":
    unittest.main()
