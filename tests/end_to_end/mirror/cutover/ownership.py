"""A command changes only what belongs to its own source and copy. A copy under a prefix stands for a third cluster."""

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.suite import scenario

_PREFIX = "other."


@scenario("mirror", long=["promoter"])
def only_its_owner_commits_or_lifts_a_fence_set_by_the(drill, user):
    other = {"group": f"{drill.mirror_group}-other"}

    def promote_other(*options, exit_code=0):
        return drill.report("promote", "--prefix", _PREFIX, *options, exit_code=exit_code, **other)

    drill.source_user = user
    drill.mirrored()
    drill.call("mirror", "--once", "--prefix", _PREFIX, **other)
    with drill.unchanged():
        promote_other("--prepare")
        drill.assert_finds(drill.report("promote", exit_code=3), "source_fenced")
        drill.call("promote", "--cancel")
        drill.assert_fenced()
        promote_other("--cancel")
    drill.assert_writable(drill.a)

    # This promotion dies between claiming its copy and claiming the fence.
    link = drill.link(drill.a)
    victim = drill.start("promote", "--prefix", _PREFIX, source=link, **other)
    link.holds_request = lambda _: "claim" in victim.steps()
    drill.wait(lambda: drill.b.state(_PREFIX + drill.topic) == "promoting", "the claim", victim)
    victim.kill()
    drill.call("promote")
    with drill.unchanged():
        drill.assert_finds(promote_other("--cancel"), "source_fenced")
        promote_other(exit_code=3)
    drill.assert_promoted()


@scenario(long=True)
def the_middle_of_a_chain_is_not_promoted_from(drill):
    drill.mirrored()
    drill.turn()
    drill.call("mirror", "--once", "--prefix", _PREFIX)
    with drill.unchanged():
        drill.assert_finds(drill.report("promote", "--prefix", _PREFIX, exit_code=3), "source_is_copy")
    drill.assertEqual(drill.a.state(_PREFIX + drill.topic), "mirroring")


@scenario(long=True)
def recopy_does_not_delete_a_topic_that_is_still_in_use(drill):
    def write_first(exchange):
        if exchange.api == "ListOffsets":
            drill.a.produce(drill.topic, [(b"live", b"")])
        return False

    drill.mirrored()
    drill.call("failover")
    drill.a.produce(drill.topic, [(b"live", b"")])
    drill.turn()
    link = drill.link(drill.a)
    link.holds_request = write_first  # so the log has grown whenever the command looks
    drill.assert_finds(drill.report("reverse", "--recopy", destination=link, exit_code=3), "irreversible")
    admin.subscribe(drill.a, drill.group, drill.topic, [0, 1])
    refused = drill.report("reverse", "--recopy", exit_code=3)
    (finding,) = (one for one in refused.json()["findings"] if one["code"] == "irreversible")
    drill.assertIn(drill.group, finding["message"])
    drill.assert_not_recopied()
    drill.assert_writable(drill.a)
