"""The journeys of the internals against the code: every step names a function, and its file has that function."""

import pathlib
import re
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
JOURNEYS = {
    "docs/internals/architecture.md": "The journey of a Produce request",
    "docs/internals/merge.md": "The journey of a record",
    "docs/internals/switch.md": "The journey of a request",
}
STEP = re.compile(r"^(\d+)\. (.*(?:\n +.*)*)", re.MULTILINE)
# A journey names a function as: `Class::function` (`path/of/file.cpp`)
PLACE = re.compile(r"`([\w:]+)`\s+\(`([\w/]+\.[ch]pp)`\)")
SOURCE_FILE = re.compile(r"`([^`\s]+\.[ch]pp)`")


def journey(page):
    """The section's text, or nothing if the page lacks its heading."""
    return (REPOSITORY / page).read_text().partition(f"\n## {JOURNEYS[page]}\n")[2].partition("\n## ")[0]


def has_function(source, name):
    """A definition or declaration begins with its return type, at the margin or as a member of its class."""
    head = r"[\w\[][^(=/\n]*[ *&]"
    if re.search(rf"^{head}{name}\(", source, re.MULTILINE):
        return True
    owner, _, member = name.rpartition("::")
    body = owner and re.search(rf"^(?:class|struct) {owner}\b[^;{{]*\{{.*?^\}};", source, re.MULTILINE | re.DOTALL)
    return bool(body and re.search(rf"^  {head}{member}\(", body[0], re.MULTILINE))


class Journeys(unittest.TestCase):
    def test_each_journey_has_a_diagram_and_numbered_steps(self):
        for page in JOURNEYS:
            with self.subTest(page=page):
                self.assertIn("```mermaid", journey(page))
                numbers = [int(number) for number, _ in STEP.findall(journey(page))]
                self.assertTrue(numbers)
                self.assertEqual(numbers, list(range(1, len(numbers) + 1)))

    def test_each_step_names_a_function_and_its_file(self):
        for page in JOURNEYS:
            for number, text in STEP.findall(journey(page)):
                with self.subTest(page=page, step=number):
                    self.assertRegex(text, PLACE)

    def test_no_file_is_named_in_a_form_that_would_go_unchecked(self):
        for page in JOURNEYS:
            with self.subTest(page=page):
                self.assertEqual(SOURCE_FILE.findall(journey(page)), [file for _, file in PLACE.findall(journey(page))])

    def test_each_function_is_in_its_file(self):
        for page in JOURNEYS:
            for name, file in PLACE.findall(journey(page)):
                with self.subTest(page=page, function=name, file=file):
                    self.assertTrue(has_function((REPOSITORY / file).read_text(), name))

    def test_only_a_definition_or_declaration_counts(self):
        self.assertTrue(has_function("Async<std::optional<Write>> Plan::next() {", "Plan::next"))
        self.assertTrue(has_function("[[gnu::flatten]] void patch(Header& batch);", "patch"))
        for source in ("  return patch(batch);", "// see patch()", "void dispatch() {", "void Plan::patch() {",
                       "void write() { patch(); }", "const auto size = patch();"):
            with self.subTest(source=source):
                self.assertFalse(has_function(source, "patch"))

    def test_a_member_counts_only_for_its_class(self):
        source = "class Plan final {\n  int next() {\n    return size();\n  }\n};\nclass Run {\n  int size();\n};\n"
        self.assertTrue(has_function(source, "Plan::next"))
        self.assertFalse(has_function(source, "Plan::size"))
        self.assertFalse(has_function(source, "Run::next"))


if __name__ == "__main__":
    unittest.main()
