"""Every job when an address leads to another cluster or to none: at its first start, and while it runs."""

import subprocess
import types
import unittest

from tests.end_to_end import admin, copying, kafka, log_events, reserving_kafka, source_topics
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.relays import RelayedCluster
from tests.end_to_end.versions import long_only
from tests.end_to_end.zookeeper_cluster import ZooKeeperCluster
from tests.proxy import peers
from tests.support import kafka_wire, mirrorpid, ports
from tests.support.mirrorpid import Source
from tests.support.process import wait_until

TIMEOUT = 120  # seconds

source, hub = RelayedCluster("4.4.0"), RelayedCluster("4.4.0")
stranger = kafka.Cluster("4.4.0", extra={"offsets.topic.replication.factor": 3})


def setUpModule():
    kafka.start_all([source, hub, stranger])
    for cluster in (source, hub, stranger):
        unittest.addModuleCleanup(cluster.close)


def topics(cluster):
    listed = admin.call(cluster, "Metadata", 9, {"topics": None})["topics"]
    return {topic["name"] for topic in listed} - {"__consumer_offsets"}


def conflict(actual, expected):
    return f"is a broker of cluster {actual.cluster_id}, not of {expected.cluster_id}"


class Case(unittest.TestCase):
    def redirect(self, cluster, address):
        """Lets the advertised address lead elsewhere, and returns where it led."""
        relay = cluster.relays[1]
        former, relay.target = relay.target, address
        relay.cut()
        self.addCleanup(setattr, relay, "target", former)
        return former

    def topic(self, name, *clusters):
        for cluster in clusters:
            cluster.create_topic(name)
        source_topics.produce(clusters[0], name, source_topics.records(10))
        return name


class FirstStart(Case):
    def assert_all_jobs_stop(self, topic, advertised, message):
        self.topic(topic, source)
        reachable = types.SimpleNamespace(bootstrap=["{}:{}".format(*self.redirect(hub, advertised))])
        before = topics(source), topics(hub)
        proxy = Service(reachable, [], f"{topic}-state", [Source("eu", source.cluster_id)])
        del proxy.extra["merges"]
        proxy.cluster_id = hub.cluster_id
        proxy.launch(fresh_ports=True)
        self.addCleanup(proxy.close)
        merge = copying.run("merge", source, reachable, "--instance-group", f"{topic}-merge", topic)
        mirror = copying.run("mirror", source, reachable, "--instance-group", f"{topic}-mirror", "--once", topic)
        self.assertEqual((1, 1), (merge[0], mirror[0]))
        for output in (proxy.wait_for_end(TIMEOUT, exit_code=1), proxy.check().stderr, merge[1], mirror[1]):
            self.assertIn(hub.relayed.bootstrap[0], output)
            self.assertIn(message, output)
        self.assertEqual(before, (topics(source), topics(hub)))

    def test_nothing_is_created_if_the_hub_advertises_the_sources_address(self):
        self.assert_all_jobs_stop("misled", source.address(), conflict(source, hub))

    def test_an_advertised_address_that_leads_nowhere_is_named(self):
        self.assert_all_jobs_stop("nowhere", ("127.0.0.1", ports.free_ports()), "check its advertised.listeners")

    def test_it_waits_for_a_hub_that_is_down_and_is_unready_without_a_port_for_any_broker(self):
        address = self.redirect(hub, ("127.0.0.1", ports.free_ports()))
        merge = entry("eu", source, self.topic("late", source, hub))
        service = Service(hub.relayed, [merge], "late-state", [Source("eu", source.cluster_id, first_node_id=100)])
        service.cluster_id = hub.cluster_id
        service.launch(fresh_ports=True)
        self.addCleanup(service.close)
        peers.wait_for_log(service, "not available yet", "topic=late-state")
        hub.relays[1].target = address
        service.wait_for(lambda: hub.end_offset("late", 0) == 10 and service.status()["destination_nodes"], "the copy")
        self.assertFalse(service.status()["ready"])
        health = [mirrorpid.program(), "health", "--config", service.directory / "mirrorpid.yaml"]
        self.assertEqual(1, subprocess.run(health, capture_output=True, timeout=TIMEOUT, check=False).returncode)

    @long_only
    def test_a_topic_that_kafka_keeps_under_the_state_topics_name_does_not_count_as_one(self):
        cluster = kafka.Cluster(reserving_kafka.VERSION)
        self.enterContext(cluster).create_topic("__mirror_state")
        reserving_kafka.restart(cluster, reserves=True)
        proxy = mirrorpid.Mirrorpid([Source("eu", source.cluster_id)], cluster.bootstrap, {"state": {"partitions": 1}})
        self.addCleanup(proxy.close)
        proxy.launch(fresh_ports=True)
        self.assertIn(cluster.cluster_id, proxy.wait_for_end(TIMEOUT, exit_code=1))
        proxy.cluster_id = cluster.cluster_id
        proxy.start()
        proxy.stop()
        proxy.cluster_id = None
        proxy.launch()
        peers.wait_for_log(proxy, f" {log_events.SERVING} ")

    def test_a_source_without_a_coordinator_is_named_with_its_setting(self):
        message = "needs as many brokers as offsets.topic.replication.factor=3"
        before = topics(hub)
        with Service(hub, [entry("eu", stranger, self.topic("lonely", stranger))], "lonely-state") as service:
            service.wait_for(lambda: message in service.merges()["eu"]["problem"], "the problem")
            self.assertIn(message, service.check().stderr)
        self.assertEqual(before, topics(hub))

    @long_only
    def test_an_old_message_format_is_named(self):
        with ZooKeeperCluster("2.8.2", {"log.message.format.version": "0.10.2"}) as old:
            self.topic("ancient", old)
            for command in (("merge", "--once"), ("mirror", "--dry-run")):
                exit_code, output = copying.run(command[0], old, hub, command[1], "ancient")
                self.assertNotEqual(0, exit_code)
                self.assertIn("message.format.version=0.10.2", output)


