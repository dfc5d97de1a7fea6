"""Runs the scripts in programs/, which need confluent-kafka with its serializers."""

import json
import pathlib
import sys

from tests.end_to_end import client_programs
from tests.end_to_end.merge.merging import TIMEOUT
from tests.support.process import Process, temporary_directory

_VERSION = client_programs.VERSIONS["confluent-kafka"]


def command(script, *arguments):
    def steps(directory):
        yield [sys.executable, "-m", "venv", directory]
        yield [directory / "bin" / "pip", "install", "--quiet", f"confluent-kafka[avro,json,protobuf]=={_VERSION}"]

    name = f"python{sys.version_info.major}.{sys.version_info.minor}-confluent-serializers-{_VERSION}"
    python = client_programs.required(name, steps) / "bin" / "python"
    return [python, pathlib.Path(__file__).with_name("programs") / f"{script}.py", *arguments]


class Orders(Process):
    """A run of programs/orders.py."""

    def __init__(self, action, cluster, registry, topic, *options):
        self._output = temporary_directory("orders-") / "output"
        words = command("orders", action, cluster.bootstrap[0], registry.url, topic, *options)
        super().__init__(words, self._output.with_name("log"), self._output)

    def records(self):
        """Those that it has printed so far."""
        if self.exit_code:
            raise AssertionError(f"{self.command}: exit code {self.exit_code}\n{self.log_tail()}")
        return [json.loads(line) for line in self._output.read_text().split("\n")[:-1]]

    def result(self):
        self.wait(TIMEOUT)
        return self.records()
