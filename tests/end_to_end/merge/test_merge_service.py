"""`mirrorpid serve` with `merges:`: reloads, listeners, loops, and what it reports."""

import json
import unittest

from tests.end_to_end import admin
from tests.end_to_end.merge import merge_case, merging
from tests.end_to_end.merge.merge_case import DESTINATION, SOURCE, STATE_TOPIC, numbered, producer_ids, values, write
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.versions import IS_LONG, long_only
from tests.proxy.test_released import assert_keeps, metrics_shape, missing, request
from tests.support.findings import problems_in
from tests.support.mapping import mapped, region_of
from tests.support.mirrorpid import Source

SHARES = "two nodes"
NO_PRODUCER = 2_147_483_646  # the source's ID for batches without one


class Serving(merge_case.MergeCase):
    def serve(self, *merges, destination=DESTINATION, listeners=()):
        return self.enterContext(Service(destination, list(merges), STATE_TOPIC, listeners))

    @long_only
    def test_a_producer_id_with_bit_62_is_mapped_like_any_other(self):
        self.write_bit_62("served-bit-62")
        self.serve(entry("eu", SOURCE, "served-bit-62", batches="keep")).wait_for_status("eu", records=10)
        self.assert_bit_62_is_mapped("served-bit-62")

    @long_only
    def test_a_merge_can_send_through_a_listener_of_its_own_file(self):
        topic, listener = "listened", Source("door", SOURCE.cluster_id)
        listener.choose_ports()
        SOURCE.create_topic(topic)
        write(SOURCE, topic, ["idempotent"], producer_id=3)
        write(SOURCE, topic, ["plain"])
        through = {"bootstrap_servers": [f"127.0.0.1:{listener.listen_port}"]}
        service = self.serve(entry("eu", SOURCE, topic, listener=through, batches="keep"), listeners=[listener])
        service.wait_for_status("eu", records=2)
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))
        region = region_of(SOURCE.cluster_id)
        expected = {"idempotent": mapped(region, 3), "plain": mapped(region, NO_PRODUCER)}
        self.assertEqual(producer_ids(DESTINATION, topic), expected)
        self.assertGreater(service.metrics().get("mirrorpid_api_requests_total", source="door", api="Produce"), 0)

    def test_a_broker_under_the_key_listener_is_refused(self):
        SOURCE.create_topic("no-listener")
        service = self.serve(entry("eu", SOURCE, "no-listener", listener={"bootstrap_servers": DESTINATION.bootstrap}))
        service.wait_for(lambda: "is not a listener" in service.merges()["eu"]["problem"], "the refusal")
        self.assertEqual(DESTINATION.leaders("no-listener"), {})
        assert_keeps(self, "/api/v1/status with a merge's listener", service.status())

    def test_in_both_directions_no_record_returns_with_a_producer_id_or_without(self):
        topic = "served-both-ways"
        for name, cluster in (("a", SOURCE), ("b", DESTINATION)):
            cluster.create_topic(topic)
            write(cluster, topic, numbered(f"{name} idempotent", 2), producer_id=3)
            write(cluster, topic, numbered(f"{name} plain", 3))
        a, b = values(SOURCE, topic)[0], values(DESTINATION, topic)[0]
        forth = self.serve(entry("peer", SOURCE, topic))
        back = self.serve(entry("peer", DESTINATION, topic), destination=SOURCE)
        for service in (forth, back):
            service.wait_for_status("peer", records=5, returning_records=5, lag_offsets=0)
            self.assertEqual(service.metrics().get("mirrorpid_merge_returning_records_total", merge="peer"), 5)
        self.assertEqual((values(SOURCE, topic), values(DESTINATION, topic)), ({0: a + b}, {0: b + a}))

    def test_a_refused_topic_is_reported_everywhere_with_its_reason_until_a_reload_folds_it(self):
        wide, fine, reason = "report-wide", "report-fine", "too few partitions"
        for topic, partitions in ((wide, 2), (fine, 1)):
            SOURCE.create_topic(topic, partitions)
            DESTINATION.create_topic(topic)
            write(SOURCE, topic, [topic], partitions - 1)
        service = self.serve(entry("eu", SOURCE, wide, fine))

        (problem,) = service.wait_for_status("eu", records=1, refused_topics=1)["topic_problems"]
        self.assertEqual((problem["topic"], problem["state"]), (wide, "refused"))
        self.assertIn(reason, problem["reason"])
        self.assertFalse(service.status().get("mirrors"))
        assert_keeps(self, "/api/v1/status with a refused merge", service.status())
        series = metrics_shape(request(service.admin_port, "/metrics")[1])
        self.assertEqual([], missing("/metrics with a refused merge", series))
        metrics = service.metrics()
        for state in ("refused", "merging"):
            self.assertEqual(metrics.get("mirrorpid_merge_topics", merge="eu", state=state), 1)
        self.assertEqual(metrics.get("mirrorpid_merge_problem", merge="eu"), 1)
        ((labels, value),) = self.problem_series(service)
        self.assertEqual((labels["merge"], labels["topic"], labels["state"], value), ("eu", wide, "refused", 1))
        self.assertIn(reason, labels["reason"])
        self.assertRegex(service.log(), rf" error .*{wide}.*{reason}.* merge=eu\n")
        checked = service.check("--format", "json")
        self.assertEqual(checked.returncode, 3, checked)
        assert_keeps(self, "check with a refused merge", json.loads(checked.stdout))
        (finding,) = problems_in(json.loads(checked.stdout))
        self.assertEqual((finding["merge"], finding["topic"]), ("eu", wide))
        self.assertIn(reason, finding["message"])

        service.reload([entry("eu", SOURCE, wide, fine, partitions=1)])
        service.wait_for_status("eu", refused_topics=0, partitions_copying=3, lag_offsets=0, topic_problems=[])
        self.assertEqual(self.problem_series(service), [])
        self.assertEqual((values(DESTINATION, wide), values(DESTINATION, fine)), ({0: [wide]}, {0: [fine]}))
        checked = service.check()
        self.assertEqual(checked.returncode, 0, checked)
        self.assertIn("merge eu: checked its source 127.0.0.1:", checked.stdout)

    @staticmethod
    def problem_series(service):
        samples = service.metrics().all
        return [(labels, value) for name, labels, value in samples if name == "mirrorpid_merge_topic_problem"]

    def test_reloads_under_load_duplicate_nothing(self):
        topic, added, other = "reloaded", "reloaded-web", "reloaded-other"
        for name in (topic, added, other):
            SOURCE.create_topic(name, 2)
        write(SOURCE, added, numbered("added", 3), producer_id=1)
        write(SOURCE, other, numbered("other", 3), producer_id=1)
        DESTINATION.create_topic(topic, 2)
        load = self.start_load(topic, 2, 1)
        service = self.serve(entry("eu", SOURCE, topic, into=topic))

        def wait_for_more():
            ahead = merging.end_sum(SOURCE, topic) + 10
            service.wait_for(lambda: merging.end_sum(DESTINATION, topic) > ahead, "newer records")

        wait_for_more()
        wider = entry("eu", SOURCE, topic, added, into=topic)
        service.reload([wider])
        wait_for_more()
        if IS_LONG:  # the merge leaves the file, and returns
            service.reload([entry("us", SOURCE, other, into="reloaded-elsewhere")])
            service.wait_for_status("us", records=3)
            service.wait_for(lambda: list(service.merges()) == ["us"], "the removed merge to leave the status")
            service.reload([wider])
            wait_for_more()
        self.assertEqual(load.terminate(), 0, load.log_tail())
        group, end = service.merges()["eu"]["group"], merging.end_sum(SOURCE, topic, added)
        service.wait_for(lambda: merging.committed_sum(SOURCE, group, topic, added) == end, "the last commit")

        merged = values(DESTINATION, topic)
        self.assertEqual([text for text in merged[0] if text.startswith("added")], numbered("added", 3))
        merged[0] = [text for text in merged[0] if not text.startswith("added")]
        self.assertEqual(merged, values(SOURCE, topic))
        self.assertNotIn("records may be stored twice", service.log())

    @long_only
    def test_a_topic_that_a_running_merge_has_created_grows_with_its_source(self):
        topic = "served-growing"
        SOURCE.create_topic(topic, 2)
        write(SOURCE, topic, ["old"])
        service = self.serve(entry("eu", SOURCE, topic))
        service.wait_for_status("eu", partitions_copying=2)
        merge_case.add_partitions(SOURCE, topic, 4)
        for partition in range(4):
            write(SOURCE, topic, ["new"], partition)
        service.wait_for_status("eu", partitions_copying=4, records=5, topic_problems=[])
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))

    @long_only
    def test_a_partition_that_waits_is_reported_with_its_reason_until_it_goes_on(self):
        topic = "served-waiting"
        SOURCE.create_topic(topic)
        DESTINATION.create_topic(topic, configs={"max.message.bytes": 200})
        write(SOURCE, topic, ["small", "large" * 100, "small again"], producer_id=1)
        service = self.serve(entry("eu", SOURCE, topic))
        (problem,) = service.wait_for_status("eu", partitions_waiting=1)["topic_problems"]
        self.assertEqual((problem["topic"], problem["state"]), (topic, "waiting"))
        service.wait_for(lambda: "max.message.bytes" in str(self.problem_series(service)), "the reason")
        admin.alter_configs(DESTINATION, topic, {"max.message.bytes": 10_000})
        service.wait_for_status("eu", partitions_copying=1, lag_offsets=0, topic_problems=[], doubts=0)
        self.assertEqual(values(DESTINATION, topic), values(SOURCE, topic))


if __name__ == "__main__":
    unittest.main()
