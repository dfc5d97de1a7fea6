"""Measures mirrorpid beside a relay that looks at nothing, on one core each time: see README.md.

    python3 -m tests.bench.measure [--quick] [--only TEXT]

Prints the proxy's tables of docs/benchmarks.md.
Needs a release build: cmake --preset release && cmake --build --preset release -- mirrorpid traffic
"""

import argparse
import contextlib
import dataclasses
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time

from tests.support import kafka_batch, kafka_wire, ports
from tests.support.authority import Authority
from tests.support.mirrorpid import REPOSITORY, Mirrorpid, Source
from tests.support.process import Process, temporary_directory, wait_until

TRAFFIC = REPOSITORY / "build" / "release" / "tests" / "bench" / "traffic"
RELAY_CORE, ENDS_CORE = "0", "1"
CLOCK_TICKS = os.sysconf("SC_CLK_TCK")
IDLE = 1000  # connections


def records(size, producer_id=5):
    """A records field of about `size` bytes in one batch. By default it is a copied one."""
    producer = {"producer_id": producer_id, "producer_epoch": 0, "base_sequence": 0} if producer_id >= 0 else {}
    data = kafka_batch.build([(b"key", os.urandom(max(1, size - 80)))], **producer)
    return data[:12] + bytes(4) + data[16:]  # the leader epoch 0, as librdkafka and sarama send it


def produce(partitions, size, acks=0, producer_id=5):
    one = records(size, producer_id)  # the checksum takes plain Python a while
    data = [{"index": index, "records": one} for index in range(partitions)]
    body = {"acks": acks, "topic_data": [{"name": "orders", "partition_data": data}]}
    return kafka_wire.request_frame("Produce", 9, 2 if acks else 1, body, "bench")  # the sink responds to the id 2


def acknowledged(name, partitions, size, in_flight=1, producer_id=5):
    data = [{"index": index} for index in range(partitions)]
    response = kafka_wire.response_frame("Produce", 9, 0, {"responses": [{"name": "orders", "partition_responses": data}]})
    request = produce(partitions, size, acks=1, producer_id=producer_id)
    return Shape(f"Produce with responses, {name}, {in_flight} in flight", "ask", request, response, in_flight=in_flight)


def fetched(partitions, size):
    one = records(size)
    data = [{"partition_index": index, "high_watermark": 1, "records": one} for index in range(partitions)]
    return kafka_wire.response_frame("Fetch", 12, 0, {"responses": [{"topic": "orders", "partitions": data}]})


@dataclasses.dataclass
class Shape:
    name: str
    mode: str  # of `traffic`: push or ask
    request: bytes
    answer: bytes = b""  # to Fetch; empty: requests ask for none
    connections: int = 4
    listener_tls: bool = False
    broker_tls: bool = False
    in_flight: int = 1  # of each connection, with `ask`


OPAQUE = kafka_wire.frame(b"\x00\x0c\x00\x00" + bytes(296))  # Heartbeat, which the proxy does not read


def shapes():
    fetch = kafka_wire.request_frame("Fetch", 12, 1, {}, "bench")
    return [
        Shape("Produce, 1 batch of 100 KB", "push", produce(1, 100_000)),
        Shape("Produce, 1 batch of 1 MB", "push", produce(1, 1_000_000)),
        Shape("Produce, 10 batches of 100 KB", "push", produce(10, 100_000)),
        Shape("Produce, 1,000 batches of 1 KB", "push", produce(1000, 1000)),
        Shape("Produce, 10 batches of 100 B", "push", produce(10, 100) * 100),
        acknowledged("1 batch of 100 KB", 1, 100_000),
        acknowledged("1,000 batches of 1 KB", 1000, 1000),
        acknowledged("10 batches of 100 B", 10, 100),
        acknowledged("1 batch of 100 KB", 1, 100_000, in_flight=5),
        acknowledged("10 batches of 100 KB", 10, 100_000, in_flight=5),
        acknowledged("1 batch of 1 KB", 1, 1000, in_flight=5),
        Shape("requests of 300 B, one at a time", "ask", OPAQUE, b"-"),
        Shape("Fetch, answers of 1 MB", "ask", fetch, fetched(1, 1_000_000)),
        Shape("Fetch, answers of 1,000 times 1 KB", "ask", fetch, fetched(1000, 1000)),
        Shape("Produce of 100 KB, TLS from clients", "push", produce(1, 100_000), listener_tls=True),
        Shape("Produce of 100 KB, TLS to brokers", "push", produce(1, 100_000), broker_tls=True),
        Shape("Produce of 100 KB, TLS on both sides", "push", produce(1, 100_000), listener_tls=True, broker_tls=True),
    ]


