"""`check --connect` names what stops a deployment of the last release, whose instances keep their own file."""

import os
import unittest
from unittest import mock

from tests.end_to_end import admin, log_events, released
from tests.end_to_end.admission import case
from tests.end_to_end.admission.case import PROBLEM, Site
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.mirror.topic_list_case import write

SOURCE, HUB = Site("source", "denies"), Site("destination", "none")


class Upgrade(unittest.TestCase):
    def test_both_releases_share_a_merge_with_a_file_each(self):
        case.start(SOURCE, HUB)
        SOURCE.cluster.create_topic("private-news", 2)
        write(SOURCE.cluster, "private-news", 100)
        merge = entry("eu", SOURCE, "private-news", group="news")
        as_released = mock.patch.dict(os.environ, MIRRORPID=str(released.program()))
        with as_released:
            old = self.enterContext(Service(HUB, [merge], "state-of-services"))
        old.wait_for_status("eu", records=100)
        check = old.check()
        self.assertEqual(check.returncode, PROBLEM, check.stderr)
        self.assertIn("`accept: [open_copy:private-news]`", check.stderr)

        with Service(HUB, [merge | {"accept": ["open_copy:private-news"]}], "state-of-services") as new:
            self.assertEqual(new.check().returncode, 0)
            with as_released:
                self.assertIn("accept", new.check().stderr)
            new.wait_for(lambda: log_events.TAKEN_OVER in new.log(), "a partition")
            for partition in (0, 1):
                write(SOURCE.cluster, "private-news", 10, partition=partition)
            new.wait_for(lambda: admin.committed(SOURCE.cluster, "news", "private-news") == {0: 110, 1: 10}, "both")
        self.assertEqual(HUB.count("private-news"), 120)


if __name__ == "__main__":
    unittest.main()
