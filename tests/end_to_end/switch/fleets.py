"""Groups of many members with the same client id and their library's default settings, as pods have.

A fleet is a group named after its kind, and reads the numbers in the topic `numbers`:

    eager, cooperative   Java consumers
    consumer             the same with the newer group protocol
    exact, slowexact     cooperative Java loops that copy it to the topic KIND in transactions, the second 2 s each
    streams              exactly-once Streams instances that count each partition's records into the topic KIND
    sarama, franz        the Go libraries' consumer groups

Its program has the arguments DIRECTORY BOOTSTRAP KIND SIZE. Told `grow`, it starts three more members. Between `churn`
and `rest`, it starts one or stops the oldest every two seconds. Its events are `read` with MEMBER PARTITION OFFSET,
`restored` with MEMBER PARTITION COUNT, and `lost`.
"""

import collections

from tests.end_to_end import client_programs
from tests.end_to_end.switch import client
from tests.end_to_end.switch.applications import committed_records, now

TOPIC, PARTITIONS = "numbers", 20
_WITH_OUTPUT = ("exact", "slowexact", "streams")


def go_program():
    """Skips the test where Go is missing."""
    return client_programs.go_program("fleet")


class Fleet(client.Client):
    def __init__(self, deployment, cluster, kind, size):
        self.kind = kind
        if kind in _WITH_OUTPUT:
            cluster.create_topic(kind, PARTITIONS)
        program = go_program() if kind in ("sarama", "franz") else client.streams("Fleet", "4.4.0")
        super().__init__(deployment, program, deployment.bootstrap, kind, size)

    def _rows(self, kind, since=0):
        return [tuple(map(int, event.details.split())) for event in self.events(kind) if event.time > since]

    def wait_for_progress(self):
        since = now()
        self.wait(lambda: len({row[1] for row in self._rows("read", since)}) == PARTITIONS, f"{self.kind} to read")

    def wait_for_readers(self, count):
        def have_read():
            owners = {partition: member for member, partition, _ in self._rows("read")}
            return len(owners) == PARTITIONS and len(set(owners.values())) == count

        self.wait(have_read, f"{count} members of {self.kind} to read")

    def repeated(self, since):
        """The positions that it has read a second time since then."""
        counts = collections.Counter(row[1:] for row in self._rows("read"))
        return sorted({row[1:] for row in self._rows("read", since) if counts[row[1:]] > 1})

    def needless_restores(self, since):
        """Those of an instance that was also the last to process the partition."""
        last, needless = {}, []
        for event in sorted(self.events("read") + self.events("restored"), key=lambda one: one.time):
            member, partition, _ = event.details.split()
            if event.kind == "restored" and last.get(partition) == member and event.time > since:
                needless.append(event)
            if event.kind == "read" or last.get(partition) != member:
                last[partition] = member if event.kind == "read" else None
        return needless

    def check(self, test, cluster):
        """Once the input has ended. Nothing is skipped, and an output has each record once."""
        stored = committed_records(cluster, TOPIC)
        positions = {(partition, one.offset) for partition, records in stored.items() for one in records}
        self.wait(lambda: positions <= {row[1:] for row in self._rows("read")}, f"{self.kind} to read everything")
        if self.kind not in _WITH_OUTPUT:
            return
        self.wait(lambda: sum(map(len, committed_records(cluster, self.kind).values())) >= len(positions), "the output")
        for partition, records in committed_records(cluster, self.kind).items():
            expected = [int(one.value) for one in stored[partition]]
            if self.kind == "streams":
                expected = list(range(1, len(expected) + 1))
            test.assertEqual([int(one.value) for one in records], expected, f"partition {partition} of {self.kind}")
