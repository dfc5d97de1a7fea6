"""With its defaults, a standby is complete and private, or the commands fail."""

import contextlib
import re
import socket
import threading
import time
import unittest

from tests.end_to_end import admin, copying, kafka, kafka_jars, log_events, relays, source_topics
from tests.end_to_end.merge.merge_service import entry
from tests.end_to_end.mirror import histories
from tests.end_to_end.mirror.mirror_service import MirrorService
from tests.end_to_end.mirror.replicated_cluster import ReplicatedCluster
from tests.end_to_end.mirror.test_access_sync import (
    ALL,
    TOPIC_AUTHORIZATION_FAILED,
    AccessTest,
    AsUser,
    acl,
    between,
    create,
    secured_cluster,
)
from tests.end_to_end.mirror.topic_list_case import TIMEOUT, TopicListCase, write
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.secured import ALTER, CLUSTER, GROUP, READ
from tests.end_to_end.switch import connect
from tests.end_to_end.switch.applications import committed_records
from tests.support import kafka_batch, ports
from tests.support.process import Process, temporary_directory, wait_until

SUPER_USERS = "User:ANONYMOUS;User:mirror"


def codes(findings):
    return {one["code"] for one in findings}


def await_hold(mirror, seconds):
    def is_held():
        return any(value >= seconds for name, _, value in mirror.metrics().all if "offset_hold_seconds" in name)

    mirror.wait_for(is_held, f"offsets to be held for {seconds} s")


class DefaultsCase(TopicListCase):
    def once(self, words, route=None):
        self.shell.expect(f"mirrorpid mirror {route or self.forth} {words} --once")

    def serve(self, name, *topics, **keys):
        mirror = entry(name, self.a, *topics, group=f"mirrorpid-{name}", **keys)
        self.mirror = self.enterContext(MirrorService(self.b, mirror))

    def start_group(self, name):
        """The group has read 40 of the 100 records of NAME-in, and writes to NAME-out."""
        for suffix in ("in", "out"):
            self.create(f"{name}-{suffix}")
        admin.commit(self.a, name, f"{name}-in", {0: 40})


class Groups(DefaultsCase):
    def test_a_promotion_moves_all_groups_unless_that_is_turned_off(self):
        self.start_group("all")
        self.once("all-in --groups '[]'")
        self.assertIsNone(self.synced("all"))
        self.once("all-in")
        admin.commit(self.a, "all", "all-in", {0: 90})
        self.call(0, f"promote {self.forth} all-in --yes")
        self.assertEqual(self.synced("all"), 90)

    def test_a_group_that_reads_the_copy_is_not_moved_past_its_unread_records(self):
        self.start_group("reader")
        self.once("reader-in --groups reader")
        admin.commit(self.b, "reader", "reader-in", {0: 45})
        admin.commit(self.a, "reader", "reader-in", {0: 90})
        self.shell.run(f"mirrorpid mirror {self.forth} reader-in --groups reader --once")
        self.assertEqual(self.synced("reader"), 45)

    def test_a_failover_names_a_group_that_has_committed_at_the_standby(self):
        self.start_group("ahead")
        self.once("ahead-in --groups ahead")
        admin.commit(self.b, "ahead", "ahead-in", {0: 100})
        self.follow(self.find(self.call(1, f"failover {self.lost} ahead-in --yes"), "group_ahead", "ahead"))
        self.assertEqual(self.synced("ahead"), 40)

    def test_a_promotion_is_refused_while_a_group_has_members(self):
        self.start_group("active")
        self.once("active-in --groups active")
        admin.subscribe(self.a, "active", "active-in", [0])
        self.find(self.call(3, f"promote {self.forth} active-in --yes"), "group_active", "active")
        self.find(self.call(0, f"promote {self.forth} active-in --dry-run"), "group_active", "active")
        self.call(0, f"promote {self.forth} active-in --yes --accept group_active:active")

    def test_a_stopped_partition_holds_the_offsets_and_the_copy_keeps_their_records(self):
        self.start_group("held")
        admin.alter_configs(self.a, "held-in", {"retention.ms": 86_400_000})  # without any, all deletions would wait
        self.serve("held", "held-.*", groups=["held"])
        self.commit_and_await("held", 40)
        self.a.delete_topic("held-out")
        self.create("held-out")
        admin.commit(self.a, "held", "held-in", {0: 100})
        self.a.delete_records("held-in", 100)
        self.mirror.wait_for(lambda: self.b.start_offset("held-in", 0) > 0, "the deletion")
        self.assertEqual(self.b.start_offset("held-in", 0), 40)
        await_hold(self.mirror, 15)
        self.assertEqual(self.synced("held"), 40)
        self.b.delete_topic("held-out")
        self.commit_and_await("held", 100)

    def test_a_chain_passes_on_an_unfinished_first_copy(self):
        self.create("chain")
        onward = "chain --prefix onward."
        with admin.transaction(self.a, "chain") as producer:
            write(self.a, "chain", 1, **producer)
            write(self.a, "chain", 1000)
            self.shell.run(f"mirrorpid mirror {self.forth} chain --once")
            self.shell.run(f"mirrorpid mirror {self.back} {onward} --once")
            self.find(self.call(3, f"status {self.back} {onward}"), "incomplete_copy", "chain")
            lost = f"--from 127.0.0.1:{ports.free_ports()} --to {self.a.bootstrap[0]}"
            self.call(1, f"failover {lost} {onward} --yes")


