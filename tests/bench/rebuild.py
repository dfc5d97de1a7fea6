"""Compares the CPU time of a listener that rebuilds batches to that of a merge of the same log.

    python3 -m tests.bench.rebuild [--quick]

The source topic has LogAppendTime, so both rebuild every batch. A batch has about 100 KB of JSON before compression,
and no producer ID. The listener gets one batch per request. Neither the brokers nor the copying tool are counted.
"""

import argparse
import json
import random
import resource
import statistics

from tests.end_to_end import admin, kafka
from tests.end_to_end.merge import merging
from tests.end_to_end.topic_reader import read_batches
from tests.proxy.peers import produce
from tests.support import kafka_batch, kafka_wire
from tests.support.mirrorpid import Mirrorpid, Source

VERSION = "4.4.0"
RECORDS = 400  # in a batch
IN_FLIGHT = 5


def json_batch():
    draw = random.Random(0)
    words = [draw.randbytes(4).hex() for _ in range(200)]
    values = [{"id": draw.getrandbits(60), "items": draw.choices(words, k=17)} for _ in range(RECORDS)]
    return kafka_batch.build([(draw.randbytes(4), json.dumps(value).encode()) for value in values], timestamp_step=1)


def send(address, topic, batches):
    with kafka_wire.Connection(*address) as connection:
        for first in range(0, len(batches), IN_FLIGHT):
            window = batches[first : first + IN_FLIGHT]
            for batch in window:
                connection.send("Produce", 8, produce(batch, topic=topic))
            for _ in window:
                if error := connection.receive()["responses"][0]["partition_responses"][0]["error_code"]:
                    raise RuntimeError(f"Produce to {topic} failed with error {error}")


def through_listener(source, destination, topic, into):
    batches = [batch.data for batch in read_batches(source, topic)[0]]
    listener = Source("eu", source.cluster_id)
    with Mirrorpid([listener], destination.bootstrap, {"log": {"level": "warn"}}) as proxy:
        send(proxy.address("eu"), into, batches)


def with_merge(source, destination, topic, into):
    merging.once(source, destination.address(), topic, "--into", into)


def cpu_of_ended_children():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(copy, source, destination, topic, number):
    """The CPU seconds of one copy, from the start of the process to its exit."""
    into = f"{topic}-{copy.__name__}-{number}"
    destination.create_topic(into)
    before = cpu_of_ended_children()
    copy(source, destination, topic, into)
    seconds = cpu_of_ended_children() - before
    if destination.end_offset(into, 0) != source.end_offset(topic, 0):
        raise RuntimeError(f"{into} does not have the source's number of records")
    destination.delete_topic(into)
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="one round of 50 MB instead of three of 200 MB")
    rounds, count = (1, 500) if parser.parse_args().quick else (3, 2000)
    batch = json_batch()
    gigabytes = count * len(batch) / 1e9
    with kafka.Cluster(VERSION) as source, kafka.Cluster(VERSION) as destination:
        for cluster in (source, destination):
            admin.coordinator(cluster, "any")
        print("| codec | listener, CPU s per GB | merge, CPU s per GB | ratio |\n|---|---|---|---|")
        for codec in ("uncompressed", "lz4", "zstd"):
            source.create_topic(codec, configs={"compression.type": codec, "message.timestamp.type": "LogAppendTime"})
            send(source.address(), codec, [batch] * count)
            pairs = [
                [measure(copy, source, destination, codec, number) for copy in (through_listener, with_merge)]
                for number in range(rounds)
            ]
            listener, merge = (statistics.median(seconds) / gigabytes for seconds in zip(*pairs, strict=True))
            print(f"| {codec} | {listener:.2f} | {merge:.2f} | {listener / merge:.2f} |", flush=True)


if __name__ == "__main__":
    main()
