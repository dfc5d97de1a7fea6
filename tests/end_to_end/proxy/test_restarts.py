"""Clients under load while something restarts: ordinary idempotent producers of Kafka's own client and of librdkafka, and a
mirror's with and without salts. Nothing is lost, nothing that a broker can tell apart is doubled, order is kept, and
nobody's id changes.

The restart of all brokers takes minutes, so it runs with MIRRORPID_LONG=1 only."""

import time
import unittest

from tests.end_to_end import log_events
from tests.end_to_end import admin, kafka
from tests.end_to_end.collisions import CONFIGS, FIRST, IS_LONG, REGION, SECOND, SEED, Judgement, Proxy, sources
from tests.end_to_end.collisions import check_built
from tests.end_to_end.proxy.producer_load import JavaLoad, JavaReader, LibrdkafkaLoad
from tests.end_to_end.programs import endpoint
from tests.end_to_end.salted_load import BY_ID, OLD, Load
from tests.end_to_end.versions import long_only
from tests.support.process import wait_until

PARTITIONS = 3
VERSIONS = ("4.4.0", "3.9.2") if IS_LONG else ("4.4.0",)
KILLS = 6 if IS_LONG else 3
TURNS = 20 if IS_LONG else 3
BETWEEN_KILLS = 7500  # records
JAVA_RATE = 4000  # records a second
NEVER_ENDING = 10_000_000
SECONDS_DOWN = 0.5


def setUpModule():
    check_built()


class ProxyIsKilled:
    version = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(kafka.Cluster(cls.version))

    def kill_under(self, start_load):
        source = sources(FIRST)[0]
        with Proxy([source], self.cluster, f"state-{self.id()[-20:]}", replication_factor=1) as proxy:
            load = start_load(proxy.address(FIRST))
            self.addCleanup(load.process.kill)
            for kill in range(KILLS):
                before = load.sent()
                wait_until(lambda: load.is_past(before + BETWEEN_KILLS), 180, f"the load to reach kill {kill}")
                proxy.kill()
                time.sleep(SECONDS_DOWN * (kill % 2))  # so that connections are also refused
                proxy.start()
            load.stop()
            load.assert_exactly_once(self)

    def test_kafka_s_own_producer_delivers_exactly_once_and_in_order(self):
        self.cluster.create_topic("java", PARTITIONS)
        self.kill_under(lambda address: JavaLoad(self.cluster, endpoint(address), "java", NEVER_ENDING, JAVA_RATE))

    @long_only
    def test_librdkafka_delivers_exactly_once_and_in_order(self):
        self.cluster.create_topic("librdkafka", PARTITIONS)
        self.kill_under(lambda address: LibrdkafkaLoad(self.cluster, address, "librdkafka", NEVER_ENDING, PARTITIONS, 10_000))


class ProxiesTakeTurns:
    """Two on the same ports, of which one ends and begins anew, then the other."""

    version = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(kafka.Cluster(cls.version))

    def proxy(self, source):
        proxy = Proxy([source], self.cluster, "state-turns", replication_factor=1)
        proxy.args = ("--join",)
        return self.enterContext(proxy)

    def restart(self, proxy):
        proxy.stop()  # complains if not all was answered
        proxy.launch()
        wait_until(lambda: f" {log_events.SERVING} " in proxy.log(), 60, "it to serve again")

    def test_applications_see_no_error_and_no_port_that_is_closed(self):
        for topic in ("java", "librdkafka"):
            self.cluster.create_topic(topic, PARTITIONS)
        source = sources(FIRST)[0]
        proxies = [self.proxy(source), self.proxy(source)]
        address = proxies[0].address(FIRST)
        java = JavaLoad(self.cluster, endpoint(address), "java", NEVER_ENDING, JAVA_RATE)
        librdkafka = LibrdkafkaLoad(self.cluster, address, "librdkafka", NEVER_ENDING, PARTITIONS, JAVA_RATE)
        reader = JavaReader(self.cluster, endpoint(address), "java")
        for child in (java, librdkafka, reader):
            self.addCleanup(child.process.kill)
        wait_until(lambda: java.is_past(0) and librdkafka.is_past(0) and reader.offsets(), 120, "the load to begin")
        for _ in range(TURNS):
            for proxy in proxies:
                before = java.sent(), librdkafka.sent(), reader.count()
                self.restart(proxy)
                wait_until(
                    lambda: all(now > old for now, old in zip((java.sent(), librdkafka.sent(), reader.count()), before)),
                    60,
                    "all to go on",
                )
        for load in (java, librdkafka):
            load.stop()
            load.assert_exactly_once(self)
        wait_until(lambda: reader.count() >= java.count, 60, "the reader to come to the end")
        reader.assert_in_order(self)
        for child in (java, librdkafka, reader):
            self.assertNotRegex(child.process.log() + child.out.read_text(), "Connection refused|could not be established")


