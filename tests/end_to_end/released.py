"""The last release's program, for the modules named *_upgrade.py: the file that an environment variable names, or a
build from the git history in the cache directory. No test builds it. This does, if it is missing:

    python3 -m tests.end_to_end.released
"""

import os
import pathlib
import shutil
import subprocess
import unittest

from tests.end_to_end import kafka_jars
from tests.support import debian
from tests.support.mirrorpid import REPOSITORY

_COMMIT = "9017bb2fee68df0fcb8cb550628d4741a1faa933"
_VARIABLE = "MIRRORPID_RELEASED_0_11"

_BUILD_OPTIONS = (
    # The tests need a release's behaviour and not its speed, so they take the quickest build: clang, unoptimised.
    "-DCMAKE_CXX_COMPILER=clang++-22",
    "-DCMAKE_BUILD_TYPE=None",
    # 0.11 leaves the linker to clang, and Debian 12's damages a librdkafka that GCC 16 has built.
    f"-DCMAKE_PROJECT_INCLUDE={REPOSITORY / 'cmake/standard_library.cmake'}",
    "-DWARNINGS_ARE_ERRORS=OFF",  # newer compilers may warn about code that can no longer be changed
)


def program():
    """The path of the program; SkipTest where the history does not have its commit."""
    if given := os.environ.get(_VARIABLE):
        return pathlib.Path(given)
    if _cached().exists():
        return _cached()
    if not _has_commit():
        raise unittest.SkipTest(f"no git history with commit {_COMMIT[:7]}: fetch it, or set {_VARIABLE}")
    raise FileNotFoundError(f"{_COMMIT[:7]} is not built: run `python3 -m tests.end_to_end.released`")


def _cached():
    return debian.cache() / "released" / _COMMIT / "mirrorpid"


def _has_commit():
    command = ["git", "-C", REPOSITORY, "cat-file", "-e", _COMMIT]
    return shutil.which("git") and subprocess.run(command, capture_output=True, check=False).returncode == 0


def _build():
    tree = _cached().with_name("tree")
    shutil.rmtree(tree, ignore_errors=True)  # of a build that was killed
    tree.mkdir()
    try:
        subprocess.check_call(["git", "archive", "--output", tree / "source.tar", _COMMIT], cwd=REPOSITORY)
        subprocess.check_call(["tar", "-xf", "source.tar"], cwd=tree)
        subprocess.check_call(["cmake", "--preset", "demo", *_BUILD_OPTIONS], cwd=tree)
        jobs = subprocess.check_output(["scripts/jobs.sh"], cwd=tree, text=True).strip()
        environment = {**os.environ, "CCACHE_DISABLE": "1"}  # only the program is needed again
        build = ["cmake", "--build", "--preset", "demo", "--target", "mirrorpid", "--parallel", jobs]
        subprocess.check_call(build, cwd=tree, env=environment)
        (tree / "build/release/mirrorpid").replace(_cached())
    finally:
        shutil.rmtree(tree, ignore_errors=True)


def build_if_missing():
    if os.environ.get(_VARIABLE) or not _has_commit():
        return
    _cached().parent.mkdir(parents=True, exist_ok=True)
    with kafka_jars.lock(_cached().with_name("lock")):
        if not _cached().exists():
            _build()


if __name__ == "__main__":
    build_if_missing()
