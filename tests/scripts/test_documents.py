"""The documents against the repository: no dead link, and no file that has moved."""

import pathlib
import re
import unittest

from tests.end_to_end import pages

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
DOCUMENTS = sorted(path for path in REPOSITORY.rglob("*.md")
                   if not {"build", "node_modules"} & set(path.relative_to(REPOSITORY).parts))
FENCE = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
LINK = re.compile(r"\]\(([^)\s]+)\)")
CODE = re.compile(r"`([^`]+)`")
# A word of inline code that names a file: it has a folder in front or one of our endings.
NAMED_PATH = re.compile(r"(?:\./)?((?:[\w.*-]+/)+[\w.*-]*|[\w*-]+\.(?:cpp|hpp|java|json|md|mjs|mod|py|sh|tsv|txt|yaml))")
NOT_OURS = ("build/", "clients/src/", "kafka-", "logins.yaml", "logins/b/", "mirrorpid.yaml", "proxy.yaml")
OPENING_WORDS_MAX = 80  # before a task page's first command
FIRST_SCREEN_LINES = 50


def prose(path):
    return FENCE.sub("", path.read_text())


def anchors(path):
    """As GitHub makes them of headings."""
    headings = re.findall(r"^#+ +(.+)$", prose(path), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-") for heading in headings}


def named_paths(path):
    words = " ".join(CODE.findall(prose(path))).split()
    found = (NAMED_PATH.fullmatch(word) for word in words)
    return {match[1] for match in found if match and not match[1].startswith(NOT_OURS)}


def exists(document, name):
    """From the document's folder or one above it."""
    folders = [folder for folder in document.parents if folder.is_relative_to(REPOSITORY)]
    return any(next(folder.glob(name), None) for folder in folders)


class Documents(unittest.TestCase):
    def test_every_link_within_the_repository_leads_somewhere(self):
        for document in DOCUMENTS:
            for link in LINK.findall(prose(document)):
                if "://" in link:
                    continue
                name, _, anchor = link.partition("#")
                target = (document.parent / name).resolve() if name else document
                with self.subTest(document=str(document.relative_to(REPOSITORY)), link=link):
                    self.assertTrue(target.exists())
                    if anchor:
                        self.assertIn(anchor, anchors(target))

    def test_the_readme_links_to_every_page_of_the_manual(self):
        names = {str(page.relative_to(REPOSITORY)) for folder in ("docs", "docs/limits")
                 for page in (REPOSITORY / folder).glob("*.md")}
        self.assertEqual(names - set(LINK.findall(prose(REPOSITORY / "README.md"))), set())

    def test_the_index_of_the_internals_links_to_each_of_their_pages(self):
        index = REPOSITORY / "docs/internals/README.md"
        self.assertIn("docs/internals/README.md", LINK.findall(prose(REPOSITORY / "README.md")))
        names = {page.name for page in index.parent.glob("*.md")} - {index.name}
        self.assertEqual(names - set(LINK.findall(prose(index))), set())

    def test_every_task_page_opens_with_a_command_and_its_output(self):
        """tests/end_to_end/test_examples.py runs them."""
        self.assertIn("docs/merge.md", pages.task_pages())
        for page in pages.task_pages():
            with self.subTest(page=page):
                opening, _, rest = (REPOSITORY / page).read_text().partition("```")
                self.assertLessEqual(len(opening.split()), OPENING_WORDS_MAX)
                self.assertTrue(rest.startswith("console\n"))
                samples = "".join(sample for _, sample in pages.opening_commands(page))
                self.assertRegex(samples, r"\w")

    def test_the_readmes_figures_are_those_of_the_benchmarks(self):
        """The README gives two digits of each. The table of backlogs counts in thousands."""
        table = pages.Page("README.md", {}).sections["Performance"]
        cells = re.findall(r"(?<=\| )([\d,.]+)(?:( million)| thousand)?(?= \|)", table)
        figures = {round(float(number.replace(",", "")) * (1e6 if unit else 1), 2) for number, unit in cells}
        measured = re.findall(r"\d+(?:,\d{3})*(?:\.\d+)?", (REPOSITORY / "docs/benchmarks.md").read_text())
        self.assertTrue(figures)
        self.assertEqual(figures - {float(f"{float(one.replace(',', '')):.2g}") for one in measured}, set())

    def test_each_jobs_conditions_are_the_first_headings_of_its_limits(self):
        for job in ("proxy", "merge", "mirror", "switch"):
            with self.subTest(job=job):
                opening = "\n".join((REPOSITORY / f"docs/{job}.md").read_text().splitlines()[:FIRST_SCREEN_LINES])
                conditions = re.findall(rf"^- \[([^\]]+)\]\(limits/{job}\.md#", opening, re.MULTILINE)
                headings = re.findall(r"^## (.+)", prose(REPOSITORY / f"docs/limits/{job}.md"), re.MULTILINE)
                self.assertIn(len(conditions), range(1, 7))
                self.assertEqual([" ".join(one.split()) for one in conditions], headings[:len(conditions)])

    def test_every_file_that_is_named_is_there(self):
        self.assertIn("demo.sh", named_paths(REPOSITORY / "docs/install.md"))
        for document in DOCUMENTS:
            for name in sorted(named_paths(document)):
                with self.subTest(document=str(document.relative_to(REPOSITORY)), name=name):
                    self.assertTrue(exists(document, name))


if __name__ == "__main__":
    unittest.main()
