"""Merges in the container image while the container and brokers are killed."""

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
    def test_one_file_merges_two_sources_exactly_once_under_kills(self):
        programs.check_built()
        image.build()
        sources, destination = merge_kills.source_clusters(), collisions.CLUSTER
        kafka.start_all([*sources.values(), destination])
        for cluster in (*sources.values(), destination):
            self.addCleanup(cluster.close)
        merge_kills.KilledService(self, sources, destination, Container).run(20)
