"""What the tests of the state topic's backups and names share."""

import re
import shlex
import subprocess
import unittest

from tests.end_to_end import kafka, secured
from tests.end_to_end.collisions import FIRST, SECOND
from tests.end_to_end.merge.merge_case import producer_ids, write
from tests.end_to_end.reserving_kafka import VERSION
from tests.end_to_end.topic_reader import StateTopic
from tests.support import kafka_batch, mirrorpid
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import temporary_directory, wait_until

USUAL, FALLBACK = "__mirror_state", "__mirrorpid_state"
SOURCE = kafka.Cluster(VERSION, cluster_id=SECOND)
TIMEOUT = 180  # seconds
SUGGESTED = r"`mirrorpid (state \w+ state.backup [^`]+)`"


class StateCase(unittest.TestCase):
    """The module must start SOURCE."""

    def start_hub(self, hub):
        self.hub = self.enterContext(hub)
        self.directory = temporary_directory("state-backup-")
        self.to = f"--to {hub.bootstrap[0]}"
        self.topic = self._testMethodName
        SOURCE.create_topic(self.topic)
        self.merge_line = f"merge --from {SOURCE.bootstrap[0]} {self.to} {self.topic} --batches keep"

    def command(self, line, exit_code=0):
        words = [mirrorpid.program().resolve(), *shlex.split(line)]
        done = subprocess.run(words, cwd=self.directory, capture_output=True, text=True, timeout=TIMEOUT, check=False)
        self.assertEqual(done.returncode, exit_code, done.stderr)
        return done.stdout + done.stderr

    def assert_refused(self, line, phrase):
        output = self.command(line, 1)
        self.assertIn(phrase, output)
        return output

    def merge(self, text, producer_id, sequence=0):
        """Returns the record's producer ID at the hub."""
        write(SOURCE, self.topic, [text], producer_id=producer_id, first_sequence=sequence)
        self.command(f"{self.merge_line} --once")
        return producer_ids(self.hub, self.topic)[text]

    def owner(self, **extra):
        """A proxy whose source has the region of SOURCE."""
        return Mirrorpid([Source("owner", FIRST)], self.hub.bootstrap, extra={"state": {}, **extra})

    def send(self, proxy, topic, producer_id=5):
        """Returns the error code."""
        batch = kafka_batch.build([(b"key", b"value")], producer_id=producer_id, producer_epoch=0, base_sequence=0)
        request = {"topic_data": [{"name": topic, "partition_data": [{"index": 0, "records": batch}]}]}
        with secured.Client(proxy.node_address("owner", 1)) as connection:
            return connection.call("Produce", 9, request)["responses"][0]["partition_responses"][0]["error_code"]

    def exists(self, topic):
        return bool(self.hub.metadata(topic)["partitions"])

    def salts(self, topic):
        return {key: record.value for key, record in StateTopic(self.hub, topic).salts().items()}

    def suggested_by(self, process):
        return wait_until(lambda: re.findall(SUGGESTED, process.log())[:2], TIMEOUT, "the two commands")
