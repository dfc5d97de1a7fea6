"""The time and memory of a merge's `verify`."""

import os
import pathlib
import statistics
import subprocess
import time
from collections.abc import Iterator

from tests.bench.mirror.harness import Harness, megabytes
from tests.bench.mirror.mergers import releases
from tests.end_to_end import admin
from tests.support import kafka_batch, mirrorpid

_BATCH_RECORDS = 2000


def run(bench: Harness, program: pathlib.Path, *words: str) -> tuple[float, float, int]:
    """The seconds, the CPU seconds and the peak RSS of a command that has to succeed."""
    command = ["timeout", "600", str(program), *words, "--from", bench.direct.source, "--to", bench.direct.destination]
    began = time.monotonic()
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        raise RuntimeError(f"{' '.join(command)} has failed")
    return time.monotonic() - began, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024


def _compare(bench: Harness, load: str, *words: str) -> None:
    programs = releases()
    rounds = [[run(bench, program, "verify", *words) for program in programs.values()] for _ in range(bench.rounds)]
    for name, runs in zip(programs, zip(*rounds, strict=True), strict=True):
        seconds, cpu, memory = (statistics.median(column) for column in zip(*runs, strict=True))
        bench.row(load, name, f"{seconds:.1f} s, {cpu:.1f} CPU s, {megabytes(int(memory))}", "300 MB")


def merge_once(bench: Harness, *words: str) -> None:
    run(bench, mirrorpid.program(), "merge", "--once", "--log-level", "error", *words)


def fill(bench: Harness, load: str, partitions: int) -> None:
    bench.source.create_topics({load: partitions})
    records = "--num-records", bench.scaled(10**7), "--record-size", 20, "--throughput", -1
    properties = "--producer-props", f"bootstrap.servers={bench.direct.source}", "batch.size=65536"
    bench.source.tool("ProducerPerformance", "--topic", load, *records, *properties, timeout=600)


def plain(bench: Harness, load: str, partitions: int) -> None:
    fill(bench, load, partitions)
    for folded in sorted({partitions, min(partitions, 2)}):
        words = load, "--into", f"{load}-{folded}", "--partitions", str(folded)
        merge_once(bench, *words)
        _compare(bench, f"{load} into {folded}", *words)


def _changes(keys: int, version: int) -> Iterator[bytes]:
    for first in range(0, keys, _BATCH_RECORDS):
        records = [(b"%d" % key, b"version %d" % version) for key in range(first, first + _BATCH_RECORDS)]
        yield kafka_batch.build(records, timestamp=int(time.time() * 1000))


def compacted(bench: Harness, load: str) -> None:
    """The source has two records of each key, and the destination has removed the first."""
    topics, words = {load: 1}, (load, "--into", load)
    for cluster in (bench.source, bench.destination):
        cluster.create_topics(topics)
    for version in range(2):
        bench.source.append(topics, _changes(bench.scaled(10**6), version))
    merge_once(bench, *words)
    admin.alter_configs(bench.destination, load, {"cleanup.policy": "compact", "max.compaction.lag.ms": 1})
    bench.destination.append(topics, [kafka_batch.build([(b"roll", b"")], timestamp=int(time.time() * 1000))])
    size = bench.source.disk_bytes(topics, "")
    bench.poll(lambda: bench.destination.disk_bytes(topics, "") < 0.6 * size, 300)
    _compare(bench, load, *words)
