"""Records that only the old source has."""

import base64
import json

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.site import ACCEPTED
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.mirror.replication_cases import logs
from tests.support import kafka_batch
from tests.support.findings import full_text, warnings_in
from tests.support.kafka_batch import varint

_CONTENTS = [None, b"", bytes(range(256)), 'é"\\\n'.encode(), b"\xff\x00"]


def _encoded(key, value):
    return b"".join(varint(-1) if data is None else varint(len(data)) + data for data in (key, value))


def _saved(key, value):
    key, value = (None if data is None else base64.b64encode(data).decode() for data in (key, value))
    return {"key_base64": key, "value_base64": value}


def write_varied(drill, partition, count, transactional_id=None, **options):
    """Appends a batch with nulls, binary data and repeated headers at A. Returns what --save-diverged should write."""
    timestamp, payload, rows = logs.now(), b"", []
    for index in range(count):
        pair = _CONTENTS[index % 5], _CONTENTS[index // 5 % 5]
        headers = [(b"header", value) for value in _CONTENTS[: index % 4]]
        body = b"\0" + varint(-index) + varint(index) + _encoded(*pair) + varint(len(headers))
        body += b"".join(_encoded(*header) for header in headers)
        payload += varint(len(body)) + body
        rows.append(_saved(*pair) | {"timestamp": timestamp - index, "headers": [_saved(*one) for one in headers]})
    batch = kafka_batch.with_payload(kafka_batch.build(logs.numbered(count), timestamp=timestamp, **options), payload)
    first = drill.a.append(drill.topic, batch, partition, transactional_id)
    place = {"topic": drill.topic, "partition": partition}
    return [row | place | {"offset": offset} for offset, row in enumerate(rows, first)]


def assert_saved(drill, file, expected):
    lines = file.read_text().splitlines()
    drill.assertEqual(len(lines), len(expected))
    for line, row in zip(lines, expected, strict=True):
        drill.assertEqual(json.loads(line), row)


@scenario(exclusive=True)
def the_source_dies_with_1000_uncopied_records(drill):
    drill.mirrored({"compression.type": "gzip"})
    copied = drill.a.ends(drill.topic)
    lost = write_varied(drill, 0, 400)
    drill.a.produce_aborted(drill.topic)
    with admin.transaction(drill.a, drill.topic) as transaction:
        lost += write_varied(drill, 0, 300, **transaction)
    lost += write_varied(drill, 1, 300)
    ends = drill.a.ends(drill.topic)
    drill.a.kill(1)
    try:
        status = drill.start("status", "--format", "json")
        report = drill.call("failover", "--format", "json").json()
        drill.assertFalse(drill.finish(status, 3).json()["mirrors"][0]["source_reachable"])
    finally:
        drill.a.start(1)
    drill.assertEqual([row["end_offset"] for row in report["topics"][0]["partitions"]], copied)
    drill.assertIn("transactions may have arrived in part", full_text(warnings_in(report)))
    drill.assert_failed_over()
    drill.wait(lambda: drill.a.ends(drill.topic) == ends, "A to recover")
    with drill.unchanged():
        drill.assertIn("promoted", drill.call("mirror", "--once", exit_code=1).text())
    drill.turn()
    drill.write()

    file = drill.directory / "diverged.jsonl"
    with drill.unchanged():
        (topic,) = drill.call("reverse", "--format", "json", exit_code=3).json()["topics"]
        drill.assertEqual([row["diverged"]["records"] for row in topic["partitions"]], [700, 300])
        drill.call("reverse", "--save-diverged", file, "--recopy", "--dry-run")
        drill.assertFalse(file.exists())
        drill.call("reverse", "--save-diverged", file, exit_code=3)
    assert_saved(drill, file, lost)
    drill.call("reverse", "--recopy")
    drill.assert_complete(drill.a)
    drill.assert_mirroring()
    drill.call("verify")


@scenario()
def a_stray_record_is_saved_and_only_its_topic_is_recopied(drill):
    intact = f"{drill.topic}-intact"
    drill.selection += ".*"
    drill.a.create_topic(intact)
    intact_id = drill.a.metadata(intact)["topic_id"]
    drill.mirrored()
    drill.call("promote")
    admin.alter_configs(drill.a, drill.topic, {"max.message.bytes": 1_000_000})
    drill.wait(lambda: drill.a.probe(drill.topic) == ACCEPTED, "A to accept writes")
    stray = write_varied(drill, 0, 1)
    drill.turn()
    drill.write()
    with drill.unchanged():
        drill.assertIn("diverged from offset 5", drill.call("reverse", exit_code=3).output())
        unwritable = drill.directory / "missing" / "file"
        refused = drill.call("reverse", "--recopy", "--save-diverged", unwritable, exit_code=1)
        drill.assertIn("cannot write", refused.text())
    drill.assertEqual(drill.a.state(intact), "mirroring")
    file = drill.directory / "diverged.jsonl"
    file.write_text("from an earlier failover\n")
    report = drill.call("reverse", "--recopy", "--save-diverged", file, "--format", "json").json()
    drill.assertEqual(file.read_text(), "from an earlier failover\n")
    assert_saved(drill, drill.directory / report["diverged_file"], stray)
    drill.assertEqual(drill.a.metadata(intact)["topic_id"], intact_id)
    drill.assert_mirroring()


@scenario(long=True)
def a_stray_record_after_the_reversal_is_saved_alone(drill):
    drill.mirrored()
    drill.call("promote")
    drill.turn()
    drill.call("reverse")
    drill.assert_mirroring()
    stray = write_varied(drill, 0, 1)
    drill.write()
    file = drill.directory / "diverged.jsonl"
    with drill.unchanged():
        drill.call("reverse", "--save-diverged", file, exit_code=3)
    assert_saved(drill, file, stray)
    drill.call("reverse", "--recopy")
    drill.assert_mirroring()


@scenario(long=["unfenced", "fenced"])
def promote_does_not_confirm_a_lossy_failover_from_a_source_that_is(drill, condition):
    drill.mirrored()
    drill.write()
    drill.call("failover")
    if condition == "fenced":
        admin.alter_configs(drill.a, drill.topic, {"max.message.bytes": 0})
    with drill.unchanged():
        drill.assert_finds(drill.report("promote", exit_code=3), "promoted")


@scenario(long=True)
def a_copy_that_lost_its_first_records_is_not_promoted(drill):
    drill.mirrored()
    drill.write()
    drill.once()
    drill.assertEqual(drill.b.delete_records(drill.topic, 3), 0)
    with drill.unchanged():
        refused = drill.report("promote", exit_code=3)
    drill.assertEqual(refused.subjects("records_deleted"), {f"{drill.topic}-0"})
    drill.assertIsNone(refused.json()["writes_blocked_ms"])
