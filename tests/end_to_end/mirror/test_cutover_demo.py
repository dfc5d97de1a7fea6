"""./demo.sh --kafka, with the program under test."""

import os
import re
import unittest

from tests.end_to_end import kafka_jars, pages
from tests.support import mirrorpid
from tests.support.process import Process, temporary_directory


class KafkaDemo(unittest.TestCase):
    def demo(self, exit_code, *arguments, **environment):
        environment = os.environ | {"MIRRORPID": str(mirrorpid.program())} | environment
        command = [mirrorpid.REPOSITORY / "demo.sh", "--kafka", *arguments]
        process = Process(command, temporary_directory("mirrorpid-demo-") / "log", env=environment)
        self.addCleanup(process.terminate)
        self.assertEqual(process.wait(900), exit_code, process.log())
        return process.log()

    def test_the_proxy_saves_records_the_consumer_resumes_and_no_broker_files_remain(self):
        kafka_jars.get("4.4.0")
        scratch = temporary_directory("mirrorpid-demo-")
        output = self.demo(0, TMPDIR=str(scratch))
        commands = re.findall(r"(?m)^\$ mirrorpid (\w+)", output)
        self.assertEqual(commands[:3], ["merge", "merge", "state"])
        self.assertEqual(commands[3:9], ["mirror", "verify", "promote", "reverse", "mirror", "verify"])
        self.assertEqual(commands[9:], ["serve", "switch", "switch"])
        ((_, sample),) = pages.opening_commands("docs/merge-guide.md")
        self.assertRegex(output, pages.wording(sample))
        self.assertEqual(re.findall(r"(?m)^order-(\d+)$", output), list("0123456789"))
        self.assertEqual(list(scratch.glob("mirrorpid-kafka-*")), [])

    def test_a_missing_java_is_named(self):
        empty = str(temporary_directory("mirrorpid-demo-"))
        output = self.demo(1, JAVA_HOME=empty, MIRRORPID_KAFKA_CACHE=empty)
        self.assertIn(f"{empty}/bin/java\n", output)

    def test_other_arguments_are_refused(self):
        self.assertIn("--kafka", self.demo(2, "--format", "json"))


if __name__ == "__main__":
    unittest.main()
