"""A deployment of the last release is upgraded under running clients."""

import subprocess
import unittest

from tests.end_to_end import admin, released, source_topics
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.deployment import Deployment
from tests.support import mirrorpid

ROLES = ("idempotent", "transactional", "classic", "transform")


class Upgrade(SwitchCase):
    def test_the_commands_of_both_releases_switch_a_mix_of_their_instances(self):
        old, new = released.program(), mirrorpid.program()
        a, b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0", node_ids=[2]))
        deployment = Deployment(a, b)
        self.addCleanup(deployment.close)
        deployment.program = old
        deployment.start()
        running = self.start_clients(deployment, a, {"librdkafka": (applications.librdkafka(), ROLES)})
        deployment.program = new
        running.restart_proxy(0)
        for program, target in ((old, b), (new, a)):
            deployment.program = program
            deployment.switch(target, "--replicas", "2", *SETTLE)
            running.wait_for_progress()
            deployment.reverse()
        deployment.program = old
        running.restart_proxy(0)
        self.assertEqual(deployment.state()["term"], 2)
        running.finish_and_check(self, a)

    def test_a_deployment_that_follows_the_changelog_switches_without_accepting_anything(self):
        a, b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0", node_ids=[2]))
        deployment = Deployment(a, b)
        self.addCleanup(deployment.close)
        deployment.program = released.program()
        deployment.start()
        running = self.start_clients(deployment, a, {"librdkafka": (applications.librdkafka(), ROLES)})
        deployment.wait_until_switchable(b)
        check = [mirrorpid.program(), "check", "--connect", "--config", deployment.file()]
        done = subprocess.run(check, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        deployment.program = mirrorpid.program()
        running.restart_proxy(0, 1)
        deployment.switch(b, "--replicas", "2", *SETTLE)
        running.wait_for_progress()
        running.finish_and_check(self, b)

    def test_the_last_release_s_failover_gets_the_bounds_of_upgraded_instances(self):
        a, b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0"))
        a.create_topic("orders")
        deployment = Deployment(a, b)
        self.addCleanup(deployment.close)
        deployment.program = released.program()
        deployment.start()
        deployment.wait_until_switchable(b)
        producer = admin.transaction(a, "orders").__enter__()  # it never ends, so the standby lags by its records
        source_topics.produce(a, "orders", source_topics.records(30), **producer)
        deployment.program = mirrorpid.program()
        deployment.restart()
        deployment.program = released.program()
        failover = (*deployment.aimed_at(b), "--failover", "--accept-data-loss")

        def knows_all_bounds():
            report = deployment.run(*failover, "--dry-run", exit_codes=(0, 3))
            return report["result"] != "refused" and "30 markers" in str(report["plan"])  # in 0.11's words

        deployment.wait(knows_all_bounds, "the bounds")
        a.kill(1)
        deployment.run(*failover, "--yes")
        self.assertEqual(b.end_offset("orders", 0), 30)


if __name__ == "__main__":
    unittest.main()
