"""Merges of batches that are compressed with zstd."""

import concurrent.futures
import dataclasses
import json
import random
import time
from collections.abc import Iterator
from functools import partial
from unittest import mock

from tests.bench.mirror import mergers, rounds
from tests.bench.mirror.cluster import Topics
from tests.bench.mirror.go_programs import Loop
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.mirrors import Mirror, MirrorMaker
from tests.end_to_end import admin, topic_reader
from tests.end_to_end.merge.mock_registry import MockRegistry, framed
from tests.support import kafka_batch, kafka_wire, mirrorpid

_PARTITIONS, _BATCH_RECORDS = 12, 200
_SCHEMA_ID, _OTHER_SCHEMA_ID = 1, 501
_TARGETS = {
    "mirrorpid": "4 times MirrorMaker 2 with none, or 0.9 of the sender",
    "mirrorpid, origin header": "twice MirrorMaker 2 with zstd",
    "mirrorpid, translation": "twice MirrorMaker 2 with zstd, in 178 MB",  # by the manual's formula
    "mirrorpid, right ids": "the source's size on disk, because nothing is compressed again",
}


def _batches(count: int) -> Iterator[bytes]:
    """An idempotent producer's orders in JSON behind a schema id, which zstd shrinks to about a fifth."""
    generator = random.Random(0)

    def order() -> bytes:
        items = [{"sku": f"SKU-{generator.randrange(10**5)}", "quantity": generator.randint(1, 9)} for _ in range(3)]
        fields = {"id": generator.randbytes(16).hex(), "customer": generator.randrange(10**6), "items": items}
        return json.dumps(fields | {"status": generator.choice(["placed", "paid", "shipped"])}).encode()

    for index in range(count):
        # Fresh records in every batch, or MirrorMaker 2's larger batches would compress unrealistically well.
        records = [(None, framed(_SCHEMA_ID, order())) for _ in range(_BATCH_RECORDS)]
        yield kafka_batch.build(records, producer_id=5, producer_epoch=0, base_sequence=index * _BATCH_RECORDS)


def _fill(bench: Harness, topics: Topics, batches: int) -> list[bytes]:
    """The source's broker compresses one partition's batches, which all partitions get. Returns them."""
    sample = f"{min(topics)}-sample"
    bench.source.create_topics({sample: 1, **topics})
    admin.alter_configs(bench.source, sample, {"compression.type": "zstd"})
    bench.source.append({sample: 1}, _batches(batches))
    compressed = [bytes(8) + batch.data[8:] for batch in topic_reader.read_batches(bench.source, sample)[0]]
    bench.source.append(topics, compressed)
    return compressed


@dataclasses.dataclass
class _BareSender:
    """Sends requests that are encoded beforehand, over as many connections as a merge has."""

    batches: list[bytes]
    name: str = "a sender that does nothing else"
    prefix: str = ""

    def measure(self, bench: Harness, topic: str) -> Copy:
        bench.destination.create_topics({self.prefix + topic: _PARTITIONS})

        def encode(partitions: range) -> Iterator[bytes]:
            for number, batch in enumerate(self.batches, 1):
                rows = [{"index": index, "records": batch} for index in partitions]
                body = {"topic_data": [{"name": self.prefix + topic, "partition_data": rows}]}
                yield kafka_wire.request_frame("Produce", 8, 0, {**body, "acks": -(number == len(self.batches))})

        def send(stream: bytes) -> None:
            with bench.destination.connect() as connection:
                connection.sock.sendall(stream)
                kafka_wire.read_frame(connection.sock)

        streams = [b"".join(encode(range(first, _PARTITIONS, 4))) for first in range(4)]
        began, cpu = time.monotonic(), time.process_time()
        with concurrent.futures.ThreadPoolExecutor(len(streams)) as pool:
            list(pool.map(send, streams))
        return Copy(seconds=time.monotonic() - began, cpu=time.process_time() - cpu)


@dataclasses.dataclass
class _Connector:
    worker: MirrorMaker
    compression: str
    name: str
    prefix: str = ""


_Program = mergers.Merger | Loop | _Connector | _BareSender


