"""Measures the start, the memory, a TLS handshake and reloads with 1 and with 500 sources on one port, and what
`check` takes for large files.

Each source asks for a client certificate, and all keys are ECDSA P-256. Needs the release build of mirrorpid.
"""

import argparse
import contextlib
import itertools
import os
import pathlib
import re
import signal
import statistics
import subprocess
import time
import urllib.request

from tests.bench import measure
from tests.proxy.peers import Client, ScriptedBroker, log_size, wait_for_log
from tests.support import large_files, mirrorpid, ports
from tests.support.authority import Authority
from tests.support.mirrorpid import Mirrorpid, NamedSource

_COUNTS = (1, 500)  # of sources
_ROUNDS, _HANDSHAKES = 9, 500
_IDLE_SECONDS = 10
_SETTLE_SECONDS = 5  # for which files are still read after a change
_SCRAPES = 5


def _cpu_seconds(pid):
    """(of the main thread, of the others), more precisely than in clock ticks."""
    threads = pathlib.Path(f"/proc/{pid}/task").iterdir()
    seconds = {int(thread.name): int((thread / "schedstat").read_text().split()[0]) / 1e9 for thread in threads}
    return seconds.pop(pid), sum(seconds.values())


class _Hub:
    def __init__(self, stack, broker, authority, count):
        self._address = "127.0.0.1", ports.free_ports()
        self._tls = authority.client_context("tool")
        tls = authority.files("hub") | {"client_ca_file": authority / "ca.pem"}
        sources = [
            NamedSource(f"s{number}", f"id-{number}", listen_port=self._address[1], tls=tls, extra={"region": number})
            for number in range(1, count + 1)
        ]
        self._names = [source.server_name(0) for source in sources]
        self._broker, self._stack = broker, stack
        self._admin = f"127.0.0.1:{ports.free_ports()}"
        extra = {"log": {"level": "info"}, "admin": {"listen": self._admin}}
        self.proxy = Mirrorpid(sources, [broker.address], extra, wrapper=("taskset", "-c", measure.RELAY_CORE))
        self.proxy.cluster_id = broker.cluster_id
        stack.callback(self.proxy.close)
        began = time.monotonic()
        self.proxy.launch()
        wait_for_log(self.proxy, "serving", seconds=120)
        self.start_seconds = time.monotonic() - began

    def megabytes(self):
        return measure.resident(self.proxy.process.pid) / 1000

    def idle_milliseconds(self):
        """CPU time per second without clients."""
        time.sleep(_SETTLE_SECONDS)
        before = sum(_cpu_seconds(self.proxy.process.pid))
        time.sleep(_IDLE_SECONDS)
        return (sum(_cpu_seconds(self.proxy.process.pid)) - before) / _IDLE_SECONDS * 1000

    def handshake_microseconds(self):
        """CPU time for a connection with a full handshake and no request. The sources take turns. The main thread
        serves no connections, so it counts only as idle time."""
        _, before = _cpu_seconds(self.proxy.process.pid)
        for name in itertools.islice(itertools.cycle(self._names), _HANDSHAKES):
            with contextlib.closing(Client(self._address, self._tls, name)) as client:
                client.sock.unwrap()
        if "TLS handshake failed" in self.proxy.log():
            raise RuntimeError(f"not all handshakes succeeded\n{self.proxy.process.log_tail()}")
        return (_cpu_seconds(self.proxy.process.pid)[1] - before) / _HANDSHAKES * 1e6

    def scrape_milliseconds(self):
        """CPU time for /metrics. The main thread has no part in it."""
        _, before = _cpu_seconds(self.proxy.process.pid)
        for _ in range(_SCRAPES):
            with urllib.request.urlopen(f"http://{self._admin}/metrics", timeout=120) as response:
                response.read()
        return (_cpu_seconds(self.proxy.process.pid)[1] - before) / _SCRAPES * 1000

    def reload(self, times):
        """One connection outlives each reload."""
        for _ in range(times):
            client = self._stack.enter_context(contextlib.closing(Client(self._address, self._tls, self._names[0])))
            client.send("ApiVersions", 0)
            upstream = self._stack.enter_context(contextlib.closing(self._broker.accept()))
            upstream.answer(upstream.request())
            client.response("ApiVersions", 0)
            lines = log_size(self.proxy)
            self.proxy.process.send_signal(signal.SIGHUP)
            wait_for_log(self.proxy, "configuration taken", seconds=120, after=lines)
        time.sleep(2)  # for the threads that end

    def threads(self):
        return len(os.listdir(f"/proc/{self.proxy.process.pid}/task"))


