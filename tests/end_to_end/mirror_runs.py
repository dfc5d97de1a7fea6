"""A base class for tests that change clusters while `mirrorpid mirror` or `mirrorpid verify` runs."""

import contextlib
import signal
import unittest

from tests.end_to_end import admin, copying, log_events
from tests.support.process import Process, temporary_directory, wait_until

TIMEOUT = 180  # seconds


@contextlib.contextmanager
def paused(process):
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


def end_offsets(cluster, topic):
    """{partition: high watermark}, with None for a partition that has no leader; empty for an unknown topic."""
    return {
        partition: cluster.end_offset(topic, partition, leader) if leader >= 0 else None
        for partition, leader in cluster.leaders(topic).items()
    }


class MirrorRunTest(unittest.TestCase):
    """Subclasses set the two clusters."""

    source = None
    destination = None

    @property
    def mirror_group(self):
        """One for each test, so that no mirror waits for a member that an earlier test has killed."""
        return f"mirrorpid-{self.id().rpartition('.')[2]}"

    @contextlib.contextmanager
    def running(self, subcommand, *arguments, program=None):
        """Yields the process and kills it at the end. A failure inside the block shows the process's log."""
        default_program, *words = copying.command(subcommand, self.source, self.destination, *arguments)
        process = Process([program or default_program, *words], temporary_directory("mirror-") / "log")
        try:
            yield process
        except Exception as error:
            error.add_note(f"--- {' '.join(process.command)} (exit code {process.exit_code})\n{process.log_tail(200)}")
            raise
        finally:
            process.kill()

    def mirror(self, *arguments, program=None):
        return self.running("mirror", "--group", self.mirror_group, *arguments, program=program)

    def wait_for(self, process, condition, what):
        """Fails at once if the process exits first."""

        def holds():
            exit_code = process.exit_code
            if condition():
                return True
            self.assertIsNone(exit_code, f"the process exited while the test waited for {what}")
            return False

        wait_until(holds, TIMEOUT, what)

    def wait_copied(self, mirror, *topics):
        """Waits until the destination reaches the source's present end offsets."""
        for topic in topics:
            self._wait_topic_copied(mirror, topic)

    def _wait_topic_copied(self, mirror, topic):
        def source_ends():
            ends = end_offsets(self.source, topic)
            return None if None in ends.values() else ends

        wanted = wait_until(source_ends, TIMEOUT, f"the end offsets of {topic}")

        def is_copied():
            self.assertFalse(f"{log_events.PARTITION_STOPPED}{topic}-" in mirror.log(), f"{topic} has stopped")
            ends = end_offsets(self.destination, topic)
            return all(ends.get(partition) is not None and ends[partition] >= end for partition, end in wanted.items())

        self.wait_for(mirror, is_copied, f"{topic} to be copied up to {wanted}")

    def wait_stopped(self, mirror, topic, end_offset):
        """Waits until partition 0 stops, with its copy still at `end_offset`."""
        prefix = f"stopped {topic}-0: "

        def has_stopped():
            is_logged = prefix in mirror.log()
            self.assertEqual(self.destination.end_offset(topic, 0), end_offset, "the mirror went on copying")
            return is_logged

        self.wait_for(mirror, has_stopped, f"{topic} to stop")

    def wait_committed(self, mirror, group, topic, offsets):
        """Waits until the group has these {partition: offset} at the destination."""
        # An OffsetFetch of the test must not create the topic before the mirror has had to cope with its absence.
        self.wait_for(mirror, lambda: self.destination.leaders("__consumer_offsets"), "__consumer_offsets")
        what = f"{group} to be at {offsets} in the copy of {topic}"
        self.wait_for(mirror, lambda: admin.committed(self.destination, group, topic) == offsets, what)

    def assert_exits(self, process, exit_code):
        self.assertEqual(process.wait(TIMEOUT), exit_code)

    def assert_same(self, *topics):
        """Kafka's Java consumer and `verify` find the source's committed records in the copy, and no others."""
        expected = copying.read(self.source, "read_committed", *topics)
        self.assertEqual(copying.read(self.destination, "read_uncommitted", *topics), expected)
        with self.running("verify", *topics) as verify:
            self.assert_exits(verify, 0)