def _measure(bench: Harness, topics: Topics, program: _Program) -> rounds.Figures:
    ends = bench.source.end_offsets(topics)

    def watch(mirror: Mirror) -> tuple[Copy, int]:
        return bench.watch(mirror, topics, ends), mirror.peak_rss_bytes()

    if isinstance(program, _BareSender):
        copy, memory = program.measure(bench, min(topics)), 0
    elif isinstance(program, _Connector):
        worker = program.worker
        # Its producer can get stuck at OUT_OF_ORDER_SEQUENCE_NUMBER in a partition that is just being created.
        bench.destination.create_topics({program.prefix + min(topics): _PARTITIONS})
        renamed = mock.patch.object(worker, "prefix", program.prefix)
        with renamed, worker.copying(bench.direct, topics, program.compression):
            copy, memory = watch(worker)
    else:
        if isinstance(program, Loop):
            bench.destination.create_topics({program.prefix + min(topics): _PARTITIONS})
        with program.copying(bench.direct, topics):
            copy, memory = watch(program)
    if bench.destination.end_offsets(topics, program.prefix) != ends:
        raise RuntimeError(f"the copy of {program.name} has other end offsets")
    stored = bench.destination.disk_bytes(topics, program.prefix)
    times = {"seconds": copy.seconds, "copying": copy.seconds - copy.startup, "cpu": copy.cpu}
    return {"rate": copy.rate(sum(ends)), "memory": memory, "stored": stored, **times}


def _warm_up(bench: Harness, topics: Topics, program: _Program) -> rounds.Figures:
    figures = _measure(bench, topics, program)
    if isinstance(program, mergers.Merger) and program.name.startswith("mirrorpid"):
        began = time.monotonic()
        mergers.verify(bench.direct, min(topics), program.prefix, *program.options)
        rate = sum(bench.source.end_offsets(topics)) / (time.monotonic() - began)
        bench.row(min(topics), f"{program.name}, verify", f"{rate:,.0f} records/s", "half the rate of the merge")
    return figures


def _programs(bench: Harness, batches: list[bytes], source: str, other_ids: str, same_ids: str) -> list[_Program]:
    """The last three are the URLs of registries."""
    programs: list[_Program] = []
    for name, program in mergers.releases().items():
        programs.append(mergers.OneFile(f"{name}, origin header", "", program, origin_header="origin"))
        programs.append(mergers.OneFile(name, "", program))
    programs.insert(2, _BareSender(batches))
    programs.append(mergers.CommandWithProxy("mirrorpid with proxy", "", mirrorpid.program(), bench.source.cluster_id))
    programs.append(mergers.Translating("mirrorpid, right ids", mirrorpid.program(), (source, same_ids)))
    for name, program in mergers.releases().items():
        programs.append(mergers.Translating(f"{name}, translation", program, (source, other_ids)))
    for worker in (mirror for mirror in bench.mirrors if isinstance(mirror, MirrorMaker)):
        programs += [_Connector(worker, codec, f"{worker.name}, {codec}") for codec in ("zstd", "none")]
    programs += [Loop(codec, compression=codec) for codec in ("zstd", "none")]
    return bench.chosen(programs)


def merge(bench: Harness, load: str) -> None:
    topics, warm_up = {load: _PARTITIONS}, {f"{load}-warm-up": _PARTITIONS}
    batches = _fill(bench, topics, bench.scaled(1000))
    bench.source.create_topics(warm_up)
    bench.source.append(warm_up, batches[: len(batches) // 5 + 1])
    size, count = bench.source.disk_bytes(topics, ""), len(batches) * _PARTITIONS
    bench.row(load, "the source", f"{count * _BATCH_RECORDS:,} records, {megabytes(size)}, {size // count} B a batch")
    with MockRegistry(_SCHEMA_ID) as source, MockRegistry(_OTHER_SCHEMA_ID) as other, MockRegistry(_SCHEMA_ID) as same:
        for topic in (*topics, *warm_up):
            source.register(f"{topic}-value", json.dumps({"type": "object"}), schemaType="JSON")
        programs = _programs(bench, batches, source.url, other.url, same.url)
        for one in programs:
            # The sender has only the whole load's requests, and a JVM needs that much to warm up.
            if isinstance(one, _BareSender | _Connector):
                rounds.once(bench, topics, one, partial(_measure, bench, topics))
            else:
                rounds.once(bench, warm_up, one, partial(_warm_up, bench, warm_up))
        medians = rounds.medians(bench, topics, programs, partial(_measure, bench, topics))
    for name, median in medians.items():
        memory = f", peak RSS {megabytes(median['memory'])}" if median["memory"] else ""
        cost = Copy(seconds=median["seconds"], cpu=median["cpu"], peak_disk=int(median["stored"]))
        bench.row(load, name, f"{median['rate']:,.0f} records/s{memory}", _TARGETS.get(name, ""), cost)
