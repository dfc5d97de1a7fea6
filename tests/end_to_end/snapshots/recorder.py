"""Runs commands, and keeps what does not vary of each run."""

import contextlib
import json
import re
import shlex

from tests.end_to_end.snapshots.files import HEADING
from tests.support import mirrorpid
from tests.support.process import Process, temporary_directory

TIMEOUT = 180  # seconds

_TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z"
_LOG_LINE = re.compile(rf"{_TIME} (\w+) (.*)")
_STEP = re.compile(r"(.*) step=([\w-]+).*")
_VARYING = [
    (_TIME, "TIME"),
    (r"127\.0\.0\.1:\d+", "ADDRESS"),
    (r"(?<=version=)\S+|(?<=^mirrorpid )\d\S+$", "VERSION"),
    (r"(?<=blocked for )[\d.]+ s|\d[\w. ]*(?= ago\))", "DURATION"),
    # A dry run's estimate includes the round trips that it has measured.
    (r"(?<= markers[;:] )\d[\w. ]*(?=, )", "DURATION"),
]


class Recorder:
    """The commands of one story. They run in its directory, so that they name files without a path."""

    def __init__(self):
        self.directory = temporary_directory("mirrorpid-snapshots-")
        self.runs = []  # of (command, text)
        self.names = {str(self.directory.resolve()): "DIRECTORY"}  # what stands in the files for a varying value
        self.patterns = list(_VARYING)  # the same for values that the story does not know
        self.processes = []
        self.exits = contextlib.ExitStack()

    def name_cluster(self, name, cluster):
        self.names |= {cluster.bootstrap[0]: f"{name}:9092", cluster.cluster_id: f"{name.upper()}_ID"}

    def write(self, name, content):
        (self.directory / name).write_text(content if isinstance(content, str) else json.dumps(content))

    def start(self, line):
        log = self.directory / f"command-{len(self.processes)}.log"
        words = ["env", "-C", self.directory, mirrorpid.program().resolve(), *shlex.split(line)]
        self.processes.append(Process(words, log, log.with_suffix(".out")))
        return self.processes[-1]

    def prepare(self, line):
        """Runs a command that only leads to the state for another, and must succeed."""
        process = self.start(line)
        if process.wait(TIMEOUT) != 0:
            raise AssertionError(f"{line}: exit code {process.exit_code}\n{self.output(process)}{process.log()}")

    def record(self, command, title, arguments="", logged=None):
        self.finish(self.start(f"{command} {arguments}"), command, title, logged)

    def finish(self, process, command, title, logged=None):
        """Records a command when it has ended. Most of a log depends on timing. So this keeps only its steps, its
        errors, and the matches of the pattern `logged`."""
        exit_code = process.wait(TIMEOUT)
        steps, errors = [], []
        for line in process.log().splitlines():
            if line.startswith("{"):
                line = "{time} {level} {message}".format_map(json.loads(line))
            if not (entry := _LOG_LINE.fullmatch(line)):
                errors.append(line)
            elif step := _STEP.fullmatch(entry[2]):
                steps.append(f"step {step[2]}: {step[1]}")
            elif entry[1] == "error":
                errors.append(f"error {entry[2]}")
            elif logged and (found := re.match(logged, entry[2])):
                errors.append(f"{entry[1]} {found[0]}")
        output = self.output(process)
        if output and process.command[-2:] == ["--format", "json"]:
            report = json.loads(output)
            steps += [f"step {row['step']}" for row in report.get("trial", ())]  # a trial does not log its steps
            output = json.dumps(report, indent=1)
        lines = [f"$ mirrorpid {shlex.join(process.command[4:])}", *steps, f"exit code {exit_code}"]
        for stream, text in (("output", output.splitlines()), ("error", errors)):
            lines += [f"--- standard {stream}", *text] if text else []
        self.runs.append((command, f"{HEADING}{title}\n{self._normalized('\n'.join(lines))}\n"))

    @staticmethod
    def output(process):
        return process.log_path.with_suffix(".out").read_text()

    def _normalized(self, text):
        for value, name in self.names.items():
            text = text.replace(value, name)
        for pattern, name in self.patterns:
            text = re.sub(pattern, name, text, flags=re.MULTILINE)
        return text

    def play(self, story, *arguments):
        """Returns the runs. A story's failure shows the last of them, which have probably caused it."""
        with self.exits:
            self.exits.callback(lambda: [process.kill() for process in self.processes])
            try:
                story(self, *arguments)
            except Exception as error:
                error.add_note("".join(text for _, text in self.runs[-3:]))
                raise
        return self.runs