class Topics(DefaultsCase):
    def test_an_empty_topic_with_a_subscribed_group_is_refused(self):
        self.create("used")
        self.b.create_topic("used")
        admin.subscribe(self.b, "local", "used", [0])
        self.shell.expect(f"mirrorpid mirror {self.forth} used --once", exit_code=1)
        self.find(self.call(3, f"status {self.forth} used"), "topic_in_use", "used")
        self.assertEqual(self.b.end_offset("used", 0), 0)

    def test_a_topic_that_existed_before_gets_no_padding(self):
        self.create("existing")
        self.a.delete_records("existing", 50)
        self.b.create_topic("existing")
        self.once("existing")
        before = [batch for batch in self.b.raw_batches("existing", 0) if batch.last_offset < 50]
        self.assertEqual({batch.is_control for batch in before}, {True})

    def test_a_failover_is_refused_while_the_source_responds(self):
        self.create("alive")
        self.once("alive")
        for route in (self.forth, f"--to {self.b.bootstrap[0]}"):
            self.assertIn("source_responds", codes(self.call(3, f"failover {route} alive --yes")))
        self.call(0, f"failover {self.forth} alive --yes --accept source_responds")

    def test_a_failover_fails_until_a_test_is_discarded(self):
        self.start_group("tested")
        self.serve("tested", "tested-.*")
        self.await_metric(1)
        self.call(0, f"release --to {self.b.bootstrap[0]} 'tested-.*' --yes")
        write(self.b, "tested-in", 5)
        admin.commit(self.b, "tested", "tested-in", {0: 106})
        write(self.a, "tested-in", 50)
        self.find(self.call(1, f"failover {self.lost} 'tested-.*' --yes"), "released", "tested-in")
        self.call(0, f"release {self.forth} 'tested-.*' --discard --yes")
        self.mirror.wait_for(lambda: end_offsets(self.b, "tested-in") == {0: 150}, "the new copy")
        self.await_metric(1)
        self.status(0)
        self.call(0, f"failover {self.lost} 'tested-.*' --yes")
        self.assertEqual(self.synced("tested"), 40)

    def test_a_topic_that_has_left_the_selection_is_a_problem_until_it_is_excluded(self):
        self.start_pipeline("left", "out", by_name=True)
        self.mirror.stop()
        self.start_mirror("left", "left-in")
        self.commit_and_await("left", 100)
        self.find(self.status(3), "deselected", "left-out")
        self.find(self.call(0, f"failover {self.lost} left-in --dry-run"), "deselected", "left-out")
        self.mirror.stop()
        self.start_mirror("left", "left-in", exclude=["left-out"])
        self.await_metric(1)
        self.status(0)

    def test_a_copy_that_may_lack_tombstones_is_not_ready_until_it_is_verified(self):
        settings = {"cleanup.policy": "compact", "delete.retention.ms": 1, "min.cleanable.dirty.ratio": 0}
        self.a.create_topic("keys", configs=settings | {"segment.ms": 1})

        def put(key, value):
            source_topics.produce(self.a, "keys", [(key, value)], timestamp=int(time.time() * 1000))

        def is_erased():
            time.sleep(1)
            put(b"roll", b"v")
            return b"erased" not in {record.key for record in committed_records(self.a, "keys")[0]}

        put(b"erased", b"v")
        self.once("keys")
        put(b"erased", None)
        wait_until(is_erased, TIMEOUT, "the tombstone's removal")
        self.shell.run(f"mirrorpid mirror {self.forth} keys --once")
        self.find(self.call(3, f"status {self.forth} keys"), "missed_tombstones", "keys")
        self.shell.expect(f"mirrorpid verify {self.forth} keys", exit_code=3)
        self.call(3, f"promote {self.forth} keys --yes")
        self.b.delete_topic("keys")
        self.once("keys")
        self.shell.expect(f"mirrorpid verify {self.forth} keys")  # with this retention, even a new copy is too late
        self.call(0, f"status {self.forth} keys")

    def test_a_failover_fails_for_another_producers_records(self):
        self.create("foreign")
        self.once("foreign")
        write(self.b, "foreign", 1)
        self.find(self.call(1, f"failover {self.lost} foreign --yes"), "foreign_records", "foreign")
        self.assertIn("foreign_records", codes(self.call(1, f"failover {self.lost} foreign --yes")))
        self.call(0, f"failover {self.lost} foreign --yes --accept foreign_records")

    def test_two_purged_topics_are_recorded_as_gaps_before_their_copies_advance(self):
        stages, purged_to = ("stages-first", "stages-second"), 20_100
        for stage in stages:
            self.a.create_topic(stage, configs={"retention.ms": -1})
            write(self.a, stage, 100)
            admin.commit(self.a, "stages", stage, {0: 0})
        self.once("'stages-.*' --groups stages")
        for stage in stages:
            write(self.a, stage, purged_to - 100)
            admin.commit(self.a, "stages", stage, {0: purged_to})
            self.a.delete_records(stage, purged_to)
        # The transaction keeps the first stage's output from the standby, as a backlog would.
        with admin.transaction(self.a, "stages-second") as producer:
            write(self.a, "stages-second", 100, **producer)
            self.serve("stages", "stages-.*", groups=["stages"])
            for stage in stages:
                self.mirror.wait_for(lambda one=stage: self.b.end_offset(one, 0) >= purged_to, "the purged offsets")
            self.mirror.stop()
            self.find(self.call(1, f"failover {self.lost} 'stages-.*' --yes"), "overtaken", "stages-second")

    def test_a_failover_fails_for_a_copy_without_its_record(self):
        for topic in ("recorded", "recorded-not"):
            self.create(topic)
        self.once("'recorded.*'")
        source_topics.produce(self.b, "__mirrorpid_topics", [(b"recorded-not", None)])
        self.find(self.call(1, f"failover {self.lost} 'recorded.*' --yes"), "unrecorded", "recorded-not")

    def test_a_failover_fails_without_the_reports(self):
        self.start_group("lost")
        self.once("lost-in --groups lost")
        self.b.delete_topic("__mirrorpid_progress")
        self.assertIn("may_skip", codes(self.call(1, f"failover {self.lost} lost-in --yes")))


