"""Loads whose cost grows with records, bytes or offsets."""

import concurrent.futures
import functools
import pathlib
import random
import statistics
import time
from collections.abc import Callable, Iterator

from tests.bench.mirror.cluster import VERSION
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.mirrors import Mirror
from tests.end_to_end import admin, jvm, source_topics
from tests.support import kafka_batch
from tests.support.process import wait_until

_PADDING_RECORDS = 100_000


@functools.cache
def batch(records: int, size: int) -> bytes:
    generator = random.Random(0)
    return kafka_batch.build([(None, generator.randbytes(size)) for _ in range(records)])


def _record_rate(records: int) -> Callable[[Mirror, Copy], str]:
    return lambda _, copy: f"{copy.rate(records):,.0f} records/s"


def warm_up(bench: Harness) -> None:
    """Gives the JIT compilers something to see, and has the brokers create their internal topics."""
    topics = {"warm-up": 4}
    for cluster in (bench.source, bench.destination):
        admin.coordinator(cluster, "warm-up")
    bench.source.create_topics(topics)
    bench.source.append(topics, [batch(25, 100)] * bench.scaled(3000))
    for mirror in bench.mirrors:
        with bench.attempt("warm-up", mirror.name), mirror.copying(bench.direct, topics):
            bench.watch(mirror, topics, bench.source.end_offsets(topics))


