"""What distance costs a merge: in throughput, and in the traffic of idle topics."""

import time

from tests.bench.mirror import mergers
from tests.bench.mirror.cluster import DistantCluster, Route
from tests.bench.mirror.harness import Harness, megabytes
from tests.bench.mirror.mirrors import Mirror, MirrorMaker
from tests.bench.mirror.record_loads import batch
from tests.support import mirrorpid

_IDLE_TOPICS, _IDLE_SECONDS = 250, 60


def distant(bench: Harness, load: str) -> None:
    batches = [batch(100, 1000)] * bench.scaled(2000)
    routes = {
        "source": Route(bench.source.far_address, bench.direct.destination),
        "destination": Route(bench.direct.source, bench.destination.far_address),
    }
    programs: list[Mirror] = [mergers.OneFile("mirrorpid serve with merges", "served.", mirrorpid.program())]
    programs += [mirror for mirror in bench.mirrors if isinstance(mirror, MirrorMaker)]
    for side, route in routes.items():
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


def idle(bench: Harness, load: str) -> None:
    topics = {f"{load}-{index}": 2 for index in range(bench.scaled(_IDLE_TOPICS))}
    bench.source.create_topics(topics)
    bench.source.append(topics, [batch(1, 100)])
    with bench.mirrorpid.running("merge", bench.relayed, topics):
        bench.watch(bench.mirrorpid, topics, bench.source.end_offsets(topics))
        time.sleep(20)  # for the first commits, and the pass that finds the topics idle
        clusters = bench.source, bench.destination
        before = [_bytes_carried(cluster) for cluster in clusters]
        time.sleep(_IDLE_SECONDS)
        carried = [_bytes_carried(cluster) - count for cluster, count in zip(clusters, before, strict=True)]
    rates = [count / _IDLE_SECONDS / 1000 for count in carried]
    bench.row(load, "mirrorpid merge", f"{rates[0]:.1f} KB/s to the source, {rates[1]:.1f} KB/s to the destination")
