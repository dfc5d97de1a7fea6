"""The ways to run a merge, behind the interface of the mirrors. Each topic goes into a topic of its own."""

import abc
import contextlib
import json
import os
import pathlib
import subprocess
from collections.abc import Iterator

from tests.bench.mirror.cluster import Route, Topics
from tests.bench.mirror.mirrors import Mirror, Mirrorpid
from tests.support import kafka_wire, mirrorpid
from tests.support.process import Process, temporary_directory, wait_until


class Merger(Mirror):
    def __init__(self, name: str, prefix: str, program: pathlib.Path) -> None:
        self.name = name
        self.prefix = prefix
        self.launcher: list[str] = []  # a command that runs its arguments
        self.options: list[str] = []  # that `verify` needs for its copies
        self._program = program
        self._parts: list[Mirrorpid] = []  # a process each, in the order of their start

    @abc.abstractmethod
    def _launch(self, route: Route, topics: Topics) -> None: ...

    @contextlib.contextmanager
    def copying(self, route: Route, topics: Topics) -> Iterator[None]:
        self._parts = []
        try:
            self._launch(route, topics)
            yield
            for part in reversed(self._parts):
                if part.process.terminate() != 0:
                    raise RuntimeError(f"{self.name} stopped with status {part.process.exit_code}")
        except Exception as error:
            for part in self._parts:
                error.add_note(part.process.log_tail(15))
            raise
        finally:
            for part in self._parts:
                part.process.kill()

    def total_cpu_seconds(self) -> float:
        return sum(part.total_cpu_seconds() for part in self._parts)

    def has_exited(self) -> bool:
        return any(part.has_exited() for part in self._parts)

    def peak_rss_bytes(self) -> int:
        return sum(part.peak_rss_bytes() for part in self._parts)

    def _start(self, *arguments: object) -> Process:
        part = Mirrorpid()
        command = [*self.launcher, self._program, *arguments]
        self.process = part.process = Process(command, temporary_directory("mirrorpid-bench-") / "log")
        self._parts.append(part)
        return part.process

    def _serve(self, route: Route, **keys: object) -> Process:
        file = temporary_directory("mirrorpid-bench-") / "mirrorpid.yaml"
        destination: dict[str, object] = {"bootstrap_servers": [route.destination]}
        if "sources" in keys:
            host, port = route.destination.rsplit(":", 1)
            with kafka_wire.Connection(host, int(port)) as connection:
                destination["cluster_id"] = connection.call("Metadata", 9, {"topics": []})["cluster_id"]
        file.write_text(json.dumps({"version": 1, "destination": destination, **keys}))
        return self._start("serve", "--config", file)


class CommandWithProxy(Merger):
    def __init__(self, name: str, prefix: str, program: pathlib.Path, source_cluster_id: str) -> None:
        super().__init__(name, prefix, program)
        self._listener = mirrorpid.Source("source", source_cluster_id)

    def _launch(self, route: Route, topics: Topics) -> None:
        (topic,) = topics
        self._listener.choose_ports()
        proxy = self._serve(route, sources=[self._listener.config()])
        wait_until(lambda: " serving " in proxy.log() or self.has_exited(), 120, "the proxy")
        listener = f"127.0.0.1:{self._listener.listen_port}"
        self._start("merge", "--from", route.source, "--to", listener, topic, "--into", self.prefix + topic)


class OneFile(Merger):
    """One process, with a merge for each topic."""

    def __init__(self, name: str, prefix: str, program: pathlib.Path, **keys: str) -> None:
        super().__init__(name, prefix, program)
        self.keys = keys  # of the merge, beside those that it needs

    def _launch(self, route: Route, topics: Topics) -> None:
        common = {"source": {"bootstrap_servers": [route.source]}, **self.keys}
        merges = [
            {"name": f"site{index}", "topics": [topic], "into": self.prefix + topic, **common}
            for index, topic in enumerate(topics)
        ]
        self._serve(route, merges=merges)


class Translating(Merger):
    """Like OneFile with one topic. `registries` are the URLs of the source's and the destination's."""

    def __init__(self, name: str, program: pathlib.Path, registries: tuple[str, str]) -> None:
        super().__init__(name, "", program)
        self.options = ["--source-registry", registries[0], "--destination-registry", registries[1]]
        self._registries = registries

    def _launch(self, route: Route, topics: Topics) -> None:
        (topic,) = topics
        source = {"bootstrap_servers": [route.source], "schema_registry": self._registries[0]}
        destination = {"bootstrap_servers": [route.destination], "schema_registry": self._registries[1]}
        merge = {"name": "site0", "source": source, "topics": [topic], "into": self.prefix + topic}
        self._serve(route, destination=destination, merges=[merge])


class Command(Merger):
    def _launch(self, route: Route, topics: Topics) -> None:
        into = self.prefix + "{topic}"
        self._start("merge", "--from", route.source, "--to", route.destination, *topics, "--into", into)


def releases() -> dict[str, pathlib.Path]:
    """The programs by name, with that of 0.11 if MIRRORPID_RELEASED_0_11 names it."""
    given = os.environ.get("MIRRORPID_RELEASED_0_11")
    return {Mirrorpid.name: mirrorpid.program(), **({"0.11": pathlib.Path(given)} if given else {})}


def verify(route: Route, topic: str, prefix: str, *options: str) -> None:
    clusters = ["--from", route.source, "--to", route.destination]
    command = [str(mirrorpid.program()), "verify", *clusters, topic, "--into", prefix + topic, *options]
    done = subprocess.run(command, check=False, stdout=subprocess.PIPE, text=True, timeout=600)
    if done.returncode != 0:
        raise RuntimeError(f"verify exits with {done.returncode}: {done.stdout[-2000:]}")
