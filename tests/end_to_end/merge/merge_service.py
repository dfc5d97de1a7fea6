"""`mirrorpid serve` with `merges:` as tests run it, and what its admin endpoint says."""

import json
import signal
import subprocess
import urllib.request

from tests.end_to_end import log_events
from tests.end_to_end.merge.merging import TIMEOUT
from tests.support import mirrorpid, ports, prometheus
from tests.support.process import wait_until


def entry(name, source, *topics, **keys):
    """An item of `merges:`."""
    return {"name": name, "source": {"bootstrap_servers": source.bootstrap}, "topics": list(topics), **keys}


def _status(port):
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/v1/status", timeout=30) as response:
            return json.load(response)
    except OSError:
        return None


def wait_for_status(port):
    """{name: entry} of the merges, as soon as the endpoint responds."""
    status = wait_until(lambda: _status(port), TIMEOUT, "the admin endpoint")
    return {merge["name"]: merge for merge in status.get("merges", [])}


class Service(mirrorpid.Mirrorpid):
    """`listeners` are the file's `sources:`."""

    def __init__(self, destination, merges, state_topic, listeners=()):
        self.admin_port = ports.free_ports()
        extra = {
            "merges": merges,
            "state": {"topic": state_topic, "partitions": 1},
            "admin": {"listen": f"127.0.0.1:{self.admin_port}"},
            "log": {"level": "info"},
        }
        super().__init__(listeners, destination.bootstrap, extra)

    def start(self):
        super().start()
        self.wait_for(self.status, "the admin endpoint")

    def wait_for(self, condition, what):
        """Fails at once if the process exits first."""

        def holds():
            if self.process.exit_code is not None:
                raise AssertionError(f"exit code {self.process.exit_code} before {what}\n{self.process.log_tail()}")
            return condition()

        return wait_until(holds, TIMEOUT, what)

    def status(self):
        return _status(self.admin_port)

    def merges(self):
        return wait_for_status(self.admin_port)

    def wait_for_status(self, name, **values):
        """Returns the merge's entry once it has these values."""

        def matching():
            merge = self.merges().get(name, {})
            return merge if values.items() <= merge.items() else None

        return self.wait_for(matching, f"merge {name} to report {values}")

    def metrics(self):
        return prometheus.scrape(self.admin_port)

    def reload(self, merges):
        taken = self.log().count(log_events.RELOADED)
        self.extra["merges"] = merges
        self.replace_config()
        self.process.send_signal(signal.SIGHUP)
        self.wait_for(lambda: self.log().count(log_events.RELOADED) > taken, "the reload")

    def check(self, *options):
        """Runs `check --connect` on the file."""
        command = [mirrorpid.program(), "check", "--connect", "--config", self.directory / "mirrorpid.yaml", *options]
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT)
