"""A mirror's backlogs beside the last release's, in alternating rounds."""

import os
import pathlib
from unittest import mock

from tests.bench.mirror import rounds
from tests.bench.mirror.harness import Harness
from tests.bench.mirror.mirrors import Mirrorpid
from tests.bench.mirror.record_loads import batch
from tests.end_to_end import released
from tests.support import mirrorpid

# The partitions, the records of 1 KB in a batch, all records, and whether the source is distant.
_SHAPES = {
    "batches of 16 KB": (1, 16, 200_000, False),
    "batches of 32 KB in 20 partitions": (20, 32, 400_000, False),
    "batches of 100 KB in 20 partitions": (20, 100, 400_000, False),
    "batches of 100 KB from a distant source": (1, 100, 400_000, True),
}


class _Release(Mirrorpid):
    def __init__(self, name: str, program: pathlib.Path) -> None:
        self.name, self.program = name, program


def _compare(bench: Harness, load: str, shape: str, programs: list[_Release]) -> None:
    partitions, batch_records, records, is_distant = _SHAPES[shape]
    topics = {f"{load}-{shape.replace(' ', '-')}": partitions}
    bench.source.create_topics(topics)
    bench.source.append(topics, [batch(batch_records, 1000)] * bench.scaled(records // partitions // batch_records))
    ends = bench.source.end_offsets(topics)

    def measure(program: _Release) -> rounds.Figures:
        route, options = bench.relayed if is_distant else bench.direct, ("--once", "--prefix", program.prefix)
        with mock.patch.dict(os.environ, MIRRORPID=str(program.program)), program.copying(route, topics, *options):
            copy = bench.watch(program, topics, ends)
            bench.poll(program.has_exited)
        bench.check_ends(program, topics, ends)
        return {"rate": copy.rate(sum(ends)), "seconds": copy.seconds, "cpu": copy.cpu}

    for name, one in rounds.medians(bench, topics, programs, measure).items():
        result = f"{one['rate']:,.0f} records/s, {one['seconds']:.2f} s, {one['cpu']:.2f} CPU seconds"
        bench.row(f"{load}, {shape}", name, result, "no slower than 0.11")


def backlogs(bench: Harness, load: str) -> None:
    programs = [_Release("mirrorpid", mirrorpid.program()), _Release("0.11", released.program())]
    for shape in filter(bench.has_shape, _SHAPES):
        _compare(bench, load, shape, programs)
