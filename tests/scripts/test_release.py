"""scripts/package/release.sh in a project of its own, with stand-ins for docker and gh that record their arguments."""

import os
import re
import shutil
import subprocess
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

SCRIPT = "scripts/package/release.sh"
IMAGE = "registry.example/mirrorpid"


class Release(unittest.TestCase):
    def setUp(self):
        self.root = temporary_directory("release-")
        self.packages = self.root / "build/packages"
        for directory in (self.packages, (self.root / SCRIPT).parent):
            directory.mkdir(parents=True)
        shutil.copy(REPOSITORY / SCRIPT, self.root / SCRIPT)
        (self.root / "CMakeLists.txt").write_text("project(mirrorpid VERSION 1.2.3 LANGUAGES CXX)\n")
        (self.root / "CHANGELOG.md").write_text("## 1.2.3\nnewer\n## 1.2.2\nolder\n")
        for name in ("docker", "gh"):
            (self.root / name).write_text(f'#!/bin/sh\necho {name} "$@"\n')
            (self.root / name).chmod(0o755)

    def release(self, *arguments, image=IMAGE):
        environment = {"PATH": f"{self.root}:{os.environ['PATH']}", "IMAGE": image}
        return subprocess.run([self.root / SCRIPT, *arguments], env=environment, capture_output=True, text=True)

    def assert_refused(self, done, phrase):
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn(phrase, done.stderr)

    def test_nothing_is_published_under_another_version_without_notes_or_without_an_image_s_name(self):
        self.assertEqual(self.release("check", "v1.2.3").returncode, 0)
        self.assert_refused(self.release("publish", "v1.2.4"), "has version 1.2.3")
        self.assert_refused(self.release("publish", "v1.2.3", image="team/mirrorpid"), "IMAGE")
        (self.root / "CHANGELOG.md").write_text("## 1.2.2\nolder\n")
        self.assert_refused(self.release("publish", "v1.2.3"), "no section")

    def test_a_release_has_both_images_its_own_notes_and_checksums_of_the_published_names(self):
        for name in ("m_1~deb12.deb", "m.tar.gz"):
            (self.packages / name).write_text(name)
        *_, manifest, release = self.release("publish", "v1.2.3").stdout.splitlines()
        self.assertIn(f"--tag {IMAGE}:1.2.3 {IMAGE}:1.2.3-amd64 {IMAGE}:1.2.3-arm64", manifest)
        self.assertIn("--notes newer m_1.deb12.deb m.tar.gz SHA256SUMS", release.replace("build/packages/", ""))
        checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=self.packages, text=True)
        self.assertEqual(checked, "m_1.deb12.deb: OK\nm.tar.gz: OK\n")

    def test_a_rehearsal_loads_the_images_and_only_prints_what_a_release_would_run(self):
        for name in ("m_1~deb12.deb", "m.tar.gz"):
            (self.packages / name).write_text(name)
        rehearsal = self.release("rehearse")
        self.assertEqual(rehearsal.returncode, 0, rehearsal.stderr)
        self.assertEqual(re.findall(r"(?m)^(?:docker|gh) \w+", rehearsal.stdout), ["docker load"] * 2)
        published = self.release("publish", "v1.2.3")
        self.assertEqual(rehearsal.stdout.replace("A release would run: ", ""), published.stdout)

    def test_a_rehearsal_fails_without_packages_or_notes(self):
        self.assertEqual(self.release("rehearse").returncode, 1)
        (self.root / "CHANGELOG.md").write_text("## 1.2.2\nolder\n")
        self.assert_refused(self.release("rehearse"), "no section")

    def test_publishing_needs_a_tag_and_checking_does_not(self):
        self.assertEqual(self.release("check").returncode, 0)
        self.assert_refused(self.release("check", "v1.2.4"), "has version 1.2.3")
        self.assert_refused(self.release("publish"), "usage")
        self.assert_refused(self.release("publish", ""), "has version 1.2.3")

    def test_each_script_that_a_workflow_calls_can_be_run(self):
        text = "".join(path.read_text() for path in REPOSITORY.glob(".github/workflows/*.yml"))
        scripts = set(re.findall(r"(?:run|command): ([\w.]+/[\w./]+)", text))
        self.assertLess({SCRIPT, ".ci/run"}, scripts)
        self.assertEqual([name for name in scripts if not os.access(REPOSITORY / name, os.X_OK)], [])
