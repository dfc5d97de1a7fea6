#!/usr/bin/env python3
"""Compiles with Debian 13's g++ 14 and libraries on a system with an older compiler, to find their warnings.

    cmake --preset release && scripts/compile_debian13.py --since origin/main

It repeats the compile commands of the release build. Debian 13's packages come from the system's mirror and are only
unpacked, into the cache directory, so this needs no root. Nothing is assembled or linked.
"""

import argparse
import concurrent.futures
import fcntl
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[1]
SUITE = "trixie"
GCC_VERSION = 14
# With the library's assertions, g++ 14 reports plain insertions and assignments of std::vector.
FALSE_WARNINGS = ["-Wno-array-bounds", "-Wno-stringop-overflow"]
KEYRING = Path("/usr/share/keyrings/debian-archive-keyring.gpg")
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
BUILD_SETTINGS = re.compile(r"CMakeLists\.txt|CMakePresets\.json|cmake/(dev|dependencies)\.cmake")


class Unavailable(Exception):
    """Why the check cannot run on this machine."""


def affected(units: Iterable[Path], changed: set[Path], includes: Callable[[Path], Iterable[Path]]) -> list[Path]:
    """The units that have changed, or that include a changed file directly or not."""

    def reaches_a_change(unit: Path) -> bool:
        seen, pending = {unit}, [unit]
        while pending:
            found = set(includes(pending.pop())) - seen
            seen |= found
            pending += found
        return not seen.isdisjoint(changed)

    return [unit for unit in units if reaches_a_change(unit)]


def affects_everything(names: Iterable[str]) -> bool:
    """Whether one of these files, relative to the repository, sets the flags of all targets."""
    return any(BUILD_SETTINGS.fullmatch(name) for name in names)


def includes_of(path: Path) -> list[Path]:
    """A unity file names its members by absolute paths, and everything else from the top of the repository."""
    return [found for name in INCLUDE.findall(path.read_text()) if (found := (REPOSITORY / name).resolve()).is_file()]


def arguments_for(root: Path, command: str) -> list[str]:
    """The arguments of a compile command, with the headers of `root` and without its output."""
    words = shlex.split(command)[1:]
    output = words.index("-o")
    del words[output : output + 2]
    words = [re.sub(r"^(-I)?(?=/usr/include\b)", lambda match: f"{match[0]}{root}", word) for word in words]
    # The build's precompiled headers are another compiler's, so g++ reads their text instead.
    return [*words, f"--sysroot={root}", *FALSE_WARNINGS, "-Wno-invalid-pch", "-S", "-o", os.devnull]


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, cwd=REPOSITORY, stdout=subprocess.PIPE, text=True, check=True).stdout


def changed_since(base: str) -> list[str]:
    """Includes what is not committed yet."""
    try:
        ancestor = output_of("git", "merge-base", base, "HEAD").strip()
    except (OSError, subprocess.CalledProcessError) as error:
        raise Unavailable(f"there is no git history with {base}") from error
    changed = output_of("git", "diff", "--name-only", ancestor)
    return (changed + output_of("git", "ls-files", "--others", "--exclude-standard")).splitlines()


def debian_mirror() -> str:
    if not shutil.which("apt-get") or not KEYRING.exists():
        raise Unavailable("this system has no apt with Debian's keys")
    targets = output_of("apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)", "Release: bookworm")
    if not targets:
        raise Unavailable("apt has no mirror of Debian 12")
    return targets.split()[0]


def wanted_packages() -> list[str]:
    """The compiler and header packages. Where packages-build.txt has alternatives, Debian 13's is the last."""
    lines = (REPOSITORY / "scripts/packages-build.txt").read_text().splitlines()
    headers = [line.split()[-1] for line in lines if line.endswith("-dev") and not line.startswith("#")]
    return [f"g++-{GCC_VERSION}", "libcatch2-dev", *headers]


