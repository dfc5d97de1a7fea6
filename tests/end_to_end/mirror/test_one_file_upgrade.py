"""The last release's instances and its second file meet a file that serves both directions."""

import unittest

from tests.end_to_end import kafka, released
from tests.end_to_end.served_file import TIMEOUT, ServedFile
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.support.process import wait_until


class Upgrade(unittest.TestCase):
    def file_of(self, name, source, destination):
        mirror = {"name": name, "source": source.settings(), "topics": ["orders"]}
        return ServedFile(self, {"destination": destination.settings(), "state": "off", "mirrors": [mirror]})

    def test_an_old_reversal_is_followed_beside_old_instances_of_both_files(self):
        old = released.program()
        a, b = DefaultCluster("4.4.0"), DefaultCluster("4.4.0")
        for cluster in (a, b):
            self.addCleanup(cluster.close)
        kafka.start_all([a, b])
        a.create_topic("orders")
        written = []

        def write_and_wait(live, standby):
            written.append(b"%d" % len(written))
            live.write("orders", written[-1])
            wait_until(lambda: "orders" in standby.topics(), TIMEOUT, "the copy")
            wait_until(lambda: standby.end_offset("orders", 0) == len(written), TIMEOUT, "the record")
            self.assertEqual(standby.values("orders"), written)

        first, second = self.file_of("dr", a, b), self.file_of("back", b, a)
        forgotten = first.serve(old)
        write_and_wait(a, b)
        first.run("promote", "--yes", program=old)
        second.run("reverse", "--yes", program=old)
        second.serve(old)
        write_and_wait(b, a)

        upgraded = self.file_of("dr", a, b)
        upgraded.serve()
        self.assertIn("record the direction of 1 topic", upgraded.run("reverse", "--yes"))
        upgraded.wait_for("status", text=f"The source is {b.bootstrap[0]}")
        write_and_wait(b, a)
        self.assertEqual(upgraded.report("promote", "--yes")["destination"], a.bootstrap[0])
        upgraded.run("reverse", "--yes")
        write_and_wait(a, b)
        self.assertEqual(forgotten.terminate(), 0)  # it syncs no groups, so the standby need not be Ready beside it
        upgraded.wait_for("status", text=f"The source is {a.bootstrap[0]}")
        upgraded.run("verify")
        self.assertEqual(a.values("orders"), written)


if __name__ == "__main__":
    unittest.main()
