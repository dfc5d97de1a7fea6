"""Two sources with equal producer IDs and one region, merged into one topic while the tool and the proxy are killed."""

import collections
import itertools
import json
import random
import time

from tests.end_to_end import admin, merging, programs, source_topics
from tests.end_to_end.collisions import SEED
from tests.end_to_end.merging import TIMEOUT
from tests.end_to_end.topic_reader import StateTopic
from tests.support import kafka_batch
from tests.support.mirrorpid import Source
from tests.support.process import Process, temporary_directory, wait_until

PARTITIONS = 4
LIVE, COMPACTED, MERGED = "events", "profiles", "all-events"
GROUP = "mirrorpid-kills"
STATE_TOPIC = "__mirror_state_kills"
BROKER_PROPERTIES = source_topics.FAST_CLEANER

_KEYS = 50  # of `kafka_client load`


class KilledMerge:
    """`start(*arguments)` runs mirrorpid and returns a Process. `test` is the test case whose assertions are used."""

    def __init__(self, test, sources, destination, start):
        self.test, self.sources, self.destination, self.start = test, sources, destination, start
        self.directory = temporary_directory("merge-kills-")
        self.directory.chmod(0o755)  # a container's user reads the configuration
        self.seeds = itertools.count(1000)
        self.listeners = {name: Source(name, one.cluster_id, extra={"region": 7}) for name, one in sources.items()}
        self.processes = {}
        self.progress = {}  # when each process was started

    def run(self, kills):
        self.destination.create_topic(MERGED, PARTITIONS)
        for source in self.sources.values():
            source.create_topic(LIVE, PARTITIONS)
            self._write_compacted(source)
        loads = [self._start_load(source, *kind) for source in self.sources.values() for kind in self._load_kinds()]
        self._write_configuration()
        try:
            for name in ("proxy", *self.sources):
                self._launch(name)
            generator = random.Random(SEED)
            victims = list(itertools.islice(itertools.cycle(self.processes), kills))
            generator.shuffle(victims)
            for name in victims:
                self._await(lambda name=name: self._measure(name) > self.progress[name], f"{name} to copy something")
                time.sleep(generator.random() / 2)  # not always right after a commit
                self.processes[name].kill()
                self._launch(name)
            for load in loads:
                self.test.assertEqual(load.terminate(TIMEOUT), 0, load.log_tail())
            for name in self.sources:
                self._await(lambda name=name: self._has_caught_up(name), f"{name} to catch up")
            for name in (*self.sources, "proxy"):
                self.test.assertEqual(self.processes[name].terminate(), 0, self.processes[name].log_tail())
        finally:
            for process in (*loads, *self.processes.values()):
                process.kill()
        return self._check()

    def _write_compacted(self, source):
        """Each load overwrites fewer keys than the one before, so the cleaner leaves a part of every batch."""
        source.create_topic(COMPACTED, PARTITIONS, {"min.cleanable.dirty.ratio": 0, "segment.ms": 3_600_000})
        for index, codec in enumerate(kafka_batch.CODECS):
            count, seed = _KEYS - 8 * index, next(self.seeds)
            load = programs.load_command(
                source.address(), COMPACTED, codec, count, PARTITIONS, seed, set="linger.ms=100"
            )
            programs.load(load)
        admin.alter_configs(source, COMPACTED, {"segment.ms": 1})
        programs.load(
            programs.load_command(source.address(), COMPACTED, "none", PARTITIONS, PARTITIONS, next(self.seeds))
        )
        admin.alter_configs(source, COMPACTED, {"cleanup.policy": "compact"})

        def batches():
            return [batch for index in range(PARTITIONS) for batch in source.raw_batches(COMPACTED, index)]

        wait_until(lambda: sum(batch.count for batch in batches()) == _KEYS + PARTITIONS, TIMEOUT, "the cleaner")
        self.test.assertGreaterEqual(len({one.codec for one in batches() if 0 < one.count <= one.last_offset_delta}), 4)

    @staticmethod
    def _load_kinds():
        transactions = {"transaction_records": 20, "abort_every": 3}
        plain = [(codec, {}) for codec in kafka_batch.CODECS]
        return plain + [(codec, {"transactional_id": f"kills-{codec}", **transactions}) for codec in ("zstd", "gzip")]

    def _start_load(self, source, codec, options):
        seed = next(self.seeds)
        command = programs.load_command(
            source.address(), LIVE, codec, 10**8, PARTITIONS, seed, per_second=30, **options
        )
        return Process(command, self.directory / f"load-{seed}.log")

    def _write_configuration(self):
        for listener in self.listeners.values():
            listener.choose_ports()
        config = {
            "version": 1,
            "destination": {"bootstrap_servers": self.destination.bootstrap},
            "state": {"topic": STATE_TOPIC, "partitions": 2, "replication_factor": 1},
            "sources": [listener.config() for listener in self.listeners.values()],
        }
        (self.directory / "mirrorpid.yaml").write_text(json.dumps(config))

    def _launch(self, name):
        self.progress[name] = self._measure(name)
        if name == "proxy":
            self.processes[name] = self.start("serve", "--config", self.directory / "mirrorpid.yaml")
            return
        listener = "127.0.0.1", self.listeners[name].listen_port
        options = ["--into", MERGED, "--group", GROUP, "--session-timeout", "6s"]
        self.processes[name] = self.start(*merging.arguments(self.sources[name], listener, LIVE, COMPACTED, *options))

    def _measure(self, name):
        if name == "proxy":
            return merging.end_sum(self.destination, MERGED)
        return merging.committed_sum(self.sources[name], GROUP, LIVE, COMPACTED)

    def _has_caught_up(self, name):
        return self._measure(name) == merging.end_sum(self.sources[name], LIVE, COMPACTED)

    def _await(self, condition, what):
        def holds():
            for name, process in self.processes.items():
                self.test.assertIsNone(process.exit_code, f"{name} has ended\n{process.log_tail()}")
            return condition()

        wait_until(holds, TIMEOUT, what)

    def _check(self):
        """Returns the numbers of committed, aborted and duplicate records."""
        merged = {index: records for index, (records, _) in merging.read_records(self.destination, MERGED).items()}
        expected = {index: set() for index in merged}
        producers = {index: set() for index in merged}  # pairs of a source's producer and its ID at the destination
        source_ids = collections.defaultdict(set)
        aborted_count = 0
        for (name, source), topic in itertools.product(self.sources.items(), (LIVE, COMPACTED)):
            for index, (committed, aborted) in merging.read_records(source, topic).items():
                originals = {record.name: record for record in committed}
                copies = [record for record in merged[index] if record.name in originals]
                self.test.assertEqual(list(dict.fromkeys(copy.name for copy in copies)), list(originals), "the order")
                for copy in copies:
                    original = originals[copy.name]
                    self.test.assertEqual(copy._replace(producer_id=original.producer_id), original)
                    producers[index].add(((name, original.producer_id), copy.producer_id))
                    source_ids[name].add(original.producer_id)
                expected[index].update(originals)
                aborted_count += len(aborted)
        for index, pairs in producers.items():
            self.test.assertEqual({record.name for record in merged[index]}, expected[index], "aborted records")
            self.test.assertEqual(len({producer for producer, _ in pairs}), len(pairs), "a producer has two IDs")
            self.test.assertEqual(len({mapped for _, mapped in pairs}), len(pairs), "two producers share an ID")
        self.test.assertGreaterEqual(len(set.intersection(*source_ids.values())), len(kafka_batch.CODECS))
        self.test.assertGreater(aborted_count, 0)
        self.test.assertTrue(StateTopic(self.destination, STATE_TOPIC).salts())
        committed_count = sum(map(len, expected.values()))
        return committed_count, aborted_count, sum(map(len, merged.values())) - committed_count
