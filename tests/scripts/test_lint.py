"""scripts/lint.py finds a planted fault with each checker, and skips exactly the exempt files."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from scripts import lint

BAD_HEADER = "#pragma once\ninline int BadName() { return 1; }\n"
BAD_SCRIPT = "#!/bin/sh\necho $1\n"
UNTYPED = "def same(value):\n    return value\n"


class ExemptList(unittest.TestCase):
    def test_every_entry_is_an_existing_source_file(self):
        stale = sorted(lint.exempt_files() - lint.source_files())
        self.assertEqual([], stale, "rename or delete these lines of scripts/lint-exempt.txt")


@unittest.skipUnless(lint.PYTHON_TOOLS.is_dir(), "run scripts/install_python_packages.sh first")
class Checkers(unittest.TestCase):
    def setUp(self):
        """A small repository without git, with the real script and configuration."""
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.root / ".cache")))
        self.write("scripts/lint-exempt.txt", "scripts/lint.py\nold.py\nold.sh\nproxy/old.hpp\nproxy/old.cpp\n")
        for name in ("scripts/lint.py", ".clang-tidy", ".ruff.toml", ".mypy.ini"):
            shutil.copy(lint.REPOSITORY / name, self.root / name)
        source = str(self.root / "proxy/new.cpp")
        arguments = ["clang++-22", "-std=c++23", f"-I{self.root}", "-c", source]
        commands = [{"directory": str(self.root), "file": source, "arguments": arguments}]
        self.write("build/dev/compile_commands.json", json.dumps(commands))
        (self.root / "build/venv").symlink_to(lint.PYTHON_TOOLS.parent)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def assert_lint(self, exit_code, expected, *arguments):
        command = [sys.executable, "scripts/lint.py", *arguments]
        result = subprocess.run(command, cwd=self.root, capture_output=True, text=True, timeout=120, check=False)
        self.assertIn(expected, result.stdout + result.stderr)
        self.assertEqual(exit_code, result.returncode, result.stdout)

    def test_each_checker_fails_on_a_planted_fault(self):
        for name, text, finding in (
            ("proxy/new.cpp", "int BadName();\n", "readability-identifier-naming"),
            ("proxy/new.cpp", "int read() { int* p = nullptr; return *p; }\n", "clang-analyzer-core.NullDereference"),
            ("proxy/alone.hpp", BAD_HEADER, "readability-identifier-naming"),
            ("tests/new_test.cpp", "int* pointer = 0;\n", "modernize-use-nullptr"),
            ("tests/new_test.cpp", "int BadName();\n", "readability-identifier-naming"),
            ("tests/test_new.py", "import os\n", "F401"),
            ("scripts/new.py", 'count: int = "one"\n', "[assignment]"),
            ("scripts/new.py", UNTYPED, "[no-untyped-def]"),
            ("new.sh", BAD_SCRIPT, "SC2086"),
            (".ci/new", BAD_SCRIPT, "SC2086"),
        ):
            self.write(name, text)
            with self.subTest(name=name, finding=finding):
                self.assert_lint(1, finding)
            (self.root / name).unlink()

    def test_files_that_are_compiled_together_are_all_checked_and_analysed(self):
        unity = self.root / "build/dev/Unity/unity_0_cxx.cxx"
        self.write(unity, "".join(f'#include "proxy/{name}.cpp"\n' for name in ("old", "one", "two")))
        command = f"clang++-22 -std=c++23 -I{self.root} -c {unity}"
        entry = {"directory": str(self.root), "file": str(unity), "command": command}
        self.write("build/dev/compile_commands.json", json.dumps([entry]))
        self.write("proxy/old.cpp", "int OldName();\n")
        self.write("proxy/one.cpp", "int one();\n")
        for text, exit_code, finding in (
            ("int two();\n", 0, "clang-tidy: passed (files: 2)"),
            ("int BadName();\n", 1, "two.cpp:1:5"),
            ("int read() { int* p = nullptr; return *p; }\n", 1, "clang-analyzer-core.NullDereference"),
        ):
            self.write("proxy/two.cpp", text)
            self.assert_lint(exit_code, finding)
            self.assert_lint(exit_code, finding, "--alone")

    def test_a_pass_is_remembered_until_a_header_a_flag_or_a_rule_changes(self):
        source, system = self.root / "proxy/new.cpp", self.root / "build/system"

        def compile_with(flag):
            entry = {"directory": str(self.root), "file": str(source)}
            entry["command"] = f"clang++-22 {flag} -I{self.root} -isystem {system} -c {source}"
            self.write("build/dev/compile_commands.json", json.dumps([entry]))

        compile_with("")
        self.write(source, '#include <outside>\n#include "proxy/old.hpp"\n#ifdef BAD\nint BadName();\n#endif\n')
        self.write("proxy/old.hpp", '#include "proxy/new.hpp"\n')
        self.write(system / "outside", "")
        for name, text, finding in (
            ("proxy/new.hpp", BAD_HEADER, "proxy/new.hpp:2"),
            (".clang-tidy", "Checks: '-*,modernize-use-trailing-return-type'\nWarningsAsErrors: '*'\n", "trailing"),
        ):
            self.write("proxy/new.hpp", "int one();\n")
            self.assert_lint(0, "clang-tidy: passed", "--only", "clang-tidy")
            self.write(name, text)
            for _ in range(2):
                self.assert_lint(1, finding, "--only", "clang-tidy")
        shutil.copy(lint.REPOSITORY / ".clang-tidy", self.root)
        compile_with("-DBAD")
        self.assert_lint(1, "new.cpp:4", "--only", "clang-tidy")

        compile_with("")
        self.write(system / "outside", "#error only a new run sees this\n")
        self.assert_lint(0, "clang-tidy: passed", "--only", "clang-tidy")
        self.assert_lint(1, "only a new run", "--only", "clang-tidy", "--alone")

    def test_a_pass_is_not_remembered_for_a_text_that_was_replaced_during_the_run(self):
        source, tool = self.root / "proxy/new.cpp", self.root / "build/bin/clang-tidy-22"
        entry = {"directory": str(self.root), "file": str(source), "command": f"clang++-22 -c {source}"}
        self.write("build/dev/compile_commands.json", json.dumps([entry]))
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{tool.parent}:{os.environ['PATH']}"))
        for edit, exit_code, result in (("echo >proxy/new.cpp", 0, "passed"), ("", 1, "BadName")):
            self.write(source, "int BadName();\n")
            self.write(tool, f'#!/bin/sh\n[ "$1" != --version ] || exit 0\n{edit}\n! grep BadName proxy/new.cpp\n')
            tool.chmod(0o755)
            self.assert_lint(exit_code, result, "--only", "clang-tidy")

    def test_a_new_header_is_checked_behind_an_exempt_one(self):
        self.write("proxy/new.cpp", '#include "proxy/old.hpp"\n')
        self.write("proxy/old.hpp", '#include "proxy/new.hpp"\n')
        self.write("proxy/new.hpp", BAD_HEADER)
        self.assert_lint(1, "proxy/new.hpp:2")

    def test_exempt_files_are_skipped_even_when_new_files_use_them(self):
        self.write("proxy/old.hpp", BAD_HEADER)
        self.write("proxy/old.cpp", "int BadName();\n")
        self.write("proxy/new.cpp", '#include "proxy/old.hpp"\nint one() { return BadName(); }\n')
        self.write("old.py", "import os\n" + UNTYPED)
        self.write("new.py", "import old\n\nold.same(1)\n")
        self.write("old.sh", BAD_SCRIPT)
        self.write("build/generated.sh", BAD_SCRIPT)
        self.assert_lint(0, "clang-tidy: passed (files: 1)")

    def test_tests_need_no_annotations(self):
        self.write("tests/test_new.py", UNTYPED)
        self.assert_lint(0, "ruff: passed (files: 1)")

    def test_file_names_limit_the_check(self):
        self.write("bad.sh", BAD_SCRIPT)
        self.write("good.sh", "#!/bin/sh\necho\n")
        self.assert_lint(0, "shellcheck: passed (files: 1)", "good.sh")
        self.assert_lint(1, "SC2086", "bad.sh")
        self.assert_lint(2, "not a file", "misspelled.sh")

    def test_a_missing_tool_or_build_is_a_failure(self):
        self.write("new.py", "")
        self.write("proxy/new.cpp", "")
        shutil.rmtree(self.root / "build")
        self.assert_lint(1, "install_python_packages.sh", "--only", "ruff")
        self.assert_lint(1, "cmake --preset dev", "--only", "clang-tidy")


if __name__ == "__main__":
    unittest.main()
