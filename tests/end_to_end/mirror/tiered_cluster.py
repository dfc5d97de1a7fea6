"""A cluster with tiered storage whose remote reads a test can slow down."""

import contextlib
import pathlib

from tests.end_to_end import jvm
from tests.end_to_end.mirror.replicated_cluster import ReplicatedCluster
from tests.support.process import wait_until

_STORAGE = pathlib.Path(__file__).with_name("DirectoryStorage.java")
_TIMEOUT = 300  # seconds


class TieredCluster(ReplicatedCluster):
    def _properties(self, node):
        return super()._properties(node) | {
            "remote.log.storage.system.enable": "true",
            "remote.log.storage.manager.class.name": _STORAGE.stem,
            "remote.log.storage.manager.class.path": jvm.compile_class(self.version, _STORAGE),
            "rsm.config.directory": self._remote_directory,
            "remote.log.metadata.manager.listener.name": "PLAINTEXT",
            "rlmm.config.remote.log.metadata.topic.num.partitions": 1,
            "rlmm.config.remote.log.metadata.topic.replication.factor": len(self.nodes),
            "remote.log.manager.task.interval.ms": 500,
            "log.retention.check.interval.ms": 1000,
            "log.initial.task.delay.ms": 500,
        }

    @property
    def _remote_directory(self):
        return self.directory / "remote"

    def wait_offloaded(self, topic, offset):
        """Waits until no broker has a local segment of partition 0 with records before `offset`."""

        def is_offloaded():
            return all(int(path.stem) >= offset for node in self.nodes for path in self.segments(topic, 0, node))

        wait_until(is_offloaded, _TIMEOUT, f"{topic} to be only in remote storage up to offset {offset}")

    @contextlib.contextmanager
    def slow_remote_reads(self, milliseconds):
        """Yields a function that counts the delayed reads. After remote.fetch.max.wait.ms, 500 by default, a broker
        responds to a Fetch with no error and no records."""
        counter = self._remote_directory / "delayed-reads"
        counter.write_bytes(b"")
        unfinished = self._remote_directory / "delay.unfinished"
        unfinished.write_text(str(milliseconds))
        delay = unfinished.replace(self._remote_directory / "delay")
        try:
            yield lambda: counter.stat().st_size
        finally:
            delay.unlink()
