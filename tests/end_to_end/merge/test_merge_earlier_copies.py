"""First starts at a hub that has equal records, and sites that are moved or rebuilt, under the guide's ACLs."""

import time
import unittest

from tests.end_to_end import admin, secured
from tests.end_to_end.merge import guide_sites
from tests.end_to_end.merge.commands import PROBLEM
from tests.end_to_end.merge.merge_case import numbered, producer_ids, values, write
from tests.end_to_end.source_topics import produce

DAY = 86_400_000  # ms


class EarlierCopies(guide_sites.GuideCase):
    def create(self, topic, *clusters):
        self.topic = topic
        for cluster in clusters:
            cluster.create_topic(topic, configs={"retention.ms": -1})
        self.grant(topic, *clusters)

    def run_on(self, exit_code, command, *words, site="eu"):
        mode = "--once" if command == "merge" else "--merged"
        return self.run_with_flags(exit_code, command, site, self.topic, mode, "--group", self.group(), *words)

    def group(self):
        return f"mirrorpid-merge-{self.topic}"

    def assert_writes_nothing(self, pattern, *words, site="eu"):
        end = self.hub.end_offset(self.topic, 0)
        self.assertRegex(self.run_on(1, "merge", *words, site=site), pattern)
        self.assertEqual(self.hub.end_offset(self.topic, 0), end)

    def assert_waits(self, pattern, *words, site="eu"):
        self.assert_writes_nothing(pattern, *words, site=site)
        self.assertIn("position_missing", self.run_on(PROBLEM, "status", "--format", "json", *words, site=site))

    def assert_adds(self, choice, texts, site="eu"):
        """`verify` runs without the flag, so it needs the stored choice."""
        end = self.hub.end_offset(self.topic, 0)
        self.run_on(0, "merge", "--earlier-copies", choice, site=site)
        added = [batch for batch in self.hub.raw_batches(self.topic, 0) if batch.base_offset >= end]
        self.assertEqual([record.value.decode() for batch in added for record in batch.read_records()], texts)
        self.run_on(0, "verify", site=site)

    def test_a_quiet_site_continues_in_a_busy_topic_whose_older_half_has_expired(self):
        self.create("quiet", self.eu, self.hub)
        now = int(time.time() * 1000)
        for day in range(now - 14 * DAY, now, DAY):
            produce(self.hub, "quiet", [(b"busy", b"x" * 10_000)] * 90, timestamp=day)
            for cluster in (self.eu, self.hub):
                write(cluster, "quiet", numbered(day, 20), timestamps=[day] * 20)
        self.assertEqual(self.hub.delete_records("quiet", self.hub.end_offset("quiet", 0) // 2), 0)
        write(self.eu, "quiet", numbered("today", 5), timestamps=[now] * 5)
        self.assert_waits(r"\b140\b.*\b279\b")
        self.assert_adds("continue", numbered("today", 5))

    def test_after_a_return_to_another_tool_verify_names_the_position(self):
        self.create("returned", self.eu, self.hub)
        write(self.eu, "returned", numbered("merged", 10))
        self.run_on(0, "merge")
        write(self.eu, "returned", [*numbered("copied", 10), "later"])
        write(self.hub, "returned", numbered("copied", 10))
        self.assertIn("returned:0@20", self.run_on(PROBLEM, "verify"))
        admin.commit(self.eu, self.group(), "returned", {0: 20})
        self.assert_adds("ask", ["later"])

    def test_a_user_who_may_write_but_not_read_waits_until_read_is_granted(self):
        self.create("unread", self.eu, self.hub)
        guide_sites.revoke(self.hub, "unread", secured.READ)
        write(self.eu, "unread", [*numbered("copied", 100), "later"])
        write(self.hub, "unread", numbered("copied", 100))
        for choice in ("none", "ask", "continue"):
            self.assert_writes_nothing("--operation Read --topic unread", "--earlier-copies", choice)
        self.grant("unread", self.hub)
        self.assert_adds("continue", ["later"])

    def test_a_user_without_access_to_the_positions_topic_gets_the_whole_acl(self):
        self.create("unkept", self.eu, self.hub)
        write(self.eu, "unkept", ["order"])
        self.enterContext(guide_sites.read_denied(self.hub, "__mirrorpid_merges"))
        acl = "--operation Create --operation Read --operation Write --topic __mirrorpid_merges"
        self.assert_writes_nothing(acl)

    def test_a_site_that_another_tool_has_moved_is_told_which_source_has_its_records(self):
        self.create("moved", self.eu, self.us, self.hub)
        write(self.eu, "moved", numbered("order", 100), producer_id=7)
        self.run_on(0, "merge")
        write(self.us, "moved", [*numbered("order", 100), "later"], producer_id=8)
        self.assert_waits(r"\bsource eu\b", site="us")
        self.assert_adds("continue", ["later"], site="us")

    def test_another_producer_s_steady_value_gets_both_choices_and_all_arrives_after_none(self):
        self.create("steady", self.eu, self.hub)
        now = int(time.time()) * 1000
        for cluster in (self.eu, self.hub):
            write(cluster, "steady", ["on"] * 100, timestamps=range(now - 100_000, now, 1000))
        self.assert_waits(r"--earlier-copies.*\bcontinue\b.*\bnone\b")
        self.assert_adds("none", ["on"] * 100)

    def test_another_cluster_with_the_same_id_and_address_stops_or_the_merge_says_that_it_cannot_tell(self):
        site = self.enterContext(secured.SecuredCluster("4.4.0", self.authority, 0, extra=secured.AUTHORIZER))
        self.create("twins", site, self.hub)
        write(site, "twins", numbered("first", 10), producer_id=7)
        merge = "merge", *self.cluster_flags(site), "twins", "--once"
        self.run_program(0, *merge)

        site.format_anew()
        admin.coordinator(site, "any")
        self.create("twins", site)
        write(site, "twins", numbered("second", 20), producer_id=7)
        self.assertRegex(self.run_program(1, *merge).stderr, "--source-id.*code=same_cluster_id")
        self.assertEqual(self.hub.end_offset("twins", 0), 10)

        guide_sites.revoke(site, "__consumer_offsets")
        self.write_file(merges=[{"name": "twin", "source": guide_sites.as_user(site), "topics": ["twins"]}])
        for exit_code, *command in ((0, "check", "--connect"), (PROBLEM, "status")):
            done = self.run_program(exit_code, *command, "--config", self.file)
            self.assertIn("[same_cluster_id]", done.stdout + done.stderr)

        self.run_program(0, *merge, "--source-id", "second")
        self.assertEqual(values(self.hub, "twins")[0], numbered("first", 10) + numbered("second", 20))
        self.assertEqual(len(set(producer_ids(self.hub, "twins").values())), 2)


if __name__ == "__main__":
    unittest.main()
