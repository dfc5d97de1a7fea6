"""Backlogs in batches of every usual size, copied to three replicas. All programs have their defaults unless their name
says otherwise, except that the loop compresses as the source does."""

import contextlib
import dataclasses
import itertools
import statistics
import time
from functools import partial

from tests.bench.mirror import cpu, mergers
from tests.bench.mirror.cluster import BatchShape, Route
from tests.bench.mirror.go_programs import Loop
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.metered_cluster import RelayedCluster
from tests.bench.mirror.mirrors import DefaultMirrorMaker, Mirror, MirrorMaker, Mirrorpid
from tests.bench.mirror.rounds import Figures
from tests.end_to_end import kafka
from tests.support import mirrorpid

_RECORDS, _KEY_BYTES, _VALUE_BYTES = 1_440_000, 20, 260
_ROUND_TRIP = 0.08
_SECONDS_MAX = 3  # from the first record on, because the slowest copies would take minutes
_WARM_UP_ROUNDS = 3
_serials = itertools.count()


@dataclasses.dataclass(frozen=True)
class _Backlog:
    batch_records: int
    partitions: int
    codec: str

    @property
    def topic(self) -> str:
        return f"backlog-{self.batch_records}-{self.partitions}-{self.codec}"

    def name(self, distance: str) -> str:
        return f"batches of {self.batch_records}, partitions {self.partitions}, {self.codec}, {distance}"

    def target(self) -> float:
        """As a multiple of the loop's rate."""
        if self.batch_records <= 5:
            return 1.3
        return 2 if self.batch_records == 1000 and self.codec == "zstd" else 1


class _Mirror(Mirrorpid):
    name = "a mirror"

    def copying(self, route: Route, topics: dict[str, int], *options: str) -> contextlib.AbstractContextManager[None]:
        return super().copying(route, topics, "--prefix", self.prefix, "--replication-factor", "3", *options)


def _programs(bench: Harness, codec: str) -> list[Mirror]:
    programs: list[Mirror] = [mergers.OneFile(name, "", program) for name, program in mergers.releases().items()]
    programs += [Loop(codec, compression=codec), _Mirror()]
    programs.append(mergers.OneFile("keep, pipelining on", "", mirrorpid.program(), batches="keep", pipelining="on"))
    programs += [DefaultMirrorMaker(worker) for worker in bench.mirrors if isinstance(worker, MirrorMaker)]
    return bench.chosen(programs)


def _broker_seconds(cluster: RelayedCluster) -> float:
    return sum(cpu.seconds(pid) - cpu.compiler_seconds(pid) for pid in cluster.pids)


def _copy(bench: Harness, destination: RelayedCluster, backlog: _Backlog, route: Route, program: Mirror) -> Figures:
    """The CPU times are for a million records. A connector's start is left out of them."""
    topics = {backlog.topic: backlog.partitions}
    total, copy, copied, cpu_before = sum(bench.source.end_offsets(topics)), Copy(), 0, 0.0
    brokers_before = _broker_seconds(destination)

    def is_done() -> bool:
        nonlocal copied, cpu_before
        if program.has_exited():
            raise RuntimeError(f"exited after {copied:,} records")
        polled = time.monotonic() - begin
        copied = sum(max(0, end) for end in destination.leaders_end_offsets(topics, program.prefix))
        copy.seconds, copy.cpu = time.monotonic() - begin, program.cpu_seconds()
        if copied == 0:
            copy.startup = polled
            cpu_before = copy.cpu if isinstance(program, DefaultMirrorMaker) else 0
        return copied >= total or copy.seconds - copy.startup >= _SECONDS_MAX

    with program.copying(route, topics):
        begin = time.monotonic()
        bench.poll(is_done)
        brokers, memory = _broker_seconds(destination) - brokers_before, program.peak_rss_bytes()
    costs = {"cpu": (copy.cpu - cpu_before) * 1e6 / copied, "brokers": brokers * 1e6 / copied}
    return {"rate": copy.rate(copied), "memory": memory, "share": copied / total, **costs}


def _measure(
    bench: Harness, destination: RelayedCluster, backlog: _Backlog, route: Route, program: Mirror, checks: bool = False
) -> Figures:
    """The program copies into a new topic, which is deleted afterwards."""
    program.prefix = f"round{next(_serials)}."
    into = program.prefix + backlog.topic
    destination.create_spread_topic(into, backlog.partitions)
    try:
        figures = _copy(bench, destination, backlog, route, program)
        if checks and figures["share"] >= 1 and program.name == Mirrorpid.name:
            mergers.verify(route, backlog.topic, program.prefix)
        return figures
    finally:
        destination.delete_topic(into)


def _report(bench: Harness, name: str, target: float, samples: dict[str, list[Figures]]) -> None:
    """Geometric means, because single rounds differ twofold."""
    means = {
        program: {key: statistics.geometric_mean(max(run[key], 1e-3) for run in runs) for key in runs[0]}
        for program, runs in samples.items()
    }
    loop = next((figures for program, figures in means.items() if program.startswith("franz-go")), None)
    for program, figures in means.items():
        ratio = f", {figures['rate'] / loop['rate']:.2f} times the loop's" if loop else ""
        costs = f"CPU s per million: {figures['cpu']:.2f}, and {figures['brokers']:.2f} at the destination"
        result = f"{figures['rate']:,.0f} records/s{ratio}; {costs}; peak RSS {megabytes(figures['memory'])}"
        bench.row(name, program, result, f"{target:g} times the loop's rate")


def backlogs(bench: Harness, load: str) -> None:
    destination = RelayedCluster(nodes=3, round_trip=_ROUND_TRIP)
    kafka.start_all([destination])
    addresses = {"near": destination.bootstrap[0], "far": destination.relay_address}
    warm_codecs = set()
    with contextlib.closing(destination):
        for codec, partitions, batch_records in itertools.product(("none", "zstd"), (24, 1), (60, 1000, 5, 1)):
            backlog = _Backlog(batch_records, partitions, codec)
            distances = [distance for distance in addresses if bench.has_shape(backlog.name(distance))]
            if not distances:
                continue
            shape = BatchShape(batch_records, _KEY_BYTES, _VALUE_BYTES)
            batches = bench.scaled(_RECORDS // partitions // batch_records)
            bench.source.create_from_segments(backlog.topic, partitions, shape, batches, codec)
            measure, programs = partial(_measure, bench, destination, backlog), _programs(bench, codec)
            # The brokers compile their code for each codec, and MirrorMaker's JVM its own.
            for program in programs * (0 if codec in warm_codecs else _WARM_UP_ROUNDS):
                measure(Route(bench.direct.source, addresses["near"]), program)
            warm_codecs.add(codec)
            for distance in distances:
                route = Route(bench.direct.source, addresses[distance])
                samples: dict[str, list[Figures]] = {program.name: [] for program in programs}
                with bench.attempt(f"{load}: {backlog.name(distance)}"):
                    for number in range(bench.rounds):
                        for program in programs[:: (-1) ** number]:
                            samples[program.name].append(measure(route, program, number == 0 and distance == "near"))
                    _report(bench, f"{load}: {backlog.name(distance)}", backlog.target(), samples)
            bench.source.delete_topic(backlog.topic)
