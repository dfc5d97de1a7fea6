"""The release has the protections of cmake/hardening.cmake."""

import json
import shutil
import unittest

from tests.support import mirrorpid
from tests.support.hardening import missing_protections


class Hardening(unittest.TestCase):
    def test_the_program_has_every_protection(self):
        self.assertEqual(missing_protections(mirrorpid.program()), [])
        self.assertIn("assertions of the standard library", missing_protections(shutil.which("true")))

    def test_every_unit_of_the_program_is_compiled_with_them(self):
        """One unit, or librdkafka, suffices for a symbol to appear in the program."""
        entries = json.loads((mirrorpid.program().parent / "compile_commands.json").read_text())
        wanted = {"-fstack-protector-strong", "-fstack-clash-protection", "-D_FORTIFY_SOURCE=3",
                  "-D_GLIBCXX_ASSERTIONS"}
        self.assertGreater(len(entries), 10)
        for entry in entries:
            with self.subTest(entry["file"]):
                flags = set(entry["command"].split())
                self.assertEqual(wanted - flags, set())
                self.assertTrue(flags & {"-fcf-protection=full", "-mbranch-protection=standard"})
                self.assertEqual(flags & {"-DNDEBUG", "-U_GLIBCXX_ASSERTIONS", "-fno-stack-protector"}, set())
