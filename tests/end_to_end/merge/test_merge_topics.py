"""The limits of a merged topic, and mirrors' copies among a merge's topics."""

import time
import unittest

from tests.end_to_end import admin, copying
from tests.end_to_end.merge import merging, sites
from tests.end_to_end.merge.commands import PROBLEM, Merge, follow
from tests.end_to_end.merge.merge_case import numbered, values, write
from tests.end_to_end.merge.sites import AS_US, EU, HUB, US, WEEK, create
from tests.end_to_end.versions import long_only
from tests.support.process import wait_until

SHARES = "sites"


class Limits(sites.SitesCase):
    def test_a_first_copy_that_the_default_retention_would_delete_waits_for_the_printed_command(self):
        create(EU, "old", numbered("years ago", 90))
        HUB.create_topic("old")
        merge = Merge(EU, HUB, "old")
        log = merge.once(exit_code=1)
        self.assertRegex(log, rf"retention\.ms={WEEK}.*--start")
        self.assertIn("records_would_expire", merge.codes(PROBLEM))
        self.assertEqual(HUB.end_offset("old", 0), 0)

        follow(merge.status(PROBLEM))
        wait_until(lambda: admin.configs(HUB, "old")["retention.ms"] == "-1", merging.TIMEOUT, "the retention")
        merge.once()
        self.assertEqual(values(HUB, "old"), values(EU, "old"))
        self.assertEqual(merge.codes(), set())

    @long_only
    def test_a_retention_that_is_set_on_the_topic_fails_until_accepted_and_verify_names_what_it_has_deleted(self):
        create(EU, "intended", numbered("years ago", 90))
        HUB.create_topic("intended", configs={"retention.ms": WEEK})
        Merge(EU, HUB, "intended").once(exit_code=1)
        self.assertEqual(Merge(EU, HUB, "intended").codes(PROBLEM), {"topics_differ"})
        merge = Merge(EU, HUB, "intended", "--accept", "topics_differ")
        merge.once()
        self.assertEqual(HUB.delete_records("intended", 90), 0)
        self.assertEqual(merge.verdicts("records", "expired"), [(0, 90)])

    def test_retention_bytes_is_the_sum_of_the_sources_however_often_they_run(self):
        create(EU, "sized", ["eu"], {"retention.bytes": 4_000_000})
        create(US, "sized", ["us"], {"retention.bytes": 3_000_000})
        eu, us = Merge(EU, HUB, "sized"), Merge(US, HUB, "sized", *AS_US)
        eu.once()
        us.once()
        wait_until(lambda: admin.configs(HUB, "sized")["retention.bytes"] == "7000000", merging.TIMEOUT, "the sum")
        eu.once()
        self.assertEqual(admin.configs(HUB, "sized")["retention.bytes"], "7000000")

    @long_only
    def test_a_created_topic_follows_its_source_s_max_message_bytes(self):
        create(EU, "large", ["small"])
        with Merge(EU, HUB, "large", "--group", "large").running():
            wait_until(lambda: merging.committed_sum(EU, "large", "large") == 1, merging.TIMEOUT, "the small record")
            admin.alter_configs(EU, "large", {"max.message.bytes": 4 << 20})
            write(EU, "large", ["x" * (1 << 20)])
            wait_until(lambda: merging.committed_sum(EU, "large", "large") == 2, merging.TIMEOUT, "the large record")
        self.assertEqual(values(HUB, "large"), values(EU, "large"))

    @long_only
    def test_a_timestamp_in_microseconds_is_copied_with_a_finding(self):
        EU.create_topic("future", configs={"retention.ms": WEEK, "message.timestamp.after.max.ms": (1 << 63) - 1})
        write(EU, "future", ["microseconds"], timestamps=[time.time_ns() // 1000])
        merge = Merge(EU, HUB, "future")
        self.assertIn("code=future_timestamp", merge.once())
        self.assertEqual(merge.codes(), {"future_timestamp"})
        self.assertEqual(values(HUB, "future"), values(EU, "future"))


class Selection(sites.SitesCase):
    def test_a_standby_of_the_merged_topic_at_the_source_is_left_out(self):
        create(EU, "ring", ["site"])
        merge = Merge(EU, HUB, "ring.*", "--into", "ring-all")
        merge.once()
        write(HUB, "ring-all", ["hub"])
        exit_code, output = copying.run("mirror", HUB, EU, "ring-all", "--once")
        self.assertEqual(exit_code, 0, output)
        self.assertIn("would circulate", merge.once())
        self.assertEqual(values(HUB, "ring-all")[0], ["site", "hub"])
        self.assertEqual(merge.codes(), {"topic_left_out"})
        self.assertIn("leaves out (ring-all)", merge.verify().splitlines()[-1])

    @long_only
    def test_start_latest_reports_what_it_skips_of_a_topic_that_is_created_between_two_runs(self):
        EU.create_topic("late-a")
        merge = Merge(EU, HUB, "late-.*", "--start", "latest")
        merge.once()
        create(EU, "late-b", numbered("skipped", 50))
        self.assertRegex(merge.once(), r"\b0\b.*\b49\b.*code=records_skipped")
        self.assertEqual(merge.codes(), {"records_skipped"})


if __name__ == "__main__":
    unittest.main()
