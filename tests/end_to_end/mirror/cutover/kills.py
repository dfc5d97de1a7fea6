"""Each command is killed at each of its steps. The application's ACLs are mirrored, so it shows who can write.

The steps come from the snapshots, so a new step gets its scenarios when they are rewritten. tests/proxy/jobs/mirror
kills the commands at random points, so the default form here has only two steps."""

import json
import signal

from tests.end_to_end.mirror.cutover.site import ACCEPTED
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.snapshots.files import steps
from tests.support import mirrorpid

PROMOTE_STEPS = steps("promote", "in one go")
PREPARE_STEPS = steps("promote", "prepare")


def at_each(names, *by_default):
    return scenario(*by_default, long=[step for step in names if step not in by_default])


def guarded_copy(drill):
    drill.use_acls()
    drill.mirrored()
    drill.checks_writers = True


def kill_at(drill, step, *command):
    with drill.stalled_at(step, *command) as victim:
        drill.assertEqual(victim.kill(), -signal.SIGKILL)


@at_each(PROMOTE_STEPS, "close")
def promote_is_repeated_after_a_kill_at(drill, step):
    guarded_copy(drill)
    drill.write()
    kill_at(drill, step, "promote")
    if step in PROMOTE_STEPS[: PROMOTE_STEPS.index("fence")]:
        drill.write()
    drill.call("promote")
    drill.assert_promoted()


@at_each(PROMOTE_STEPS, "transactions")
def promote_is_cancelled_after_a_kill_at(drill, step):
    guarded_copy(drill)
    mirror = drill.start("mirror")
    kill_at(drill, step, "promote")
    is_past_commit = PROMOTE_STEPS.index(step) > PROMOTE_STEPS.index("commit")
    exit_codes = (0, 3) if step == "commit" else (3,) if is_past_commit else (0,)
    cancel = drill.finish(drill.start("promote", "--cancel", "--format", "json"), *exit_codes)
    if cancel.exit_code == 0:
        drill.assertEqual(drill.a.overrides(drill.topic), {})
        drill.assert_mirroring(mirror)
    else:
        drill.assert_finds(cancel, "past_commit")
        drill.call("promote")
        drill.assert_promoted()


@at_each(PREPARE_STEPS[PREPARE_STEPS.index("compare") :])
def failover_finishes_a_preparation_that_was_killed_at(drill, step):
    guarded_copy(drill)
    kill_at(drill, step, "promote", "--prepare")
    drill.call("failover")
    drill.assert_failed_over()
    drill.turn()
    drill.call("reverse")
    drill.assert_mirroring()


@at_each(steps("promote", "cancel"))
def cancel_is_repeated_after_a_kill_at(drill, step):
    guarded_copy(drill)
    drill.call("promote", "--prepare")
    kill_at(drill, step, "promote", "--cancel")
    drill.call("promote", "--cancel")
    drill.assertEqual(drill.a.overrides(drill.topic), {})
    drill.assert_mirroring()


@at_each(steps("failover", "with an uncopied record"))
def failover_is_repeated_after_a_kill_at(drill, step):
    drill.use_acls()
    drill.mirrored({"compression.type": "gzip"})
    kill_at(drill, step, "failover")
    drill.call("failover")
    drill.assert_failed_over()
    drill.assertEqual(drill.b.overrides(drill.topic)["compression.type"], "gzip")


@at_each(steps("reverse", "after a promotion"))
def reverse_is_repeated_after_a_kill_at(drill, step):
    guarded_copy(drill)
    drill.call("promote")
    drill.turn()
    drill.write()
    kill_at(drill, step, "reverse")
    drill.call("reverse")
    drill.assert_mirroring()
    drill.assert_not_recopied()
    # Only a file follows the direction. So if nothing else is left to do, only the command with a file records it.
    file = drill.file({"group": drill.mirror_group})
    drill.finish(drill.spawn(mirrorpid.program(), "reverse", "--config", file, "--yes"))
    drill.assertTrue(drill.b.topic_record(drill.topic).get("reversed"))


@at_each(steps("reverse", "recopy"))
def recopy_is_repeated_after_a_kill_at(drill, step):
    drill.use_acls()
    drill.mirrored()
    lost = drill.a.produce(drill.topic, [(b"lost", b"")])
    drill.call("failover")
    drill.turn()
    drill.write()
    file = drill.directory / "diverged.jsonl"
    command = ["reverse", "--recopy", "--save-diverged", file]
    kill_at(drill, step, *command)
    drill.call(*command)
    drill.assertTrue(drill.b.topic_record(drill.topic).get("reversed"))
    drill.assertEqual([json.loads(line)["offset"] for line in file.read_text().splitlines()], [lost])
    drill.assertNotEqual(drill.a.probe(drill.topic, "application"), ACCEPTED)
    drill.assert_complete(drill.a)
    drill.assert_mirroring()


@at_each(steps("release", "a copy"))
def release_is_repeated_after_a_kill_at(drill, step):
    drill.use_acls()
    drill.mirrored()
    with drill.unchanged(drill.a):
        kill_at(drill, step, "release")
        drill.call("release")
    drill.assert_failed_over()


@at_each(steps("release", "discard"))
def discard_is_repeated_after_a_kill_at(drill, step):
    drill.use_acls()
    drill.mirrored()
    drill.call("release")
    drill.b.produce(drill.topic, [(b"of the test", b"")])
    with drill.unchanged(drill.a):
        kill_at(drill, step, "release", "--discard")
        drill.call("release", "--discard")
    drill.once()
    drill.assert_mirroring()
