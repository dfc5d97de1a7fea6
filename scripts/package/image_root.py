"""Collects the files of the container image: the program, what it loads, and their licenses and package records."""

import argparse
import re
import shutil
import sys
from pathlib import Path

from scripts.package.tarball import (
    HEADER_ONLY_LIBRARIES,
    as_packaged,
    copy_licenses,
    files_to_bundle,
    ldd,
    packages_of,
    run,
)

CERTIFICATES = Path("/etc/ssl/certs/ca-certificates.crt")


def loaded_files(program: Path) -> list[Path]:
    """The libraries, the plugins and the loader, by the paths under which they are opened."""
    bundled = files_to_bundle(program).values()
    linked = re.findall(r"(/\S+) \(0x", ldd(program, *bundled))
    plugins = (path.parent.resolve() / path.name for path in bundled if str(path) not in linked)
    return sorted({*map(Path, linked), *plugins})


def place(root: Path, path: str | Path) -> Path:
    """Where an absolute path of the image is. Creates its directory."""
    target = root / Path(path).relative_to("/")
    target.parent.mkdir(parents=True, exist_ok=True)
    return target


def create(build: Path, root: Path) -> None:
    program = place(root, "/usr/local/bin/mirrorpid")
    run("strip", "-o", program, build / "mirrorpid")
    loaded = loaded_files(program)
    libraries = [as_packaged(path) for path in loaded]
    for path in (*loaded, CERTIFICATES, Path("/etc/os-release"), Path("/etc/debian_version")):
        shutil.copy(as_packaged(path), place(root, path))
    place(root, "/usr/lib/ssl/cert.pem").symlink_to(CERTIFICATES)
    place(root, "/etc/mirrorpid").mkdir()

    packages = packages_of(libraries) | {"ca-certificates"}
    for package in packages:  # vulnerability scanners look there in an image without dpkg
        place(root, f"/var/lib/dpkg/status.d/{package}").write_text(run("dpkg-query", "--status", package))
    documents = place(root, "/usr/share/doc/mirrorpid")
    run("cmake", "--install", build, "--component", "licenses", "--prefix", root / "usr")
    copy_licenses(packages | packages_of([*HEADER_ONLY_LIBRARIES]), documents / "licenses")
    sbom = Path(__file__).with_name("sbom.py")
    version = run(program, "version").split()[-1]
    run(sys.executable, sbom, program, version, documents / "mirrorpid.spdx.json", "--bundled", *libraries)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the build directory, such as build/package")
    parser.add_argument("root", type=Path, help="a new directory")
    options = parser.parse_args()
    create(options.build, options.root.resolve())
