"""Exactly-once producers that share partitions, copied to three replicas."""

import bisect
import contextlib
import dataclasses
import itertools
import json
import pathlib
import time
from collections.abc import Callable, Iterator

from tests.bench.mirror.cluster import VERSION, DistantCluster, Route
from tests.bench.mirror.harness import Copy, Harness
from tests.bench.mirror.mirrors import Mirror, Mirrorpid
from tests.end_to_end import jvm, kafka
from tests.support.process import Process, temporary_directory, wait_until

_ROUND_TRIP = 0.001  # seconds, between the mirror and the brokers and among the brokers
_WARM_UP, _PHASE = 30, 15  # seconds
_PRODUCER_SECONDS_MAX = 900


@dataclasses.dataclass
class _Sample:
    time: float
    source: list[int]  # high watermarks
    copy: list[int]


class _SourceLog:
    """Counts what the source has before given offsets."""

    def __init__(self, source: DistantCluster, topic: str, partitions: int) -> None:
        self._holes: list[list[int]] = []
        self._markers: list[list[int]] = []
        for partition in range(partitions):
            batches = source.raw_batches(topic, partition)
            pairs = itertools.pairwise(batches)
            self._holes.append([one.base_offset for before, one in pairs if one.is_control and not before.is_control])
            self._markers.append([one.base_offset for one in batches if one.is_control])

    def holes(self, offsets: list[int]) -> int:
        return sum(map(bisect.bisect_left, self._holes, offsets, strict=True))

    def records(self, offsets: list[int]) -> int:
        return sum(offsets) - sum(map(bisect.bisect_left, self._markers, offsets, strict=True))


class _Load:
    def __init__(self, bench: Harness, destination: DistantCluster, name: str, partitions: int) -> None:
        self._bench = bench
        self._destination = destination
        self._name = name
        self._partitions = partitions
        self.topics = {name: partitions}
        self.route = Route(bench.relayed.source, destination.relay_address)

    @contextlib.contextmanager
    def producing(self, producers: int) -> Iterator[None]:
        program = pathlib.Path(__file__).with_name("SteadyCommits.java")
        command = [*jvm.command(VERSION, "-Xmx512m", classes=jvm.compile_class(VERSION, program)), program.stem]
        command += [self._bench.direct.source, self._name, self._partitions, producers, _PRODUCER_SECONDS_MAX]
        process = Process(command, temporary_directory("mirrorpid-commits-") / "log")
        try:
            wait_until(lambda: "ready" in process.log(), 180, "the producers")
            yield
        finally:
            process.kill()

    def _sample(self, mirror: Mirror) -> _Sample:
        name = mirror.prefix + self._name
        leaders = self._destination.leaders(name)
        copy = [self._destination.end_offset(name, index, leaders.get(index, 1)) for index in range(self._partitions)]
        return _Sample(time.monotonic(), self._bench.source.end_offsets(self.topics), [end or 0 for end in copy])

    def watch(self, mirror: Mirror, seconds: float, until: Callable[[_Sample], bool] | None = None) -> list[_Sample]:
        samples = [self._sample(mirror)]
        while samples[-1].time < samples[0].time + seconds and not (until and until(samples[-1])):
            if mirror.has_exited():
                raise RuntimeError(f"{mirror.name} exited")
            time.sleep(0.5)
            samples.append(self._sample(mirror))
        return samples

    def measure(self, label: str, mirror: Mirror, until: Callable[[_Sample], bool] | None = None) -> None:
        cpu = mirror.cpu_seconds()
        samples = self.watch(mirror, _PHASE, until)
        first, last = samples[0], samples[-1]
        seconds = last.time - first.time
        if seconds == 0:
            self._bench.row(self._name, label, "no backlog to measure with")
            return
        cost = Copy(seconds=seconds, cpu=mirror.cpu_seconds() - cpu)
        log = _SourceLog(self._bench.source, self._name, self._partitions)
        # MirrorMaker 2 keeps no offsets, so its copy holds nothing but records.
        copied = log.records if isinstance(mirror, Mirrorpid) else sum
        lags = [max(0, log.records(one.source) - copied(one.copy)) for one in samples]
        result = f"{(copied(last.copy) - copied(first.copy)) / seconds:,.0f} records/s"
        if isinstance(mirror, Mirrorpid):
            result += f", {(log.holes(last.copy) - log.holes(first.copy)) / seconds:,.0f} holes/s"
        result += f" (source: {(log.holes(last.source) - log.holes(first.source)) / seconds:,.0f} holes/s)"
        result += f"; lag from {lags[0]:,} to {lags[-1]:,} records, at most {max(lags):,}"
        self._bench.row(self._name, label, result, copy=cost)

    def predict(self, *options: str) -> None:
        output, cost = self._bench.run("mirror", self.route, self.topics, "--dry-run", "--format", "json", *options)
        holes = json.loads(output)[0]["holes"]
        source, allowed = (sum(row[key] for row in holes) for key in ("holes_per_second", "holes_per_second_max"))
        result = f"estimate: {allowed:,.0f} holes/s (source: {source:,.0f} holes/s)"
        self._bench.row(self._name, " ".join(["mirrorpid --dry-run", *options]), result, copy=cost)

    def promote(self) -> None:
        command = Mirrorpid()
        begin = time.monotonic()
        with command.running("promote", self.route, self.topics, "--yes", "--format", "json") as output:
            self._bench.poll(command.has_exited)
            blocked = json.loads(output.read_text())["writes_blocked_ms"] / 1000
            cost = Copy(seconds=time.monotonic() - begin, cpu=command.cpu_seconds())
        self._bench.row(self._name, "mirrorpid promote", f"writes blocked for {blocked:.1f} s", copy=cost)


def shared_partitions(bench: Harness, name: str, producers: int, partitions: int) -> None:
    """The mirror first falls behind without pipelining. With it, the backlog then shows its highest rate."""
    destination = DistantCluster(_ROUND_TRIP, nodes=3)
    kafka.start_all([destination])
    load = _Load(bench, destination, name, partitions)
    ours, *others = bench.mirrors
    bench.source.create_topics(load.topics)

    def has_caught_up(sample: _Sample) -> bool:
        """Up to about a second of the load."""
        return sum(sample.source) - sum(sample.copy) < producers * 10 * (max(5, partitions) + partitions)

    with contextlib.closing(destination), load.producing(producers):
        with bench.mirrorpid.copying(load.route, load.topics):
            load.watch(ours, _WARM_UP)
        load.predict("--pipelining", "off")
        load.predict()
        with bench.mirrorpid.copying(load.route, load.topics, "--pipelining", "off"):
            load.watch(ours, 5)
            load.measure("mirrorpid --pipelining off", ours)
        for mirror in others:
            with bench.attempt(name, mirror.name), mirror.copying(load.route, load.topics):
                load.watch(mirror, _PHASE)
                load.measure(mirror.name, mirror)
        with bench.mirrorpid.copying(load.route, load.topics):
            load.watch(ours, 5)
            load.measure("mirrorpid, catching up", ours, has_caught_up)
            if not has_caught_up(load.watch(ours, 8 * _PHASE, has_caught_up)[-1]):
                bench.row(name, ours.name, "has not caught up")
                return
            load.measure("mirrorpid, caught up", ours)
            load.promote()
        bench.run("verify", Route(bench.direct.source, destination.bootstrap[0]), load.topics)
