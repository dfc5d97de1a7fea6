"""The findings in the source against the manual, and against the table of remedies."""

import pathlib
import re
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
PAGE = REPOSITORY / "docs/findings.md"
CODE = re.compile(r'(?:FindingType \w+\{\s*(?:\.code = )?|constexpr Kind \w+\{ *\{)"(\w+)"')
COMMAND_OF_MIRRORS = re.compile(r'"[^"\n]*`mirrorpid (?:mirror|promote|failover)[^"\n]*"')
HEADING = re.compile(r"### `(?P<code>\w+)`")
# One meaning of a code: the commands that have it, its effect, and a list of causes, each with its remedy nested in it.
VARIANT = re.compile(
    r"\n(?:\*\*(?P<label>[^*\n]+):\*\* )?(?!- )[^\w\n]*\w.*\n(?:(?!- ).+\n)*\n"
    r"(?:- [^\w\n]*\w.*\n(?:  (?!- ).+\n)*  - [^\w\n]*\w.*\n(?:    (?!- ).+\n)*)+"
)
# The groups that share codes with others, and their names in a variant's label, such as "Merge, mirror or preflight".
LABELS = {
    "Merge": "merge",
    "Status": "mirror",
    "Preflight and trial": "preflight",
    "Cutover": "cutover",
    "Switch": "switch",
    "After the move": "`switch --failover`",
    "Moving groups": "`groups move`",
    "Importing offsets": "`import offsets`",
}
SHARED = "Several commands"


def sources(*folders: str) -> list[pathlib.Path]:
    return [path for folder in folders for path in sorted((REPOSITORY / folder).rglob("*.[ch]pp"))]


def codes_in(*paths: pathlib.Path) -> set[str]:
    return {code for path in paths for code in CODE.findall(path.read_text())}


def sections_of(page: str) -> list[tuple[str, str, str]]:
    """Each heading below a group's: the group's title, the heading's line, and the text below it."""
    sections, group = [], ""
    parts = re.split(r"\n(#.*)\n", page)
    for heading, text in zip(parts[1::2], parts[2::2], strict=True):
        if heading.startswith("## "):
            group = heading.removeprefix("## ")
        else:
            sections.append((group, heading, text))
    return sections


def documented_codes() -> set[str]:
    return {heading.strip("#` ") for _, heading, _ in sections_of(PAGE.read_text())}


def labels_of(text: str) -> list[str]:
    """The names in the labels of a section's variants. A variant without a label has the empty name."""
    labels = (variant["label"] or "" for variant in VARIANT.finditer(text))
    return [name for label in labels for name in re.split(", | or ", label.lower())]


def codes_of_group(page: str, title: str) -> set[str]:
    """Those under its heading, and the shared codes that have a variant for it."""
    return {
        heading.strip("#` ")
        for group, heading, text in sections_of(page)
        if group == title or LABELS[title] in labels_of(text)
    }


def faults_of(page: str, codes: set[str]) -> list[str]:
    """What keeps a page from giving each of the codes one section, with an effect, causes and remedies."""
    faults, seen = [], set()
    for group, heading, text in sections_of(page):
        match = HEADING.fullmatch(heading)
        if not match:
            faults.append(f"{heading}: a heading must have exactly one code")
            continue
        code = match["code"]
        if code not in codes:
            faults.append(f"{code}: the program has no such code")
        if code in seen:
            faults.append(f"{code}: it has two headings")
        seen.add(code)
        labels = labels_of(text)
        if not labels or VARIANT.sub("", text):
            faults.append(f"{code}: it needs an effect, and then each cause above its remedy")
        elif group == SHARED and not 1 < len(labels) == len(set(labels) & set(LABELS.values())):
            faults.append(f"{code}: its labels must name several groups, each once")
        elif group != SHARED and labels != [""]:
            faults.append(f"{code}: its variants belong under {SHARED}")
    return faults + [f"{code}: it has no heading of its own" for code in sorted(codes - seen)]


