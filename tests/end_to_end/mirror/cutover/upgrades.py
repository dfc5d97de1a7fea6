"""An earlier release begins something, and the present one continues it or refuses to."""

import re
import signal
from unittest import mock

from tests.end_to_end import admin, released
from tests.end_to_end.mirror import compacted_topics
from tests.end_to_end.mirror.cutover.site import ACCEPTED, DENIED
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.mirror.replication_cases import logs

RETENTION = {"retention.ms": str(logs.MONTH), "retention.bytes": str(2**30)}
UNLIMITED = dict.fromkeys(RETENTION, "-1")
SETTINGS = {**RETENTION, "max.message.bytes": "500000"}
# Where an old promotion stops: prepared, or killed in one of these steps of a1d5cd7, all of which are under the fence.
BEFORE_COMMIT = ("prepared", "transactions", "close", "compare")


def old_program(drill):
    """Commands that start in this block run a1d5cd7."""
    program, words = released.program(released.V0_2), drill.words
    return mock.patch.object(drill, "words", lambda *given, **route: [program, *words(*given, **route)[1:]])


def settings(drill, site, keys=RETENTION):
    configs = admin.configs(site, drill.topic)
    return {key: configs[key] for key in keys}


def old_copy(drill, configs=SETTINGS):
    """A copy with data and markers, for which the ledger holds back the application's right to write."""
    drill.use_acls()
    drill.create(configs)
    drill.write()
    drill.a.produce_aborted(drill.topic)
    drill.write()
    with old_program(drill):
        drill.once()
    drill.copy_id = drill.b.metadata(drill.topic)["topic_id"]
    drill.assertEqual(drill.b.probe(drill.topic, "application"), DENIED)


def assert_same_copy(drill):
    drill.assertEqual(drill.b.metadata(drill.topic)["topic_id"], drill.copy_id)
    drill.assert_complete(drill.b)


def assert_settings_restored(drill):
    actual = settings(drill, drill.b, SETTINGS)
    # The limit may be up to 8 MiB higher, to allow for the copy's markers.
    drill.assertAlmostEqual(int(actual["retention.bytes"]), 2**30 + 2**22, delta=2**22)
    drill.assertEqual(actual | {"retention.bytes": SETTINGS["retention.bytes"]}, SETTINGS)


def old_promotion_until(drill, step):
    old_copy(drill)
    drill.write()
    drill.checks_writers = True
    with old_program(drill):
        if step == "prepared":
            drill.call("promote", "--prepare")
        else:
            with drill.stalled_at(step, "promote") as victim:
                drill.assertEqual(victim.kill(), -signal.SIGKILL)
    drill.assert_fenced(has_acl=False)


@scenario("seeding", "rolling", "cleaning")
def seeding_continues_from_the_phase(drill, state):
    compacted_topics.create(drill.a, drill.topic)
    link = drill.link(drill.b)

    def is_due(exchange):
        return exchange.api == "Produce" and drill.b.state(drill.topic) == state and any(drill.b.ends(drill.topic))

    link.holds_response = is_due
    with old_program(drill):
        mirror = drill.start("mirror", "--seeding", "always", destination=link)
    drill.wait(lambda: link.held, f"the phase {state}", mirror)
    mirror.kill()
    drill.assertEqual(drill.b.state(drill.topic), state)
    copy_id = drill.b.metadata(drill.topic)["topic_id"]
    drill.once()
    drill.assertEqual(drill.b.metadata(drill.topic)["topic_id"], copy_id)
    compacted_topics.assert_seeded(drill, drill.a, drill.b, drill.topic)
    drill.call("verify")


@scenario()
def a_copy_continues(drill):
    old_copy(drill)
    drill.call("status")
    drill.assert_mirroring()
    assert_same_copy(drill)
    drill.assertEqual(drill.b.probe(drill.topic, "application"), DENIED)
    drill.call("verify")


