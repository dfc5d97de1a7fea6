"""A test that cannot get Kafka fails, and says what to do."""

import subprocess
import sys
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

MODULE = """
import pathlib, unittest
from tests.end_to_end import jvm, kafka

class Case(unittest.TestCase):
    def test(self):
        {}

unittest.main()
"""


class MissingKafka(unittest.TestCase):
    def assert_fails(self, cause, programs, statement="kafka.start_all([kafka.Cluster('4.4.0')])", is_cached=False):
        """`programs` has a shell script for each program on the PATH."""
        folder = temporary_directory("missing-kafka-")
        for name, script in programs.items():
            (folder / name).write_text(f"#!/bin/sh\n{script}\n")
            (folder / name).chmod(0o755)
        if is_cached:
            (folder / "4.4.0").mkdir()
            (folder / "4.4.0/.complete").touch()
        command = [sys.executable, "-B", "-c", MODULE.format(statement)]
        variables = {"PATH": folder, "MIRRORPID_KAFKA_CACHE": folder}
        done = subprocess.run(command, cwd=REPOSITORY, env=variables, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, f"scripts/install.sh test.*Cause: .*{cause}")

    def test_a_test_fails_without_maven(self):
        self.assert_fails("mvn is not installed", {"java": ""})

    def test_a_test_fails_if_maven_fails(self):
        self.assert_fails("no repository", {"java": "", "mvn": "echo '[ERROR] no repository'; exit 1"})

    def test_a_test_fails_without_java_whether_or_not_kafka_was_downloaded(self):
        for is_cached in (False, True):
            with self.subTest(is_cached=is_cached):
                self.assert_fails("java is not installed", {"mvn": ""}, is_cached=is_cached)

    def test_a_test_fails_without_a_java_compiler(self):
        statement = "jvm.compile_class('4.4.0', pathlib.Path('Job.java'))"
        self.assert_fails("javac is not installed", {"java": ""}, statement, is_cached=True)


if __name__ == "__main__":
    unittest.main()
