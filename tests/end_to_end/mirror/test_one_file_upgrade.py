"""The instances of the last release and of this one follow each other's reversals with one file."""

import unittest

from tests.end_to_end import kafka, released
from tests.end_to_end.served_file import TIMEOUT, ServedFile
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.support.process import wait_until


class Upgrade(unittest.TestCase):
    def file_of(self, source, destination):
        mirror = {"name": "dr", "source": source.settings(), "topics": ["orders"]}
        return ServedFile(self, {"destination": destination.settings(), "state": "off", "mirrors": [mirror]})

    def test_each_release_follows_the_direction_that_the_other_has_recorded(self):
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

        former, upgraded = self.file_of(a, b), self.file_of(a, b)
        old_instance = former.serve(old)
        write_and_wait(a, b)
        former.run("promote", "--yes", program=old)
        former.run("reverse", "--yes", program=old)
        write_and_wait(b, a)
        self.assertEqual(old_instance.terminate(), 0)

        new_instance = upgraded.serve()
        write_and_wait(b, a)
        upgraded.wait_for("status", text=f"The source is {b.bootstrap[0]}")
        former.serve(old)
        self.assertEqual(upgraded.report("promote", "--yes")["destination"], a.bootstrap[0])
        upgraded.run("reverse", "--yes")
        write_and_wait(a, b)
        self.assertEqual(new_instance.terminate(), 0)
        write_and_wait(a, b)
        upgraded.wait_for("status", text=f"The source is {a.bootstrap[0]}")
        upgraded.run("verify")
        self.assertEqual(a.values("orders"), written)


if __name__ == "__main__":
    unittest.main()
