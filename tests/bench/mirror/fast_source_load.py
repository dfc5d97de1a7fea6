"""Whether a merge that has caught up keeps up with a source that suddenly gets 200 MB/s in large batches."""

import statistics
import time
from functools import partial

from tests.bench.mirror import mergers, rounds
from tests.bench.mirror.cluster import BatchShape
from tests.bench.mirror.go_programs import Traffic
from tests.bench.mirror.harness import Harness, megabytes
from tests.bench.mirror.record_loads import batch
from tests.support import mirrorpid

_KEY_BYTES, _VALUE_BYTES = 20, 9980
_RECORD_BYTES = _KEY_BYTES + _VALUE_BYTES
_TRAFFICS = (
    Traffic(partitions=1, producers=4, interval_ms=10, batches=1, shape=BatchShape(50, _KEY_BYTES, _VALUE_BYTES)),
    Traffic(partitions=8, producers=4, interval_ms=16, batches=8, shape=BatchShape(10, _KEY_BYTES, _VALUE_BYTES)),
)
_IDLE_SECONDS, _SECONDS = 1, 5
_SAMPLE_SECONDS = 0.05


def _measure(bench: Harness, load: str, traffic: Traffic, merger: mergers.Merger) -> rounds.Figures:
    """The source's topic is new each time, because a turn leaves a gigabyte in it."""
    topics = {load: traffic.partitions}

    def sample() -> tuple[float, int, int]:
        """The destination is asked first, so that the lag is rather too large than too small."""
        copied = sum(bench.destination.end_offsets(topics, merger.prefix))
        return time.monotonic(), sum(bench.source.end_offsets(topics)) * _RECORD_BYTES, copied * _RECORD_BYTES

    bench.source.create_topics(topics)
    try:
        bench.source.append(topics, [batch(1, 100)])
        with merger.copying(bench.direct, topics):
            bench.watch(merger, topics, bench.source.end_offsets(topics))
            time.sleep(_IDLE_SECONDS)
            with traffic.flowing(bench.direct.source, load):
                bench.poll(lambda: sum(bench.source.end_offsets(topics)) > traffic.partitions)
                samples = [sample()]
                while samples[-1][0] - samples[0][0] < bench.scaled(_SECONDS):
                    time.sleep(_SAMPLE_SECONDS)
                    samples.append(sample())
            ends = bench.source.end_offsets(topics)
            catching_up = bench.watch(merger, topics, ends).seconds
        bench.check_ends(merger, topics, ends)
    finally:
        bench.source.delete_topic(load)
    seconds, written, copied = (last - first for first, last in zip(samples[0], samples[-1], strict=True))
    lags = [at_source - at_destination for _, at_source, at_destination in samples]
    rates = {"written": written / seconds, "copied": copied / seconds}
    return {**rates, "median lag": statistics.median(lags), "largest lag": max(lags), "catching up": catching_up}


def fast_source(bench: Harness, load: str) -> None:
    programs = [mergers.OneFile(name, "", program) for name, program in mergers.releases().items()]
    programs.append(mergers.OneFile("mirrorpid, linger 0 ms", "", mirrorpid.program(), linger="0ms"))
    programs = bench.chosen(programs)
    for traffic in _TRAFFICS:
        topics, measure = {load: traffic.partitions}, partial(_measure, bench, load, traffic)
        rounds.once(bench, topics, programs[0], measure)  # warms the brokers up
        for name, median in rounds.medians(bench, topics, programs, measure).items():
            result = (
                f"{megabytes(median['copied'])}/s of {megabytes(median['written'])}/s, "
                f"lag {megabytes(median['median lag'])}, at most {megabytes(median['largest lag'])}, "
                f"complete {median['catching up']:.2f} s after the producers"
            )
            bench.row(f"{load}, partitions: {traffic.partitions}", name, result, "the source's rate")
