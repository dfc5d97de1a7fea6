"""Two instances of `mirrorpid mirror` while everything around them fails: nothing is lost, doubled or out of its place.

What happens follows from MIRRORPID_SEED. CI has seven events, one of each kind, and the long form has more.
MIRRORPID_DESTINATION names the version of Kafka at the destination."""

import contextlib
import itertools
import os
import random
import signal
import subprocess
import time
import unittest

from tests.end_to_end import log_events
from tests.end_to_end import admin, copying, kafka, programs, secured
from tests.end_to_end.mirror import compacted_topics, histories
from tests.end_to_end.mirror.hole_load import HoleLoad
from tests.end_to_end.mirror.mirror_service import MirrorService
from tests.end_to_end.relays import RelayedCluster
from tests.end_to_end.mirror.replication_cases.clusters import ALL_OPERATIONS
from tests.end_to_end.versions import IS_LONG, extent, long_only
from tests.support.process import wait_until

SEED = int(os.environ.get("MIRRORPID_SEED") or 1)
EVENTS = extent("MIRRORPID_EVENTS", 14, full=100) if IS_LONG else int(os.environ.get("MIRRORPID_EVENTS") or 7)
SESSION = 6  # seconds; the least that brokers take
TIMEOUT = 180
PACE = {"per_second": 150}
# An idempotent librdkafka producer spins while a batch waits for earlier responses, and so starves the busy brokers.
PLAIN = {"set": "enable.idempotence=false linger.ms=50"}
TOPICS = {"plain": ("none", PLAIN), "packed": ("zstd", PLAIN), "keyed": ("gzip", PLAIN),
          "committed": ("lz4", {"transactional_id": "faults", "abort_every": 3})}
COMPACTED = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0.01, "segment.ms": 1000, "segment.bytes": 1 << 20}
HOLES = "holes"  # a topic that is copied on the pipelined path
PARTITIONS = 4  # more than brokers, so that the markers of some partitions share requests
# Already compacted topics, by the number of the event before which each comes into the selection.
SEEDED = {number: f"seeded-{number:03}" for number in range(0, EVENTS, 2 if IS_LONG else 5)}
SEEDING_PHASES = ("writing", "rolling", "cleaning")
# The same for topics with a history of holes.
BACKFILLED = {number: f"backfilled-{number:03}" for number in range(1, EVENTS if IS_LONG else 0, 4)}
BACKFILL_PHASES = ("writing", "replicating")
DESTINATION = os.environ.get("MIRRORPID_DESTINATION") or "4.4.0"
# A topic is visible until it has an ACL that allows only somebody else.
OPEN_AUTHORIZER = {**secured.AUTHORIZER, "super.users": "", "allow.everyone.if.no.acl.found": "true"}


