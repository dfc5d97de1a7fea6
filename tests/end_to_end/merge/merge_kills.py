"""Two sources with equal producer IDs and one region, merged into a topic of three replicas while mirrorpid and the
destination's brokers are killed."""

import abc
import collections
import itertools
import json
import random
import re
import time

from tests.end_to_end import admin, kafka, log_events, programs, source_topics
from tests.end_to_end.collisions import SEED
from tests.end_to_end.merge import merge_service, merging, serializers
from tests.end_to_end.merge.merging import TIMEOUT
from tests.end_to_end.merge.mock_registry import MockRegistry
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.topic_reader import StateTopic
from tests.support import kafka_batch, ports
from tests.support.mirrorpid import Source
from tests.support.process import Process, temporary_directory, wait_until

PARTITIONS = 4

_BROKER = "broker"  # as a victim
_LEADERS = [2, 3, 2, 3]  # node 1 is the only controller, and is never killed
_JOINED_ID = 2**31 - 3
_REGION = 7
_SESSION_TIMEOUT = "6s"
_KEYS = 50  # of `kafka_client load`


def source_clusters():
    """Not started yet."""
    versions = {"eu": "4.4.0", "us": "3.9.2"}
    return {name: kafka.Cluster(version, extra=source_topics.FAST_CLEANER) for name, version in versions.items()}


