"""The fence at the source, and the ways in which a promotion puts the source back."""

import signal

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.suite import scenario

_OVERRIDE = {"max.message.bytes": "500000"}


def write_in(drill, transaction):
    offset = drill.a.produce(drill.topic, [(b"transactional", b"")], **transaction)
    drill.written[0].append((offset, b"transactional"))


@scenario(long=True)
def promote_waits_for_an_open_transaction(drill):
    drill.mirrored()
    with admin.transaction(drill.a, drill.topic) as transaction:
        write_in(drill, transaction)
        promote = drill.start("promote")
        drill.wait(lambda: transaction["transactional_id"] in promote.log(), "the transaction to be named", promote)
        drill.assert_fenced()
    drill.finish(promote)
    drill.assert_promoted()


@scenario()
def a_timeout_lifts_the_fence_and_keeps_the_transaction(drill):
    drill.mirrored(_OVERRIDE)
    with admin.transaction(drill.a, drill.topic) as transaction:
        write_in(drill, transaction)
        promote = drill.call("promote", "--timeout", "30s", exit_code=1)
        drill.assertRegex(promote.text(), f"timed out.*{transaction['transactional_id']}")
        drill.assertEqual(drill.a.overrides(drill.topic), _OVERRIDE)
    drill.assert_mirroring()


@scenario("SIGINT compare", long=["SIGINT claim", "SIGINT fence", "SIGTERM transactions", "SIGHUP close"])
def a_signal_lifts_the_fence(drill, name, step):
    drill.mirrored()
    with drill.unchanged(drill.a):
        with drill.stalled_at(step, "promote") as promote:
            promote.send_signal(signal.Signals[name])
        drill.finish(promote, 1)
    drill.assert_mirroring()


@scenario(long=True)
def a_signal_after_the_commit_point_does_not_cancel(drill):
    drill.mirrored()
    with drill.stalled_at("activate", "promote") as promote:
        promote.send_signal(signal.SIGINT)
    drill.finish(promote)
    drill.assert_promoted()


@scenario(long=["transactions", "compare"])
def the_destination_fails_under_the_fence_at(drill, step):
    drill.mirrored(_OVERRIDE)
    link = drill.link(drill.b)
    promote = drill.start("promote", "--timeout", "30s", "--format", "json", destination=link)
    link.holds_request = lambda _: step in promote.steps()
    drill.wait_step(promote, step)
    drill.finish(promote, 1)
    if step == "compare":
        drill.assert_fenced()
        (fenced,) = (one for one in promote.json()["findings"] if one["code"] == "source_fenced")
        drill.assertIn(_OVERRIDE["max.message.bytes"], fenced["remedy"])
    else:
        drill.assertEqual(drill.a.overrides(drill.topic), _OVERRIDE)
        drill.write()
    link.release()
    drill.call("promote", "--cancel")
    drill.assertEqual(drill.a.overrides(drill.topic), _OVERRIDE)
    drill.assert_mirroring()


@scenario(long=["override", "default", "override-equal-to-the-default"])
def cancel_restores_the(drill, kind):
    drill.mirrored({"override": _OVERRIDE, "default": {}}.get(kind, {"max.message.bytes": 1048588}))
    with drill.unchanged():
        for _ in range(2):  # the second must not take the fence for the original value
            drill.call("promote", "--prepare")
            drill.assert_fenced()
        drill.call("promote", "--cancel")
        drill.assertEqual(drill.report("promote", "--cancel").json()["result"], "unchanged")
        drill.assert_finds(drill.report("promote", "--commit", exit_code=3), "unpromotable")


@scenario(long=True)
def no_fence_serves_a_principal_that_may_not_alter_the_source(drill):
    drill.source_user = "reader"
    drill.mirrored()
    drill.write()
    with drill.unchanged():
        drill.assert_finds(drill.report("promote", exit_code=3), "unpromotable")
    with drill.unchanged(drill.a):
        drill.assertIsNotNone(drill.report("promote", "--no-fence").subjects("fence_risk"))
    drill.assert_failed_over()
    drill.turn()
    drill.call("reverse")
    drill.assert_mirroring()
    drill.assert_not_recopied()
