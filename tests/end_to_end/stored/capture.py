"""Writes clusters.tar.xz. The argument is a folder with the earlier programs, named 0_1 to 0_10.

    gcc -shared -fPIC -o past.so tests/end_to_end/stored/past.c
    LD_PRELOAD=$PWD/past.so python3 -m tests.end_to_end.stored.capture FOLDER
"""

import concurrent.futures
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
from unittest import mock

from tests.end_to_end import admin, copying, kafka, pages, source_topics
from tests.end_to_end.merge import connect_offsets, merge_case
from tests.end_to_end.merge.merge_case import numbered, write
from tests.end_to_end.mirror import compacted_topics
from tests.end_to_end.mirror.cutover.drill import Drill
from tests.end_to_end.mirror.cutover.site import DENIED, Site
from tests.end_to_end.source_topics import produce, produce_transaction, records
from tests.end_to_end.stored.mirrors import SETTINGS
from tests.end_to_end.stored.promotions import BEFORE_COMMIT
from tests.end_to_end.stored.site import ARCHIVE, CENTURY, StoredSite
from tests.end_to_end.topic_reader import ClaimKey, StateTopic
from tests.support.mirrorpid import REPOSITORY
from tests.support.process import temporary_directory

PROGRAMS = pathlib.Path(sys.argv[1])
OUT = temporary_directory("capture-")
LISTENERS = {}


class NewSite(StoredSite):
    _spawn, wait_ready = Site._spawn, Site.wait_ready


class OldDrill(Drill):
    def __init__(self, a, b, release, name):
        super().__init__(a, b, threading.Event())
        self.release, self.program = release, PROGRAMS / release
        self.topic = self.selection = f"{release}-{name}"
        self.group, self.mirror_group = f"{self.topic}-group", f"mirrorpid-{self.topic}"
        self.mirror_options = ["--groups", f"{self.topic}.*"]

    def words(self, *given, **route):
        return [self.program, *super().words(*given, **route)[1:]]

    def plain(self, name, *words):
        self.finish(self.spawn(self.program, *copying.command(name, self.source, self.destination, *words)[1:]))

    def merge(self, *words):
        to = LISTENERS.get(self.release, self.destination.bootstrap[0])
        self.finish(self.spawn(self.program, "merge", "--from", self.source.bootstrap[0], "--to", to, "--once", *words))


def logs_without_records(drill):
    topics = [f"{drill.topic}-{kind}" for kind in ("transactional", "compacted", "trimmed", "emptied")]
    transactional, compacted, trimmed, emptied = topics
    drill.a.create_topic(transactional)
    for commit in (True, False):
        produce_transaction(drill.a, transactional, records(10, "first"), commit)
    source_topics.create_compacted(drill.a, compacted)
    admin.alter_configs(drill.a, compacted, {"min.cleanable.dirty.ratio": "1.0", "segment.ms": CENTURY})
    for topic, remaining in ((trimmed, 100), (emptied, 0)):
        drill.a.create_topic(topic)
        produce(drill.a, topic, [(None, b"")] * 1000 + records(remaining), codec="gzip")
        source_topics.delete_records(drill.a, topic, 1000)
    drill.plain("mirror", *topics, "--group", drill.mirror_group, "--once")


def plain_copy(drill):
    drill.a.create_topic(drill.topic)
    produce(drill.a, drill.topic, records(100))
    drill.plain("mirror", drill.topic, "--group", drill.mirror_group, "--once")


def copy(drill, configs=SETTINGS):
    drill.use_acls()
    drill.create(configs)
    drill.write()
    drill.a.produce_aborted(drill.topic)
    drill.write()
    drill.once()
    drill.assertEqual(drill.b.probe(drill.topic, "application"), DENIED)


def seeding(drill, state):
    compacted_topics.create(drill.a, drill.topic)
    link = drill.link(drill.b)
    link.holds_response = lambda one: (
        one.api == "Produce" and drill.b.state(drill.topic) == state and any(drill.b.ends(drill.topic))
    )
    mirror = drill.start("mirror", "--seeding", "always", destination=link)
    drill.wait(lambda: link.held, f"the phase {state}", mirror)
    mirror.kill()
    drill.assertEqual(drill.b.state(drill.topic), state)


def promotion_until(drill, step):
    copy(drill)
    drill.write()
    if step == "prepared":
        drill.call("promote", "--prepare")
    else:
        with drill.stalled_at(step, "promote") as victim:
            drill.assertEqual(victim.kill(), -signal.SIGKILL)
    drill.assert_fenced(has_acl=False)


def cutover(drill, command):
    copy(drill)
    drill.call(command)


def standby(drill):
    drill.create()
    drill.write()
    mirror = drill.start("mirror")
    drill.wait_copied(mirror)
    drill.wait(lambda: drill.finish(drill.start("status"), 0, 3).exit_code == 0, "a ready standby", mirror)
    drill.assertEqual(mirror.terminate(), 0)


