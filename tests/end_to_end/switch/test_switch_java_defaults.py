"""Java's automatic commits lose no position in a planned switch, in whatever order a member's connections close."""

import unittest

from tests.end_to_end import admin
from tests.end_to_end.switch import groups
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.versions import extent, long_only

SWITCHES = extent("MIRRORPID_SWITCHES", 5, full=20)  # five have each delay, and one change of leaders
DEFAULT_SESSION_MS = 45_000


@long_only
class JavaDefaults(SwitchCase):
    def test_nine_groups_read_no_record_again(self):
        active, standby = self.start_clusters(DefaultCluster("4.4.0", nodes=2), DefaultCluster("4.4.0", nodes=2))
        deployment = self.deploy(active, standby, timeout=300)
        deployment.balancer.spread_members()
        kinds = groups.names(["java44"], ["eager", "cooperative", "static"], ["auto"], ["lagging"])
        names = [f"{kind}-{number}" for kind in kinds for number in range(3)]
        members = self.enterContext(groups.Groups(deployment, names, DEFAULT_SESSION_MS))
        members.start(active, backlog=5000 * (SWITCHES + 1))
        for number in range(SWITCHES):
            deployment.balancer.coordinator_delay = (0.3, 0.5, 0.1, 0.4, 0.2)[number % 5]
            command = deployment.begin_switch(standby, "--replicas", "2")
            if number % 4 == 3:  # the leaders change while the groups rejoin
                deployment.wait(lambda one=command: '"step":"open"' in one.log(), "the step open")
                others = {index: [3 - node] for index, node in standby.leaders("lagging").items()}
                admin.reassign(standby, "lagging", others)
            report = deployment.result(command, 0, 3)
            members.wait_for_progress()
            self.assert_clean(deployment, report, len(names))
            harms = {name: members.harm(name) for name in names}
            self.assertEqual(harms, dict.fromkeys(names, groups.UNHARMED), f"switch {number + 1}")
            deployment.reverse()
            active, standby = standby, active


if __name__ == "__main__":
    unittest.main()
