"""Deployments of 0.3 to 0.9 are upgraded under running clients."""

import unittest

from tests.end_to_end import released
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import SETTLE, SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.switch.deployment import Deployment
from tests.support import mirrorpid

ROLES = ("idempotent", "transactional", "classic", "transform")


class Upgrade(SwitchCase):
    def assert_refuses(self, deployment, program, cluster):
        """Returns the refusal as text."""
        deployment.program = program
        refusal = deployment.run(*deployment.aimed_at(cluster), "--yes", exit_codes=(3,))
        self.assertEqual((deployment.state()["term"], deployment.state()["phase"]), (2, "idle"))
        return str(refusal["problems"])

    def test_the_journal_continues_and_no_command_switches_a_mix_of_releases(self):
        old, new = released.program(released.V0_3), mirrorpid.program()
        a, b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0", node_ids=[2]))
        deployment = Deployment(a, b, has_cluster_id=False)
        self.addCleanup(deployment.close)
        deployment.program = old
        deployment.start()
        running = self.start_clients(deployment, a, {"librdkafka": (applications.librdkafka(), ROLES)})
        for target in (b, a):
            deployment.switch(target, "--settle", "1s")
            running.wait_for_progress()
            deployment.reverse()
        deployment.wait_until_switchable(b)

        deployment.program = new
        running.restart_proxy(0)
        for instance in (0, 1):
            with deployment.connect(1, instance) as connection:
                self.assertEqual(connection.call("Metadata", 9, {"topics": []})["cluster_id"], a.cluster_id)
        deployment.wait_for_refusal(b, "old_replica", "")
        self.assert_refuses(deployment, new, b)
        self.assertIn("replica", self.assert_refuses(deployment, old, b))
        running.wait_for_progress()

        deployment.program = new
        running.restart_proxy(1)
        deployment.wait_until_switchable(b, "--replicas", "2")
        self.assertIn("replica", self.assert_refuses(deployment, old, b))
        deployment.program = new
        upgraded = applications.now()
        deployment.switch(b, "--replicas", "2", *SETTLE, victims="idempotent")
        self.assertEqual(deployment.state()["term"], 3)
        running.wait_for_progress()
        running.finish_and_check(self, b, spared_since=upgraded)

    def test_instances_of_0_4_serve_beside_this_release_whose_journal_they_can_continue(self):
        old, new = released.program(released.V0_4), mirrorpid.program()
        a, b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0", node_ids=[2]))
        deployment = Deployment(a, b, has_cluster_id=False)
        self.addCleanup(deployment.close)
        deployment.program = old
        deployment.start()
        running = self.start_clients(deployment, a, {"librdkafka": (applications.librdkafka(), ROLES)})
        for target in (b, a):
            deployment.switch(target, *SETTLE)
            running.wait_for_progress()
            deployment.reverse()
        deployment.program = new
        running.restart_proxy(0)
        deployment.wait_for_refusal(b, "old_replica", "")
        self.assertIn("another release", self.assert_refuses(deployment, old, b))

        deployment.program = new
        running.restart_proxy(1)
        deployment.switch(b, "--replicas", "2", *SETTLE, victims="idempotent")
        running.wait_for_progress()
        deployment.program = old
        running.restart_proxy()
        self.assertEqual(deployment.state()["term"], 3)
        running.finish_and_check(self, b)

    def test_the_commands_of_0_5_and_of_this_release_switch_a_mix_of_their_instances(self):
        self.switch_a_mix(released.V0_5)

    def test_the_commands_of_0_6_and_of_this_release_switch_a_mix_of_their_instances(self):
        self.switch_a_mix(released.V0_6)

    def test_the_commands_of_0_7_and_of_this_release_switch_a_mix_of_their_instances(self):
        self.switch_a_mix(released.V0_7)

    def test_the_commands_of_0_8_and_of_this_release_switch_a_mix_of_their_instances(self):
        self.switch_a_mix(released.V0_8)

    def test_the_commands_of_0_9_and_of_this_release_switch_a_mix_of_their_instances(self):
        self.switch_a_mix(released.V0_9)

    def switch_a_mix(self, release):
        old, new = released.program(release), mirrorpid.program()
        a, b = self.start_clusters(SwitchCluster("4.4.0"), SwitchCluster("4.4.0", node_ids=[2]))
        deployment = Deployment(a, b, has_cluster_id=False)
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


if __name__ == "__main__":
    unittest.main()
