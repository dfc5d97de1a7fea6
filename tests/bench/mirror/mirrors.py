"""mirrorpid and MirrorMaker 2 behind one interface."""

import abc
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
from collections.abc import Iterator

from tests.bench.mirror import cpu
from tests.bench.mirror.cluster import Route, Topics
from tests.end_to_end import kafka_jars
from tests.support import mirrorpid, ports
from tests.support.process import Process, temporary_directory, wait_until

MIRROR_MAKER_VERSION = "4.4.0"


def _patterns(topics: Topics) -> list[str]:
    """Numbered topics share a pattern, as they would in a configuration."""
    return sorted({re.sub(r"\d+$", "[0-9]+", name) for name in topics})


class Mirror(abc.ABC):
    name: str
    prefix: str  # of topic names at the destination
    process: Process

    @abc.abstractmethod
    def copying(self, route: Route, topics: Topics) -> contextlib.AbstractContextManager[None]:
        """Copies inside the block. A later block with the same topics resumes."""

    def total_cpu_seconds(self) -> float:
        return cpu.seconds(self.process.pid)

    def cpu_seconds(self) -> float:
        """Since the current block began."""
        return self.total_cpu_seconds()

    def peak_rss_bytes(self) -> int:
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) * 1024

    def has_exited(self) -> bool:
        """Raises after a failure. The process is not reaped, so its CPU time stays readable."""
        result = os.waitid(os.P_PID, self.process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        if result and result.si_status:
            raise RuntimeError(f"{self.name} exited with status {result.si_status}")
        return result is not None


class Mirrorpid(Mirror):
    name = "mirrorpid"
    prefix = ""

    @contextlib.contextmanager
    def running(self, command: str, route: Route, topics: Topics, *options: str) -> Iterator[pathlib.Path]:
        """Yields the file that receives the standard output."""
        output = temporary_directory("mirrorpid-bench-") / "output"
        arguments = [command, *_patterns(topics), "--from", route.source, "--to", route.destination, *options]
        self.process = Process([mirrorpid.program(), *arguments], output.with_name("log"), output)
        try:
            yield output
            self.process.terminate()
        except Exception as error:
            error.add_note(f"{output.read_text()[-2000:]}\n{self.process.log_tail(15)}")
            raise
        finally:
            self.process.kill()

    @contextlib.contextmanager
    def copying(self, route: Route, topics: Topics, *options: str) -> Iterator[None]:
        with self.running("mirror", route, topics, *options):
            yield


class MirrorMaker(Mirror):
    """One standalone Connect worker with a MirrorSourceConnector per load: it stays warm, and idles between loads."""

    name = "MirrorMaker 2"
    prefix = "src."

    def __init__(self, destination: str, logging: pathlib.Path) -> None:
        directory = temporary_directory("mirrorpid-connect-")
        self._port = ports.free_ports()
        self._cpu_before = 0.0
        properties = {
            "bootstrap.servers": destination,
            "listeners": f"http://127.0.0.1:{self._port}",
            "key.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
            "value.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
            "header.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
            "offset.storage.file.filename": directory / "offsets",
            "plugin.discovery": "service_load",
        }
        file = directory / "worker.properties"
        file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        command = [kafka_jars.java(), "-Xms1g", "-Xmx2g", "-XX:+UseParallelGC", f"-Dlog4j2.configurationFile={logging}"]
        command += [cpu.JVM_FLAG, "-cp", f"{kafka_jars.get(MIRROR_MAKER_VERSION, 'mirror-maker')}/*"]
        self.process = Process([*command, "org.apache.kafka.connect.cli.ConnectStandalone", file], directory / "log")
        wait_until(self._is_ready, 180, "the Connect worker")

    def cpu_seconds(self) -> float:
        return self.total_cpu_seconds() - self._cpu_before

    @contextlib.contextmanager
    def copying(self, route: Route, topics: Topics, compression: str = "none") -> Iterator[None]:
        config = {
            "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
            "tasks.max": 2,
            "topics": ",".join(_patterns(topics)),
            "source.cluster.alias": self.prefix.rstrip("."),
            "target.cluster.alias": "dst",
            "source.cluster.bootstrap.servers": route.source,
            "target.cluster.bootstrap.servers": route.destination,
            "replication.factor": -1,  # the destination's default
            "offset-syncs.topic.replication.factor": 1,
            "offset-syncs.topic.location": "target",
            "sync.topic.acls.enabled": "false",
            "consumer.isolation.level": "read_committed",
            "consumer.max.partition.fetch.bytes": 16 << 20,
            "consumer.max.poll.records": 5000,
            "consumer.receive.buffer.bytes": -1,
            "producer.override.bootstrap.servers": route.destination,
            # The producer allocates a whole batch for each partition, and all of them have to fit its buffer.
            "producer.override.batch.size": min(512 << 10, (64 << 20) // sum(topics.values())),
            "producer.override.compression.type": compression,
            "producer.override.buffer.memory": 128 << 20,
            "producer.override.max.request.size": 8 << 20,
            "producer.override.enable.idempotence": "true",
            "producer.override.max.in.flight.requests.per.connection": 5,
            "producer.override.send.buffer.bytes": -1,
        }
        with self.connector(f"{self.prefix}{min(topics)}", config):
            yield

    @contextlib.contextmanager
    def connector(self, name: str, config: dict[str, object]) -> Iterator[None]:
        path = f"/connectors/{name}"
        self._cpu_before = self.total_cpu_seconds()
        body = json.dumps({name: str(value) for name, value in config.items()})
        try:
            # The first task may already copy before the worker responds, so the caller must not wait for that.
            with concurrent.futures.ThreadPoolExecutor() as pool:
                created = pool.submit(self._request, "PUT", f"{path}/config", body)
                try:
                    yield
                finally:
                    created.result()
        except Exception as error:
            error.add_note(self.process.log_tail(15))
            raise
        finally:
            self._request("DELETE", path)

    def _is_ready(self) -> bool:
        if self.process.exit_code is not None:
            raise RuntimeError(f"the Connect worker exited\n{self.process.log_tail()}")
        try:
            self._request("GET", "/health")
        except OSError:
            return False
        return True

    def _request(self, method: str, path: str, body: str | None = None) -> None:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._port, timeout=120)) as connection:
            connection.request(method, path, body, {"Content-Type": "application/json"})
            response = connection.getresponse()
            if response.status >= 300:
                raise OSError(f"{method} {path}: {response.status} {response.read().decode()}")


class DefaultMirrorMaker(Mirror):
    """A MirrorSourceConnector with its defaults, in the worker that stays warm. The prefix is the source's alias."""

    prefix = "src."

    def __init__(self, worker: MirrorMaker, linger_ms: int | None = None) -> None:
        self.name = f"{worker.name}, " + ("defaults" if linger_ms is None else f"linger {linger_ms} ms")
        self._overrides = {} if linger_ms is None else {"producer.override.linger.ms": linger_ms}
        self._worker = worker
        self.process = worker.process

    def cpu_seconds(self) -> float:
        return self._worker.cpu_seconds()

    def copying(self, route: Route, topics: Topics) -> contextlib.AbstractContextManager[None]:
        config = {
            "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
            "topics": ",".join(topics),
            "source.cluster.alias": self.prefix.rstrip("."),
            "target.cluster.alias": "dst",
            "source.cluster.bootstrap.servers": route.source,
            "target.cluster.bootstrap.servers": route.destination,
            "replication.factor": 1,
            "offset-syncs.topic.replication.factor": 1,
            "producer.override.bootstrap.servers": route.destination,
            **self._overrides,
        }
        return self._worker.connector(f"{self.prefix}{min(topics)}", config)
