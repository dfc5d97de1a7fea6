"""Kafka's Java clients move from A to B and back, with the ACLs that the mirror has copied."""

import pathlib
import re

from tests.end_to_end import kafka_jars, secured
from tests.end_to_end.cutover.site import DENIED
from tests.end_to_end.cutover.suite import scenario
from tests.support.process import temporary_directory

_PRODUCERS = ("idempotent", "transactional")


class Applications:
    """One run of Applications.java at the drill's source, without local state."""

    def __init__(self, drill):
        self._drill = drill
        self._directory = temporary_directory("mirrorpid-applications-")
        java = [kafka_jars.java(), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"]
        java += [
            "-cp",
            f"{kafka_jars.get('4.4.0', 'streams')}/*",
            pathlib.Path(__file__).with_name("Applications.java"),
        ]
        self.process = drill.spawn(*java, drill.source.servers, secured.PASSWORD, drill.topic, self._directory)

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

    def promote(run):
        run.stop("consumers", "consumer", "streams")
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
