"""One file and one running service serve both directions of a mirror."""

import base64
import itertools
import json
import re
import threading
import unittest

from tests.end_to_end import admin, kafka, log_events
from tests.end_to_end.served_file import TIMEOUT, ServedFile
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.versions import long_only
from tests.support.process import wait_until

STATUS = "status", "--format", "json"


def directions(status):
    return [(one["source"], one["destination"]) for one in json.loads(status)["mirrors"]]


class Traffic:
    """Writes numbers to a cluster until it refuses or is lost, and remembers those that were acknowledged."""

    numbers = itertools.count()

    def __init__(self, cluster):
        self.acknowledged = []
        self._ending = threading.Event()
        self._thread = threading.Thread(target=self._write, args=(cluster,), daemon=True)
        self._thread.start()
        wait_until(lambda: len(self.acknowledged) > 20, TIMEOUT, "traffic")

    def _write(self, cluster):
        while not self._ending.wait(0.02):
            value = b"%040d" % next(self.numbers)
            try:
                cluster.write("orders", value)
            except Exception:
                return
            self.acknowledged.append(value)

    def stop(self):
        self._ending.set()
        self._thread.join(TIMEOUT)
        return self.acknowledged


@long_only
class OneFile(unittest.TestCase):
    def start(self, *topics):
        self.a, self.b = DefaultCluster("4.4.0"), DefaultCluster("4.4.0")
        for cluster in (self.a, self.b):
            self.addCleanup(cluster.close)
        kafka.start_all([self.a, self.b])
        for topic in topics:
            self.a.create_topic(topic)
        mirror = {"name": "dr", "source": self.a.settings(), "topics": [".*"]}
        self.file = ServedFile(self, {"destination": self.b.settings(), "state": "off", "mirrors": [mirror]})
        self.service = self.file.serve()

    def wait_until_ready(self, source, destination):
        def has_direction():
            return (source.bootstrap[0], destination.bootstrap[0]) in directions(self.file.wait_for(*STATUS))

        wait_until(has_direction, TIMEOUT, "the direction")

    def readiness(self):
        return re.findall(r"^mirrorpid_mirror_failover_ready(.*)", self.file.get("metrics"), re.MULTILINE)

    def fail_over(self, lost, standby):
        """Requires that only the latest records are lost, and makes the lost cluster the standby."""
        traffic = Traffic(lost)
        self.wait_until_ready(lost, standby)
        lost.kill(1)
        acknowledged = traffic.stop()
        copied_before = standby.values("orders")
        self.assertLessEqual(set(acknowledged[:20]), set(copied_before))
        report = self.file.report("failover", "--yes")
        self.assertEqual(report["destination"], standby.bootstrap[0])
        self.file.run("failover", "--yes")
        copied = standby.values("orders")
        self.assertEqual(copied[: len(copied_before)], copied_before)
        missing = [value for value in acknowledged if value not in copied]
        self.assertEqual(missing, acknowledged[len(acknowledged) - len(missing) :])
        self.kept += acknowledged[: len(acknowledged) - len(missing)]
        lost.start(1)
        saved = self.file.directory / f"{lost.cluster_id}.jsonl"
        self.file.wait_for("reverse", "--save-diverged", str(saved), "--recopy", "--yes")
        for value in missing:
            self.assertIn(base64.b64encode(value).decode(), saved.read_text())

    def test_over_back_and_over_again_under_traffic(self):
        self.start("orders")
        self.kept = []
        self.fail_over(self.a, self.b)

        self.file.wait_for("check", "--connect")
        self.file.reload()
        self.b.create_topic("created-later")
        self.b.write("created-later", b"new")
        admin.commit(self.b, "billing", "orders", {0: 7})
        traffic = Traffic(self.b)
        self.wait_until_ready(self.b, self.a)
        wait_until(lambda: self.readiness() == ['{mirror="dr:reversed"} 1'], TIMEOUT, "one ready standby")
        self.assertEqual(self.file.report("promote", "--yes")["destination"], self.a.bootstrap[0])
        self.kept += traffic.stop()
        self.assertEqual(self.a.values("created-later"), [b"new"])
        self.assertEqual(admin.committed(self.a, "billing", "orders"), {0: 7})
        self.file.wait_for("reverse", "--yes")

        self.fail_over(self.a, self.b)
        self.fail_over(self.b, self.a)
        self.wait_until_ready(self.a, self.b)
        self.file.run("verify")
        kept = set(self.kept)
        self.assertEqual([value for value in self.a.values("orders") if value in kept], self.kept)
        self.assertIsNone(self.service.exit_code)

    def test_topics_in_different_directions_and_an_instance_that_returns(self):
        self.start("orders", "clicks")
        self.wait_until_ready(self.a, self.b)
        self.assertEqual(self.service.terminate(), 0)
        self.file.run("promote", "orders", "--yes")
        self.file.run("reverse", "orders", "--yes")
        self.file.serve()
        self.a.write("clicks", b"forth")
        self.b.write("orders", b"back")
        self.wait_until_ready(self.b, self.a)
        sources = {one["name"]: one["source"] for one in self.file.report("verify")["mirrors"]}
        self.assertEqual(sources, {"dr": self.a.bootstrap[0], "dr:reversed": self.b.bootstrap[0]})
        self.assertEqual((self.b.values("clicks"), self.a.values("orders")), ([b"forth"], [b"back"]))
        self.assertIn("[reversed]", self.file.run("promote", "--yes", exit_code=3))
        self.assertEqual(self.file.report("promote", "orders", "--yes")["destination"], self.a.bootstrap[0])
        self.file.run("promote", "clicks", "--yes")
        self.assertIn("[irreversible]", self.file.run("reverse", "--yes", exit_code=3))

    def test_a_lost_standby_does_not_turn_the_direction(self):
        self.start("orders")
        for live, standby in ((self.b, self.a), (self.a, self.b)):
            self.wait_until_ready(standby, live)
            self.file.run("promote", "--yes")
            self.file.run("reverse", "--yes")
            self.service.kill()
            standby.kill(1)
            self.service = self.file.serve()
            status = self.file.run(*STATUS, exit_code=1)
            self.assertEqual(directions(status), [(live.bootstrap[0], standby.bootstrap[0])])
            self.file.run("failover", "--yes", exit_code=3 if standby is self.a else 1)
            wait_until(lambda: any(one["problem"] for one in self.file.status().get("mirrors", [])), TIMEOUT, "alarm")
            live.write("orders", b"while the standby was down")
            standby.start(1)
        self.wait_until_ready(self.a, self.b)
        self.assertEqual(len(self.b.values("orders")), 2)

    def test_a_reversed_mirror_leaves_a_merged_topic_at_the_hub(self):
        self.start("orders")
        self.wait_until_ready(self.a, self.b)
        self.file.run("promote", "--yes")
        self.file.run("reverse", "--yes")
        self.b.write("orders", b"1")
        merge = {"name": "hub", "source": self.b.settings(), "topics": ["orders"], "into": "all-orders"}
        hub = ServedFile(self, {"destination": self.b.settings(), "merges": [merge]})
        hub.serve()
        left_out = f"all-orders{log_events.TOPIC_LEFT_OUT}"
        wait_until(lambda: left_out in self.service.log(), TIMEOUT, "the mirror to meet the topic")
        self.wait_until_ready(self.b, self.a)
        self.file.run("verify")
        findings = self.file.report("promote", "--yes")["findings"]
        self.assertEqual([one["subjects"] for one in findings if one["left_out"]], [["all-orders"]])
        self.assertNotIn("all-orders", self.a.topics())


if __name__ == "__main__":
    unittest.main()
