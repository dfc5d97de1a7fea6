"""How long the clients pause during a switch, as they see it."""

import contextlib
import time
from collections.abc import Callable

from tests.end_to_end import admin, kafka, source_topics
from tests.end_to_end.switching import applications
from tests.end_to_end.switching.case import CLASSIC_ROLES
from tests.end_to_end.switching.clusters import SwitchCluster
from tests.end_to_end.switching.deployment import Deployment
from tests.support.process import wait_until

_TOPICS, _PARTITIONS, _TRANSACTIONAL_IDS = 200, 10, 500


def start_pair(stack: contextlib.ExitStack) -> tuple[SwitchCluster, SwitchCluster]:
    flags = ("-Xmx1g",)
    pair = SwitchCluster("4.4.0", jvm_flags=flags), SwitchCluster("4.4.0", jvm_flags=flags)
    kafka.start_all(pair)
    for cluster in pair:
        stack.callback(cluster.close)
    return pair


def _measure(stack: contextlib.ExitStack, load: str, fill: Callable[[SwitchCluster], None]) -> None:
    a, b = start_pair(stack)
    fill(a)
    deployment = stack.enter_context(contextlib.closing(Deployment(a, b)))
    deployment.start()
    running = stack.enter_context(contextlib.closing(applications.Applications(deployment)))
    programs = {"java44": applications.java("4.4.0"), "librdkafka": applications.librdkafka()}
    for name, program in programs.items():
        running.start(a, name, program, (*CLASSIC_ROLES, "consumer"))
    running.wait_for_progress()
    for number, target in enumerate((b, a, b), 1):
        if number > 1:
            deployment.reverse()
        command = deployment.begin_switch(target)
        since = time.time() * 1000
        blocked = deployment.result(command)["writes_blocked_ms"] / 1000
        running.wait_for_progress()
        pauses = running.longest_pauses(since)
        cells = [f"{load}, switch {number}", f"{blocked:.1f} s"]
        for roles in (applications.PRODUCERS, applications.READERS, ("transform",)):
            for program in programs:
                longest = max(pauses[name] for name in running.names(*roles) if name.startswith(program))
                cells.append(f"{program} {longest:.1f} s")
        print(f"| {' | '.join(cells)} | {deployment.state()['table_rows']:,} rows |", flush=True)


def small(stack: contextlib.ExitStack) -> None:
    _measure(stack, "small", lambda _: None)


def _fill_large(cluster: SwitchCluster) -> None:
    names = [f"large-{index}" for index in range(_TOPICS)]
    topics = [{"name": name, "num_partitions": _PARTITIONS, "replication_factor": 1} for name in names]
    admin.call(cluster, "CreateTopics", 4, {"topics": topics, "timeout_ms": 60_000})
    wait_until(lambda: all(cluster.end_offset(name, _PARTITIONS - 1) == 0 for name in names), 120, "the topics")
    for index in range(_TRANSACTIONAL_IDS):
        with admin.transaction(cluster, names[index % _TOPICS]) as transaction:
            source_topics.produce(cluster, names[index % _TOPICS], source_topics.records(5), **transaction)
    for name in names:
        admin.commit(cluster, name, name, dict.fromkeys(range(_PARTITIONS), 0) | {0: 5})


def large(stack: contextlib.ExitStack) -> None:
    _measure(stack, "large", _fill_large)
