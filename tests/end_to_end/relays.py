"""A network that fails: clients reach brokers through relays that cut connections, and may let what was sent on them
arrive much later."""

import select
import socket
import threading
import time

from tests.end_to_end import kafka
from tests.support import ports


class _Connection(threading.Thread):
    def __init__(self, client, target, source_host=None):
        super().__init__(daemon=True)
        self.client = client
        self.broker = socket.create_connection(target, 10, source_host and (source_host, 0))
        self.hold_for = None  # seconds; then what the client sends from now on is kept for so long
        self.is_cut = False

    def run(self):
        held, held_since = b"", None
        try:
            while not self.is_cut:
                ready, _, _ = select.select([self.client, self.broker], [], [], 0.1)
                if self.hold_for is not None and held_since is None:
                    held_since = time.monotonic()
                if held_since and time.monotonic() - held_since > 0.3:
                    break  # the client hears that the connection is gone
                if self.client in ready:
                    data = self.client.recv(1 << 20)
                    if not data:
                        break
                    if held_since:
                        held += data
                    else:
                        self.broker.sendall(data)
                if self.broker in ready and not held_since:
                    data = self.broker.recv(1 << 20)
                    if not data:
                        break
                    self.client.sendall(data)
        except OSError:
            pass
        self.client.close()
        if held:
            time.sleep(self.hold_for)
            try:
                self.broker.sendall(held)
                self.broker.settimeout(5)
                while self.broker.recv(1 << 20):
                    pass
            except OSError:
                pass
        self.broker.close()


class Relay:
    """Listens on a port of its own."""

    def __init__(self, target):
        self.target = target
        self.source_host = None  # the loopback address from which the target sees new connections come
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        self._connections = []
        self._lock = threading.Lock()
        threading.Thread(target=self._accept, daemon=True).start()

    def _connect(self, client):
        return _Connection(client, self.target, self.source_host)

    def _accept(self):
        while True:
            try:
                client, _ = self._listener.accept()
            except OSError:
                return
            try:
                connection = self._connect(client)
            except OSError:
                client.close()
                continue
            with self._lock:
                self._connections = [one for one in self._connections if one.is_alive()] + [connection]
                connection.start()

    def cut(self):
        """All connections: what was sent before may or may not have arrived, and no answer comes."""
        with self._lock:
            for connection in self._connections:
                connection.is_cut = True

    def wait_disconnected(self):
        """After `cut`, each connection can still pass on one more read. This returns when none can."""
        with self._lock:
            connections = [one for one in self._connections if one.is_cut]
        for connection in connections:
            connection.join()

    def hold(self, seconds):
        """Requests from now on arrive so much later, on connections that their clients have lost meanwhile."""
        with self._lock:
            for connection in self._connections:
                connection.hold_for = seconds

    def close(self):
        self._listener.close()
        self.cut()


class RelayedCluster(kafka.Cluster):
    """Its nodes have a second listener, which is reached through relays."""

    relay_type = Relay

    def launch(self):
        self._behind = {node: ports.free_ports() for node in self.nodes}
        self.relays = {node: self.relay_type(("127.0.0.1", port)) for node, port in self._behind.items()}
        super().launch()

    def close(self):
        for relay in getattr(self, "relays", {}).values():
            relay.close()
        super().close()

    def _properties(self, node):
        properties = super()._properties(node)
        properties["listeners"] += f",RELAYED://127.0.0.1:{self._behind[node]}"
        properties["advertised.listeners"] += f",RELAYED://127.0.0.1:{self.relays[node].port}"
        properties["listener.security.protocol.map"] += ",RELAYED:PLAINTEXT"
        return properties

    @property
    def relayed(self):
        """The cluster as clients behind the relays know it."""
        return type("Relayed", (), {"bootstrap": [f"127.0.0.1:{relay.port}" for relay in self.relays.values()]})()
