"""What a running copier costs on the live traffic of keyed applications, with the brokers of both clusters."""

import contextlib
import itertools
import statistics
import sys
import time
from collections.abc import Iterator

from tests.bench.mirror import cpu, go_programs, mergers
from tests.bench.mirror.cluster import BatchShape, Route
from tests.bench.mirror.go_programs import Loop, Traffic
from tests.bench.mirror.harness import Copy, Harness
from tests.bench.mirror.metered_cluster import REQUESTS, MeteredCluster
from tests.bench.mirror.mirrors import DefaultMirrorMaker, Mirror, MirrorMaker, Mirrorpid
from tests.bench.mirror.rounds import Figures
from tests.end_to_end import kafka
from tests.support import mirrorpid

_SHAPE = BatchShape(records=2, key_bytes=20, value_bytes=260)
FEW_PARTITIONS = Traffic(partitions=24, producers=20, interval_ms=96, batches=24, shape=_SHAPE)
MANY_PARTITIONS = Traffic(partitions=500, producers=20, interval_ms=96, batches=12, shape=_SHAPE)

_WARM_UP_SECONDS, _SETTLE_SECONDS, _COST_SECONDS, _DELAY_SECONDS = 100, 4, 10, 4
_LAG_SECONDS_MAX = 0.5  # of traffic, for a copier that keeps up
_RATE_TOLERANCE = 0.1
_CHECKED_BATCHES = 1000
_PATIENT = "mirrorpid, linger 100 ms"
_MIRROR = "mirrorpid mirror"
_PARTS = ("copier", "source", "destination")
_serials = itertools.count()


class _NoCopier:
    """Its row shows what the producers and an idle destination cost."""

    name = "no copier"
    prefix = ""


_Program = Mirror | _NoCopier


class _Run:
    """One program's turn, with a new topic at each cluster."""

    def __init__(
        self, bench: Harness, source: MeteredCluster, destination: MeteredCluster, traffic: Traffic, program: _Program
    ) -> None:
        self._bench = bench
        self._source = source
        self._destination = destination
        self._traffic = traffic
        self._copier = program if isinstance(program, Mirror) else None
        self._route = Route(source.bootstrap[0], destination.bootstrap[0])
        self._topic = f"live{next(_serials)}"
        self._topics = {self._topic: traffic.partitions}
        self._prefix = program.prefix

    def warm_up(self, seconds: float) -> None:
        with self._running():
            time.sleep(self._bench.scaled(round(seconds)))

    def measure(self) -> Figures:
        with self._running():
            self._bench.poll(self._keeps_up)
            time.sleep(self._bench.scaled(_SETTLE_SECONDS))
            self._bench.poll(self._keeps_up)
            figures = self._cost()
            # The consumer comes afterwards, so that its requests cost no copier anything.
            return figures | self._delay() if self._copier else figures

    @contextlib.contextmanager
    def _running(self) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            for cluster, topic in ((self._source, self._topic), (self._destination, self._prefix + self._topic)):
                cluster.create_spread_topic(topic, self._traffic.partitions)
                stack.callback(cluster.delete_topic, topic)
            with self._copier.copying(self._route, self._topics) if self._copier else contextlib.nullcontext():
                with self._traffic.flowing(self._route.source, self._topic):
                    yield
                self._bench.poll(lambda: self._lag() <= 0)
            self._check_shape()
            if self._copier:
                self._check_copy()

    def _written(self) -> list[int]:
        return self._source.leaders_end_offsets(self._topics)

    def _copied(self) -> list[int]:
        return self._destination.leaders_end_offsets(self._topics, self._prefix)

    def _lag(self) -> int:
        if not self._copier:
            return 0
        if self._copier.has_exited():
            raise RuntimeError(f"{self._copier.name} has exited")
        return sum(self._written()) - sum(self._copied())

    def _keeps_up(self) -> bool:
        """A lag says nothing until there are more records than it may have."""
        lag_max = _LAG_SECONDS_MAX * self._traffic.records_per_second
        return sum(self._written()) > 2 * lag_max and self._lag() <= lag_max

    def _counters(self) -> Figures:
        counters: Figures = {"seconds": time.monotonic(), "records": sum(self._written()), "jit": 0}
        pids = [self._copier.process.pid] if self._copier else [], self._source.pids, self._destination.pids
        for part, processes in zip(_PARTS, pids, strict=True):
            compiling = sum(map(cpu.compiler_seconds, processes))
            counters[part] = sum(map(cpu.seconds, processes)) - compiling
            counters["jit"] += compiling
        for side, cluster in (("source", self._source), ("destination", self._destination)):
            counters |= {f"{side} {request}": count for request, count in cluster.request_counts().items()}
        return counters

    def _cost(self) -> Figures:
        """What the counters have gained in the window."""
        before = self._counters()
        time.sleep(self._bench.scaled(_COST_SECONDS))
        gained = {key: value - before[key] for key, value in self._counters().items()}
        if not self._keeps_up():
            raise RuntimeError(f"it has not kept up, and lags by {self._lag():,} records")
        rate = gained["records"] / gained["seconds"]
        if abs(rate / self._traffic.records_per_second - 1) > _RATE_TOLERANCE:
            raise RuntimeError(f"the producers have written {rate:,.0f} records/s")
        per_million = {key: gained[key] * 1e6 / gained["records"] for key in (*_PARTS, "jit")}
        per_second = {key: gained[key] / gained["seconds"] for key in gained if key.endswith(REQUESTS)}
        window = {"seconds": gained["seconds"], "cpu": gained["copier"]}
        return {"total": sum(per_million[part] for part in _PARTS), **per_million, **per_second, **window}

    def _delay(self) -> Figures:
        topic, seconds = self._prefix + self._topic, self._bench.scaled(_DELAY_SECONDS)
        delays = go_programs.delays(self._route.destination, topic, self._traffic.partitions, seconds)
        return {"median": statistics.median(delays), "p99": statistics.quantiles(delays, n=100)[-1]}

    def _check_shape(self) -> None:
        shape = self._traffic.shape
        for batch in self._source.raw_batches(self._topic, 0)[-_CHECKED_BATCHES:]:
            sizes = [(len(record.key), len(record.value)) for record in batch.read_records()]
            is_plain_and_idempotent = batch.codec == "none" and batch.producer_id >= 0
            if not is_plain_and_idempotent or sizes != [(shape.key_bytes, shape.value_bytes)] * shape.records:
                raise RuntimeError(f"the source's batch at offset {batch.base_offset} does not have the load's shape")

    def _check_copy(self) -> None:
        if (copied := self._copied()) != (written := self._written()):
            raise RuntimeError(f"the copy has other end offsets, with {sum(copied):,} of {sum(written):,} records")
        if isinstance(self._copier, mergers.Merger):
            mergers.verify(self._route, self._topic, self._prefix)


