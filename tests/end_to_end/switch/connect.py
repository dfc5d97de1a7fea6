"""Distributed Kafka Connect workers that copy a growing file to a topic, exactly once, and on to another file."""

import itertools
import json
import re
import threading
import urllib.request

from tests.end_to_end import kafka_jars
from tests.end_to_end.switch.applications import committed_records
from tests.support import ports
from tests.support.process import Process, temporary_directory

VERSION = "4.4.0"
TOPIC = "connect-lines"
_CONVERTER = "org.apache.kafka.connect.storage.StringConverter"


class Connect:
    def __init__(self, deployment, cluster, security, workers=1):
        self._deployment = deployment
        self._directory = temporary_directory("mirrorpid-connect-")
        self._port = ports.free_ports(workers)
        self._written = 0
        self._stopped = threading.Event()
        cluster.create_topic(TOPIC, replication_factor=len(cluster.nodes))
        settings = {
            "bootstrap.servers": deployment.bootstrap,
            "group.id": "connect",
            "key.converter": _CONVERTER,
            "value.converter": _CONVERTER,
            "exactly.once.source.support": "enabled",
            "offset.flush.interval.ms": 500,
            "scheduled.rebalance.max.delay.ms": 0,
            "plugin.discovery": "service_load",
            "consumer.isolation.level": "read_committed",
            "consumer.session.timeout.ms": 15_000,
        }
        for kind in ("config", "offset", "status"):
            settings |= {f"{kind}.storage.topic": f"connect-{kind}", f"{kind}.storage.partitions": 1}
            settings[f"{kind}.storage.replication.factor"] = len(cluster.nodes)
        for prefix in ("", "producer.", "consumer.", "admin."):
            settings |= {prefix + key: value for key, value in security.items()}
        self._workers = [self._start_worker(cluster, number, settings) for number in range(workers)]
        self._writer = threading.Thread(target=self._write, daemon=True)
        self._writer.start()

    def _start_worker(self, cluster, number, common):
        settings = common | {"listeners": f"http://127.0.0.1:{self._port + number}", "client.id": f"member-{number}"}
        file = self._directory / f"worker-{number}.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        command = [kafka_jars.java(), "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]
        command += [f"-Dlog4j2.configurationFile={cluster.directory}/log4j2.properties"]
        command += ["-cp", f"{kafka_jars.get(VERSION, 'connect')}/*", "org.apache.kafka.connect.cli.ConnectDistributed"]
        return Process([*command, file], file.with_suffix(".log"))

    def close(self):
        self._stopped.set()
        for worker in self._workers:
            worker.kill()

    def _write(self):
        with (self._directory / "in").open("w", buffering=1) as file:
            for number in itertools.takewhile(lambda _: not self._stopped.wait(0.05), itertools.count()):
                file.write(f"{number}\n")
                self._written = number + 1

    def _request(self, path, body=None):
        """Nothing if it fails."""
        request = urllib.request.Request(
            f"http://127.0.0.1:{self._port}/connectors{path}",
            body and json.dumps(body).encode(),
            {"Content-Type": "application/json"},
            method="PUT" if body else "GET",
        )
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
                return json.load(response)
        except OSError:
            for worker in self._workers:
                assert worker.exit_code is None, worker.log_tail()
            return None

    def start_connectors(self):
        self._deployment.wait(lambda: all("Joined group" in one.log() for one in self._workers), "the workers to join")
        for name, settings in (("Source", {"topic": TOPIC, "file": "in"}), ("Sink", {"topics": TOPIC, "file": "out"})):
            body = settings | {"connector.class": f"FileStream{name}", "file": str(self._directory / settings["file"])}
            self._deployment.wait(lambda name=name, body=body: self._request(f"/{name}/config", body), f"the {name}")
        self.wait_for_progress()

    def task_changes(self):
        """For each worker, the tasks that it has started and stopped so far."""
        return [re.findall(r"(?:Creating|Stopping) task \S+", worker.log()) for worker in self._workers]

    def discovery_timeouts(self):
        """How often a worker has stopped its tasks, because it found no coordinator within heartbeat.interval.ms."""
        return sum(worker.log().count("Broker coordinator was unreachable") for worker in self._workers)

    def copied(self):
        file = self._directory / "out"
        return file.read_text().split() if file.exists() else []

    def wait_for_progress(self):
        wanted = {str(number) for number in range(self._written)}
        try:
            self._deployment.wait(lambda: wanted <= set(self.copied()), "Connect to copy the lines")
        except TimeoutError as error:
            error.add_note(f"missing lines: {len(wanted - set(self.copied()))} of {len(wanted)}")
            error.add_note(f"tasks: {self._request('?expand=status')}")
            for worker in self._workers:
                error.add_note("\n".join(re.findall(r".* (?:WARN|ERROR) .*", worker.log())[-30:]))
            raise

    def finish_and_check(self, test, cluster):
        self._stopped.set()
        self._writer.join()
        self.wait_for_progress()
        lines = [int(record.value) for record in committed_records(cluster, TOPIC)[0]]
        test.assertEqual(lines, list(range(self._written)))
        connectors = self._request("?expand=status").values()
        test.assertEqual([task["state"] for one in connectors for task in one["status"]["tasks"]], ["RUNNING"] * 2)
