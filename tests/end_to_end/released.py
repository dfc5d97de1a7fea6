"""Earlier programs, for the modules named *_upgrade.py: the file that an environment variable names, or a build from
the git history in the cache directory. No test builds one. This builds those that are missing:

    python3 -m tests.end_to_end.released
"""

import os
import pathlib
import shutil
import subprocess
import typing
import unittest

from tests.end_to_end import kafka_jars
from tests.support import debian
from tests.support.mirrorpid import REPOSITORY


class Release(typing.NamedTuple):
    commit: str
    variable: str


V0_1 = Release("480e56fc690d6fc6d51b3c3fe5048993186eafa2", "MIRRORPID_RELEASED")  # has the first mirror engine
V0_2 = Release("a1d5cd7da275ed678e530fcebd10f1be03e7aa76", "MIRRORPID_RELEASED_0_2")
V0_3 = Release("47118d998c4ab9b7fdc61fdb57f3402c705a3eb4", "MIRRORPID_RELEASED_0_3")  # has the first switch
V0_4 = Release("6f053052571bbcf459ec51880fbaa8bda553cc35", "MIRRORPID_RELEASED_0_4")
V0_5 = Release("783954aeea4a11d6d6283d4e0fa5f7995d071728", "MIRRORPID_RELEASED_0_5")
V0_6 = Release("152a72f8e22704dc953fb9b534a3bda07fe82597", "MIRRORPID_RELEASED_0_6")
V0_7 = Release("d9f03efe1a48893a714103d50f27c3de0847bcb8", "MIRRORPID_RELEASED_0_7")
V0_8 = Release("ccf4a0fb2a88a35ba3e2b6ae80e07b6109ee1968", "MIRRORPID_RELEASED_0_8")
V0_9 = Release("355acb8b51f745d077a79a775232479578b857e4", "MIRRORPID_RELEASED_0_9")
V0_10 = Release("c0fc880ff0d2035fc09a65fb9a32644380b5f1fb", "MIRRORPID_RELEASED_0_10")
RELEASES = (V0_1, V0_2, V0_3, V0_4, V0_5, V0_6, V0_7, V0_8, V0_9, V0_10)

_BUILD_OPTIONS = (
    # The tests need a release's behaviour and not its speed, so they take the quickest build: clang, unoptimised.
    "-DCMAKE_CXX_COMPILER=clang++-19",
    "-DCMAKE_BUILD_TYPE=None",
    "-DWARNINGS_ARE_ERRORS=OFF",  # newer compilers may warn about code that can no longer be changed
)


def program(release=V0_1):
    """The path of the program; SkipTest where the history does not have its commit."""
    if given := os.environ.get(release.variable):
        return pathlib.Path(given)
    if _cached(release).exists():
        return _cached(release)
    if not _has_commit(release):
        raise unittest.SkipTest(f"no git history with commit {release.commit[:7]}: fetch it, or set {release.variable}")
    raise FileNotFoundError(f"{release.commit[:7]} is not built: run `python3 -m tests.end_to_end.released`")


def _cached(release):
    return debian.cache() / "released" / release.commit / "mirrorpid"


def _has_commit(release):
    command = ["git", "-C", REPOSITORY, "cat-file", "-e", release.commit]
    return shutil.which("git") and subprocess.run(command, capture_output=True, check=False).returncode == 0


def _build(release):
    tree = _cached(release).with_name("tree")
    shutil.rmtree(tree, ignore_errors=True)  # of a build that was killed
    tree.mkdir()
    try:
        subprocess.check_call(["git", "archive", "--output", tree / "source.tar", release.commit], cwd=REPOSITORY)
        subprocess.check_call(["tar", "-xf", "source.tar"], cwd=tree)
        subprocess.check_call(["cmake", "--preset", "demo", *_BUILD_OPTIONS], cwd=tree)
        jobs = subprocess.check_output(["scripts/jobs.sh"], cwd=tree, text=True).strip()
        environment = {**os.environ, "CCACHE_DISABLE": "1"}  # only the program is needed again
        subprocess.check_call(["cmake", "--build", "--preset", "demo", "--parallel", jobs], cwd=tree, env=environment)
        (tree / "build/release/mirrorpid").replace(_cached(release))
    finally:
        shutil.rmtree(tree, ignore_errors=True)


def build_missing():
    for release in RELEASES:
        if os.environ.get(release.variable) or not _has_commit(release):
            continue
        _cached(release).parent.mkdir(parents=True, exist_ok=True)
        with kafka_jars.lock(_cached(release).with_name("lock")):
            if not _cached(release).exists():
                print(f"=== building {release.commit[:7]}", flush=True)
                _build(release)


if __name__ == "__main__":
    build_missing()
