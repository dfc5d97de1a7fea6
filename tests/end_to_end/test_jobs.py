"""One pass through each job of mirrorpid, on three brokers that the tests share. ./test.sh runs only this module on
real Kafka, so it needs nothing but Java and Maven."""

import concurrent.futures
import json
import re
import subprocess
import unittest

from tests.end_to_end import admin, kafka, programs
from tests.end_to_end.merge import merge_case, merge_service, merging
from tests.end_to_end.merge.direct_copy import copy_directly
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import CLASSIC_ROLES, SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.topic_reader import SaltKey, StateTopic, read_batches, text_of
from tests.support import kafka_batch, mirrorpid
from tests.support.findings import problems_in
from tests.support.mapping import mapped, region_of
from tests.support.process import wait_until

VERSION = "4.4.0"
TIMEOUT = 300  # seconds
MESSAGE_TOO_LARGE = 10
SALT_RECORD = b"\0\3"  # how its key in the state topic begins
# The ids differ only in bits that the region leaves out, so equal producer IDs of the two collide even when mapped.
EU = SwitchCluster(VERSION, cluster_id="4L6g3nShT-eMCtK--X86sw")
US = SwitchCluster(VERSION, cluster_id="5L6g3nShT-eMCtK--X86sw")
HUB = SwitchCluster(VERSION)
SOURCES = {"eu": EU, "us": US}


def setUpModule():
    programs.check_built()
    kafka.start_all([EU, US, HUB])
    for cluster in (EU, US, HUB):
        unittest.addModuleCleanup(cluster.close)


def run(*words, exit_code=0):
    """Returns the command's JSON."""
    command = [mirrorpid.program(), *words, "--format", "json"]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT)
    if done.returncode != exit_code:
        raise AssertionError(f"{words}: exit code {done.returncode}\n{done.stdout}\n{done.stderr}")
    return json.loads(done.stdout or "null")


def produce(cluster, topic, values, **producer):
    """Sends one batch to partition 0, and returns the error code."""
    batch = kafka_batch.build([(None, value.encode()) for value in values], **producer)
    request = {"topic_data": [{"name": topic, "partition_data": [{"index": 0, "records": batch}]}]}
    with cluster.connect() as connection:
        return connection.call("Produce", 9, request)["responses"][0]["partition_responses"][0]["error_code"]


def load_transactions(cluster, topic, seed):
    """Writes 240 compressed records to two partitions, and aborts every third transaction."""
    options = {"transactional_id": f"{topic}-{seed}", "transaction_records": 40, "abort_every": 3}
    programs.load(programs.load_command(cluster.address(), topic, "gzip", 240, 2, seed, **options))
    # The coordinator writes the last markers after its response.
    wait_until(lambda: is_stable(cluster, topic), TIMEOUT, "the last transaction's markers")


def is_stable(cluster, topic):
    return all(batches[-1].is_control for batches in read_batches(cluster, topic).values())


def committed(cluster, topic):
    """{partition: [(offset, value), ...]}"""
    records = applications.committed_records(cluster, topic)
    return {partition: [(one.offset, one.value) for one in some] for partition, some in records.items()}


def values(cluster, topic, partition=0):
    return [value for _, value in committed(cluster, topic)[partition]]


