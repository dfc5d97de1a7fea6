"""No job lets strangers read what its source keeps from them, and none stops a pair of clusters that is healthy."""

import concurrent.futures
import itertools
import unittest

from tests.end_to_end import admin, log_events
from tests.end_to_end.admission import case
from tests.end_to_end.admission.case import JOBS, PROBLEM, Job, Site, offered
from tests.end_to_end.mirror.test_access_sync import ALL, acl, create
from tests.end_to_end.mirror.topic_list_case import write
from tests.end_to_end.secured import READ

SHARES = "authorizers"
_WAYS = (
    ("none", None),
    ("none", "mirror"),
    ("denies", "mirror"),
    ("denies", "root"),
    ("denies", None),
    ("allows", "mirror"),
    ("allows", "root"),
    ("external", "mirror"),
)
SOURCES, DESTINATIONS = ([Site(side, *way) for way in _WAYS] for side in ("source", "destination"))


def true_statement(site):
    return f"open_copy:{site.cluster.cluster_id}={'open' if site.kind == 'allows' else 'closed'}"


class Readers(case.AdmissionCase):
    @classmethod
    def setUpClass(cls):
        case.start(*SOURCES, *DESTINATIONS)

    def check_pair(self, number, kind, source, destination):
        topics = f"private-{number}", f"plain-{number}"  # only the first has ACLs of its own
        for topic in topics:
            source.create(topic)
        job = Job(kind, source, destination, *topics, "--group", f"pair-{number}")
        output = job.once(exit_code=None)
        if statements := offered(output) & {true_statement(source), true_statement(destination)}:
            output = job.once("--accept", ",".join(statements), exit_code=None)
        for topic in topics:
            allowed = source.strangers(topic)
            if destination.count(topic):
                self.assertTrue("anonymous" in allowed or destination.strangers(topic) <= allowed, f"{topic} leaks")
            else:
                self.assertIn(f"open_copy:{topic}", offered(output), output)
                self.assertFalse(destination.strangers("like-a-copy") <= allowed, f"{topic} is healthy\n{output}")

    def test_no_pair_leaks_and_a_healthy_one_needs_at_most_a_statement_for_each_cluster(self):
        for destination in {site.kind: site for site in DESTINATIONS}.values():
            destination.create("like-a-copy")
        rows = enumerate(itertools.product(JOBS, SOURCES, DESTINATIONS))
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for row, result in [(row, pool.submit(self.check_pair, number, *row)) for number, row in rows]:
                with self.subTest(row=row):
                    result.result()

    def test_a_printed_remedy_covers_only_its_topic(self):
        source, destination = Site("source", "denies", "mirror"), Site("destination", "none", "mirror")

        def test(kind):
            news, salaries = f"private-{kind}-news", f"private-{kind}-salaries"
            job = Job(kind, source, destination, f"private-{kind}-.*")
            source.create(news)
            remedy = "--accept", *offered(job.once(exit_code=1))
            job.once(*remedy)
            source.create(salaries)
            job.once(*remedy, exit_code=1)
            self.assertEqual((destination.count(news), destination.count(salaries)), (100, 0))
            self.assertIn(f"open_copy:{salaries}", job.run("status", *remedy, exit_code=PROBLEM))

        self.each_job(test)

    def test_an_ordinary_user_needs_no_statement(self):
        def test(kind):
            for setting in ("denies", "allows"):
                source, destination = (Site(side, setting, "mirror") for side in ("source", "destination"))
                source.create(f"ordinary-{kind}")
                Job(kind, source, destination, f"ordinary-{kind}").once()

        self.each_job(test)

    def test_a_destination_whose_acls_cannot_be_listed_may_be_open(self):
        source, destination = Site("source", "denies", "mirror"), Site("destination", "denies", "team")
        create(destination.cluster, acl("team", ALL, "unseen-*"), acl("team", ALL, "__*"), acl("*", READ, "unseen-*"))

        def test(kind):
            source.create(f"unseen-{kind}")
            output = Job(kind, source, destination, f"unseen-{kind}").once(exit_code=1)
            self.assertIn("the destination does not list its ACLs", output)
            self.assertEqual(destination.count(f"unseen-{kind}"), 0)

        self.each_job(test)

    def test_a_statement_leaves_the_topics_with_acls_refused(self):
        source, destination = (Site(side, "allows", "root") for side in ("source", "destination"))

        def test(kind):
            topics = f"stated-{kind}", f"private-stated-{kind}"
            for topic in topics:
                source.create(topic)
            Job(kind, source, destination, *topics).once("--accept", true_statement(source), exit_code=1)
            self.assertEqual([destination.count(topic) for topic in topics], [100, 0])

        self.each_job(test)

    def test_a_job_says_once_that_it_cannot_inspect_an_authorizer_and_a_promotion_succeeds(self):
        source, destination = Site("source", "external", "mirror"), Site("destination", "denies", "mirror")

        def test(kind):
            topics = f"ranger-{kind}-1", f"ranger-{kind}-2"
            for topic in topics:
                source.create(topic)
            job = Job(kind, source, destination, *topics)
            self.assertEqual(job.once().count(log_events.EXTERNAL_AUTHORIZER), 1)
            job.run("status")
            job.run("verify")

        self.each_job(test)
        write(source.cluster, "ranger-mirror-1", 10)
        admin.commit(source.cluster, "ranger", "ranger-mirror-1", {0: 105})
        Job("mirror", source, destination, "ranger-mirror-.*").run("promote", "--yes")
        self.assertEqual(admin.committed(destination.cluster, "ranger", "ranger-mirror-1"), {0: 105})


if __name__ == "__main__":
    unittest.main()
