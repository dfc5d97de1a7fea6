"""How long the clients pause during a switch, as they see it. Groups have two members and Kafka's default timers."""

import contextlib

from tests.end_to_end import kafka
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import CLASSIC_ROLES
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.deployment import Deployment

_SESSION_MS, _HEARTBEAT_MS = 45_000, 5000  # Kafka's defaults; the heartbeat is that of the consumer protocol
_GROUP_ROLES = ("classic", "static", "consumer", "transform")
_COLUMNS = {
    "producers": applications.PRODUCERS,
    "classic groups": ("classic", "static"),
    "consumer groups": ("consumer",),
    "without a group": ("assign",),
    "transforms": ("transform",),
}
_CONSUMER_TARGET = 8  # seconds


def start_pair(stack: contextlib.ExitStack) -> tuple[SwitchCluster, SwitchCluster]:
    def new_cluster() -> SwitchCluster:
        return SwitchCluster("4.4.0", session_ms=_SESSION_MS, heartbeat_ms=_HEARTBEAT_MS, jvm_flags=("-Xmx1g",))

    pair = new_cluster(), new_cluster()
    kafka.start_all(pair)
    for cluster in pair:
        stack.callback(cluster.close)
    return pair


def small(stack: contextlib.ExitStack) -> None:
    a, b = start_pair(stack)
    deployment = stack.enter_context(contextlib.closing(Deployment(a, b)))
    deployment.start()
    running = stack.enter_context(contextlib.closing(applications.Applications(deployment, session_ms=_SESSION_MS)))
    programs = {"java44": applications.java("4.4.0"), "librdkafka": applications.librdkafka()}
    for name, program in programs.items():
        running.start(a, name, program, (*CLASSIC_ROLES, "consumer", *(f"{role}.2" for role in _GROUP_ROLES)))
    running.wait_for_progress()
    consumers = running.names(*applications.READERS, "transform")
    headings = ("load", "writes blocked", *_COLUMNS, f"consumers under {_CONSUMER_TARGET} s", "clean groups", "rows")
    print(f"| {' | '.join(headings)} |\n{'|---' * len(headings)}|", flush=True)
    for number, target in enumerate((b, a, b), 1):
        if number > 1:
            deployment.reverse()
        command = deployment.begin_switch(target)
        since = applications.now()
        report = deployment.result(command)
        running.wait_for_progress()
        pauses = running.longest_pauses(since)
        cells = [f"small, switch {number}", f"{report['writes_blocked_ms'] / 1000:.1f} s"]
        for roles in _COLUMNS.values():
            names = running.names(*roles)
            longest = {one: max(pauses[name] for name in names if name.startswith(one)) for one in programs}
            cells.append(", ".join(f"{program} {seconds:.1f} s" for program, seconds in longest.items()))
        cells.append("yes" if max(pauses[name] for name in consumers) < _CONSUMER_TARGET else "NO")
        cells.append(f"{report['group_handover']['clean']} of {sum(report['group_handover'].values())}")
        print(f"| {' | '.join(cells)} | {deployment.state()['table_rows']:,} |", flush=True)