def unpack(packages: list[str], root: Path) -> None:
    """apt gets directories of its own, so the system's packages and lists stay as they are."""
    mirror = debian_mirror()
    work = root.with_suffix(".work")
    shutil.rmtree(work, ignore_errors=True)
    for folder in ("lists/partial", "cache/archives/partial", "no-sources", "root"):
        (work / folder).mkdir(parents=True)
    (work / "status").touch()
    (work / "sources.list").write_text(f"deb [signed-by={KEYRING}] {mirror} {SUITE} main\n")
    folders = {
        "Etc::SourceList": "sources.list",
        "Etc::SourceParts": "no-sources",
        "State::Lists": "lists",
        "State::Status": "status",
        "Cache": "cache",
    }
    apt_get = ["apt-get", "-qq", "-oDebug::NoLocking=true"]
    apt_get += [f"-oDir::{key}={work / name}" for key, name in folders.items()]
    output_of(*apt_get, "update", "--error-on=any")
    output_of(*apt_get, "install", "--download-only", "--no-install-recommends", *packages)
    for archive in (work / "cache/archives").glob("*.deb"):
        output_of("dpkg-deb", "--extract", archive, work / "root")
    (work / "root").rename(root)  # keeps an interrupted download out of the cache
    shutil.rmtree(work)


def cached_root() -> Path:
    packages = wanted_packages()
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "mirrorpid" / SUITE
    root = cache / hashlib.sha256(" ".join(packages).encode()).hexdigest()[:12]
    cache.mkdir(parents=True, exist_ok=True)
    with root.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not root.exists():
            print(f"Unpacking Debian 13's compiler and headers into {root}", flush=True)
            unpack(packages, root)
    return root


def compiler_in(root: Path) -> list[str]:
    """The driver and the compiler proper need Debian 13's C library, so its loader starts both."""
    driver = next(root.glob(f"usr/bin/*-linux-gnu-g++-{GCC_VERSION}"))
    libraries = root / "usr/lib" / driver.name.partition("-g++")[0]
    loader = [str(next(libraries.glob("ld-linux*"))), "--library-path", str(libraries)]
    return [*loader, str(driver), "-wrapper", ",".join(loader)]


def compile_commands(build: Path) -> dict[Path, str]:
    """By translation unit. Precompiled headers are left out: they are checked with the units that include them."""
    entries = json.loads((build / "compile_commands.json").read_text())
    return {Path(one["file"]).resolve(): one["command"] for one in entries if "cmake_pch" not in one["file"]}


def generate_missing(units: Iterable[Path], build: Path) -> None:
    """Some sources are written by the build, so a folder that is only configured lacks them."""
    missing = [unit.relative_to(build) for unit in units if unit.is_relative_to(build) and not unit.exists()]
    if missing:
        output_of("cmake", "--build", build, "--target", *missing)


def select(units: list[Path], options: argparse.Namespace) -> list[Path]:
    changed = {path.resolve() for path in options.files}
    if options.since:
        names = changed_since(options.since)
        if affects_everything(names):
            return units
        changed |= {REPOSITORY / name for name in names}
    return affected(units, changed, includes_of) if options.since or options.files else units


def check(options: argparse.Namespace) -> bool:
    version = int(output_of("g++", "-dumpversion").partition(".")[0])
    if version >= GCC_VERSION:
        raise Unavailable(f"the build itself uses g++ {version}")
    commands = compile_commands(options.build)
    generate_missing(commands, options.build.resolve())
    units = select(list(commands), options)
    print(f"{len(units)} of {len(commands)} translation units", flush=True)
    if options.list or not units:
        print(*units, sep="\n")
        return True
    root = cached_root()

    def compiles(unit: Path) -> bool:
        command = compiler_in(root) + arguments_for(root, commands[unit])
        result = subprocess.run(command, cwd=options.build, capture_output=True, errors="replace", check=False)
        print(f"{result.stderr}{'FAILED' if result.returncode else 'compiled'}: {unit}", flush=True)
        return result.returncode == 0

    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        return all(list(pool.map(compiles, units)))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", type=Path, help="only what these files affect; default: everything")
    parser.add_argument("--since", metavar="COMMIT", help="only what the changes since this commit affect")
    parser.add_argument("--list", action="store_true", help="print the translation units, and compile nothing")
    parser.add_argument("--build", type=Path, default=REPOSITORY / "build/release", help="a configured build")
    parser.add_argument("--jobs", type=int, default=int(output_of("scripts/jobs.sh")), help="compilers at a time")
    options = parser.parse_args()
    for path in options.files:
        if not path.is_file():
            parser.error(f"{path} is not a file")
    if not (options.build / "compile_commands.json").is_file():
        parser.error(f"{options.build} has no compile commands: run cmake --preset release")
    try:
        return 0 if check(options) else 1
    except Unavailable as reason:
        print(f"skipped: {reason}")
        return 0


if __name__ == "__main__":
    sys.exit(main())
