"""`--once`, `status`, `verify` and the metrics say what has happened to the records, and their remedies work."""

import socket
import unittest
from unittest import mock

from tests.end_to_end import admin
from tests.end_to_end.merge import sites
from tests.end_to_end.merge.commands import PROBLEM, Merge, follow, paste, printed_commands
from tests.end_to_end.merge.merge_case import numbered, values, write
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.merge.sites import EU, HUB, create
from tests.end_to_end.versions import long_only

SHARES = "sites"


def wait_for_finding(service, code):
    service.wait_for(lambda: any(finding["code"] == code for finding in service.merges()["eu"]["findings"]), code)


class Problems(sites.SitesCase):
    def serve(self, topic, hub=HUB):
        service = Service(hub, [entry("eu", EU, topic)], "__mirror_state")
        del service.extra["state"]["partitions"]  # the command has created the topic with the default
        return service

    def test_records_that_expire_before_they_are_merged_fail_every_verdict_until_the_loss_is_accepted(self):
        create(EU, "expired", numbered("merged", 10))
        merge = Merge(EU, HUB, "expired")
        merge.once()
        write(EU, "expired", numbered("lost", 80) + numbered("kept", 10))
        self.assertEqual(EU.delete_records("expired", 90), 0)

        log = merge.once(exit_code=1)
        self.assertRegex(log, r"offsets 10 to 89 .* 80 records are lost")
        self.assertNotIn("all is copied", log)
        self.assertEqual(merge.codes(PROBLEM), {"records_deleted"})
        self.assertEqual(merge.verdicts("records", "lost", "reset_to", exit_code=PROBLEM), [(10, 80, None)])
        ((remedies,),) = merge.verdicts("remedies", exit_code=PROBLEM)
        self.assertRegex(remedies[0], r"^the source deleted the offsets 10 to 89 ")
        report = merge.verify(PROBLEM)
        self.assertIn("\n  [records_deleted] ", report)
        self.assertEqual(report.splitlines()[-1], "For causes and remedies: mirrorpid explain records_deleted")
        with self.serve("expired") as service:
            wait_for_finding(service, "records_deleted")
            service.wait_for_status("eu", lag_known=True, lag_offsets=0)
            self.assertEqual(service.metrics()["mirrorpid_merge_problem"], 1)

        follow(merge.status(PROBLEM))
        merge.once()
        self.assertIn("No problems", merge.status())
        last_line = merge.verify().splitlines()[-1]
        self.assertEqual(last_line, "10 records once and in order; not judged: 90 offsets that the source has deleted")
        self.assertEqual(values(HUB, "expired")[0], numbered("merged", 10) + numbered("kept", 10))

    @long_only
    def test_an_instance_that_cannot_reach_the_hub_is_a_problem_until_it_can(self):
        create(EU, "stalled", numbered("before", 5))
        merge, relay = Merge(EU, HUB, "stalled"), HUB.relays[1]
        with self.serve("stalled", HUB.relayed) as service, socket.socket() as refusing:
            refusing.bind(("127.0.0.1", 0))
            service.wait_for_status("eu", records=5, lag_known=True, lag_offsets=0)
            with mock.patch.object(relay, "target", refusing.getsockname()):
                relay.cut()
                relay.wait_disconnected()  # records that slipped through would count as recognized, not as copied
                write(EU, "stalled", numbered("during", 5))
                wait_for_finding(service, "stalled")
                self.assertEqual(service.metrics()["mirrorpid_merge_problem"], 1)
                self.assertIn("stalled", merge.codes(PROBLEM))
            service.wait_for_status("eu", records=10)
            service.wait_for(lambda: service.metrics()["mirrorpid_merge_problem"] == 0, "the problem's end")
            merge.wait_for_no_problems()
        self.assertEqual(values(HUB, "stalled"), values(EU, "stalled"))

    @long_only
    def test_a_byte_quota_is_named_as_the_cause_of_a_lag_of_small_batches(self):
        create(EU, "throttled", numbered("x" * 500, 10_000))
        with admin.quota(HUB, "mirrorpid", "producer_byte_rate", 50_000):
            service = self.enterContext(self.serve("throttled"))
            wait_for_finding(service, "throttled")
            self.assertNotIn("code=small_batches", service.log())
        service.wait_for_status("eu", lag_known=True, lag_offsets=0, findings=[])
        self.assertEqual(Merge(EU, HUB, "throttled").verdicts("records"), [(10_000,)])


class Verify(sites.SitesCase):
    def test_after_a_second_topic_has_joined_the_present_position_passes_and_an_earlier_one_doubles(self):
        options = "--into", "all-joined", "--group", "joined"
        create(EU, "joined", numbered("alone", 100))
        Merge(EU, HUB, "joined", *options).once()
        create(EU, "joined-web", numbered("web", 10))
        write(EU, "joined", numbered("together", 10), producer_id=7, first_sequence=100)
        merge = Merge(EU, HUB, "joined", "joined-web", *options)
        merge.once()

        admin.commit(EU, "joined", "joined", {0: 110})
        self.assertEqual(merge.verdicts("records", "remedies"), [(110, []), (10, [])])
        admin.commit(EU, "joined", "joined", {0: 0})
        merge.once(exit_code=1)
        self.assertEqual(HUB.end_offset("all-joined", 0), 230)
        self.assertEqual(merge.verdicts("doubled", "missing", exit_code=PROBLEM), [(110, 0), (0, 0)])
        self.assertEqual(printed_commands(merge.verify(PROBLEM)), [])

    def test_the_printed_position_passes_no_key_that_a_compacted_topic_with_other_writers_lacks(self):
        table, keys = {"cleanup.policy": "compact"}, numbered("key", 150)
        create(EU, "table", keys, table)
        HUB.create_topic("table", configs=table)
        write(HUB, "table", keys[:100] + numbered("hub", 20))  # another tool's copies, and the hub's own records
        merge = Merge(EU, HUB, "table")
        self.assertIn("code=position_missing", merge.once(exit_code=1))
        self.assertEqual(merge.verdicts("missing", "reset_to", exit_code=PROBLEM), [(50, 100)])

        follow(merge.verify(PROBLEM))
        merge.once()
        self.assertEqual(values(HUB, "table")[0], keys[:100] + numbered("hub", 20) + keys[100:])
        self.assertEqual(merge.verdicts("records"), [(150,)])

    def test_continue_begins_after_another_tool_s_last_copy(self):
        create(EU, "continued", numbered("order", 10))
        create(HUB, "continued", numbered("order", 7), {"retention.ms": -1})
        merge = Merge(EU, HUB, "continued")
        merge.once("--earlier-copies", "continue")
        self.assertEqual(values(HUB, "continued"), values(EU, "continued"))
        self.assertEqual(merge.verdicts("records"), [(10,)])

    def test_one_printed_command_sets_the_positions_of_several_partitions(self):
        for cluster in (EU, HUB):
            cluster.create_topic("several", 2, {"retention.ms": -1})
        for partition, copied in enumerate((3, 7)):
            write(EU, "several", numbered(partition, 10), partition)
            write(HUB, "several", numbered(partition, copied), partition)
        merge = Merge(EU, HUB, "several")
        paste(printed_commands(merge.verify(PROBLEM))[-1])
        merge.once()
        self.assertEqual(values(HUB, "several"), values(EU, "several"))


if __name__ == "__main__":
    unittest.main()