class Findings(unittest.TestCase):
    def setUp(self) -> None:
        self.page = PAGE.read_text()

    def accepted_by(self, command: str) -> set[str]:
        """The codes whose own sections say that the command accepts them."""
        sections = ((heading.strip("#` "), text) for _, heading, text in sections_of(self.page))
        found = {(code, named) for code, text in sections for named in re.findall(rf"`{command} --accept (\w+)", text)}
        self.assertEqual([pair for pair in found if pair[0] != pair[1]], [])
        return {code for code, _ in found}

    def test_each_code_of_the_program_has_its_own_heading_with_an_effect_causes_and_remedies(self) -> None:
        codes = codes_in(*sources("proxy"))
        examples = {"lagging", "no_port", "share_group", "trial_failed", "past_commit", "has_offsets", "bad_offset"}
        self.assertLessEqual(examples, codes)
        self.assertEqual(faults_of(self.page, codes), [])

    def test_a_code_of_a_merge_or_its_commands_is_explained_for_them_even_if_a_mirror_has_it_too(self) -> None:
        moving, importing = sources("proxy/jobs/merge/groups"), sources("proxy/jobs/merge/import")
        merging = [path for path in sources("proxy/jobs/merge") if path not in moving + importing]
        self.assertIn("records_deleted", codes_in(*merging) & codes_in(*importing))
        for title, paths in (("Merge", merging), ("Moving groups", moving), ("Importing offsets", importing)):
            with self.subTest(title):
                self.assertEqual(codes_in(*paths) - codes_of_group(self.page, title), set())

    def test_a_group_links_to_each_code_that_it_shares(self) -> None:
        shared = {heading.strip("#` ") for group, heading, _ in sections_of(self.page) if group == SHARED}
        for title in LABELS:
            with self.subTest(title):
                introduction = self.page.split(f"\n## {title}\n")[1].partition("\n#")[0]
                linked = set(re.findall(r"\[`(\w+)`\]\(#\1\)", introduction))
                self.assertEqual(linked, codes_of_group(self.page, title) & shared)

    def test_the_page_says_which_codes_a_switch_can_accept(self) -> None:
        folder = REPOSITORY / "proxy/jobs/switching"
        types = (folder / "journal/finding_types.hpp").read_text()
        codes = dict(re.findall(r'FindingType (\w+)\{\s*(?:\.code = )?"(\w+)"', types))
        names = re.findall(r"&found::(\w+)", (folder / "preflight/options.cpp").read_text())
        self.assertIn("uncommitted", names)
        self.assertEqual(self.accepted_by("switch"), {codes[name] for name in names})

    def test_the_page_says_which_codes_a_move_and_an_import_can_accept(self) -> None:
        for command, folder in (("groups move", "groups"), ("import offsets", "import")):
            with self.subTest(command):
                table = (REPOSITORY / "proxy/jobs/merge" / folder / "plan.hpp").read_text()
                acceptable = set(re.findall(r'\.code = "(\w+)",\s+\.if_accepted', table))
                self.assertEqual(set(re.findall(r"\w+", table.split(" acceptable{")[1].split("}")[0])), acceptable)
                self.assertTrue(acceptable)
                self.assertEqual(self.accepted_by(command), acceptable)

    def test_each_kind_of_fault_in_a_page_is_found(self) -> None:
        cause, remedy = "- It is\n  down.\n", "  - Start\n    it.\n"
        text = f"\nIt stops.\n\n{cause}{remedy}"
        labels = ("Merge", "Cutover", "Merge or cutover")
        merges, cutovers, both = (text.replace("It stops", f"**{label}:** It stops") for label in labels)
        head, heading = f"# Findings\n\n## Merge\n\n### `a`\n{text}", "\n### `b`\n"
        shared = f"\n## {SHARED}\n{heading}"
        no_heading = "b: it has no heading of its own"
        incomplete = ["b: it needs an effect, and then each cause above its remedy"]
        for rest, faults in (
            (heading + text + cause + remedy, []),
            (shared + merges + cutovers, []),
            (shared + both, []),
            ("", [no_heading]),
            (f"\n### `a`, `b`\n{text}", ["### `a`, `b`: a heading must have exactly one code", no_heading]),
            (f"{heading}{text}\n### `c`\n{text}", ["c: the program has no such code"]),
            ((heading + text) * 2, ["b: it has two headings"]),
            (heading, incomplete),
            (f"{heading}\n{cause}{remedy}", incomplete),
            (heading + text.replace(cause, ""), incomplete),
            (heading + text.replace(remedy, ""), incomplete),
            (heading + text.replace(cause, cause * 2) + remedy, incomplete),
            (heading + text.replace(remedy, "  - -\n"), incomplete),
            (shared + merges, ["b: its labels must name several groups, each once"]),
            (shared + merges + both, ["b: its labels must name several groups, each once"]),
            (shared + merges * 2, ["b: its labels must name several groups, each once"]),
            (heading + merges + cutovers, [f"b: its variants belong under {SHARED}"]),
        ):
            with self.subTest(rest=rest):
                self.assertEqual(faults_of(head + rest, {"a", "b"}), faults)

    def test_the_image_is_built_with_the_page_that_the_program_embeds(self) -> None:
        self.assertIn(f"!{PAGE.relative_to(REPOSITORY)}", (REPOSITORY / ".dockerignore").read_text().splitlines())

    def test_no_remedy_for_a_switch_names_a_command_or_flag_that_its_file_lacks(self) -> None:
        source = re.sub(r'"\s+"', "", (REPOSITORY / "proxy/jobs/mirror/model/remedies.hpp").read_text())
        quoted = r'"(?:[^"\\]|\\.)*"'
        shared = dict(re.findall(rf"constexpr auto (\w+) =\s+({quoted})", source))
        texts = [shared.get(one, one) for one in re.findall(rf"Remedy \w+\{{\s*{quoted},\s+({quoted}|\w+)", source)]
        self.assertEqual(len(texts), source.count("constexpr Remedy "))
        for text in texts:
            self.assertNotRegex(text, "mirrorpid (mirror|failover)|`(promote|failover)|prefix")
            self.assertNotRegex(text, "--(groups|acls|quotas|exclude)")
            if "mirrorpid promote" in text:  # which works without the file
                self.assertIn("--from and --to", text)

    def test_rules_that_a_switch_shares_name_the_commands_of_a_mirror_only_through_the_remedies(self) -> None:
        folders = ("proxy/jobs/mirror/assessment", "proxy/jobs/mirror/preflight", "proxy/jobs/mirror/cutover",
                   "proxy/jobs/switching")
        found = [text for path in sources(*folders) for text in COMMAND_OF_MIRRORS.findall(path.read_text())]
        self.assertEqual(found, ['"Run `mirrorpid promote --prepare` first."'])  # only `promote --commit` says it


if __name__ == "__main__":
    unittest.main()
