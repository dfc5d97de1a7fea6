"""A job fails while its patterns cannot find all that they name."""

import unittest

from tests.end_to_end import admin
from tests.end_to_end.admission import case
from tests.end_to_end.admission.case import PROBLEM, Job, Site, offered
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.mirror.test_access_sync import ALL, acl, create
from tests.end_to_end.secured import CLUSTER, DESCRIBE, GROUP, READ

SHARES = "authorizers"
DENIES, ALLOWS = Site("source", "denies", "team"), Site("source", "allows", "team")
PLAIN, OPEN = Site("source", "none"), Site("destination", "none")
CLOSED = Site("destination", "denies", "mirror")


class Selection(case.AdmissionCase):
    @classmethod
    def setUpClass(cls):
        case.start(DENIES, ALLOWS, PLAIN, OPEN, CLOSED)

    def test_a_pattern_that_may_hide_topics_is_a_problem(self):
        create(DENIES.cluster, acl("team", READ, "*", GROUP), acl("team", DESCRIBE, "kafka-cluster", CLUSTER))

        def test(kind):
            create(DENIES.cluster, acl("team", ALL, f"{kind}-team-a*"), acl("team", ALL, "__*"))
            for team in "ab":
                DENIES.create(f"{kind}-team-{team}")
            job = Job(kind, DENIES, CLOSED, f"{kind}-team-.*")
            self.assertEqual(offered(job.once(exit_code=1)), {f"hidden_topics:{kind}-team-.*"})
            self.assertEqual(CLOSED.count(f"{kind}-team-a"), 100)
            self.assertIn("hidden_topics", job.run("status", exit_code=PROBLEM))
            job.run("verify", exit_code=1)
            job.once("--accept", f"hidden_topics:{kind}-team-.*")
            Job(kind, DENIES, CLOSED, f"{kind}-team-a.*").once()

            create(DENIES.cluster, acl("team", ALL, f"{kind}-team-*"))
            job.once()
            self.assertEqual(CLOSED.count(f"{kind}-team-b"), 100)

        self.each_job(test)

    def test_a_failover_fails_for_such_a_pattern(self):
        create(DENIES.cluster, acl("team", READ, "*", GROUP), acl("team", DESCRIBE, "kafka-cluster", CLUSTER))
        create(DENIES.cluster, acl("team", ALL, "lost-a*"))
        DENIES.create("lost-a")
        job = Job("mirror", DENIES, CLOSED, "lost-.*")
        job.once(exit_code=1)
        self.assertIn("[hidden_topics]", job.run("failover", "--yes", "--accept", "source_responds", exit_code=1))
        job.run("failover", "--yes", "--accept", "hidden_topics:lost-.*")

    def test_a_source_that_allows_everyone_may_hide_topics_while_its_acls_cannot_be_listed(self):
        site = Site("source", "allows", "guest")
        site.create("listed-a")
        create(site.cluster, acl("payroll", READ, "listed-b"))
        output = Job("merge", site, CLOSED, "listed-.*").once(exit_code=1)
        self.assertEqual(offered(output), {"hidden_topics:listed-.*"})
        Job("merge", site, CLOSED, "listed-a").once()

    def test_the_list_of_groups_is_incomplete_without_describe_on_the_cluster(self):
        ALLOWS.create("guarded")
        create(ALLOWS.cluster, acl("payroll", READ, "guarded", GROUP))
        admin.commit(ALLOWS.cluster, "guarded", "guarded", {0: 40})
        job = Job("mirror", ALLOWS, CLOSED, "guarded")
        job.once(exit_code=1)
        report = job.run("status", exit_code=PROBLEM)
        self.assertIn("no_groups", report)
        self.assertIn("--operation Describe --cluster", report)

        create(ALLOWS.cluster, acl("team", DESCRIBE, "kafka-cluster", CLUSTER))
        self.assertIn("--group '*'", job.run("mirror", "--dry-run", exit_code=PROBLEM))
        create(ALLOWS.cluster, acl("team", DESCRIBE, "guarded", GROUP))
        job.once()
        self.assertEqual(admin.committed(CLOSED.cluster, "guarded", "guarded"), {0: 40})

    def test_a_mirror_fails_for_a_group_pattern_without_a_match_while_a_group_is_left_out(self):
        PLAIN.create("invoices")
        admin.commit(PLAIN.cluster, "audit", "invoices", {0: 10})
        job = Job("mirror", PLAIN, OPEN, "invoices", "--groups", "audit,biling-.*")
        job.once()
        job.run("status")
        admin.commit(PLAIN.cluster, "billing-eu", "invoices", {0: 40})
        self.assertIn("billing-eu", job.run("status", exit_code=PROBLEM))
        self.assertEqual(offered(job.once(exit_code=1)), {"no_groups:biling-.*"})
        job.run("promote", "--yes", exit_code=PROBLEM)

    def test_a_merge_reports_that_too(self):
        PLAIN.create("receipts")
        admin.commit(PLAIN.cluster, "billing-us", "receipts", {0: 40})
        with Service(OPEN, [entry("eu", PLAIN, "receipts", groups=["biling-.*"])], "state-of-services") as service:
            service.wait_for_status("eu", records=100)
            self.assertIn("`accept: ['no_groups:biling-.*']`", service.log())
            self.assertEqual(service.check().returncode, PROBLEM)
            service.reload([entry("eu", PLAIN, "receipts", groups=["billing-.*"])])
            service.wait_for(lambda: admin.committed(OPEN.cluster, "billing-us", "receipts") == {0: 40}, "the group")
            self.assertEqual(service.check().returncode, 0)


if __name__ == "__main__":
    unittest.main()
