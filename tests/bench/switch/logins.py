"""What `identify` costs: the throughput after a login, and a switch to a broker that limits logins."""

import asyncio
import contextlib
import os
import random
import resource
import statistics
import time

from tests.bench import measure
from tests.end_to_end import kafka
from tests.end_to_end.switch.deployment import Deployment
from tests.end_to_end.switch.logins import LoginCluster, OpenCluster, put
from tests.support import kafka_wire
from tests.support.authority import Authority
from tests.support.process import temporary_directory

_ROUNDS = 15
_CONNECTIONS, _LOGINS_PER_SECOND, _USERS = 3000, 100, tuple(f"user{number}" for number in range(10))


def throughput(_: contextlib.ExitStack) -> None:
    logins = temporary_directory("logins-")
    put(logins, "app", {})
    fetch = kafka_wire.request_frame("Fetch", 12, 1, {}, "bench")
    for shape in (
        measure.Shape("Produce, 1 batch of 100 KB", "push", measure.produce(1, 100_000)),
        measure.Shape("Produce, 1 batch of 200 bytes", "push", measure.produce(1, 200)),
        measure.Shape("Fetch, 1 batch of 1 MB", "ask", fetch, measure.fetched(1, 1_000_000)),
    ):
        with contextlib.ExitStack() as processes:
            bench = measure.Bench(processes, 0.7)
            sink = bench.sink(shape.answer)
            relays = bench.mirrorpid(sink), bench.mirrorpid(sink, logins=logins)
            rounds = [[bench.load(shape, relay).bytes_per_second for relay in relays] for _ in range(_ROUNDS)]
            if "connection closed" in bench.proxy.log():
                raise RuntimeError(f"{shape.name}: not all went through\n{bench.proxy.process.log_tail()}")
        shares = [identified / plain for plain, identified in rounds]
        spread = f"{min(shares):.2f} to {max(shares):.2f}"
        print(f"| {shape.name} | {statistics.median(shares):.2f} | {spread} |", flush=True)


class _Crowd:
    """Connections that log in, ask for metadata every five seconds, and reconnect like a Kafka client."""

    def __init__(self, address: tuple[str, int]) -> None:
        self._address = address
        self.served: dict[int, float] = {}  # when each got its first response on its present connection
        self.closed_at: list[float] = []

    async def keep(self, number: int) -> None:
        await asyncio.sleep(random.uniform(0, 5))
        while True:
            with contextlib.suppress(OSError, EOFError, TimeoutError):
                await self._use(number, *await asyncio.open_connection(*self._address))
            if self.served.pop(number, None):
                self.closed_at.append(time.monotonic())
            await asyncio.sleep(random.uniform(0.05, 0.5))

    async def _use(self, number: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        async def call(api: str, version: int, body: dict[str, object]) -> None:
            writer.write(kafka_wire.request_frame(api, version, 1, body))
            size = await asyncio.wait_for(reader.readexactly(4), 30)
            response = await reader.readexactly(int.from_bytes(size, "big"))
            if api.startswith("Sasl") and kafka_wire.parse_response(api, version, response)[1]["error_code"]:
                raise RuntimeError("a client's login was refused")

        with contextlib.closing(writer):
            await call("ApiVersions", 3, {})
            await call("SaslHandshake", 1, {"mechanism": "PLAIN"})
            await call("SaslAuthenticate", 2, {"auth_bytes": f"\0{_USERS[number % len(_USERS)]}\0secret".encode()})
            while True:
                await call("Metadata", 9, {"topics": []})
                self.served.setdefault(number, time.monotonic())
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(reader.readexactly(1), 5)  # it notices a close at once


async def _switch_crowd(deployment: Deployment, target: LoginCluster) -> None:
    crowd = _Crowd(deployment.address(1))
    tasks = [asyncio.create_task(crowd.keep(number)) for number in range(_CONNECTIONS)]

    async def await_all(closed: int) -> None:
        async with asyncio.timeout(300):
            while len(crowd.served) < _CONNECTIONS or len(crowd.closed_at) < closed:
                for ended in filter(asyncio.Task.done, tasks):
                    ended.result()
                await asyncio.sleep(0.1)

    await await_all(0)
    crowd.closed_at.clear()
    command = deployment.begin(*deployment.aimed_at(target), "--yes", "--settle", "0s")
    await asyncio.to_thread(deployment.result, command)
    await await_all(_CONNECTIONS)
    waits = [served - crowd.closed_at[0] for served in crowd.served.values()]
    refused = deployment.metrics().get("mirrorpid_broker_logins_failed_total", source="apps")
    times = f"{statistics.median(waits):.1f} s | {max(waits):.1f} s"
    print(f"| {_CONNECTIONS} connections | {times} | {refused:.0f} logins refused |")
    for task in tasks:
        task.cancel()


def storm(stack: contextlib.ExitStack) -> None:
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    authority, passwords = Authority(), temporary_directory("passwords-")
    authority.issue("broker")
    a = OpenCluster("4.4.0", _USERS)
    b = LoginCluster("4.4.0", authority, _USERS, logins_per_second=_LOGINS_PER_SECOND)
    kafka.start_all([a, b])
    for cluster in (a, b):
        stack.callback(cluster.close)
    a.create_topic("orders")
    b.allow_mirrorpid()
    for user in _USERS:
        put(b.logins, user, b.with_iam(user))
        put(passwords, user, {"sasl.username": user, "sasl.password": "secret"})
    deployment = Deployment(a, b, instances=1, listener={"identify": {"passwords": str(passwords)}})
    stack.callback(deployment.close)
    deployment.start()
    deployment.wait_until_switchable(b)
    asyncio.run(_switch_crowd(deployment, b))
