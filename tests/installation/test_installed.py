"""The program mirrors a topic outside the checkout when installed from the tarball, the .deb or a git clone.

The packages are made from the build directory of $MIRRORPID. The clone is built from the last commit.
"""

import hashlib
import json
import pathlib
import re
import shutil
import subprocess
import unittest

from tests.end_to_end import copying, kafka
from tests.support import mirrorpid
from tests.support.process import temporary_directory

SOURCE = kafka.Cluster("4.4.0")
DESTINATION = kafka.Cluster("4.4.0")
TIMEOUT = 7200  # seconds; the longest command is a whole build
GLIBC = {"libc.so.6", "libm.so.6", "libresolv.so.2", "libdl.so.2", "libpthread.so.0", "librt.so.1"}


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False, **options)
    if result.returncode != 0:
        raise AssertionError(f"{command}: exit code {result.returncode}\n{(result.stdout + result.stderr)[-4000:]}")
    return result.stdout


def setUpModule():
    kafka.start_all([SOURCE, DESTINATION])
    for cluster in (SOURCE, DESTINATION):
        unittest.addModuleCleanup(cluster.close)


class Installed(unittest.TestCase):
    def setUp(self):
        self.directory = temporary_directory("installed-").resolve()
        self.build = mirrorpid.program().resolve().parent

    def assert_mirrors(self, prefix, topic):
        SOURCE.create_topic(topic, 2)
        copying.write_all_kinds(SOURCE, topic, 100)
        for words in (("mirror", "--once"), ("verify",)):
            clusters = ("--from", SOURCE.bootstrap[0], "--to", DESTINATION.bootstrap[0])
            run(prefix / "bin/mirrorpid", *words, *clusters, topic, cwd=self.directory, env={})
        expected = copying.read(SOURCE, "read_committed", topic)
        self.assertEqual(copying.read(DESTINATION, "read_uncommitted", topic), expected)

    def test_tarball(self):
        archive = run(mirrorpid.REPOSITORY / "scripts/package/tarball.py", self.build, self.directory).strip()
        run("tar", "-xf", archive, "-C", self.directory)
        root = (self.directory / "mirrorpid").rename(self.directory / "another name")
        program, libraries, documents = root / "bin/mirrorpid", root / "lib/mirrorpid", root / "share/doc/mirrorpid"

        listing = run("ldd", program, libraries / "sasl2/libgssapiv2.so", libraries / "ossl-modules/legacy.so")
        external = {name for name, path in re.findall(r"(\S+) => (.*)", listing) if not path.startswith(str(root))}
        self.assertEqual(external - GLIBC, set())

        own, *packages = json.loads((documents / "mirrorpid.spdx.json").read_text())["packages"]
        self.assertEqual(own["checksums"][0]["checksumValue"], hashlib.sha256(program.read_bytes()).hexdigest())
        licensed = {path.stem for path in documents.glob("licenses/*.txt")}
        self.assertEqual({package["name"] for package in packages}, licensed)
        self.assertIn("libsasl2-modules-gssapi-mit", licensed)
        self.assert_mirrors(root, "from-tarball")

    def test_deb(self):
        """Unpacks the package, to leave this system unchanged. scripts/package/try.sh installs it with apt."""
        run("cpack", "--config", self.build / "CPackConfig.cmake", "-B", self.directory)
        (package,) = self.directory.glob("*.deb")
        root = self.directory / "root"
        run("dpkg-deb", "--extract", package, root)
        self.assertEqual(sorted(path.name for path in root.iterdir()), ["etc", "usr"])
        run(root / "usr/bin/mirrorpid", "check", "--config", root / "etc/mirrorpid/example.yaml")
        self.assert_mirrors(root / "usr", "from-deb")

    def test_clone(self):
        if not (mirrorpid.REPOSITORY / ".git").exists():
            self.skipTest("this source tree is not a git checkout")
        clone, prefix = self.directory / "clone", self.directory / "prefix"
        run("git", "clone", mirrorpid.REPOSITORY.as_uri(), clone)
        # Unoptimised, to save time: the other tests cover the release build.
        run("cmake", "-B", "build", "-G", "Ninja", "-DCMAKE_BUILD_TYPE=None", cwd=clone)
        run("cmake", "--build", "build", "--parallel", run(clone / "scripts/jobs.sh").strip(), cwd=clone)
        run("cmake", "--install", "build", "--prefix", prefix, cwd=clone)
        shutil.rmtree(clone)
        self.assert_mirrors(prefix, "from-clone")

    def test_cmake_writes_only_below_the_prefix(self):
        prefix = pathlib.Path("/home/a user/local")
        run("env", f"DESTDIR={self.directory}", "cmake", "--install", self.build, "--prefix", prefix)
        written = {"/" / path.relative_to(self.directory) for path in self.directory.rglob("*") if path.is_file()}
        self.assertEqual({path for path in written if not path.is_relative_to(prefix)}, set())
        self.assertEqual(set(map(str, written)), set((self.build / "install_manifest.txt").read_text().splitlines()))
        unit = self.directory / prefix.relative_to("/") / "lib/systemd/system/mirrorpid.service"
        self.assertIn(f'ExecStart="{prefix}/bin/mirrorpid" serve', unit.read_text())