class Faults(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        programs.check_built()
        cls.source = kafka.Cluster("3.9.2", extra={"log.cleaner.backoff.ms": 1000, **OPEN_AUTHORIZER})
        copies = {"default.replication.factor": 3, "min.insync.replicas": 2, "broker.session.timeout.ms": 6000}
        cls.destination = RelayedCluster(DESTINATION, nodes=3, extra={**copies, "log.cleaner.backoff.ms": 2000})
        kafka.start_all([cls.source, cls.destination])
        cls.addClassCleanup(cls.source.close)
        cls.addClassCleanup(cls.destination.close)
        for topic in TOPICS:
            cls.source.create_topic(topic, PARTITIONS, COMPACTED if topic == "keyed" else None)
        cls.source.create_topic(HOLES)

    def setUp(self):
        self.random = random.Random(SEED)
        self.instances = []

    def start_instance(self):
        options = ["--session-timeout", f"{SESSION}s", "--log-level", "debug", "--seeding", "always"]
        options += ["--accept", "open_copy"]  # only the source has an authorizer, which hides topics
        instance = copying.Mirror(self.source, self.destination.relayed, *TOPICS, HOLES, "seeded-.*", "backfilled-.*", *options)
        self.addCleanup(instance.kill)
        self.instances.append(instance)

    def create_hidden_topics(self):
        for topic, codec in zip(SEEDED.values(), itertools.cycle(("none", "gzip"))):
            compacted_topics.create(self.source, topic, codec)
        for topic in BACKFILLED.values():
            self.source.create_topic(topic, 2)
            histories.write(self.source, topic, 2, 4000)
        hidden = [*SEEDED.values(), *BACKFILLED.values()]
        for topic in hidden:
            secured.allow(self.source, {secured.TOPIC: [secured.READ]}, "User:other", topic)
        wait_until(lambda: not any(map(self.source.leaders, hidden)), TIMEOUT, "the topics to be hidden")

    def copy_until(self, topic, phase, phases):
        """Makes a hidden topic visible, and returns when its first copy enters the phase."""
        secured.allow(self.source, {secured.TOPIC: [ALL_OPERATIONS]}, "User:*", topic)
        # An instance does not log a phase if it loses the response to the write of the topic record.
        lines = [f"topic={topic} {log_events.PHASE}{later}" for later in (*phases[phases.index(phase) :], "done")]

        def log():
            return "".join(instance.log() for instance in self.instances)

        try:
            wait_until(lambda: any(line in log() for line in lines), TIMEOUT, lines[0])
        except TimeoutError:
            print(*sorted(line for line in log().splitlines() if topic in line)[-60:], sep="\n")
            ends = {one: self.destination.end_offset(topic, one) for one in self.source.leaders(topic)}
            print(f"{topic} ends at {ends}", flush=True)
            raise
        print(f"{time.strftime('%H:%M:%S')} {topic} is {phase}", flush=True)

    def is_seeded(self, topic):
        state = compacted_topics.topic_record(self.destination, topic)["state"]
        return state == "mirroring" and compacted_topics.has_final_settings(self.destination, topic)

    def describe_unfinished(self):
        """Evidence for a failed run, whose brokers and logs are deleted afterwards."""
        log = "".join(self.logs + [instance.log() for instance in self.instances]).splitlines()
        lines = [line for line in log if "Z error " in line]
        for topic in itertools.filterfalse(self.is_seeded, SEEDED.values()):
            lines.append(f"{topic}: {compacted_topics.topic_record(self.destination, topic)}")
            for partition, node in itertools.product(compacted_topics.WITH_HOLES, self.destination.nodes):
                segments = [os.path.basename(path) for path in self.destination.segments(topic, partition, node)]
                lines.append(f"{topic}-{partition} on node {node}: {segments}")
            lines += sorted(line for line in log if topic in line)[-30:]
        for topic in BACKFILLED.values():
            if not histories.is_restored(self.destination, topic):
                lines.append(f"{topic}: {compacted_topics.topic_record(self.destination, topic)}")
                lines.append(f"min.insync.replicas={admin.configs(self.destination, topic)['min.insync.replicas']}")
                lines += map(str, self.destination.metadata(topic)["partitions"])
                lines += sorted(line for line in log if topic in line and "Z debug " not in line)[-30:]
        return "\n".join(lines)

    # ---- What happens

    def kill_an_instance(self):
        instance = self.instances.pop(self.random.randrange(2))
        instance.kill()
        self.logs.append(instance.log())
        time.sleep(self.random.uniform(0, 2))
        self.start_instance()

    def pause_an_instance(self):
        """Longer than the others wait for it."""
        instance = self.random.choice(self.instances)
        instance.send_signal(signal.SIGSTOP)
        time.sleep(SESSION * 1.5)
        instance.send_signal(signal.SIGCONT)

    def cut_connections(self):
        for relay in self.destination.relays.values():
            relay.cut()

    def let_requests_arrive_late(self):
        for relay in self.destination.relays.values():
            relay.hold(self.random.uniform(0.5, 2 * SESSION))

    def kill_a_broker(self):
        node = self.random.choice([2, 3])
        self.destination.kill(node)
        time.sleep(self.random.uniform(0, 4))
        self.destination.start(node)

    def move_leaders(self):
        node = self.random.choice([2, 3])
        self.destination.stop(node)
        self.destination.start(node)

    def restart_the_source(self):
        self.source.stop(1)
        self.source.start(1)

    @long_only
    def test_a_removed_mirror_whose_source_hangs_does_not_hold_up_the_service(self):
        mirror = {"name": "gone", "source": {"bootstrap_servers": self.source.bootstrap}, "topics": ["plain"]}
        mirror["accept"] = ["open_copy"]
        service = MirrorService(self.destination, {**mirror, "topic_prefix": "gone."})
        service.extra["mirrors"].append({**mirror, "name": "kept", "topic_prefix": "kept."})

        def copying_partitions():
            return {one["name"]: one["partitions_copying"] for one in service.status()["mirrors"]}

        with service:
            service.wait_for(lambda: copying_partitions() == {"gone": PARTITIONS, "kept": PARTITIONS}, "both mirrors")
            self.hang_the_source()
            service.extra["mirrors"].pop(0)
            service.replace_config()
            service.wait_for(lambda: set(copying_partitions()) == {"kept"}, "the new configuration")
            service.wait_for(lambda: service.status()["ready"], "the service to be ready")
            service.process.send_signal(signal.SIGTERM)
            service.wait_for(lambda: not service.status()["ready"], "the service to begin its stop")
            logged = len(service.log())
            log = service.wait_for_end(TIMEOUT, exit_code=1)  # `kept` cannot sync its last group offsets
        # Only its label in the log shows that the removed mirror was still ending by then.
        self.assertIn("mirror=gone", log[logged:])

    def hang_the_source(self):
        """Until the end of the test."""
        self.source.pause(1)
        self.addCleanup(self.source.start, 1)
        self.addCleanup(self.source.kill, 1)

    def test_who_asks_twice_for_the_end_does_not_wait_for_a_source_that_hangs(self):
        self.start_instance()
        mirror = self.instances[0]
        wait_until(lambda: log_events.TAKEN_OVER in mirror.log(), TIMEOUT, "its partitions")
        self.hang_the_source()
        for number in (signal.SIGINT, signal.SIGTERM):
            mirror.send_signal(number)
        self.assertEqual(mirror.wait(TIMEOUT), 1)
        self.assertIn(log_events.SECOND_SIGNAL, mirror.log())

    def test_a_source_that_is_lost_does_not_hold_up_the_end(self):
        """Nor the commit that it never answered."""
        self.start_instance()
        mirror = self.instances[0]

        # librdkafka does not watch the session's timeout while it joins for further topics.
        def has_all_topics():
            group = f"mirrorpid-{self.destination.cluster_id}"
            return all(admin.committed(self.source, group, topic) for topic in (*TOPICS, HOLES))

        wait_until(has_all_topics, TIMEOUT, "a commit for each topic")
        self.source.pause(1)
        wait_until(lambda: log_events.HANDED_OVER in mirror.log(), TIMEOUT, "the end of its membership")
        self.source.kill(1)
        self.addCleanup(self.source.start, 1)
        self.assertEqual(mirror.terminate(), 0)
        self.assertIn(log_events.OFFSETS_NOT_SYNCED, mirror.log())

    def test_nothing_is_lost_doubled_or_moved(self):
        print(f"seed {SEED}, {EVENTS} events", flush=True)
        self.logs = []
        self.create_hidden_topics()
        loads = [
            subprocess.Popen(
                programs.load_command(self.source.address(), topic, codec, 10**7, PARTITIONS, SEED, **PACE, **options),
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            for topic, (codec, options) in TOPICS.items()
        ]
        for load in loads:
            self.addCleanup(load.kill)
        holes = HoleLoad(self.source, self.destination, HOLES)
        holes.start()
        self.addCleanup(holes.stop)
        for _ in range(2):
            self.start_instance()
        wait_until(lambda: self.destination.metadata("plain")["error_code"] == 0, TIMEOUT, "the first topic")
        wait_until(lambda: any(log_events.PIPELINED in one.log() for one in self.instances), TIMEOUT, "pipelining")
        events = [
            self.kill_an_instance,
            self.pause_an_instance,
            self.cut_connections,
            self.let_requests_arrive_late,
            self.kill_a_broker,
            self.move_leaders,
            self.restart_the_source,
        ]
        order = []
        while len(order) < EVENTS:
            order += self.random.sample(events, len(events))  # each before any comes again
        phases = itertools.cycle(SEEDING_PHASES)
        backfill_phases = itertools.cycle(("writing", *BACKFILL_PHASES))
        for number, event in enumerate(order[:EVENTS]):
            if number in SEEDED:
                self.copy_until(SEEDED[number], next(phases), SEEDING_PHASES)
            if number in BACKFILLED:
                phase = next(backfill_phases)
                # The hole load takes all the processor time that it gets, and a whole history must be copied first.
                with holes.paused() if phase == "replicating" else contextlib.nullcontext():
                    self.copy_until(BACKFILLED[number], phase, BACKFILL_PHASES)
            print(f"{time.strftime('%H:%M:%S')} {event.__name__}", flush=True)
            event()
            time.sleep(self.random.uniform(0.5, 2))
        holes.stop()
        for load in loads:
            load.terminate()
            load.wait(TIMEOUT)

        def is_copied():
            return all(
                self.destination.end_offset(topic, partition) == self.source.end_offset(topic, partition)
                for topic in (*TOPICS, HOLES, *SEEDED.values(), *BACKFILLED.values())
                for partition in self.source.leaders(topic)
            )

        try:
            wait_until(lambda: all(map(self.is_seeded, SEEDED.values())), TIMEOUT, "seeding to end")
            for topic in BACKFILLED.values():
                wait_until(lambda one=topic: histories.is_restored(self.destination, one), TIMEOUT, f"{topic} to end")
        finally:
            print(self.describe_unfinished(), flush=True)
        wait_until(is_copied, TIMEOUT, "the rest to be copied")
        for instance in self.instances:
            self.assertEqual(instance.terminate(), 0, instance.log_tail())
            self.logs.append(instance.log())
        for log in self.logs:
            self.assertNotIn(f" error {log_events.PARTITION_STOPPED}", log)
        for topic in SEEDED.values():
            compacted_topics.assert_seeded(self, self.source, self.destination, topic)
        code, out = copying.run("verify", self.source, self.destination, *TOPICS, HOLES, "seeded-.*|backfilled-.*")
        print(out)
        self.assertEqual(code, 0, out)
        topics = [topic for topic in (*TOPICS, HOLES) if topic != "keyed"]
        here = copying.read(self.source, "read_committed", *topics)
        self.assertEqual(copying.read(self.destination, "read_uncommitted", *topics), here)


if __name__ == "__main__":
    unittest.main()
