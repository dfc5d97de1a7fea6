"""Programs of Debian's packages that are not installed. They are unpacked into the cache instead: some packages bring a
service, which no test should start."""

import functools
import os
import pathlib
import shutil
import subprocess
import unittest

_TIMEOUT = 300  # seconds


def cache():
    base = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    return pathlib.Path(base) / "mirrorpid"


@functools.cache
def command(name, *packages):
    """The first words of a command that runs it; SkipTest where it cannot be had."""
    if shutil.which(name):
        return (name,)
    folder = cache() / "debian" / name
    program = folder / "usr" / "bin" / name
    if not program.exists():
        folder.mkdir(parents=True, exist_ok=True)
        try:
            subprocess.run(["apt-get", "-q", "download", *packages], cwd=folder, check=True, capture_output=True, timeout=_TIMEOUT)
            for package in folder.glob("*.deb"):
                subprocess.run(["dpkg-deb", "-x", package, folder], check=True, timeout=_TIMEOUT)
                package.unlink()
        except (OSError, subprocess.SubprocessError) as error:
            raise unittest.SkipTest(f"{name} is not installed, and cannot be had: {error}") from error
    found = ("env", f"LD_LIBRARY_PATH={':'.join(map(str, folder.glob('usr/lib/*-linux-gnu/*/')))}", program)
    if subprocess.run([*found, "--version"], capture_output=True, timeout=_TIMEOUT).returncode != 0:
        raise unittest.SkipTest(f"{name} is not installed, and does not run without its libraries")
    return found


def package_mirror():
    """The Debian mirror that apt uses on this machine."""
    command = ["apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)", "Component: main"]
    mirrors = subprocess.run(command, check=True, capture_output=True, text=True, timeout=_TIMEOUT).stdout.split()
    return next(mirror for mirror in mirrors if "security" not in mirror)
