"""A merge continues at the commits and positions of earlier releases."""

import re
import shlex

from tests.end_to_end import admin
from tests.end_to_end.merge import merge_case, merging
from tests.end_to_end.merge.commands import Merge
from tests.end_to_end.merge.merge_case import STATE_TOPIC, numbered, values, write
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.support import mirrorpid


def continue_merge(drill, topic, group, *options):
    write(drill.a, topic, numbered("new", 5))
    merge = Merge(drill.a, drill.b, topic, "--group", group)
    merge.once(*options)
    drill.assertEqual(values(drill.b, topic), values(drill.a, topic))
    merge.verify()


@scenario("one", "two")
def the_command_and_the_service_continue_the_default_group_of_0_3_for(drill, count):
    """0.3 has another default group for one topic than for two."""
    name, _ = topics = f"0_3-{count}", f"0_3-{count}-web"
    write(drill.a, name, ["for the command"])
    with merge_case.proxy(drill.a, drill.b) as proxy:
        merging.once(drill.a, proxy.address("source"), *topics, "--into", name)
    write(drill.a, name, ["for the service"])
    with Service(drill.b, [entry("eu", drill.a, *topics, into=name)], STATE_TOPIC) as service:
        service.wait_for_status("eu", partitions_copying=2, lag_known=True, lag_offsets=0)
    drill.assertCountEqual(values(drill.b, name)[0], [text for topic in topics for text in values(drill.a, topic)[0]])


@scenario()
def a_merge_continues_at_a_commit_of_0_4(drill):
    continue_merge(drill, "0_4-merged", "mirrorpid-0_4-merged")


@scenario("0_5", "0_6", "0_8", "0_10")
def another_group_continues_at_the_position_after_the_joined_batches_of(drill, release):
    group = f"new-{release}"
    # A has another port than when it was stored, so it would count as a clone if the group had no commit at all.
    admin.commit(drill.a, group, "ready", {0: 0})
    continue_merge(drill, f"{release}-joined", group, "--batches", "join")


@scenario()
def a_merge_continues_at_an_import_of_0_8_and_verify_leaves_the_earlier_records_alone(drill):
    topic = "0_8-imported"
    write(drill.a, topic, ["new"])
    merge = Merge(drill.a, drill.b, topic, "--instance-group", f"mirrorpid-{topic}")
    merge.once()
    drill.assertEqual(values(drill.b, topic)[0], [*numbered("changed", 5), "new"])
    drill.assertEqual(merge.verdicts("left_to_copier", "missing"), [(5, 0)])


@scenario()
def a_group_stays_before_what_0_8_has_merged_until_it_is_moved(drill):
    topic = group = "0_8-followed"
    instances = f"mirrorpid-{topic}"
    continue_merge(drill, topic, instances)
    drill.assertRegex(admin.committed(drill.a, instances, topic, "metadata")[0], r" alone=5\b")
    admin.commit(drill.a, group, topic, {0: 12})
    with Service(drill.b, [entry("eu", drill.a, topic, group=instances, groups=[group])], STATE_TOPIC) as service:
        remedy = service.wait_for(lambda: re.search(r"`mirrorpid (groups move .*?)`", service.log()), "the remedy")
        drill.assertEqual(admin.committed(drill.b, group, topic), {0: 0})
        drill.finish(drill.spawn(mirrorpid.program(), *shlex.split(remedy[1]), "--yes"))
        admin.commit(drill.a, group, topic, {0: 14})
        service.wait_for(lambda: admin.committed(drill.b, group, topic) == {0: 14}, "the group")