class BrokersRestart:
    version = None

    @classmethod
    def setUpClass(cls):
        extra = {"broker.session.timeout.ms": 6000, "transaction.state.log.min.isr": 2}
        cls.cluster = cls.enterClassContext(kafka.Cluster(cls.version, nodes=3, controllers=3, extra=extra))

    def start_mirrors(self, proxy):
        """Two sources that share a region, so one of them is salted."""
        loads = []
        for cluster_id, client in ((FIRST, BY_ID if self.version >= "4.1" else OLD), (SECOND, OLD)):
            load = Load(cluster_id, "mirrored", PARTITIONS, [proxy], seed=SEED, client=client)
            self.addCleanup(load.abandon)
            loads.append(load.start())
        return loads

    def restart_each(self, loads):
        for node in (2, 3, 1):
            self.wait_for_more(loads)
            leaders = self.cluster.leaders("mirrored")
            self.cluster.stop(node)
            self.wait_for_more(loads)
            self.assertNotIn(node, self.leaders_of_others(node))
            self.assertIn(node, leaders.values(), "no leader moved")
            self.cluster.start(node)
            wait_until(lambda: self.is_whole(node), 180, f"node {node} to follow again")
            self.elect_preferred_leaders()

    def leaders_of_others(self, node):
        other = next(n for n in self.cluster.nodes if n != node)
        return {p["leader_id"] for p in self.cluster.metadata("mirrored", other)["partitions"]}

    def is_whole(self, node):
        topics = ("mirrored", "java", "librdkafka")
        rows = [row for topic in topics for row in self.cluster.metadata(topic)["partitions"]]
        return all(len(row["isr_nodes"]) == 3 for row in rows)

    def elect_preferred_leaders(self):
        admin.elect_all_preferred(self.cluster)
        wait_until(lambda: len(set(self.cluster.leaders("mirrored").values())) == 3, 60, "the leaders to move back")

    def wait_for_more(self, loads):
        for load in loads:
            goal = len(load.acknowledged) + 20
            load.wait_for(lambda: len(load.acknowledged) >= goal)

    def test_nothing_is_lost_or_doubled_and_every_identity_keeps_its_id_while_leaders_move(self):
        for topic in ("mirrored", "java", "librdkafka"):
            self.cluster.create_topic(topic, PARTITIONS, CONFIGS, leaders=[1, 2, 3], replication_factor=3)
        with Proxy(sources(FIRST, SECOND), self.cluster, "__mirror_state") as proxy:
            address = proxy.address(FIRST)
            mirrors = self.start_mirrors(proxy)
            java = JavaLoad(self.cluster, endpoint(address), "java", NEVER_ENDING, JAVA_RATE // 5)
            librdkafka = LibrdkafkaLoad(self.cluster, address, "librdkafka", NEVER_ENDING, PARTITIONS, 1000)
            for load in (java, librdkafka):
                self.addCleanup(load.process.kill)
                wait_until(lambda: load.is_past(0), 120, "the load to begin")
            self.restart_each(mirrors)
            for load in (*mirrors, java, librdkafka):
                load.stop()
            java.assert_exactly_once(self)
            librdkafka.assert_exactly_once(self)
        judged = Judgement(self, self.cluster, "mirrored", "__mirror_state", {FIRST: REGION, SECOND: REGION})
        judged.assert_all(*mirrors)
        self.assertGreater(len(judged.salted()), 5)


def _add_classes():
    for version in VERSIONS:
        for cases in (ProxyIsKilled, ProxiesTakeTurns, BrokersRestart)[: 3 if IS_LONG else 2]:
            name = f"{cases.__name__}OnKafka{version.replace('.', '')}"
            globals()[name] = type(name, (cases, unittest.TestCase), {"version": version, "__module__": __name__})


_add_classes()

if __name__ == "__main__":
    unittest.main()
