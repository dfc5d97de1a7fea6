"""Cutovers of topics that were deleted, recreated, truncated, hidden or partly offline."""

import json

from tests.end_to_end import admin, secured
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.mirror.replication_cases import logs
from tests.support import kafka_batch


def adopted(drill):
    """Creates a copy whose topic record is younger than its records, as after an upgrade from 480e56f."""
    drill.mirrored()
    drill.b.produce("__mirrorpid_topics", [(drill.topic.encode(), None)])
    drill.once()
    drill.assertTrue(drill.b.topic_record(drill.topic)["adopted"])


def mirrored_with_sibling(drill):
    """Returns the name of a second topic that the commands' pattern selects."""
    sibling = f"{drill.topic}-sibling"
    drill.selection += ".*"
    drill.a.create_topic(sibling)
    drill.mirrored()
    return sibling


def hide(drill, site, topic):
    for user in ("User:promoter", "User:mirror"):
        secured.allow(site, {secured.TOPIC: [secured.DESCRIBE]}, user, topic, secured.DENY)
    site.create_topic(f"after-{drill.topic}")  # a broker that knows it has the ACLs too


def differing_offsets(drill):
    (mirror,) = drill.report("verify", exit_code=3).json()["mirrors"]
    return [example["offset"] for row in mirror["partitions"] for example in row["examples"]]


def assert_fails_over_at(drill, offsets, exit_code=0):
    (topic,) = drill.report("failover", exit_code=exit_code).json()["topics"]
    drill.assertEqual([row["end_offset"] for row in topic["partitions"]], offsets)


@scenario(long=True)
def cancel_does_not_take_a_hidden_topic_for_deleted(drill):
    drill.mirrored()
    drill.call("promote")
    hide(drill, drill.b, drill.topic)
    drill.selection += ".*"
    with drill.unchanged():
        drill.call("promote", "--cancel", exit_code=3)


@scenario()
def a_hidden_source_is_neither_ready_nor_promoted_nor_reversed(drill):
    hide(drill, drill.a, mirrored_with_sibling(drill))
    for name, code in (("status", 3), ("verify", 1), ("promote", 3)):
        unwrapped = drill.call(name, exit_code=code).text().replace("\n  ", " ")
        drill.assertRegex(unwrapped, "sibling.*may not be described")
    drill.call("failover")
    drill.turn()
    drill.assertRegex(drill.call("reverse", exit_code=3).output(), "sibling.*may not be described")


@scenario(long=True)
def failover_names_a_hidden_copy_and_moves_the_others(drill):
    sibling = mirrored_with_sibling(drill)
    hide(drill, drill.b, sibling)
    drill.assertEqual(drill.report("failover", exit_code=1).subjects("missing"), {sibling})
    drill.assert_failed_over()


@scenario(long=True)
def reverse_looks_past_the_holes_of_a_compacted_log_for_a_difference(drill):
    drill.mirrored({"cleanup.policy": "compact"}, partitions=1)
    drill.a.produce(drill.topic, logs.numbered(30))
    drill.call("failover")
    drill.b.produce(drill.topic, [(b"other", b"")])
    with admin.transaction(drill.b, drill.topic, commits=False) as transaction:
        drill.b.produce(drill.topic, logs.numbered(30), **transaction)
    last = drill.b.produce(drill.topic, [(b"last", b"")])
    drill.wait(lambda: drill.b.read(drill.topic)[-1].offset == last, "the abort marker")
    # With the cutover at A's end, B looks as if it was truncated and has grown again.
    record = drill.b.topic_record(drill.topic)
    record["cutover"]["offsets"] = drill.a.ends(drill.topic)
    drill.b.produce("__mirrorpid_topics", [(drill.topic.encode(), json.dumps(record).encode())])
    drill.turn()
    (topic,) = drill.report("reverse", exit_code=3).json()["topics"]
    drill.assertEqual(topic["partitions"][0]["diverged"]["from"], 5)


@scenario("delete", long=["compact"])
def copied_records_that_the_promoted_topic_lost_are_saved(drill, policy):
    drill.mirrored({"cleanup.policy": policy})
    drill.call("promote")
    drill.turn()
    drill.call("reverse")
    drill.assert_mirroring()
    # One more batch under the mirror's producer id is what A holds after an unclean election at B.
    last = drill.a.raw_batches(drill.topic, 0)[-1]
    producer = {"producer_id": last.producer_id, "producer_epoch": last.producer_epoch}
    lost = drill.a.produce(drill.topic, [(b"lost", b"")], base_sequence=last.base_sequence + last.count, **producer)
    file = drill.directory / "diverged.jsonl"
    drill.call("reverse", "--save-diverged", file, exit_code=3)
    drill.assertEqual(json.loads(file.read_text())["offset"], lost)


@scenario(long=True)
def verify_does_not_take_a_record_lost_in_a_failover_for_removed(drill):
    drill.mirrored({"cleanup.policy": "compact,delete"})
    lost = drill.a.append(drill.topic, kafka_batch.build([(b"key", b"lost")], timestamp=1))
    drill.call("failover")
    drill.b.produce(drill.topic, [(b"key", b"later")])
    drill.assertEqual(differing_offsets(drill), [lost])
    drill.assertEqual(drill.b.delete_records(drill.topic, lost + 1), 0)
    drill.assertEqual(differing_offsets(drill), [0, lost])


@scenario(long=True)
def failover_of_an_adopted_copy_leaves_out_what_applications_already_wrote(drill):
    adopted(drill)
    drill.b.produce(drill.topic, [(b"early", b"")])
    assert_fails_over_at(drill, drill.a.ends(drill.topic), exit_code=1)  # for the other producer's record


@scenario(long=True, exclusive=True)
def failover_with_an_offline_partition_seals_the_others_once(drill):
    drill.b.create_topic(drill.topic, 2, leaders=[1, 3])
    adopted(drill)
    drill.b.stop(3)
    try:
        drill.call("failover", "--timeout", "30s", exit_code=1)
        offset = drill.b.produce(drill.topic, [(b"application", b"")])
    finally:
        drill.b.start(3)
    drill.assertEqual(drill.b.state(drill.topic), "committed")
    drill.call("verify", exit_code=3)
    assert_fails_over_at(drill, drill.a.ends(drill.topic))
    drill.assertEqual(drill.b.ends(drill.topic)[0], offset + 1)


@scenario(long=True)
def failover_reports_no_lag_for_a_copy_whose_source_was_recreated(drill):
    drill.mirrored()
    drill.a.delete_topic(drill.topic)
    drill.create()
    drill.write()
    drill.call("mirror", "--once", exit_code=1)
    plan = drill.report("failover", "--dry-run")
    drill.assertEqual(plan.subjects("blocked"), {f"{drill.topic}-{partition}" for partition in range(2)})
    drill.assertEqual({row["lag"] for row in plan.json()["topics"][0]["partitions"]}, {None})
    # The mirror's remedy would delete the only copy of the former topic.
    drill.assertEqual({one["remedy"] for one in plan.json()["findings"] if one["code"] == "blocked"}, {""})


@scenario(long=True)
def the_copy_of_a_deleted_topic_is_named_and_left_out(drill):
    deleted = mirrored_with_sibling(drill)
    drill.a.delete_topic(deleted)
    drill.assertEqual(drill.report("promote").subjects("source_deleted"), {deleted})
    drill.turn()
    drill.assertEqual(drill.report("reverse").subjects("not_reversed"), {deleted})
    drill.assertEqual(drill.a.leaders(deleted), {})
    drill.assertEqual(drill.a.state(drill.topic), "mirroring")
