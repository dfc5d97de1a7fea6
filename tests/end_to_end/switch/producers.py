"""Idempotent Java producers on a topic that every broker leads a part of, and what must be true of their records."""

import collections
import itertools

from tests.end_to_end.switch import client
from tests.end_to_end.switch.applications import committed_records

_PARTITIONS = 9


class Producers(client.Client):
    def __init__(self, deployment, cluster, topic, count, interval_ms=100, bootstrap=None):
        """They use the instances, unless `bootstrap` is given."""
        self._topic, self._count = topic, count
        # Neighbours share a leader, whereas Kafka spreads them. So after a switch a request to an old leader has both
        # partitions that it refuses and one that delays the response.
        leaders = sorted(itertools.islice(itertools.cycle(cluster.nodes), _PARTITIONS))
        cluster.create_topic(topic, _PARTITIONS, leaders=leaders, replication_factor=len(cluster.nodes))
        program = client.java("Producers", "4.4.0")
        super().__init__(deployment, program, bootstrap or deployment.bootstrap, topic, count, interval_ms)

    def wait_for_progress(self):
        """Until every producer has written to every partition again."""
        before = len(self.events("acknowledged"))

        def has_all():
            pairs = {event.details.partition(":")[0] for event in self.events("acknowledged")[before:]}
            return len(pairs) == self._count * _PARTITIONS

        self.wait(has_all, f"progress in {self._topic}")

    def longest_pauses(self, since):
        """{partition: the most seconds without an acknowledgement}, since a time in milliseconds."""
        last, pauses = {}, collections.defaultdict(float)
        for event in self.events("acknowledged"):
            partition = int(event.details.split()[0])
            if event.time >= since:
                pauses[partition] = max(pauses[partition], (event.time - last.get(partition, since)) / 1000)
            last[partition] = event.time
        return pauses

    def finish_and_check(self, test, cluster):
        """No send has failed, and each producer's records are there once and in order."""
        self.stop()
        acknowledged, stored = collections.defaultdict(list), collections.defaultdict(list)
        for details in self.details("acknowledged"):
            partition, producer, number = map(int, details.replace(":", " ").split())
            acknowledged[producer, partition].append(number)
        for partition, records in committed_records(cluster, self._topic).items():
            for producer, number in (map(int, record.value.split(b":")) for record in records):
                stored[producer, partition].append(number)
        test.assertEqual(stored.keys(), acknowledged.keys())
        rounds = max(map(max, acknowledged.values())) + 1
        for (producer, partition), numbers in stored.items():
            sent = [one for one in range(rounds) if (one + producer) % _PARTITIONS == partition]
            test.assertEqual(sorted(acknowledged[producer, partition]), sent)
            test.assertEqual(numbers, sent, f"producer {producer} in partition {partition}")
