"""Applications that keep running through switches, and what must be true of their records afterwards.

A program runs several roles, each named PROGRAM-ROLE, on the two partitions of the topic PROGRAM-in:

    idempotent, transactional           write NAME:NUMBER; every third transaction is aborted
    classic, static, consumer, assign   read and commit; `consumer` is the newer group protocol
    transform                           copies the topic to the topic NAME in transactions
    streams, newstreams                 count each producer's records into the topic NAME, exactly once

ROLE.2 is a second producer, or for measurements a second member of that role's group: the checks expect one.

Producers stop once the file stop-producers exists, and the others with stop-consumers. Each line of output is
MILLISECONDS EVENT NAME DETAILS.
"""

import collections
import contextlib
import itertools
import json
import pathlib
import re
import signal
import time

from tests.end_to_end import admin, client_programs, jvm, kafka_jars, topic_reader
from tests.support.process import Process, temporary_directory

PRODUCERS = ("idempotent", "transactional")
READERS = ("classic", "static", "consumer", "assign")
COUNTERS = ("streams", "newstreams")
_HERE = pathlib.Path(__file__).parent
_PROGRESS = ("acknowledged", "committed", "transformed", "counted")
_LINE = re.compile(r"(?m)^(\d{13}) (\w+) (\S+) ?(.*)\n")
# For each Fetch with read_committed, a broker reads all aborted transactions of the segment, with one system call
# each. After 40 minutes in one segment, that took a whole core.
_SHORT_SEGMENTS = {"segment.ms": 30_000}

Event = collections.namedtuple("Event", "time kind details")


def now():
    """On the clock of the events."""
    return time.time() * 1000


def java(version, source=_HERE / "Clients.java"):
    """The command for a program that is one file and may use Kafka Streams."""
    broker_jars, jars = kafka_jars.get(version), kafka_jars.get(version, "streams")
    classes = jvm.compile_class(version, source, "streams")
    # After the broker's jars, so that the JVM can use their shared classes.
    added = sorted(jar for jar in jars.glob("*.jar") if not (broker_jars / jar.name).exists())
    return [*jvm.command(version, "-Xmx256m", classes=":".join(map(str, [*added, classes]))), source.stem]


def librdkafka():
    return [client_programs.python_with("confluent-kafka"), _HERE / "confluent_clients.py"]


def franz_go():
    return client_programs.go_program("switching")


def committed_records(cluster, topic):
    """{partition: [record, ...]}, without those of aborted and open transactions."""
    partitions = {}
    for partition, batches in topic_reader.read_batches(cluster, topic).items():
        records, undecided = [], collections.defaultdict(list)
        for batch in batches:
            if batch.is_control:
                is_commit = batch.read_records()[0].key[2:4] == b"\0\1"
                ended = undecided.pop(batch.producer_id, [])
                records += ended if is_commit else []
            elif batch.count:
                (undecided[batch.producer_id] if batch.is_transactional else records).extend(batch.read_records())
        partitions[partition] = sorted(records, key=lambda record: record.offset)
    return partitions


