"""The proxy's throughput after a switch, as a share of that without `switch`.

A real switch writes the tables. Then the instance, which has no peer and so needs no lease, finds a sink at the address
of its bootstrap server, as in tests/bench/measure.py.
"""

import contextlib
import os
import statistics
from unittest import mock

from tests.bench import measure
from tests.bench.switch.pauses import start_pair
from tests.end_to_end import source_topics
from tests.end_to_end.switch.balancer import Balancer
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.deployment import Deployment
from tests.support import kafka_batch, kafka_wire, ports
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import Process, wait_until

_ROUNDS = 7
_PRODUCER_ID, _MARK = 5, 1 << 62


def shapes() -> list[measure.Shape]:
    def batch(size: int) -> bytes:
        records = [(b"key", os.urandom(size - 80))]
        return kafka_batch.build(records, producer_id=_MARK | _PRODUCER_ID, producer_epoch=0, base_sequence=1000)

    def produce(partitions: int, size: int) -> bytes:
        one = batch(size)
        data = [{"index": index, "records": one} for index in range(partitions)]
        body = {"acks": 0, "topic_data": [{"name": "orders", "partition_data": data}]}
        return kafka_wire.request_frame("Produce", 9, 1, body, "bench")

    fetch = kafka_wire.request_frame("Fetch", 12, 1, {}, "bench")
    many = [{"partition_index": 0, "high_watermark": 1000, "records": batch(1000) * 1000}]
    one_partition = kafka_wire.response_frame("Fetch", 12, 0, {"responses": [{"topic": "orders", "partitions": many}]})
    return [
        measure.Shape("Produce, 1 batch of 100 KB", "push", produce(1, 100_000)),
        measure.Shape("Produce, 1,000 batches of 1 KB", "push", produce(1000, 1000)),
        measure.Shape("Fetch, 1 batch of 1 MB", "ask", fetch, measure.fetched(1, 1_000_000)),
        measure.Shape("Fetch, 1,000 batches of 1 KB in one partition", "ask", fetch, one_partition),
        measure.Shape("Fetch, 1,000 partitions of 1 KB", "ask", fetch, measure.fetched(1000, 1000)),
    ]


def unswitched(stack: contextlib.ExitStack) -> SwitchCluster:
    a, b = start_pair(stack)
    with contextlib.closing(Deployment(a, b, instances=1)) as deployment:
        deployment.start()
    b.kill(1)
    return a


def switch_once(stack: contextlib.ExitStack) -> SwitchCluster:
    a, b = start_pair(stack)
    a.create_topic("orders")
    source_topics.produce(a, "orders", [(b"", b"")], producer_id=_PRODUCER_ID, producer_epoch=0, base_sequence=0)
    with contextlib.closing(Deployment(a, b, instances=1)) as deployment:
        deployment.start()
        deployment.switch(b, "--settle", "0s")
    a.kill(1)
    return b


def start_instance(bench: measure.Bench, cluster: SwitchCluster, shape: measure.Shape) -> tuple[Process, int]:
    port = ports.free_ports()
    settings = {"destination": {"bootstrap_servers": [f"127.0.0.1:{port}"]}, "switch": {}, "limits": {"threads": 1}}
    proxy = Mirrorpid(
        [Source("eu", "MkU3OEVBNTcwNTJENDM2Qg")],
        bootstrap=[],
        extra=settings,
        wrapper=("taskset", "-c", measure.RELAY_CORE),
    )
    with contextlib.closing(Balancer({port: [cluster.address()[1]]})):
        bench.stack.enter_context(proxy)
        wait_until(lambda: "switch: idle" in proxy.log(), 60, "the instance to read its journal")
    with mock.patch.dict(os.environ, CLUSTER_ID=cluster.cluster_id):
        bench.start("sink", port, bench.file(shape.answer))
    measure.wait_for_port(port)
    return proxy.process, proxy.address("eu")[1]


def compare(stack: contextlib.ExitStack) -> None:
    cluster = switch_once(stack)
    for shape in shapes():
        with contextlib.ExitStack() as processes:
            bench = measure.Bench(processes, 0.7)
            relays = bench.mirrorpid(bench.sink(shape.answer)), start_instance(bench, cluster, shape)
            rounds = [[bench.load(shape, relay).bytes_per_second for relay in relays] for _ in range(_ROUNDS)]
            if "connection closed" in relays[1][0].log():
                raise RuntimeError(f"{shape.name}: not all went through\n{relays[1][0].log_tail()}")
        shares = [after / before for before, after in rounds]
        print(
            f"| {shape.name} | {statistics.median(shares):.2f} | {min(shares):.2f} to {max(shares):.2f} |", flush=True
        )
