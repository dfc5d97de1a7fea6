"""How the pause grows with the estate: as many groups and transactional ids as topics, and one running producer."""

import contextlib
import itertools
import sys
import time

from tests.bench.switch.pauses import start_pair
from tests.end_to_end import admin, source_topics
from tests.end_to_end.switch import client
from tests.end_to_end.switch.applications import now
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.deployment import Deployment
from tests.support.process import Process, temporary_directory, wait_until

# Linux divides the CPU among process sessions first, and each broker and instance has its own. Busy loops in a single
# session would hardly slow them, so the load of 16 comes from four sessions with four loops each.
_BUSY_SESSIONS = 4
_BUSY_LOOP = """
import os, time
parent, end = os.getpid(), time.monotonic() + 900
for _ in range(3):
    if os.fork() == 0: break
while time.monotonic() < end and parent in (os.getpid(), os.getppid()): pass
"""
_TIMEOUT = 600  # seconds


def _fill(cluster: SwitchCluster, count: int) -> None:
    names = [f"estate-{index}" for index in range(count)]
    for first in range(0, count, 500):
        topics = [{"name": name, "num_partitions": 1, "replication_factor": 1} for name in names[first : first + 500]]
        admin.call(cluster, "CreateTopics", 4, {"topics": topics, "timeout_ms": 60_000})
    wait_until(lambda: all(cluster.end_offset(name, 0) == 0 for name in names), _TIMEOUT, "the topics")
    for name in names:
        with admin.transaction(cluster, name) as transaction:
            source_topics.produce(cluster, name, source_topics.records(5), **transaction)
        admin.commit(cluster, name, name, {0: 5})


def _keep_busy(stack: contextlib.ExitStack) -> None:
    log = temporary_directory("mirrorpid-busy-") / "log"
    for _ in range(_BUSY_SESSIONS):
        stack.callback(Process([sys.executable, "-c", _BUSY_LOOP], log).kill)


def measure(count: int, stack: contextlib.ExitStack, *, is_busy: bool = False) -> None:
    a, b = start_pair(stack)
    _fill(a, count)
    a.create_topic("orders")
    deployment = stack.enter_context(contextlib.closing(Deployment(a, b, timeout=_TIMEOUT)))
    deployment.start()
    program = client.librdkafka("writer")
    writer = stack.enter_context(contextlib.closing(client.Client(deployment, program, deployment.bootstrap, "orders")))
    writer.wait_for("acknowledged")

    print("| topics | switch | writes blocked | longest pause of the producer | from `prepare` to the end |")
    print("|---" * 5 + "|")
    for number, target in enumerate((b,) if is_busy else (b, a, b), 1):
        if number > 1:
            deployment.reverse()
        deployment.wait_until_switchable(target)
        command = deployment.begin_switch(target)
        if is_busy:
            _keep_busy(stack)
        since, began = now(), time.monotonic()
        report = deployment.result(command)
        seconds = time.monotonic() - began
        writer.wait_for_more("acknowledged", 20)
        times = [event.time for event in writer.events("acknowledged") if event.time >= since]
        pause = max(later - earlier for earlier, later in itertools.pairwise(times))
        cells = [f"{count:,}" + ", busy" * is_busy, str(number), f"{report['writes_blocked_ms'] / 1000:.2f} s"]
        print(f"| {' | '.join(cells)} | {pause / 1000:.1f} s | {seconds:.0f} s |", flush=True)
