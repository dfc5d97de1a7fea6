"""One process's own route to a cluster, which can stall without affecting other tests."""

import struct
import threading

from tests.end_to_end.mirror.replication_cases.frame_relay import FrameRelay
from tests.support import kafka_wire

_APIS = [kafka_wire.API_NAMES.get(key, f"API {key}") for key in range(128)]


def _endpoint(port):
    return b"127.0.0.1" + struct.pack(">i", port)


class Link:
    """Holds the frames for which `holds_request` or `holds_response` is true, until `release` or `close`."""

    def __init__(self, site):
        self.holds_request = self.holds_response = lambda exchange: False
        self.held = []
        self._released = threading.Event()
        self._is_closed = False
        self._relays = [FrameRelay(("127.0.0.1", port)) for port in site.sasl_ports.values()]
        self.servers = ",".join(f"127.0.0.1:{relay.port}" for relay in self._relays)
        for relay in self._relays:
            relay.on_request = dict.fromkeys(_APIS, lambda exchange: self._hold_if(self.holds_request, exchange))
            relay.on_response = dict.fromkeys(_APIS, self._on_response)

    def release(self):
        self._released.set()

    def close(self):
        """Drops what is held."""
        self._is_closed = True
        self.release()
        for relay in self._relays:
            relay.close()
            relay.exchanges.clear()

    def _hold_if(self, condition, exchange):
        if not self._released.is_set() and condition(exchange):
            self.held.append(exchange)
            self._released.wait()
        if self._is_closed:
            raise ConnectionAbortedError

    def _on_response(self, exchange):
        if exchange.api in ("Metadata", "FindCoordinator", "DescribeCluster"):
            for relay in self._relays:
                exchange.response = exchange.response.replace(_endpoint(relay.target[1]), _endpoint(relay.port))
        self._hold_if(self.holds_response, exchange)