def default_group(drill, count):
    topics = drill.topic, f"{drill.topic}-web"
    for topic in topics:
        drill.a.create_topic(topic)
        write(drill.a, topic, numbered(topic, 3), producer_id=1)
    drill.merge(*topics[:count], "--into", drill.topic)


def merged(drill, count, *options):
    drill.a.create_topic(drill.topic)
    write(drill.a, drill.topic, numbered("old", count))
    drill.merge(drill.topic, "--group", drill.mirror_group, *options)


def imported(drill):
    for cluster, text in ((drill.a, "order"), (drill.b, "changed")):
        cluster.create_topic(drill.topic)
        write(cluster, drill.topic, numbered(text, 5))
    connect_offsets.store(drill.b, drill.topic, drill.topic, {0: 4})
    drill.plain("import offsets", drill.topic, "--instance-group", drill.mirror_group, "--alias", drill.topic, "--yes")


def backup(drill):
    drill.turn()
    drill.b.create_topic(drill.topic, 2)
    for partition in range(2):
        for producer in range(3):
            write(drill.b, drill.topic, [f"old {producer}"], partition, producer_id=(1 << 40) + producer)
    drill.merge(drill.topic, "--group", drill.mirror_group)
    for claim in StateTopic(drill.a, "__mirror_state").of(ClaimKey)[:3]:
        produce(drill.a, "__mirror_state", [(claim.key_bytes, None)], partition=claim.log_partition)
    page = subprocess.check_output(["git", "show", "783954a:docs/state-topic.md"], cwd=REPOSITORY, text=True)
    script = pages.code_blocks(page, "bash")[0].replace("hub:9093", drill.a.bootstrap[0])
    (drill.directory / "kcat.properties").touch()
    subprocess.run(["bash", "-c", script], cwd=drill.directory, check=True)
    (folder,) = drill.directory.glob("backup-*")
    folder.rename(OUT / folder.name)


STORIES = [
    ("0_1", "logs", logs_without_records),
    ("0_1", "adopted", plain_copy),
    *(("0_2", f"seeding-{state}", seeding, state) for state in ("seeding", "rolling", "cleaning")),
    ("0_2", "own-retention", copy),
    ("0_2", "default-retention", copy, {}),
    *(("0_2", f"finished-{step}", promotion_until, step) for step in (*BEFORE_COMMIT, "commit", "activate")),
    *(("0_2", f"cancelled-{step}", promotion_until, step) for step in BEFORE_COMMIT),
    *(("0_2", f"reversed-{command}", cutover, command) for command in ("promote", "failover")),
    *(("0_2", f"ledger-{command}", copy) for command in ("promote", "failover")),
    *((release, "copy", copy) for release in ("0_2", "0_3", "0_4", "0_5", "0_6", "0_8", "0_10")),
    ("0_3", "one", default_group, 1),
    ("0_3", "two", default_group, 2),
    ("0_4", "merged", merged, 5),
    *((release, "joined", merged, 5, "--batches", "join") for release in ("0_5", "0_6", "0_8", "0_10")),
    ("0_5", "salted", backup),
    ("0_6", "standby", standby),
    ("0_8", "imported", imported),
    ("0_8", "followed", merged, 10),
]


def play(a, b, release, name, story, *arguments):
    with OldDrill(a, b, release, name) as drill:
        story(drill, *arguments)
    print(drill.topic, flush=True)


def main():
    a, b = sites = NewSite("a"), NewSite("b")
    for site in sites:
        site.extra["metadata.max.idle.interval.ms"] = 0
    kafka.start_all(sites)
    for release, name, story, *_ in STORIES:  # first, so that every mirror sees the same ACLs on groups
        if story in (copy, promotion_until, cutover):
            a.admit_application(f"{release}-{name}")
    # In order, so that no release meets what a later one has written.
    for release in sorted(os.listdir(PROGRAMS), key=lambda name: int(name[2:])):
        with contextlib.ExitStack() as stack:
            if release in ("0_3", "0_4"):
                stack.enter_context(mock.patch.dict(os.environ, MIRRORPID=str(PROGRAMS / release)))
                LISTENERS[release] = "{}:{}".format(*stack.enter_context(merge_case.proxy(a, b)).address("source"))
            pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(6))
            list(pool.map(lambda story: play(a, b, *story), [one for one in STORIES if one[0] == release]))
    for topic in ("__mirrorpid_progress", "__mirrorpid_group_offsets"):
        admin.alter_configs(b, topic, {"retention.ms": CENTURY})
    for site in sites:
        site.stop(1)
        left_out = shutil.ignore_patterns("*.index", "*.timeindex", "*.deleted")  # a broker rebuilds its indexes
        shutil.copytree(site.directory / "data-1", OUT / site.name, ignore=left_out)
    options = "--sort=name --owner=0 --group=0 --numeric-owner --mtime=2025-01-01".split()
    subprocess.run(["tar", "-I", "xz -9e", *options, "-cf", ARCHIVE, *sorted(os.listdir(OUT))], cwd=OUT, check=True)


main()
