"""`status` and `verify` account for every job of a file and every topic with a position, under the guide's ACLs."""

import unittest

from tests.end_to_end import secured
from tests.end_to_end.merge import guide_sites, merging
from tests.end_to_end.merge.merge_case import numbered, write
from tests.support import ports
from tests.support.process import wait_until


def results(report):
    return [job["result"] for job in report["jobs"]]


def codes(report):
    return [(one["code"], *one["subjects"]) for merge in report["merges"] for one in merge["findings"]]


class Checklist(guide_sites.GuideCase):
    def create(self, topic, site, count=1):
        site.create_topic(topic)
        self.grant(topic, site, self.hub)
        write(site, topic, numbered(f"{site.cluster_id} {topic}", count))

    def serve(self):
        process = merging.start("serve", "--config", self.file)
        self.addCleanup(process.kill)
        return process

    def wait_for_records(self, topic, count):
        def has_them():
            return not self.hub.metadata(topic)["error_code"] and self.hub.end_offset(topic, 0) == count

        wait_until(has_them, merging.TIMEOUT, f"{count} records in {topic}")

    def test_a_merge_beside_a_mirror_fails_both_commands(self):
        self.create("beside", self.eu)
        self.create("standby", self.us)
        secured.allow(self.hub, {secured.TOPIC: [secured.DELETE], secured.CLUSTER: [secured.ALTER]}, name="standby")
        mirror = {"name": "standby", "source": {"bootstrap_servers": self.us.bootstrap}, "topics": ["standby"]}
        self.write_file(mirrors=[mirror])
        self.serve()
        self.wait_for_records("standby", 1)
        options = "beside", "--once", "--batches", "join", "--origin-header", "at", "--rate", "1MiB", "--pipelining=off"
        for command in ("merge", "verify", "status"):
            self.run_with_flags(0, command, "eu", *options)
        write(self.eu, "beside", numbered("later", 10))
        self.write_file(mirrors=[mirror], merges=[self.job("eu", "beside")])

        status = self.report(3, "status")
        self.assertEqual((status["ready"], results(status)), (True, ["good", "bad"]))
        report = self.report(3, "verify")
        jobs = report["mirrors"] + report["merges"]
        rows = [(job["name"], row["differences"]) for job in jobs for row in job["partitions"]]
        self.assertEqual((report["ok"], rows), (False, [("standby", 0), ("eu", 10)]))
        self.report(0, "verify", "--mirror", "standby")

    def test_a_first_site_that_is_down_or_lacks_the_topic_hides_no_other(self):
        self.create("sites", self.us, 5)
        self.grant("sites", self.eu)
        self.run_with_flags(0, "merge", "us", "sites", "--once")
        nowhere = {"bootstrap_servers": [f"127.0.0.1:{ports.free_ports()}"]}
        down = {"name": "down", "source": nowhere, "topics": ["sites"]}
        self.write_file(merges=[self.job("eu", "sites"), down, self.job("us", "sites")])
        for command in ("status", "verify"):
            self.assertEqual(results(self.report(1, command)), ["not_checked", "not_checked", "good"])
            self.report(0, command, "--merge", "us")

    def test_a_topic_that_loses_its_acl_is_a_problem_and_a_deleted_one_is_not(self):
        for topic in ("night-1", "night-2"):
            self.create(topic, self.eu, 5)
        self.write_file(merges=[self.job("eu", "night-.*", accept=["hidden_topics:night-.*"])])  # ACLs by topic
        service = self.serve()
        for topic in ("night-1", "night-2"):
            self.wait_for_records(topic, 5)
        guide_sites.revoke(self.eu, "night-1")
        write(self.eu, "night-1", numbered("hidden", 5))
        self.assertEqual(codes(self.report(3, "status")), [("topic_unreadable", "night-1")])
        topics = self.report(1, "verify")["jobs"][0]["topics"]
        self.assertEqual([one["result"] for one in topics], ["not_checked", "good"])
        wait_until(lambda: "topic_unreadable" in service.log(), merging.TIMEOUT, "the merge to notice")

        self.grant("night-1", self.eu)
        self.wait_for_records("night-1", 10)
        for topic in ("night-1", "night-2"):
            self.eu.delete_topic(topic)
            for command in ("status", "verify"):
                self.assertEqual(codes(self.report(0, command)), [])
        self.assertEqual(service.terminate(), 0)
        self.run_with_flags(0, "merge", "eu", "night-.*", "--once", "--accept", "hidden_topics:night-.*")

    def test_a_topic_that_is_deleted_with_a_backlog_is_a_loss(self):
        for topic in ("lost-1", "lost-2"):
            self.create(topic, self.us)
        guide_sites.grant_prefix(self.us, "lost-")
        self.run_with_flags(0, "merge", "us", "lost-.*", "--once")
        guide_sites.revoke(self.hub, "lost-1", secured.WRITE)
        write(self.us, "lost-1", numbered("unmerged", 7))
        self.run_with_flags(1, "merge", "us", "lost-.*", "--once")
        self.us.delete_topic("lost-1")
        self.assertRegex(self.run_with_flags(1, "merge", "us", "lost-.*", "--once"), r" 7 .*code=records_deleted")
        self.write_file(merges=[self.job("us", "lost-.*")])
        for command in ("status", "verify"):
            self.assertEqual(codes(self.report(3, command)), [("records_deleted", "lost-1")])
            self.report(0, command, "--exclude", "lost-1")


if __name__ == "__main__":
    unittest.main()