class Proxy(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        listeners = [mirrorpid.Source(name, cluster.cluster_id) for name, cluster in SOURCES.items()]
        state = {"state": {"replication_factor": 1}}
        cls.proxy = cls.enterClassContext(mirrorpid.Mirrorpid(listeners, HUB.bootstrap, extra=state))

    def merge_all(self, topic, into):
        for name, cluster in SOURCES.items():
            merging.once(cluster, self.proxy.address(name), topic, "--into", into, "--batches", "keep")

    def test_equal_producer_ids_lose_records_without_the_proxy_and_get_a_salt_with_it(self):
        for name, cluster in SOURCES.items():
            cluster.create_topic("payments")
            producer = {"producer_id": 77_777, "producer_epoch": 0, "base_sequence": 0}
            self.assertEqual(produce(cluster, "payments", [name], **producer), 0)
        HUB.create_topic("direct-payments")
        self.assertEqual(sum(copy_directly(one, HUB, "payments", "direct-payments") for one in SOURCES.values()), 2)
        self.assertEqual(values(HUB, "direct-payments"), [b"eu"])

        self.merge_all("payments", "all-payments")
        self.assertEqual(values(HUB, "all-payments"), [b"eu", b"us"])
        self.assertEqual(len({batch.producer_id for batch in read_batches(HUB, "all-payments")[0]}), 2)
        state = run("state", "list", "--config", self.proxy.directory / "mirrorpid.yaml")
        self.assertIn(("us", "77777"), [(salt["source"], salt["pid"]) for salt in state["assignments"]])

    def test_merge_copies_the_committed_records_of_two_sources_once_and_in_order(self):
        for seed, cluster in enumerate(SOURCES.values()):
            cluster.create_topic("visits", 2)
            load_transactions(cluster, "visits", seed)
        for _ in range(2):  # the second run continues at the committed positions
            self.merge_all("visits", "all-visits")
        for partition in (0, 1):
            expected = values(EU, "visits", partition) + values(US, "visits", partition)
            self.assertEqual(len(expected), 160)
            self.assertEqual(values(HUB, "all-visits", partition), expected)


class Merges(unittest.TestCase):
    def test_one_file_merges_two_sources_whose_producer_ids_collide(self):
        for name, cluster in SOURCES.items():
            cluster.create_topic("clicks")
            producer = {"producer_id": 88_888, "producer_epoch": 0, "base_sequence": 0}
            self.assertEqual(produce(cluster, "clicks", [name], **producer), 0)
        merges = [merge_service.entry(name, cluster, "clicks", into="all-clicks") for name, cluster in SOURCES.items()]
        with merge_service.Service(HUB, merges, "__mirror_state_merges") as service:
            for name in SOURCES:
                service.wait_for_status(name, records=1)

            def mappings():
                found = {name: merge["mapping"] for name, merge in service.merges().items()}
                return found if sorted(one["salts"] for one in found.values()) == [0, 1] else None

            eu, us = map(service.wait_for(mappings, "the salt in the status").get, SOURCES)
            service.reload([*merges, merge_service.entry("again", EU, "clicks", into="eu-clicks")])
            service.wait_for_status("again", records=1)
            log = service.log()
        self.assertCountEqual(values(HUB, "all-clicks"), [b"eu", b"us"])
        self.assertEqual(len({batch.producer_id for batch in read_batches(HUB, "all-clicks")[0]}), 2)
        self.assertEqual((eu["region"], us["region"]), (region_of(EU.cluster_id),) * 2)
        self.assertEqual((eu["region_shared_with"], us["region_shared_with"]), ([US.cluster_id], [EU.cluster_id]))
        self.assertEqual(log.count("state topic loaded"), 1, log)
        self.assertNotIn(" mirror=", log)
        for message in ("merging", "partitions taken over"):
            self.assertEqual(set(re.findall(rf" info {message} .* merge=(\w+)\n", log)), {*SOURCES, "again"}, log)

    def test_each_partition_has_its_own_salt_and_verify_finds_every_record(self):
        producer_id, partitions, state_topic = 66_666, range(3), "__mirror_state_scans"
        for name, cluster in SOURCES.items():
            cluster.create_topic("scans", len(partitions))
            for partition in partitions:
                merge_case.write(cluster, "scans", [name], partition, producer_id)
        keys = {"into": "all-scans", "batches": "keep"}
        merges = [merge_service.entry(name, cluster, "scans", **keys) for name, cluster in SOURCES.items()]
        with merge_service.Service(HUB, merges, state_topic) as service:
            for name in SOURCES:
                service.wait_for_status(name, records=len(partitions))
            service.stop()  # commits the positions
            report = run("verify", "--config", service.directory / "mirrorpid.yaml")
        compared = {merge["name"]: [one["records"] for one in merge["partitions"]] for merge in report["merges"]}
        self.assertEqual(compared, {"eu": [1, 1, 1], "us": [1, 1, 1]})

        salts = {key: record.value.salt for key, record in StateTopic(HUB, state_topic).salts().items()}
        self.assertCountEqual([key.partition for key in salts], partitions)
        topic_id = text_of(HUB.metadata("all-scans")["topic_id"])
        for partition, batches in read_batches(HUB, "all-scans").items():
            expected = []
            for name, cluster in SOURCES.items():
                salt = salts.get(SaltKey(topic_id, partition, cluster.cluster_id, producer_id), 0)
                expected.append((name.encode(), mapped((region_of(cluster.cluster_id) + salt) % 2**32, producer_id)))
            self.assertCountEqual([(batch.read_records()[0].value, batch.producer_id) for batch in batches], expected)

    def test_check_refuses_two_clusters_with_one_id_for_one_topic(self):
        twin = self.enterContext(kafka.Cluster(VERSION, cluster_id=EU.cluster_id))
        for cluster in (EU, twin):
            cluster.create_topic("twins")
        merges = [merge_service.entry(name, cluster, "twins") for name, cluster in (("eu", EU), ("twin", twin))]
        file = twin.directory / "twins.yaml"
        file.write_text(json.dumps({"version": 1, "destination": HUB.settings(), "merges": merges}))
        problems = problems_in(run("check", "--config", file, "--connect", exit_code=3))
        self.assertEqual([(one["merge"], one["code"]) for one in problems], [("twin", "same_cluster_id")])

    def test_two_commands_at_once_store_one_salt_and_a_position_continues_in_every_form(self):
        """At a destination of its own, so that both commands also create the state topic."""
        hub = self.enterContext(kafka.Cluster(VERSION))
        sent = []

        def send(cluster):
            producer = {"producer_id": 99_999, "producer_epoch": 0, "base_sequence": cluster.end_offset("taps", 0)}
            sent.append(f"{cluster.cluster_id} {len(sent)}".encode())
            self.assertEqual(produce(cluster, "taps", [sent[-1].decode()], **producer), 0)

        def assert_each_arrived_once():
            self.assertCountEqual(values(hub, "all-taps"), sent)
            self.assertEqual(len({batch.producer_id for batch in read_batches(hub, "all-taps")[0]}), 2)

        def run_commands(address_of):
            for cluster in SOURCES.values():
                send(cluster)
            with concurrent.futures.ThreadPoolExecutor() as pool:
                commands = [pool.submit(merging.once, cluster, address_of(name), "taps", "--into", "all-taps")
                            for name, cluster in SOURCES.items()]
            for command in commands:
                self.assertRegex(command.result(), r"all is copied records=1 .* merge=merge\n")
            assert_each_arrived_once()

        for cluster in SOURCES.values():
            cluster.create_topic("taps")
        run_commands(lambda _: hub.address())

        merges = [merge_service.entry(name, cluster, "taps", into="all-taps") for name, cluster in SOURCES.items()]
        service = merge_service.Service(hub, merges, "__mirror_state")
        service.extra["state"] = {}  # the command has the defaults
        with service:
            for name, cluster in SOURCES.items():
                send(cluster)
                service.wait_for_status(name, records=1)
        assert_each_arrived_once()

        listeners = [mirrorpid.Source(name, cluster.cluster_id) for name, cluster in SOURCES.items()]
        with mirrorpid.Mirrorpid(listeners, hub.bootstrap, extra={"state": {}}) as proxy:
            run_commands(proxy.address)
        run_commands(lambda _: hub.address())

        keys = [record.key for batches in read_batches(hub, "__mirror_state").values()
                for batch in batches for record in batch.read_records()]
        self.assertEqual(sum(key.startswith(SALT_RECORD) for key in keys), 1)

        admin.alter_configs(hub, "__mirror_state", {"delete.retention.ms": 7 * 86_400_000})
        self.assertIn("a longer `state.producer_id_expiration`", merging.once(EU, hub.address(), "taps", exit_code=1))


class Mirror(unittest.TestCase):
    @staticmethod
    def command(name, source, destination, topic, *options, exit_code=0):
        clusters = ["--from", source.bootstrap[0], "--to", destination.bootstrap[0]]
        return run(name, *clusters, topic, *options, exit_code=exit_code)

    def copy_and_verify(self, source, destination, topic):
        self.command("mirror", source, destination, topic, "--groups", "billing", "--once")
        self.command("verify", source, destination, topic, "--groups", "billing")
        self.assertEqual(committed(destination, topic), committed(source, topic))

    def test_a_copy_has_the_committed_records_and_the_group_at_the_same_offsets(self):
        EU.create_topic("events", 2)
        load_transactions(EU, "events", 2)
        admin.commit(EU, "billing", "events", {0: 30, 1: 5})
        (status,) = self.command("status", EU, HUB, "events", exit_code=3)["mirrors"]
        reasons = [(one["code"], one["subjects"]) for one in status["reasons"]]
        self.assertEqual(reasons, [("missing", ["events"]), ("group_behind", ["billing"])])
        self.copy_and_verify(EU, HUB, "events")
        self.assertEqual(sum(map(len, committed(HUB, "events").values())), 160)
        self.assertEqual(admin.committed(HUB, "billing", "events"), {0: 30, 1: 5})

    def test_a_promotion_and_a_failback_lose_no_record_and_fence_the_other_side(self):
        EU.create_topic("orders")
        self.assertEqual(produce(EU, "orders", ["first"]), 0)
        self.copy_and_verify(EU, HUB, "orders")
        self.assertEqual(produce(EU, "orders", ["second"]), 0)
        for old, new, value in ((EU, HUB, "promoted"), (HUB, EU, "back")):
            self.assertEqual(self.command("promote", old, new, "orders", "--yes")["result"], "done")
            self.assertEqual(produce(old, "orders", ["refused"]), MESSAGE_TOO_LARGE)
            self.assertEqual(produce(new, "orders", [value]), 0)
            self.assertEqual(self.command("reverse", new, old, "orders", "--yes")["result"], "done")
            self.copy_and_verify(new, old, "orders")
        self.assertEqual(values(EU, "orders"), [b"first", b"second", b"promoted", b"back"])


class Switch(SwitchCase):
    def test_java_clients_and_a_streams_application_move_with_nothing_lost_or_doubled(self):
        programs = {"java": (applications.java(VERSION), (*CLASSIC_ROLES, "consumer", "streams"))}
        US.create_topic("audit")
        self.assertEqual(produce(US, "audit", ["before"]), 0)
        merging.once(US, EU.address(), "audit")
        deployment = self.deploy(US, HUB, switch={"exclude": ["clicks", "payments", "scans", "visits"]})
        running = self.start_clients(deployment, US, programs)

        refused = deployment.run(*deployment.aimed_at(HUB), "--replicas", "3", "--dry-run", exit_codes=(3,))
        self.assertIn(("replica_count", "problem"), [(one["code"], one["severity"]) for one in refused["findings"]])
        deployment.switch(HUB, "--replicas", "2", *SETTLE, victims="idempotent")
        running.wait_for_progress()
        running.finish_and_check(self, HUB)

        self.assertEqual(produce(HUB, "audit", ["after"]), 0)
        merging.once(HUB, EU.address(), "audit")  # a merge follows its source
        self.assertEqual(values(EU, "audit"), [b"before", b"after"])


if __name__ == "__main__":
    unittest.main()
