"""The part `planted-bugs` is a long test, so CI checks that a change has left the places of its bugs."""

import unittest

from tests import planted_bugs


class PlantedBugs(unittest.TestCase):
    def test_each_bug_replaces_text_that_its_file_has_once(self):
        for _, bugs, _ in planted_bugs.SIMULATIONS.values():
            for bug in bugs:
                with self.subTest(bug=bug.name):
                    self.assertEqual((planted_bugs.REPOSITORY / bug.file).read_text().count(bug.right), 1)
