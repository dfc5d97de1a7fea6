"""`check` states the limits of a configuration file. tests/bench/shared_port.py measures what such files cost."""

import subprocess
import unittest

from tests.proxy.peers import TIMEOUT
from tests.support import large_files, mirrorpid
from tests.support.process import temporary_directory

MORE = "there may be more to report"


class Limits(unittest.TestCase):
    def check(self, text, exit_code=2):
        """The lines of its errors."""
        path = temporary_directory("large-") / "m.yaml"
        path.write_text(text)
        command = [mirrorpid.program(), "check", "--config", path]
        result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
        self.assertEqual(result.returncode, exit_code, result.stderr[:1000])
        return result.stderr.splitlines()

    def assert_refused(self, text, message):
        lines = self.check(text)
        self.assertEqual(len(lines), 1, lines[:3])
        self.assertRegex(lines[0], rf"m\.yaml:\d+:\d+: .*{message}")

    def test_500_sources_on_one_port_without_node_names_get_100_problems(self):
        lines = self.check(large_files.colliding_sources(500))
        self.assertEqual(len(lines), 101)
        self.assertIn("would bind the same port", lines[0])
        self.assertIn(MORE, lines[-1])

    def test_the_problems_of_an_alias_are_reported_once(self):
        lines = self.check(large_files.aliased_source(400))
        self.assertEqual(len(lines), len(set(lines)))
        self.assertIn("is already that of the source", lines[0])
        self.assertIn(MORE, lines[-1])

    def test_problems_that_need_more_than_the_text_have_the_same_limit(self):
        lines = self.check(
            "state: off\n" + large_files.separate_sources(500).replace("region:", "region: 1, connections_max:")
        )
        self.assertEqual(len(lines), 101)
        self.assertIn(MORE, lines[-1])

    def test_aliases_count_as_what_they_stand_for(self):
        for value in (f"[{'a, ' * 1000}]", "a" * 20_000, "'" + "a," * 1000 + "'"):
            text = f"{large_files.HEAD}mirrors: [{{exclude: &a {value}}}{', {exclude: *a}' * 400}]\n"
            self.assert_refused(text, "aliases expanded, the file has more than 300000 values or 4 MiB of text")

    def test_lists_have_limits(self):
        sources = f"{large_files.HEAD}sources: [{'{}, ' * 10_001}]\n"
        self.assert_refused(sources, "10001 sources, and a file can have 10000")
        one = large_files.separate_sources(1)
        for jobs in ("merges", "mirrors"):
            self.assert_refused(f"{one}{jobs}: [{'{}, ' * 501}]\n", f"501 {jobs}, and a file can have 500")
        self.assert_refused(one.replace("127.0.0.1:1]", "127.0.0.1:1, " * 501 + "]"), "more than 500 bootstrap servers")
        self.assert_refused(large_files.separate_sources(17, nodes=60_000), "more than 1000000 ports")

    def test_server_names_and_the_ids_that_merges_keep_have_limits(self):
        names = ", ".join(f"{number}{'-1' * 100}.example" for number in range(2000))
        named = large_files.named_sources(1, {"cert_file": __file__, "key_file": __file__})
        self.assertIn("more than 200000 server names", self.check(named.replace("s1.hub.example", names))[0])
        merges = large_files.merges(70)
        long_id = large_files.separate_sources(1).replace("c1", "c" * 500_000)
        self.assert_refused(f"{long_id}{merges}", "too many of both")

    def test_5000_sources_are_within_the_limits(self):
        self.assertEqual(self.check(large_files.separate_sources(5000), exit_code=0), [])


if __name__ == "__main__":
    unittest.main()
