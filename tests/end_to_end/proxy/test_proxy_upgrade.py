"""This release joins a listener of the last release, and gives its producers the same IDs."""

import json
import os
import subprocess
import unittest
from unittest import mock

from tests.end_to_end import kafka, log_events, released, source_topics
from tests.end_to_end.topic_reader import read_batches
from tests.proxy.peers import produce, wait_for_log
from tests.support import kafka_batch, kafka_wire, ports
from tests.support.findings import codes_of, problems_in
from tests.support.mirrorpid import Mirrorpid, Source, program

TIMEOUT = 120  # seconds


class Upgrade(unittest.TestCase):
    def check(self, proxy):
        """The new program's exit code, and the codes of its problems."""
        command = [program(), "check", "--connect", "--format", "json", "--config", proxy.directory / "mirrorpid.yaml"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
        return done.returncode, codes_of(problems_in(json.loads(done.stdout)))

    def copy_transaction(self, proxy, sequence):
        producer = {"producer_id": 5, "producer_epoch": 0, "base_sequence": sequence}
        batch = kafka_batch.build(source_topics.records(1), attributes=kafka_batch.TRANSACTIONAL, **producer)
        with kafka_wire.Connection(*proxy.node_address("eu", 1)) as connection:
            response = connection.call("Produce", 9, produce(batch))
        self.assertEqual(0, response["responses"][0]["partition_responses"][0]["error_code"])

    def test_the_new_program_passes_its_check_joins_and_continues_a_producer_s_sequence(self):
        hub = self.enterContext(kafka.Cluster("4.4.0"))
        hub.create_topic("orders")
        source = Source("eu", kafka.random_cluster_id(), extra={"transactions": "committed"})
        extra = {"state": {"partitions": 1}, "admin": {"listen": f"127.0.0.1:{ports.free_ports()}"}}
        with mock.patch.dict(os.environ, MIRRORPID=str(released.program())):
            old = self.enterContext(Mirrorpid([source], hub.bootstrap, extra, cluster_id=hub.cluster_id))
        self.copy_transaction(old, 0)
        self.assertEqual((0, []), self.check(old))
        new = self.enterContext(Mirrorpid([source], hub.bootstrap, extra, args=["--join"], cluster_id=hub.cluster_id))
        wait_for_log(new, f" {log_events.SERVING} ")
        old.stop()
        self.copy_transaction(new, 1)
        first, second = read_batches(hub, "orders")[0]
        self.assertEqual(first.producer_id, second.producer_id)
