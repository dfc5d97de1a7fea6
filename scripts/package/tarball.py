#!/usr/bin/env python3
"""Packs a built mirrorpid with every library that it loads except glibc, and prints the archive's path.

The archive runs from any directory on systems whose glibc is at least as new as this system's.
"""

import argparse
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

# Only the systemd unit and the alerts' links depend on where the archive is unpacked.
PREFIX = Path("/opt/mirrorpid")
# Loaded with dlopen, so ldd does not list them. mirrorpid looks for each beside the library that loads it.
PLUGINS = {"libsasl2": "sasl2/libgssapiv2.so", "libcrypto": "ossl-modules/legacy.so"}
HEADER_ONLY_LIBRARIES = (Path("/usr/include/CLI/CLI.hpp"), Path("/usr/include/boost/asio.hpp"))
REMEDY = "run scripts/install.sh build package"


def run(*command: str | Path) -> str:
    try:
        result = subprocess.run(command, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        sys.exit(f"{command[0]} is missing: {REMEDY}")
    if result.returncode != 0:
        sys.exit(f"{command[0]} failed:\n{result.stdout}{result.stderr}")
    return result.stdout


def ldd(*files: Path) -> str:
    """Prefers Debian's libraries. A compiler from elsewhere may have put its own first, and dpkg knows no license or
    version of those."""
    return run("env", f"LD_LIBRARY_PATH=/lib/{platform.machine()}-linux-gnu", "ldd", *files)


def linked_libraries(*files: Path) -> set[Path]:
    listing = ldd(*files)
    if missing := re.findall(r"(\S+) => not found", listing):
        sys.exit(f"cannot find {', '.join(missing)}: {REMEDY}")
    return {Path(path) for path in re.findall(r"=> (/.+) \(0x", listing)}


def files_of(package: str) -> list[Path]:
    architecture = run("dpkg", "--print-architecture").strip()
    return [Path(path) for path in run("dpkg-query", "--listfiles", f"{package}:{architecture}").splitlines()]


def as_packaged(library: Path) -> Path:
    """Debian's own file. ldconfig points Debian's link at a newer libstdc++ that was copied beside it."""
    if library.name != "libstdc++.so.6":
        return library
    return next(path for path in files_of("libstdc++6") if path.match("libstdc++.so.6.*[0-9]"))


def files_to_bundle(program: Path) -> dict[str, Path]:
    """The system's libraries and plugins, by their path below the archive's library directory."""
    directories = {path.name.partition(".")[0]: path.parent for path in linked_libraries(program)}
    plugins = {name: directories[library] / name for library, name in PLUGINS.items()}
    for path in plugins.values():
        if not path.exists():
            sys.exit(f"{path} is missing: {REMEDY}")
    glibc = {path.name for path in files_of("libc6")}
    libraries = linked_libraries(program, *plugins.values())
    return plugins | {path.name: path for path in libraries if path.name not in glibc}


def packages_of(files: list[Path]) -> set[str]:
    # dpkg knows some files by their path from before /lib was merged into /usr.
    patterns = ["*" + str(path.resolve()).removeprefix("/usr") for path in files]
    lines = run("dpkg-query", "--search", *patterns).splitlines()
    return {line.partition(":")[0] for line in lines if not line.startswith("diversion ")}


def copy_licenses(packages: set[str], target: Path) -> None:
    # Debian's copyright files refer to these for the full texts.
    shutil.copytree("/usr/share/common-licenses", target / "common-licenses")
    for package in packages:
        shutil.copyfile(f"/usr/share/doc/{package}/copyright", target / f"{package}.txt")


def bundle(root: Path) -> None:
    program, libraries, documents = root / "bin/mirrorpid", root / "lib/mirrorpid", root / "share/doc/mirrorpid"
    files = {name: as_packaged(path) for name, path in files_to_bundle(program).items()}
    for name, path in files.items():
        (libraries / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(path, libraries / name)
    for path in (program, *(libraries / name for name in files)):
        # RPATH, unlike RUNPATH, takes precedence over a user's LD_LIBRARY_PATH.
        run("patchelf", "--force-rpath", "--set-rpath", f"$ORIGIN/{os.path.relpath(libraries, path.parent)}", path)
    copy_licenses(packages_of([*files.values(), *HEADER_ONLY_LIBRARIES]), documents / "licenses")
    sbom = Path(__file__).with_name("sbom.py")
    output = documents / "mirrorpid.spdx.json"
    run(sys.executable, sbom, program, version_of(root), output, "--bundled", *files.values())


def version_of(root: Path) -> str:
    return run(root / "bin/mirrorpid", "version").split()[-1]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the build directory, such as build/package")
    parser.add_argument("output", type=Path, help="the directory for the archive")
    options = parser.parse_args()
    options.output.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=options.output.resolve()) as staging:
        run("env", f"DESTDIR={staging}", "cmake", "--install", options.build, "--prefix", PREFIX, "--strip")
        root = Path(staging, PREFIX.relative_to("/"))
        bundle(root)
        name = f"mirrorpid-{version_of(root)}-linux-{platform.machine()}-glibc{platform.libc_ver()[1]}.tar.gz"
        archive = Path(staging, name)
        normalized = ("--sort=name", "--owner=0", "--group=0", "--mode=u+rwX,go=rX")
        run("tar", *normalized, "-czf", archive, "-C", root.parent, root.name)
        print(archive.replace(options.output / name))


if __name__ == "__main__":
    main()
