"""The program merges and mirrors topics outside the checkout when installed from the tarball, the .deb or a git clone.

The packages are made from a build of the preset `package`. The clone is built from the last commit.
"""

import hashlib
import json
import pathlib
import re
import shutil
import subprocess
import unittest

from tests.end_to_end import copying, kafka
from tests.end_to_end.merge import merge_service, merging
from tests.end_to_end.topic_reader import read_batches
from tests.support import kafka_batch, mirrorpid, packages
from tests.support.hardening import missing_protections
from tests.support.process import temporary_directory, wait_until

SOURCE = kafka.Cluster("4.4.0")
OTHER_SOURCE = kafka.Cluster("4.4.0")
DESTINATION = kafka.Cluster("4.4.0")
MONITORING = mirrorpid.REPOSITORY / "docker/monitoring"
TIMEOUT = 7200  # seconds; the longest command is a whole build
GLIBC = {"libc.so.6", "libm.so.6", "libresolv.so.2", "libdl.so.2", "libpthread.so.0", "librt.so.1"}


def run(*command, **options):
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False, **options)
    if result.returncode != 0:
        raise AssertionError(f"{command}: exit code {result.returncode}\n{(result.stdout + result.stderr)[-4000:]}")
    return result.stdout


def files_below(folder):
    return {path.relative_to(folder) for path in folder.rglob("*") if path.is_file()}


def setUpModule():
    packages.build()  # before the brokers take their memory
    kafka.start_all([SOURCE, OTHER_SOURCE, DESTINATION])
    for cluster in (SOURCE, OTHER_SOURCE, DESTINATION):
        unittest.addModuleCleanup(cluster.close)


class Installed(unittest.TestCase):
    def setUp(self):
        self.directory = temporary_directory("installed-").resolve()
        self.build = packages.build()

    def assert_works(self, prefix, topic):
        self.assertEqual(missing_protections(prefix / "bin/mirrorpid"), [])
        self.assert_merges(prefix, f"merged-{topic}")
        self.assert_mirrors(prefix, topic)

    def assert_has_manual_and_monitoring(self, root, prefix_url):
        """The alerts' links are those of an installation at `prefix_url`, wherever `root` is."""
        self.assertEqual(files_below(root / "share/doc/mirrorpid/docs"), files_below(mirrorpid.REPOSITORY / "docs"))
        dashboard = (root / "share/mirrorpid/dashboard.json").read_text()
        self.assertEqual(dashboard, (MONITORING / "dashboard.json").read_text())
        alerts = (root / "share/mirrorpid/alerts.yaml").read_text()
        self.assertIn(f"runbook_url: {prefix_url}/share/doc/mirrorpid/docs/runbook.md#mirrorpiddown\n", alerts)
        self.assertEqual(alerts, (MONITORING / "alerts.yaml").read_text().replace("file:///usr/", f"{prefix_url}/"))

    def assert_merges(self, prefix, topic):
        """Both sources have a batch of the same producer ID and sequence number."""
        sources = {"eu": SOURCE, "us": OTHER_SOURCE}
        for name, source in sources.items():
            source.create_topic(topic)
            batch = kafka_batch.build([(None, name.encode())], producer_id=5, producer_epoch=0, base_sequence=0)
            data = [{"name": topic, "partition_data": [{"index": 0, "records": batch}]}]
            with source.connect() as connection:
                connection.call("Produce", 9, {"topic_data": data})
        config = {
            "version": 1,
            "destination": {"bootstrap_servers": DESTINATION.bootstrap},
            "merges": [merge_service.entry(name, source, topic) for name, source in sources.items()],
        }
        file = self.directory / "mirrorpid.yaml"
        file.write_text(json.dumps(config))
        service = merging.start("serve", "--config", file, program=prefix / "bin/mirrorpid")
        self.addCleanup(service.kill)

        def is_merged():
            self.assertIsNone(service.exit_code, service.log_tail())
            return DESTINATION.leaders(topic) and DESTINATION.end_offset(topic, 0) == 2

        wait_until(is_merged, merging.TIMEOUT, "a record of each source")
        self.assertEqual(service.terminate(), 0, service.log_tail())
        self.assertEqual(len({batch.producer_id for batch in read_batches(DESTINATION, topic)[0]}), 2)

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

        own, *bundled = json.loads((documents / "mirrorpid.spdx.json").read_text())["packages"]
        self.assertEqual(own["checksums"][0]["checksumValue"], hashlib.sha256(program.read_bytes()).hexdigest())
        licensed = {path.stem for path in documents.glob("licenses/*.txt")}
        self.assertEqual({package["name"] for package in bundled}, licensed)
        self.assertIn("libsasl2-modules-gssapi-mit", licensed)
        self.assert_has_manual_and_monitoring(root, "file:///opt/mirrorpid")
        self.assert_works(root, "from-tarball")

    def test_deb(self):
        """Unpacks the package, to leave this system unchanged. scripts/package/try.sh installs it with apt."""
        run("cpack", "--config", self.build / "CPackConfig.cmake", "-B", self.directory)
        (package,) = self.directory.glob("*.deb")
        root = self.directory / "root"
        run("dpkg-deb", "--extract", package, root)
        self.assertEqual(sorted(path.name for path in root.iterdir()), ["etc", "usr"])
        run(root / "usr/bin/mirrorpid", "check", "--config", root / "etc/mirrorpid/example.yaml")
        self.assert_has_manual_and_monitoring(root / "usr", "file:///usr")
        self.assert_works(root / "usr", "from-deb")

    def test_clone(self):
        if not (mirrorpid.REPOSITORY / ".git").exists():
            self.skipTest("this source tree is not a git checkout")
        clone, prefix = self.directory / "clone", self.directory / "prefix"
        run("git", "clone", mirrorpid.REPOSITORY.as_uri(), clone)
        # The option gives the manual's commands the flags of the presets, so that ccache has every object file.
        run("cmake", "-B", "build/local", "-G", "Ninja", "-DWARNINGS_ARE_ERRORS=ON", cwd=clone)
        run("cmake", "--build", "build/local", "--parallel", run(clone / "scripts/jobs.sh").strip(), cwd=clone)
        run("cmake", "--install", "build/local", "--prefix", prefix, cwd=clone)
        shutil.rmtree(clone)
        self.assert_works(prefix, "from-clone")

    def test_cmake_writes_only_below_the_prefix(self):
        prefix = pathlib.Path("/home/a user/local")
        run("env", f"DESTDIR={self.directory}", "cmake", "--install", self.build, "--prefix", prefix)
        written = {"/" / path.relative_to(self.directory) for path in self.directory.rglob("*") if path.is_file()}
        self.assertEqual({path for path in written if not path.is_relative_to(prefix)}, set())
        self.assertEqual(set(map(str, written)), set((self.build / "install_manifest.txt").read_text().splitlines()))
        unit = self.directory / prefix.relative_to("/") / "lib/systemd/system/mirrorpid.service"
        self.assertIn(f'ExecStart="{prefix}/bin/mirrorpid" serve', unit.read_text())
        self.assert_has_manual_and_monitoring(self.directory / prefix.relative_to("/"), prefix.as_uri())
