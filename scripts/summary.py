#!/usr/bin/env python3
"""Sums what the steps of ./test.sh left behind: scripts/summary.py build/test-logs/default [FOLDER...]

A folder's file `steps` has a line a step, in order: NAME KIND STATUS. Kinds:
  tests  wrote NAME.xml (JUnit's format, as ctest and run_python_tests.py write it): each test counts
  check  one test, passed if the status is 0, or skipped if NAME.log then has a line "skipped: REASON"
  build  no test, unless it failed
A step that failed without a failed test in its results counts as one failed: nothing that went wrong adds up to zero.
With --allowed-skips FILE, a skipped test fails unless that file lists it with its reason.
"""

import argparse
import re
import sys
import xml.etree.ElementTree as ElementTree
from fnmatch import fnmatchcase
from pathlib import Path


class Step:
    def __init__(self, name):
        self.name = name
        self.passed = 0
        self.failed = []   # (test, reason)
        self.skipped = []  # (test, reason)


def skip_reason(case, skipped):
    """Tests of ours that skip themselves print a line "skipped: REASON"; ctest itself only knows how it noticed."""
    printed = re.search(r"^\s*skipped: (.*)", case.findtext("system-out") or "", re.MULTILINE)
    return printed[1].strip() if printed else skipped.get("message", "")


def read_results(step, path):
    for case in ElementTree.parse(path).getroot().iter("testcase"):
        name, skipped, failure = case.get("name"), case.find("skipped"), case.find("failure")
        if failure is None:
            failure = case.find("error")
        # ctest says "skipped" of a test whose program was not built, too.
        not_built = (skipped is not None and case.get("status") == "notrun"
                     and not skipped.get("message", "").startswith("SKIP_"))
        if failure is not None:
            step.failed.append((name, failure.get("message", "")))
        elif not_built:
            step.failed.append((name, skipped.get("message")))
        elif skipped is not None:
            step.skipped.append((name, skip_reason(case, skipped)))
        elif case.get("status") == "disabled":
            step.skipped.append((name, "disabled"))
        else:
            step.passed += 1


def read_check(step, log):
    output = log.read_text(errors="replace") if log.exists() else ""
    if printed := re.search(r"^skipped: (.*)", output, re.MULTILINE):
        step.skipped.append((step.name, printed[1].strip()))
    else:
        step.passed = 1


def read_step(logs, name, kind, status):
    step = Step(name)
    ended = "took too long and was stopped" if status in (124, 137) else f"ended with status {status}"
    if kind == "tests":
        try:
            read_results(step, logs / f"{name}.xml")
        except (OSError, ElementTree.ParseError):
            step.failed.append((name, ended + " and left no results"))
    elif kind == "check" and status == 0:
        read_check(step, logs / f"{name}.log")
    if status != 0 and not step.failed:
        step.failed.append((name, ended))
    return step


def read_allowed_skips(path):
    """[(pattern of tests, pattern of their reason), ...]"""
    allowed = []
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        tests, _, reason = (part.strip() for part in line.partition("|"))
        if not tests or not reason.strip("*"):
            sys.exit(f"{path}:{number}: expected TESTS | REASON")
        allowed.append((tests, reason))
    return allowed


def is_allowed(test, reason, allowed):
    return any(fnmatchcase(test, tests) and fnmatchcase(reason, reasons) for tests, reasons in allowed)


def fail_unlisted_skips(steps, path):
    allowed = read_allowed_skips(path)
    for step in steps:
        skipped, step.skipped = step.skipped, []
        for test, reason in skipped:
            if is_allowed(test, reason, allowed):
                step.skipped.append((test, reason))
            else:
                step.failed.append((test, f"skipped, but not listed in {path}: {reason}"))


def brief(reason, width=200):
    """A reason can quote whole logs, which would push the other tests' names out of the end of the output."""
    text = " ".join(reason.split())
    return text if len(text) <= width else text[: width - 3] + "..."


def failure_lines(step, test, reason):
    """A line for each of the first failed subtests, whose reasons run_python_tests.py has joined."""
    parts = reason.split(" || ")
    lines = [f"failed in {step}: {test}" + (f": {brief(part, 600)}" if part else "") for part in parts[:3]]
    if len(parts) > len(lines):
        lines[-1] += f" (and {len(parts) - len(lines)} more subtests)"
    return lines


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--allowed-skips", type=Path, metavar="FILE")
    parser.add_argument("folders", type=Path, nargs="+", metavar="FOLDER")
    args = parser.parse_args()

    steps = []
    for logs in args.folders:
        for line in (logs / "steps").read_text().splitlines():
            name, kind, status = line.split()
            steps.append(read_step(logs, name, kind, int(status)))
    if args.allowed_skips:
        fail_unlisted_skips(steps, args.allowed_skips)

    skips = {}  # of a reason that a whole class shares, one line
    for step in steps:
        for test, reason in step.skipped:
            skips.setdefault((step.name, reason), []).append(test)
    for (step, reason), tests in skips.items():
        which = tests[0] if len(tests) == 1 else f"{len(tests)} tests"
        print(f"skipped in {step}: {which}: {brief(reason)}")
    for step in steps:
        for test, reason in step.failed:
            print(*failure_lines(step.name, test, reason), sep="\n")

    passed = sum(step.passed for step in steps)
    failed = sum(len(step.failed) for step in steps)
    print(f"{passed} passed, {failed} failed, {sum(len(step.skipped) for step in steps)} skipped")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
