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
    directory = temporary_directory("commands-")
    file = directory / "mirrorpid.yaml"
    settings = {
        "version": 1,
        "destination": {"bootstrap_servers": [bench.direct.destination]},
        "merges": [{"name": "eu", "source": source, "topics": [f"{load}-merged-.*"]}],
        "mirrors": [{"name": "dr", "source": source, "topics": [f"{load}-mirrored-.*"]}],
    }
    file.write_text(json.dumps(settings))

    def run(*words: str) -> float | None:
        began = time.monotonic()
        command = [str(mirrorpid.program()), *words, "--config", str(file)]
        done = subprocess.run(command, capture_output=True, timeout=600, check=False)
        return time.monotonic() - began if done.returncode == 0 else None

    def measure(name: str, *words: str) -> None:
        times = [run(*words) for _ in range(bench.rounds)]
        if None in times:
            raise RuntimeError(f"{name} has failed")
        bench.row(load, f"mirrorpid {name}", f"{statistics.median(filter(None, times)):.2f} s", target)

    service = Process([mirrorpid.program(), "serve", "--config", file], directory / "log")
    try:
        bench.poll(lambda: run("status") is not None)
        measure("status of a merge", "status", "--merge", "eu")
        measure("status of a mirror", "status", "--mirror", "dr")
        measure("verify of a merge", "verify", "--merge", "eu")
        measure("verify of a mirror", "verify", "--mirror", "dr")
        measure("check --connect", "check", "--connect")
        measure("promote --dry-run", "promote", "--dry-run")
        measure("decode", "decode", f"{load}-merged-0:0@3")
        measure("reload", "reload")
        service.terminate()
    finally:
        service.kill()
    measure("position set", "position", "set", "--yes", *(f"{name}@current" for name in merged))
