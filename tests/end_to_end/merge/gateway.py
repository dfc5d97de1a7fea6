"""A gateway that drops or swaps requests, and keeps the connection."""

import contextlib
import socket
import struct
import threading

from tests.end_to_end import relays

_PRODUCE = 0
REQUEST_SIZE_MAX = 100_000


def _writes_records(request):
    """Leaves out the requests for mirrorpid's own topics."""
    return struct.unpack_from(">h", request, 4) == (_PRODUCE,) and b"__mirror" not in request


class _Connection(threading.Thread):
    def __init__(self, client, gateway):
        super().__init__(daemon=True)
        self.client, self.gateway = client, gateway
        self.broker = socket.create_connection(gateway.target)
        for end in (self.client, self.broker):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def run(self):
        threading.Thread(target=self._respond, daemon=True).start()
        held = b""
        with contextlib.suppress(OSError), self.client, self.broker, self.client.makefile("rb") as stream:
            while len(request := stream.read(4)) == 4:
                request += stream.read(int.from_bytes(request))
                if len(request) > REQUEST_SIZE_MAX:
                    self.gateway.has_dropped_large_request = True
                    continue
                action = self.gateway.next_action() if _writes_records(request) else None
                if action == "swap":
                    held = request
                elif action != "drop":
                    self.broker.sendall(request + held)
                    held = b""
            self.broker.shutdown(socket.SHUT_RDWR)

    def _respond(self):
        with contextlib.suppress(OSError):
            while data := self.broker.recv(1 << 20):
                self.client.sendall(data)
            self.client.shutdown(socket.SHUT_RDWR)


class Gateway(relays.Relay):
    """`actions` says what becomes of the next Produce requests: None, "drop" or "swap". Large ones of any kind
    are dropped."""

    actions = iter(())
    has_dropped_large_request = False

    def next_action(self):
        return next(self.actions, None)

    def _connect(self, client):
        return _Connection(client, self)


class ClusterWithGateways(relays.RelayedCluster):
    relay_type = Gateway
