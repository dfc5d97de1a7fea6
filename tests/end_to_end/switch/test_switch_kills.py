"""Many switches under running clients, while instances, brokers and the command are killed at random moments."""

import collections
import os
import random
import time
import unittest

from tests.end_to_end.snapshots.files import steps
from tests.end_to_end.switch import applications
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import SwitchCluster
from tests.end_to_end.versions import IS_LONG, extent

SWITCHES = extent("MIRRORPID_SWITCHES", 14, full=100)
SEED = int(os.environ.get("MIRRORPID_SEED") or 1)
PLANNED = steps("switch", "planned")
# The preflight changes nothing. From `settle` on, clients notice the switch, so those steps count three times.
STEPS = PLANNED[PLANNED.index("prepare") :] + PLANNED[PLANNED.index("settle") :] * 2
# If Kafka 4.4.0 loads its groups twice at once after a kill, their members never expire. Then the standby is restarted.
REFUSALS_MAX = 20
VICTIMS = ("command", "command", "instance", "instance", "broker", None, None, None)


@unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
class SwitchKills(SwitchCase):
    def attempt(self, deployment, target, chance):
        """Returns whether the clients have moved."""
        step, victim = chance.choice(STEPS), chance.choice(VICTIMS)
        command = deployment.begin(*deployment.aimed_at(target), "--yes", "--settle", "3s")
        deployment.wait(lambda: f'"step":"{step}"' in command.log() or command.exit_code is not None, step)
        is_refused = command.exit_code == 3 and '"prepare"' not in command.log()
        if is_refused:
            victim = "nobody, because the preflight has refused"
        self.refusals = self.refusals + 1 if is_refused else 0
        if self.refusals == REFUSALS_MAX:
            target.stop(1)
            target.start(1)
        if victim == "command":
            command.kill()
        if victim == "instance":
            instance = chance.randrange(len(deployment.instances))
            deployment.instances[instance].kill()
            deployment.start(instance)
        if victim == "broker":
            cluster = chance.choice((deployment.destination, deployment.peer))
            cluster.kill(1)
            cluster.start(1)
        result = {} if victim == "command" else deployment.result(command, 0, 1, 3)

        def has_ended():
            states = [deployment.status(instance).get("switch", {}) for instance in range(len(deployment.instances))]
            return all(one.get("phase") == "idle" and one["has_lease"] and not one["problem"] for one in states)

        deployment.wait(has_ended, "the switch to end")
        has_moved = deployment.state()["active_cluster"] == target.cluster_id
        self.assertTrue(has_moved or result.get("result") != "done")
        print(f"{time.strftime('%X')} at {step} killed {victim}: {'moved' if has_moved else 'stayed'}", flush=True)
        self.outcomes[victim, has_moved] += 1
        return has_moved

    def test_no_record_is_lost_or_repeated(self):
        print(f"seed {SEED}, {SWITCHES} switches", flush=True)
        chance, self.outcomes, self.refusals = random.Random(SEED), collections.Counter(), 0
        active, standby = self.start_clusters(*(SwitchCluster("4.4.0", session_ms=6000) for _ in range(2)))
        deployment = self.deploy(active, standby)
        running = self.applications(deployment, session_ms=6000)
        self.enterContext(running.losing_brokers())
        roles = ("idempotent", "transactional", "classic", "consumer")
        running.start(active, "java44", applications.java("4.4.0"), roles)
        running.start(active, "librdkafka", applications.librdkafka(), roles)
        running.wait_for_progress()
        while deployment.state()["term"] < SWITCHES:
            if self.attempt(deployment, standby, chance):
                active, standby = standby, active
                deployment.reverse()
            running.wait_for_progress()
        print(dict(self.outcomes))
        running.finish_and_check(self, active, spared=False)


if __name__ == "__main__":
    unittest.main()
