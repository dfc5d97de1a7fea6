"""What distance costs a merge: in throughput, in the traffic of idle topics, and after a silent link."""

import time
from functools import partial

from tests.bench.mirror import mergers, rounds
from tests.bench.mirror.cluster import DistantCluster, Route, Topics
from tests.bench.mirror.harness import Harness, megabytes
from tests.bench.mirror.mirrors import Mirror, MirrorMaker
from tests.bench.mirror.record_loads import batch

_IDLE_SECONDS, _SILENT_SECONDS = 30, 30


def _far_routes(bench: Harness) -> dict[str, Route]:
    return {
        "source": Route(bench.source.far_address, bench.direct.destination),
        "destination": Route(bench.direct.source, bench.destination.far_address),
    }


def distant(bench: Harness, load: str) -> None:
    batches = [batch(100, 1000)] * bench.scaled(2000)
    programs: list[Mirror] = [mergers.OneFile(name, f"{name}.", file) for name, file in mergers.releases().items()]
    programs += [mirror for mirror in bench.mirrors if isinstance(mirror, MirrorMaker)]
    for side, route in _far_routes(bench).items():
        topics, name = {f"{load}-{side}": 1}, f"{load}, the {side} 300 ms away"
        bench.source.create_topics(topics)
        bench.source.append(topics, batches)
        ends = bench.source.end_offsets(topics)
        for program in programs:
            with bench.attempt(name, program.name):
                with program.copying(route, topics):
                    copy = bench.watch(program, topics, ends)
                bench.check_ends(program, topics, ends)
                result = f"{megabytes(copy.rate(sum(map(len, batches))))}/s"
                bench.row(name, program.name, result, "MirrorMaker 2's rate", copy)


def _bytes_carried(cluster: DistantCluster) -> int:
    return sum(relay.bytes_carried() for relay in cluster.relays.values())


def _commands() -> list[mergers.Command]:
    return [mergers.Command(name, "", program) for name, program in mergers.releases().items()]


def idle(bench: Harness, load: str, topic_count: int) -> None:
    topics = {f"{load}-{index}": 2 for index in range(topic_count)}
    bench.source.create_topics(topics)
    bench.source.append(topics, [batch(1, 100)])
    clusters = {"source": bench.source, "destination": bench.destination}

    def measure(merger: mergers.Command) -> rounds.Figures:
        with merger.copying(bench.relayed, topics):
            bench.watch(merger, topics, bench.source.end_offsets(topics))
            time.sleep(62)  # the state topic's reader waits longer after its first minute
            before = {side: _bytes_carried(cluster) for side, cluster in clusters.items()}
            time.sleep(_IDLE_SECONDS)
            return {side: _bytes_carried(cluster) - before[side] for side, cluster in clusters.items()}

    for name, median in rounds.medians(bench, topics, _commands(), measure).items():
        daily = [f"{megabytes(count * 86400 / _IDLE_SECONDS)} a day to the {side}" for side, count in median.items()]
        bench.row(load, name, ", ".join(daily), "200 MB to the destination" if topic_count == 1 else "")


def _recover(bench: Harness, topics: Topics, side: str, merger: mergers.Command) -> rounds.Figures:
    """Topics get their records at different moments, so that the merge has all of its connections open."""
    record = batch(1, 100)

    def write_until(end: float, names: Topics) -> None:
        while time.monotonic() < end:
            for name in names:
                bench.source.append({name: 1}, [record])
                time.sleep(0.4 / len(names))

    write_until(time.monotonic() + 0.1, topics)
    with merger.copying(_far_routes(bench)[side], topics):
        bench.watch(merger, topics, bench.source.end_offsets(topics))
        write_until(time.monotonic() + 3, topics)
        write_until(time.monotonic() + 3, {min(topics): 1})
        (bench.source if side == "source" else bench.destination).far_relays[0].fall_silent(_SILENT_SECONDS)
        write_until(time.monotonic() + _SILENT_SECONDS, {min(topics): 1})
        seconds = bench.watch(merger, topics, bench.source.end_offsets(topics), timeout=300).seconds
    bench.check_ends(merger, topics, bench.source.end_offsets(topics))
    return {"seconds": seconds}


def silent(bench: Harness, load: str) -> None:
    for side in ("destination", "source"):
        topics = {f"{load}-{side}-{index}": 1 for index in range(8)}
        bench.source.create_topics(topics)
        for name, median in rounds.medians(bench, topics, _commands(), partial(_recover, bench, topics, side)).items():
            bench.row(f"{load}, the link to the {side}", name, f"caught up after {median['seconds']:.1f} s", "30 s")
