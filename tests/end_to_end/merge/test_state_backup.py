"""`state backup`, `state restore`, and the state topic's name at a Kafka that reserves `__mirror_state`."""

import json
import re
import shlex
import subprocess
import unittest

from tests.end_to_end import admin, kafka, released, reserving_kafka, secured
from tests.end_to_end.collisions import FIRST, SECOND
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.merge_case import producer_ids, write
from tests.end_to_end.reserving_kafka import VERSION, restart
from tests.end_to_end.source_topics import produce
from tests.end_to_end.topic_reader import StateTopic
from tests.end_to_end.versions import long_only
from tests.proxy.test_released import assert_keeps
from tests.support import kafka_batch, mirrorpid
from tests.support.authority import Authority
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import temporary_directory, wait_until

USUAL, FALLBACK = "__mirror_state", "__mirrorpid_state"
SOURCE = kafka.Cluster(VERSION, cluster_id=SECOND)
TIMEOUT = 180  # seconds
SUGGESTED = r"`mirrorpid (state \w+ state.backup [^`]+)`"


def setUpModule():
    unittest.enterModuleContext(SOURCE)


class StateCase(unittest.TestCase):
    def start_hub(self, hub):
        self.hub = self.enterContext(hub)
        self.directory = temporary_directory("state-backup-")
        self.to = f"--to {hub.bootstrap[0]}"
        self.topic = self._testMethodName
        SOURCE.create_topic(self.topic)
        self.merge_line = f"merge --from {SOURCE.bootstrap[0]} {self.to} {self.topic}"

    def command(self, line, exit_code=0, program=None):
        words = [(program or mirrorpid.program()).resolve(), *shlex.split(line)]
        done = subprocess.run(words, cwd=self.directory, capture_output=True, text=True, timeout=TIMEOUT, check=False)
        self.assertEqual(done.returncode, exit_code, done.stderr)
        return done.stdout + done.stderr

    def assert_refused(self, line, phrase):
        output = self.command(line, 1)
        self.assertIn(phrase, output)
        return output

    def merge(self, text, producer_id, sequence=0):
        """Returns the record's producer ID at the hub."""
        write(SOURCE, self.topic, [text], producer_id=producer_id, first_sequence=sequence)
        self.command(f"{self.merge_line} --once")
        return producer_ids(self.hub, self.topic)[text]

    def owner(self, **extra):
        """A proxy whose source has the region of SOURCE."""
        return Mirrorpid([Source("owner", FIRST)], self.hub.bootstrap, extra={"state": {}, **extra})

    def send(self, proxy, topic, producer_id=5):
        """Returns the error code."""
        batch = kafka_batch.build([(b"key", b"value")], producer_id=producer_id, producer_epoch=0, base_sequence=0)
        request = {"topic_data": [{"name": topic, "partition_data": [{"index": 0, "records": batch}]}]}
        with secured.Client(proxy.node_address("owner", 1)) as connection:
            return connection.call("Produce", 9, request)["responses"][0]["partition_responses"][0]["error_code"]

    def exists(self, topic):
        return bool(self.hub.metadata(topic)["partitions"])

    def salts(self, topic):
        return {key: record.value for key, record in StateTopic(self.hub, topic).salts().items()}

    def suggested_by(self, process):
        return wait_until(lambda: re.findall(SUGGESTED, process.log())[:2], TIMEOUT, "the two commands")