def _large_files(authority):
    head, one = large_files.HEAD, large_files.separate_sources(1)
    for count in (500, 5000):
        yield f"{count} sources with 101 ports each", large_files.separate_sources(count)
        yield f"{count} sources on one port", large_files.named_sources(count, authority.files("hub"))
        yield f"{count} sources with the same ports", large_files.colliding_sources(count)
    yield "4000 aliases of a source", large_files.aliased_source(4000)
    misspelt = "".join(f"listen{n}: , " for n in range(14))
    yield "10000 sources with 14 misspelt keys", f"{head}sources: [&s {{{misspelt}}}{', *s' * 9999}]"
    yield "100000 unknown keys", one + "".join(f"k{n}: 1\n" for n in range(100_000))
    yield "290000 values", one.replace("}}", f"}}, deny_apis: [{'1,' * 290_000}]}}")
    yield "390000 brackets", "a: " + "[" * 390_000
    nodes = ",".join(f"{n}: a:{n}" for n in range(2000, 62_000))
    yield "60000 mapped nodes", one.split("nodes:")[0] + f"nodes: {{map: {{{nodes}}}}}}}"
    names = ", ".join(f"{n}{'-1' * 110}.a" for n in range(1750))
    named = large_files.named_sources(1, authority.files("hub"))
    yield "1750 names of 111 numbers", named.replace("s1.hub.example", names)
    topics = f"&t [{', '.join(f't{n}' for n in range(500))}]"
    merges = re.sub(r"topics: t(\d+)", r"into: 'm\1.{topic}', groups: g, topics: *t", large_files.merges(500))
    yield "500 merges of 500 topics", head + merges.replace("*t", topics, 1)
    yield "50 merges with TLS", head + large_files.merges(50, "{security.protocol: ssl}")


def _measure_check(authority):
    print("\n| file | KB | CPU seconds of `check` | peak MB | lines of errors |\n|---|---|---|---|---|")
    path, errors = authority.directory / "large.yaml", authority.directory / "errors"
    for name, text in _large_files(authority):
        path.write_text(text)
        command = ["prlimit", f"--as={4 << 30}", "--cpu=20", mirrorpid.program(), "check", "--config", path]
        with errors.open("w") as output, subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=output) as check:
            usage = os.wait4(check.pid, 0)[2]
        seconds, lines = usage.ru_utime + usage.ru_stime, errors.read_bytes().count(b"\n")
        print(f"| {name} | {len(text) // 1000} | {seconds:.2f} | {usage.ru_maxrss // 1000} | {lines} |", flush=True)


def _print_row(name, figures, digits=0):
    print(f"| {name} | {' | '.join(f'{figure:.{digits}f}' for figure in figures)} |", flush=True)


def _measure_service(authority, reloads):
    with contextlib.ExitStack() as stack:
        broker = stack.enter_context(ScriptedBroker())
        hubs = [_Hub(stack, broker, authority, count) for count in _COUNTS]
        _print_row("sources", _COUNTS)
        print("|---|---|---|")
        _print_row("seconds to start", (hub.start_seconds for hub in hubs), digits=2)
        _print_row("resident MB after the start", (hub.megabytes() for hub in hubs))
        _print_row("idle CPU ms per second", (hub.idle_milliseconds() for hub in hubs), digits=1)
        rounds = [[hub.handshake_microseconds() for hub in hubs] for _ in range(_ROUNDS)]
        _print_row("CPU µs per handshake", map(statistics.median, zip(*rounds, strict=True)))
        ratios = sorted(many / one for one, many in rounds)
        print(f"| its ratio by round | | {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f}) |")
        _print_row("resident MB after the handshakes", (hub.megabytes() for hub in hubs))
        _print_row("CPU ms for /metrics", (hub.scrape_milliseconds() for hub in hubs))
        _print_row("threads", (hub.threads() for hub in hubs))
        for hub in hubs:
            hub.reload(reloads)
        _print_row(f"CPU ms for /metrics after {reloads} reloads", (hub.scrape_milliseconds() for hub in hubs))
        _print_row("threads after them", (hub.threads() for hub in hubs))
        _print_row("resident MB after them", (hub.megabytes() for hub in hubs))


def main():
    parser = argparse.ArgumentParser(prog="python3 -m tests.bench.shared_port", description=__doc__)
    parser.add_argument("--only", choices=("serve", "check"))
    parser.add_argument("--reloads", type=int, default=20, help="each of which one connection outlives")
    options = parser.parse_args()
    authority = Authority()
    authority.issue("hub", "DNS:*.hub.example")
    authority.issue("tool")
    if options.only != "check":
        _measure_service(authority, options.reloads)
    if options.only != "serve":
        _measure_check(authority)


if __name__ == "__main__":
    main()
