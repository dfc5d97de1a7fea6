"""A TCP load balancer in front of the instances, which can lose responses."""

import asyncio
import contextlib
import dataclasses
import itertools
import re
import threading

_PRODUCE = b"\0\0"  # the API key, behind the size of a request
_HEARTBEATS = (b"\0\x0c", b"\0\x44")  # the API keys of both group protocols
_MEMBER = re.compile(rb"member-(\d)")  # in a client id


@dataclasses.dataclass
class _Link:
    is_mute: bool = False
    has_heartbeats: bool = False


class Balancer:
    """Listens on each port of `routes`, and connects to the ports of its value in turn."""

    def __init__(self, routes):
        self.lost_bytes = 0
        self.delays = {}  # by port, the seconds for which a new connection waits
        self.coordinator_delay = 0  # the seconds until a member learns that its coordinator's connection has closed
        self._victims = self._shift = None
        self._turn = itertools.count()
        self._loop = asyncio.new_event_loop()
        self._servers = [self._loop.run_until_complete(self._listen(*route)) for route in routes.items()]
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def lose_responses(self, client_id_part):
        """From the next Produce request of such a client, no response on that connection arrives. None ends that."""
        self._victims = client_id_part and client_id_part.encode()

    def spread_members(self, shift=0):
        """New connections of a client with `member-N` in its id go to the instance N + shift. Not for TLS."""
        self._shift = shift

    def close(self):
        asyncio.run_coroutine_threadsafe(self._stop(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    async def _stop(self):
        for server in self._servers:
            server.close()
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    async def _listen(self, port, targets):
        return await asyncio.start_server(lambda *ends: self._serve(targets, *ends), "127.0.0.1", port)

    async def _connect(self, targets, first_request):
        member = _MEMBER.search(first_request)
        first = int(member[1]) + self._shift if member else next(self._turn)
        for i in range(len(targets)):
            with contextlib.suppress(OSError):
                return await asyncio.open_connection("127.0.0.1", targets[(first + i) % len(targets)])
        return None

    async def _serve(self, targets, client_reader, client_writer):
        with contextlib.closing(client_writer), contextlib.suppress(asyncio.CancelledError, OSError):
            if delay := self.delays.get(client_writer.get_extra_info("sockname")[1]):
                await asyncio.sleep(delay)
            first_request = b"" if self._shift is None else await client_reader.read(1 << 20)
            if not (instance := await self._connect(targets, first_request)):
                return
            instance[1].write(first_request)
            link = _Link()
            with contextlib.closing(instance[1]):
                tasks = [
                    self._requests(link, client_reader, instance[1]),
                    self._responses(link, instance[0], client_writer),
                ]
                _, pending = await asyncio.wait(map(asyncio.create_task, tasks), return_when=asyncio.FIRST_COMPLETED)
                for task in pending:
                    task.cancel()
            if link.has_heartbeats:
                await asyncio.sleep(self.coordinator_delay)

    async def _requests(self, link, reader, writer):
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 20):
                if self._victims and data[4:6] == _PRODUCE and self._victims in data[:100]:
                    link.is_mute = True
                link.has_heartbeats |= data[4:6] in _HEARTBEATS
                writer.write(data)
                await writer.drain()

    async def _responses(self, link, reader, writer):
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 20):
                if link.is_mute:
                    self.lost_bytes += len(data)
                    continue
                writer.write(data)
                await writer.drain()
