"""What many merges in one process take: memory, threads, files and CPU time."""

import contextlib
import os
import pathlib
import time
from collections.abc import Iterator

from tests.bench.mirror import mergers, rounds
from tests.bench.mirror.cluster import Topics
from tests.bench.mirror.harness import Copy, Harness, megabytes
from tests.bench.mirror.record_loads import batch
from tests.end_to_end import admin
from tests.support import mirrorpid

_SITES, _FEW_SITES = 50, 5
_IDLE_SECONDS = 15
_MEMORY_LIMIT = 512 << 20


@contextlib.contextmanager
def _memory_limit() -> Iterator[list[str]]:
    """A command that runs its arguments in a control group below this one. Empty if none can be created."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    controller, file = ("memory", "memory.limit_in_bytes") if "memory" in paths else ("", "memory.max")
    group = pathlib.Path(f"/sys/fs/cgroup/{controller}{paths[controller]}/mirrorpid-bench-{os.getpid()}")
    with contextlib.ExitStack() as stack:
        launcher = []
        with contextlib.suppress(OSError):
            group.mkdir()
            stack.callback(group.rmdir)
            (group / file).write_text(str(_MEMORY_LIMIT))
            launcher = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(group / "cgroup.procs")]
        yield launcher


def _measure(bench: Harness, topics: Topics, hub: mergers.OneFile, idle_seconds: int = 0) -> rounds.Figures:
    ends = bench.source.end_offsets(topics)
    with hub.copying(bench.direct, topics):
        copy = bench.watch(hub, topics, ends)
        time.sleep(max(0, rounds.SECONDS_MIN - copy.seconds))
        figures = {"seconds": copy.seconds, "cpu": hub.cpu_seconds(), "memory": hub.peak_rss_bytes()}
        for name, folder in (("threads", "task"), ("files", "fd")):
            figures[name] = len(list(pathlib.Path(f"/proc/{hub.process.pid}/{folder}").iterdir()))
        if idle_seconds:
            time.sleep(10)  # for the last commits, and the pass that finds the topics idle
            before = hub.cpu_seconds()
            time.sleep(idle_seconds)
            figures["idle"] = (hub.cpu_seconds() - before) / idle_seconds
    bench.check_ends(hub, topics, ends)
    return figures


def _row(bench: Harness, load: str, program: str, figures: rounds.Figures, target: str) -> None:
    result = f"peak RSS {megabytes(figures['memory'])}, {figures['threads']:.0f} threads, {figures['files']:,.0f} files"
    bench.row(load, program, result, target, Copy(seconds=figures["seconds"], cpu=figures["cpu"]))


def _verify_under_limit(bench: Harness, load: str, topics: Topics, **keys: str) -> None:
    def measure(hub: mergers.OneFile) -> rounds.Figures:
        figures = _measure(bench, topics, hub)
        for topic in topics:
            mergers.verify(bench.direct, topic, hub.prefix)
        return figures

    hub = mergers.OneFile("mirrorpid", "", mirrorpid.program(), **keys)
    with _memory_limit() as hub.launcher:
        figures = rounds.once(bench, topics, hub, measure)
    limit = "limited to 512 MiB" if hub.launcher else "no limit can be enforced"
    _row(bench, f"{load}, {len(topics)} merges, {limit}, verified", hub.name, figures, "512 MiB")


def many_sites(bench: Harness, load: str) -> None:
    topics = {f"{load}-{index}": 2 for index in range(_SITES)}
    few = dict(list(topics.items())[:_FEW_SITES])
    bench.source.create_topics(topics)
    bench.source.append(topics, [batch(100, 1000)] * bench.scaled(100))
    _verify_under_limit(bench, load, topics)
    hubs = [mergers.OneFile(name, "", program) for name, program in mergers.releases().items()]
    small = rounds.medians(bench, few, hubs, lambda hub: _measure(bench, few, hub))
    large = rounds.medians(bench, topics, hubs, lambda hub: _measure(bench, topics, hub, _IDLE_SECONDS))
    for name, figures in large.items():
        _row(bench, f"{load}, {_FEW_SITES} merges", name, small[name], "")
        _row(bench, f"{load}, {_SITES} merges", name, figures, "300 MB")
        bench.row(f"{load}, CPU time", name, f"{figures['cpu'] / small[name]['cpu']:.1f} times as much", "12 times")
        bench.row(f"{load}, idle", name, f"{100 * figures['idle']:.1f} % of a core", "5 %")


def large_records(bench: Harness, load: str) -> None:
    topics, crowd = ({f"{load}-{count}-{index}": 1 for index in range(count)} for count in (2, 20))
    bench.source.create_topics(topics | crowd)
    for name in topics | crowd:
        admin.alter_configs(bench.source, name, {"max.message.bytes": 40_000_000})
    record = batch(1, 30_000_000)
    bench.source.append(topics, [record] * bench.scaled(15))
    for name in crowd:
        bench.source.append({name: 1}, [record])
    _verify_under_limit(bench, load, crowd, origin_header="origin")
    hubs = [mergers.OneFile(name, "", program, origin_header="origin") for name, program in mergers.releases().items()]
    for name, figures in rounds.medians(bench, topics, hubs, lambda hub: _measure(bench, topics, hub)).items():
        _row(bench, load, name, figures, "170 MiB")
