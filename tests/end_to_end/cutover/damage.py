"""Cutovers of topics that were deleted, recreated, truncated, hidden or partly offline."""

import json

from tests.end_to_end import secured
from tests.end_to_end.cutover.site import DENIED
from tests.end_to_end.cutover.suite import scenario


def adopted(drill):
    """Creates a copy whose topic record is younger than its records, as after an upgrade from 480e56f."""
    drill.mirrored()
    drill.b.produce("__mirrorpid_topics", [(drill.topic.encode(), None)])
    drill.once()
    records = {record.key: record.value for record in drill.b.read("__mirrorpid_topics")}
    drill.assertTrue(json.loads(records[drill.topic.encode()])["adopted"])


def assert_fails_over_at(drill, offsets):
    (topic,) = drill.call("failover", "--format", "json").json()["topics"]
    drill.assertEqual([row["end_offset"] for row in topic["partitions"]], offsets)


@scenario()
def cancel_does_not_take_a_hidden_topic_for_deleted(drill):
    drill.mirrored()
    drill.call("promote")
    hiding = {secured.TOPIC: [secured.DESCRIBE, secured.WRITE]}
    secured.allow(drill.b, hiding, name=drill.topic, permission=secured.DENY)
    drill.wait(lambda: drill.b.probe(drill.topic) == DENIED, "the ACLs")
    drill.selection += ".*"
    with drill.unchanged():
        drill.finish(drill.start("promote", "--cancel"), 1, 3)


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


@scenario()
def verify_does_not_take_a_record_lost_in_a_failover_for_compacted(drill):
    drill.mirrored({"cleanup.policy": "compact"})
    drill.a.produce(drill.topic, [(b"key", b"lost")])
    drill.call("failover")
    drill.b.produce(drill.topic, [(b"key", b"later")])
    drill.assertIn("not copied before the promotion", drill.call("verify", exit_code=3).output())


@scenario()
def failover_of_an_adopted_copy_leaves_out_what_applications_already_wrote(drill):
    adopted(drill)
    drill.b.produce(drill.topic, [(b"early", b"")])
    assert_fails_over_at(drill, drill.a.ends(drill.topic))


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
    assert_fails_over_at(drill, drill.a.ends(drill.topic))
    drill.assertEqual(drill.b.ends(drill.topic)[0], offset + 1)


@scenario()
def failover_reports_no_lag_for_a_copy_whose_source_was_recreated(drill):
    drill.mirrored()
    drill.a.delete_topic(drill.topic)
    drill.create()
    drill.write()
    drill.call("mirror", "--once", exit_code=1)
    output = drill.call("failover", "--dry-run").output()
    drill.assertRegex(output, "had stopped.*recreated")
    drill.assertNotRegex(output, "lag 0|delete it")


@scenario()
def the_copy_of_a_deleted_topic_is_named_and_left_out(drill):
    deleted = f"{drill.topic}-deleted"
    drill.selection += ".*"
    drill.a.create_topic(deleted)
    drill.mirrored()
    drill.a.delete_topic(deleted)
    drill.assertIn(f"{deleted} is left out", drill.call("promote").output())
    drill.turn()
    drill.assertIn(f"{deleted} is left out", drill.call("reverse").output())
    drill.assertEqual(drill.a.state(drill.topic), "mirroring")
