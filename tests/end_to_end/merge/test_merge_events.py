"""Ordinary events around a merge into topics of three replicas, and what `status` and `verify` say afterwards."""

import contextlib
import itertools
import json
import subprocess
import unittest

from tests.end_to_end import admin, kafka, programs
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.gateway import REQUEST_SIZE_MAX, ClusterWithGateways
from tests.end_to_end.merge.merge_case import numbered, values, write
from tests.end_to_end.merge.merge_service import Service, entry
from tests.support import mirrorpid
from tests.support.process import wait_until

SOURCE = kafka.Cluster("4.4.0")
HUB = ClusterWithGateways("3.9.2", nodes=3, extra={"default.replication.factor": 3})
RUNS = "--batches", "keep", "--pipelining", "on"


def setUpModule():
    programs.check_built()
    kafka.start_all([SOURCE, HUB])
    for cluster in (SOURCE, HUB):
        unittest.addModuleCleanup(cluster.close)


def run(*words, exit_code=0):
    command = [mirrorpid.program(), *words]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=merging.TIMEOUT)
    if done.returncode != exit_code:
        raise AssertionError(f"{words}: exit code {done.returncode}\n{done.stdout}\n{done.stderr}")
    return done


def between(source, destination):
    return "--from", source.bootstrap[0], "--to", destination.bootstrap[0]


def merge(*words, source=SOURCE, destination=HUB, exit_code=0):
    """Returns the log."""
    return run("merge", *between(source, destination), "--once", *words, exit_code=exit_code).stderr


def report(command, *words, source=SOURCE, destination=HUB, exit_code=0):
    done = run(command, *between(source, destination), "--merged", *words, "--format", "json", exit_code=exit_code)
    return json.loads(done.stdout)["merges"][0]


def codes(merge_report):
    return {finding["code"] for finding in merge_report["findings"]}


def create(topic, count):
    SOURCE.create_topic(topic)
    write(SOURCE, topic, numbered("first", count), producer_id=7)


def promote(topic, old, new):
    run("mirror", *between(old, new), topic, "--once")
    run("promote", *between(old, new), topic, "--yes")


class Positions(unittest.TestCase):
    def test_a_merge_goes_on_without_its_group_and_asks_if_the_destination_has_no_position_either(self):
        create("expired", 10)
        words = "expired", "--group", "expired"
        merge(*words)
        admin.delete_group(SOURCE, "expired")
        self.assertEqual(admin.committed(SOURCE, "expired", "expired").get(0, -1), -1)
        write(SOURCE, "expired", numbered("second", 10))
        merge(*words, "--start", "latest")
        self.assertEqual(values(HUB, "expired"), values(SOURCE, "expired"))

        admin.delete_group(SOURCE, "expired")
        HUB.delete_topic("__mirrorpid_merges")
        write(SOURCE, "expired", numbered("third", 10))
        self.assertIn("code=position_missing", merge(*words, exit_code=1))
        self.assertIn("position_missing", codes(report("status", *words, exit_code=3)))
        (missing,) = report("verify", *words, exit_code=3)["partitions"][0]["examples"]
        self.assertEqual((missing["what"], missing["offset"], missing["records"]), ("missing", 20, 10))
        admin.commit(SOURCE, "expired", "expired", {0: missing["offset"]})
        merge(*words)
        self.assertEqual(values(HUB, "expired"), values(SOURCE, "expired"))

    def test_a_merge_goes_on_after_its_source_and_then_its_destination_are_promoted(self):
        standby = self.enterContext(kafka.Cluster("4.4.0"))
        create("moved", 100)
        merge("moved", "--into", "all-moved")
        write(SOURCE, "moved", numbered("second", 5))
        promote("moved", SOURCE, standby)
        write(standby, "moved", numbered("third", 5))
        merge("moved", "--into", "all-moved", source=standby)
        self.assertEqual(values(HUB, "all-moved"), values(standby, "moved"))
        self.assertIn("source_moved", codes(report("status", "moved", "--into", "all-moved", exit_code=3)))

        promote("all-moved", HUB, SOURCE)
        write(standby, "moved", numbered("fourth", 5))
        clusters = {"source": standby, "destination": SOURCE}
        merge("moved", "--into", "all-moved", **clusters)
        self.assertEqual(values(SOURCE, "all-moved"), values(standby, "moved"))
        self.assertEqual(report("verify", "moved", "--into", "all-moved", **clusters)["partitions"][0]["records"], 115)


