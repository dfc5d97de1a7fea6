"""Earlier releases leave a copy alone whose topic record has a state that they do not know."""

import unittest

from tests.end_to_end import admin, copying, released, source_topics
from tests.end_to_end.mirror import compacted_topics
from tests.end_to_end.mirror.backfill_case import TIMEOUT, Backfill
from tests.support.process import Process, temporary_directory


class Upgrade(Backfill, unittest.TestCase):
    version = "4.4.0"

    def run_release(self, release, *words):
        """Returns the exit code and the log."""
        old = Process([released.program(release), *copying.command(*words)[1:]], temporary_directory("mirror-") / "log")
        self.addCleanup(old.kill)
        return old.wait(TIMEOUT), old.log()

    def copy_state(self, topic):
        return compacted_topics.topic_record(self.destination, topic), self.destination.end_offset(topic, 0)

    def test_release_0_3_leaves_a_backfill_alone(self):
        self.interrupt_backfill("old")
        before = self.copy_state("old")
        code, log = self.run_release(released.V0_3, "mirror", self.source, self.destination, "old", "--once")
        self.assertEqual((code, "from a later release" in log), (1, True), log)
        self.assertEqual(self.copy_state("old"), before)

    def test_release_0_4_leaves_a_released_copy_and_its_source_alone(self):
        source, destination = self.source, self.destination
        source.create_topic("staged")
        source_topics.produce(source, "staged", source_topics.records(100))
        settings = admin.configs(source, "staged")
        self.succeed("mirror", "staged", "--once")
        self.succeed("release", "staged", "--yes")
        source_topics.produce(destination, "staged", source_topics.records(5))
        source_topics.produce(source, "staged", source_topics.records(10))

        before = self.copy_state("staged")
        for words in (("mirror", source, destination, "--once"), ("reverse", destination, source, "--recopy", "--yes")):
            code, log = self.run_release(released.V0_4, *words, "staged")
            self.assertNotEqual(code, 0, log)
        self.assertEqual(self.copy_state("staged"), before)
        self.assertEqual((admin.configs(source, "staged"), source.end_offset("staged", 0)), (settings, 110))


if __name__ == "__main__":
    unittest.main()
