"""Merges of batches that are compressed with zstd."""

import json
import random
import time
from collections.abc import Iterator

from tests.bench.mirror import mergers
from tests.bench.mirror.cluster import Topics
from tests.bench.mirror.harness import Harness, megabytes
from tests.bench.mirror.mirrors import MirrorMaker
from tests.end_to_end import admin
from tests.support import kafka_batch, mirrorpid

_PARTITIONS, _BATCH_RECORDS = 12, 200


def _batches(count: int) -> Iterator[bytes]:
    """An idempotent producer's orders in JSON, which zstd shrinks to about a fifth."""
    generator = random.Random(0)

    def order() -> bytes:
        items = [{"sku": f"SKU-{generator.randrange(10**5)}", "quantity": generator.randint(1, 9)} for _ in range(3)]
        fields = {"id": generator.randbytes(16).hex(), "customer": generator.randrange(10**6), "items": items}
        return json.dumps(fields | {"status": generator.choice(["placed", "paid", "shipped"])}).encode()

    for index in range(count):
        # Fresh records in every batch, or MirrorMaker 2's larger batches would compress unrealistically well.
        records = [(None, order()) for _ in range(_BATCH_RECORDS)]
        yield kafka_batch.build(records, producer_id=5, producer_epoch=0, base_sequence=index * _BATCH_RECORDS)


def _fill(bench: Harness, names: list[str], batches: int) -> list[Topics]:
    """The source's broker compresses the batches."""
    topics = dict.fromkeys(names, _PARTITIONS)
    bench.source.create_topics(topics)
    for name in names:
        admin.alter_configs(bench.source, name, {"compression.type": "zstd"})
    bench.source.append(topics, _batches(batches))
    for name in names:
        admin.alter_configs(bench.source, name, {"compression.type": "producer"})
    return [{name: _PARTITIONS} for name in names]


def _measure_merge(bench: Harness, load: str, merger: mergers.Merger, topics: Topics, records: int) -> None:
    ends = bench.source.end_offsets(topics)
    with merger.copying(bench.direct, topics):
        copy = bench.watch(merger, topics, ends)
        result = f"{copy.rate(records):,.0f} records/s, peak RSS {merger.describe_memory()}"
    bench.check_ends(merger, topics, ends)
    bench.row(load, merger.name, result, "the rate of 0.4, on 1/5 of MirrorMaker 2's CPU, in 100 MB", copy)
    if merger.name.startswith("mirrorpid"):
        _measure_verify(bench, load, merger.prefix, topics, records)


def _measure_verify(bench: Harness, load: str, prefix: str, topics: Topics, records: int) -> None:
    (topic,) = topics
    began = time.monotonic()
    mergers.verify(bench.direct, topic, prefix)
    rate = records / (time.monotonic() - began)
    bench.row(load, "mirrorpid verify", f"{rate:,.0f} records/s", "half the rate of the merge")


def merge(bench: Harness, load: str) -> None:
    batches = bench.scaled(1000)
    records = batches * _BATCH_RECORDS * _PARTITIONS
    warm_up, zstd, plain = _fill(bench, [f"{load}-warm-up", f"{load}-zstd", f"{load}-none"], batches)
    size = bench.source.disk_bytes(zstd, "")
    bench.row(load, "the source", f"{records:,} records, {megabytes(size)}, {size // batches // _PARTITIONS} B a batch")
    programs = mergers.released_programs(bench.source.cluster_id) + mergers.current(bench.source.cluster_id)
    programs.append(mergers.OneFile("mirrorpid, origin header", "headed.", mirrorpid.program(), origin_header="origin"))
    for name, topics in ((f"{load}, warm-up", warm_up), (load, zstd)):
        for merger in programs:
            with bench.attempt(name, merger.name):
                _measure_merge(bench, name, merger, topics, records)
    for worker in (mirror for mirror in bench.mirrors if isinstance(mirror, MirrorMaker)):
        runs = ((f"{load}, warm-up", warm_up, "zstd"), (load, zstd, "zstd"), (f"{load}, stored plain", plain, "none"))
        for name, topics, compression in runs:
            with bench.attempt(name, worker.name):
                with worker.copying(bench.direct, topics, compression):
                    copy = bench.watch(worker, topics, bench.source.end_offsets(topics))
                result = f"{copy.rate(records):,.0f} records/s, peak RSS {megabytes(worker.peak_rss_bytes())}"
                bench.row(name, worker.name, result, copy=copy)
