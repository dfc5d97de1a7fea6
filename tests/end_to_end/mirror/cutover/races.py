"""Two commands work on one topic at once. The default form has what tests/proxy/jobs/mirror lacks: a paused process."""

import signal

from tests.end_to_end import log_events
from tests.end_to_end.mirror.cutover.kills import guarded_copy
from tests.end_to_end.mirror.cutover.suite import scenario


def run_twice(drill, name):
    commands = [drill.start(name), drill.start(name)]
    drill.assertIn(0, [drill.finish(command, 0, 1).exit_code for command in commands])


@scenario(long=True)
def two_promotions_and_two_reversals_at_once(drill):
    guarded_copy(drill)
    drill.write()
    run_twice(drill, "promote")
    drill.assert_promoted()
    drill.turn()
    run_twice(drill, "reverse")
    drill.assert_mirroring()
    drill.assert_not_recopied()


@scenario(long=True)
def two_failovers_at_once(drill):
    drill.mirrored()
    run_twice(drill, "failover")
    drill.assert_failed_over()
    drill.turn()
    drill.call("reverse")
    drill.assert_mirroring()


@scenario(long=["sync", "fence", "close", "compare", "commit"])
def cancel_races_with_a_promotion_at(drill, step):
    guarded_copy(drill)
    with drill.stalled_at(step, "promote") as promote, drill.stalled_at("claim", "promote", "--cancel") as cancel:
        drill.assert_one_writer_at_most()
    exit_codes = [drill.finish(command, 0, 1).exit_code for command in (promote, cancel)]
    drill.assertCountEqual(exit_codes, [0, 1])
    if promote.exit_code == 0:
        drill.assert_promoted()
    else:
        drill.assert_mirroring()


def pause_at(drill, step, *words):
    with drill.stalled_at(step, *words) as command:
        command.send_signal(signal.SIGSTOP)
    return command


def assert_wakes_without_effect(drill, command, *exit_codes):
    with drill.unchanged():
        command.send_signal(signal.SIGCONT)
        drill.finish(command, *exit_codes)


@scenario("fence", long=["sync", "close", "commit"])
def a_promotion_wakes_after_its_cancellation_at(drill, step):
    guarded_copy(drill)
    paused = pause_at(drill, step, "promote")
    drill.call("promote", "--cancel")
    assert_wakes_without_effect(drill, paused, 1)
    drill.assert_mirroring()


@scenario(long=["claim", "fence", "transactions", "compare", "activate"])
def a_promotion_wakes_after_another_at(drill, step):
    guarded_copy(drill)
    paused = pause_at(drill, step, "promote")
    drill.call("promote")
    assert_wakes_without_effect(drill, paused, 1)
    drill.assertNotIn(log_events.SOURCE_WRITABLE, paused.text())
    drill.assert_promoted()


@scenario(long=True)
def a_cancellation_wakes_after_a_promotion(drill):
    guarded_copy(drill)
    drill.call("promote", "--prepare")
    paused = pause_at(drill, "unfence", "promote", "--cancel")
    drill.call("promote")
    assert_wakes_without_effect(drill, paused, 1)
    drill.assert_promoted()


@scenario(long=True)
def a_failover_wakes_after_another(drill):
    drill.mirrored()
    paused = pause_at(drill, "activate", "failover")
    drill.call("failover")
    drill.turn()
    drill.write()
    assert_wakes_without_effect(drill, paused, 1)


@scenario(long=["fence", "recreate"])
def a_recopy_wakes_after_the_failback_at(drill, step):
    drill.mirrored()
    drill.a.produce(drill.topic, [(b"lost", b"")])
    drill.call("failover")
    drill.turn()
    paused = pause_at(drill, step, "reverse", "--recopy")
    drill.call("reverse", "--recopy")
    drill.call("promote")
    assert_wakes_without_effect(drill, paused, 1)
    drill.assert_promoted()
