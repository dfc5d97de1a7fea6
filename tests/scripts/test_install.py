"""scripts/install.sh chooses among the packages that apt offers. The system's tools are replaced by fakes."""

import os
import shutil
import subprocess
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

FAKES = {
    "id": "echo 0",
    "dpkg-query": '[[ ${!#} == installed* ]] && echo installed',
    "apt-cache": r"""for name; do case $name in
        available*) printf '%s:\n  Candidate: 1.0\n' "$name" ;;
        virtual*) printf '%s:\n  Candidate: (none)\n' "$name" ;;
    esac; done""",
    "apt-get": 'if [ "$1" = indextargets ]; then echo Packages; else echo "${*:5}" >>calls; fi',
    "invoke-rc.d": 'echo "$*" >>calls',
    "update-rc.d": 'echo "$*" >>calls',
}
INSTALL = "install --no-install-recommends"


class Install(unittest.TestCase):
    def install(self, *lines, status=0):
        """Returns the calls that would change the system, and the script's messages."""
        directory = temporary_directory("install-")
        for name, body in FAKES.items():
            (directory / name).write_text(f"#!/bin/bash\n{body}\n")
            (directory / name).chmod(0o755)
        (directory / "packages-build.txt").write_text("\n".join(lines) + "\n")
        (directory / "calls").touch()
        script = shutil.copy(REPOSITORY / "scripts/install.sh", directory)
        env = {"PATH": f"{directory}:{os.environ['PATH']}"}
        result = subprocess.run([script, "build"], env=env, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(result.returncode, status, result.stderr)
        return (directory / "calls").read_text().splitlines(), result.stderr

    def test_installs_the_first_available_alternative(self):
        calls, _ = self.install("unknown | virtual | available-b | available-a")
        self.assertEqual(calls, ["update", f"{INSTALL} available-b"])

    def test_changes_nothing_when_nothing_is_needed(self):
        calls, _ = self.install("# comment", "available | installed", "(bash) available", "virtual [optional]")
        self.assertEqual(calls, [])

    def test_leaves_out_only_optional_packages_that_are_unavailable(self):
        calls, messages = self.install("virtual [optional]", "(no-such-command) available [optional]")
        self.assertEqual(calls, ["update", f"{INSTALL} available"])
        self.assertIn("skipped: virtual", messages)

    def test_an_extra_package_alone_installs_nothing(self):
        calls, _ = self.install("installed", "available [extra]", "virtual [optional]")
        self.assertEqual(calls, [])

    def test_extra_packages_come_with_needed_packages_where_apt_offers_them(self):
        calls, messages = self.install("available-a [extra]", "available-b", "virtual [extra]")
        self.assertEqual(calls, ["update", f"{INSTALL} available-b available-a"])
        self.assertNotIn("virtual", messages)

    def test_names_all_unavailable_packages_before_installing_any(self):
        calls, messages = self.install("available", "unknown", "virtual", status=1)
        self.assertEqual(calls, ["update"])
        self.assertRegex(messages, r"unknown\n.*virtual\n")

    def test_disables_only_services_that_it_installed(self):
        calls, _ = self.install("available [service]", "installed [service]")
        self.assertEqual(calls, ["update", f"{INSTALL} available", "available stop", "available disable"])
