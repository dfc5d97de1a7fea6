"""The mistakes on the command line of `groups move`."""

import subprocess
import unittest

from tests.proxy.test_released import unreachable_address
from tests.support import mirrorpid


class GroupsCommand(unittest.TestCase):
    def test_a_mistake_exits_with_2_and_names_what_was_meant(self):
        address = self.enterContext(unreachable_address())
        command = [mirrorpid.program(), "groups", "move", "--from", address, "--to", address, "orders"]
        for words, message in [
            ("--group billing", "did you mean '--groups'"),
            ("--yes", "--groups is required"),
            ("--groups billing --accept target_members", "is not one of has_offsets, members,"),
        ]:
            with self.subTest(words):
                done = subprocess.run(command + words.split(), capture_output=True, text=True, timeout=60, check=False)
                self.assertEqual(done.returncode, 2)
                self.assertIn(message, done.stderr)
