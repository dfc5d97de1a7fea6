"""A long test that looks for outdated words would fail only at night, or pass without checking anything."""

import unittest

from tests.end_to_end import log_events
from tests.support.mirrorpid import REPOSITORY


def as_in_source(words):
    field, is_field, value = words.partition("=")
    return f'{{"{field}", {f'"{value}"' if value else ""}' if is_field else words


class LogEvents(unittest.TestCase):
    def test_the_program_has_the_words_of_each_event(self):
        source = "".join(path.read_text() for path in (REPOSITORY / "proxy").rglob("*.cpp"))
        events = {name: words for name, words in vars(log_events).items() if name.isupper()}
        self.assertTrue(events)
        self.assertEqual([name for name, words in events.items() if as_in_source(words) not in source], [])
