"""A relay that knows Kafka's framing, so that a test can count and hold requests, and rewrite or slow responses."""

import contextlib
import dataclasses
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterator

from tests.end_to_end import relays
from tests.end_to_end.admin import Message
from tests.support import kafka_wire

HEARTBEAT = "API 12"  # kafka_wire does not define it


@dataclasses.dataclass
class Exchange:
    """A request and, once the broker has sent it, its response. Times are those of time.monotonic."""

    connection: object
    api: str
    version: int
    request: bytes
    requested_at: float
    response: bytes = b""
    responded_at: float = 0

    def request_body(self) -> Message:
        return kafka_wire.parse_request(self.request, may_have_rest=True).body

    def response_body(self) -> Message:
        return kafka_wire.parse_response(self.api, self.version, self.response)[1]

    def replace_response(self, body: Message) -> None:
        (correlation_id,) = struct.unpack_from(">i", self.response)
        self.response = kafka_wire.response_frame(self.api, self.version, correlation_id, body)[4:]


class FrameRelay(relays.Relay):
    """Hooks are keyed by API name. They run before the frame is forwarded, and hold up its connection meanwhile.

    They take the place of `cut` and `hold`, which have no effect on this relay's connections."""

    def __init__(self, target: tuple[str, int]) -> None:
        self.reset()
        super().__init__(target)

    def reset(self) -> None:
        self.exchanges: list[Exchange] = []
        self.on_request: dict[str, Callable[[Exchange], None]] = {}
        self.on_response: dict[str, Callable[[Exchange], None]] = {}
        self.response_bytes_per_second: int | None = None

    @contextlib.contextmanager
    def holding_responses(self, api: str, condition: Callable[[Exchange], bool]) -> Iterator[list[Exchange]]:
        """Holds the responses that meet the condition until the block ends. Yields a list that collects them."""
        held: list[Exchange] = []
        released = threading.Event()

        def hold(exchange: Exchange) -> None:
            if condition(exchange):
                held.append(exchange)
                released.wait()

        self.on_response[api] = hold
        try:
            yield held
        finally:
            del self.on_response[api]
            released.set()

    def _connect(self, client: socket.socket) -> threading.Thread:
        return _Connection(self, client)


class _Connection(threading.Thread):
    """Forwards frames in both directions until the client or the broker closes."""

    def __init__(self, relay: FrameRelay, client: socket.socket) -> None:
        super().__init__(daemon=True)
        self._relay = relay
        self._client = client
        self._broker = socket.create_connection(relay.target)
        self._in_flight: dict[bytes, Exchange] = {}  # by correlation id
        for peer in (self._client, self._broker):
            peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def run(self) -> None:
        with self._client, self._broker:
            responses = threading.Thread(target=self._repeat, args=(self._forward_response,), daemon=True)
            responses.start()
            self._repeat(self._forward_request)
            responses.join()

    def _repeat(self, forward: Callable[[], None]) -> None:
        with contextlib.suppress(OSError, kafka_wire.Closed):
            while True:
                forward()
        for peer in (self._client, self._broker):
            with contextlib.suppress(OSError):
                peer.shutdown(socket.SHUT_RDWR)

    def _forward_request(self) -> None:
        request = kafka_wire.read_frame(self._client)
        key, version = struct.unpack_from(">hh", request)
        exchange = Exchange(self, kafka_wire.API_NAMES.get(key, f"API {key}"), version, request, time.monotonic())
        self._in_flight[request[4:8]] = exchange
        self._relay.exchanges.append(exchange)
        if hook := self._relay.on_request.get(exchange.api):
            hook(exchange)
        self._broker.sendall(kafka_wire.frame(request))

    def _forward_response(self) -> None:
        response = kafka_wire.read_frame(self._broker)
        exchange = self._in_flight.pop(response[:4])
        exchange.responded_at, exchange.response = time.monotonic(), response
        if hook := self._relay.on_response.get(exchange.api):
            hook(exchange)
        frame = kafka_wire.frame(exchange.response)
        rate = self._relay.response_bytes_per_second
        if rate is None:
            self._client.sendall(frame)
            return
        for start in range(0, len(frame), 4096):
            piece = frame[start : start + 4096]
            time.sleep(len(piece) / rate)
            self._client.sendall(piece)
