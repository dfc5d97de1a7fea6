"""How long producers pause when brokers of the active cluster restart or crash, with the proxy and without it."""

import contextlib
import time

from tests.end_to_end import kafka
from tests.end_to_end.switch import outages
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.switch.deployment import Deployment
from tests.end_to_end.switch.producers import Producers

_KILLS = 3
_INTERVAL_MS = 10


def compare(stack: contextlib.ExitStack) -> None:
    a, b = outages.three_brokers(), DefaultCluster("4.4.0")
    kafka.start_all([stack.enter_context(contextlib.closing(cluster)) for cluster in (a, b)])
    deployment = stack.enter_context(contextlib.closing(Deployment(a, b)))
    deployment.start()
    loads = {
        topic: stack.enter_context(contextlib.closing(Producers(deployment, a, topic, 1, _INTERVAL_MS, bootstrap)))
        for topic, bootstrap in (("proxied", None), ("direct", ",".join(a.bootstrap)))
    }
    for producers in loads.values():
        producers.wait_for_progress()
    b.kill(1)
    outages.wait_for_heartbeats(a)

    def report(event: str, since: float) -> None:
        for producers in loads.values():
            producers.wait_for_progress()
        cells = (f"{max(producers.longest_pauses(since).values()):.1f} s" for producers in loads.values())
        print(f"| {event} | {' | '.join(cells)} |", flush=True)

    since = time.time() * 1000
    for node in a.nodes:
        outages.interrupt(a, node, a.stop)
    report("rolling restart", since)
    for _ in range(_KILLS):
        outages.elect_preferred_leaders(a)
        since = time.time() * 1000
        outages.interrupt(a, outages.journal_leader(a), a.kill)
        report("kill of the journal's leader", since)
