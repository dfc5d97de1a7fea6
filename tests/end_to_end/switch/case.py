"""What the tests of the switch share."""

import contextlib
import unittest

from tests.end_to_end import kafka
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.client import Client
from tests.end_to_end.switch.deployment import Deployment, findings
from tests.proxy.test_released import assert_keeps

CLASSIC_ROLES = ("idempotent", "transactional", "classic", "static", "assign", "transform")
SETTLE = ("--settle", "12s")  # a limit that a busy machine keeps, below the members' session timeout


def java_and_librdkafka(has_new_protocols):
    """Java 3.9 and 4.4 and librdkafka, in every role that they and the clusters have."""
    new = ("consumer",) * has_new_protocols
    return {
        "java39": (applications.java("3.9.2"), (*CLASSIC_ROLES, "streams")),
        "java44": (applications.java("4.4.0"), (*CLASSIC_ROLES, "streams", *new, *("newstreams",) * has_new_protocols)),
        "librdkafka": (applications.librdkafka(), (*CLASSIC_ROLES, *new)),
    }


def franz_go(has_new_protocols):
    """Skips the test where Go is missing."""
    return {"franz": (applications.franz_go(), (*CLASSIC_ROLES, *("consumer",) * has_new_protocols))}


class SwitchCase(unittest.TestCase):
    def start_clusters(self, *clusters):
        kafka.start_all(clusters)
        for cluster in clusters:
            self.addCleanup(cluster.close)
        return clusters

    def deploy(self, destination, peer, **options):
        deployment = self.enterContext(contextlib.closing(Deployment(destination, peer, **options)))
        deployment.start()
        return deployment

    def applications(self, deployment, **settings):
        return self.enterContext(contextlib.closing(applications.Applications(deployment, **settings)))

    def client(self, deployment, program, *arguments):
        return self.enterContext(contextlib.closing(Client(deployment, program, *arguments)))

    def start_clients(self, deployment, cluster, programs):
        """`programs` has a command and its roles for each name."""
        running = self.applications(deployment)
        for name, (program, roles) in programs.items():
            running.start(cluster, name, program, roles)
        running.wait_for_progress()
        return running

    def assert_handover(self, deployment, report, clean, unclean_names):
        """In the command's report, and in the status and the metrics of each instance."""
        counts = {"clean": clean, "unclean": len(unclean_names)}
        self.assertEqual(report["group_handover"], counts, report["findings"])
        for instance in range(len(deployment.instances)):
            deployment.wait(lambda i=instance: deployment.status(i)["switch"]["phase"] == "idle", "the switch's end")
            self.assertEqual(deployment.status(instance)["switch"]["groups"], counts | {"unclean_names": unclean_names})
            assert_keeps(self, "/api/v1/status after a switch", deployment.status(instance))
            metrics = deployment.metrics(instance)
            self.assertEqual({key: metrics.get("mirrorpid_switch_groups", handover=key) for key in counts}, counts)
            named = [labels["group"] for name, labels, _ in metrics.all if name == "mirrorpid_switch_unclean_group"]
            self.assertEqual(named, unclean_names)

    def assert_clean(self, deployment, report, group_count):
        self.assert_handover(deployment, report, group_count, [])
        for code in ("member_late", "not_handed_over", "not_rejoined"):
            self.assertEqual(findings(report, code), [])

    def there_and_back_and_there(self, deployment, running, a, b):
        for target in (b, a, b):
            if deployment.state()["term"] > 0:
                deployment.reverse()
            lost = deployment.balancer.lost_bytes
            deployment.switch(target, "--replicas", len(deployment.instances), *SETTLE, victims="idempotent")
            self.assertGreater(deployment.balancer.lost_bytes, lost)
            running.wait_for_progress()
