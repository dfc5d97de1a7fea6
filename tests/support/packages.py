"""The build that packages and images are made from. It has its own folder, so that the tests' build stays as it is."""

import functools
import os
import subprocess

from tests.support.mirrorpid import REPOSITORY

_TIMEOUT = 7200  # seconds, for a whole build


@functools.cache
def build():
    """Brings the program of the preset `package` up to date, and returns the build directory."""
    environment = os.environ | {"CMAKE_BUILD_PARALLEL_LEVEL": _run(REPOSITORY / "scripts/jobs.sh").strip()}
    _run("cmake", "--preset", "package", env=environment)
    _run("cmake", "--build", "--preset", "package", env=environment)
    return REPOSITORY / "build/package"


def _run(*command, **options):
    done = subprocess.run(
        command, cwd=REPOSITORY, capture_output=True, text=True, timeout=_TIMEOUT, check=False, **options
    )
    if done.returncode != 0:
        raise RuntimeError(f"{command}: exit code {done.returncode}\n{(done.stdout + done.stderr)[-4000:]}")
    return done.stdout
