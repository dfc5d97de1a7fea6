"""A cluster that starts on the files in clusters.tar.xz."""

import pathlib
import re
import shutil

from tests.end_to_end import admin, kafka, secured
from tests.end_to_end.mirror.cutover.site import Site

ARCHIVE = pathlib.Path(__file__).with_name("clusters.tar.xz")
CENTURY = 100 * 365 * 86_400_000  # ms; a retention that the fixtures do not outlive


class StoredSite(Site):
    def __init__(self, name):
        """`name` is "a" or "b"."""
        super().__init__("4.4.0", 1)
        self.name = name
        self.extra["offsets.retention.minutes"] = CENTURY // 60_000
        if name == "a":
            self.extra["log.retention.ms"] = CENTURY  # differs from B's, for a topic that has none of its own

    def _spawn(self, node, with_format):
        shutil.unpack_archive(ARCHIVE, self.directory)
        data = (self.directory / self.name).rename(self._data_path(node))
        self.cluster_id = re.search(r"cluster.id=(.*)", (data / "meta.properties").read_text())[1]
        return super()._spawn(node, with_format=False)

    def wait_ready(self):
        kafka.Cluster.wait_ready(self)  # the files have the ACLs, except for this upgrade step of 0.12
        for user in ("reader", "promoter"):
            secured.allow(self, {secured.CLUSTER: [secured.DESCRIBE]}, f"User:{user}")
        admin.committed(self, "none", "none")