def loopback(bench: Harness, load: str, partitions: int, batch_records: int, size: int) -> None:
    topics = {load: partitions}
    batches = bench.scaled(200_000 // partitions // batch_records)
    bench.source.create_topics(topics)
    bench.source.append(topics, [batch(batch_records, size)] * batches)
    describe = _record_rate(batches * batch_records * partitions)
    bench.compare(load, topics, describe, "8 times MirrorMaker 2, on 1/50 of its CPU", route=bench.direct)


def distant(bench: Harness, load: str) -> None:
    topics = {load: 1}
    batches = [batch(100, 1000)] * bench.scaled(4000)
    bench.source.create_topics(topics)
    bench.source.append(topics, batches)
    bench.compare(load, topics, lambda _, copy: f"{megabytes(copy.rate(sum(map(len, batches))))}/s", "60 MB/s")


def transactions(bench: Harness, load: str) -> None:
    partitions, count = 100, max(2, bench.scaled(300))
    topics = {load: partitions}
    bench.source.create_topics(topics)
    program = pathlib.Path(__file__).with_name("TransactionalLoad.java")
    rate = float(jvm.run(VERSION, program, bench.direct.source, load, partitions, count).split()[-1])
    wait_until(lambda: min(bench.source.end_offsets(topics)) >= 2 * count, 60, "the last markers")
    bench.row(load, "the producer", f"{rate:,.0f} records/s")
    target = f"{2 * rate:,.0f} records/s"
    bench.compare(load, topics, _record_rate(count * partitions), target, records=count, trailing_markers=1)


def compacted(bench: Harness, load: str) -> None:
    topics = {load: 1}
    keys = 100 * bench.scaled(2000)
    generator = random.Random(0)
    # Encoding millions of records in Python is slow, so the batches differ only in the prefix of their keys.
    placeholder = b"#####"
    records = []
    for key in range(100):
        records += [(None, None)] * 9 + [(placeholder + bytes([128 + key]), generator.randbytes(100))]
    template = kafka_batch.build(records)

    def sparse_batch(index: int) -> bytes:
        payload = template[kafka_batch.HEADER_SIZE :].replace(placeholder, index.to_bytes(len(placeholder), "big"))
        return kafka_batch.with_payload(template, payload)

    # The cleaner drops the keyless records, once a recent timestamp has rolled their segment.
    bench.source.create_topics(topics)
    bench.source.append(topics, map(sparse_batch, range(keys // 100)))
    source_topics.produce(bench.source, load, [(b"last", b"")], timestamp=int(time.time() * 1000))
    admin.alter_configs(bench.source, load, {"cleanup.policy": "compact"})
    bench.poll(lambda: sum(one.count for one in bench.source.raw_batches(load, 0)) == keys + 1)
    bench.compare(load, topics, _record_rate(keys + 1), "20,000 records/s", records=keys + 1, until_exit=True)


def fairness(bench: Harness, load: str) -> None:
    topics = {"a-bulk": 32, "z-orders": 1}
    small = bench.scaled(50)
    bench.source.create_topics(topics)
    bench.source.append({"a-bulk": 32}, [batch(100, 1000)] * bench.scaled(125))
    bench.source.append({"z-orders": 1}, [batch(100, 1000)] * small)

    def describe(_: Mirror, copy: Copy) -> str:
        seconds, offsets = next(sample for sample in copy.samples if sample[1][-1] >= small * 100)
        return f"z-orders after {seconds - copy.startup:.1f} s and {megabytes(sum(offsets[:-1]) * 1000)} of a-bulk"

    bench.compare(load, topics, describe, f"{megabytes(32 * small * 100_000)} of a-bulk", options=("--rate", "20MiB"))


def log_start(bench: Harness, load: str) -> None:
    topics = {load: 1}
    padding = kafka_batch.build([(None, None)] * _PADDING_RECORDS, codec="gzip")
    for cluster in (bench.destination, bench.source):
        cluster.create_topics({"warm-up-gzip": 1})
        cluster.append({"warm-up-gzip": 1}, [padding] * bench.scaled(100))
    batches = bench.scaled(1000)
    start = batches * _PADDING_RECORDS
    bench.source.create_topics(topics)
    begin = time.monotonic()
    bench.source.append(topics, [padding] * batches)
    broker_rate = start / (time.monotonic() - begin)
    bench.row(load, "the broker", f"{broker_rate / 1e6:.1f} M offsets/s")
    bench.source.append(topics, [batch(100, 1000)])
    source_topics.delete_records(bench.source, load, start)

    def describe(mirror: Mirror, copy: Copy) -> str:
        return f"{copy.rate(start) / 1e6:.1f} M offsets/s" if mirror is bench.mirrorpid else "starts at offset 0"

    bench.compare(load, topics, describe, f"{0.8 * broker_rate / 1e6:.1f} M offsets/s", records=100)


def _latencies(bench: Harness, mirror: Mirror, topic: str, count: int) -> list[float]:
    """Writes from offset 1 on, at random times so that the producer cannot fall into step with the fetches."""
    sent: list[float] = []
    arrived: list[float] = []

    def paced() -> Iterator[bytes]:
        generator = random.Random(0)
        for _ in range(count):
            time.sleep(generator.expovariate(100))
            sent.append(time.monotonic())
            yield batch(1, 100)

    with concurrent.futures.ThreadPoolExecutor() as pool, bench.destination.connect() as connection:
        producer = pool.submit(bench.source.append, {topic: 1}, paced())
        while len(arrived) < count:
            rows = [{"topic": mirror.prefix + topic, "partitions": [{"fetch_offset": 1 + len(arrived)}]}]
            response = connection.call("Fetch", 11, {"max_wait_ms": 20_000, "topics": rows})
            records = response["responses"][0]["partitions"][0]["records"]
            if not records:
                raise TimeoutError(f"only {len(arrived)} of {count} records arrived")
            arrived += [time.monotonic()] * sum(one.count for one in kafka_batch.split(records))
        producer.result()
    return [end - begin for begin, end in zip(sent, arrived, strict=True)]


def live(bench: Harness, load: str) -> None:
    count = max(2, bench.scaled(800))
    for index, mirror in enumerate(bench.mirrors):
        topic = f"{index}-{load}"
        topics = {topic: 1}
        bench.source.create_topics(topics)
        bench.source.append(topics, [batch(1, 100)])
        with bench.attempt(load, mirror.name), mirror.copying(bench.relayed, topics):
            first = bench.watch(mirror, topics, [1])
            begin = time.monotonic()
            percentiles = statistics.quantiles(_latencies(bench, mirror, topic, count), n=100, method="inclusive")
            cost = Copy(seconds=time.monotonic() - begin, cpu=mirror.cpu_seconds() - first.cpu)
            result = f"p50 {percentiles[49] * 1000:.0f} ms, p99 {percentiles[98] * 1000:.0f} ms"
            bench.row(load, mirror.name, result, "p50 68 ms, p99 103 ms", cost)
            bench.check_ends(mirror, topics, [1 + count])
