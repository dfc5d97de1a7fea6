"""Keyed applications, which leave small batches in many partitions. All programs have their defaults, except that the
loop compresses if the source does."""

import time
from functools import partial

from tests.bench.mirror import mergers, rounds
from tests.bench.mirror.cluster import BatchShape, Topics
from tests.bench.mirror.go_programs import Loop
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.mirrors import DefaultMirrorMaker, Mirror, MirrorMaker

_PARTITIONS, _RECORDS = 24, 1_500_000
_KEY_BYTES, _VALUE_BYTES = 20, 260
_KEEP_SECONDS = 10  # from the first record on: `keep` would need minutes for all records
_TARGETS = {"mirrorpid, join": "the rates of the loop and of 0.10", "mirrorpid, keep": "the rate of 0.10"}


def _measure(bench: Harness, topics: Topics, program: Mirror) -> rounds.Figures:
    """A connector's start is left out of its CPU time. A copy that ends early is projected to all records."""
    total, copy, copied, cpu_before = sum(bench.source.end_offsets(topics)), Copy(), 0, 0.0

    def is_done() -> bool:
        nonlocal copied, cpu_before
        if program.has_exited():
            raise RuntimeError(f"exited after {copied:,} records")
        polled = time.monotonic() - begin
        copied = sum(max(0, end) for end in bench.destination.end_offsets(topics, program.prefix))
        copy.seconds, copy.cpu = time.monotonic() - begin, program.cpu_seconds()
        if copied == 0:
            copy.startup = polled
            cpu_before = copy.cpu if isinstance(program, DefaultMirrorMaker) else 0
        return copied >= total or (program.name.endswith("keep") and copy.seconds - copy.startup >= _KEEP_SECONDS)

    if isinstance(program, Loop):
        bench.destination.create_topics({program.prefix + name: count for name, count in topics.items()})
    with program.copying(bench.direct, topics):
        begin = time.monotonic()
        bench.poll(is_done, 300)
        memory = program.peak_rss_bytes()
    times = {"copying": copy.seconds - copy.startup, "cpu": (copy.cpu - cpu_before) * total / copied}
    return {"rate": copy.rate(copied), "memory": memory, **times}


def _warm_up(bench: Harness, topics: Topics, program: Mirror) -> rounds.Figures:
    figures = _measure(bench, topics, program)
    if program.name == "mirrorpid, join":
        mergers.verify(bench.direct, min(topics), program.prefix)
    return figures


def keyed(bench: Harness, load: str, batch_records: int, codec: str = "none") -> None:
    topics = {load: _PARTITIONS}
    batches = bench.scaled(_RECORDS // _PARTITIONS // batch_records)
    shape = BatchShape(batch_records, _KEY_BYTES, _VALUE_BYTES)
    bench.source.create_from_segments(load, _PARTITIONS, shape, batches, codec)
    programs: list[Mirror] = [*mergers.join_and_keep(""), Loop() if codec == "none" else Loop(codec, compression=codec)]
    programs += [DefaultMirrorMaker(worker) for worker in bench.mirrors if isinstance(worker, MirrorMaker)]
    programs = bench.chosen(programs)
    # The first copy warms the brokers up, and the loop's does so for its codec and its group. MirrorMaker's own lets
    # its JVM compile the hot code.
    for program in programs:
        if program is programs[0] or isinstance(program, DefaultMirrorMaker | Loop):
            rounds.once(bench, topics, program, partial(_warm_up, bench, topics))
    for name, median in rounds.medians(bench, topics, programs, partial(_measure, bench, topics)).items():
        result = f"{median['rate']:,.0f} records/s, peak RSS {megabytes(median['memory'])}"
        bench.row(load, name, result, _TARGETS.get(name, ""), Copy(seconds=median["copying"], cpu=median["cpu"]))