class SourceConnector(DefaultsCase):
    def start_worker(self, cluster, directory):
        converter = "org.apache.kafka.connect.storage.StringConverter"
        settings = {"bootstrap.servers": cluster.bootstrap[0], "group.id": "connect"}
        settings |= {"plugin.discovery": "service_load"}
        settings |= {"key.converter": converter, "value.converter": converter, "offset.flush.interval.ms": 500}
        port = ports.free_ports()
        settings["listeners"] = f"http://127.0.0.1:{port}"
        for kind in ("config", "offset", "status"):
            settings |= {f"{kind}.storage.topic": f"connect-{kind}", f"{kind}.storage.partitions": 1}
            settings[f"{kind}.storage.replication.factor"] = 1
        file = directory / f"{port}.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        command = [kafka_jars.java(), "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]
        command += [f"-Dlog4j2.configurationFile={cluster.directory}/log4j2.properties", "-cp"]
        command += [f"{kafka_jars.get(connect.VERSION, 'connect')}/*"]
        command += ["org.apache.kafka.connect.cli.ConnectDistributed"]
        worker = Process([*command, file], file.with_suffix(".log"))
        self.addCleanup(worker.kill)
        return worker, port

    def test_a_connector_skips_no_row_after_a_failover(self):
        directory = temporary_directory("mirrorpid-connect-")
        file = directory / "rows"

        def append(numbers):
            with file.open("a") as stream:
                stream.writelines(f"{number}\n" for number in numbers)

        def has_position(cluster):
            positions = committed_records(cluster, "connect-offset")[0] if cluster.leaders("connect-offset") else []
            return any(b"%d" % file.stat().st_size in record.value for record in positions)

        def rows():
            return {int(record.value) for record in committed_records(self.b, "connect-rows")[0]}

        append(range(100))
        self.a.create_topic("connect-rows")
        worker, port = self.start_worker(self.a, directory)
        body = f'{{"connector.class": "FileStreamSource", "topic": "connect-rows", "file": "{file}"}}'
        put = f"curl -sf --noproxy '*' -X PUT --json '{body}' http://127.0.0.1:{port}/connectors/rows/config"
        wait_until(lambda: time.sleep(1) or self.shell.run(put)[0] == 0, TIMEOUT, "the connector")
        self.serve("rows", "connect-.*")
        wait_until(lambda: has_position(self.b), TIMEOUT, "the first position at the standby")

        # The transaction keeps the output from the standby, as a backlog would.
        with admin.transaction(self.a, "connect-rows", commits=False) as producer:
            write(self.a, "connect-rows", 1, **producer)
            append(range(100, 200))
            wait_until(lambda: has_position(self.a), TIMEOUT, "the second position")
            worker.terminate()
            self.status(0)
            self.call(0, f"failover {self.lost} 'connect-.*' --yes")
        self.start_worker(self.b, directory)
        append([200])
        wait_until(lambda: 200 in rows(), TIMEOUT, "the last row")
        self.assertEqual(rows(), set(range(201)))


