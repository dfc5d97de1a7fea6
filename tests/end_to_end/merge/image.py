"""Builds docker/Dockerfile with buildah, and says how podman runs the image. Both need root."""

import functools
import os
import shutil
import socket
import subprocess
import unittest

from tests.end_to_end import kafka_jars
from tests.end_to_end.versions import IS_LONG
from tests.support import debian, mirrorpid, ports
from tests.support.process import Process, temporary_directory, wait_until

NAME = "localhost/mirrorpid:test"
PODMAN = ["podman", "--runtime", "runc"]
# Podman's default limits are higher than some machines allow.
LIMITS = ["--ulimit", "nofile=1024:1024", "--ulimit", "nproc=1000:1000"]
_BASE = "localhost/debian:trixie-slim"
_TRUSTED = "/usr/local/share/ca-certificates"


def run(*command, **options):
    done = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=7200, check=False, **options
    )
    if done.returncode != 0:
        raise AssertionError(f"{command}: exit code {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}")


def _is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@functools.cache
def build():
    """From the last commit, through a git URL. The base comes from the package mirror, and micromamba from this
    machine, so no registry is needed."""
    if not IS_LONG:
        raise unittest.SkipTest("needs MIRRORPID_LONG=1")
    if os.geteuid() != 0 or not all(map(shutil.which, ("podman", "buildah", "mmdebstrap", "micromamba"))):
        raise unittest.SkipTest("needs podman and micromamba, as root")
    if not (mirrorpid.REPOSITORY / ".git").exists():
        raise unittest.SkipTest("this source tree is not a git checkout")
    # A module that waits here finds the layers of the first one, instead of compiling beside it.
    debian.cache().mkdir(parents=True, exist_ok=True)
    with kafka_jars.lock(debian.cache() / "image.lock"):
        _build(temporary_directory("mirrorpid-image-"))


def _build(directory):
    if subprocess.run(["podman", "image", "exists", _BASE], check=False).returncode != 0:
        archive = directory / "base.tar"
        # A mirror of conda-forge may have a certificate that only this machine trusts.
        trust = [f'--setup-hook=mkdir -p "$1"{_TRUSTED}', f"--customize-hook=sync-in {_TRUSTED} {_TRUSTED}"]
        mirror = f"deb {debian.package_mirror()} trixie main"
        run("mmdebstrap", "--variant=minbase", *trust, "trixie", archive, mirror)
        run("podman", "import", archive, _BASE)
    run("git", "clone", "--bare", mirrorpid.REPOSITORY, directory / "mirrorpid.git")
    (directory / "micromamba/bin").mkdir(parents=True)
    shutil.copy(shutil.which("micromamba"), directory / "micromamba/bin")
    port = ports.free_ports()
    serving = ["--listen=127.0.0.1", f"--port={port}", "--export-all", f"--base-path={directory}"]
    daemon = Process(["git", "daemon", *serving], directory / "daemon.log")
    try:
        wait_until(lambda: _is_listening(port), 60, "git daemon")
        options = ["--isolation", "chroot", "--layers", "--format", "docker", "--pull-never", "--from", _BASE]
        options += ["--build-context", f"mambaorg/micromamba:2={directory / 'micromamba'}"]
        url = f"git://127.0.0.1:{port}/mirrorpid.git"
        run("buildah", "bud", *options, "--tag", NAME, "--file", "docker/Dockerfile", url, cwd=directory)
    finally:
        daemon.terminate()
