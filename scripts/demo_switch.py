"""The last part of ./demo.sh --kafka: a transactional application keeps counting while its cluster is replaced."""

import contextlib
from collections.abc import Iterator

from scripts.demo_merge import TIMEOUT_SECONDS, run_mirrorpid, say
from tests.end_to_end import jvm, kafka, kafka_jars
from tests.end_to_end.switch.applications import committed_records
from tests.support import mirrorpid
from tests.support.process import Process, temporary_directory, wait_until

TOPIC = "counter"


def numbers_at(cluster: kafka.Cluster) -> list[int]:
    return [int(record.value) for record in committed_records(cluster, TOPIC).get(0, [])]


def await_more(cluster: kafka.Cluster, name: str) -> list[int]:
    wanted = len(numbers_at(cluster)) + 20
    wait_until(lambda: len(numbers_at(cluster)) >= wanted, TIMEOUT_SECONDS, "the application to count")
    numbers = numbers_at(cluster)
    say(f"application: has counted to {numbers[-1]}, at {name}")
    return numbers


@contextlib.contextmanager
def counting(version: str, bootstrap: str) -> Iterator[None]:
    """Runs Kafka's own tool, which ends at the first error."""
    arguments = ["--bootstrap-server", bootstrap, "--topic", TOPIC, "--payload-monotonic", "--num-records", "100000"]
    arguments += ["--throughput", "10", "--transactional-id", TOPIC, "--transaction-duration-ms", "300"]
    say(f"$ kafka-producer-perf-test.sh {' '.join(arguments)} &")
    command = [*jvm.command(version, "-Xmx128m"), kafka_jars.tool_class(version, "ProducerPerformance"), *arguments]
    process = Process(command, temporary_directory("mirrorpid-demo-") / "application.log")
    try:
        yield
    finally:
        process.kill()


def demonstrate(a: kafka.Cluster, b: kafka.Cluster) -> None:
    say("\n==== The switch: an application keeps running while its cluster is replaced")
    say(f"A is {a.bootstrap[0]}, and B is {b.bootstrap[0]}.")
    say("\n== 1. A transactional application counts, through a proxy that also mirrors A to B")
    a.create_topic(TOPIC)
    settings = {"state": "off", "switch": {"peer": {"bootstrap_servers": b.bootstrap}}}
    sources = [mirrorpid.Source("apps", a.cluster_id)]
    say("$ mirrorpid serve --config mirrorpid.yaml &")
    with (
        mirrorpid.Mirrorpid(sources, a.bootstrap, extra=settings, cluster_id=a.cluster_id) as proxy,
        counting(a.version, "{}:{}".format(*proxy.address("apps"))),
    ):
        await_more(a, "A")
        wait_until(lambda: b.metadata(TOPIC)["partitions"] and numbers_at(b), TIMEOUT_SECONDS, "the copy")

        say("\n== 2. Switch")
        file, directory = ("--config", "mirrorpid.yaml"), str(proxy.directory)
        run_mirrorpid("switch", *file, "--to", b.bootstrap[0], "--settle", "1s", "--yes", directory=directory)
        run_mirrorpid("switch", "status", *file, directory=directory)

        say("\n== 3. A is killed, and the same process counts on")
        a.close()
        numbers = await_more(b, "B")
    if numbers != list(range(len(numbers))):
        raise RuntimeError("B should have every number once")
    say(f"B has the numbers 0 to {numbers[-1]}, each once and in order. See docs/switch.md for more.")
