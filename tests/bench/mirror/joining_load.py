"""What the search for earlier copies costs when a new site joins a large topic."""

import pathlib
import re
import time

from tests.bench.mirror.harness import Harness, megabytes
from tests.end_to_end.merge import merging
from tests.support import kafka_batch

_PARTITIONS = 4
_BATCH_RECORDS = 250  # of 1 KB, so one batch for each partition makes 1 MB
_SITE_MEGABYTES = 20
_HOUR = 3_600_000  # ms
_TIMEOUT = 900  # seconds


def _batch(writer: str, age: int) -> bytes:
    records = [(None, f"{writer} {index}".encode().ljust(1000)) for index in range(_BATCH_RECORDS)]
    return kafka_batch.build(records, timestamp=int(time.time() * 1000) - age)


def _merge(bench: Harness, site: str, topic: str) -> int:
    """Returns the peak RSS. Without pipelining, the merge does not read back what it writes."""
    clusters = "--from", bench.direct.source, "--source-id", site, "--to", bench.relayed.destination
    process = merging.start("merge", *clusters, site, "--into", topic, "--group", site, "--pipelining=off", "--once")
    peaks: list[str] = []

    def has_exited() -> bool:
        # The figure of wait4 would be at least the size of this Python process.
        peaks.extend(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text()))
        return process.exit_code is not None

    try:
        bench.poll(has_exited, _TIMEOUT)
    finally:
        process.kill()
    if process.exit_code != 0:
        raise RuntimeError(process.log_tail())
    return int(peaks[-1]) * 1024


def _join(bench: Harness, topic: str, label: str, age: int, target: str) -> None:
    site, relay = f"{topic}-{label}", bench.destination.relays[1]
    sources, merged = {site: _PARTITIONS}, {topic: _PARTITIONS}
    bench.source.create_topic(site, _PARTITIONS, {"message.timestamp.after.max.ms": 2 * _HOUR})
    bench.source.append(sources, [_batch(site, age)] * _SITE_MEGABYTES)
    size, written = bench.destination.disk_bytes(merged, ""), bench.source.disk_bytes(sources, "")
    ends = [end + _SITE_MEGABYTES * _BATCH_RECORDS for end in bench.destination.end_offsets(merged)]
    carried, began = relay.bytes_carried(), time.monotonic()
    memory = _merge(bench, site, topic)
    read, seconds = relay.bytes_carried() - carried - written, time.monotonic() - began
    if bench.destination.end_offsets(merged) != ends:
        raise RuntimeError(f"{topic} does not end at {ends}")
    result = f"read {read / size:.3%} of {megabytes(size)}, {seconds:.1f} s, peak RSS {megabytes(memory)}"
    bench.row(site, "mirrorpid", result, target)


def new_site(bench: Harness, load: str, gigabytes: int) -> None:
    for timestamps in ("CreateTime", "LogAppendTime"):
        topic = f"{load}-{timestamps}"
        settings = {"message.timestamp.type": timestamps, "file.delete.delay.ms": 0}
        bench.destination.create_topic(topic, _PARTITIONS, settings)
        try:
            bench.destination.append({topic: _PARTITIONS}, [_batch("hub", _HOUR)] * bench.scaled(1000 * gigabytes))
            _join(bench, topic, "older", 24 * _HOUR, "once")
            if timestamps == "CreateTime":
                _join(bench, topic, "newer", 0, "1 %")
            else:
                # The search begins an hour early, and the whole topic is younger than that. A site whose records are
                # dated an hour ahead stands for one that joins an hour later.
                _join(bench, topic, "newer", 0, "once")
                _join(bench, topic, "an-hour-newer", -_HOUR, "1 %")
        finally:
            bench.destination.delete_topic(topic)
