"""A mirror continues the copies of earlier releases."""

from tests.end_to_end import admin, copying, source_topics
from tests.end_to_end.mirror import compacted_topics
from tests.end_to_end.mirror.cutover.site import DENIED
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.mirror.replication_cases import logs
from tests.end_to_end.stored.site import CENTURY

RETENTION = {"retention.ms": str(CENTURY), "retention.bytes": str(2**30)}
SETTINGS = {**RETENTION, "max.message.bytes": "500000"}  # of the source of each copy with ACLs


def resume(drill, topic):
    """Gives the drill a stored topic that has a copy, in place of one of its own."""
    drill.topic = drill.selection = topic
    drill.group, drill.mirror_group = f"{topic}-group", f"mirrorpid-{topic}"
    drill.mirror_options = ["--groups", f"{topic}.*"]
    drill.written = [[(record.offset, record.key) for record in records] for records in drill.a.read_all(topic)]
    drill.position = admin.committed(drill.a, drill.group, topic)
    drill.original_id, drill.copy_id = (site.metadata(topic)["topic_id"] for site in (drill.a, drill.b))
    drill.assertTrue(any(drill.written) and drill.b.leaders(topic), f"{topic} is not in the archive")


def resume_with_acls(drill, topic):
    """The ledger holds back the application's right to write to the copy."""
    resume(drill, topic)
    drill.source_user = "mirror"
    drill.mirror_options.append("--acls")


def assert_same_copy(drill):
    drill.assertEqual(drill.b.metadata(drill.topic)["topic_id"], drill.copy_id)
    drill.assert_complete(drill.b)


@scenario()
def logs_of_0_1_are_adopted_and_only_appended_to(drill):
    """The copies end with markers, have markers between records, start with padding, and have only padding."""
    resume(drill, "0_1-logs-transactional")
    others = [f"0_1-logs-{kind}" for kind in ("compacted", "trimmed", "emptied")]
    drill.mirror_group, topics = "mirrorpid-0_1-logs", [drill.topic, *others]

    def snapshot(topic):
        start = drill.b.start_offset(topic, 0)
        batches = [batch.data for batch in drill.b.raw_batches(topic, 0) if batch.last_offset >= start]
        return [drill.b.metadata(topic)["topic_id"], start, *batches]

    snapshots = {topic: snapshot(topic) for topic in topics}
    for topic in topics:
        for commit in (True, False):
            source_topics.produce_transaction(drill.a, topic, logs.numbered(10, "new"), commit)
    drill.call("mirror", *others, "--once")
    for topic, before in snapshots.items():
        drill.assertEqual(snapshot(topic)[: len(before)], before, topic)
        drill.assertEqual(drill.b.state(topic), "mirroring")
    expected = copying.read(drill.a, "read_committed", *topics)
    drill.assertEqual(copying.read(drill.b, "read_uncommitted", *topics), expected)
    drill.call("verify", *others)


@scenario()
def a_copy_of_0_1_follows_the_log_start_only_on_request(drill):
    resume(drill, "0_1-adopted")
    fresh = "fresh"
    drill.a.create_topic(fresh)
    drill.a.produce(fresh, logs.numbered(100))
    drill.a.delete_records(drill.topic, 90)

    def wait_for_log_start(mirror, topic, offset):
        drill.wait(lambda: drill.b.start_offset(topic, 0) == offset, f"the start of {topic}", mirror)

    # The second run finds a topic record, which must still say that the copy was adopted.
    for run, offset in enumerate((50, 90)):
        drill.write()
        mirror = drill.start("mirror", fresh)
        drill.wait_copied(mirror)
        drill.wait_copied(mirror, fresh)
        drill.a.delete_records(fresh, offset)
        wait_for_log_start(mirror, fresh, offset)  # proves that the mirror has compared the log starts
        drill.assertEqual(mirror.terminate(), 0)
        drill.assertEqual(drill.b.start_offset(drill.topic, 0), 0)
        if run == 0:
            drill.assertRegex(mirror.log(), "warn.*follow_log_start")
    wait_for_log_start(drill.start("mirror", "--follow-log-start", "on"), drill.topic, 90)


@scenario("seeding", "rolling", "cleaning")
def seeding_of_0_2_continues_from_the_phase(drill, state):
    resume(drill, f"0_2-seeding-{state}")
    drill.assertEqual(drill.b.state(drill.topic), state)
    drill.once()
    drill.assertEqual(drill.b.metadata(drill.topic)["topic_id"], drill.copy_id)
    compacted_topics.assert_seeded(drill, drill.a, drill.b, drill.topic)
    drill.call("verify")


@scenario("0_2", "0_3", "0_4", "0_5", "0_6", "0_8", "0_10")
def a_mirror_continues_a_copy_of(drill, release):
    resume_with_acls(drill, f"{release}-copy")
    drill.assertNotIn("the lag is unknown", drill.call("failover", "--dry-run").text())  # the reports have it
    if release in ("0_2", "0_3", "0_4"):  # their mirrors did not hold offsets back
        drill.assertIn("[may_skip]", drill.call("status", exit_code=3).text())
    else:
        drill.call("status")
    drill.assert_mirroring()
    assert_same_copy(drill)
    drill.assertEqual(drill.b.probe(drill.topic, "application"), DENIED)
    drill.call("verify")


@scenario()
def a_standby_of_0_6_is_ready_without_the_topic_list_and_with_it(drill):
    def misses_list(*options):
        return "topic list lacks it" in drill.call("failover", *options, "--format", "json").output()

    resume(drill, "0_6-standby")
    drill.call("status")
    drill.assertTrue(misses_list("--dry-run"))
    mirror = drill.start("mirror")
    drill.wait(lambda: not misses_list("--dry-run"), "the topic list", mirror)
    drill.assert_mirroring(mirror)
    drill.call("status")
    drill.assertFalse(misses_list())
    drill.assert_failed_over()
