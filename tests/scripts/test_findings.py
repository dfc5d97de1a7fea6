"""The findings in the source against the manual, and against the table of remedies."""

import pathlib
import re
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
CODE = re.compile(r'(?:FindingType \w+|Row\{Kind::\w+, +)\{"(\w+)"')
COMMAND_OF_MIRRORS = re.compile(r'"[^"\n]*`mirrorpid (?:mirror|promote|failover)[^"\n]*"')


def sources(*folders):
    return [path for folder in folders for path in sorted((REPOSITORY / folder).rglob("*.[ch]pp"))]


def documented_codes():
    """The first cells of the tables of codes."""
    tables = (REPOSITORY / "docs/findings.md").read_text().partition("## Codes")[2]
    rows = re.findall(r"(?m)^\| (`[^|]*) \|.*\n(?!\|---)", tables)
    return {code for row in rows for code in re.findall(r"`(\w+)`", row)}


class Findings(unittest.TestCase):
    def test_the_manual_lists_exactly_the_codes_of_the_program(self):
        codes = {code for path in sources("proxy") for code in CODE.findall(path.read_text())}
        self.assertLessEqual({"lagging", "no_port", "share_group", "trial_failed", "past_commit"}, codes)
        self.assertEqual(documented_codes(), codes)

    def test_rules_that_a_switch_shares_name_the_commands_of_a_mirror_only_through_the_remedies(self):
        folders = ("proxy/mirror/assessment", "proxy/mirror/preflight", "proxy/mirror/cutover", "proxy/switching")
        found = [text for path in sources(*folders) for text in COMMAND_OF_MIRRORS.findall(path.read_text())]
        self.assertEqual(found, ['"Run `mirrorpid promote --prepare` first."'])  # only `promote --commit` says it


if __name__ == "__main__":
    unittest.main()
