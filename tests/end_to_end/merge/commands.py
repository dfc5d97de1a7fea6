"""A merge's commands as an operator runs them, and the remedies that they print."""

import contextlib
import json
import re
import subprocess

from tests.end_to_end import copying, pages
from tests.end_to_end.merge import merging
from tests.support.process import temporary_directory, wait_until

PROBLEM = 3  # the exit code of `status` and `verify`
_PRINTED = re.compile(r"((?:kafka-[a-z-]+\.sh|mirrorpid position set) --.*)", re.MULTILINE)


def printed_commands(text):
    """The distinct lines of a report that call Kafka's tools or `position set`, in order."""
    return list(dict.fromkeys(_PRINTED.findall(text)))


def paste(command):
    command = command.replace("position set", "position set --yes")  # the shell has no terminal
    with contextlib.closing(pages.Shell(temporary_directory("remedy-"))) as shell:
        shell.expect(command)


def follow(text):
    """Runs the only command in the text, word for word."""
    commands = printed_commands(text)
    if len(commands) != 1:
        raise AssertionError(f"{len(commands)} commands in:\n{text}")
    paste(commands[0])


class Merge:
    """`words` are the topics and options that `merge`, `status` and `verify` share. Exit codes are checked."""

    def __init__(self, source, destination, *words):
        self._arguments = source, destination, *words

    def _run(self, name, options, exit_code):
        command = copying.command(name, *self._arguments, *options)
        done = subprocess.run(command, input="", capture_output=True, text=True, timeout=merging.TIMEOUT)
        if done.returncode != exit_code:
            raise AssertionError(f"{' '.join(command)}: exit code {done.returncode}\n{done.stdout}\n{done.stderr}")
        return done

    def _report(self, name, exit_code):
        return json.loads(self._run(name, ["--merged", "--format", "json"], exit_code).stdout)["merges"][0]

    def once(self, *options, exit_code=0):
        """Returns the log."""
        return self._run("merge", ["--once", *options], exit_code).stderr

    @contextlib.contextmanager
    def running(self, *options):
        process = merging.start(*copying.command("merge", *self._arguments, *options)[1:])
        try:
            yield process
            if process.terminate() != 0:
                raise AssertionError(f"exit code {process.exit_code} after SIGTERM")
        except Exception as error:
            error.add_note(process.log_tail())
            raise
        finally:
            process.kill()

    def status(self, exit_code=0):
        return self._run("status", ["--merged"], exit_code).stdout

    def codes(self, exit_code=0):
        """Of the findings of `status`."""
        return {finding["code"] for finding in self._report("status", exit_code)["findings"]}

    def wait_for_no_problems(self):
        wait_until(lambda: copying.run("status", *self._arguments, "--merged")[0] == 0, merging.TIMEOUT, "no problems")

    def verify(self, exit_code=0):
        return self._run("verify", ["--merged"], exit_code).stdout

    def verdicts(self, *keys, exit_code=0):
        """For each partition, the values of these keys in the JSON of `verify`."""
        return [tuple(one[key] for key in keys) for one in self._report("verify", exit_code)["partitions"]]
