"""One configuration file, the instances that serve it, and the commands that take it."""

import json
import subprocess
import urllib.request

from tests.support import mirrorpid, ports
from tests.support.process import Process, temporary_directory, wait_until

TIMEOUT = 180  # seconds


class ServedFile:
    def __init__(self, case, settings):
        self._case = case
        self.directory = temporary_directory("served-")
        self.path = self.directory / "mirrorpid.yaml"
        self.port = ports.free_ports()
        self.settings = {"version": 1, "admin": {"listen": f"127.0.0.1:{self.port}"}, **settings}
        self.save()

    def save(self):
        new = self.directory / "new.yaml"
        new.write_text(json.dumps(self.settings, indent=1))
        new.replace(self.path)

    def reload(self):
        self.save()
        self.run("reload")

    def serve(self, program=None, options=()):
        log = temporary_directory("serve-") / "log"
        process = Process([program or mirrorpid.program(), "serve", *options, "--config", self.path], log)
        self._case.addCleanup(process.kill)
        return process

    def attempt(self, *words, program=None):
        command = [program or mirrorpid.program(), *map(str, words), "--config", self.path]
        return subprocess.run(command, input="", capture_output=True, text=True, timeout=TIMEOUT, check=False)

    def run(self, *words, exit_code=0, program=None):
        """Returns the standard output."""
        done = self.attempt(*words, program=program)
        self._case.assertEqual(done.returncode, exit_code, f"{words}\n{done.stdout}\n{done.stderr}")
        return done.stdout

    def report(self, *words, exit_code=0):
        return json.loads(self.run(*words, "--format", "json", exit_code=exit_code))

    def wait_for(self, *words, exit_code=0, text=""):
        """Repeats the command until it has this result."""
        results = []

        def has_result():
            results.append(self.attempt(*words))
            return results[-1].returncode == exit_code and text in results[-1].stdout

        try:
            wait_until(has_result, TIMEOUT, " ".join(words))
        except TimeoutError as error:
            error.add_note(results[-1].stdout + results[-1].stderr)
            raise
        return results[-1].stdout

    @property
    def url(self):
        return f"http://127.0.0.1:{self.port}/"

    def get(self, path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(self.url + path, timeout=30) as response:
            return response.read().decode()

    def status(self):
        """That of the admin endpoint. Empty until it listens."""
        try:
            return json.loads(self.get("api/v1/status"))
        except OSError:
            return {}
