"""A client that a test directs step by step. The programs are in programs/.

A program's first argument is a directory, in which the test creates a file for each instruction. Each line of its
output is MILLISECONDS EVENT DETAILS, and the event `error` fails the test.
"""

import collections
import pathlib
import re

from tests.end_to_end import client_programs, jvm
from tests.end_to_end.switch import applications
from tests.support.process import Process, temporary_directory

_PROGRAMS = pathlib.Path(__file__).with_name("programs")
_LINE = re.compile(r"(?m)^(\d{13}) (\w+) ?(.*)\n")


def java(name, version):
    classes = jvm.compile_class("3.9.2", _PROGRAMS / f"{name}.java")
    return [*jvm.command(version, "-Xmx256m", classes=classes), name]


def streams(name, version):
    return applications.java(version, _PROGRAMS / f"{name}.java")


def librdkafka(name):
    return [client_programs.python_with("confluent-kafka"), _PROGRAMS / f"{name}.py"]


def kafka_python(name):
    return [client_programs.python_with("kafka-python"), _PROGRAMS / f"{name}.py"]


def aiokafka(name):
    return [client_programs.python_with("aiokafka"), _PROGRAMS / f"{name}.py"]


def kafkajs(name):
    """Skips the test where Node.js is missing."""
    node, script = client_programs.JavaScript(f"{name}.mjs", "kafkajs").program()
    pathlib.Path(script).write_text((_PROGRAMS / f"{name}.mjs").read_text())  # beside the modules that it imports
    return [node, script]


class Client:
    def __init__(self, deployment, program, *arguments):
        self._deployment = deployment
        self._directory = temporary_directory("mirrorpid-client-")
        self._process = Process([*program, self._directory, *arguments], self._directory / "log")
        self._events, self._parsed = collections.defaultdict(list), 0

    def close(self):
        self._process.kill()

    def send_signal(self, number):
        self._process.send_signal(number)

    def tell(self, instruction):
        (self._directory / instruction).touch()

    def events(self, kind):
        with self._process.log_path.open("rb") as log:
            log.seek(self._parsed)
            text = log.read()
        text = text[: text.rfind(b"\n") + 1]
        self._parsed += len(text)
        for time, event, details in _LINE.findall(text.decode(errors="replace")):
            self._events[event].append(applications.Event(int(time), event, details))
        return self._events[kind]

    def details(self, kind):
        return [event.details for event in self.events(kind)]

    def wait(self, condition, what):
        def holds():
            assert not self.events("error"), f"{self.details('error')[:5]}\n{self._deployment.logs()}"
            assert not self._process.exit_code, self._process.log_tail()
            return condition()

        try:
            self._deployment.wait(holds, what)
        except TimeoutError as error:
            raise TimeoutError(f"{error}\n--- {self._process.log_path}\n{self._process.log_tail(15)}") from None

    def wait_for(self, kind, count=1):
        self.wait(lambda: len(self.events(kind)) >= count, f"{count} times {kind}")

    def wait_for_more(self, kind, count=1):
        self.wait_for(kind, len(self.events(kind)) + count)

    def stop(self):
        self.tell("stop")
        self.wait_for("stopped")
