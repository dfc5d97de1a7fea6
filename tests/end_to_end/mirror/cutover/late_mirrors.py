"""No mirror changes a topic after its promotion."""

import signal

from tests.end_to_end import admin, log_events
from tests.end_to_end.mirror.cutover.site import ACCEPTED
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.mirror.replication_cases import logs
from tests.support import kafka_wire

_RETENTION = str(logs.MONTH)


def change_everything(drill, topic):
    """Lifts any fence at A, and changes all that a mirror follows."""
    retention = {"retention.ms": _RETENTION, "delete.retention.ms": _RETENTION}
    admin.alter_configs(drill.a, topic, {"max.message.bytes": 2_000_000, **retention})
    drill.wait(lambda: drill.a.probe(topic) == ACCEPTED, "A to accept writes")
    drill.a.produce(topic, logs.numbered(20, "late"))
    admin.commit(drill.a, drill.group, topic, {0: 5})
    drill.assertEqual(drill.a.delete_records(topic, 2), 0)


@scenario("promote", long=["failover"])
def a_mirror_wakes_and_restarts_after(drill, name):
    witness = f"{drill.topic}-witness"  # stays mirrored, and so shows when the mirror has acted
    drill.a.create_topic(witness)
    drill.create({"compression.type": "gzip"})
    drill.write()
    mirror = drill.spawn(*drill.words("mirror", witness, *drill.mirror_options))
    drill.wait_copied(mirror)
    mirror.send_signal(signal.SIGSTOP)
    if name == "promote":
        drill.write()
    drill.call(name)
    drill.assert_failed_over()
    with drill.unchanged(drill.b):
        for topic in (drill.topic, witness):
            change_everything(drill, topic)
        mirror.send_signal(signal.SIGCONT)
        drill.wait_copied(mirror, witness)
        drill.wait(lambda: drill.b.overrides(witness).get("delete.retention.ms") == _RETENTION, "the setting", mirror)
        drill.wait(lambda: drill.b.start_offset(witness, 0) == 2, "the log start", mirror)
        mirror.send_signal(signal.SIGTERM)
        drill.finish(mirror)
        drill.call("mirror", witness, "--once", exit_code=1)


@scenario("Produce failover", long=["WriteTxnMarkers promote", "Produce promote", "WriteTxnMarkers failover"])
def a_held_request_arrives_late(drill, api, name):
    drill.create(partitions=1)
    drill.write()
    link = drill.link(drill.b)
    mirror = drill.start("mirror", destination=link)
    drill.wait_copied(mirror)
    link.holds_request = lambda one: one.api == api and (api != "Produce" or b"held record" in one.request)
    if api == "WriteTxnMarkers":
        drill.a.produce_aborted(drill.topic)
    offset = drill.a.produce(drill.topic, [(b"held record", b"")])
    drill.wait(lambda: link.held, f"the mirror's {api}", mirror)
    mirror.kill()
    if name == "promote":
        drill.written[0].append((offset, b"held record"))
    drill.call(name)
    drill.assert_failed_over()
    before = drill.snapshot(drill.b)
    # The relay would close the connection of a dead client before the response shows that the broker is done.
    with drill.b.connect(drill.b.leaders(drill.topic)[0]) as connection:
        for exchange in link.held:
            connection.sock.sendall(kafka_wire.frame(exchange.request))
            kafka_wire.read_frame(connection.sock)
    after = drill.snapshot(drill.b)
    if (api, name) == ("WriteTxnMarkers", "promote"):
        # Without a seal, the broker accepts the last marker again if its successor drew the same epochs.
        drill.assertIn(after.pop("ends")[0] - before.pop("ends")[0], (0, 1))
    drill.assertEqual(after, before)
    if name == "promote":
        drill.turn()
        drill.write()
        drill.call("reverse")
        drill.assert_mirroring()
        drill.assert_not_recopied()


@scenario(long=True)
def a_deleted_promoted_topic_is_mirrored_again_only_after_cancel(drill):
    drill.mirrored()
    drill.call("promote")
    drill.b.delete_topic(drill.topic)
    drill.b.create_topic(drill.topic, 2)
    with drill.unchanged():
        drill.call("mirror", "--once", exit_code=1)
        drill.call("promote", "--cancel", exit_code=3)
    drill.b.delete_topic(drill.topic)
    drill.call("mirror", "--once", exit_code=1)
    drill.assertEqual(drill.b.leaders(drill.topic), {})
    drill.call("promote", "--cancel")
    drill.assertEqual(drill.a.overrides(drill.topic), {})
    drill.assert_mirroring()


@scenario(long=True)
def the_old_mirror_does_not_adopt_a_topic_created_after_the_promotion(drill):
    new, settings = f"{drill.topic}-new", {"compression.type": "gzip"}
    drill.selection += ".*"
    drill.mirrored()
    old_mirror = drill.start("mirror")
    drill.call("promote")
    drill.turn()
    drill.call("reverse")
    drill.b.create_topic(new, configs=settings)
    drill.b.produce(new, logs.numbered(5))
    drill.wait_copied(drill.start("mirror"), new)
    left_out = new + log_events.TOPIC_LEFT_OUT
    drill.wait(lambda: left_out in old_mirror.log() or drill.b.state(new), "the old mirror", old_mirror)
    drill.assertIsNone(drill.b.state(new))
    drill.assertEqual(drill.b.overrides(new), settings)
