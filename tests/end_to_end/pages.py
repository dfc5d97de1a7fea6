"""Runs the commands of a page of the manual in one shell, and compares their output with the page's.

In a sample, "..." stands for any text, and alone on a line for any lines. A line such as "... info TEXT" is a line of
the log. Runs of spaces may differ, because a column is as wide as its addresses.
"""

import os
import pathlib
import re
import shlex
import signal
import subprocess
import textwrap
from collections.abc import Mapping

from tests.end_to_end import jvm, kafka_jars
from tests.support import mirrorpid
from tests.support.process import wait_until

VERSION = "4.4.0"  # of Kafka's tools
TIMEOUT = 300  # seconds
HUB_ID = "MkU3OEVBNTcwNTJENDM2Qg"  # in the manual's files
TOOLS = {
    "kafka-acls.sh": "AclCommand",
    "kafka-configs.sh": "ConfigCommand",
    "kafka-console-producer.sh": "ConsoleProducer",
    "kafka-consumer-groups.sh": "ConsumerGroupCommand",
    "kafka-dump-log.sh": "DumpLogSegments",
    "kafka-topics.sh": "TopicCommand",
}
# What depends on a topic's random ID: in a line of `state list`, and the salted ID of the merge guide.
SALT = r"(?<=topic )[\w-]{22}|(?<=salt ).*(?=, beside)|\w+(?= old)|-4350244912373956603"
# A command with its continuation lines, and its output.
_COMMAND = re.compile(r"^\$ (.*\n(?:(?<=[\\|]\n).*\n| {4}--.*\n)*)((?:(?!\$ ).*\n)*)", re.MULTILINE)
_HINT = r"(?:For causes and remedies: mirrorpid explain \w+\n)?"  # samples may leave it out
_LOG_LINE = re.compile(r"^\.\.\. (?:info|warning|error) .*\n", re.MULTILINE)
_TIMES = r"(?<=ends at offset )\d+|[\d.]+(?= s[.,]( on brokers|$))"
# The reader repeats these until their output is the page's.
_POLLED = ("mirrorpid status", "mirrorpid switch status", "mirrorpid health", "curl")


def code_blocks(text: str, language: str) -> list[str]:
    """Also those within a list."""
    return [textwrap.dedent(block) for block in re.findall(rf"^ *```{language}\n(.*?)^ *```", text, re.M | re.S)]


def commands(text: str) -> list[tuple[str, str]]:
    """Each command of the console blocks, with its sample."""
    return [found for block in code_blocks(text, "console") for found in _COMMAND.findall(block)]


def task_pages() -> list[str]:
    """The manual without the pages that the README lists under "look up"."""
    (row,) = re.findall(r"^\| look up \|.*", (mirrorpid.REPOSITORY / "README.md").read_text(), re.MULTILINE)
    paths = (f"docs/{page.name}" for page in (mirrorpid.REPOSITORY / "docs").glob("*.md"))
    return sorted(path for path in paths if f"({path})" not in row)


def opening_commands(path: str, replacements: Mapping[str, str] | None = None) -> list[tuple[str, str]]:
    return _COMMAND.findall(code_blocks(Page(path, replacements or {}).text, "console")[0])


def wording(sample: str, varying: str = _TIMES) -> str:
    """A regular expression for the output that a sample stands for. What `varying` matches may differ."""

    def line_pattern(line: str) -> str:
        if line == "...":
            return r"(?:.*\n)*"
        pattern = re.escape(re.sub(varying, "...", line)).replace(r"\.\.\.", ".*")
        return re.sub(r"(\\ )+", " +", pattern) + r" *\n"

    return "".join(map(line_pattern, sample.splitlines()))


def tool(name: str) -> list[str]:
    return [*map(str, jvm.command(VERSION, "-Xmx256m")), kafka_jars.tool_class(VERSION, name)]


class Page:
    """A page with its addresses and paths replaced. The section before the first subheading has the title ""."""

    def __init__(self, path: str, replacements: Mapping[str, str]) -> None:
        self.text = (mirrorpid.REPOSITORY / path).read_text()
        for old, new in replacements.items():
            self.text = self.text.replace(old, new)
        parts = ["", *re.split(r"^##+ (.*)\n", self.text, flags=re.MULTILINE)]
        self.sections = dict(zip(parts[::2], parts[1::2], strict=True))


class Shell:
    """One bash, so that variables and background jobs last from one command to the next."""

    def __init__(self, directory: pathlib.Path, varying: str | None = None) -> None:
        self.directory = directory
        self._varying = f"{_TIMES}|{varying}" if varying else _TIMES
        self._bash = subprocess.Popen(["bash"], cwd=directory, stdin=subprocess.PIPE, text=True, start_new_session=True)
        (directory / "mirrorpid").symlink_to(mirrorpid.program().resolve())
        tools = [f'{script}() {{ {shlex.join(tool(name))} "$@"; }}' for script, name in TOOLS.items()]
        self.expect("\n".join(["PATH=$PWD:$PATH", *tools]))

    def close(self) -> None:
        os.killpg(self._bash.pid, signal.SIGKILL)
        self._bash.communicate()

    def write(self, files: Mapping[str, str]) -> None:
        for name, text in files.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_text(text)

    def run(self, command: str) -> tuple[int, str, str]:
        """The exit code, standard output and standard error."""
        code, output, errors = (self.directory / name for name in ("code", "output", "errors"))
        for path in (code, output, errors):
            path.unlink(missing_ok=True)
        assert self._bash.stdin
        self._bash.stdin.write(f"{{ {command}\n}} < /dev/null > output 2> errors; echo $? > code\n")
        self._bash.stdin.flush()
        exit_code = wait_until(lambda: code.exists() and code.read_text(), TIMEOUT, command)
        return int(exit_code), output.read_text(), errors.read_text()

    def expect(self, command: str, sample: str = "...", exit_code: int = 0) -> str:
        """Returns the standard output."""
        results = []

        def matches() -> bool:
            results.append(self.run(command))
            code, output, errors = results[-1]
            is_logged = all(re.search(wording(line, self._varying), errors) for line in _LOG_LINE.findall(sample))
            printed = wording(_LOG_LINE.sub("", sample), self._varying)
            return code == exit_code and is_logged and bool(re.fullmatch(printed + _HINT, output))

        try:
            is_same = wait_until(matches, TIMEOUT, command) if command.startswith(_POLLED) else matches()
        except TimeoutError:
            if not results:
                raise
            is_same = False
        code, output, errors = results[-1]
        if not is_same:
            raise AssertionError(
                f"the page has:\n{sample}\n$ {command}{output}--- exit code {code}, standard error:\n{errors}"
            )
        return output

    def follow(self, page: Page, *titles: str) -> None:
        """Runs each section's scripts, and then its commands."""
        for title in titles:
            scripts, samples = code_blocks(page.sections[title], "bash"), commands(page.sections[title])
            assert scripts or samples, f"the section {title!r} has no commands"
            for script in scripts:
                self.expect(f"(set -e\n{script})")
            for command, sample in samples:
                self.expect(command, sample)
