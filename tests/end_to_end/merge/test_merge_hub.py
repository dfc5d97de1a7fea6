"""Merges that share a process, with its memory and its tables. The part `threads` runs this under the sanitizer."""

import random
import subprocess
import unittest

from tests.end_to_end.merge import merge_case
from tests.end_to_end.merge.merge_case import DESTINATION, SOURCE, STATE_TOPIC
from tests.end_to_end.merge.merge_service import Service, entry
from tests.support import kafka_batch, mirrorpid

SHARES = "two nodes"


def append(topic, batches):
    with SOURCE.connect(SOURCE.leaders(topic)[0]) as connection:
        for batch in batches:
            data = [{"name": topic, "partition_data": [{"index": 0, "records": batch}]}]
            (response,) = connection.call("Produce", 9, {"topic_data": data})["responses"]
            if response["partition_responses"][0]["error_code"]:
                raise AssertionError(f"Produce failed: {response}")


class Hub(merge_case.MergeCase):
    def test_records_above_the_budget_pass_between_those_of_other_merges_and_a_reload(self):
        generator = random.Random(0)
        small, large = (kafka_batch.build([(None, generator.randbytes(size))]) for size in (100_000, 4_000_000))
        topics = [f"hub-{index}" for index in range(6)]
        batches = [small] * 20 + [large] + [small] * 20
        for topic, codec in zip(topics, ("zstd", "lz4", "uncompressed") * 2, strict=True):
            SOURCE.create_topic(topic, configs={"max.message.bytes": 5_000_000, "compression.type": codec})
            append(topic, batches)
        merges = [entry(topic, SOURCE, topic, into=f"all-{topic}", origin_header="origin") for topic in topics]
        service = Service(DESTINATION, merges[:-1], STATE_TOPIC)
        service.extra["limits"] = {"merge_memory_max": "8MiB"}
        with service:
            self.assertIn(f"bytes={8 << 20}", service.log())
            service.wait_for_status(topics[0], records=len(batches))
            service.reload(merges[1:])
            for topic in topics[1:]:
                service.wait_for_status(topic, records=len(batches))
            command = [mirrorpid.program(), "verify", "--config", service.directory / "mirrorpid.yaml"]
            verified = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
            self.assertEqual(verified.returncode, 0, verified.stdout + verified.stderr)
        self.assertEqual([DESTINATION.end_offset(f"all-{topic}", 0) for topic in topics], [len(batches)] * len(topics))


if __name__ == "__main__":
    unittest.main()
