"""Ordinary uses of Kafka that can look like faults to a merge or a mirror, and must raise no alarm."""

import concurrent.futures
import contextlib
import itertools
import pathlib
import threading
import time

from tests.end_to_end import admin
from tests.end_to_end.source_topics import produce, records
from tests.end_to_end.switch import applications
from tests.support.process import Process, temporary_directory, wait_until

SHARED, TRANSACTIONAL, APPEND_TIME, TIERED = "orders", "payments", "audit", "archive"
STREAMS_INPUT, STREAMS_OUTPUT = "clicks", "click-counts"
REPARTITION, CHANGELOG = "counter-counts-repartition", "counter-counts-changelog"
LASTING_TOPICS = (SHARED, TRANSACTIONAL, APPEND_TIME, TIERED, STREAMS_INPUT, STREAMS_OUTPUT, CHANGELOG)
NIGHTLY_RECORDS = 200

_SHARED_PARTITIONS = 3
_TIMEOUT = 300  # seconds


def _now():
    return int(time.time() * 1000)


class _Producer:
    """An idempotent producer for one partition."""

    def __init__(self, cluster, topic, partition=0):
        self._cluster, self._topic = cluster, topic
        self._options = {"partition": partition, "producer_id": admin.take_producer_id(cluster), "producer_epoch": 0}
        self._sequence = 0

    def send(self, count, label=None):
        batch = records(count, label or f"{self._cluster.cluster_id} {self._sequence}")
        produce(self._cluster, self._topic, batch, base_sequence=self._sequence, timestamp=_now(), **self._options)
        self._sequence += count


class Workloads:
    """They run inside a `with` block, at `busy`, which is a TieredCluster. Each of the `quiet` clusters has the topic
    SHARED too, with one record every four minutes. A nightly topic is deleted once `is_copied(topic)` is true."""

    def __init__(self, busy, quiet, is_copied):
        self._busy, self._quiet, self._is_copied = busy, quiet, is_copied
        self._stopping = threading.Event()
        self._tasks = []
        self.transactions = 0  # that were open for a whole minute
        self.deleted_topics = []

    def __enter__(self):
        """Returns when Streams has output, and the tiered topic's first records are only in remote storage."""
        self._create_topics()
        with contextlib.ExitStack() as stack:
            self._streams = self._start_streams()
            stack.callback(self._streams.terminate)
            pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(3 + len(self._quiet)))
            stack.callback(self._stopping.set)
            self._tasks = [pool.submit(task) for task in (self._write_steadily, self._transact, self._write_nightly)]
            self._tasks += [pool.submit(self._write_rarely, site) for site in self._quiet]
            wait_until(self._has_streams_output, _TIMEOUT, "the output of Streams")
            self._busy.wait_offloaded(TIERED, 1)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self._stack.close()
        for task in self._tasks:
            task.result()

    def check(self):
        """Raises the error of a workload that has failed."""
        if self._streams.exit_code is not None:
            raise AssertionError(f"Streams has exited with {self._streams.exit_code}\n{self._streams.log_tail()}")
        for task in self._tasks:
            if task.done():
                task.result()

    def have_all_happened(self):
        """Whether a long transaction has ended, a nightly topic is deleted, and Streams has purged records."""
        return self.transactions > 0 and bool(self.deleted_topics) and self._busy.start_offset(REPARTITION, 0) > 0

    def _create_topics(self):
        for site in (self._busy, *self._quiet):
            site.create_topic(SHARED, _SHARED_PARTITIONS)
        for topic in (TRANSACTIONAL, STREAMS_INPUT, STREAMS_OUTPUT):
            self._busy.create_topic(topic)
        self._busy.create_topic(APPEND_TIME, configs={"message.timestamp.type": "LogAppendTime"})
        tiered = {"remote.storage.enable": "true", "local.retention.ms": 1000, "segment.ms": 15_000}
        self._busy.create_topic(TIERED, configs=tiered)

    def _start_streams(self):
        directory = temporary_directory("streams-")
        java = applications.java(self._busy.version, pathlib.Path(__file__).with_name("ClickCounts.java"))
        return Process([*java, self._busy.bootstrap[0], STREAMS_INPUT, STREAMS_OUTPUT, directory], directory / "log")

    def _has_streams_output(self):
        self.check()
        return self._busy.end_offset(STREAMS_OUTPUT, 0)

    def _every(self, seconds):
        """Counts from 0 at that pace, until the workloads stop."""
        for number in itertools.count():
            if self._stopping.wait(seconds if number else 0):
                return
            yield number

    def _write_steadily(self):
        shared = [_Producer(self._busy, SHARED, partition) for partition in range(_SHARED_PARTITIONS)]
        others = [_Producer(self._busy, topic) for topic in (APPEND_TIME, TIERED)]
        clicks = _Producer(self._busy, STREAMS_INPUT)
        for _ in self._every(0.5):
            for producer in shared:
                producer.send(40)
            for producer in others:
                producer.send(2)
            clicks.send(5, "page")

    def _write_rarely(self, site):
        producer = _Producer(site, SHARED)
        for _ in self._every(240):
            producer.send(1)

    def _transact(self):
        """Every third transaction is aborted. Another producer's records wait behind the open transaction."""
        other = _Producer(self._busy, TRANSACTIONAL)
        for number in self._every(0):
            with admin.transaction(self._busy, TRANSACTIONAL, commits=number % 3 != 2) as producer:
                for step in itertools.islice(self._every(5), 13):  # at 0, 5, ... 60 s
                    options = producer | {"base_sequence": step, "timestamp": _now()}
                    produce(self._busy, TRANSACTIONAL, records(1, f"transaction {number} {step}"), **options)
                    other.send(1)
            if not self._stopping.is_set():
                self.transactions += 1

    def _write_nightly(self):
        for night in self._every(15):
            topic = f"export-{night}"
            self._busy.create_topic(topic)
            _Producer(self._busy, topic).send(NIGHTLY_RECORDS)
            if any(self._is_copied(topic) for _ in self._every(1)):
                self._busy.delete_topic(topic)
                self.deleted_topics.append(topic)