class WhileRunning(Case):
    def produce_through(self, service, topic, producer_id):
        """Returns whether the batch was acknowledged."""
        try:
            with kafka_wire.Connection(*service.node_address("us", 1)) as connection:
                connection.call("Metadata", 11, {"topics": [{"name": topic}]})
                response = connection.call("Produce", 8, peers.produce(peers.batch(producer_id), topic=topic))
        except (OSError, kafka_wire.WireError):
            return False
        return response["responses"][0]["partition_responses"][0]["error_code"] == 0

    def start(self, prefix):
        """A merge, a mirror and a listener. The stranger has topics of the same names."""
        names = [self.topic(f"{prefix}-{job}", source, hub, stranger) for job in ("merged", "mirrored")]
        stranger.create_topic(f"{prefix}-state", configs={"cleanup.policy": "compact"})
        listener = Source("us", kafka.random_cluster_id())
        service = Service(hub.relayed, [entry("merge", source.relayed, names[0])], f"{prefix}-state", [listener])
        service.extra["mirrors"] = [entry("mirror", source.relayed, names[1])]
        self.enterContext(service)
        self.wait_for_copies(service, names, 10)
        return service, names

    def wait_for_copies(self, service, names, count):
        service.wait_for(lambda: all(hub.end_offset(name, 0) == count for name in names), f"{count} records")
        service.wait_for(lambda: not any(self.problems(service)) and service.status()["ready"], "no problems")

    def problems(self, service):
        status = service.status()
        return [copy["problem"] for copy in status["merges"] + status["mirrors"]]

    def mislead(self, service, names, cluster):
        former = self.redirect(cluster, stranger.address())
        peers.wait_for_log(service, conflict(stranger, cluster), "restart mirrorpid")
        for name in names:
            source_topics.produce(source, name, source_topics.records(10))
        service.wait_for(lambda: all(conflict(stranger, cluster) in one for one in self.problems(service)), "problems")
        return former

    def test_nothing_is_written_to_a_cluster_that_takes_the_hubs_address(self):
        service, names = self.start("hub")
        before = topics(stranger)
        address = self.mislead(service, names, hub)
        self.assertFalse(self.produce_through(service, names[0], 5))
        self.assertFalse(service.status()["ready"])
        peers.wait_for_log(service, "cannot fetch the destination's nodes", conflict(stranger, hub))
        hub.relays[1].target = address
        self.wait_for_copies(service, names, 20)
        # This ID needs a salt, so the state topic's clients must have returned too.
        wait_until(lambda: self.produce_through(service, names[0], 1 << 40), TIMEOUT, "a forwarded batch")
        self.assertEqual(before, topics(stranger))
        self.assertEqual([0, 0, 0], [stranger.end_offset(name, 0) for name in (*names, "hub-state")])

    def test_a_restart_without_cluster_id_goes_on_only_where_its_state_topic_is(self):
        proxy = Service(hub.relayed, [], "unnamed-state", [Source("us", kafka.random_cluster_id())])
        del proxy.extra["merges"]
        self.enterContext(proxy).stop()
        proxy.cluster_id, before = None, topics(stranger)
        address = self.redirect(hub, stranger.address())
        proxy.launch()
        self.assertIn(stranger.cluster_id, proxy.wait_for_end(TIMEOUT, exit_code=1))
        self.assertIn("[cluster_id_missing]", proxy.check().stderr)
        self.assertEqual(before, topics(stranger))

        hub.relays[1].target = address
        self.assertEqual(0, proxy.check().returncode)
        proxy.launch()
        peers.wait_for_log(proxy, f" {log_events.SERVING} ")

    def test_a_restart_with_cluster_id_does_not_adopt_the_cluster_at_the_hubs_address(self):
        service, names = self.start("restart")
        before = topics(stranger)
        service.stop()
        service.cluster_id = hub.cluster_id
        address = self.redirect(hub, stranger.address())
        service.launch()
        peers.wait_for_log(service, conflict(stranger, hub), "which `cluster_id` names")
        self.assertFalse(self.produce_through(service, names[0], 5))
        hub.relays[1].target = address
        wait_until(lambda: self.produce_through(service, names[0], 5), TIMEOUT, "a forwarded batch")
        self.assertEqual((11, before), (hub.end_offset(names[0], 0), topics(stranger)))
        self.assertEqual([0, 0, 0], [stranger.end_offset(name, 0) for name in (*names, "restart-state")])
        service.kill()  # its jobs are still starting
        service.wait_for_end(exit_code=-9)

    def test_nothing_is_read_from_a_cluster_that_takes_the_sources_address(self):
        service, names = self.start("source")
        for name in names:
            source_topics.produce(stranger, name, source_topics.records(50, "foreign"))
        source.relays[1].target = self.mislead(service, names, source)
        self.wait_for_copies(service, names, 20)
