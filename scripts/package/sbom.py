#!/usr/bin/env python3
"""What a program is linked with, as an SBOM (SPDX 2.3, JSON): each shared library that the loader finds for it, and the
Debian package and version that it comes from.

    scripts/package/sbom.py PROGRAM VERSION FILE [--bundled LIBRARY...]

With --bundled it lists these libraries of the system, of which the program ships copies.
"""

import argparse
import datetime
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess

LIBRDKAFKA_PIN = pathlib.Path(__file__).resolve().parents[2] / "cmake" / "librdkafka.cmake"
HEADER_ONLY = ("/usr/include/CLI/CLI.hpp", "/usr/include/boost/asio.hpp")


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def libraries(program):
    found = re.findall(r"^\s*(?:\S+ => )?(/\S+) \(0x", run("ldd", program), re.MULTILINE)
    return sorted({os.path.realpath(path) for path in found})


def owners(paths: list[str]) -> dict[str, list[str]]:
    """[package, source package, version, architecture] of each file that dpkg installed."""
    if not shutil.which("dpkg-query"):
        return {}
    # dpkg knows some files by their path from before /lib was merged into /usr.
    aliases = {alias: path for path in paths for alias in (path, path.removeprefix("/usr"))}
    found = subprocess.run(["dpkg-query", "--search", *aliases], capture_output=True, text=True).stdout
    packages = {aliases[alias]: package for package, alias in re.findall(r"^(\S+): (/.*)$", found, re.MULTILINE)}
    fields = "${binary:Package} ${Package} ${source:Package} ${Version} ${Architecture}\n"
    rows = run("dpkg-query", "--show", f"--showformat={fields}", *packages.values()).splitlines()
    details = {package: rest for package, *rest in map(str.split, rows)}
    return {path: details[package] for path, package in packages.items()}


def sha256(path):
    return hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest()


def release():
    """("debian", "12")"""
    values = dict(re.findall(r'^(\w+)="?([^"\n]*)', pathlib.Path("/etc/os-release").read_text(), re.MULTILINE))
    return values["ID"], values.get("VERSION_ID", "unstable")


def pinned_librdkafka() -> dict[str, object]:
    pin = dict(re.findall(r"^set\(librdkafka_(\w+) (\S+)\)$", LIBRDKAFKA_PIN.read_text(), re.MULTILINE))
    return {
        "SPDXID": "SPDXRef-librdkafka", "name": "librdkafka", "versionInfo": pin["version"],
        "licenseConcluded": "NOASSERTION", "licenseDeclared": "BSD-2-Clause",
        "downloadLocation": pin["url"].replace("${librdkafka_version}", pin["version"]),
        "sourceInfo": "the folder librdkafka of that archive, with the patches in cmake/librdkafka/",
        "checksums": [{"algorithm": "SHA256", "checksumValue": pin["sha256"]}],
        "externalRefs": [{
            "referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl",
            "referenceLocator": f"pkg:github/confluentinc/librdkafka@v{pin['version']}",
        }],
    }  # fmt: skip


def spdx_id(name: str) -> str:
    return f"SPDXRef-{re.sub('[^A-Za-z0-9.-]', '-', name)}"


def bill(program, version, bundled):
    distribution, number = release()
    moment = datetime.datetime.fromtimestamp(
        int(os.environ.get("SOURCE_DATE_EPOCH") or pathlib.Path(program).stat().st_mtime), datetime.timezone.utc
    )
    digest = sha256(program)
    unknown = {"downloadLocation": "NOASSERTION", "filesAnalyzed": False, "copyrightText": "NOASSERTION"}
    own = {
        "SPDXID": "SPDXRef-mirrorpid", "name": "mirrorpid", "versionInfo": version, "licenseConcluded": "Apache-2.0",
        "licenseDeclared": "Apache-2.0", "checksums": [{"algorithm": "SHA256", "checksumValue": digest}], **unknown,
    }  # fmt: skip
    packages = {}
    shared = sorted(map(os.path.realpath, bundled)) or libraries(program)
    owned = owners([*shared, *HEADER_ONLY])
    static = {owned[path][0] for path in HEADER_ONLY if path in owned}
    packages["librdkafka"] = unknown | pinned_librdkafka()
    static.add("librdkafka")
    for name in (os.path.basename(path) for path in shared if path not in owned):
        packages[name] = {"SPDXID": spdx_id(name), "name": name, "sourceInfo": f"not from dpkg: {name}", **unknown}
    for path, (name, source, installed, architecture) in owned.items():
        package = packages.setdefault(name, {
            "SPDXID": spdx_id(name), "name": name, "versionInfo": installed,
            "sourceInfo": f"source package {source}; libraries:", "licenseConcluded": "NOASSERTION",
            "licenseDeclared": "NOASSERTION", **unknown,
            "externalRefs": [{
                "referenceCategory": "PACKAGE-MANAGER", "referenceType": "purl",
                "referenceLocator": f"pkg:deb/{distribution}/{name.replace('+', '%2B')}@{installed.replace('+', '%2B')}"
                                    f"?arch={architecture}&distro={distribution}-{number}",
            }],
        })  # fmt: skip
        package["sourceInfo"] += f" {pathlib.Path(path).name}"
    links = [("DESCRIBES", "SPDXRef-DOCUMENT", own["SPDXID"])]
    links += [("STATIC_LINK" if name in static else "DYNAMIC_LINK", own["SPDXID"], spdx_id(name)) for name in packages]
    return {
        "spdxVersion": "SPDX-2.3", "dataLicense": "CC0-1.0", "SPDXID": "SPDXRef-DOCUMENT",
        "name": f"mirrorpid-{version}", "documentNamespace": f"urn:sha256:{digest}",
        "creationInfo": {"created": moment.strftime("%Y-%m-%dT%H:%M:%SZ"), "creators": ["Tool: mirrorpid-sbom"]},
        "packages": [own, *packages.values()],
        "relationships": [
            {"spdxElementId": one, "relationshipType": kind, "relatedSpdxElement": other} for kind, one, other in links
        ],
    }  # fmt: skip


if __name__ == "__main__":
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("program")
    parser.add_argument("version")
    parser.add_argument("file", type=pathlib.Path)
    parser.add_argument("--bundled", nargs="+", default=[])
    options = parser.parse_args()
    options.file.write_text(json.dumps(bill(options.program, options.version, options.bundled), indent=1) + "\n")
