"""The last release shares the standby's topic list with this one."""

import unittest

from tests.end_to_end import admin, released
from tests.end_to_end.mirror.topic_list_case import TIMEOUT, TopicListCase
from tests.support import mirrorpid
from tests.support.process import wait_until


class Upgrade(TopicListCase):
    def test_its_list_continues_beside_a_new_instance(self):
        name, old = "listed", released.program()
        # With a limit, the group overtakes the topic that is created again.
        options = ["--group", f"mirrorpid-{name}", "--groups", name, "--hold-offsets", "20m"]
        for topic in (f"{name}-in", f"{name}-out", f"{name}-spare"):
            self.create(topic)

        def commit(offset):
            admin.commit(self.a, name, f"{name}-in", {0: offset})
            wait_until(lambda: self.synced(name) == offset, TIMEOUT, f"the offset {offset}")

        instances = [self.run_mirror(old, f"{name}-.*", *options)]
        commit(10)
        self.a.delete_topic(f"{name}-out")
        self.create(f"{name}-out")
        commit(50)
        instances.pop().terminate()
        for program in (mirrorpid.program(), old):
            instances.append(self.run_mirror(program, f"{name}-.*", "--exclude", f"{name}-spare", *options))
            plan = f"failover {self.lost} {name}-spare --dry-run"
            wait_until(lambda plan=plan: "deselected" in str(self.call(0, plan)), TIMEOUT, "the list")
        commit(100)
        for instance in instances:
            instance.kill()

        code, output, errors = self.shell.run(f"{old} failover {self.lost} {name}-out {name}-spare --yes")
        self.assertEqual(code, 1, output + errors)
        self.follow(self.find(self.call(1, f"failover {self.lost} {name}-in --yes"), "rewind", name))
        self.assertEqual(self.synced(name), 10)


if __name__ == "__main__":
    unittest.main()
