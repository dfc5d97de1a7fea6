"""Merges in the container image while the container and brokers are killed."""

import json
import pathlib
import subprocess
import unittest
import uuid

from tests.end_to_end import collisions, kafka, programs
from tests.end_to_end.merge import image, merge_kills
from tests.support.process import Process, temporary_directory

RUN = [*image.PODMAN, "run", "--rm", "--network", "host", "--read-only", "--cap-drop=all"]
RUN += ["--security-opt", "no-new-privileges", *image.LIMITS]


class Container(Process):
    """Podman passes SIGTERM on to the container, but SIGKILL would end only podman."""

    def __init__(self, *arguments):
        self.name = f"mirrorpid-test-{uuid.uuid4().hex}"
        mounts = [f"--volume={path}:{path}:ro" for path in arguments if isinstance(path, pathlib.Path)]
        super().__init__(
            [*RUN, "--name", self.name, *mounts, image.NAME, *arguments], temporary_directory("podman-") / "log"
        )

    def kill(self):
        if self.exit_code is None:
            subprocess.run([*image.PODMAN, "kill", self.name], capture_output=True, check=False)
        exit_code = super().kill()
        image.run(*image.PODMAN, "rm", "--force", "--ignore", self.name)
        return exit_code


class Image(unittest.TestCase):
    def test_each_library_has_its_license_and_its_package_record(self):
        image.build()
        root = pathlib.Path(subprocess.check_output(["podman", "image", "mount", image.NAME], text=True).strip())
        self.addCleanup(image.run, "podman", "image", "unmount", image.NAME)
        documents = root / "usr/share/doc/mirrorpid"
        self.assertIn("Apache License", (documents / "copyright").read_text())
        _, *packages = json.loads((documents / "mirrorpid.spdx.json").read_text())["packages"]
        licensed = {path.stem for path in documents.glob("licenses/*.txt")}
        self.assertEqual({package["name"] for package in packages} | {"ca-certificates"}, licensed)
        libraries = {path.name.partition(".so")[0] for path in root.rglob("*.so*")}
        self.assertLess({"libc", "libgssapiv2", "legacy"}, libraries)
        for library in libraries:
            (package,) = (one for one in packages if f" {library}.so" in one["sourceInfo"])
            record = (root / "var/lib/dpkg/status.d" / package["name"]).read_text()
            self.assertIn(f"Version: {package['versionInfo']}\n", record)

    def test_one_file_merges_two_sources_exactly_once_under_kills(self):
        programs.check_built()
        image.build()
        sources, destination = merge_kills.source_clusters(), collisions.CLUSTER
        kafka.start_all([*sources.values(), destination])
        for cluster in (*sources.values(), destination):
            self.addCleanup(cluster.close)
        merge_kills.KilledService(self, sources, destination, Container).run(20)
