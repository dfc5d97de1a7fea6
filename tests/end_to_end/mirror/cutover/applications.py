"""Kafka's Java clients move from A to B and back, with the ACLs that the mirror has copied."""

import pathlib
import re

from tests.end_to_end import admin, secured
from tests.end_to_end.mirror.cutover.site import DENIED
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.switch.applications import java
from tests.support.process import temporary_directory

_PRODUCERS = ("idempotent", "transactional")
_TRANSACTION_KEY = 1


class Applications:
    """One run of a Java program of this folder at the drill's source, without local state."""

    def __init__(self, drill, program="Applications.java"):
        self._drill = drill
        self._directory = temporary_directory("mirrorpid-applications-")
        command = java("4.4.0", pathlib.Path(__file__).with_name(program))
        self.process = drill.spawn(*command, drill.source.servers, secured.PASSWORD, drill.topic, self._directory)

    def events(self, kind):
        return re.findall(rf"(?m)^{kind} (\S+)\n", self.process.output())

    def wait(self, condition, what):
        self._drill.wait(condition, what, self.process)

    def wait_for_more(self, kind):
        """Until there are new events of both producers' records."""
        seen = len(self.events(kind))
        self.wait(
            lambda: {value.split(":")[0] for value in self.events(kind)[seen:]} == {*_PRODUCERS}, f"{kind} records"
        )

    def stop(self, role, *names):
        (self._directory / f"stop-{role}").touch()
        self.wait(lambda: set(names) <= set(self.events("stopped")), f"the {role} to stop")


@scenario()
def applications_move_there_and_back_with_every_record_once(drill):
    counts = f"{drill.topic}-counts"
    topics = [drill.topic, counts, *(f"{drill.topic}-streams-counts-{kind}" for kind in ("changelog", "repartition"))]
    runs = []

    def events(kind):
        return [value for run in runs for value in run.events(kind)]

    def start_applications():
        counted = len(drill.source.read(counts))
        runs.append(run := Applications(drill))
        run.wait_for_more("consumed")
        run.wait(lambda: len(drill.source.read(counts)) > counted + 10, "Streams to commit")
        return run

    def has_members():
        request = {"states_filter": ["Stable", "PreparingRebalance", "CompletingRebalance"]}
        lists = [admin.call(drill.source, "ListGroups", 4, request, node) for node in drill.source.nodes]
        return any(group["group_id"].startswith(drill.topic) for listed in lists for group in listed["groups"])

    def promote(run):
        run.stop("consumers", "consumer", "streams")
        # Kafka Streams does not leave its group when it closes.
        run.wait(lambda: not has_members(), "the session of Streams to expire")
        run.wait_for_more("acknowledged")  # which only the other side's consumers will read
        drill.assertEqual(drill.destination.probe(drill.topic, "application"), DENIED)
        drill.checks_writers = True
        drill.call("promote")
        drill.finish(run.process)
        drill.assertCountEqual(run.events("fenced"), _PRODUCERS)
        drill.call("verify", "--groups", f"{drill.topic}.*")
        drill.turn()

    drill.selection += ".*"
    drill.use_acls()
    drill.create()
    drill.a.create_topic(counts)
    run = start_applications()
    ids = [drill.a.metadata(topic)["topic_id"] for topic in topics]
    mirror = drill.start("mirror")
    drill.wait(lambda: all(drill.b.state(topic) == "mirroring" for topic in topics), "the copies", mirror)
    promote(run)

    run = start_applications()
    drill.call("reverse")
    drill.start("mirror")
    promote(run)

    run = start_applications()
    run.wait_for_more("acknowledged")
    run.stop("producers", *_PRODUCERS)
    acknowledged = events("acknowledged")
    run.wait(lambda: set(events("consumed")) >= set(acknowledged), "the group to read everything")
    run.wait(lambda: len(drill.a.read(counts)) >= len(acknowledged), "Streams to count everything")
    run.stop("consumers", "consumer", "streams")

    stored = [record.value.decode() for records in drill.a.read_all(drill.topic) for record in records]
    drill.assertCountEqual(stored, acknowledged)
    drill.assertCountEqual(events("consumed"), acknowledged)
    for name in _PRODUCERS:
        total = sum(value.startswith(name) for value in acknowledged)
        counted = [int(record.value) for record in drill.a.read(counts) if record.key == name.encode()]
        drill.assertEqual(counted, list(range(1, total + 1)))
    drill.assertEqual([drill.a.metadata(topic)["topic_id"] for topic in topics], ids)


@scenario("older", long=["newer"])
def transactional_producers_that_never_stop_do_not_hang_at_a_source_that_is(drill, age):
    """Kafka 3.9 learns a transaction's partitions from AddPartitionsToTxn, and 4.x from Produce."""
    drill.begin_at_the(age)
    unrelated = f"beside-{drill.topic}"
    moving_ids, unrelated_ids = ([f"{topic}-{number}" for number in range(3)] for topic in (drill.topic, unrelated))

    def wait_for_more(kind, ids):
        seen = len(run.events(kind))
        run.wait(lambda: {one.split(":")[0] for one in run.events(kind)[seen:]} >= set(ids), f"{kind} of {ids}")

    def call(api, version, name, request):
        with drill.a.connect(admin.coordinator(drill.a, name, _TRANSACTION_KEY)) as connection:
            return connection.call(api, version, request)

    def is_settled(name):
        (row,) = call("DescribeTransactions", 0, name, {"transactional_ids": [name]})["transaction_states"]
        return row["transaction_state"] in ("Empty", "CompleteCommit", "CompleteAbort")

    def is_initialized(name):
        request = {"transactional_id": name, "transaction_timeout_ms": 60_000}
        return call("InitProducerId", 1, name, request)["error_code"] == 0

    drill.use_acls()
    drill.create()
    drill.a.admit_application(unrelated)
    drill.a.create_topic(unrelated, 2)
    drill.once()
    run = Applications(drill, "RetryingProducers.java")
    wait_for_more("acknowledged", moving_ids + unrelated_ids)
    drill.checks_writers = True
    drill.call("promote")
    drill.assert_fenced()
    for kind in ("failed", "initialized", "failed"):
        wait_for_more(kind, moving_ids)
    wait_for_more("acknowledged", unrelated_ids)
    run.wait(lambda: all(map(is_settled, moving_ids)), "the transactions to end")

    drill.turn()
    drill.call("reverse")
    wait_for_more("failed", moving_ids)
    wait_for_more("acknowledged", unrelated_ids)
    run.stop("producers", *moving_ids, *unrelated_ids)
    for name in moving_ids + unrelated_ids:
        drill.wait(lambda name=name: is_settled(name) and is_initialized(name), f"InitProducerId for {name}")
    drill.assertEqual(set(run.events("failed")), set(moving_ids))

    stored = [record.value.decode() for records in drill.b.read_all(drill.topic) for record in records]
    drill.assertCountEqual(stored, [value for value in run.events("acknowledged") if value.startswith(drill.topic)])
    drill.write()
    drill.once()
    drill.assertEqual(drill.a.read_all(drill.topic), drill.b.read_all(drill.topic))
    drill.assert_not_recopied()