@dataclasses.dataclass
class Measured:
    bytes_per_second: float
    cpu_per_gb: float  # seconds
    median: float  # microseconds from a request to its answer
    high: float  # ... of which 99 of 100 take less


class Bench:
    def __init__(self, stack, seconds):
        self.stack = stack
        self.seconds = seconds
        self.directory = temporary_directory("bench-")
        self.authority = Authority()
        self.authority.issue("server")

    def file(self, data):
        path = self.directory / f"{abs(hash(data))}.bin"
        path.write_bytes(data)
        return path

    def start(self, *words, core=ENDS_CORE):
        process = Process(["taskset", "-c", core, TRAFFIC, *words], self.directory / "traffic.log")
        self.stack.callback(process.kill)
        return process

    def certificate(self):
        return self.authority / "server.pem", self.authority / "server.key"

    def mirrorpid(self, sink, listener_tls=False, broker_tls=False, logins=None):
        files = dict(zip(("cert_file", "key_file"), self.certificate(), strict=True))
        destination = {"bootstrap_servers": [f"127.0.0.1:{sink}"], "cluster_id": "sink"}
        if broker_tls:
            destination["tls"] = {"ca_file": self.authority / "ca.pem"}
        listener = {"tls": files} if listener_tls else {}
        if logins:
            destination["logins"] = str(logins)
            listener |= {"identify": {"everyone": "app"}, "allow_clients": ["127.0.0.1"]}
        proxy = Mirrorpid(
            [Source("eu", "MkU3OEVBNTcwNTJENDM2Qg", extra=listener)],
            bootstrap=[],
            extra={"destination": destination, "limits": {"threads": 1}, "log": {"level": "warn"}},
            wrapper=("taskset", "-c", RELAY_CORE),
        )
        self.stack.enter_context(proxy)
        self.proxy = proxy
        return proxy.process, proxy.address("eu")[1]

    def plain(self, sink):
        port = ports.free_ports()
        process = self.start("relay", port, sink, core=RELAY_CORE)
        wait_for_port(port)
        return process, port

    def sink(self, answer, tls=False):
        port = ports.free_ports()
        self.start("sink", port, self.file(answer), *(self.certificate() if tls else ()))
        wait_for_port(port)
        return port

    def load(self, shape, relay, tls=False):
        process, port = relay
        env = {**os.environ, **({"TLS": "1"} if tls else {})}
        before = cpu_seconds(process.pid)
        with self.traffic(shape, port, self.seconds, env) as running:
            output, errors = running.communicate()
        if running.returncode != 0:
            raise RuntimeError(f"{shape.name}: {errors}")
        total, speed, median, high = (float(word) for word in output.split())
        return Measured(speed, (cpu_seconds(process.pid) - before) / (total / 1e9), median, high)

    def traffic(self, shape, port, seconds, env=None):
        command = ["taskset", "-c", ENDS_CORE, TRAFFIC, shape.mode, port, self.file(shape.request), seconds]
        words = [str(word) for word in [*command, shape.connections, shape.in_flight]]
        return subprocess.Popen(words, env=env, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def wait_for_port(port):
    def listens():
        rows = pathlib.Path("/proc/net/tcp").read_text().splitlines()
        return any(re.search(rf":{port:04X} \S+ 0A ", row) for row in rows)

    wait_until(listens, 10, "a listener")


def cpu_seconds(pid):
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / CLOCK_TICKS


def resident(pid):
    return int(re.search(r"VmRSS:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])


def middle(numbers):
    return f"{statistics.median(numbers):.2f}"


def measure(shape, rounds, seconds):
    with contextlib.ExitStack() as stack:
        bench = Bench(stack, seconds)
        plain_sink = bench.sink(shape.answer)
        plain = bench.plain(plain_sink)
        sink = bench.sink(shape.answer, tls=True) if shape.broker_tls else plain_sink
        ours = bench.mirrorpid(sink, shape.listener_tls, shape.broker_tls)
        compare(bench, shape, plain, ours, rounds)


def compare(bench, shape, baseline, ours, rounds):
    speed, cpu, same, absolute = [], [], [], []
    for _ in range(rounds):
        first = bench.load(shape, baseline)
        one = bench.load(shape, ours, tls=shape.listener_tls)
        second = bench.load(shape, baseline)
        yardstick = (first.bytes_per_second + second.bytes_per_second) / 2
        speed.append(one.bytes_per_second / yardstick)
        cpu.append(one.cpu_per_gb / ((first.cpu_per_gb + second.cpu_per_gb) / 2))
        same.append(second.bytes_per_second / first.bytes_per_second)
        absolute.append(one.bytes_per_second / 1e9)
    if "connection closed" in bench.proxy.log():  # what is thrown away is fast
        raise RuntimeError(f"{shape.name}: not all went through\n{bench.proxy.process.log_tail()}")
    spread = f"{min(speed):.2f} to {max(speed):.2f}"
    cells = [shape.name, middle(speed), spread, middle(cpu), middle(absolute), middle(same)]
    print(f"| {' | '.join(cells)} |", flush=True)


def measure_waits(rounds, seconds):
    """What a short request waits for its answer, alone and while others send all they can."""
    short = Shape("", "ask", OPAQUE, connections=1)
    streams = Shape("", "push", produce(1, 1_000_000), connections=2)
    print("\n| a request of 300 B | median | plain | ratio | 99th percentile | plain | ratio |\n|---|---|---|---|---|---|---|")
    with contextlib.ExitStack() as stack:
        bench = Bench(stack, seconds)
        sink = bench.sink(b"-")
        relays = bench.mirrorpid(sink), bench.plain(sink)
        for name, is_beside in (("alone", False), ("beside two streams of 1 MB requests", True)):
            waits = [], []
            for _ in range(rounds):
                for relay, seen in zip(relays, waits, strict=True):
                    with bench.traffic(streams, relay[1], seconds + 0.2) if is_beside else contextlib.nullcontext():
                        seen.append(bench.load(short, relay))
            cells = []
            for what in ("median", "high"):
                ours, plain = (statistics.median(getattr(wait, what) for wait in seen) for seen in waits)
                cells.append(f"{ours:.0f} µs | {plain:.0f} µs | {ours / plain:.2f}")
            print(f"| {name} | {' | '.join(cells)} |", flush=True)


def idle_kilobytes(relay):
    """Of a connection that has made one request."""
    process, port = relay
    before = resident(process.pid)
    command = ["taskset", "-c", ENDS_CORE, TRAFFIC, "hold", port, IDLE]
    with subprocess.Popen([str(word) for word in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        if not holder.stdout.readline():
            raise RuntimeError("the connections were not made")
        kilobytes = (resident(process.pid) - before) / IDLE
        holder.communicate(b"\n")
    return kilobytes


def measure_idle():
    with contextlib.ExitStack() as stack:
        bench = Bench(stack, 1)
        sink = bench.sink(b"-")
        print(f"\nKB for each of {IDLE} idle connections: mirrorpid {idle_kilobytes(bench.mirrorpid(sink)):.1f}, "
              f"plain relay {idle_kilobytes(bench.plain(sink)):.1f}")


def isolate(module="tests.bench.measure"):
    """Runs this again in a network of its own, whose loopback has the congestion control that does not pace."""
    if os.environ.get("MIRRORPID_BENCH_NETWORK"):
        return
    routes = "".join(
        f"ip route replace local {net} dev lo table local proto kernel scope host src 127.0.0.1 congctl lock cubic; "
        for net in ("127.0.0.0/8", "127.0.0.1")
    )
    again = 'exec "$@"'
    os.environ["MIRRORPID_BENCH_NETWORK"] = "1"
    command = ["unshare", "-rn", "bash", "-ec", f"ip link set lo up; {routes}{again}", "bash"]
    os.execvp("unshare", [*command, sys.executable, "-m", module, *sys.argv[1:]])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="three short rounds: two minutes")
    parser.add_argument("--only", default="", metavar="TEXT", help="rows with this text; or waits or idle")
    arguments = parser.parse_args()
    isolate()
    rounds, seconds = (3, 0.7) if arguments.quick else (9, 1)
    begin = time.monotonic()
    print("| load | speed | rounds | CPU a GB | GB/s | plain / plain |")
    print("|---|---|---|---|---|---|")
    for shape in shapes():
        if arguments.only in shape.name:
            measure(shape, rounds, seconds)
    if arguments.only in "waits":
        measure_waits(rounds, seconds)
    if arguments.only in "idle":
        measure_idle()
    print(f"\n{rounds} rounds of {seconds} s, {time.monotonic() - begin:.0f} s in all", file=sys.stderr)


if __name__ == "__main__":
    main()