class _KilledMerge(abc.ABC):
    """`start(*arguments)` runs mirrorpid and returns a Process. `test` is the test case whose assertions are used."""

    def __init__(self, test, sources, destination, start):
        self.test, self.sources, self.destination, self.start = test, sources, destination, start
        name = type(self).__name__
        self.live, self.compacted, self.merged = f"{name}-events", f"{name}-profiles", f"{name}-all"
        self.group, self.state_topic = f"mirrorpid-{name}", f"__mirror_state_{name}"
        self.directory = temporary_directory("merge-kills-")
        self.directory.chmod(0o755)  # a container's user reads the configuration
        self.config_file = self.directory / "mirrorpid.yaml"
        self.seeds = itertools.count(1000)
        self.brokers = itertools.cycle(sorted(set(_LEADERS)))
        self.processes = {}
        self.ended = []  # (name, process)
        self.progress = {_BROKER: 0}  # when each victim was started

    @abc.abstractmethod
    def _configuration(self):
        """The keys that the deployment adds to the file."""

    @abc.abstractmethod
    def _commands(self):
        """{name: arguments} of the deployment's processes, in the order in which they start."""

    @abc.abstractmethod
    def _measure(self, victim):
        """A number that grows while the victim does its work."""

    def run(self, kills):
        """The processes and the brokers take equal shares of the kills, in a random order."""
        self.destination.create_topic(self.merged, PARTITIONS, {"min.insync.replicas": 2}, _LEADERS, 3)
        for source in self.sources.values():
            source.create_topic(self.live, PARTITIONS)
            self._write_compacted(source)
        self._write_configuration()
        loads = [self._start_load(source, *kind) for source in self.sources.values() for kind in self._load_kinds()]
        try:
            for name in self._commands():
                self._launch(name)
            self._kill(kills)
            for load in loads:
                self.test.assertEqual(load.terminate(TIMEOUT), 0, load.log_tail())
            for name in self.sources:
                self._await(lambda name=name: self._has_caught_up(name), f"{name} to catch up")
            for name, process in reversed(self.processes.items()):
                self._before_end(name)
                self.test.assertEqual(process.terminate(), 0, process.log_tail())
            self._check()
        except Exception as error:
            for name, process in (*self.ended, *self.processes.items()):
                error.add_note(f"--- {name} (exit code {process.exit_code})\n{process.log_tail()}")
            raise
        finally:
            for process in (*loads, *self.processes.values()):
                process.kill()

    def _write_compacted(self, source):
        """Each load overwrites fewer keys than the one before, so the cleaner leaves a part of every batch."""
        source.create_topic(self.compacted, PARTITIONS, {"min.cleanable.dirty.ratio": 0, "segment.ms": 3_600_000})
        for index, codec in enumerate(kafka_batch.CODECS):
            count, seed = _KEYS - 8 * index, next(self.seeds)
            load = programs.load_command(
                source.address(), self.compacted, codec, count, PARTITIONS, seed, set="linger.ms=100"
            )
            programs.load(load)
        admin.alter_configs(source, self.compacted, {"segment.ms": 1})
        seed = next(self.seeds)
        programs.load(programs.load_command(source.address(), self.compacted, "none", PARTITIONS, PARTITIONS, seed))
        admin.alter_configs(source, self.compacted, {"cleanup.policy": "compact"})

        def batches():
            return [batch for index in range(PARTITIONS) for batch in source.raw_batches(self.compacted, index)]

        wait_until(lambda: sum(batch.count for batch in batches()) == _KEYS + PARTITIONS, TIMEOUT, "the cleaner")
        self.test.assertGreaterEqual(len({one.codec for one in batches() if 0 < one.count <= one.last_offset_delta}), 4)

    @staticmethod
    def _load_kinds():
        transactions = {"transaction_records": 20, "abort_every": 3}
        plain = [(codec, {}) for codec in kafka_batch.CODECS]
        return plain + [(codec, {"transactional_id": f"kills-{codec}", **transactions}) for codec in ("zstd", "gzip")]

    def _start_load(self, source, codec, options):
        """Nearly every batch has one record, and the producers of a partition take turns."""
        seed = next(self.seeds)
        command = programs.load_command(
            source.address(), self.live, codec, 10**8, PARTITIONS, seed, per_second=30, set="linger.ms=0", **options
        )
        return Process(command, self.directory / f"load-{seed}.log")

    def _write_configuration(self):
        config = {
            "version": 1,
            "destination": {"bootstrap_servers": self.destination.bootstrap, "cluster_id": self.destination.cluster_id},
            "state": {"topic": self.state_topic, "partitions": 2},
        }
        self.config_file.write_text(json.dumps(config | self._configuration()))

    def _launch(self, name):
        self.progress[name] = self._measure(name)
        self.processes[name] = self.start(*self._commands()[name])

    def _kill(self, kills):
        generator = random.Random(SEED)
        victims = list(itertools.islice(itertools.cycle([*self.processes, _BROKER]), kills))
        generator.shuffle(victims)
        for name in itertools.chain(victims, self._further_victims()):
            self._await(lambda name=name: self._measure(name) > self.progress[name], f"progress with {name}")
            stored = self._stored()
            self._await(lambda stored=stored: self._stored() > stored, "a write after that progress")
            time.sleep(generator.random() / 2)  # not always right after a commit
            if name == _BROKER:
                self._kill_broker(next(self.brokers))
            else:
                self._restart(name)

    def _restart(self, name):
        self._before_end(name)
        self.processes[name].kill()
        self.ended.append((name, self.processes[name]))
        self._launch(name)

    def _further_victims(self):
        """For kills beyond the planned ones."""
        return ()

    def _kill_broker(self, node):
        """It then leads its partitions again, so that the next kill also hits a leader, and leaves two replicas."""
        self.destination.kill(node)
        self.destination.start(node)
        for partition in range(PARTITIONS):
            admin.elect_preferred(self.destination, self.merged, partition)

        def is_in_sync():
            topics = admin.call(self.destination, "Metadata", 11, {"topics": [{"name": self.merged}]})["topics"]
            return all(node in partition["isr_nodes"] for partition in topics[0]["partitions"])

        wait_until(is_in_sync, TIMEOUT, f"node {node} to be in sync")
        self.progress[_BROKER] = self._measure(_BROKER)

    def _before_end(self, name):  # noqa: B027 (optional)
        """The last chance to ask a process something."""

    def _stored(self):
        return sum(filter(None, end_offsets(self.destination, self.merged).values()))

    def _committed(self, name):
        return merging.committed_sum(self.sources[name], self.group, self.live, self.compacted)

    def _has_caught_up(self, name):
        return self._committed(name) == merging.end_sum(self.sources[name], self.live, self.compacted)

    def _await(self, condition, what):
        def holds():
            for name, process in self.processes.items():
                self.test.assertIsNone(process.exit_code, f"{name} has ended")
            return condition()

        wait_until(holds, TIMEOUT, what)

    def _compare(self, source, copy, original):
        """Returns the producer that the copy's ID stands for."""
        is_joined = copy.producer_id % 2**31 == _JOINED_ID
        fields = ("producer_id", "producer_epoch", "codec") if is_joined else ("producer_id",)
        self.test.assertEqual(copy._replace(**{field: getattr(original, field) for field in fields}), original)
        return _JOINED_ID if is_joined else original.producer_id

    def _check(self):
        merged = {index: log for index, (log, _) in merging.read_records(self.destination, self.merged).items()}
        for index, log in merged.items():
            repeated = [name for name, count in collections.Counter(one.name for one in log).items() if count > 1]
            self.test.assertFalse(repeated[:20], f"{len(repeated)} records are duplicated in partition {index}")
        expected = {index: set() for index in merged}
        producers = {index: set() for index in merged}  # pairs of a source's producer and its ID at the destination
        source_ids = collections.defaultdict(set)
        aborted_count = 0
        topics = self.live, self.compacted
        logs = {name: merging.read_topics(source, *topics) for name, source in self.sources.items()}
        for name, topic in itertools.product(self.sources, topics):
            for index, (committed, aborted) in logs[name][topic].items():
                names = {record.name for record in committed}
                copies = [record for record in merged[index] if record.name in names]
                self.test.assertEqual(len(copies), len(committed), f"the records of {topic}-{index} of {name}")
                for copy, original in zip(copies, committed, strict=True):
                    producers[index].add(((name, self._compare(name, copy, original)), copy.producer_id))
                    source_ids[name].add(original.producer_id)
                expected[index].update(names)
                aborted_count += len(aborted)
        for index, pairs in producers.items():
            self.test.assertEqual({record.name for record in merged[index]}, expected[index], "aborted records")
            self.test.assertEqual(len({producer for producer, _ in pairs}), len(pairs), "a producer has two IDs")
            self.test.assertEqual(len({mapped for _, mapped in pairs}), len(pairs), "two producers share an ID")
        self.test.assertGreaterEqual(len(set.intersection(*source_ids.values())), len(kafka_batch.CODECS))
        self.test.assertGreater(aborted_count, 0)
        self.test.assertTrue(StateTopic(self.destination, self.state_topic).salts())
        print(f"\ncommitted {sum(map(len, expected.values()))}, aborted {aborted_count}")