class Applications:
    def __init__(self, deployment, java_settings=None, librdkafka_settings=None, session_ms=15_000, bootstrap=None,
                 pause_ms=50, transform_settings=None):
        self._deployment = deployment
        self.directory = temporary_directory("mirrorpid-applications-")
        address = bootstrap or deployment.bootstrap
        bootstrap = {"bootstrap.servers": address}
        lines = (f"{key}={value}\n" for key, value in ((java_settings or {}) | bootstrap).items())
        (self.directory / "java.properties").write_text("".join(lines))
        (self.directory / "librdkafka.json").write_text(json.dumps((librdkafka_settings or {}) | bootstrap))
        (self.directory / "transform.json").write_text(json.dumps(transform_settings or {}))
        (self.directory / "bootstrap").write_text(address)
        (self.directory / "session-ms").write_text(str(session_ms))
        (self.directory / "heartbeat-ms").write_text(str(session_ms // 15))  # the ratio of Kafka's defaults
        (self.directory / "pause-ms").write_text(str(pause_ms))
        self._roles, self._processes = {}, {}
        self._events, self._errors = collections.defaultdict(list), []
        self._parsed, self._progress = collections.Counter(), collections.Counter()

    def close(self):
        for process in self._processes.values():
            process.kill()

    def start(self, cluster, name, program, roles):
        for topic in ("in", *(role for role in roles if role in ("transform", *COUNTERS))):
            cluster.create_topic(f"{name}-{topic}", 2, _SHORT_SEGMENTS, replication_factor=min(len(cluster.nodes), 3))
        admin.committed(cluster, "none", "none")  # loads the coordinator: librdkafka's committed() fails until then
        self._roles[name] = roles
        self._processes[name] = Process([*program, self.directory, name, *roles], self.directory / f"{name}.log")

    @contextlib.contextmanager
    def losing_brokers(self):
        """Meanwhile a commit may fail: librdkafka gives it up after a session timeout without a coordinator."""
        marker = self.directory / "brokers-are-killed"
        marker.touch()
        try:
            yield
        finally:
            marker.unlink()

    def restart_proxy(self, *instances):
        """Waits for progress afterwards. Until then, librdkafka's `transform` may replace a producer that hangs."""
        marker = self.directory / "proxy-restarts"
        marker.touch()
        self._deployment.restart(*instances)
        self.wait_for_progress()
        marker.unlink()

    @contextlib.contextmanager
    def suspended(self):
        """Meanwhile no program sends a request."""
        for process in self._processes.values():
            process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            for process in self._processes.values():
                process.send_signal(signal.SIGCONT)

    def names(self, *roles):
        everyone = ((name, role) for name, own in self._roles.items() for role in own)
        return [f"{name}-{role}" for name, role in everyone if not roles or role.partition(".")[0] in roles]

    def events(self):
        """By the role's name."""
        for name, process in self._processes.items():
            with process.log_path.open("rb") as log:
                log.seek(self._parsed[name])
                text = log.read()
            text = text[: text.rfind(b"\n") + 1]
            self._parsed[name] += len(text)
            for moment, kind, role, details in _LINE.findall(text.decode(errors="replace")):
                self._events[role].append(Event(int(moment), kind, details))
                self._progress[role] += kind in _PROGRESS
                self._errors += [(role, details)] * (kind == "error")
        return self._events

    def _wait(self, is_done, names, what):
        """Until `is_done(name, events)` holds for all names."""
        pending = list(names)

        def are_done():
            events = self.events()
            assert not self._errors, f"{self._errors}\n{self._deployment.logs()}"
            for process in self._processes.values():
                assert not process.exit_code, process.log_tail()
            pending[:] = [name for name in pending if not is_done(name, events[name])]
            return not pending

        try:
            self._deployment.wait(are_done, what)
        except TimeoutError as error:
            raise TimeoutError(f"{pending}: {error}") from None

    def wait_for_progress(self, *roles):
        self.events()
        before = self._progress.copy()
        self._wait(lambda name, _: self._progress[name] > before[name] + 10, self.names(*roles), "progress")

    def longest_pauses(self, since):
        """The seconds for which each role has made no progress, at most, since a time in milliseconds."""
        pauses = {}
        for name, events in self.events().items():
            times = [one.time for one in events if one.kind in _PROGRESS and one.time >= since]
            pauses[name] = max(later - earlier for earlier, later in itertools.pairwise(times)) / 1000
        return pauses

    def stop(self, kind, names):
        (self.directory / f"stop-{kind}").touch()
        self._wait(lambda _, events: any(one.kind == "stopped" for one in events), names, f"the {kind} to stop")

    def finish_and_check(self, test, cluster, spared=True):
        """With `spared`, no member may have lost partitions, failed to commit or read twice."""
        self.stop("producers", self.names(*PRODUCERS))
        for program, roles in self._roles.items():
            stored = committed_records(cluster, f"{program}-in")
            for role in roles:
                with test.subTest(role=f"{program}-{role}"):
                    self._check(test, cluster, role, f"{program}-{role}", stored)
                    # For franz-go, see "Groups" in docs/switch.md.
                    if spared and not (program.endswith("franz") and role == "transform"):
                        self._check_spared(test, f"{program}-{role}")
        self.stop("consumers", self.names())

    def _check(self, test, cluster, role, name, stored):
        if role.partition(".")[0] in PRODUCERS:
            self._check_producer(test, name, stored)
        elif role in READERS:
            self._check_reader(test, name, stored)
        else:
            total = sum(map(len, stored.values()))
            self._wait(lambda *_: sum(map(len, committed_records(cluster, name).values())) >= total, [name], "results")
            results = committed_records(cluster, name)
            (self._check_copy if role == "transform" else self._check_counts)(test, stored, results)

    def _check_spared(self, test, name):
        read, disturbances = set(), []
        for event in self.events()[name]:
            if event.kind in ("lost", "rebalanced") or (event.kind == "read" and event.details in read):
                disturbances.append(event)
            elif event.kind == "read":
                read.add(event.details)
        if disturbances:  # assertEqual would abbreviate them
            test.fail(f"{len(disturbances)} disturbances (`read`: a second time), first {disturbances[:4]}")

    def _check_producer(self, test, name, stored):
        """Every acknowledged record is there once and in order, and no other."""
        acknowledged = sorted(int(one.details) for one in self.events()[name] if one.kind == "acknowledged")
        test.assertGreater(len(acknowledged), 20)
        for partition, records in stored.items():
            numbers = [int(one.value.split(b":")[1]) for one in records if one.key == name.encode()]
            test.assertEqual(numbers, [number for number in acknowledged if number % 2 == partition])

    def _check_reader(self, test, name, stored):
        """It skips no record, and reads none again that it has committed."""

        def positions(events, *kinds):
            return [(one.kind, *map(int, one.details.split())) for one in events if one.kind in kinds]

        ends = {("read", partition, records[-1].offset) for partition, records in stored.items()}
        self._wait(lambda _, events: ends <= set(positions(events, "read")), [name], "the last records")
        committed, read = collections.Counter(), set()
        for kind, partition, offset in positions(self.events()[name], "read", "committed"):
            if kind == "committed":
                committed[partition] = offset
            else:
                test.assertGreaterEqual(offset, committed[partition], f"read below its commit in {partition}")
                read.add((partition, offset))
        test.assertEqual(read, {(partition, one.offset) for partition, records in stored.items() for one in records})

    @staticmethod
    def _check_copy(test, stored, results):
        for partition, records in stored.items():
            test.assertEqual([one.value for one in results[partition]], [one.value for one in records])

    @staticmethod
    def _check_counts(test, stored, results):
        totals = collections.Counter(one.key for records in stored.values() for one in records)
        for key, total in totals.items():
            counts = [int(one.value) for records in results.values() for one in records if one.key == key]
            test.assertEqual(counts, list(range(1, total + 1)))
