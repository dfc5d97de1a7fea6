"""The last release with the first mirror engine, for upgrade tests: $MIRRORPID_RELEASED, or a build from the git
history that is kept in the cache directory."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from tests.end_to_end import kafka_jars
from tests.support import debian
from tests.support.mirrorpid import REPOSITORY

COMMIT = "480e56fc690d6fc6d51b3c3fe5048993186eafa2"
_BUILD_TIMEOUT = 3600  # seconds


def program():
    """The path of the program; SkipTest where the history does not have its commit."""
    if given := os.environ.get("MIRRORPID_RELEASED"):
        return pathlib.Path(given)
    directory = debian.cache() / "released" / COMMIT
    directory.mkdir(parents=True, exist_ok=True)
    cached = directory / "mirrorpid"
    with kafka_jars.lock(directory / "lock"):
        if not cached.exists():
            _build(cached)
    return cached


def _has_commit():
    command = ["git", "-C", REPOSITORY, "cat-file", "-e", COMMIT]
    return shutil.which("git") and subprocess.run(command, capture_output=True, check=False).returncode == 0


def _build(target):
    if not _has_commit():
        raise unittest.SkipTest(f"no git history with commit {COMMIT[:7]}: fetch it, or set MIRRORPID_RELEASED")
    with tempfile.TemporaryDirectory(dir=target.parent) as tree:
        _run(REPOSITORY, "git", "archive", "--output", f"{tree}/source.tar", COMMIT)
        _run(tree, "tar", "-xf", "source.tar")
        # Newer compilers may warn about code that can no longer be changed.
        _run(tree, "cmake", "--preset", "demo", "-DWARNINGS_ARE_ERRORS=OFF")
        jobs = _run(tree, "scripts/jobs.sh").strip()
        _run(tree, "cmake", "--build", "--preset", "demo", "--parallel", jobs)
        pathlib.Path(tree, "build", "release", "mirrorpid").replace(target)


def _run(directory, *command):
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=_BUILD_TIMEOUT, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{command}: exit code {done.returncode}\n{(done.stdout + done.stderr)[-4000:]}")
    return done.stdout
