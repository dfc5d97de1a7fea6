"""A form of co_await that g++ 16.2 compiles wrongly, without a warning. The sanitized build, with clang, is right."""

import re
import unittest

from tests.support.mirrorpid import REPOSITORY

# A range-based for whose range has a co_await, within up to two further pairs of parentheses.
_WORDS = r"(?:[^();]|\([^()]*(?:\([^()]*\)[^()]*)*\))*?"
AWAITED_RANGE = re.compile(rf"\bfor \({_WORDS}\s:\s{_WORDS}(?:\([^();]*)*?\bco_await\b")


class AwaitedRanges(unittest.TestCase):
    def test_the_pattern_tells_the_range_from_the_body(self):
        for loop in ("for (auto x : co_await f()) g(x);", "for (auto& [k, v] :\n  keys(co_await f(a))) {"):
            self.assertRegex(loop, AWAITED_RANGE)
        for loop in ("for (auto x : f(a)) co_await g(x);", "for (;; co_await f()) {", "for (int x : v) g(co_await x);"):
            self.assertNotRegex(loop, AWAITED_RANGE)

    def test_no_loop_awaits_its_range(self):
        """The program would crash when it destroys the awaited coroutine. Give the range a name first."""
        files = [path for folder in ("proxy", "tests") for path in (REPOSITORY / folder).rglob("*.[ch]pp")]
        self.assertEqual([str(path) for path in files if AWAITED_RANGE.search(path.read_text())], [])
