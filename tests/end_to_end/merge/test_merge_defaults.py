"""With its shortest command line, a merge waits or fails where it could otherwise harm records."""

import json
import time
import unittest

from tests.end_to_end import admin, copying, source_topics
from tests.end_to_end.merge import merging, sites
from tests.end_to_end.merge.commands import PROBLEM, Merge
from tests.end_to_end.merge.merge_case import numbered, values, write, write_values
from tests.end_to_end.merge.sites import AS_US, EU, HUB, US, create
from tests.support.process import wait_until

COMPACTED = {"cleanup.policy": "compact"}
DAY = "86400000"


class SharedTopics(sites.SitesCase):
    def assert_second_site_waits(self, topic, code):
        Merge(EU, HUB, topic).once()
        end = HUB.end_offset(topic, 0)
        self.assertIn(f"--accept {code}", Merge(US, HUB, topic, *AS_US).once(exit_code=1))
        self.assertEqual(HUB.end_offset(topic, 0), end)
        Merge(US, HUB, topic, *AS_US, "--accept", code).once()
        self.assertGreater(HUB.end_offset(topic, 0), end)

    def test_a_second_site_waits_before_it_overwrites_keys(self):
        create(EU, "users", numbered("user", 100), COMPACTED)
        create(US, "users", numbered("us", 10), COMPACTED)
        self.assert_second_site_waits("users", "shared_keys")

    def test_a_second_site_waits_before_it_ends_the_compaction(self):
        create(EU, "mixed", numbered("eu", 10), COMPACTED)
        create(US, "mixed", numbered("us", 10))
        self.assert_second_site_waits("mixed", "ends_compaction")

    def test_a_second_site_waits_before_it_mixes_schema_ids(self):
        for site, text in ((EU, b"eu"), (US, b"us")):
            site.create_topic("avro")
            write_values(site, "avro", [b"\0\0\0\0\1" + text])
        self.assert_second_site_waits("avro", "shared_registry")

    def test_the_compaction_lags_follow_the_source(self):
        create(EU, "lags", numbered("eu", 10), COMPACTED)
        merge = Merge(EU, HUB, "lags")
        merge.once()
        lags = {"min.compaction.lag.ms": DAY, "max.compaction.lag.ms": DAY + "0"}
        admin.alter_configs(EU, "lags", lags)
        merge.once()
        wait_until(lambda: lags.items() <= admin.configs(HUB, "lags").items(), 30, "both settings")

    def test_status_shows_the_wait_for_a_transaction_beside_other_traffic(self):
        EU.create_topic("held", 2)
        merge = Merge(EU, HUB, "held")

        def seconds_behind():
            write(EU, "held", ["other"], partition=1, timestamps=[time.time_ns() // 10**6])
            report = copying.run("status", EU, HUB, "held", "--merged", "--format", "json")[1]
            return max((topic["behind_seconds"] or 0 for topic in json.loads(report)["merges"][0]["topics"]), default=0)

        with merge.running(), admin.transaction(EU, "held") as producer:
            source_topics.produce(EU, "held", [(None, b"open")], timestamp=time.time_ns() // 10**6, **producer)
            wait_until(lambda: seconds_behind() >= 15, 50, "the wait in the report")


class Crashes(sites.SitesCase):
    def crash(self, topic, *options, before_last_batch=lambda: None):
        """As if the merge had been killed when partition 1 had got its last batch, and before it stored a position."""
        EU.create_topic(topic, 2)
        write(EU, topic, numbered("first", 10), partition=1)
        merge = Merge(EU, HUB, topic, "--group", topic, *options)
        merge.once()
        metadata = admin.committed(EU, topic, topic, "metadata")[1]
        before_last_batch()
        write(EU, topic, numbered("last", 10), partition=1)
        merge.once()
        HUB.delete_topic("__mirrorpid_merges")
        admin.commit(EU, topic, topic, {1: 10}, metadata.replace("clean=1", "clean=0"))
        return merge

    def test_the_search_passes_270_mb_of_other_producers(self):
        def fill():
            for _ in range(300):
                write_values(HUB, "busy", [bytes(900_000)], partition=1)

        self.crash("busy", before_last_batch=fill).once()
        self.assertEqual(HUB.end_offset("busy", 1), 320)

    def test_a_partition_waits_if_partitions_has_changed(self):
        merge = self.crash("folded")
        changed = Merge(EU, HUB, "folded", "--group", "folded", "--partitions", "1")
        self.assertIn("partitions_changed", changed.once(exit_code=1))
        self.assertIn("partitions_changed", changed.codes(PROBLEM))
        merge.once()
        changed.once()
        self.assertEqual(values(HUB, "folded"), values(EU, "folded"))

    def test_once_fails_at_a_new_doubt(self):
        merge = self.crash("doubted")
        HUB.delete_records("doubted", 20, partition=1)
        merge.once(exit_code=1)
        self.assertIn("doubts", merge.codes())
        self.assertEqual(merging.end_sum(HUB, "doubted"), 30)
        merge.once()


if __name__ == "__main__":
    unittest.main()
