"""Loads whose cost grows with partitions and consumer groups."""

import statistics
import time

from tests.bench.mirror.cluster import Topics
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.mirrors import Mirror
from tests.bench.mirror.record_loads import batch

_PARTITIONS = 10  # of each topic
_RECORDS = 5


def _create(bench: Harness, load: str, partitions: int) -> Topics:
    topics = {f"{load}-{index}": _PARTITIONS for index in range(bench.scaled(partitions // _PARTITIONS))}
    bench.source.create_topics(topics)
    bench.source.append(topics, [batch(_RECORDS, 100)])
    bench.estimate(f"{load}: first copy", bench.relayed, topics)
    return topics


def _catch_up(bench: Harness, load: str, mirror: Mirror, topics: Topics, ends: list[int], target: str) -> None:
    copy = bench.watch(mirror, topics, ends)
    bench.row(load, mirror.name, f"{copy.seconds:.1f} s, peak RSS {megabytes(mirror.peak_rss_bytes())}", target, copy)
    bench.check_ends(mirror, topics, ends)


def _restart(bench: Harness, load: str, mirror: Mirror, topics: Topics, target: str) -> None:
    bench.source.append(topics, [batch(1, 100)])
    ends = bench.source.end_offsets(topics)
    with mirror.copying(bench.relayed, topics):
        _catch_up(bench, f"{load}: restart", mirror, topics, ends, target)


def _idle(bench: Harness, load: str, mirror: Mirror, seconds: int, target: str) -> None:
    time.sleep(bench.scaled(3))  # lets the commits that follow a copy pass
    cpu, carried = mirror.cpu_seconds(), bench.source.relays[1].bytes_carried()
    time.sleep(seconds)
    cpu, carried = mirror.cpu_seconds() - cpu, bench.source.relays[1].bytes_carried() - carried
    if mirror.has_exited():
        raise RuntimeError("exited while idle")
    result = f"{100 * cpu / seconds:.1f} % of a core, {carried / seconds / 1000:.1f} KB/s"
    bench.row(load, mirror.name, result, target, Copy(seconds=seconds, cpu=cpu))


def _commit_and_await(bench: Harness, topics: Topics, offset: int) -> Copy:
    """Each topic has a group of the same name. The time counts from the last commit."""
    rows = [{"partition_index": index, "committed_offset": offset} for index in range(_PARTITIONS)]
    with bench.source.connect() as connection:
        for name in topics:
            request = {"group_id": name, "topics": [{"name": name, "partitions": rows}]}
            response = connection.call("OffsetCommit", 7, request)
            if any(row["error_code"] for row in response["topics"][0]["partitions"]):
                raise RuntimeError(f"OffsetCommit failed: {response}")
    begin, cpu = time.monotonic(), bench.mirrorpid.cpu_seconds()
    pending = list(topics)
    with bench.destination.connect() as connection:

        def have_arrived() -> bool:
            while pending:
                found = connection.call("OffsetFetch", 5, {"group_id": pending[-1]})["topics"]
                if [row["committed_offset"] for one in found for row in one["partitions"]] != [offset] * _PARTITIONS:
                    return False
                pending.pop()
            return True

        bench.poll(have_arrived)
    return Copy(seconds=time.monotonic() - begin, cpu=bench.mirrorpid.cpu_seconds() - cpu)


def _follow_commits(bench: Harness, load: str, topics: Topics, offset: int) -> None:
    cost = _commit_and_await(bench, topics, offset)
    bench.row(load, bench.mirrorpid.name, f"{cost.seconds:.1f} s", "5 s", cost)


def whole_cluster(bench: Harness, load: str) -> None:
    topics = _create(bench, load, 2000)
    for mirror in bench.mirrors:
        with bench.attempt(load, mirror.name):
            ends = bench.source.end_offsets(topics)
            with mirror.copying(bench.relayed, topics):
                _catch_up(bench, f"{load}: first copy", mirror, topics, ends, "30 s, and ahead of MirrorMaker 2")
                _idle(bench, f"{load}: idle", mirror, bench.scaled(25), "2 %, 20 KB/s")
            _restart(bench, load, mirror, topics, "10 s")
    ours = bench.mirrorpid
    bench.source.append(topics, [batch(1, 100)])  # its arrival shows that the mirror has finished starting
    with bench.attempt(f"{load}: groups", ours.name), ours.copying(bench.relayed, topics, "--groups", f"{load}-.*"):
        bench.watch(ours, topics, bench.source.end_offsets(topics))
        _follow_commits(bench, f"{load}: first commits", topics, 1)
        _follow_commits(bench, f"{load}: later commits", topics, 2)
        _idle(bench, f"{load}: idle with groups", ours, bench.scaled(15), "2 %, 20 KB/s")
    _, cost = bench.run("verify", bench.relayed, topics)
    bench.row(f"{load}: verify", ours.name, f"{cost.seconds:.1f} s", "15 s", cost)


def trailing_offsets(bench: Harness, load: str) -> None:
    """Each partition gets a record before each commit. The pauses spread the commits over the 3 s between two syncs."""
    topics, ours, offset = _create(bench, load, 2000), bench.mirrorpid, _RECORDS
    for setting in ("off", "on"):
        with ours.copying(bench.relayed, topics, "--groups", f"{load}-.*", "--hold-offsets", setting):
            bench.watch(ours, topics, bench.source.end_offsets(topics))
            costs = []
            for number in range(11):
                time.sleep(0.3 * number)
                bench.source.append(topics, [batch(1, 100)])
                offset += 1
                costs.append(_commit_and_await(bench, topics, offset))
        seconds = [cost.seconds for cost in costs[1:]]  # the first includes the mirror's start
        result = f"median {statistics.median(seconds):.1f} s, longest {max(seconds):.1f} s"
        total = Copy(seconds=sum(seconds), cpu=sum(cost.cpu for cost in costs[1:]))
        bench.row(f"{load}: hold_offsets {setting}", ours.name, result, "3 s more than with off", total)


def scaling(bench: Harness, load: str, partitions: int) -> None:
    topics = _create(bench, load, partitions)
    target = "linear time, 10 KB per partition"
    ends = bench.source.end_offsets(topics)
    with bench.mirrorpid.copying(bench.relayed, topics):
        _catch_up(bench, f"{load}: first copy", bench.mirrorpid, topics, ends, target)
    _restart(bench, load, bench.mirrorpid, topics, target)
