"""The base class of the cases: names, the ways to run the mirror, and its logs when a test fails."""

import itertools
import json
import os
import re
import sys
import unittest
import urllib.request

from tests.end_to_end import admin, copying, secured
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.support import ports, prometheus
from tests.support.mirrorpid import Mirrorpid
from tests.support.process import Process, temporary_directory, wait_until

TIMEOUT = int(os.environ.get("MIRRORPID_CASE_TIMEOUT", "120"))  # seconds, for anything that the mirror has to do

_numbers = itertools.count(1)


def warnings(log, *phrases):
    """The warning and error lines that contain all phrases."""
    lines = re.findall(r"(?im)^(?:\S+ +)?(?:warn|warning|error)\b.*", log)
    return [line for line in lines if all(phrase in line for phrase in phrases)]


class Case(unittest.TestCase):
    """The test inspects `source` and `destination`; the mirror reaches them at `mirror_from` and `mirror_to`."""

    @classmethod
    def setUpClass(cls):
        cls.source, cls.destination = clusters.shared("source", "destination")
        cls.addClassCleanup(clusters.close, "replicated")  # three idle brokers cost more than a second start
        for cluster in (cls.source, cls.destination):
            admin.committed(cluster, "none", "none")  # loads the coordinator, whichever test comes first

    def setUp(self):
        # Numbers, because a name taken from the test could contain the phrase that it looks for in the log.
        self.topic = f"case-{next(_numbers):03}"
        self.group = f"app-{self.topic}"
        self.mirror_group = f"mirror-{self.topic}"
        self.use(self.source, self.destination)
        self.addCleanup(self.source.relay.reset)
        self.addCleanup(self.destination.relay.reset)
        self._directory = temporary_directory("mirrorpid-case-")
        self._processes = []

    def run(self, result=None):
        result = result or self.defaultTestResult()
        self._logs = []
        failed_before = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > failed_before:
            print(f"\n=== logs of {self.id()}", *reversed(self._logs), sep="\n", file=sys.stderr)
        return result

    def use(self, source, destination):
        """Makes later commands run between the plain listeners of these clusters."""
        self.source = self.mirror_from = source
        self.destination = self.mirror_to = destination
        self._destination_client = {}

    def authenticate(self, user=secured.USER):
        """Makes later commands subject to the destination's ACLs."""
        self.mirror_to = self.destination.authenticated
        self._destination_client = clusters.client_properties(user)

    def create_source(self, configs=None, start=0, **options):
        """Creates the test's topic with 100 records from offset `start` on."""
        self.source.create_topic(self.topic, configs=configs)
        if start:
            logs.advance_start(self.source, self.topic, start)
        logs.produce(self.source, self.topic, logs.numbered(100), **options)

    # --- Running the program ---

    def _track(self, process):
        self._processes.append(process)
        self.addCleanup(lambda: self._logs.append(f"--- {' '.join(process.command)}\n{process.log_tail(60)}"))
        self.addCleanup(process.kill)
        return process

    def _spawn(self, name, *arguments):
        """Runs a command on all topics whose names begin with the test's."""
        command = copying.command(name, self.mirror_from, self.mirror_to, f"{self.topic}.*", *arguments)
        if self._destination_client:
            file = self._directory / "destination.properties"
            file.write_text("".join(f"{key}={value}\n" for key, value in self._destination_client.items()))
            command += ["--destination-config", file]
        return self._track(Process(command, self._directory / f"{len(self._processes)}.log"))

    def start(self, *arguments):
        return self._spawn("mirror", "--group", self.mirror_group, *arguments)

    def finish(self, process, exit_code=0):
        """Waits for the process to exit, and returns its output."""
        self.assertEqual(process.wait(TIMEOUT), exit_code, f"exit code of `mirrorpid {process.command[1]}`")
        return process.log()

    def once(self, *arguments, exit_code=0):
        return self.finish(self.start("--once", *arguments), exit_code)

    def dry_run(self, *arguments):
        return self.finish(self._spawn("mirror", "--dry-run", *arguments))

    def verify(self, *arguments, exit_code=0):
        return self.finish(self._spawn("verify", *arguments), exit_code)

    def report_of(self, name, *arguments, exit_code=0):
        """A command's JSON, which follows its log."""
        return json.loads(self.finish(self._spawn(name, *arguments, "--format", "json"), exit_code).splitlines()[-1])

    def promotion_codes(self):
        return {one["code"] for one in self.report_of("promote", "--yes")["findings"]}

    def compared(self, *arguments, exit_code=0):
        """What `verify` reports about the topic's only partition."""
        (row,) = self.report_of("verify", *arguments, exit_code=exit_code)["mirrors"][0]["partitions"]
        return row

    def serve(self, **settings):
        """Runs the mirror as a service, for `metric` and `status`. `settings` are further keys of the mirror."""
        self._admin_port = ports.free_ports()
        source = {"bootstrap_servers": self.mirror_from.bootstrap}
        mirror = {"name": "case", "source": source, "topics": [self.topic], "group": self.mirror_group}
        config = {
            "destination": {"bootstrap_servers": self.mirror_to.bootstrap, "client": self._destination_client},
            "mirrors": [mirror | settings],
            "admin": {"listen": f"127.0.0.1:{self._admin_port}"},
            "log": {"level": "info"},
        }
        service = Mirrorpid([], [], extra=config)
        service.launch()
        self._track(service.process)
        self.wait(lambda: " serving " in service.log(), "the service to start")
        return service

    def metric(self, name, **labels):
        return prometheus.scrape(self._admin_port).get(f"mirrorpid_mirror_{name}", **labels)

    def status(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self._admin_port}/api/v1/status", timeout=TIMEOUT) as response:
            (mirror,) = json.load(response)["mirrors"]
        return mirror

    # --- Waiting and asserting ---

    def wait(self, condition, what):
        """Fails at once if the process that was started last has exited."""

        def attempt():
            exit_code = self._processes[-1].exit_code
            result = condition()
            self.assertTrue(result or exit_code is None, f"exit code {exit_code} while waiting for {what}")
            return result

        return wait_until(attempt, TIMEOUT, what)

    def wait_copied(self):
        end = logs.end_offset(self.source, self.topic)
        self.wait(lambda: logs.end_offset(self.destination, self.topic) == end, f"the copy to end at {end}")

    def wait_warning(self, process, *phrases):
        self.wait(lambda: warnings(process.log(), *phrases), f"a warning with {phrases}")

    def assert_warning(self, log, *phrases):
        self.assertTrue(warnings(log, *phrases), f"no warning with {phrases}")

    def assert_copied(self, expected=None):
        """The copy holds the expected records, by default all of the source's, at their offsets."""
        expected = expected or logs.read(self.source, self.topic)
        actual = logs.read(self.destination, self.topic)
        self.assertEqual(len(actual), len(expected), "records in the copy")
        for copy, original in zip(actual, expected, strict=True):
            self.assertEqual(copy, original)
