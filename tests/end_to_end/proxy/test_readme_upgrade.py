"""The proxy, the merges and the mirror of the last release's manual are upgraded under traffic."""

import itertools
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.end_to_end import admin, kafka, log_events, released
from tests.end_to_end.served_file import TIMEOUT, ServedFile
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.proxy.peers import produce
from tests.support import kafka_batch, kafka_wire, ports
from tests.support.process import wait_until

SITES = ("eu", "us")


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.clusters = {name: DefaultCluster("4.4.0") for name in (*SITES, "hub")}
        for cluster in self.clusters.values():
            self.addCleanup(cluster.close)
        kafka.start_all(list(self.clusters.values()))
        self.eu, self.hub = self.clusters["eu"], self.clusters["hub"]
        self.ports = {name: ports.free_ports(11) for name in SITES}
        for name in SITES:
            self.clusters[name].create_topic("orders")
        self.eu.create_topic("payments")
        self.hub.create_topic("copied")

    def files(self):
        hub = self.hub.settings()
        listeners = [
            {
                "name": name,
                "cluster_id": self.clusters[name].cluster_id,
                "listen": f"127.0.0.1:{port}",
                "nodes": {"advertise": "127.0.0.1", "first_port": port + 1, "count": 10},
            }
            for name, port in self.ports.items()
        ]
        merged = {"topics": ["orders"], "into": "all-orders"}
        merges = [{"name": one, "source_id": one, "source": self.clusters[one].settings(), **merged} for one in SITES]
        mirror = {"name": "eu-west", "source": self.eu.settings(), "topics": ["payments"]}
        return [
            ServedFile(self, {"destination": hub | {"cluster_id": self.hub.cluster_id}, "sources": listeners}),
            ServedFile(self, {"destination": hub, "merges": merges}),
            ServedFile(self, {"destination": hub, "mirrors": [mirror]}),
        ]

    def copy(self, site, value, sequence):
        """Both sites' tools have one producer ID and equal sequences, and repeat a request that gets no success."""
        producer = {"producer_id": 5, "producer_epoch": 0, "base_sequence": sequence}
        batch = kafka_batch.build([(None, value)], timestamp=int(time.time() * 1000), **producer)

        def is_stored():
            try:
                with kafka_wire.Connection("127.0.0.1", self.ports[site] + 2) as connection:
                    response = connection.call("Produce", 9, produce(batch, topic="copied"))
            except OSError, kafka_wire.Closed:
                return False
            return response["responses"][0]["partition_responses"][0]["error_code"] == 0

        wait_until(is_stored, TIMEOUT, "the listener")

    def write_until(self, ending):
        for sequence in itertools.count():
            for site in SITES:
                value = b"%s %d" % (site.encode(), sequence)
                self.clusters[site].write("orders", value)
                self.copy(site, value, sequence)
            self.eu.write("payments", b"%d" % sequence)
            admin.commit(self.eu, "billing", "payments", {0: sequence})
            if ending.wait(0.02):
                return sequence + 1

    def wait_for_progress(self, traffic):
        for topic in ("copied", "all-orders", "payments"):
            wait_until(lambda name=topic: name in self.hub.topics(), TIMEOUT, topic)
            end = (self.hub.end_offset(topic, 0) or 0) + 40
            wait_until(lambda t=topic, e=end: traffic.done() or (self.hub.end_offset(t, 0) or 0) > e, TIMEOUT, topic)

    def test_each_record_arrives_once_and_in_order(self):
        files = self.files()
        instances = [file.serve(released.program()) for file in files]
        ending = threading.Event()
        traffic = self.enterContext(ThreadPoolExecutor()).submit(self.write_until, ending)
        self.addCleanup(ending.set)
        self.wait_for_progress(traffic)
        wait_until(lambda: admin.committed(self.hub, "billing", "payments"), TIMEOUT, "the old mirror's offsets")

        for file in files:
            file.run("check", "--connect")
        for file, old in zip(files, instances, strict=True):
            new = file.serve(options=["--join"])
            wait_until(lambda new=new: f" {log_events.SERVING} " in new.log(), TIMEOUT, "the new instance")
            self.wait_for_progress(traffic)
            self.assertEqual(old.terminate(), 0, old.log_tail())
            self.wait_for_progress(traffic)
        ending.set()
        count = traffic.result()

        wait_until(lambda: self.hub.end_offset("all-orders", 0) >= 2 * count, TIMEOUT, "the last records")
        wait_until(lambda: admin.committed(self.hub, "billing", "payments") == {0: count - 1}, TIMEOUT, "the group")
        for file in files[1:]:
            file.wait_for("status")
            file.run("verify")
        self.assertEqual(self.hub.values("payments"), self.eu.values("payments"))
        for topic, site in itertools.product(("copied", "all-orders"), SITES):
            stored = [value for value in self.hub.values(topic) if value.startswith(site.encode())]
            self.assertEqual(stored, self.clusters[site].values("orders"), topic)


if __name__ == "__main__":
    unittest.main()
