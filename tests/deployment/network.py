"""A network namespace without a route out, in which a tap device leads to the guest."""

import contextlib
import os

from tests.deployment.host import run
from tests.end_to_end import kafka

TAP = "guest"
HOST, GUEST = "10.200.0.1", "10.200.0.2"
PODS, SERVICES = "10.201.0.0/24", "10.202.0.0/24"


@contextlib.contextmanager
def namespace():
    """Holds this thread, and the threads and processes that it starts. Nothing can be downloaded meanwhile."""
    with open("/proc/thread-self/ns/net") as original:
        os.unshare(os.CLONE_NEWNET)
        try:
            run("ip", "link", "set", "lo", "up")
            run("ip", "tuntap", "add", TAP, "mode", "tap")
            run("ip", "address", "add", f"{HOST}/24", "dev", TAP)
            run("ip", "link", "set", TAP, "up")
            for addresses in (PODS, SERVICES):
                run("ip", "route", "add", addresses, "via", GUEST)
            yield
        finally:
            os.setns(original, os.CLONE_NEWNET)


class Broker(kafka.Cluster):
    """A cluster of one node that the guest can reach. Start it only within the namespace."""

    VERSION = "4.4.0"

    def __init__(self):
        super().__init__(self.VERSION)

    @property
    def bootstrap(self):
        return [f"{HOST}:{self.address()[1]}"]

    def _properties(self, node):
        properties = super()._properties(node)
        return properties | {
            "listeners": properties["listeners"].replace("PLAINTEXT://127.0.0.1", "PLAINTEXT://0.0.0.0"),
            "advertised.listeners": f"PLAINTEXT://{self.bootstrap[0]}",
        }