class KilledCommands(_KilledMerge):
    """A proxy with two listeners, and for each source a `mirrorpid merge` that sends its batches in runs."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        extra = {"region": _REGION}
        self.listeners = {name: Source(name, one.cluster_id, extra=extra) for name, one in self.sources.items()}
        for listener in self.listeners.values():
            listener.choose_ports()

    def _configuration(self):
        return {"sources": [listener.config() for listener in self.listeners.values()]}

    def _commands(self):
        words = [self.live, self.compacted, "--into", self.merged, "--group", self.group]
        words += ["--session-timeout", _SESSION_TIMEOUT, "--batches", "keep", "--pipelining", "on"]
        merges = {
            name: merging.arguments(source, ("127.0.0.1", self.listeners[name].listen_port), *words)
            for name, source in self.sources.items()
        }
        return {"proxy": ["serve", "--config", self.config_file], **merges}

    def _measure(self, victim):
        return self._committed(victim) if victim in self.sources else self._stored()


class KilledService(_KilledMerge):
    """One `mirrorpid serve` with two merges and no listener."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.admin_port = ports.free_ports()
        self.counts = collections.Counter()  # of all its lives

    def _configuration(self):
        keys = {"into": self.merged, "group": self.group, "region": _REGION, "session_timeout": _SESSION_TIMEOUT}
        topics = self.live, self.compacted
        merges = [merge_service.entry(name, source, *topics, **keys) for name, source in self.sources.items()]
        return {"merges": merges, "admin": {"listen": f"127.0.0.1:{self.admin_port}"}}

    def _commands(self):
        return {"serve": ["serve", "--config", self.config_file]}

    def _measure(self, victim):
        return self._stored() if victim == _BROKER else sum(map(self._committed, self.sources))

    def _before_end(self, name):
        for merge in merge_service.wait_for_status(self.admin_port).values():
            self.counts.update({key: merge[key] for key in ("recognized_records", "doubts")})

    def _further_victims(self):
        """A kill can come right after a commit, and then leaves no record to recognize."""
        return itertools.takewhile(lambda _: self.counts["recognized_records"] == 0, ["serve"] * 5)

    def _check(self):
        super()._check()
        verify = self.start("verify", "--config", self.config_file)
        self.test.assertEqual(verify.wait(TIMEOUT), 0, verify.log_tail())
        self.test.assertNotIn(log_events.NOT_JUDGED, verify.log())
        print("recognized {recognized_records}, doubts {doubts}".format_map(self.counts))
        self.test.assertGreater(self.counts["recognized_records"], 0, "no kill came between a write and its commit")
        self.test.assertEqual(self.counts["doubts"], 0)


