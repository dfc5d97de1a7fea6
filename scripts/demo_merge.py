"""The first part of ./demo.sh --kafka: two sources in one partition, without the proxy and with it."""

import collections
import json
import pathlib
import shlex
import subprocess
import tempfile
import time

from tests.end_to_end import kafka
from tests.end_to_end.merge.direct_copy import copy_directly
from tests.end_to_end.topic_reader import read_batches
from tests.support import kafka_batch, mirrorpid
from tests.support.mapping import region_of
from tests.support.process import wait_until

# The default ids of two public container images. They differ only in bits that the region leaves out.
CLUSTER_IDS = {"eu": "4L6g3nShT-eMCtK--X86sw", "us": "5L6g3nShT-eMCtK--X86sw"}
TOPIC, DIRECT, MERGED = "payments", "direct-payments", "all-payments"
BATCHES, BATCH_RECORDS = 3, 4
TIMEOUT_SECONDS = 300


def say(text: str) -> None:
    print(text, flush=True)


def run_mirrorpid(*arguments: str, directory: str | None = None) -> None:
    say(f"$ mirrorpid {shlex.join(arguments)}")
    command = [mirrorpid.program().resolve(), *arguments]
    subprocess.run(command, stdin=subprocess.DEVNULL, cwd=directory, timeout=TIMEOUT_SECONDS, check=True)


def produce_idempotently(name: str, cluster: kafka.Cluster) -> None:
    cluster.create_topic(TOPIC)
    with cluster.connect() as connection:

        def init_producer_id() -> dict[str, int] | None:
            response: dict[str, int] = connection.call("InitProducerId", 1, {"transactional_id": None})
            return None if response["error_code"] else response  # a new broker has no block of IDs yet

        assigned = wait_until(init_producer_id, TIMEOUT_SECONDS, "a producer ID")
        producer = {field: assigned[field] for field in ("producer_id", "producer_epoch")}
        for first in range(0, BATCHES * BATCH_RECORDS, BATCH_RECORDS):
            records = [(None, f"{name} payment {first + index}".encode()) for index in range(BATCH_RECORDS)]
            batch = kafka_batch.build(records, base_sequence=first, timestamp=int(time.time() * 1000), **producer)
            request = {"topic_data": [{"name": TOPIC, "partition_data": [{"index": 0, "records": batch}]}]}
            if error := connection.call("Produce", 9, request)["responses"][0]["partition_responses"][0]["error_code"]:
                raise RuntimeError(f"Produce returned error code {error}")
    cluster_text = f"cluster {cluster.cluster_id}, region {region_of(cluster.cluster_id):#010x}"
    say(f"{name} ({cluster_text}): producer {producer['producer_id']} writes {BATCHES * BATCH_RECORDS} records")


def show_log(cluster: kafka.Cluster, topic: str) -> int:
    """Prints what the topic holds of each source, and returns the number of its records."""
    counts = collections.Counter(
        (record.value.decode().split()[0], batch.producer_id)
        for batch in read_batches(cluster, topic)[0]
        for record in batch.read_records()
    )
    for name in CLUSTER_IDS:
        found = [f"{count} records with producer ID {pid}" for (of, pid), count in counts.items() if of == name]
        say(f"{topic} has from {name}: {', '.join(found) or 'nothing'}")
    return counts.total()


def demonstrate(sources: dict[str, kafka.Cluster], destination: kafka.Cluster) -> None:
    say("\n==== The proxy: two clusters write into one partition")
    say("\n== 1. Each cluster counts its producer IDs from 0")
    for name, cluster in sources.items():
        produce_idempotently(name, cluster)

    say("\n== 2. Their batches are copied unchanged, straight to the destination")
    destination.create_topic(DIRECT)
    acknowledged = sum(copy_directly(cluster, destination, TOPIC, DIRECT) for cluster in sources.values())
    stored = show_log(destination, DIRECT)
    say(f"{acknowledged} records were acknowledged, and {stored} are in the log: {acknowledged - stored} are lost.")
    say("The broker took the second producer's batches for retries of the first one's.")

    say("\n== 3. The same batches, merged with mapped producer IDs")
    to = destination.bootstrap[0]
    for cluster in sources.values():
        options = "--into", MERGED, "--batches", "keep", "--once"
        run_mirrorpid("merge", "--from", cluster.bootstrap[0], "--to", to, TOPIC, *options)
    sent, stored = len(sources) * BATCHES * BATCH_RECORDS, show_log(destination, MERGED)
    say(f"{sent} records were sent, and {stored} are in the log.")
    if stored != sent:
        raise RuntimeError("every record should have arrived once")

    say("\n== 4. The two clusters share a region, so the second one's producer has a salt in __mirror_state")
    merges = [
        {"name": name, "source": {"bootstrap_servers": cluster.bootstrap}, "topics": [TOPIC], "into": MERGED}
        for name, cluster in sources.items()
    ]
    with tempfile.TemporaryDirectory() as directory:
        config = {"version": 1, "destination": {"bootstrap_servers": [to]}, "merges": merges}
        pathlib.Path(directory, "mirrorpid.yaml").write_text(json.dumps(config))
        run_mirrorpid("state", "list", "--config", "mirrorpid.yaml", directory=directory)
