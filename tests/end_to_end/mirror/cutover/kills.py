"""Each command is killed at each of its steps. The application's ACLs are mirrored, so it shows who can write.

tests/proxy/jobs/mirror kills the commands at random points, so the default form here has only two steps."""

import json
import signal

from tests.end_to_end.mirror.cutover.site import ACCEPTED
from tests.end_to_end.mirror.cutover.suite import scenario

PROMOTE_STEPS = "preflight survey claim sync catch-up fence transactions drain close compare commit activate".split()
FAILOVER_STEPS = ["commit", "activate"]
REVERSE_STEPS = ["preflight", "survey", "claim", "access", "unfence"]
RECOPY_STEPS = ["preflight", "survey", "claim", "access", "fence", "save", "recreate", "recopy"]


def at_each(steps, *by_default):
    return scenario(*by_default, long=[step for step in steps if step not in by_default])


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
    exit_codes = {"commit": (0, 3), "activate": (3,)}.get(step, (0,))
    cancel = drill.finish(drill.start("promote", "--cancel"), *exit_codes)
    if cancel.exit_code == 0:
        drill.assertEqual(drill.a.overrides(drill.topic), {})
        drill.assert_mirroring(mirror)
    else:
        drill.assertIn("past the commit point", cancel.text())
        drill.call("promote")
        drill.assert_promoted()


@scenario(long=["compare", "prepared"])
def failover_finishes_a_preparation_that_was_killed_at(drill, step):
    guarded_copy(drill)
    kill_at(drill, step, "promote", "--prepare")
    drill.call("failover")
    drill.assert_failed_over()
    drill.turn()
    drill.call("reverse")
    drill.assert_mirroring()


@at_each(["claim", "unfence"])
def cancel_is_repeated_after_a_kill_at(drill, step):
    guarded_copy(drill)
    drill.call("promote", "--prepare")
    kill_at(drill, step, "promote", "--cancel")
    drill.call("promote", "--cancel")
    drill.assertEqual(drill.a.overrides(drill.topic), {})
    drill.assert_mirroring()


@at_each(FAILOVER_STEPS)
def failover_is_repeated_after_a_kill_at(drill, step):
    drill.use_acls()
    drill.mirrored({"compression.type": "gzip"})
    kill_at(drill, step, "failover")
    drill.assertEqual(drill.call("failover").steps(), FAILOVER_STEPS)
    drill.assert_failed_over()
    drill.assertEqual(drill.b.overrides(drill.topic)["compression.type"], "gzip")


@at_each(REVERSE_STEPS)
def reverse_is_repeated_after_a_kill_at(drill, step):
    guarded_copy(drill)
    drill.assertEqual(drill.call("promote").steps(), PROMOTE_STEPS)
    drill.turn()
    drill.write()
    kill_at(drill, step, "reverse")
    drill.assertEqual(drill.call("reverse").steps(), [*REVERSE_STEPS, "record"])
    drill.assert_mirroring()
    drill.assert_not_recopied()


@at_each(RECOPY_STEPS)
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
    drill.assertLessEqual(set(drill.call(*command).steps()), {*RECOPY_STEPS, "record"})
    drill.assertEqual([json.loads(line)["offset"] for line in file.read_text().splitlines()], [lost])
    drill.assertNotEqual(drill.a.probe(drill.topic, "application"), ACCEPTED)
    drill.assert_complete(drill.a)
    drill.assert_mirroring()
