"""A loopback TCP relay that adds a round-trip time and counts bytes, in a process of its own.

Its queues are unbounded, so it delays bytes without limiting how many are in flight.
"""

import contextlib
import mmap
import pathlib
import queue
import socket
import sys
import threading
import time

from tests.support.process import Process, temporary_directory

_READ_SIZE = 1 << 20
_Chunks = queue.SimpleQueue[tuple[float, bytes]]  # each with its time of delivery; an empty one ends the stream


def _map_counter(path: pathlib.Path) -> memoryview:
    with path.open("r+b") as file:
        return memoryview(mmap.mmap(file.fileno(), 0)).cast("Q")


class Relay(Process):
    def __init__(self, port: int, target_port: int, round_trip: float) -> None:
        counter = temporary_directory("mirrorpid-relay-") / "bytes"
        counter.write_bytes(bytes(16))  # the bytes carried, and the end of the last silence
        self._counter = _map_counter(counter)
        command = [sys.executable, "-m", __name__, port, target_port, round_trip, counter]
        super().__init__(command, counter.with_name("log"))

    def bytes_carried(self) -> int:
        """In both directions."""
        return self._counter[0]

    def fall_silent(self, seconds: int) -> None:
        """Like a gateway that has lost its state: a connection from before the end never carries another byte."""
        self._counter[1] = time.monotonic_ns() + seconds * 10**9


def _socket() -> socket.socket:
    result = socket.socket()
    result.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    result.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    result.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"reno")  # BBR would pace even on loopback
    return result


class _Server:
    def __init__(self, target_port: int, round_trip: float, counter: memoryview) -> None:
        self._target_port = target_port
        self._round_trip = round_trip
        self._counter = counter
        self._counter_lock = threading.Lock()

    def serve(self, port: int) -> None:
        with _socket() as listener:
            listener.bind(("127.0.0.1", port))
            listener.listen()
            while True:
                threading.Thread(target=self._relay, args=[listener.accept()[0]]).start()

    def _relay(self, client: socket.socket) -> None:
        with client, _socket() as broker:
            broker.connect(("127.0.0.1", self._target_port))
            time.sleep(self._round_trip)  # the TCP handshake
            threads = []
            for sender, receiver in ((client, broker), (broker, client)):
                chunks = _Chunks()
                threads.append(threading.Thread(target=self._read, args=[sender, chunks]))
                threads.append(threading.Thread(target=self._write, args=[receiver, chunks]))
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()

    def _read(self, sender: socket.socket, chunks: _Chunks) -> None:
        buffer = memoryview(bytearray(_READ_SIZE))
        opened_at = time.monotonic_ns()
        with contextlib.suppress(OSError):
            while size := sender.recv_into(buffer):
                if opened_at < self._counter[1]:
                    continue
                chunks.put((time.monotonic() + self._round_trip / 2, bytes(buffer[:size])))
                with self._counter_lock:
                    self._counter[0] += size
        chunks.put((0, b""))

    @staticmethod
    def _write(receiver: socket.socket, chunks: _Chunks) -> None:
        with contextlib.suppress(OSError):
            for due, data in iter(chunks.get, (0, b"")):
                if (remaining := due - time.monotonic()) > 0:
                    time.sleep(remaining)
                receiver.sendall(data)
            receiver.shutdown(socket.SHUT_WR)


if __name__ == "__main__":
    _Server(int(sys.argv[2]), float(sys.argv[3]), _map_counter(pathlib.Path(sys.argv[4]))).serve(int(sys.argv[1]))
