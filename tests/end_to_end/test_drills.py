"""docs/drills.md as a reader runs it: every command in one shell, and what it prints."""

import doctest
import os
import pathlib
import re
import signal
import unittest

from tests.end_to_end import jvm, kafka_jars
from tests.end_to_end.versions import IS_LONG
from tests.support.mirrorpid import program
from tests.support.process import Process, temporary_directory

VERSION = "4.4.0"
TIMEOUT = 1800  # seconds
DRILLS = pathlib.Path(__file__).parents[2] / "docs/drills.md"
# A block of commands, and the block of output behind it, if there is one.
BLOCK = re.compile(r"^```bash\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?", re.MULTILINE | re.DOTALL)
TOOLS = {
    "kafka-console-consumer": "ConsoleConsumer",
    "kafka-console-producer": "ConsoleProducer",
    "kafka-dump-log": "DumpLogSegments",
    "kafka-get-offsets": "GetOffsetShell",
    "kafka-storage": "StorageTool",
    "kafka-topics": "TopicCommand",
}


def install(directory):
    """What the drills expect on the PATH: the scripts of a Kafka distribution, of which Maven has the jars only."""
    (directory / "mirrorpid").symlink_to(program().resolve())
    classes = {name: kafka_jars.tool_class(VERSION, tool) for name, tool in TOOLS.items()}
    for name, java_class in {**classes, "kafka-server-start": "kafka.Kafka"}.items():
        script = directory / f"{name}.sh"
        command = " ".join(f"'{part}'" for part in jvm.command(VERSION))
        script.write_text(f'#!/bin/bash\nexec {command} {java_class} "$@"\n'.replace(" -cp", " $KAFKA_HEAP_OPTS -cp"))
        script.chmod(0o755)


def run(blocks):
    """What each block prints."""
    programs, place = temporary_directory("mirrorpid-tools-"), temporary_directory("mirrorpid-drills-")
    install(programs)
    border = "=== end of the block ==="
    script = ["trap 'kill -9 $(jobs -p) 2>/dev/null' EXIT\n", *(f"{block}echo '{border}'\n" for block in blocks)]
    (place / "script").write_text("".join(script))
    environment = {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}"}
    shell = Process(["env", "-C", place, "bash", "script"], place / "errors", stdout=place / "output", env=environment)
    try:
        shell.wait(TIMEOUT)
    except BaseException:
        os.killpg(shell.pid, signal.SIGKILL)
        raise
    return (place / "output").read_text().split(f"{border}\n")[:-1]


@unittest.skipUnless(IS_LONG, "takes five minutes: MIRRORPID_LONG=1")
class Drills(unittest.TestCase):
    def test_every_command_does_what_the_page_says(self):
        blocks = BLOCK.findall(DRILLS.read_text())
        printed = run([commands for commands, _ in blocks])
        self.assertEqual(len(printed), len(blocks))
        for (commands, expected), output in zip(blocks, printed):
            with self.subTest(commands=commands):
                matches = doctest.OutputChecker().check_output(expected, output, doctest.ELLIPSIS)
                self.assertTrue(matches or not expected, f"expected:\n{expected}\nprinted:\n{output}")
