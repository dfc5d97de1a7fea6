"""The cutover commands continue from the topic records, fences and ledger of 0.2."""

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.site import ACCEPTED, DENIED
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.stored.mirrors import RETENTION, SETTINGS, assert_same_copy, resume_with_acls

# Where a promotion of 0.2 has stopped: prepared, or killed in one of these steps, all of which are under the fence.
BEFORE_COMMIT = ("prepared", "transactions", "close", "compare")


def settings_of_copy(drill, keys=RETENTION):
    configs = admin.configs(drill.b, drill.topic)
    return {key: configs[key] for key in keys}


def assert_settings_restored(drill):
    actual = settings_of_copy(drill, SETTINGS)
    # The limit may be up to 8 MiB higher, to allow for the copy's markers.
    drill.assertAlmostEqual(int(actual["retention.bytes"]), 2**30 + 2**22, delta=2**22)
    drill.assertEqual(actual | {"retention.bytes": SETTINGS["retention.bytes"]}, SETTINGS)


def resume_promotion(drill, topic):
    resume_with_acls(drill, topic)
    drill.assert_fenced(has_acl=False)
    drill.checks_writers = True


@scenario("own", "default")
def a_copy_of_0_2_stops_expiring_until_a_promotion_restores_the_sources_retention(drill, kind):
    resume_with_acls(drill, f"0_2-{kind}-retention")
    drill.assertEqual(settings_of_copy(drill)["retention.ms"], RETENTION["retention.ms"])
    drill.assert_mirroring()
    drill.assertEqual(settings_of_copy(drill), dict.fromkeys(RETENTION, "-1"))
    assert_same_copy(drill)
    drill.call("promote")
    drill.assert_promoted()
    if kind == "own":
        assert_settings_restored(drill)
    else:
        drill.assertEqual(settings_of_copy(drill), RETENTION | {"retention.bytes": "-1"})


@scenario(*BEFORE_COMMIT, "commit", "activate")
def a_promotion_of_0_2_is_finished_from(drill, step):
    resume_promotion(drill, f"0_2-finished-{step}")
    is_closed = drill.a.overrides(drill.topic)["max.message.bytes"] == "0"  # such a fence is left as it is
    drill.call("promote")
    drill.assert_promoted(has_acl=not is_closed)
    assert_same_copy(drill)
    assert_settings_restored(drill)


@scenario(*BEFORE_COMMIT)
def a_promotion_of_0_2_is_cancelled_from(drill, step):
    resume_promotion(drill, f"0_2-cancelled-{step}")
    drill.call("promote", "--cancel")
    drill.assertEqual(drill.a.overrides(drill.topic), SETTINGS)
    drill.assert_mirroring()
    assert_same_copy(drill)


@scenario("promote", "failover")
def reverse_needs_no_recopy_after_0_2_has_run(drill, command):
    resume_with_acls(drill, f"0_2-reversed-{command}")
    drill.turn()
    drill.write()
    drill.call("reverse")
    drill.assert_mirroring()
    drill.assertNotEqual(drill.a.probe(drill.topic, "application"), ACCEPTED)
    drill.call("promote")
    drill.assert_promoted()
    drill.assert_not_recopied()


@scenario("promote", "failover")
def acls_that_the_ledger_of_0_2_holds_back_are_released_by(drill, command):
    """`failover` does not read the source, so the ledger is all that it has."""
    resume_with_acls(drill, f"0_2-ledger-{command}")
    drill.assertEqual(drill.b.probe(drill.topic, "application"), DENIED)
    drill.call(command, *(["--accept", "may_skip"] if command == "failover" else []))  # 0.2 did not hold offsets
    drill.assert_failed_over()
    assert_settings_restored(drill)
