""".ci/run fails at a skip that its list does not have."""

import shutil
import subprocess
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory


def python_skip(test, reason):
    return f'<testcase name="{test}"><skipped message="{reason}"/></testcase>'


def ctest_skip(test, reason):
    return (
        f'<testcase name="{test}" status="notrun"><skipped message="SKIP_REGULAR_EXPRESSION_MATCHED"/>'
        f"<system-out>warning:\n  skipped: {reason}\n</system-out></testcase>"
    )


LISTED = python_skip("tests.proxy.test_names.Case.test", "this machine has no IPv6")


def run_ci(*cases, part="rest", check_log="", allowed=None):
    """Runs a copy of .ci/run whose ./test.sh passes, with these results in one part."""
    top = temporary_directory("allowed-skips-")
    shutil.copytree(REPOSITORY / ".ci", top / ".ci")
    (top / "scripts").symlink_to(REPOSITORY / "scripts")
    (top / "test.sh").write_text("#!/bin/sh\n")
    (top / "test.sh").chmod(0o755)
    if allowed is not None:
        (top / ".ci/allowed-skips.txt").write_text(allowed)
    logs = top / "build/test-logs"
    for name in ("default", "rest"):
        (logs / name).mkdir(parents=True)
        (logs / name / "steps").write_text("unit tests 0\nscript check 0\n" if name == part else "format check 0\n")
    (logs / part / "unit.xml").write_text(f"<testsuite>{''.join(cases)}</testsuite>")
    (logs / part / "script.log").write_text(check_log)
    return subprocess.run([top / ".ci/run"], capture_output=True, text=True, timeout=120)


class AllowedSkips(unittest.TestCase):
    def assert_ends(self, run, status, last_line):
        self.assertEqual((run.returncode, run.stdout.splitlines()[-1]), (status, last_line), run.stdout + run.stderr)

    def test_listed_skips_pass(self):
        wrapped = ctest_skip("codec:checksums", "this machine has no CRC-32C instruction, so the\n  hardware path")
        self.assert_ends(run_ci(LISTED, wrapped), 0, "2 passed, 0 failed, 2 skipped")

    def test_an_unlisted_skip_fails_in_any_place(self):
        for part, place in (("default", 0), ("rest", 1), ("rest", 2)):
            with self.subTest(part=part, place=place):
                cases = [LISTED, LISTED]
                cases.insert(place, python_skip("tests.end_to_end.test_jobs.Case.test", "no Kafka"))
                run = run_ci(*cases, part=part)
                self.assert_ends(run, 1, "2 passed, 1 failed, 2 skipped")
                self.assertIn("Case.test: skipped, but not listed in .ci/allowed-skips.txt: no Kafka", run.stdout)

    def test_both_the_test_and_its_reason_must_be_listed(self):
        run = run_ci(LISTED.replace("test_names", "test_tls"), LISTED.replace("IPv6", "IPv4"))
        self.assert_ends(run, 1, "2 passed, 2 failed, 0 skipped")

    def test_a_skipped_or_disabled_unit_test_fails(self):
        run = run_ci(ctest_skip("config: a", "no JDK is installed"), '<testcase name="codec: b" status="disabled"/>')
        self.assert_ends(run, 1, "2 passed, 2 failed, 0 skipped")

    def test_a_script_that_skips_its_check_fails_unless_it_is_listed(self):
        log = "skipped: no compiler\n"
        self.assert_ends(run_ci(check_log=log), 1, "1 passed, 1 failed, 0 skipped")
        self.assert_ends(run_ci(check_log=log, allowed="script | no compiler\n"), 0, "1 passed, 0 failed, 1 skipped")

    def test_a_line_without_a_reason_is_refused(self):
        for line in ("tests.*", "tests.* | *"):
            with self.subTest(line=line):
                run = run_ci(allowed=f"# a comment\n{line}\n")
                self.assertEqual(run.returncode, 1)
                self.assertIn("allowed-skips.txt:2: expected TESTS | REASON", run.stderr)


if __name__ == "__main__":
    unittest.main()
