"""A history with many holes, copied to three replicas."""

import contextlib
import json
import time

from tests.bench.mirror.cluster import DistantCluster, Route, Topics
from tests.bench.mirror.harness import Copy, Harness
from tests.bench.mirror.mirrors import Mirror
from tests.end_to_end import kafka
from tests.end_to_end.mirror import histories

_ROUND_TRIP = 0.001  # seconds, between the mirror and the brokers and among the brokers
_RECORDS = 5  # between two holes
_SLOW_SECONDS, _SECONDS_MAX = 15, 900


class _History:
    def __init__(self, bench: Harness, destination: DistantCluster, name: str, partitions: int, holes: int) -> None:
        self._bench = bench
        self._destination = destination
        self._name = name
        self._partitions = partitions
        self._holes = holes * partitions
        self._topics: Topics = {name: partitions}
        self._route = Route(bench.relayed.source, destination.relay_address)
        bench.source.create_topics(self._topics)
        histories.write(bench.source, name, partitions, holes, _RECORDS)

    def _copied(self, prefix: str) -> int:
        leaders = self._destination.leaders(prefix + self._name).items()
        return sum(self._destination.end_offset(prefix + self._name, *leader) or 0 for leader in leaders)

    def _wait(self, mirror: Mirror, prefix: str, offsets: int) -> None:
        deadline = time.monotonic() + _SECONDS_MAX
        while self._copied(prefix) < offsets:
            if mirror.has_exited() or time.monotonic() > deadline:
                raise RuntimeError(f"{mirror.name} has copied {self._copied(prefix):,} of {offsets:,} offsets")
            time.sleep(0.2)

    def estimate(self) -> None:
        output, cost = self._bench.run("mirror", self._route, self._topics, "--dry-run", "--format", "json")
        row = json.loads(output)[0]
        result = f"estimate: {row['seconds']:.1f} s, {row['backlog']}"
        self._bench.row(self._name, "mirrorpid --dry-run", result, copy=cost)

    def sample(self, prefix: str, *options: str) -> float:
        """The holes per second on a path that would take too long for the whole history."""
        mirror = self._bench.mirrorpid
        with mirror.copying(self._route, self._topics, "--prefix", prefix, *options):
            self._wait(mirror, prefix, 1)
            time.sleep(6)  # pipelining has begun by then
            begin, first, cpu = time.monotonic(), self._copied(prefix), mirror.cpu_seconds()
            time.sleep(_SLOW_SECONDS)
            cost = Copy(seconds=time.monotonic() - begin, cpu=mirror.cpu_seconds() - cpu)
            rate = (self._copied(prefix) - first) / (_RECORDS + 1) / cost.seconds
        self._bench.row(self._name, " ".join(["mirrorpid", *options]), f"{rate:,.0f} holes/s", copy=cost)
        return rate

    def backfill(self, slow_rate: float | None) -> None:
        """From the start of the process until it has seen all replicas in sync, and exits."""
        mirror = self._bench.mirrorpid
        begin, peak = time.monotonic(), 0
        with mirror.copying(self._route, self._topics, "--once"):
            while not mirror.has_exited():
                if time.monotonic() > begin + _SECONDS_MAX:
                    raise TimeoutError(f"unfinished after {_SECONDS_MAX} s")
                with contextlib.suppress(IndexError):  # it has just exited
                    peak = mirror.peak_rss_bytes()
                time.sleep(0.1)
            cost = Copy(seconds=time.monotonic() - begin, cpu=mirror.cpu_seconds())
        if histories.in_sync_counts(self._destination, self._name) != [3] * self._partitions:
            raise RuntimeError("the copy lacks replicas")
        self._bench.run("verify", Route(self._bench.direct.source, self._destination.bootstrap[0]), self._topics)
        if slow_rate is not None:
            rate = self._holes / cost.seconds
            result = f"{rate:,.0f} holes/s, {rate / slow_rate:.1f} times, {peak / 1e6:.0f} MB of memory"
            self._bench.row(self._name, mirror.name, result, "20 times", cost)

    def copy_without_offsets(self, mirror: Mirror) -> None:
        begin = time.monotonic()
        with mirror.copying(self._route, self._topics):
            self._wait(mirror, mirror.prefix, self._holes * _RECORDS)
            cost = Copy(seconds=time.monotonic() - begin, cpu=mirror.cpu_seconds())
        self._bench.row(self._name, mirror.name, f"{self._holes / cost.seconds:,.0f} holes/s, left out", copy=cost)


def history(bench: Harness, name: str, partitions: int) -> None:
    """`--pipelining off` is the replicated path, and the measure for the backfill."""
    destination = DistantCluster(_ROUND_TRIP, nodes=3)
    kafka.start_all([destination])
    with contextlib.closing(destination):
        _History(bench, destination, f"warm-up-{name}", 1, 30_000).backfill(None)
        load = _History(bench, destination, name, partitions, bench.scaled(100_000))
        load.estimate()
        load.sample("pipelined.", "--backfill", "never")
        load.backfill(load.sample("replicated.", "--pipelining", "off"))
        for mirror in bench.mirrors[1:]:
            with bench.attempt(name, mirror.name):
                load.copy_without_offsets(mirror)
