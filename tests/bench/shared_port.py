"""Measures the start, the memory and a TLS handshake with 1 and with 500 sources on one port.

Each source asks for a client certificate, and all keys are ECDSA P-256. Needs the release build of mirrorpid.
"""

import argparse
import contextlib
import itertools
import pathlib
import statistics
import time

from tests.bench import measure
from tests.proxy.peers import Client, ScriptedBroker, wait_for_log
from tests.support import ports
from tests.support.authority import Authority
from tests.support.mirrorpid import Mirrorpid, NamedSource

_COUNTS = (1, 500)  # of sources
_ROUNDS, _HANDSHAKES = 9, 500
_IDLE_SECONDS = 5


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
        extra = {"log": {"level": "info"}}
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


def _print_row(name, figures, digits=0):
    print(f"| {name} | {' | '.join(f'{figure:.{digits}f}' for figure in figures)} |", flush=True)


def main():
    argparse.ArgumentParser(prog="python3 -m tests.bench.shared_port", description=__doc__).parse_args()
    authority = Authority()
    authority.issue("hub", "DNS:*.hub.example")
    authority.issue("tool")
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


if __name__ == "__main__":
    main()
