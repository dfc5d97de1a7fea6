"""How long `promote` blocks writes, as a producer sees it."""

import json
import time

from tests.bench.mirror.cluster import Topics
from tests.bench.mirror.harness import Copy, Harness
from tests.bench.mirror.mirrors import Mirrorpid
from tests.bench.mirror.record_loads import batch
from tests.end_to_end import admin

_PARTITIONS = 10  # of each topic
_WRITE_INTERVAL = 0.1  # seconds
_MESSAGE_TOO_LARGE = 10


class _Producer:
    """Writes a record to one partition of every topic in each round, until the source refuses one."""

    def __init__(self, bench: Harness, topics: Topics) -> None:
        self.accepted_at = time.monotonic()  # when the last round began that was accepted whole
        self._bench = bench
        self._topics = topics
        self._rounds = 0

    def is_refused(self) -> bool:
        time.sleep(_WRITE_INTERVAL)
        self._rounds += 1
        began_at = time.monotonic()
        with self._bench.source.connect() as connection:
            responses = connection.call("Produce", 8, self.request())["responses"]
        errors = {row["error_code"] for topic in responses for row in topic["partition_responses"]} - {0}
        if errors - {_MESSAGE_TOO_LARGE}:
            raise RuntimeError(f"Produce failed with errors {sorted(errors)}")
        if not errors:
            self.accepted_at = began_at
        return bool(errors)

    def request(self) -> admin.Message:
        data = [{"index": self._rounds % _PARTITIONS, "records": batch(1, 100)}]
        return {"topic_data": [{"name": name, "partition_data": data} for name in self._topics]}


def _commit(bench: Harness, topics: Topics, offset: int) -> None:
    """Each topic has a group of the same name. The requests are pipelined, so that they fit into the fence's wait."""
    rows = [{"partition_index": index, "committed_offset": offset} for index in range(_PARTITIONS)]
    with bench.source.connect() as connection:
        for name in topics:
            connection.send("OffsetCommit", 7, {"group_id": name, "topics": [{"name": name, "partitions": rows}]})
        for name in topics:
            if any(row["error_code"] for row in connection.receive()["topics"][0]["partitions"]):
                raise RuntimeError(f"OffsetCommit failed for group {name}")


def promote(bench: Harness, load: str) -> None:
    """The block lasts from the last accepted write at the source to the first at the destination after the exit."""
    topics = {f"{load}-{index}": _PARTITIONS for index in range(bench.scaled(200))}
    bench.source.create_topics(topics)
    bench.source.append(topics, [batch(5, 100)])
    admin.committed(bench.source, load, load)  # loads the coordinator
    _commit(bench, topics, 1)
    command, producer = Mirrorpid(), _Producer(bench, topics)
    with bench.mirrorpid.copying(bench.relayed, topics, "--groups", f"{load}-.*"):
        bench.watch(bench.mirrorpid, topics, bench.source.end_offsets(topics))
        begin = time.monotonic()
        with command.running("promote", bench.relayed, topics, "--yes", "--format", "json") as output:
            bench.poll(lambda: producer.is_refused() or command.has_exited())
            _commit(bench, topics, 2)  # so that every group has to be copied while writes are blocked
            bench.poll(command.has_exited)
            cost = Copy(seconds=time.monotonic() - begin, cpu=command.cpu_seconds())
            admin.call(bench.destination, "Produce", 8, producer.request())
            blocked = time.monotonic() - producer.accepted_at
            reported = json.loads(output.read_text())["writes_blocked_ms"] / 1000
    if not producer.is_refused():
        raise RuntimeError("the source still accepts writes")
    if sum(bench.destination.end_offsets(topics)) != sum(bench.source.end_offsets(topics)) + len(topics):
        raise RuntimeError("the destination did not continue at the source's end offsets")
    for name in topics:
        if admin.committed(bench.destination, name, name) != dict.fromkeys(range(_PARTITIONS), 2):
            raise RuntimeError(f"the last offsets of group {name} were not copied")
    bench.row(load, command.name, f"writes blocked for {blocked:.1f} s (reported: {reported:.1f} s)", "10 s", cost)