def upgrade_and_promote(drill, configs):
    """Returns the retention that the copy had between the two."""
    old_copy(drill, configs)
    drill.assertEqual(settings(drill, drill.b)["retention.ms"], RETENTION["retention.ms"])
    drill.assert_mirroring()
    retention = settings(drill, drill.b)
    assert_same_copy(drill)
    drill.call("promote")
    drill.assert_promoted()
    return retention


@scenario()
def a_copy_stops_expiring_until_promotion_restores_the_retention(drill):
    as_copy = upgrade_and_promote(drill, SETTINGS)
    assert_settings_restored(drill)
    drill.assertEqual(as_copy, UNLIMITED)


@scenario(exclusive=True)
def a_copy_stops_expiring_where_the_retention_is_the_default_of_the_source(drill):
    with admin.broker_config(drill.a, "log.retention.ms", logs.MONTH):
        as_copy = upgrade_and_promote(drill, {})
    drill.assertEqual(settings(drill, drill.b), RETENTION | {"retention.bytes": "-1"})
    drill.assertEqual(as_copy, UNLIMITED)


@scenario(*BEFORE_COMMIT, "commit", "activate")
def a_promotion_is_finished_from(drill, step):
    old_promotion_until(drill, step)
    is_closed = drill.a.overrides(drill.topic)["max.message.bytes"] == "0"  # such a fence is left as it is
    drill.call("promote")
    drill.assert_promoted(has_acl=not is_closed)
    assert_same_copy(drill)
    assert_settings_restored(drill)


@scenario(*BEFORE_COMMIT)
def a_promotion_is_cancelled_from(drill, step):
    old_promotion_until(drill, step)
    drill.call("promote", "--cancel")
    drill.assertEqual(drill.a.overrides(drill.topic), SETTINGS)
    drill.assert_mirroring()
    assert_same_copy(drill)


@scenario("promote", "failover")
def reverse_needs_no_recopy_after_an_old(drill, command):
    old_copy(drill)
    with old_program(drill):
        drill.call(command)
    drill.turn()
    drill.write()
    drill.call("reverse")
    drill.assert_mirroring()
    drill.assertNotEqual(drill.a.probe(drill.topic, "application"), ACCEPTED)
    drill.call("promote")
    drill.assert_promoted()
    drill.assert_not_recopied()


@scenario("promote", "failover")
def acls_that_the_old_ledger_holds_back_are_released_by(drill, command):
    """`failover` does not read the source, so the ledger is all that it has."""
    old_copy(drill)
    drill.call(command)
    drill.assertEqual(drill.b.probe(drill.topic, "application"), ACCEPTED)
    drill.assert_failed_over()
    assert_settings_restored(drill)


@scenario("old", "new")
def an_old_and_a_new_instance_share_a_group_led_by_the(drill, leader):
    def join(age):
        if age == "old":
            with old_program(drill):
                mirror = drill.start("mirror")
        else:
            mirror = drill.start("mirror")
        drill.wait(lambda: re.search(r"partitions taken over.* partitions=[1-9]", mirror.log()), "a share", mirror)
        drill.assert_mirroring(mirror)
        return mirror

    old_copy(drill)
    mirrors = {age: join(age) for age in (leader, "new" if leader == "old" else "old")}
    drill.assertEqual(mirrors["old"].terminate(), 0)
    drill.assert_mirroring(mirrors["new"])
    assert_same_copy(drill)
    drill.call("verify")
    drill.call("promote")
    drill.assert_promoted()
    assert_settings_restored(drill)


@scenario()
def failover_refuses_after_a_mirror_has_reported_an_older_instance(drill):
    drill.mirrored()
    older = drill.spawn(released.program(), *drill.words("mirror")[1:])
    mirror = drill.start("mirror")
    drill.wait(lambda: drill.finish(drill.start("failover", "--dry-run"), 0, 3).exit_code, "the report", older)
    drill.assertIn("older release", drill.call("promote", exit_code=3).text())
    mirror.kill()
    older.kill()
    with drill.unchanged():
        drill.assertIn("older release", drill.call("failover", exit_code=3).text())
    drill.call("failover", "--force")
    drill.assert_failed_over()
