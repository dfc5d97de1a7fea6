"""`reverse` and the way back, for topics that have not diverged."""

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.mirror.replication_cases import logs

_REAL_SETTINGS = {
    "message.timestamp.type": "LogAppendTime",
    "compression.type": "gzip",
    "message.timestamp.before.max.ms": "86400000",
    "message.timestamp.after.max.ms": "7200000",
    "retention.bytes": "1000000000",
    "max.message.bytes": "3000000",
}


@scenario(long=["promote failover failover promote", "failover failover failover failover"])
def two_cycles_with_mirrors_that_keep_running(drill, *names):
    drill.mirrored()
    mirrors = {drill.a: drill.start("mirror")}
    for name in names:
        drill.call(name)
        drill.assert_failed_over()
        drill.turn()
        drill.write()
        drill.call("reverse")
        if drill.source not in mirrors:
            mirrors[drill.source] = drill.start("mirror")
        drill.assert_mirroring(mirrors[drill.source])
    drill.assert_not_recopied()
    drill.call("verify", "--groups", drill.group)


@scenario(long=["promote failover", "failover promote promote failover"])
def the_real_settings_move_with(drill, *names):
    drill.mirrored(_REAL_SETTINGS)
    for name in names:
        drill.assertEqual(admin.configs(drill.destination, drill.topic)["message.timestamp.type"], "CreateTime")
        drill.call(name)
        drill.assert_failed_over()
        drill.turn()
        drill.write()
        leader = drill.source.leaders(drill.topic)[0]
        batch = drill.source.raw_batches(drill.topic, 0, leader)[-1]
        drill.assertEqual((batch.codec, batch.has_append_time), ("gzip", True))
        drill.call("reverse")
        drill.assert_mirroring()
        settings = admin.configs(drill.source, drill.topic)
        drill.assertEqual({key: settings[key] for key in _REAL_SETTINGS}, _REAL_SETTINGS)
        drill.assertEqual(drill.a.read_all(drill.topic), drill.b.read_all(drill.topic))
    drill.assert_not_recopied()


@scenario(long=["promote", "failover"])
def an_aborted_last_batch_and_an_empty_log_are_reversed_after(drill, name):
    drill.create()
    drill.written[0].append((drill.a.produce(drill.topic, [(b"first", b"")]), b"first"))
    drill.a.produce_aborted(drill.topic)
    drill.once()
    drill.call(name)
    drill.turn()
    drill.call("reverse")
    drill.assert_mirroring()
    drill.assert_not_recopied()
    drill.call("verify")


@scenario("compacted", long=["deleted", "deleted-with-later-ones"])
def reverse_continues_after_a_last_batch_that_was(drill, fate):
    drill.mirrored({"cleanup.policy": "compact"} if fate == "compacted" else {}, partitions=1)
    drill.call("promote")
    (cutover,) = drill.b.ends(drill.topic)
    drill.turn()
    if fate == "compacted":
        admin.alter_configs(drill.b, drill.topic, {"segment.ms": 3000, "min.cleanable.dirty.ratio": "0.0"})

        def overwrite():
            drill.b.produce(drill.topic, [(key, b"newer") for _, key in drill.written[0]])
            return drill.b.read(drill.topic)[0].offset >= cutover

        drill.wait(overwrite, "the cleaner")
        admin.alter_configs(drill.b, drill.topic, {"min.compaction.lag.ms": logs.HOUR})
    else:
        drill.write()
        drill.assertEqual(drill.b.delete_records(drill.topic, cutover if fate == "deleted" else cutover + 2), 0)
    drill.call("reverse")
    drill.write()
    drill.once()
    drill.assertEqual(drill.a.read(drill.topic)[-8:], drill.b.read(drill.topic)[-8:])
    drill.assert_not_recopied()
    drill.call("verify")


@scenario()
def commands_in_the_stale_direction_are_refused(drill):
    def assert_refused(source, destination, *commands):
        with drill.unchanged():
            for command in commands:
                drill.call(*command.split(), source=source, destination=destination, exit_code=3)

    a, b = drill.a, drill.b
    drill.mirrored()
    assert_refused(b, a, "reverse --recopy", "failover", "promote")
    drill.call("promote")
    assert_refused(a, b, "reverse --recopy", "promote --cancel")
    assert_refused(b, a, "promote", "failover")
    drill.assertIn("fence", drill.call("failover", destination=a, exit_code=3).output())
    drill.turn()
    drill.write()
    drill.call("reverse")
    drill.call("promote")
    drill.assert_promoted()
    drill.turn()
    drill.write()
    assert_refused(b, a, "reverse --recopy")
    assert_refused(a, b, "promote", "failover")
