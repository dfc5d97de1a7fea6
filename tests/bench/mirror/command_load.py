"""How long the commands take that an operator waits for."""

import json
import statistics
import subprocess
import time

from tests.bench.mirror.harness import Harness
from tests.end_to_end import admin
from tests.support import kafka_batch, mirrorpid
from tests.support.process import Process, temporary_directory


def commands(bench: Harness, load: str, topic_count: int, target: str) -> None:
    count = bench.scaled(topic_count)
    merged, mirrored = ({f"{load}-{kind}-{index}": 1 for index in range(count)} for kind in ("merged", "mirrored"))
    bench.source.create_topics(merged | mirrored)
    bench.source.append(merged | mirrored, [kafka_batch.build([(None, b"a")] * 5, timestamp=int(time.time() * 1000))])
    admin.coordinator(bench.source, load)
    source = {"bootstrap_servers": [bench.direct.source]}
    # A mirror with an earlier load's name would report that load's topics as deselected.
    merge, mirror = f"{load}-merge", f"{load}-mirror"
    directory = temporary_directory("commands-")
    file = directory / "mirrorpid.yaml"
    settings = {
        "version": 1,
        "destination": {"bootstrap_servers": [bench.direct.destination]},
        "merges": [{"name": merge, "source": source, "topics": [f"{load}-merged-.*"]}],
        "mirrors": [{"name": mirror, "source": source, "topics": [f"{load}-mirrored-.*"]}],
    }
    file.write_text(json.dumps(settings))

    config = ("--config", str(file))

    def run(*words: str) -> float | None:
        began = time.monotonic()
        done = subprocess.run([str(mirrorpid.program()), *words], capture_output=True, timeout=600, check=False)
        return time.monotonic() - began if done.returncode == 0 else None

    def report(name: str, times: list[float | None], limit: str = "") -> None:
        if None in times:
            raise RuntimeError(f"{name} has failed")
        bench.row(load, f"mirrorpid {name}", f"{statistics.median(filter(None, times)):.2f} s", limit)

    def measure(name: str, *words: str, limit: str = "") -> None:
        report(name, [run(*words) for _ in range(bench.rounds)], limit)

    def wait_until_ready() -> None:
        bench.poll(lambda: run("status", *config) is not None)

    def move(*words: str) -> tuple[float | None, float | None]:
        times = run(*words, "--yes", *config), run("reverse", "--yes", *config)
        wait_until_ready()
        return times

    addresses = ("--from", bench.direct.source, "--to", bench.direct.destination)
    measure("merge --dry-run", "merge", *addresses, f"{load}-merged-.*", "--dry-run", limit=target)
    service = Process([mirrorpid.program(), "serve", *config], directory / "log")
    try:
        wait_until_ready()
        measure("status of a merge", "status", "--merge", merge, *config, limit=target)
        measure("status of a mirror", "status", "--mirror", mirror, *config, limit=target)
        measure("verify of a merge", "verify", "--merge", merge, *config)
        measure("verify of a mirror", "verify", "--mirror", mirror, *config)
        measure("check --connect", "check", "--connect", *config)
        measure("promote --dry-run", "promote", "--dry-run", *config)
        measure("decode", "decode", f"{load}-merged-0:0@3", *config, limit=target)
        measure("reload", "reload", *config, limit=target)
        promoting, reversing = move("promote")
        report("promote", [promoting])
        report("reverse", [reversing])
        measure("status of a reversed mirror", "status", "--mirror", mirror, *config, limit=target)
        failing_over, reversing = move("failover", "--accept", "source_responds")
        report("failover", [failing_over])
        report("reverse after a failover", [reversing])
        service.terminate()
    finally:
        service.kill()
    positions = (f"{name}@current" for name in merged)
    measure("position set", "position", "set", "--yes", *positions, *config, limit=target)