class Runs(unittest.TestCase):
    def damage(self, action):
        actions = itertools.chain([None] * 3, [action])
        for gateway in HUB.relays.values():
            gateway.actions = actions
        return actions

    def test_a_request_that_a_gateway_drops_or_swaps_is_noticed_and_loses_no_record(self):
        for action in ("drop", "swap"):
            with self.subTest(action):
                create(action, 1000)
                self.damage(action)
                log = merge(action, *RUNS, destination=HUB.relayed, exit_code=1)
                self.assertIn("code=run_damaged", log)
                self.assertEqual(set(values(HUB, action)[0]), set(values(SOURCE, action)[0]))
                self.assertEqual(codes(report("status", action)), {"run_damaged", "doubts"})
                verdict = report("verify", action, exit_code=3)["partitions"][0]
                self.assertEqual((verdict["missing"], verdict["doubled"]), (0, HUB.end_offset(action, 0) - 1000))

    def test_a_stop_with_an_unacknowledged_batch_is_a_failure(self):
        SOURCE.create_topic("unacknowledged")
        write(SOURCE, "unacknowledged", ["x" * REQUEST_SIZE_MAX])
        process = merging.start("merge", *between(SOURCE, HUB.relayed), "unacknowledged")
        self.addCleanup(process.kill)
        gateways = HUB.relays.values()
        wait_until(lambda: any(one.has_dropped_large_request for one in gateways), merging.TIMEOUT, "the batch")
        self.assertEqual(process.terminate(), 1, process.log_tail())
        self.assertEqual(HUB.end_offset("unacknowledged", 0), 0)

    def test_with_the_defaults_a_dropped_request_duplicates_no_record(self):
        create("plain", 1000)
        settings = {"max.message.bytes": 2000, "retention.ms": -1}  # so that it takes several requests
        HUB.create_topic("plain", configs=settings, replication_factor=3)
        actions = self.damage("drop")
        merge("plain", destination=HUB.relayed)
        self.assertEqual(list(actions), [])
        self.assertEqual(values(HUB, "plain"), values(SOURCE, "plain"))
        self.assertNotIn("doubts", codes(report("status", "plain")))

    def test_batches_that_the_destination_has_recompressed_and_stamped_are_found(self):
        create("stamped", 10)
        settings = {"compression.type": "gzip", "message.timestamp.type": "LogAppendTime"}
        HUB.create_topic("stamped", configs=settings, replication_factor=3)
        words = "stamped", "--group", "stamped"
        merge(*words)
        metadata = admin.committed(SOURCE, "stamped", "stamped", "metadata")[0]
        write(SOURCE, "stamped", numbered("second", 50))
        merge(*words)
        # As if the second run had been killed before it stored any position.
        HUB.delete_topic("__mirrorpid_merges")
        admin.commit(SOURCE, "stamped", "stamped", {0: 10}, metadata.replace("clean=1", "clean=0"))
        merge(*words)
        self.assertEqual(values(HUB, "stamped"), values(SOURCE, "stamped"))
        self.assertEqual(report("verify", *words)["partitions"][0]["records"], 60)


class Topics(unittest.TestCase):
    def test_a_created_topic_follows_its_source_s_retention_and_another_has_a_finding_meanwhile(self):
        century = {"retention.ms": 100 * 365 * 86_400_000}  # the tests' batches are dated years ago
        for topic in ("created", "given"):
            SOURCE.create_topic(topic, configs=century)
            write(SOURCE, topic, numbered("first", 5))
        HUB.create_topic("given", configs=century, replication_factor=3)
        with Service(HUB, [entry("eu", SOURCE, "created", "given")], "__mirror_state_events") as service:
            service.wait_for_status("eu", records=10, findings=[])
            for topic in ("created", "given"):
                admin.alter_configs(SOURCE, topic, {"cleanup.policy": "compact", "retention.ms": -1})
            service.wait_for(lambda: admin.configs(HUB, "created")["retention.ms"] == "-1", "unlimited retention")
            (finding,) = service.wait_for(lambda: service.merges()["eu"]["findings"], "the finding")
            self.assertEqual((finding["code"], finding["subjects"]), ("topics_differ", ["given"]))
            metrics = [labels for name, labels, _ in service.metrics().all if name == "mirrorpid_merge_findings"]
            self.assertEqual([(labels["code"], labels["topic"]) for labels in metrics], [("topics_differ", "given")])
            self.assertIn("[topics_differ]", service.check().stdout + service.check().stderr)
            file = service.directory / "mirrorpid.yaml"
            self.assertIn("[topics_differ]", run("status", "--config", file, exit_code=3).stdout)
            (verdict,) = json.loads(run("verify", "--config", file, "--format", "json").stdout)["merges"]
            self.assertEqual([one["records"] for one in verdict["partitions"]], [5, 5])
            admin.alter_configs(HUB, "given", {"cleanup.policy": "compact", "retention.ms": -1})
            service.wait_for_status("eu", findings=[])

    def test_a_pattern_leaves_the_destination_s_own_schemas_alone(self):
        SOURCE.create_topic("_schemas", configs={"cleanup.policy": "compact"})
        HUB.create_topic("_schemas", configs={"cleanup.policy": "compact"}, replication_factor=3)
        write(SOURCE, "_schemas", ["the region's"])
        write(HUB, "_schemas", ["the hub's"])
        self.assertIn("code=not_merged", merge("_sch.*", exit_code=1))
        self.assertEqual(values(HUB, "_schemas")[0], ["the hub's"])
        merge("_schemas")
        self.assertEqual(values(HUB, "_schemas")[0], ["the hub's", "the region's"])

    def test_a_cluster_s_own_records_return_to_it_in_a_new_topic(self):
        create("ring", 50)
        merge("ring")
        write(HUB, "ring", numbered("hub", 50))
        merge("ring", "--into", "everything", source=HUB, destination=SOURCE)
        self.assertEqual(values(SOURCE, "everything"), values(HUB, "ring"))

    def test_a_topic_that_is_recreated_under_a_merge_gets_each_record_once(self):
        create("recreated", 5)
        process = merging.start("merge", *between(SOURCE, HUB), "recreated", "--group", "recreated")
        self.addCleanup(process.kill)

        def wait_for_commit(offset):
            wait_until(lambda: merging.committed_sum(SOURCE, "recreated", "recreated") == offset, 120, "the commit")

        wait_for_commit(5)
        HUB.delete_topic("recreated")
        with contextlib.suppress(RuntimeError):  # the merge may have recreated the topic already
            HUB.create_topic("recreated", replication_factor=3)
        write(SOURCE, "recreated", ["next"])
        wait_for_commit(6)
        self.assertEqual(values(HUB, "recreated"), values(SOURCE, "recreated"))


if __name__ == "__main__":
    unittest.main()
