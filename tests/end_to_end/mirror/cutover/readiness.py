"""What stands between a complete copy and a working cutover: ACLs of a newer Kafka, new partitions, missing copies."""

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.site import TRANSACTIONAL_ID
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.secured import ALLOW, DENY, READ, TOPIC, WRITE
from tests.support.findings import full_text

_TWO_PHASE_COMMIT = 15  # an operation


@scenario(long=["promote", "failover"])
def an_acl_that_the_destination_does_not_know_is_skipped_and_named_by(drill, name):
    writer, transactional_id = f"User:{drill.topic}-writer", f"pay-{drill.topic}"
    drill.begin_at_the("newer")
    drill.use_acls()
    drill.a.add_acl(TOPIC, drill.topic, writer, "*", WRITE, ALLOW)
    for operation in (WRITE, _TWO_PHASE_COMMIT):
        drill.a.add_acl(TRANSACTIONAL_ID, transactional_id, writer, "*", operation, ALLOW)
    drill.mirrored()
    skipped = [one for one in drill.report(name).json()["findings"] if one["code"] == "acls"]
    drill.assertIn("TwoPhaseCommit", full_text(skipped))
    drill.assert_failed_over()
    drill.assertEqual(drill.b.acls(transactional_id), {(writer, "*", WRITE, ALLOW)})


@scenario()
def an_allow_is_withheld_if_the_destination_cannot_enforce_its_deny(drill):
    """Kafka 3.9 accepts a range of addresses as a host, but compares it as a string."""
    limited, other = ((f"User:{drill.topic}-{user}", "*", READ, ALLOW) for user in ("limited", "other"))
    drill.begin_at_the("newer")
    drill.use_acls()
    for acl in ((limited[0], "127.0.0.0/8", READ, DENY), limited, other):
        drill.a.add_acl(TOPIC, drill.topic, *acl)
    drill.mirrored()
    with drill.unchanged():
        for name in ("status", "promote"):
            drill.assertIn("127.0.0.0/8", drill.call(name, exit_code=3).output())
    for _ in range(2):
        drill.assertIn("127.0.0.0/8", drill.call("failover", exit_code=1).output())
    drill.assert_failed_over()
    drill.assertEqual(drill.b.acls(drill.topic) & {limited, other}, {other})


@scenario()
def a_partition_that_is_added_after_prepare_is_promoted_too(drill):
    drill.mirrored()
    drill.call("promote", "--prepare")
    admin.add_partitions(drill.a, drill.topic, 3)
    drill.wait(lambda: drill.a.ends(drill.topic) == [5, 5, 0], "the partition")
    drill.written.append([])
    (topic,) = drill.call("promote", "--commit", "--format", "json").json()["topics"]
    drill.assertEqual([row["end_offset"] for row in topic["partitions"]], [5, 5, 0])
    drill.assert_promoted()


@scenario(long=True)
def failover_names_a_listed_topic_without_a_copy_and_moves_the_others(drill):
    drill.mirrored()
    drill.assertIn(f"{drill.topic}-uncopied", drill.call("failover", f"{drill.topic}-uncopied", exit_code=1).output())
    drill.assert_failed_over()
