"""The parts of `./test.sh --all`: what the pages say of them, and which of them needs the last release."""

import json
import re
import subprocess
import unittest

from scripts.testing import changes, modules
from scripts.testing.sources import read_sources
from tests.support.mirrorpid import REPOSITORY

END_TO_END = REPOSITORY / "tests/end_to_end"


def usage(*arguments):
    done = subprocess.run([REPOSITORY / "test.sh", *arguments], capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, done.stderr


def parts():
    text = subprocess.check_output([REPOSITORY / "test.sh", "--help"], text=True, timeout=60)
    return text.partition("The parts: ")[2].split()


def table_with(header, page):
    return re.search(rf"(?m)^\| {header} \|.*\n(\|.*\n)+", (REPOSITORY / page).read_text())[0]


class Parts(unittest.TestCase):
    def test_the_tests_page_has_one_row_for_each(self):
        self.assertEqual(re.findall(r"(?m)^\| `([\w-]+)` \|", table_with("part", "tests/README.md")), parts())

    def test_every_part_on_real_kafka_has_modules(self):
        on_kafka = {part for part in parts() if part.startswith("kafka-")}
        self.assertEqual({modules.part_of(module) for module in modules.long_modules(read_sources())}, on_kafka)

    def test_changes_can_select_each_other_part_that_ci_does_not_run(self):
        selected = {part for _, tests in changes.RULES for part in tests.parts}
        self.assertEqual(selected, {part for part in parts() if not part.startswith("kafka-")} - {"default", "rest"})

    def test_the_list_of_slow_unit_tests_names_only_tests_that_exist(self):
        command = ["ctest", "--preset", "release", "--show-only=json-v1"]
        known = {test["name"] for test in json.loads(subprocess.check_output(command, cwd=REPOSITORY))["tests"]}
        lines = (REPOSITORY / "tests/slow_unit_tests.txt").read_text().splitlines()
        listed = {line for line in lines if not line.startswith("#")}
        self.assertTrue(listed)
        self.assertEqual(listed - known, set(), "rename or delete these lines of tests/slow_unit_tests.txt")

    def test_only_upgrade_tests_use_the_last_release(self):
        users = [path for path in END_TO_END.rglob("*.py") if "released.program(" in path.read_text()]
        self.assertEqual(sorted(users), sorted(END_TO_END.rglob("test_*_upgrade.py")))

    def test_a_wrong_module_is_named_before_anything_is_installed(self):
        for name, message in (
            ("tests/end_to_end/test_none.py", "there is no file '{}'"),
            ("tests.end_to_end.test_jobs", "there is no file '{}'"),
            ("tests/end_to_end/kafka.py", "'{}' is not a test module"),
            ("tests/proxy/test_relay.py", "'{}' is not a test module"),
        ):
            code, text = usage("--module", "./tests/end_to_end/test_jobs.py", name)
            self.assertEqual((code, message.format(name) in text), (2, True), text)
