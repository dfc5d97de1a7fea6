"""Compares each command's steps, exit code and output with its file in expected/. See README.md."""

import concurrent.futures
import difflib
import os
import re
import subprocess
import unittest

from tests.end_to_end import kafka
from tests.end_to_end.snapshots import files, stories
from tests.end_to_end.snapshots.recorder import TIMEOUT, Recorder
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.support import mirrorpid

UPDATES = bool(os.environ.get("MIRRORPID_UPDATE_SNAPSHOTS"))
REWRITE = "If that is intended, run ./test.sh --update-snapshots, and commit the files."
VERSION = "4.4.0"


def commands(*parent):
    """All that `--help` lists, without those that only hold subcommands."""
    text = subprocess.check_output([mirrorpid.program(), *parent, "--help"], text=True, timeout=TIMEOUT)
    usages = text.partition("Usage:\n")[2].partition("\n\n")[0].splitlines()
    if any("SUBCOMMAND" not in usage for usage in usages):
        yield " ".join(parent)
    for name in re.findall(r"(?m)^  (\w+) ", text.partition("Subcommands:")[2]):
        yield from commands(*parent, name)


COMMANDS = list(commands())


class Commands(unittest.TestCase):
    """One test for each command, so that a change to a command fails one test, however many of its runs show it."""

    @classmethod
    def setUpClass(cls):
        # A cluster's ID decides its region and its producers' mapped IDs.
        clusters = [SwitchCluster(VERSION, cluster_id=f"{name * 21}A") for name in "KLMN"]
        kafka.start_all(clusters)
        for cluster in clusters:
            cls.addClassCleanup(cluster.close)
        plays = [(stories.without_brokers,), *((story, *clusters[:2]) for story in stories.ON_SHARED_CLUSTERS)]
        plays.append((stories.switch, *clusters[2:]))
        with concurrent.futures.ThreadPoolExecutor(len(plays)) as pool:
            cls.runs = [run for runs in pool.map(lambda play: Recorder().play(*play), plays) for run in runs]

    def compare(self, command):
        path = files.path_of(command)
        actual = "\n".join(text for name, text in self.runs if name == command)
        self.assertTrue(actual, f"no story in stories.py records `mirrorpid {command}`")
        if UPDATES:
            path.write_text(actual)
        expected = path.read_text() if path.exists() else ""
        if actual != expected:
            name = str(path.relative_to(mirrorpid.REPOSITORY))
            diff = difflib.unified_diff(expected.splitlines(True), actual.splitlines(True), name, "now")
            self.fail(f"`mirrorpid {command}` differs from its snapshot. {REWRITE}\n{''.join(diff)}")


for _command in COMMANDS:
    setattr(Commands, f"test_{_command.replace(' ', '_')}", lambda self, command=_command: self.compare(command))


class Files(unittest.TestCase):
    def test_each_belongs_to_a_command(self):
        """It also fails if the list of commands cannot be read from `--help` any more."""
        orphans = set(files.FOLDER.iterdir()) - set(map(files.path_of, COMMANDS))
        self.assertEqual(orphans, set(), "delete the files of removed commands")


if __name__ == "__main__":
    unittest.main()