class KilledJoiningService(KilledService):
    """`us` always joins its batches and adds a header. `eu` has other such settings after each kill."""

    _FORMS = ({"origin_header": "origin"}, {}, {"batches": "keep", "origin_header": "from"}, {"batches": "keep"})

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.forms = itertools.cycle(self._FORMS)
        self.joined_codecs = set()

    def _configuration(self):
        configuration = super()._configuration()
        for merge in configuration["merges"]:
            merge.update(self._FORMS[0] if merge["name"] == "us" else next(self.forms))
        return configuration

    def _launch(self, name):
        self._write_configuration()
        super()._launch(name)

    def _compare(self, source, copy, original):
        own = original.headers + "," if original.headers else ""
        allowed = [own + "origin"] + ([original.headers, own + "from"] if source == "eu" else [])
        self.test.assertIn(copy.headers, allowed)
        producer = super()._compare(source, copy._replace(headers=original.headers), original)
        if producer == _JOINED_ID:
            self.joined_codecs.add(copy.codec)
        return producer

    def _check(self):
        super()._check()
        self.test.assertGreaterEqual(self.joined_codecs, set(kafka_batch.CODECS) - {"none"})


class KilledTranslatingService(KilledService):
    """The sites use the same ids for different schemas. After half of the kills, the hub's registry is down."""

    _OUTAGE = 60  # seconds
    _SOURCE_IDS = range(ord("A"), ord("I"))  # letters, for merging.Record

    def __init__(self, *arguments):
        super().__init__(*arguments)
        first = self._SOURCE_IDS[0]
        self.hub = self.test.enterContext(MockRegistry(first + 4))  # a wrong id can also be a valid one
        self.registries = {name: self.test.enterContext(MockRegistry(first)) for name in self.sources}
        for (name, registry), number in itertools.product(self.registries.items(), self._SOURCE_IDS):
            registry.register(f"{self.live}-value", json.dumps({"type": "string", "doc": f"{name} {number}"}))
        self.translations = set()

    def _configuration(self):
        configuration = super()._configuration()
        for merge in configuration["merges"]:
            merge["source"]["schema_registry"] = self.registries[merge["name"]].url
        destination = {"bootstrap_servers": self.destination.bootstrap, "schema_registry": self.hub.url}
        return configuration | {"destination": destination}

    def _start_load(self, source, codec, options):
        seed = next(self.seeds)
        words = [source.bootstrap[0], self.live, codec, PARTITIONS, seed, *self._SOURCE_IDS]
        words += [f"--{name}={value}" for name, value in options.items()]
        return Process(serializers.command("framed_load", *words), self.directory / f"load-{seed}.log")

    def _kill(self, kills):
        super()._kill(kills // 2)
        self._interrupt_registry()
        super()._kill(kills - kills // 2)

    def _interrupt_registry(self):
        """The service is killed meanwhile, so it has to recover without that registry, and then knows no id."""
        stored = self._stored()
        self._await(lambda: self._stored() > stored, "a write before the outage")
        self.hub.stop()
        end = time.monotonic() + self._OUTAGE
        self._restart("serve")
        cause = re.compile(f"registry.*{log_events.UNREACHABLE}")
        self._await(lambda: cause.search(self.processes["serve"].log()), "the outage in the log")
        self._await(lambda: time.monotonic() >= end, "the end of the outage")
        committed = {name: self._committed(name) for name in self.sources}
        ends = {name: merging.end_sum(source, self.live, self.compacted) for name, source in self.sources.items()}
        self.test.assertTrue(all(committed[name] < ends[name] for name in self.sources))
        self.hub.start()
        self._await(lambda: all(self._committed(name) >= ends[name] for name in ends), "the merges to catch up")

    def _compare(self, source, copy, original):
        if original.schema_id is not None:
            self.test.assertEqual(self.hub.schema(copy.schema_id), self.registries[source].schema(original.schema_id))
            self.translations.add((source, original.schema_id))
            copy = copy._replace(schema_id=original.schema_id)
        return super()._compare(source, copy, original)

    def _check(self):
        super()._check()
        self.test.assertEqual(self.translations, set(itertools.product(self.sources, self._SOURCE_IDS)))
        self.test.assertEqual(list(self.hub.subjects), [f"{self.merged}-value"])
