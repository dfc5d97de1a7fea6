"""Merges two sources, moves a topic, and switches a cluster, on real brokers on loopback. ./demo.sh --kafka runs it."""

import contextlib
import re
import shlex
import subprocess
import sys
import time

from scripts import demo_merge, demo_switch
from scripts.demo_merge import run_mirrorpid, say
from tests.end_to_end import kafka, kafka_jars
from tests.support import kafka_batch

VERSION = "4.4.0"
TOPIC = "orders"
GROUP = "billing"
MESSAGE_TOO_LARGE = 10


def run(command: str, source: kafka.Cluster, destination: kafka.Cluster, *options: str) -> None:
    run_mirrorpid(command, "--from", source.bootstrap[0], "--to", destination.bootstrap[0], TOPIC, *options)


def produce(cluster: kafka.Cluster, orders: range, expected_error: int = 0) -> None:
    batch = kafka_batch.build(
        [(None, f"order-{number}".encode()) for number in orders], timestamp=int(time.time() * 1000)
    )
    request = {"topic_data": [{"name": TOPIC, "partition_data": [{"index": 0, "records": batch}]}]}
    with cluster.connect() as connection:
        error = connection.call("Produce", 9, request)["responses"][0]["partition_responses"][0]["error_code"]
    if error != expected_error:
        raise RuntimeError(f"Produce returned error code {error} instead of {expected_error}")
    say(f"producer: orders {orders[0]} to {orders[-1]} {'refused' if error else 'written'} at {cluster.bootstrap[0]}")


def consume(cluster: kafka.Cluster, orders: range) -> None:
    """Reads with Kafka's console consumer, which starts at the beginning unless the group has an offset."""
    arguments = ["--bootstrap-server", cluster.bootstrap[0], "--topic", TOPIC, "--group", GROUP]
    arguments += ["--from-beginning", "--max-messages", str(len(orders))]
    say(f"$ kafka-console-consumer.sh {shlex.join(arguments)}")
    received = re.findall(r"(?m)^order-\d+$", cluster.tool("ConsoleConsumer", *arguments))
    say("\n".join(received))
    if received != [f"order-{number}" for number in orders]:
        raise RuntimeError(f"the consumer should have received orders {orders[0]} to {orders[-1]}")


def demonstrate(a: kafka.Cluster, b: kafka.Cluster) -> None:
    say("\n==== The mirror: a move to another cluster and back")
    say(f"A is {a.bootstrap[0]}, and B is {b.bootstrap[0]}.")
    say("\n== 1. The applications use A")
    a.create_topic(TOPIC)
    produce(a, range(5))
    consume(a, range(3))

    say("\n== 2. Mirror the topic and the group to B, and compare")
    run("mirror", a, b, "--once")
    run("verify", a, b)

    say("\n== 3. Promote B: it gets the latest orders, and A refuses any more")
    produce(a, range(5, 7))
    run("promote", a, b, "--yes")
    produce(a, range(7, 10), MESSAGE_TOO_LARGE)

    say("\n== 4. The applications move to B, where the consumer resumes")
    produce(b, range(7, 10))
    consume(b, range(3, 10))

    say("\n== 5. Reverse: A becomes the standby, and only the new orders are copied")
    run("reverse", b, a, "--yes")
    run("mirror", b, a, "--once")
    run("verify", b, a)
    say("\nEvery order was consumed once, and has the same offset in both clusters. See docs/failover.md for more.")


def main() -> int:
    say(f"Starting three Kafka {VERSION} brokers. The first run downloads them with Maven.")
    sources = {name: kafka.Cluster(VERSION, cluster_id=one) for name, one in demo_merge.CLUSTER_IDS.items()}
    destination = kafka.Cluster(VERSION)
    clusters = [*sources.values(), destination]
    try:
        kafka_jars.get(VERSION)
        kafka.start_all(clusters)
        with contextlib.ExitStack() as stack:
            for cluster in clusters:
                stack.callback(cluster.close)
            demo_merge.demonstrate(sources, destination)
            demonstrate(sources["eu"], destination)
            for used in (sources["eu"], destination):
                used.close()
            demo_switch.demonstrate(sources["us"], stack.enter_context(kafka.Cluster(VERSION)))
    except (RuntimeError, OSError, subprocess.SubprocessError) as error:
        print(f"demo.sh: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