class _SlowToShrink(ReplicatedCluster):
    def _properties(self, node):
        return super()._properties(node) | {"replica.lag.time.max.ms": 600_000, "offsets.topic.replication.factor": 1}


class _GatewayConnection(threading.Thread):
    """Delays the responses, and keeps the client's side open when the broker closes its own."""

    def __init__(self, client, target):
        super().__init__(daemon=True)
        self.client, self.broker = client, socket.create_connection(target)

    def run(self):
        threading.Thread(target=self._respond, daemon=True).start()
        with contextlib.suppress(OSError), self.client, self.broker:
            while data := self.client.recv(1 << 20):
                self.broker.sendall(data)
            self.broker.shutdown(socket.SHUT_RDWR)

    def _respond(self):
        with contextlib.suppress(OSError):
            while data := self.broker.recv(1 << 20):
                time.sleep(0.02)
                self.client.sendall(data)


class _Gateway(relays.Relay):
    def _connect(self, client):
        return _GatewayConnection(client, self.target)


class _BehindGateway(relays.RelayedCluster):
    relay_type = _Gateway


class Paths(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.a, cls.b = _SlowToShrink("4.4.0", nodes=2), _BehindGateway("4.4.0")
        cls.start(cls.a, cls.b)

    def test_offsets_wait_for_output_that_only_its_leader_has(self):
        self.a.create_topic("acks-in")
        self.a.create_topic("acks-out", replication_factor=2)
        write(self.a, "acks-in", 100)
        admin.commit(self.a, "acks", "acks-in", {0: 40})
        mirror = self.enterContext(MirrorService(self.b, entry("acks", self.a, "acks-.*", groups=["acks"])))

        def synced():
            return admin.committed(self.b, "acks", "acks-in").get(0)

        mirror.wait_for(lambda: synced() == 40, "the first offset")
        leader = self.a.leaders("acks-out")[0]
        with self.a.without_followers(leader):
            data = [{"index": 0, "records": kafka_batch.build(source_topics.records(60))}]
            request = {"acks": 1, "topic_data": [{"name": "acks-out", "partition_data": data}]}
            admin.call(self.a, "Produce", 8, request, leader)
            admin.commit(self.a, "acks", "acks-in", {0: 100})
            await_hold(mirror, 5)
            self.assertEqual(synced(), 40)
        mirror.wait_for(lambda: synced() == 100, "the second offset")
        self.assertEqual(self.b.end_offset("acks-out", 0), 60)

    def test_nothing_is_pipelined_through_a_gateway_that_stays_open(self):
        self.a.create_topic("holes", leaders=[1])
        histories.write(self.a, "holes", 1, 4000)
        mirror = copying.Mirror(self.a, self.b.relayed, "holes")
        self.addCleanup(mirror.kill)
        decisions = f"{log_events.PIPELINED}|{log_events.NOT_PIPELINED}"
        decision = wait_until(lambda: re.search(decisions, mirror.log()), TIMEOUT, "a decision")
        self.assertEqual(decision[0], log_events.NOT_PIPELINED)
        wait_until(lambda: self.b.end_offset("holes", 0) > 100, TIMEOUT, "the copy to go on")


class Privacy(AccessTest):
    @classmethod
    def setUpClass(cls):
        cls.a, cls.open = secured_cluster("4.4.0"), kafka.Cluster("4.4.0")
        cls.lenient = secured_cluster("4.4.0", {"allow.everyone.if.no.acl.found": "true"})
        cls.strict = secured_cluster("4.4.0", {"allow.everyone.if.no.acl.found": "false", "super.users": SUPER_USERS})
        cls.start(cls.a, cls.open, cls.lenient, cls.strict)
        create(cls.a, acl("mirror", ALL, "*"), acl("mirror", READ, "*", GROUP))
        create(cls.a, acl("mirror", ALTER, "kafka-cluster", CLUSTER))

    def create(self, topic):
        create(self.a, acl("payroll", READ, topic))
        self.a.create_topic(topic)
        write(self.a, topic, 100)

    def test_a_restricted_topic_is_not_copied_to_an_open_cluster_unless_that_is_accepted(self):
        self.create("salaries")
        for destination in (self.open, self.lenient):
            with self.subTest(has_authorizer=destination is self.lenient):
                self.once(self.a, destination, "salaries", exit_code=1)
                self.assertFalse(any(end_offsets(destination, "salaries").values()))
                self.assertIn("[open_copy]", self.command("status", self.a, destination, "salaries", exit_code=3))
                self.once(self.a, destination, "salaries", "--accept", "open_copy")
                self.assertEqual(end_offsets(destination, "salaries"), {0: 100})

    def test_a_super_user_does_not_publish_a_topic_without_acls(self):
        self.strict.create_topic("secrets")
        write(self.strict, "secrets", 100)
        self.assertEqual(AsUser(self.strict, "stranger").produce("secrets"), TOPIC_AUTHORIZATION_FAILED)
        self.assertIn("open_copy", self.once(self.strict, self.lenient, "secrets", exit_code=1))
        self.assertFalse(any(end_offsets(self.lenient, "secrets").values()))

    def test_a_new_copy_gets_its_acls_before_its_records(self):
        self.create("bonus-first")
        mirror = copying.Mirror(*between(self.a, self.lenient), "bonus-.*", "--acls")
        self.addCleanup(mirror.kill)
        for topic in ("bonus-first", "bonus-later"):
            if topic == "bonus-later":
                self.create(topic)
            wait_until(lambda topic=topic: any(end_offsets(self.lenient, topic).values()), TIMEOUT, "a record")
            with AsUser(self.lenient, "stranger").connect() as connection:
                (answer,) = connection.call("Metadata", 9, {"topics": [{"name": topic}]})["topics"]
            self.assertEqual(answer["error_code"], TOPIC_AUTHORIZATION_FAILED)


if __name__ == "__main__":
    unittest.main()
