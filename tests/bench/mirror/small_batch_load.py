"""Producers that do not linger and take turns in one partition, merged to three replicas."""

import contextlib
import random
import time
from collections.abc import Iterator

from tests.bench.mirror import mergers
from tests.bench.mirror.cluster import DistantCluster, Route
from tests.bench.mirror.harness import Copy, Harness
from tests.bench.mirror.mirrors import Mirror, MirrorMaker
from tests.end_to_end import kafka
from tests.support import kafka_batch

_PRODUCERS, _RECORD_BYTES = 20, 100
_SECONDS_MAX = 20  # from the first record on: the slowest program would need minutes for all


def _batches(count: int) -> Iterator[bytes]:
    generator = random.Random(0)
    for index in range(count):
        sequence, producer = divmod(index, _PRODUCERS)
        records = [(None, generator.randbytes(_RECORD_BYTES))]
        yield kafka_batch.build(records, producer_id=producer, producer_epoch=0, base_sequence=sequence)


class _Load:
    def __init__(self, bench: Harness, destination: DistantCluster, route: Route, count: int) -> None:
        self._bench = bench
        self._destination = destination
        self._route = route
        self._count = count

    def measure(self, mirror: Mirror, topic: str) -> tuple[int, Copy]:
        """Returns how many records have arrived, and at what cost."""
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
        if isinstance(mirror, mergers.Merger):
            self._check(mirror, topic, copied)
        return copied, copy

    def _check(self, merger: Mirror, topic: str, copied: int) -> None:
        """The copy is the beginning of the source, batch by batch, and has an ID for each producer."""
        copies = self._destination.raw_batches(merger.prefix + topic, 0, 1)
        pairs = list(zip(self._bench.source.raw_batches(topic, 0), copies, strict=False))
        if not copied <= len(copies) <= self._count or any(one.records != copy.records for one, copy in pairs):
            raise RuntimeError("the copy differs from its source")
        ids = {(one.producer_id, copy.producer_id) for one, copy in pairs}
        if not len(ids) == len(dict(ids)) == len({mapped for _, mapped in ids}):
            raise RuntimeError("the producers have not kept an ID each")


def interleaved(bench: Harness, load: str, round_trip: float) -> None:
    """`round_trip` is that to the destination and among its brokers; with 0 there is no relay."""
    count, warm_up = bench.scaled(200_000), f"{load}-warm-up"
    topics = {warm_up: 1, load: 1}
    bench.source.create_topics(topics)
    bench.source.append(topics, _batches(count))
    released = mergers.released_programs(bench.source.cluster_id)
    programs: list[Mirror] = [*released, *mergers.current(bench.source.cluster_id)]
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
                    copied, copy = runs.measure(program, topic)
                    rate = copy.rate(copied)
                    result = f"{rate:,.0f} records/s over {copied:,} records"
                    result += f", {rate / baseline:,.1f} times 0.4" if baseline else ""
                    bench.row(name, program.name, result, "the rate of 0.4", copy)
                    if program in released:
                        baseline = rate