def _programs(bench: Harness) -> list[_Program]:
    programs: list[_Program] = [_NoCopier()]
    programs += [mergers.OneFile(name, "merged.", program) for name, program in mergers.releases().items()]
    programs.append(mergers.OneFile(_PATIENT, "merged.", mirrorpid.program(), linger="100ms"))
    mirror = Mirrorpid()
    mirror.name = _MIRROR
    programs.append(mirror)
    for worker in (peer for peer in bench.mirrors if isinstance(peer, MirrorMaker)):
        programs += [DefaultMirrorMaker(worker), DefaultMirrorMaker(worker, linger_ms=20)]
    return bench.chosen([*programs, Loop(), Loop("linger 20 ms", linger="20ms")])


def _warm_up_seconds(programs: list[_Program]) -> dict[_Program, float]:
    """Only MirrorMaker's own connector warms its JVM up, so it gets half of the time."""
    connectors = [program for program in programs if isinstance(program, DefaultMirrorMaker)][:1]
    merges = [program for program in programs if isinstance(program, mergers.OneFile)][:1]
    chosen: list[_Program] = [*connectors, *merges] or programs[-1:]
    return dict.fromkeys(chosen, _WARM_UP_SECONDS / len(chosen))


def _describe(figures: Figures) -> str:
    parts = " + ".join(f"{part} {figures[part]:.1f}" for part in _PARTS)
    texts = [f"{figures['total']:.1f} CPU s per million records ({parts}; JIT, not counted: {figures['jit']:.1f})"]
    if "median" in figures:
        texts.append(f"delay {figures['median']:.1f} ms, p99 {figures['p99']:.1f} ms")
    for side in ("source", "destination"):
        requests = ", ".join(f"{figures[f'{side} {request}']:,.0f} {request}" for request in REQUESTS)
        texts.append(f"requests/s at the {side}: {requests}")
    return "; ".join(texts)


def live(bench: Harness, load: str, traffic: Traffic, target: str) -> None:
    programs = _programs(bench)
    samples: dict[str, list[Figures]] = {program.name: [] for program in programs}
    source, destination = MeteredCluster(nodes=1), MeteredCluster(nodes=3)
    kafka.start_all([source, destination])
    with contextlib.closing(source), contextlib.closing(destination):
        for program, seconds in _warm_up_seconds(programs).items():
            with bench.attempt(f"{load}, warm-up", program.name):
                _Run(bench, source, destination, traffic, program).warm_up(seconds)
        for number in range(bench.rounds):
            for program in programs[:: (-1) ** number]:
                with bench.attempt(load, program.name):
                    figures = _Run(bench, source, destination, traffic, program).measure()
                    samples[program.name].append(figures)
                    print(f"round {number + 1}, {program.name}: {_describe(figures)}", file=sys.stderr)
    for name, runs in samples.items():
        if runs:
            # One whole run, because the medians of its parts would not add up.
            run = sorted(runs, key=lambda figures: figures["total"])[(len(runs) - 1) // 2]
            window = Copy(seconds=run["seconds"], cpu=run["cpu"])
            bench.row(load, name, _describe(run), "" if name in (_PATIENT, _MIRROR) else target, window)
