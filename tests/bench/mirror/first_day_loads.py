"""Many topics with a schema each: their rehearsal, first start and traffic between two registries with HTTPS."""

import collections
import contextlib
import json
import pathlib
import re
import ssl
import statistics
import time
from collections.abc import Iterator

from tests.bench.mirror import mergers, rounds
from tests.bench.mirror.cluster import Topics
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.mirrors import Mirrorpid
from tests.end_to_end import admin
from tests.end_to_end.merge.mock_registry import MockRegistry, framed
from tests.support import kafka_batch, mirrorpid
from tests.support.authority import Authority
from tests.support.process import Process, temporary_directory

_BATCH_RECORDS = 100
_BUSY_SECONDS = 120  # two rounds of the checks of ids
_WRITE_INTERVAL = 5  # seconds
_TIMEOUT = 1200  # seconds


@contextlib.contextmanager
def _site(bench: Harness, topics: Topics) -> Iterator[tuple[MockRegistry, MockRegistry, dict[str, str]]]:
    """Fills the topics. Yields both registries, and properties that trust them beside the system's authorities."""
    authority = Authority()
    authority.issue("registry")
    system = pathlib.Path(ssl.get_default_verify_paths().cafile or "/etc/ssl/certs/ca-certificates.crt")
    bundle = authority.directory / "bundle.pem"
    bundle.write_text(system.read_text() + (authority.directory / "ca.pem").read_text())
    tls = authority.server_context("registry")
    with MockRegistry(1, tls) as source, MockRegistry(10_001, tls) as destination:
        bench.source.create_topics(topics)
        for name in topics:
            schema_id = source.register(f"{name}-value", json.dumps({"type": "string", "doc": name}))
            records = [(None, framed(schema_id, bytes(200)))] * _BATCH_RECORDS
            bench.source.append({name: 1}, [kafka_batch.build(records)])
        yield source, destination, {"schema.registry.ssl.ca.location": str(bundle)}


def _file(bench: Harness, urls: tuple[str, str], client: dict[str, str], **merge: object) -> pathlib.Path:
    source = {"bootstrap_servers": [bench.direct.source], "schema_registry": urls[0], "client": client}
    destination = {"bootstrap_servers": [bench.direct.destination], "schema_registry": urls[1], "client": client}
    file = temporary_directory("mirrorpid-bench-") / "mirrorpid.yaml"
    file.write_text(json.dumps({"version": 1, "destination": destination, "merges": [{"source": source, **merge}]}))
    return file


def _rehearse(bench: Harness, file: pathlib.Path, count: int) -> tuple[float, int]:
    """The seconds and the peak RSS."""
    output, began = file.with_name("output"), time.monotonic()
    command = [mirrorpid.program(), "check", "--connect", "--format", "json", "--config", file]
    process, peaks = Process(command, file.with_name("log"), output), ["0"]

    def has_exited() -> bool:
        # The figure of wait4 would be at least the size of this Python process.
        peaks.extend(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text()))
        return process.exit_code is not None

    try:
        bench.poll(has_exited, _TIMEOUT)
    finally:
        process.kill()
    if process.exit_code != 0 or json.loads(output.read_text())["rehearsals"][0]["tried"] != count:
        raise RuntimeError(output.read_text()[-2000:])
    output.unlink()
    return time.monotonic() - began, int(peaks[-1]) * 1024


def check(bench: Harness, load: str) -> None:
    topics = {f"{load}-{index}": 1 for index in range(bench.scaled(1000))}
    with _site(bench, topics) as (source, destination, client):
        file = _file(bench, (source.url, destination.url), client, name="eu", topics=[f"{load}-.*"])
        runs = [_rehearse(bench, file, len(topics)) for _ in range(bench.rounds)]
    seconds, memory = (statistics.median(column) for column in zip(*runs, strict=True))
    bench.row(load, "mirrorpid", f"{seconds:.1f} s, peak RSS {megabytes(memory)}", "60 s, 200 MB")


def _count_requests(registry: MockRegistry) -> collections.Counter[int]:
    """From now on, by the second of their arrival."""
    counts = collections.Counter[int]()
    registry.fault = lambda _: counts.update([int(time.monotonic())])
    return counts


def _keep_busy(bench: Harness, topics: Topics, registry: MockRegistry) -> None:
    rows = []
    for name in topics:
        batch = kafka_batch.build([(None, framed(registry.subjects[f"{name}-value"][0], bytes(200)))])
        rows.append({"name": name, "partition_data": [{"index": 0, "records": batch}]})
    end = time.monotonic() + _BUSY_SECONDS
    while time.monotonic() < end:
        admin.call(bench.source, "Produce", 8, {"topic_data": rows})
        time.sleep(_WRITE_INTERVAL)


def _request_rates(bench: Harness, topics: Topics, **sides: MockRegistry) -> rounds.Figures:
    """Each registry's requests a second while all topics get records: the mean, and those of the busiest second."""
    counts, began = {side: _count_requests(registry) for side, registry in sides.items()}, time.monotonic()
    _keep_busy(bench, topics, sides["source"])
    figures = {}
    for side, registry in sides.items():
        registry.fault = None
        figures[side] = counts[side].total() / (time.monotonic() - began)
        figures[f"{side} peak"] = max(counts[side].values(), default=0)
    return figures


def registries(bench: Harness, load: str) -> None:
    topics = {f"{load}-{index}": 1 for index in range(bench.scaled(500))}

    @contextlib.contextmanager
    def caught_up(program: Mirrorpid) -> Iterator[Copy]:
        merge = {"name": "eu", "topics": [f"{load}-.*"], "into": program.prefix + "{topic}"}
        file = _file(bench, (source.url, destination.url), client, **merge)
        command = [mergers.releases()[program.name], "serve", "--config", file]
        program.process = Process(command, file.with_name("log"))
        try:
            yield bench.watch(program, topics, [_BATCH_RECORDS] * len(topics), timeout=_TIMEOUT)
        finally:
            program.process.terminate()

    def measure(program: Mirrorpid) -> rounds.Figures:
        with caught_up(program) as copy:
            return {"seconds": copy.seconds, "cpu": copy.cpu, "memory": program.peak_rss_bytes()}

    def measure_requests(program: Mirrorpid) -> rounds.Figures:
        with caught_up(program):
            figures = _request_rates(bench, topics, source=source, destination=destination)
            bench.watch(program, topics, bench.source.end_offsets(topics), timeout=_TIMEOUT)
            return figures

    programs = [Mirrorpid() for _ in mergers.releases()]
    for program, name in zip(programs, mergers.releases(), strict=True):
        program.name = name
    with _site(bench, topics) as (source, destination, client):
        medians = rounds.medians(bench, topics, programs, measure)
        rates = rounds.once(bench, topics, Mirrorpid(), measure_requests)  # last, because it adds records
    for name, median in medians.items():
        result = f"{median['seconds']:.1f} s, {median['cpu']:.1f} CPU s, peak RSS {megabytes(median['memory'])}"
        bench.row(load, name, result, "the CPU time of 0.11")
    for side in ("source", "destination"):
        result = f"{side}'s registry: {rates[side]:.1f} requests/s, {rates[f'{side} peak']} in the busiest second"
        bench.row(load, Mirrorpid.name, result, "10 requests/s")