class Reserving(StateCase):
    def test_a_first_merge_and_a_restore_after_damage(self):
        hub = kafka.Cluster(VERSION)
        hub.patches = reserving_kafka.patches()
        self.start_hub(hub)
        backup, restore = (f"state {verb} good {self.to}" for verb in ("backup", "restore"))
        self.assert_refused(backup, f"no state topic '{FALLBACK}'")
        salted = self.merge("first", 1 << 40)
        salts = self.salts(FALLBACK)
        self.assertEqual(len(salts), 1)
        admin.alter_configs(hub, FALLBACK, {"delete.retention.ms": 50_000_000})
        settings = admin.configs(hub, FALLBACK)
        summary = json.loads(self.command(f"{backup} --format json"))
        assert_keeps(self, "state backup and restore", summary)
        self.assertEqual((summary["state_topic"], summary["partitions"]), (FALLBACK, 50))
        good = (self.directory / "good").read_bytes()
        self.assert_refused(restore, "is in use")

        produce(hub, FALLBACK, [(b"\0\3short", b"value")])
        self.assert_refused(backup, "cannot be decoded")
        self.assert_refused(restore, f"--delete --topic {FALLBACK}")
        hub.delete_topic(FALLBACK)
        (self.directory / "cut").write_bytes(good[:-1])
        self.assert_refused(f"state restore cut {self.to}", "damaged or truncated")
        self.assertFalse(self.exists(FALLBACK))
        self.assertEqual((self.directory / "good").read_bytes(), good)

        self.assertEqual(json.loads(self.command(f"{restore} --format json")), summary)
        self.assertEqual((self.salts(FALLBACK), admin.configs(hub, FALLBACK)), (salts, settings))
        self.restore_stream_into_unused_topic(FALLBACK, good)
        self.assertEqual(self.salts(FALLBACK), salts)
        self.assertEqual(self.merge("second", 1 << 40, 1), salted)
        self.assertFalse(self.exists(USUAL))

    def restore_stream_into_unused_topic(self, topic, backup):
        def pipe(verb, data, exit_code):
            words = [mirrorpid.program(), "state", verb, "-", *self.to.split()]
            done = subprocess.run(words, input=data, capture_output=True, timeout=TIMEOUT, check=False)
            self.assertEqual(done.returncode, exit_code, done.stderr)
            return done

        self.assertEqual(pipe("backup", b"", 0).stdout, backup)
        self.hub.delete_topic(topic)
        self.hub.create_topic(topic, 50, {"cleanup.policy": "compact"})
        settings = admin.configs(self.hub, topic)
        for size in (0, 10, len(backup) // 2, len(backup) - 1):
            self.assertIn(b"standard input", pipe("restore", backup[:size], 1).stderr)
        self.assertEqual((StateTopic(self.hub, topic).records, admin.configs(self.hub, topic)), ([], settings))
        pipe("restore", backup, 0)
        self.assertEqual(admin.configs(self.hub, topic), settings)

    def test_an_upgrade_leaves_the_owner_working_and_tells_a_salted_source_two_commands(self):
        self.start_hub(kafka.Cluster(VERSION))
        with self.owner() as owner:
            salted = self.merge("before", 5)
            merge = merging.start(*shlex.split(self.merge_line))
            self.addCleanup(merge.kill)
            write(SOURCE, self.topic, ["running"], producer_id=5, first_sequence=1)
            wait_until(lambda: "running" in producer_ids(self.hub, self.topic), TIMEOUT, "the merge")
            salts = self.salts(USUAL)
            restart(self.hub, reserves=True)
            write(SOURCE, self.topic, ["needs a salt"], producer_id=6)
            commands = self.suggested_by(merge)
            self.assertEqual(self.send(owner, self.topic), 0)
        with self.owner() as owner:
            self.assertIn("--config", self.suggested_by(owner.process)[1])
            self.assertFalse(self.exists(FALLBACK))
            for line in commands:
                self.command(line)
            wait_until(lambda: "the state has moved" in owner.process.log(), TIMEOUT, "the move to be seen")
            self.assertEqual(self.send(owner, self.topic), 0)
        merge.terminate()
        self.assertNotRegex(merge.log(), r"state\.topic|--delete")
        self.assertEqual(self.salts(FALLBACK), salts)
        self.assertEqual(self.merge("after", 5, 2), salted)
        self.assertIn("needs a salt", producer_ids(self.hub, self.topic))
        with self.owner() as owner:
            self.assertNotEqual(self.send(owner, FALLBACK), 0)
            self.assertIn(FALLBACK, self.command(f"state list -c {owner.directory}/mirrorpid.yaml --format json"))

    @long_only
    def test_both_directions_beside_a_topic_that_kafka_itself_uses(self):
        self.start_hub(kafka.Cluster(VERSION))
        self.hub.create_topic(USUAL, 3, {"cleanup.policy": "compact"})
        produce(self.hub, USUAL, [(b"\0\1 Kafka's own", b"value")])
        restart(self.hub, reserves=True)
        self.merge("salted", 1 << 40)
        self.command(f"merge --from {self.hub.bootstrap[0]} --to {SOURCE.bootstrap[0]} {self.topic} --once")
        self.assertEqual(SOURCE.end_offset(self.topic, 0), 1)
        self.assertEqual(admin.configs(self.hub, USUAL)["cleanup.policy"], "compact")

    @long_only
    def test_a_rolling_upgrade_and_its_rollback(self):
        self.start_hub(kafka.Cluster(VERSION, nodes=2))
        once = f"{self.merge_line} --once"
        restart(self.hub, 2, reserves=True)
        merge = merging.start(*shlex.split(once))
        self.addCleanup(merge.kill)
        wait_until(lambda: "only some of the destination's brokers" in merge.log(), TIMEOUT, "a first start to wait")
        merge.kill()
        self.assertFalse(self.exists(USUAL) or self.exists(FALLBACK))
        restart(self.hub, 2, reserves=False)

        with self.owner() as owner:
            restart(self.hub, 1, reserves=True)
            backup, restore = self.suggested_by(owner.process)  # although it has nothing to write
            self.command(backup)
            self.assert_refused(restore, "only some")
            restart(self.hub, 2, reserves=True)
            self.hub.create_topic(FALLBACK, 50, {"cleanup.policy": "compact"})
            self.assertNotIn("`merges`", self.assert_refused(once, "state restore state.backup"))
            self.assertEqual(StateTopic(self.hub, FALLBACK).records, [])
            self.hub.delete_topic(FALLBACK)
            self.assertIn(restore, self.command(f"check --connect -c {owner.directory}/mirrorpid.yaml"))
            self.command(restore)
            former = StateTopic(self.hub, USUAL).records
            for node in self.hub.nodes:
                restart(self.hub, node, reserves=False)
            self.merge("rolled back", 5)
            self.assertEqual(len(self.salts(FALLBACK)), 1)
            self.assertNotEqual(self.send(owner, self.topic, 1 << 40), 0)
            self.assertIn("cleanup.policy", self.command(once, 1, released.program(released.V0_5)))
            self.assertEqual(StateTopic(self.hub, USUAL).records, former)

        admin.alter_configs(self.hub, USUAL, {"cleanup.policy": "compact", "retention.ms": -1})
        (remedy,) = re.findall(r"`kafka-configs.sh ([^`]+)`", self.assert_refused(once, "both"))
        self.hub.tool("ConfigCommand", *shlex.split(remedy))
        self.command(once)
        self.hub.delete_topic(FALLBACK)
        self.assert_refused(once, "missing or empty")
        self.assertIn(FALLBACK, self.command(f"state restore state.backup {self.to}"))


class Ordinary(StateCase):
    @long_only
    def test_a_killed_restore_does_not_count_and_is_continued(self):
        self.start_hub(kafka.Cluster(VERSION))
        salted = self.merge("first", 1 << 40)
        for batch in range(20):
            produce(self.hub, USUAL, [(b"\0\x7f%d %d" % (batch, index), b"x" * 100) for index in range(1000)])
        backup, restore = (f"state {verb} {self.directory}/good {self.to}" for verb in ("backup", "restore"))
        self.command(backup)
        self.hub.delete_topic(USUAL)
        with admin.quota(self.hub, "mirrorpid", "producer_byte_rate", 50_000):
            process = merging.start(*shlex.split(restore))
            self.addCleanup(process.kill)
            wait_until(lambda: self.exists(USUAL) and self.hub.end_offset(USUAL, 0), TIMEOUT, "the first batch")
            process.kill()
        self.assertLess(self.hub.end_offset(USUAL, 0), 20_000)
        once = f"{self.merge_line} --once"
        self.assert_refused(once, "has not finished")
        self.assert_refused(backup, "has not finished")
        self.assertIn("cleanup.policy", self.command(once, 1, released.program(released.V0_5)))
        self.command(restore)
        self.command(f"state backup again {self.to}")
        self.assertEqual((self.directory / "again").read_bytes(), (self.directory / "good").read_bytes())
        self.command(once, 0, released.program(released.V0_5))
        self.assertEqual(self.merge("second", 1 << 40, 1), salted)

    @long_only
    def test_acls_that_name_only_the_usual_topic(self):
        authority = Authority()
        authority.issue("broker")
        self.start_hub(secured.SecuredCluster(VERSION, authority, 0, extra=secured.AUTHORIZER))
        operations = [secured.CREATE, secured.READ, secured.WRITE, secured.DESCRIBE_CONFIGS]
        secured.allow(self.hub, {secured.TOPIC: operations}, name=USUAL)
        login = {"sasl.mechanism": "PLAIN", "sasl.username": secured.USER, "sasl.password": secured.PASSWORD}
        client = {"security.protocol": "SASL_PLAINTEXT", **login}
        destination = {"bootstrap_servers": self.hub.login_bootstrap("login"), "client": client}
        with self.owner(destination=destination) as owner:
            self.command(f"check --connect -c {owner.directory}/mirrorpid.yaml")
            self.assertNotIn(FALLBACK, self.hub.broker_log())
            owner.stop()
            restart(self.hub, reserves=True)
            owner.start()
            backup, restore = self.suggested_by(owner.process)
            self.command(backup)
            grant = self.assert_refused(restore, "not authorized").partition("admin.properties")[2]
            self.assertFalse(self.exists(FALLBACK))
            self.hub.tool("AclCommand", "--bootstrap-server", self.hub.bootstrap[0], *shlex.split(grant))
            self.command(restore)
            owner.stop()
            owner.start()
            self.assertIn(f"topic={FALLBACK}", owner.process.log())


if __name__ == "__main__":
    unittest.main()
