"""`status` reports an instance of release 0.1, which ignores a promotion."""

import unittest

from tests.end_to_end import copying, released
from tests.end_to_end.mirror.replication_cases.readiness import REPORTS_TOPIC, StatusCase
from tests.support.process import Process


class Upgrade(StatusCase):
    def test_an_older_instance_is_reported_until_it_leaves(self):
        self.create_source()
        command = copying.command("mirror", self.source, self.destination, self.topic, "--group", self.mirror_group)
        older = self._track(Process([released.program(), *command[1:]], self._directory / "older.log"))
        self.wait_copied()
        self.assess("older_instance", "unrecorded", arguments=["--group", self.mirror_group])
        mirror = self.start()
        self.wait(lambda: self.stored(REPORTS_TOPIC, self.topic).get("older_instances"), "a report of the instance")
        with self.source_down():
            self.assess("source_unreachable", "older_instance")
        older.terminate()
        self._processes.append(mirror)
        self.wait(lambda: not self.stored(REPORTS_TOPIC, self.topic)["older_instances"], "a report without it")
        self.assess()


if __name__ == "__main__":
    unittest.main()
