"""What the package says of the program: its man page and completions name all that `--help` does."""

import json
import os
import pathlib
import re
import select
import shutil
import subprocess
import sys
import unittest

from tests.support import debian, mirrorpid
from tests.support.process import temporary_directory

SCRIPTS = mirrorpid.REPOSITORY / "scripts" / "package"


def help_of(*words):
    return subprocess.run([mirrorpid.program(), *words, "--help"], capture_output=True, text=True, check=True).stdout


def below(*words):
    """Its commands, as the help lists them."""
    _, _, listed = help_of(*words).partition("Subcommands:\n")
    return re.findall(r"^  ([a-z]+) ", listed, re.MULTILINE)


class Descriptions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_directory("package-")
        subprocess.run([sys.executable, SCRIPTS / "describe.py", mirrorpid.program(), cls.folder], check=True)
        cls.commands = [()]
        for command in cls.commands:  # which grows
            cls.commands += [(*command, word) for word in below(*command)]

    def read(self, name):
        return (self.folder / name).read_text()

    def complete(self, *words):
        """What bash offers for the last word."""
        script = 'source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _mirrorpid; echo "${COMPREPLY[*]}"'
        command = ["bash", "-c", script, "bash", self.folder / "mirrorpid.bash", "mirrorpid", *words]
        return set(subprocess.run(command, capture_output=True, text=True, check=True).stdout.split())

    def complete_in_zsh(self, line):
        """The line after one Tab. zsh completes only on a terminal."""
        (self.folder / ".zshrc").write_text("""
            fpath=($ZDOTDIR $fpath); autoload compinit; compinit -u -D; PS1=ready
            tab() { zle complete-word; print -r "<$BUFFER>done" }; zle -N tab; bindkey '^I' tab
        """)
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        environment = {"PATH": os.environ["PATH"], "TERM": "xterm", "ZDOTDIR": str(self.folder)}
        terminal = dict.fromkeys(("stdin", "stdout", "stderr"), theirs)
        shell = subprocess.Popen(["zsh", "-di"], **terminal, env=environment, start_new_session=True)
        os.close(theirs)
        self.addCleanup(shell.wait)
        self.addCleanup(shell.kill)

        def read_until(pattern):
            output = ""
            while not (match := re.search(pattern, output)):
                self.assertTrue(select.select([ours], [], [], 60)[0], f"zsh does not respond after {output!r}")
                output += os.read(ours, 4096).decode()
            return match

        read_until("ready")
        os.write(ours, f"mirrorpid {line}\t".encode())
        return read_until(r"<mirrorpid (.*?) ?>done")[1]

    @unittest.skipUnless(shutil.which("zsh"), "zsh is not installed")
    def test_zsh_completes_commands_options_and_values(self):
        for line, rest in (
            ("switch sta", "tus"),
            ("mirror orders --dry", "-run"),
            ("state list --format j", "son"),
            (f"serve --config={self.folder}/_", "mirrorpid"),
        ):
            with self.subTest(line):
                self.assertEqual(self.complete_in_zsh(line), line + rest)

    def test_bash_completes_each_command_and_option(self):
        self.assertIn(("state", "list"), self.commands)
        for command in self.commands:
            with self.subTest(command):
                options = set(re.findall(r"^  (?:-[\w-]+,)?(--[\w-]+)", help_of(*command), re.MULTILINE))
                self.assertIn("--help", options)
                self.assertEqual(self.complete(*command, ""), options | set(below(*command)))

    def test_bash_completes_values_that_are_words(self):
        self.assertEqual(self.complete("check", "--format", "j"), {"json"})
        self.assertEqual(self.complete("mirror", "--log-level", ""), {"debug", "info", "warn", "error"})
        self.assertEqual(self.complete("mirror", "--from", ""), set())
        self.assertEqual(self.complete("mirror", "--start", ""), {"earliest", "latest"})
        self.assertEqual(self.complete("switch", "--client-config", f"{self.folder}/_"), {f"{self.folder}/_mirrorpid"})

    def test_bash_completes_a_value_after_an_equals_sign(self):
        self.assertEqual(self.complete("check", "--format", "="), {"text", "json"})
        self.assertEqual(self.complete("check", "--config", "=", f"{self.folder}/_"), {f"{self.folder}/_mirrorpid"})

    def test_the_man_page_and_the_other_shells_name_each_option_of_each_command(self):
        page = self.read("mirrorpid.1").replace(r"\-", "-")
        zsh, fish = self.read("_mirrorpid"), self.read("mirrorpid.fish")
        for command in self.commands[1:]:
            section = page.partition(f"\n.SH {' '.join(command).upper()}\n")[2].partition("\n.SH ")[0]
            completions = zsh.partition(f"\n    '{' '.join(command)}')\n")[2].partition(";;")[0]
            for option in re.findall(r"^  (?:-[\w-]+,)?(--[\w-]+)", help_of(*command), re.MULTILINE):
                with self.subTest(command=command, option=option):
                    self.assertTrue(option == "--help" or option in section)
                    self.assertRegex(completions, rf"'{option}=?\[")
                    self.assertRegex(fish, rf"from {command[-1]}' .*-l {option[2:]} ")

    @unittest.skipUnless(shutil.which("fish"), "fish is not installed")
    def test_fish_can_read_its_completion(self):
        subprocess.run(["fish", "-n", self.folder / "mirrorpid.fish"], check=True)


class Contents(unittest.TestCase):
    def test_systemd_finds_nothing_wrong_with_the_service(self):
        analyze = debian.command("systemd-analyze", "systemd", "libsystemd-shared")
        unit = temporary_directory("package-") / "mirrorpid.service"
        text = (SCRIPTS / unit.name).read_text()
        unit.write_text(text.replace("/usr/bin/mirrorpid", str(mirrorpid.program().resolve())))
        done = subprocess.run([*analyze, "verify", "--man=no", unit], capture_output=True, text=True, timeout=60)
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))

    def test_the_bill_of_materials_names_each_library_that_is_loaded(self):
        if not shutil.which("dpkg-query"):
            self.skipTest("this is no Debian")
        path = temporary_directory("package-") / "mirrorpid.spdx.json"
        subprocess.run([sys.executable, SCRIPTS / "sbom.py", mirrorpid.program(), "1.2.3", path], check=True)
        packages = json.loads(path.read_text())["packages"]
        self.assertEqual((packages[0]["name"], packages[0]["versionInfo"]), ("mirrorpid", "1.2.3"))
        named = " ".join(package.get("sourceInfo", "") for package in packages)
        loaded = subprocess.run(["ldd", mirrorpid.program()], capture_output=True, text=True, check=True).stdout
        for library in re.findall(r"=> (/\S+)", loaded):
            with self.subTest(library):
                self.assertIn(pathlib.Path(library).resolve().name, named)


if __name__ == "__main__":
    unittest.main()
