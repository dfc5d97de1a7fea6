"""`groups move`: what groups skip and read again, beside MirrorMaker 2's offset sync, and the command's cost."""

import contextlib
import json
import random
import statistics
import subprocess
import time

from tests.bench.mirror import verify_load
from tests.bench.mirror.cluster import VERSION
from tests.bench.mirror.harness import Harness, megabytes
from tests.bench.mirror.mirrors import MirrorMaker
from tests.end_to_end import admin, kafka, source_topics, topic_reader
from tests.support import mirrorpid
from tests.support.process import Process, temporary_directory

_LAGS = [0, *(round(10 ** (step / 4)) for step in range(21))]
_ROUNDS, _ROUND_RECORDS, _BATCH_RECORDS = 24, 5000, 250
_FLUSH_SECONDS = 70  # a Connect worker flushes offsets every minute


def _lag(group: int, source: int) -> int:
    return _LAGS[group] // (source + 1)


def _sync_config(bench: Harness, load: str, source: kafka.Cluster, alias: str, connector: str) -> dict[str, object]:
    every_second = ("emit.checkpoints", "sync.group.offsets", "refresh.groups")
    return {
        "connector.class": f"org.apache.kafka.connect.mirror.Mirror{connector}Connector",
        "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
        "topics": load,
        "groups": f"{load}-.*",
        "source.cluster.alias": alias,
        "target.cluster.alias": load,
        "source.cluster.bootstrap.servers": source.bootstrap[0],
        "target.cluster.bootstrap.servers": bench.direct.destination,
        "sync.topic.acls.enabled": "false",
        "sync.group.offsets.enabled": "true",
        **{f"{name}.interval.seconds": 1 for name in every_second},
        **{f"{name}replication.factor": 1 for name in ("", "offset-syncs.topic.", "checkpoints.topic.")},
    }


def _commit(load: str, sources: list[kafka.Cluster], end: int) -> None:
    for index, source in enumerate(sources):
        for group in range(len(_LAGS)):
            admin.commit(source, f"{load}-{group}", load, {0: max(end - _lag(group, index), 0)})


def _write_round(bench: Harness, load: str, sources: list[kafka.Cluster], end: int, copies: list[str]) -> None:
    for first in range(end - _ROUND_RECORDS, end, _BATCH_RECORDS):
        for index, source in enumerate(sources):
            records = [(b"%d" % index, b"%d" % offset) for offset in range(first, first + _BATCH_RECORDS)]
            source_topics.produce(source, load, records, timestamp=int(time.time() * 1000))
    bench.poll(lambda: min(bench.destination.end_offsets(dict.fromkeys(copies, 1))) >= end * len(sources))
    _commit(load, sources, end)
    time.sleep(1)  # one interval of the offset sync


def _describe(bench: Harness, load: str, topic: str) -> tuple[str, int]:
    """The result's text, and the most records that a group skips."""
    batches = topic_reader.read_batches(bench.destination, topic)[0]
    stored = [(int(one.key), int(one.value)) for batch in batches for one in batch.read_records()]
    skipped, reread = [], []
    for group in range(len(_LAGS)):
        offset = admin.committed(bench.destination, f"{load}-{group}", topic)[0]
        is_read = [number < _ROUNDS * _ROUND_RECORDS - _lag(group, source) for source, number in stored]
        skipped.append(is_read[:offset].count(False))
        reread.append(is_read[offset:].count(True))
    again = " / ".join(f"{max(reread[: _LAGS.index(lag) + 1]):,}" for lag in (0, 1000, 10_000, 100_000))
    skips = f"{sum(map(bool, skipped))} of {len(_LAGS)} groups skip up to {max(skipped):,}"
    return f"{skips}; read again with a lag up to 0 / 1,000 / 10,000 / 100,000: {again}", max(skipped)


def accuracy(bench: Harness, load: str, source_count: int) -> None:
    makers = [one for one in bench.mirrors if isinstance(one, MirrorMaker)]
    into, file = f"merged-{load}", temporary_directory("mirrorpid-bench-") / "mirrorpid.yaml"
    with contextlib.ExitStack() as stack:
        sources = [bench.source, *(stack.enter_context(kafka.Cluster(VERSION)) for _ in range(source_count - 1))]
        for cluster in (*sources, bench.destination):
            cluster.create_topic(load)
        _commit(load, sources, 0)
        merges = [
            {"name": f"site{index}", "source": {"bootstrap_servers": one.bootstrap}, "topics": [load], "into": into}
            for index, one in enumerate(sources)
        ]
        hub = {"bootstrap_servers": bench.destination.bootstrap}
        file.write_text(json.dumps({"version": 1, "destination": hub, "merges": merges}))
        stack.callback(Process([mirrorpid.program(), "serve", "--config", file], file.with_name("log")).kill)
        with contextlib.ExitStack() as connectors:
            for index, source in enumerate(sources if makers else []):
                for kind in ("Source", "Checkpoint"):
                    config = _sync_config(bench, load, source, f"{load}-site{index}", kind)
                    connectors.enter_context(makers[0].connector(f"{load}-{index}-{kind}", config))
                    _await_offset_syncs(bench, source, load)
            for number in range(1, _ROUNDS + 1):
                _write_round(bench, load, sources, number * _ROUND_RECORDS, [into, load] if makers else [into])
            for maker in makers:
                time.sleep(_FLUSH_SECONDS)
                bench.row(load, maker.name, _describe(bench, load, load)[0])
        move = [mirrorpid.program(), "groups", "move", "--config", file, "--groups", f"{load}-.*", "--yes"]
        subprocess.run(move, check=True, stdout=subprocess.DEVNULL, timeout=600)
        result, skipped = _describe(bench, load, into)
        if skipped:
            raise RuntimeError(result)
        bench.row(load, "mirrorpid", result, "no skip")


def _await_offset_syncs(bench: Harness, source: kafka.Cluster, load: str) -> None:
    bench.poll(lambda: bool(source.metadata(f"mm2-offset-syncs.{load}.internal")["partitions"]))


def many_groups(bench: Harness, load: str) -> None:
    verify_load.fill(bench, load, 100)
    verify_load.merge_once(bench, load)
    admin.coordinator(bench.destination, load)
    ends, generator = bench.source.end_offsets({load: 100}), random.Random(0)

    def move(prefix: str, count: int) -> tuple[float, float, int]:
        groups = {
            f"{prefix}-{group}": {
                index: max(end - (generator.randint(0, 1000) if group else 1000), 0) for index, end in enumerate(ends)
            }
            for group in range(count)
        }
        for name, offsets in groups.items():
            admin.commit(bench.source, name, load, offsets)
        cost = verify_load.run(bench, mirrorpid.program(), "groups", "move", load, "--groups", f"{prefix}-.*", "--yes")
        # The topic has no gaps and no other writer, so its copy has the same offsets.
        if groups != {name: admin.committed(bench.destination, name, load) for name in groups}:
            raise RuntimeError("a group has a wrong offset")
        return cost

    counts = (1, 100)
    rounds = [[move(f"{load}-{count}-{number}", count) for count in counts] for number in range(bench.rounds)]
    for count, runs in zip(counts, zip(*rounds, strict=True), strict=True):
        seconds, cpu, memory = (statistics.median(column) for column in zip(*runs, strict=True))
        result = f"{seconds:.2f} s, {cpu:.2f} CPU s, {megabytes(int(memory))}"
        bench.row(f"{load}: {count}", "mirrorpid", result, "10 s, 300 MB, twice one group's time")
