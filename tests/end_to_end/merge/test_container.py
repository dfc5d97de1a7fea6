"""Builds docker/Dockerfile with buildah, and merges under podman while container and brokers are killed. Needs root."""

import os
import pathlib
import shutil
import subprocess
import unittest
import uuid

from tests.end_to_end import collisions, kafka, programs
from tests.end_to_end.merge import merge_kills
from tests.support import debian, mirrorpid
from tests.support.process import Process, temporary_directory

BASE = "localhost/debian:trixie-slim"
IMAGE = "localhost/mirrorpid:test"
# Podman's default limits are higher than some machines allow.
RUN = ["podman", "--runtime", "runc", "run", "--rm", "--network", "host", "--read-only", "--cap-drop=all"]
RUN += ["--security-opt", "no-new-privileges", "--ulimit", "nofile=1024:1024", "--ulimit", "nproc=1000:1000"]


def run(*command):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=7200, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{command}: exit code {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}")


def build_image():
    """The base is bootstrapped from this machine's package mirror, so that no registry is needed."""
    if subprocess.run(["podman", "image", "exists", BASE], check=False).returncode != 0:
        archive = temporary_directory("mirrorpid-image-") / "base.tar"
        run("mmdebstrap", "--variant=minbase", "trixie", archive, f"deb {debian.package_mirror()} trixie main")
        run("podman", "import", archive, BASE)
    options = [
        "--isolation",
        "chroot",
        "--layers",
        "--format",
        "docker",
        "--pull-never",
        "--from",
        BASE,
        "--tag",
        IMAGE,
    ]
    run("buildah", "bud", *options, "--file", mirrorpid.REPOSITORY / "docker/Dockerfile", mirrorpid.REPOSITORY)


class Container(Process):
    """Podman passes SIGTERM on to the container, but SIGKILL would end only podman."""

    def __init__(self, *arguments):
        self.name = f"mirrorpid-test-{uuid.uuid4().hex}"
        mounts = [f"--volume={path}:{path}:ro" for path in arguments if isinstance(path, pathlib.Path)]
        super().__init__(
            [*RUN, "--name", self.name, *mounts, IMAGE, *arguments], temporary_directory("podman-") / "log"
        )

    def kill(self):
        if self.exit_code is None:
            subprocess.run(["podman", "--runtime", "runc", "kill", self.name], capture_output=True, check=False)
        exit_code = super().kill()
        run("podman", "--runtime", "runc", "rm", "--force", "--ignore", self.name)
        return exit_code


@unittest.skipUnless(collisions.IS_LONG, "needs MIRRORPID_LONG=1")
@unittest.skipUnless(os.geteuid() == 0 and all(map(shutil.which, ("podman", "buildah", "mmdebstrap"))), "needs podman")
class Image(unittest.TestCase):
    def test_one_file_merges_two_sources_exactly_once_under_kills(self):
        programs.check_built()
        build_image()
        sources, destination = merge_kills.source_clusters(), collisions.CLUSTER
        kafka.start_all([*sources.values(), destination])
        for cluster in (*sources.values(), destination):
            self.addCleanup(cluster.close)
        merge_kills.KilledService(self, sources, destination, Container).run(20)
