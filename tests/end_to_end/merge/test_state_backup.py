"""`state backup`, `state restore`, and the state topic's name at a Kafka that reserves `__mirror_state`."""

import json
import shlex
import subprocess
import unittest

from tests.end_to_end import admin, kafka, reserving_kafka, secured
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.merge_case import producer_ids, write
from tests.end_to_end.merge.state_case import FALLBACK, SOURCE, TIMEOUT, USUAL, StateCase
from tests.end_to_end.reserving_kafka import VERSION, restart
from tests.end_to_end.source_topics import produce
from tests.end_to_end.topic_reader import StateTopic
from tests.end_to_end.versions import long_only
from tests.proxy.test_released import assert_keeps
from tests.support import mirrorpid
from tests.support.authority import Authority
from tests.support.process import wait_until


def setUpModule():
    unittest.enterModuleContext(SOURCE)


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


class Ordinary(StateCase):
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
            grant = self.command(restore, 1).partition("admin.properties")[2]
            self.assertFalse(self.exists(FALLBACK))
            self.hub.tool("AclCommand", "--bootstrap-server", self.hub.bootstrap[0], *shlex.split(grant))
            self.command(restore)
            owner.stop()
            owner.start()
            self.assertIn(f"topic={FALLBACK}", owner.process.log())


if __name__ == "__main__":
    unittest.main()
