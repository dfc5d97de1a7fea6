"""`mirrorpid merge` as tests run it, and the records in a log as Kafka's own tool decodes them."""

import collections
import re

from tests.end_to_end import admin
from tests.support import mirrorpid
from tests.support.process import Process, temporary_directory

TIMEOUT = 300  # seconds

# `name` is the beginning of a value of `kafka_client load`, which differs by seed and index. `schema_id` is None
# unless an id comes before that. The tool prints values as text, so an id's bytes must be ASCII without line breaks.
Record = collections.namedtuple("Record", "name timestamp key producer_id producer_epoch codec headers schema_id")

_BATCH = re.compile(r"baseOffset: .* producerId: (\S+) producerEpoch: (\S+) .* isTransactional: (\w+) .*codec: (\w+)")
_RECORD = re.compile(
    r"\| offset: \d+ \w+Time: (\S+) .* headerKeys: \[(.*)\] key: (\S+) payload: (\x00.{4})?(seed-\d+-record-\d+)"
)


def start(*arguments, program=None):
    return Process([program or mirrorpid.program(), *arguments], temporary_directory("merge-") / "log")


def arguments(source, listener, *more):
    return ["merge", "--from", source.bootstrap[0], "--to", "{}:{}".format(*listener), *more]


def once(source, listener, *more, exit_code=0, program=None):
    """Returns the log."""
    process = start(*arguments(source, listener, "--once", *more), program=program)
    try:
        if process.wait(TIMEOUT) != exit_code:
            raise AssertionError(f"exit code {process.exit_code}")
        return process.log()
    except Exception as error:
        error.add_note(process.log_tail())
        raise
    finally:
        process.kill()


def committed_sum(source, group, *topics):
    return sum(max(offset, 0) for topic in topics for offset in admin.committed(source, group, topic).values())


def end_sum(cluster, *topics):
    return sum(cluster.end_offset(topic, partition) for topic in topics for partition in cluster.leaders(topic))


def _decode(lines):
    """The committed records of one partition in order, and the aborted ones."""
    records, aborted, open_transactions = [], set(), collections.defaultdict(list)
    for line in lines:
        if batch := _BATCH.match(line):
            producer_id, epoch, is_transactional, codec = int(batch[1]), int(batch[2]), batch[3] == "true", batch[4]
        elif "endTxnMarker: " in line:
            ended = open_transactions.pop(producer_id, [])
            aborted.update(ended if "endTxnMarker: ABORT" in line else ())
        elif record := _RECORD.match(line):
            schema_id = record[4] and int.from_bytes(record[4].encode(), "big")
            fields = record[5], int(record[1]), record[3], producer_id, epoch, codec, record[2], schema_id
            records.append(Record(*fields))
            if is_transactional:
                open_transactions[producer_id].append(records[-1])
    if open_transactions:
        raise AssertionError(f"transactions of {sorted(open_transactions)} are open")
    return [record for record in records if record not in aborted], aborted


def read_topics(cluster, *topics):
    """{topic: what read_records returns}, from one run of the tool."""
    leaders = {(topic, index): node for topic in topics for index, node in cluster.leaders(topic).items()}
    files = ",".join(str(path) for key, node in leaders.items() for path in cluster.segments(*key, node))
    lines = {key: [] for key in leaders}
    current = []
    for line in cluster.tool("DumpLogSegments", "--print-data-log", "--files", files).splitlines():
        if dumping := re.match(r"Dumping .*/([^/]+)-(\d+)/\d+\.log", line):
            current = lines[dumping[1], int(dumping[2])]
        current.append(line)
    decoded = {topic: {} for topic in topics}
    for (topic, partition), found in lines.items():
        decoded[topic][partition] = _decode(found)
    return decoded


def read_records(cluster, topic):
    """{partition: (committed records in order, set of aborted records)} in the leaders' segments."""
    return read_topics(cluster, topic)[topic]
