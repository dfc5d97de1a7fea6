"""A two-stage Streams pipeline with exactly_once_v2 loses its source, and no input loses its output."""

import contextlib
import itertools
import os
import pathlib
import signal
import threading
import time
import unittest

from tests.end_to_end import admin, copying, kafka, source_topics
from tests.end_to_end.switch import applications
from tests.end_to_end.versions import long_only
from tests.support import kafka_batch, kafka_wire
from tests.support.process import Process, temporary_directory, wait_until

FAILOVERS = int(os.environ.get("MIRRORPID_FAILOVERS", "20"))
PARTITIONS = 2
TIMEOUT = 180


def start_instance(cluster, name):
    directory = temporary_directory("mirrorpid-streams-")
    program = applications.java("4.4.0", pathlib.Path(__file__).with_name("TwoStages.java"))
    return Process([*program, cluster.bootstrap[0], name, directory], directory / "log")


def values(cluster, topic):
    return {one.value for records in applications.committed_records(cluster, topic).values() for one in records}


@contextlib.contextmanager
def feeding(cluster, topic):
    """200 inputs a second, until the cluster is lost."""
    has_ended = threading.Event()

    def feed():
        numbers = itertools.count()
        with contextlib.suppress(OSError, kafka_wire.Closed), cluster.connect() as connection:
            while not has_ended.wait(0.05):
                batches = [[(None, b"%d" % next(numbers)) for _ in range(5)] for _ in range(PARTITIONS)]
                now = int(time.time() * 1000)
                data = [{"index": i, "records": kafka_batch.build(one, timestamp=now)} for i, one in enumerate(batches)]
                connection.call("Produce", 8, {"acks": 1, "topic_data": [{"name": topic, "partition_data": data}]})

    thread = threading.Thread(target=feed)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


@long_only
class PipelineFailover(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.source = kafka.Cluster("4.4.0")
        cls.standby = kafka.Cluster("4.4.0", nodes=3, extra={"default.replication.factor": 3, "min.insync.replicas": 2})
        kafka.start_all([cls.source, cls.standby])
        cls.addClassCleanup(cls.source.close)
        cls.addClassCleanup(cls.standby.close)

    def start_mirror(self, processes, name, options):
        arguments = (f"{name}-.*", "--groups", name, "--replication-factor", "3", "--session-timeout", "6s", *options)
        mirror = copying.Mirror(self.source, self.standby, *arguments)
        processes.callback(mirror.kill)
        return mirror

    def processed(self, cluster, name):
        return sum(admin.committed(cluster, name, f"{name}-in").values())

    def has_all_offsets(self, name):
        """A failover fails while the first offset of any partition is held back."""
        topics = (f"{name}-in", f"{name}-mid-repartition")
        return all(len(admin.committed(self.standby, name, topic)) == PARTITIONS for topic in topics)

    def await_inputs(self, name, count):
        target = self.processed(self.source, name) + count
        wait_until(lambda: self.processed(self.source, name) >= target, TIMEOUT, f"{count} more inputs")

    def hang(self, name, instance):
        """Stops the instance while it has a transaction open in a topic."""

        def is_hanging():
            instance.send_signal(signal.SIGSTOP)
            self.await_inputs(name, 100)
            topics = [{"name": f"{name}-out", "partition_indexes": list(range(PARTITIONS))}]
            (topic,) = admin.call(self.source, "DescribeProducers", 0, {"topics": topics})["topics"]
            now = time.time() * 1000
            producers = [one for partition in topic["partitions"] for one in partition["active_producers"]]
            if any(one["current_txn_start_offset"] >= 0 and one["last_timestamp"] < now - 700 for one in producers):
                return True
            instance.send_signal(signal.SIGCONT)
            self.await_inputs(name, 100)
            return False

        wait_until(is_hanging, TIMEOUT, "an open transaction")

    def run_until_the_source_is_lost(self, name, event, options):
        for topic in ("in", "out"):
            self.source.create_topic(f"{name}-{topic}", PARTITIONS)
        with contextlib.ExitStack() as processes, feeding(self.source, f"{name}-in"):
            instances = [start_instance(self.source, name) for _ in range(2)]
            for instance in instances:
                processes.callback(instance.kill)
            wait_until(lambda: self.processed(self.source, name) > 0, TIMEOUT, "the first commit")
            mirror = self.start_mirror(processes, name, options)
            wait_until(lambda: self.has_all_offsets(name), TIMEOUT, "the first synced offsets")
            self.await_inputs(name, 600)
            if event == "hung":
                self.hang(name, instances[0])
                self.await_inputs(name, 1200)
            if event == "catching-up":
                mirror.terminate()
                self.await_inputs(name, 3000)
                end = self.standby.end_offset(f"{name}-in", 0)
                self.start_mirror(processes, name, (*options, "--rate", "64KiB"))
                wait_until(lambda: self.standby.end_offset(f"{name}-in", 0) > end, TIMEOUT, "the mirror to resume")
                self.await_inputs(name, 600)
            self.source.kill(1)

    def await_the_end(self, name):
        """Writes final inputs and waits for their output. With 20 per partition, some pass through each partition of
        the repartition topic, so all earlier inputs have been processed by then."""
        last, now = set(), int(time.time() * 1000)
        for partition in range(PARTITIONS):
            records = [(None, b"last-%d-%d" % (partition, number)) for number in range(20)]
            source_topics.produce(self.standby, f"{name}-in", records, partition=partition, timestamp=now)
            last |= {value for _, value in records}
        wait_until(lambda: time.sleep(1) or last <= values(self.standby, f"{name}-out"), TIMEOUT, "the last outputs")

    def inputs_without_output(self, name, event, *options):
        self.run_until_the_source_is_lost(name, event, options)
        code, output = copying.run("failover", self.source, self.standby, f"{name}-.*", "--yes")
        self.assertEqual(code, 1 if "off" in options else 0, output)
        instance = start_instance(self.standby, name)
        self.addCleanup(instance.kill)
        self.source.start(1)
        self.await_the_end(name)
        instance.kill()
        inputs = values(self.standby, f"{name}-in")
        missing = inputs - values(self.standby, f"{name}-out")
        print(f"{name} {event}: {len(inputs)} inputs, {len(missing)} without output", flush=True)
        return len(missing), output

    def test_every_input_that_the_standby_has_gets_its_output(self):
        for number in range(FAILOVERS):
            event = ("hung", "catching-up", "steady")[number % 3]
            missing, output = self.inputs_without_output(f"held{number}", event)
            self.assertEqual(missing, 0, output)
            if event == "hung":
                self.assertRegex(output, r"\[reread\][^\d\n]*[1-9]")  # only a hold gives the finding a number

    def test_without_holding_offsets_a_hung_instance_loses_input(self):
        self.assertGreater(self.inputs_without_output("unheld", "hung", "--hold-offsets", "off")[0], 0)


if __name__ == "__main__":
    unittest.main()
