"""Kafka Streams applications of two instances, which count their input by key in RocksDB.

An application is named LIBRARY-PROTOCOL-GUARANTEE. Apart from the protocol `streams` and the guarantee `eos`, it has
the default settings. The program has the arguments DIRECTORY BOOTSTRAP KEYS APPLICATION... It writes each key to the
changelog with a count of 1, starts the instances, and writes numbers to APPLICATION-in. Its events `restored` and
`processed` have the details APPLICATION INSTANCE NUMBER.
"""

import collections

from tests.end_to_end.switch import client
from tests.end_to_end.switch.applications import committed_records, now

_PARTITIONS = 2


class Counters(client.Client):
    def __init__(self, deployment, cluster, version, keys, names):
        self.names, self._keys, self._started = names, keys, 0
        for name in names:
            cluster.create_topic(f"{name}-in", _PARTITIONS)
            cluster.create_topic(f"{name}-out", _PARTITIONS)
            cluster.create_topic(f"{name}-counts-changelog", _PARTITIONS, {"cleanup.policy": "compact"})
        super().__init__(deployment, client.streams("Counters", version), deployment.bootstrap, keys, *names)

    def _reports(self, name, kind, since):
        """[(instance, number), ...]"""
        rows = (event.details.split() for event in self.events(kind) if event.time > since)
        return [(int(instance), int(number)) for application, instance, number in rows if application == name]

    def wait_until_started(self):
        self.wait_for_progress()
        for name in self.names:
            assert self.restored(name) >= self._keys, f"{name} has not filled its store"
        self._started = now()

    def wait_for_progress(self):
        since = now()
        for name in self.names:
            self.wait(lambda name=name: len(dict(self._reports(name, "processed", since))) == 2, f"both of {name}")

    def restored(self, name):
        """The records that the application has restored since it has started."""
        return sum(count for _, count in self._reports(name, "restored", self._started))

    def finish(self):
        """Processes all input. Returns `restored` for each application, without the rebalance that its end causes."""
        self.tell("stop-input")
        self.wait_for("sent")
        sent = int(self.details("sent")[0])
        for name in self.names:
            self.wait(lambda name=name: len(set(self._processed(name))) == sent, f"{name} to process all")
        restored = {name: self.restored(name) for name in self.names}
        self.stop()
        return restored

    def _processed(self, name):
        return [number for _, number in self._reports(name, "processed", 0)]

    def check_counts(self, test, cluster, name):
        def records(suffix):
            return [one for records in committed_records(cluster, f"{name}-{suffix}").values() for one in records]

        expected = {key: count + 1 for key, count in collections.Counter(one.key for one in records("in")).items()}
        test.assertEqual({one.key: int.from_bytes(one.value) for one in records("out")}, expected)
