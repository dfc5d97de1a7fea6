"""A deployment of the last release is upgraded under running clients."""

import unittest

from tests.end_to_end import released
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


if __name__ == "__main__":
    unittest.main()
