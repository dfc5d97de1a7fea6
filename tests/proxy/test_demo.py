"""`mirrorpid demo`."""

import json
import re
import unittest

from tests.proxy.test_commands import run
from tests.support.mirrorpid import REPOSITORY


class Demo(unittest.TestCase):
    def test_it_fits_one_screen_and_has_the_natural_id_of_the_readme(self):
        code, out, err = run("demo")
        self.assertEqual((code, err), (0, ""))
        self.assertLess(len(out.splitlines()), 24)
        self.assertLessEqual(max(map(len, out.splitlines())), 80)
        ids = dict(re.findall(r"(\w+): producer 5 --> (0x\w+)", (REPOSITORY / "README.md").read_text()))
        self.assertRegex(out, rf"eu-west .* 5 +{ids['eu']} +{ids['eu']}\n")
        self.assertRegex(out, r"us-east .* 5 +0xb8b901ba80000005 +0xb8b901ba80000005\n")

    def test_it_names_the_next_step_of_the_proxy_before_the_merge(self):
        self.assertEqual(re.findall(r"mirrorpid (\w+)", run("demo")[1]), ["check", "serve", "merge"])

    def test_the_stored_salt_gives_the_id_before_and_after_the_restart(self):
        result = json.loads(run("demo", "--format", "json")[1])
        owner, _, salted = result["sources"]
        self.assertEqual(owner["region"], salted["region"])
        expected = str(-(2**63) + (salted["region"] + int(result["salt"])) % 2**32 * 2**31 + 5)
        self.assertEqual((salted["pid_through_mirrorpid"], result["pid_after_restart"]), (expected, expected))
        self.assertNotEqual(owner["pid_through_mirrorpid"], expected)
