"""Packages and the image are built in a folder of their own, so that they leave the tests' build as it is."""

import json
import shutil
import subprocess
import unittest

from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

PRESETS = {
    preset["name"]: preset for preset in json.loads((REPOSITORY / "CMakePresets.json").read_text())["configurePresets"]
}


def folder_of(name):
    preset = PRESETS[name]
    while "binaryDir" not in preset:
        preset = PRESETS[preset["inherits"]]
    return preset["binaryDir"].replace("${presetName}", name).removeprefix("${sourceDir}/")


class PackagePreset(unittest.TestCase):
    def test_no_other_preset_has_its_folder(self):
        self.assertEqual([name for name in PRESETS if folder_of(name) == folder_of("package")], ["package"])

    def test_the_tarball_is_made_from_its_folder(self):
        root = temporary_directory("presets-")
        for folder in ("bin", "scripts/package"):
            (root / folder).mkdir(parents=True)
        for name in ("bin/cmake", "bin/ls", "scripts/install.sh", "scripts/jobs.sh", "scripts/package/tarball.py"):
            (root / name).write_text(f'#!/bin/sh\necho {name} "$@" >>calls\n')
            (root / name).chmod(0o755)
        (root / "bin/dirname").symlink_to(shutil.which("dirname"))
        script = shutil.copy(REPOSITORY / "scripts/package/build.sh", root / "scripts/package")
        subprocess.run([script], env={"PATH": str(root / "bin")}, timeout=120, check=True)
        calls = (root / "calls").read_text().splitlines()
        self.assertIn("bin/cmake --workflow --preset package", calls)
        self.assertIn(f"scripts/package/tarball.py {folder_of('package')} build/packages", calls)

    def test_the_image_is_made_from_its_folder(self):
        dockerfile = (REPOSITORY / "docker/Dockerfile").read_text()
        self.assertIn("cmake --build --preset package", dockerfile)
        self.assertIn(f"image_root {folder_of('package')} ", dockerfile)
