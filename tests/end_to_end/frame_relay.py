"""A relay that shows each Kafka request and response to a test, which can change or delay them."""

import contextlib
import queue
import socket
import threading

from tests.end_to_end.relays import Relay
from tests.support import kafka_wire


class _Frames(threading.Thread):
    def __init__(self, client, relay):
        super().__init__(daemon=True)
        self.relay, self.client = relay, client
        self.broker = socket.create_connection(relay.target)
        for sock in (self.client, self.broker):
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.requests = queue.Queue()

    @contextlib.contextmanager
    def _until_closed(self):
        with contextlib.suppress(OSError, kafka_wire.WireError):
            yield
        self.requests.put(None)
        for sock in (self.client, self.broker):
            with contextlib.suppress(OSError):
                sock.shutdown(socket.SHUT_RDWR)

    def run(self):
        responses = threading.Thread(target=self._pass_responses, daemon=True)
        responses.start()
        with self.client, self.broker:
            with self._until_closed():
                while True:
                    self._pass_request()
            responses.join()

    def _pass_request(self):
        request = kafka_wire.parse_request(kafka_wire.read_frame(self.client), may_have_rest=True)
        passed = threading.Event()
        self.broker.sendall(kafka_wire.frame(self.relay.on_request(request)))
        if request.api == "Produce" and request.body["acks"] == 0:
            return
        self.requests.put((request, passed))
        if self.relay.is_sequential:
            passed.wait()

    def _pass_responses(self):
        with self._until_closed():
            while entry := self.requests.get():
                request, passed = entry
                try:
                    response = self.relay.on_response(request, kafka_wire.read_frame(self.broker))
                    self.client.sendall(kafka_wire.frame(response))
                finally:
                    passed.set()


class FrameRelay(Relay):
    """Its hooks get and return frames without their size. They run on the connections' threads."""

    is_sequential = False  # like a broker, it reads a request only when the one before has its response

    def on_request(self, request):
        return request.payload

    def on_response(self, request, response):
        return response

    def _connect(self, client):
        return _Frames(client, self)
