"""The findings in the source against the manual, and against the table of remedies."""

import pathlib
import re
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
CODE = re.compile(r'(?:FindingType \w+|Row\{Kind::\w+, +)\{"(\w+)"')
FIRST_CELL = re.compile(r"`(?P<code>\w+)`\*?")
COMMAND_OF_MIRRORS = re.compile(r'"[^"\n]*`mirrorpid (?:mirror|promote|failover)[^"\n]*"')


def sources(*folders):
    return [path for folder in folders for path in sorted((REPOSITORY / folder).rglob("*.[ch]pp"))]


def codes_in(*paths):
    return {code for path in paths for code in CODE.findall(path.read_text())}


def rows_of(page):
    """Each row of the tables of codes, without their headers: the title of its section, and its cells."""
    parts = re.split(r"(?m)^### (.*)\n", page.partition("## Codes")[2])
    for title, section in zip(parts[1::2], parts[2::2], strict=True):
        for row in re.findall(r"(?m)^\|(?!---)(.*)\|$(?!\n\|---)", section):
            yield title, [cell.strip() for cell in re.split(r"(?<!\\)\|", row)]


def documented_codes():
    rows = rows_of((REPOSITORY / "docs/findings.md").read_text())
    return {cells[0].strip("`*") for _, cells in rows}


def faults_of(page, codes):
    """What keeps a page from giving each of the codes a row of its own, with a meaning and a remedy."""
    faults, seen = [], set()
    for title, (first, *texts) in rows_of(page):
        match = FIRST_CELL.fullmatch(first)
        if not match:
            faults.append(f"{first}: a row must have exactly one code")
            continue
        code = match["code"]
        if code not in codes:
            faults.append(f"{code}: the program has no such code")
        if (title, code) in seen:
            faults.append(f"{code}: it has two rows under {title}")
        if len(texts) != 2 or not all(re.search(r"\w", text) for text in texts):
            faults.append(f"{code}: its row needs a meaning and a remedy")
        seen.add((title, code))
    return faults + [f"{code}: it has no row of its own" for code in sorted(codes - {code for _, code in seen})]


class Findings(unittest.TestCase):
    def setUp(self):
        self.page = (REPOSITORY / "docs/findings.md").read_text()

    def test_each_code_of_the_program_has_its_own_row_with_a_meaning_and_a_remedy(self):
        codes = codes_in(*sources("proxy"))
        self.assertLessEqual({"lagging", "no_port", "share_group", "trial_failed", "past_commit"}, codes)
        self.assertEqual(faults_of(self.page, codes), [])

    def test_a_code_of_a_merge_is_explained_for_merges_even_if_a_mirror_has_it_too(self):
        codes = codes_in(*sources("proxy/merge"))
        self.assertIn("records_deleted", codes)
        rows = {cells[0] for title, cells in rows_of(self.page) if title == "Merge"}
        self.assertEqual({f"`{code}`" for code in codes} - rows, set())

    def test_the_codes_with_a_star_are_those_that_a_switch_can_accept(self):
        folder = REPOSITORY / "proxy/switching"
        codes = dict(re.findall(r'FindingType (\w+)\{"(\w+)"', (folder / "journal/finding_types.hpp").read_text()))
        names = re.findall(r"&found::(\w+)", (folder / "preflight/options.cpp").read_text())
        self.assertIn("uncommitted", names)
        starred = {cells[0] for _, cells in rows_of(self.page) if cells[0].endswith("*")}
        self.assertEqual(starred, {f"`{codes[name]}`*" for name in names})

    def test_each_kind_of_fault_in_a_page_is_found(self):
        head = "## Codes\n\n### Merge\n\n| code | meaning | remedy |\n|---|---|---|\n| `a`* | It waits. | Start it. |\n"
        sound, no_row = "| `b` | It stops. | Restart it. |\n", "b: it has no row of its own"
        incomplete = ["b: its row needs a meaning and a remedy"]
        for rows, faults in (
            (sound, []),
            ("", [no_row]),
            ("| `a`, `b` | It stops. | Restart it. |\n", ["`a`, `b`: a row must have exactly one code", no_row]),
            (sound + "| `c` | It fails. | Repeat it. |\n", ["c: the program has no such code"]),
            (sound + sound, ["b: it has two rows under Merge"]),
            ("| `b` | | Restart it. |\n", incomplete),
            ("| `b` | It stops. | - |\n", incomplete),
            ("| `b` | It stops. |\n", incomplete),
        ):
            with self.subTest(rows=rows):
                self.assertEqual(faults_of(head + rows, {"a", "b"}), faults)

    def test_rules_that_a_switch_shares_name_the_commands_of_a_mirror_only_through_the_remedies(self):
        folders = ("proxy/mirror/assessment", "proxy/mirror/preflight", "proxy/mirror/cutover", "proxy/switching")
        found = [text for path in sources(*folders) for text in COMMAND_OF_MIRRORS.findall(path.read_text())]
        self.assertEqual(found, ['"Run `mirrorpid promote --prepare` first."'])  # only `promote --commit` says it


if __name__ == "__main__":
    unittest.main()
