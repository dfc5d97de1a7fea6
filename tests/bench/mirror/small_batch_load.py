"""Producers that do not linger and take turns in one partition, merged to three replicas."""

import contextlib
import random
import time
from collections.abc import Iterator

from tests.bench.mirror import mergers
from tests.bench.mirror.cluster import DistantCluster, Route
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.mirrors import Mirror, MirrorMaker
from tests.end_to_end import kafka
from tests.support import kafka_batch, mirrorpid

_PRODUCERS, _RECORD_BYTES = 20, 100
_SECONDS_MAX = 20  # from the first record on: the slowest program would need minutes for all


def _batches(count: int) -> Iterator[bytes]:
    generator = random.Random(0)
    for index in range(count):
        sequence, producer = divmod(index, _PRODUCERS)
        records = [(None, generator.randbytes(_RECORD_BYTES))]
        yield kafka_batch.build(records, producer_id=producer, producer_epoch=0, base_sequence=sequence)


def _describe_memory(mirror: Mirror) -> str:
    return mirror.describe_memory() if isinstance(mirror, mergers.Merger) else megabytes(mirror.peak_rss_bytes())


class _Load:
    def __init__(self, bench: Harness, destination: DistantCluster, route: Route, count: int) -> None:
        self._bench = bench
        self._destination = destination
        self._route = route
        self._count = count

    def measure(self, mirror: Mirror, topic: str) -> tuple[int, Copy, str]:
        """Returns how many records have arrived, at what cost, and in how much memory."""
        self._destination.create_topic(mirror.prefix + topic, 1, {"min.insync.replicas": 2}, [1], 3)
        copy, copied = Copy(), 0

        def is_done() -> bool:
            nonlocal copied
            if mirror.has_exited():
                raise RuntimeError(f"exited after {copied:,} records")
            polled = time.monotonic() - begin
            (copied,) = self._destination.end_offsets({topic: 1}, mirror.prefix)
            copy.seconds, copy.cpu = time.monotonic() - begin, mirror.cpu_seconds()
            if copied <= 0:
                copy.startup = polled
            return copied >= self._count or copy.seconds - copy.startup >= _SECONDS_MAX

        with mirror.copying(self._route, {topic: 1}):
            begin = time.monotonic()
            self._bench.poll(is_done)
            memory = _describe_memory(mirror)
        if isinstance(mirror, mergers.OneFile) and mirror.keys:
            mergers.verify(Route(self._route.source, self._destination.bootstrap[0]), topic, mirror.prefix)
        elif isinstance(mirror, mergers.Merger):
            self._check(mirror, topic, copied)
        return copied, copy, memory

    def _check(self, merger: Mirror, topic: str, copied: int) -> None:
        """The copy is the beginning of the source, batch by batch, and has an ID for each producer."""
        copies = self._destination.raw_batches(merger.prefix + topic, 0, 1)
        pairs = list(zip(self._bench.source.raw_batches(topic, 0), copies, strict=False))
        if not copied <= len(copies) <= self._count or any(one.records != copy.records for one, copy in pairs):
            raise RuntimeError("the copy differs from its source")
        ids = {(one.producer_id, copy.producer_id) for one, copy in pairs}
        if not len(ids) == len(dict(ids)) == len({mapped for _, mapped in ids}):
            raise RuntimeError("the producers have not kept an ID each")


def _target(program: Mirror) -> str:
    if not isinstance(program, mergers.OneFile) or not program.keys:
        return "the rate of 0.5"
    return "MirrorMaker 2's rate" + ("" if "origin_header" in program.keys else ", on 1/3 of its CPU, in 100 MB")


def interleaved(bench: Harness, load: str, round_trip: float) -> None:
    """`round_trip` is that to the destination and among its brokers; with 0 there is no relay."""
    count, warm_up = bench.scaled(200_000), f"{load}-warm-up"
    topics = {warm_up: 1, load: 1}
    bench.source.create_topics(topics)
    bench.source.append(topics, _batches(count))
    released = mergers.released_programs(bench.source.cluster_id)
    programs: list[Mirror] = [*released, *mergers.current(bench.source.cluster_id), *mergers.joining()]
    programs += [mirror for mirror in bench.mirrors if isinstance(mirror, MirrorMaker)]
    destination = DistantCluster(round_trip, nodes=3)
    kafka.start_all([destination])
    route = Route(bench.direct.source, destination.relay_address if round_trip else destination.bootstrap[0])
    runs = _Load(bench, destination, route, count)
    with contextlib.closing(destination):
        # All warm-ups come first, so that no program is measured on colder brokers than another.
        for name, topic in ((f"{load}, warm-up", warm_up), (load, load)):
            baseline = 0.0
            for program in programs:
                with bench.attempt(name, program.name):
                    copied, copy, memory = runs.measure(program, topic)
                    rate = copy.rate(copied)
                    result = f"{rate:,.0f} records/s over {copied:,} records, peak RSS {memory}"
                    result += f", {rate / baseline:,.1f} times 0.5" if baseline else ""
                    bench.row(name, program.name, result, _target(program), copy)
                    if program in released:
                        baseline = rate
        if not round_trip:
            return
        far = mergers.OneFile("mirrorpid serve with merges", "far.", mirrorpid.program())
        name = f"{load}, the destination 300 ms away"
        far_runs = _Load(bench, destination, Route(route.source, destination.far_address), count)
        with bench.attempt(name, far.name):
            copied, copy, memory = far_runs.measure(far, load)
            result = f"{copy.rate(copied):,.0f} records/s over {copied:,} records, peak RSS {memory}"
            bench.row(name, far.name, result, "half of the rate at 1 ms", copy)
