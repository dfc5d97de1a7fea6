"""Producers that do not linger and take turns in one partition, merged to three replicas."""

import contextlib
import itertools
import statistics
import sys
import time
from typing import NamedTuple

from tests.bench.mirror import mergers
from tests.bench.mirror.cluster import BatchShape, DistantCluster, Route
from tests.bench.mirror.go_programs import Loop
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.mirrors import Mirror, MirrorMaker
from tests.end_to_end import kafka
from tests.support import kafka_batch

_BATCHES, _WARM_UP_BATCHES = 4_000_000, 500_000  # the fastest program needs about five seconds for the first
_SECONDS_MAX = 20  # from the first record on: the slowest program would need minutes for all
_serials = itertools.count()


def _fill(source: DistantCluster, topic: str, count: int) -> None:
    source.create_from_segments(topic, 1, BatchShape(records=1, key_bytes=0, value_bytes=100), count)


def _describe_memory(mirror: Mirror) -> str:
    return mirror.describe_memory() if isinstance(mirror, mergers.Merger) else megabytes(mirror.peak_rss_bytes())


def _joins(program: Mirror) -> bool:
    return isinstance(program, mergers.OneFile) and program.keys.get("batches") == "join"


class _Run(NamedTuple):
    copied: int
    copy: Copy
    memory: str

    @property
    def rate(self) -> float:
        return self.copy.rate(self.copied)

    def __str__(self) -> str:
        amount = f"{self.copied:,} records in {self.copy.seconds - self.copy.startup:.1f} s"
        return f"{self.rate:,.0f} records/s over {amount}, peak RSS {self.memory}"


class _Load:
    def __init__(self, bench: Harness, destination: DistantCluster, route: Route, topic: str) -> None:
        self._bench = bench
        self._destination = destination
        self._route = route
        self._topic = topic
        (self._count,) = bench.source.end_offsets({topic: 1})

    def measure(self, mirror: Mirror, checks: bool = True) -> _Run:
        """The program copies into a new topic, which is deleted afterwards."""
        usual, mirror.prefix = mirror.prefix, f"single{next(_serials)}."
        into = mirror.prefix + self._topic
        try:
            self._destination.create_topic(into, 1, {"min.insync.replicas": 2}, [1], 3)
            run = self._copy(mirror)
            if checks and _joins(mirror):
                mergers.verify(Route(self._route.source, self._destination.bootstrap[0]), self._topic, mirror.prefix)
            elif checks and isinstance(mirror, mergers.Merger):
                self._check(into, run.copied)
        finally:
            mirror.prefix = usual
        self._destination.delete_topic(into)
        return run

    def _copy(self, mirror: Mirror) -> _Run:
        copy, copied = Copy(), 0

        def is_done() -> bool:
            nonlocal copied
            if mirror.has_exited():
                raise RuntimeError(f"exited after {copied:,} records")
            polled = time.monotonic() - begin
            (copied,) = self._destination.end_offsets({self._topic: 1}, mirror.prefix)
            copy.seconds, copy.cpu = time.monotonic() - begin, mirror.cpu_seconds()
            if copied <= 0:
                copy.startup = polled
            # A joined copy must be complete, because `verify` checks it.
            return copied >= self._count or (not _joins(mirror) and copy.seconds - copy.startup >= _SECONDS_MAX)

        with mirror.copying(self._route, {self._topic: 1}):
            begin = time.monotonic()
            self._bench.poll(is_done)
            return _Run(copied, copy, _describe_memory(mirror))

    def _check(self, into: str, copied: int) -> None:
        """The copy is the beginning of the source, batch by batch, and has an ID for each producer."""
        copies = self._destination.raw_batches(into, 0, 1)
        segments = self._bench.source.segments(self._topic, 0)  # only those that were copied are read
        originals = (batch for path in segments for batch in kafka_batch.split(path.read_bytes()))
        pairs = list(zip(copies, originals, strict=False))
        if not copied <= len(copies) <= self._count or any(one.records != copy.records for copy, one in pairs):
            raise RuntimeError("the copy differs from its source")
        ids = {(one.producer_id, copy.producer_id) for copy, one in pairs}
        if not len(ids) == len(dict(ids)) == len({mapped for _, mapped in ids}):
            raise RuntimeError("the producers have not kept an ID each")


def _target(program: Mirror) -> str:
    if not isinstance(program, mergers.OneFile) or not _joins(program):
        return "the rate of 0.10"
    if "origin_header" in program.keys:
        return "MirrorMaker 2's rate"
    return "the rates of the loop and of 0.10, in 100 MB"


def _compare(bench: Harness, name: str, load: _Load, programs: list[Mirror], rounds: int) -> None:
    """Prints each program's run with the median rate. Those that keep their batches are slow, and run only once."""
    runs: dict[str, list[_Run]] = {program.name: [] for program in programs}
    for number in range(rounds):
        for program in programs[:: (-1) ** number]:
            if number == 0 or _joins(program) or isinstance(program, MirrorMaker | Loop):
                with bench.attempt(name, program.name):
                    runs[program.name].append(load.measure(program, checks=number == 0))
                    print(f"{name}, round {number + 1}, {program.name}: {runs[program.name][-1]}", file=sys.stderr)
    baselines: dict[bool, float] = {}  # the rates of 0.10, by whether it joins
    for program in (one for one in programs if runs[one.name]):
        rate = statistics.median_low(run.rate for run in runs[program.name])
        run = next(run for run in runs[program.name] if run.rate == rate)
        baseline = baselines.get(_joins(program)) if isinstance(program, mergers.Merger) else None
        ratio = f", {rate / baseline:,.1f} times 0.10" if baseline else ""
        bench.row(name, program.name, f"{run}{ratio}", _target(program), run.copy)
        if program.name.startswith("0.10"):
            baselines[_joins(program)] = rate


def interleaved(bench: Harness, load: str, round_trip: float) -> None:
    """`round_trip` is that to the destination and among its brokers; with 0 there is no relay."""
    source_id, warm_up = bench.source.cluster_id, f"{load}-warm-up"
    programs: list[Mirror] = [*mergers.released_programs(source_id), *mergers.current(source_id), *mergers.joining()]
    programs = bench.chosen([*programs, Loop(), *(one for one in bench.mirrors if isinstance(one, MirrorMaker))])
    _fill(bench.source, warm_up, bench.scaled(_WARM_UP_BATCHES))
    _fill(bench.source, load, bench.scaled(_BATCHES))
    destination = DistantCluster(round_trip, nodes=3)
    kafka.start_all([destination])
    route = Route(bench.direct.source, destination.relay_address if round_trip else destination.bootstrap[0])
    with contextlib.closing(destination):
        # All warm-ups come first, so that no program is measured on colder brokers than another.
        _compare(bench, f"{load}, warm-up", _Load(bench, destination, route, warm_up), programs, 1)
        _compare(bench, load, _Load(bench, destination, route, load), programs, bench.rounds)
        far = next((program for program in programs if program.name == "mirrorpid serve with merges"), None)
        if round_trip and far:
            name = f"{load}, the destination 300 ms away"
            with bench.attempt(name, far.name):
                run = _Load(bench, destination, Route(route.source, destination.far_address), load).measure(far)
                bench.row(name, far.name, str(run), "half of the rate at 1 ms", run.copy)
