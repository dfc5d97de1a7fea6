"""`mirrorpid explain`, and the codes in reports that lead to it."""

import re
import unittest

from tests.end_to_end import pages
from tests.proxy.test_commands import run
from tests.proxy.test_released import unreachable_address
from tests.scripts.test_findings import PAGE, codes_in, sections_of, sources


def words_of(markdown: str) -> list[str]:
    """As a browser shows them, with a label in place of each bullet."""
    labelled = markdown.replace("\n- ", "\nCause: ").replace("\n  - ", "\nRemedy: ")
    return re.sub(r"\]\([^)]*\)|\[(?!\])|\*\*", "", labelled).split()


class Explain(unittest.TestCase):
    def test_every_code_of_the_source_gets_all_words_and_links_of_its_section_in_80_columns(self) -> None:
        sections = {heading.strip("#` "): (group, text) for group, heading, text in sections_of(PAGE.read_text())}
        for code in sorted(codes_in(*sources("proxy"))):
            with self.subTest(code):
                exit_code, out, err = run("explain", code)
                self.assertEqual((exit_code, err), (0, ""))
                group, markdown = sections[code]
                text, _, notes = out.partition(f"The manual has this text in docs/findings.md#{code}\n")
                self.assertLessEqual(max(map(len, text.splitlines())), 80)  # a link must stay in one line
                self.assertEqual(re.sub(r"\[\d+\]", "", text).split(), words_of(f"{code} ({group}){markdown}"))
                targets = dict(re.findall(r"(\[\d+\]) docs/(\S+)", notes))
                links = re.findall(r"\]\(([^)]*)\)", markdown.replace("](#", "](findings.md#"))
                self.assertEqual([targets[number] for number in re.findall(r"\[\d+\]", text)], links)

    def test_the_manuals_sample_is_what_it_prints(self) -> None:
        section = pages.Page("docs/commands.md", {}).sections["Explaining a finding"]
        ((command, sample),) = pages.commands(section)
        self.assertEqual(run(*command.split()[1:]), (0, sample, ""))

    def test_without_a_code_it_lists_them_all(self) -> None:
        exit_code, out, _ = run("explain")
        listed = " ".join(re.findall(r"(?m)^  .*", out)).split()
        self.assertEqual((exit_code, sorted(listed)), (0, sorted(codes_in(*sources("proxy")))))

    def test_a_code_may_keep_its_brackets(self) -> None:
        self.assertEqual(run("explain", "[lagging]"), run("explain", "lagging"))

    def test_an_unknown_code_is_a_mistake_and_stays_text(self) -> None:
        for typed, message in (
            ("not-runing", "unknown code 'not-runing': did you mean 'not_running'?\n"),
            ("truncated", "did you mean 'source_truncated' or 'destination_truncated'?\n"),
            ("", "unknown code ''\n"),
            ("[]", "unknown code ''\n"),
            ("[", "unknown code '['\n"),
            ("{} %s .*", "unknown code '{} %s .*'\n"),
            ("x" * 10_000, "unknown code 'xxx"),
            ("\x1b[2J", "unknown code '"),
        ):
            with self.subTest(typed[:20]):
                exit_code, out, err = run("explain", typed)
                self.assertEqual((exit_code, out), (2, ""))
                self.assertIn(message, err)
                self.assertIn("`mirrorpid explain` lists the codes", err)
                self.assertNotIn("\x1b", err)

    def test_it_takes_one_code(self) -> None:
        exit_code, out, err = run("explain", "lagging", "blocked")
        self.assertEqual((exit_code, out), (2, ""))
        self.assertIn("unexpected argument 'blocked'", err)


class Reports(unittest.TestCase):
    def test_a_text_report_ends_with_the_command_for_its_first_error_and_json_does_not(self) -> None:
        source, destination = (self.enterContext(unreachable_address()) for _ in range(2))
        words = ("mirror", "--dry-run", "--from", source, "--to", destination, "orders")
        err = run(*words)[2]
        self.assertIn("mirrorpid: error: [unchecked] ", err)
        self.assertEqual(err.splitlines()[-1], "For causes and remedies: mirrorpid explain unchecked")
        self.assertNotIn("mirrorpid explain", "".join(run(*words, "--format", "json")[1:]))


if __name__ == "__main__":
    unittest.main()
