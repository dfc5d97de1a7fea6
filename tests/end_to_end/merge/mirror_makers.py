"""A real MirrorMaker 2: in dedicated mode, or as a connector of a distributed Kafka Connect worker. Both have the
producer interceptor `Tracing` on their class path."""

import json
import pathlib
import urllib.request

from tests.end_to_end import jvm, kafka_jars
from tests.end_to_end.merge.merging import TIMEOUT
from tests.support import ports
from tests.support.process import Process, temporary_directory, wait_until

VERSION = "4.4.0"
QUICK_START = {"plugin.discovery": "service_load"}  # the default scans the class path for most of a minute
_STORES = "offset", "status", "config"
_BYTES = "org.apache.kafka.connect.converters.ByteArrayConverter"


def properties_text(properties):
    return "".join(f"{name}={value}\n" for name, value in properties.items())


def single_replicas():
    """The settings of dedicated mode for clusters of one broker."""
    topics = "checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", *(f"{kind}.storage" for kind in _STORES)
    return {"replication.factor": 1} | {f"{name}.replication.factor": 1 for name in topics}


def _start(main_class, text):
    file = temporary_directory("mirror-maker-") / "properties"
    file.write_text(text)
    tracing = jvm.compile_class("4.4.0", pathlib.Path(__file__).with_name("Tracing.java"))
    java = [kafka_jars.java(), "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]
    class_path = f"{kafka_jars.get(VERSION, 'mirror-maker')}/*:{tracing}"
    return Process([*java, "-cp", class_path, f"org.apache.kafka.connect.{main_class}", file], file.with_name("log"))


def start_dedicated(text):
    """`text` is that of mm2.properties."""
    return _start("mirror.MirrorMaker", text)


class Worker:
    """Stores its offsets in the topic `connect-offset` of the cluster."""

    def __init__(self, cluster):
        self._url = f"http://127.0.0.1:{ports.free_ports()}"
        settings = {"bootstrap.servers": cluster.bootstrap[0], "group.id": "connect", "listeners": self._url}
        settings |= {"key.converter": _BYTES, "value.converter": _BYTES, **QUICK_START}
        for kind in _STORES:
            settings |= {f"{kind}.storage.topic": f"connect-{kind}", f"{kind}.storage.replication.factor": 1}
        self.process = _start("cli.ConnectDistributed", properties_text(settings))

    def _call(self, method, path, body=None):
        """Repeats the request until the worker, which may still be starting, accepts it. Returns the body."""
        headers = {"Content-Type": "application/json"}
        data = body and json.dumps(body).encode()
        request = urllib.request.Request(f"{self._url}/connectors{path}", data, headers, method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def attempt():
            if self.process.exit_code is not None:
                raise AssertionError(f"the worker has ended\n{self.process.log_tail()}")
            try:
                with opener.open(request, timeout=TIMEOUT) as response:
                    return [response.read().decode()]
            except OSError:
                return None

        return wait_until(attempt, TIMEOUT, f"{method} {request.full_url}")[0]

    def add(self, name, config):
        """Returns the connector's JSON as the worker exports it."""
        self._call("PUT", f"/{name}/config", config)
        return self._call("GET", f"/{name}")

    def stop(self, name):
        """Returns when the connector has no tasks any more."""
        self._call("PUT", f"/{name}/stop")

        def has_stopped():
            status = json.loads(self._call("GET", f"/{name}/status"))
            return status["connector"]["state"] == "STOPPED" and not status["tasks"]

        wait_until(has_stopped, TIMEOUT, f"the connector {name} to stop")
