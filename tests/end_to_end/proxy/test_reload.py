"""A configuration that changes while mirrorpid serves and copies between real clusters."""

import contextlib
import socket
import unittest

from tests.end_to_end import kafka, log_events
from tests.end_to_end.collisions import check_built
from tests.end_to_end.proxy.producer_load import JavaLoad, LibrdkafkaLoad
from tests.end_to_end.programs import endpoint
from tests.proxy.peers import log_size, wait_for_log
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import wait_until

TIMEOUT = 120
NEVER_ENDING = 10_000_000
PARTITIONS = 3


def setUpModule():
    check_built()


class UnderLoad(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        clusters = [kafka.Cluster("4.4.0"), kafka.Cluster("4.4.0")]
        cls.origin, cls.destination = (cls.enterClassContext(cluster) for cluster in clusters)

    def start_loads(self, proxy):
        staying = JavaLoad(self.destination, endpoint(proxy.address("staying")), "staying", NEVER_ENDING, 4000)
        self.addCleanup(staying.process.kill)
        leaving = LibrdkafkaLoad(self.destination, proxy.address("leaving"), "leaving", NEVER_ENDING, PARTITIONS, 4000)
        self.addCleanup(leaving.process.kill)
        self.wait_for_more(staying, leaving)
        return staying, leaving

    def wait_for_more(self, *loads):
        for load in loads:
            before = load.sent()
            wait_until(lambda: load.sent() > before, TIMEOUT, f"more records in {load.topic}")

    def change(self, proxy, told, text=None):
        after = log_size(proxy)
        proxy.replace_config(text)
        wait_for_log(proxy, told, after=after)

    def test_what_a_change_does_not_touch_goes_on_and_a_source_that_leaves_and_returns_loses_nothing(self):
        for topic in ("staying", "leaving"):
            self.destination.create_topic(topic, PARTITIONS)
        for topic in ("one", "two"):
            self.origin.create_topic(topic, 1)
            JavaLoad(self.origin, self.origin.bootstrap[0], topic, 100, -1).finish()
        mirror = {"name": "copies", "source": {"bootstrap_servers": self.origin.bootstrap}, "topics": ["one"]}
        both = [Source("staying", "MkU3OEVBNTcwNTJENDM2Qg"), Source("leaving", "q1Sh-9_ISia_zwGINzRvyQ")]
        with Mirrorpid(both, self.destination.bootstrap, extra={"mirrors": [mirror]}) as proxy:
            staying, leaving = self.start_loads(proxy)
            connected = lambda: proxy.log().count(f"{log_events.CONNECTED} source=staying")  # noqa: E731
            before = connected()

            self.change(proxy, log_events.NOT_RELOADED, "version: 1\nsources: 7\n")
            self.wait_for_more(staying, leaving)

            proxy.sources = {"staying": both[0]}
            mirror["topics"] = ["one", "two"]
            self.change(proxy, log_events.RELOADED)
            wait_until(lambda: not self.is_open(both[1].listen_port), TIMEOUT, "the removed source's port to close")
            self.wait_for_more(staying)
            for topic in mirror["topics"]:
                wait_until(lambda: self.copied(topic) == 100, TIMEOUT, f"the copy of {topic}")

            proxy.sources = {source.name: source for source in both}
            self.change(proxy, log_events.RELOADED)
            self.wait_for_more(staying, leaving)
            self.assertEqual(connected(), before)
            for load in (staying, leaving):
                load.stop()
                load.assert_exactly_once(self)

    def copied(self, topic):
        return self.destination.end_offset(topic, 0) if self.destination.leaders(topic) else 0

    @staticmethod
    def is_open(port):
        with contextlib.suppress(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", port), 5).close()
            return True
        return False


if __name__ == "__main__":
    unittest.main()
