"""Batches whose producer IDs collide, sent to the listeners in the guest or to the source of a merge."""

import time

from tests.deployment.host import TIMEOUT
from tests.end_to_end import collisions, salted_load
from tests.support.mapping import region_of

PARTITIONS = 2
STATE_TOPIC = "__mirror_state"
_PAUSE = 0.1  # seconds


class Listeners:
    """The route to a file's `sources` at one address."""

    def __init__(self, host, sources):
        self._host = host
        self._sources = {source["cluster_id"]: source for source in sources}

    def address(self, cluster_id):
        return self._host, int(self._sources[cluster_id]["listen"].rpartition(":")[2])

    def node_address(self, cluster_id, node):
        return self._host, self._sources[cluster_id]["nodes"]["first_port"] + node


class Direct:
    """The route to a cluster itself."""

    def __init__(self, cluster):
        self._cluster = cluster

    def address(self, _cluster_id):
        return self._cluster.address()

    def node_address(self, _cluster_id, node):
        return self._cluster.address(node)


class Sender(salted_load.Load):
    """Every sender numbers its producers from 0, and keeps adding new ones."""

    def __init__(self, cluster_id, topic, route):
        # With two routes a load reconnects often, so it reaches each pod behind a Service.
        super().__init__(cluster_id, topic, PARTITIONS, [route, route], seed=collisions.SEED, pids=range(1 << 31))
        self.failed_connections = 0

    def _send_round(self):
        time.sleep(_PAUSE)  # at full speed it would leave the emulator no CPU
        return super()._send_round()

    def _connect(self, node):
        try:
            return super()._connect(node)
        except OSError:
            self.failed_connections += 1
            raise


class Traffic:
    """A running sender for each of {cluster id: route}."""

    def __init__(self, test, topic, routes):
        self._test, self._topic = test, topic
        self.senders = [Sender(cluster_id, topic, route).start() for cluster_id, route in routes.items()]
        for sender in self.senders:
            test.addCleanup(sender.abandon)

    def advance(self, batches=40):
        """Waits until so many more batches of each sender are acknowledged."""
        goals = {sender: len(sender.acknowledged) + batches for sender in self.senders}
        for sender in self.senders:
            sender.wait_for(lambda sender=sender: len(sender.acknowledged) >= goals[sender], TIMEOUT)

    def stop(self):
        for sender in self.senders:
            sender.stop()

    def failed_connections(self):
        return sum(sender.failed_connections for sender in self.senders)

    def judgement(self, destination):
        # The state topic also has the salts of earlier tests.
        sources = {collisions.FIRST, collisions.SECOND, *(sender.cluster_id for sender in self.senders)}
        regions = {source: region_of(source) for source in sources}
        return collisions.Judgement(self._test, destination, self._topic, STATE_TOPIC, regions)
