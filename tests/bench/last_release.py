"""Compares the proxy's speed and memory with those of the last release.

    MIRRORPID_RELEASED_0_11=FILE python3 -m tests.bench.last_release
"""

import argparse
import contextlib
import functools
import os
import pathlib
import re
import statistics
from unittest import mock

from tests.bench import measure
from tests.bench.switch import throughput
from tests.end_to_end import released
from tests.support import kafka_wire, mirrorpid

_ROUNDS, _SECONDS = 7, 0.5
_PRODUCERS = {"idempotent": 1 << 62 | 5, "not idempotent": -1, "copied": 5}


def _shapes():
    for kind, producer_id in _PRODUCERS.items():
        for name, partitions, size in (("1 batch of 1 KB", 1, 1000), ("60 batches of 16 KB", 60, 16_000)):
            yield measure.acknowledged(f"{kind}, {name}", partitions, size, in_flight=5, producer_id=producer_id)
    yield measure.Shape("Produce with acks=0, 10 batches of 100 B", "push", measure.produce(10, 100, 0, -1) * 100)
    yield measure.Shape("copied, with acks=0, 10 batches of 100 B", "push", measure.produce(10, 100) * 100)
    fetch = kafka_wire.request_frame("Fetch", 12, 1, {}, "bench")
    yield measure.Shape("Fetch, responses of 1 MB", "ask", fetch, measure.fetched(1, 1_000_000))


def _peak_kilobytes(process):
    return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())[1])


def _compare(title, shape, start):
    """`start(bench, shape)` starts the program that MIRRORPID names."""
    with contextlib.ExitStack() as stack:
        bench = measure.Bench(stack, _SECONDS)
        relays = []
        for program in (mirrorpid.program(), released.program()):
            with mock.patch.dict(os.environ, MIRRORPID=str(program)):
                relays.append(start(bench, shape))
        idle = [measure.resident(process.pid) for process, _ in relays]
        ratios = []
        for number in range(_ROUNDS):
            rates = {port: bench.load(shape, (process, port)) for process, port in relays[:: (-1) ** number]}
            ratios.append(rates[relays[0][1]].bytes_per_second / rates[relays[1][1]].bytes_per_second)
        growth = [_peak_kilobytes(process) - before for (process, _), before in zip(relays, idle, strict=True)]
    spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
    cells = [title + shape.name, f"{statistics.median(ratios):.2f}", spread, *map(str, growth)]
    print(f"| {' | '.join(cells)} |", flush=True)


def _start_switched(cluster, bench, shape):
    return throughput.start_instance(bench, cluster, shape)


def main():
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    print("| load | speed / last release | rounds | KB of memory for it | last release |\n|---|---|---|---|---|")
    for shape in _shapes():
        _compare("", shape, lambda bench, shape: bench.mirrorpid(bench.sink(shape.answer)))
    for title, prepare in (("before a switch: ", throughput.unswitched), ("after a switch: ", throughput.switch_once)):
        with contextlib.ExitStack() as stack:
            start = functools.partial(_start_switched, prepare(stack))
            for shape in throughput.shapes():
                _compare(title, shape, start)


if __name__ == "__main__":
    main()
