"""Measures mirrorpid beside Debian's nginx, both with TLS on either side and on one core: see README.md.

Needs the packages nginx-light and libnginx-mod-stream, and the release build of mirrorpid and traffic.
"""

import argparse
import contextlib
import dataclasses
import os
import statistics
import subprocess

from tests.bench import measure
from tests.support import kafka_wire, ports
from tests.support.process import Process

_NGINX = """
load_module /usr/lib/nginx/modules/ngx_stream_module.so;
daemon off;
master_process off;
pid {directory}/nginx.pid;
events {{ worker_connections 4096; }}
stream {{
  server {{
    listen 127.0.0.1:{port} ssl;
    ssl_protocols TLSv1.3;
    ssl_certificate {certificate};
    ssl_certificate_key {key};
    proxy_pass 127.0.0.1:{sink};
    proxy_ssl on;
    proxy_ssl_protocols TLSv1.3;
    proxy_buffer_size 256k;
  }}
}}
"""
_ROUNDS, _SECONDS = 7, 1


def _nginx(bench: measure.Bench, sink: int) -> tuple[Process, int]:
    port, (certificate, key) = ports.free_ports(), bench.certificate()
    file = bench.directory / "nginx.conf"
    file.write_text(_NGINX.format(directory=bench.directory, port=port, certificate=certificate, key=key, sink=sink))
    command = ["taskset", "-c", measure.RELAY_CORE, "/usr/sbin/nginx", "-e", "stderr", "-c", file]
    process = Process(command, bench.directory / "nginx.log")
    bench.stack.callback(process.kill)
    measure.wait_for_port(port)
    return process, port


def _compare(shape: measure.Shape) -> None:
    with contextlib.ExitStack() as stack:
        bench = measure.Bench(stack, _SECONDS)
        sink = bench.sink(shape.answer, tls=True)
        relays = bench.mirrorpid(sink, listener_tls=True, broker_tls=True), _nginx(bench, sink)
        rounds = [[bench.load(shape, relay, tls=True).cpu_per_gb for relay in relays] for _ in range(_ROUNDS)]
        if "connection closed" in bench.proxy.log():
            raise RuntimeError(f"{shape.name}: not all went through\n{bench.proxy.process.log_tail()}")
    ours, theirs = (statistics.median(column) for column in zip(*rounds, strict=True))
    ratio = statistics.median(one / other for one, other in rounds)
    print(f"| {shape.name} | CPU seconds per GB | {ours:.2f} | {theirs:.2f} | {ratio:.2f} |", flush=True)


def _compare_idle(fetch: measure.Shape) -> None:
    """Each connection has fetched once, so it has had use for buffers."""
    with contextlib.ExitStack() as stack:
        bench = measure.Bench(stack, _SECONDS)
        sink = bench.sink(fetch.answer, tls=True)
        sizes = []
        for process, port in (bench.mirrorpid(sink, listener_tls=True, broker_tls=True), _nginx(bench, sink)):
            bench.load(dataclasses.replace(fetch, connections=1), (process, port), tls=True)
            before = measure.resident(process.pid)
            words = [str(word) for word in (measure.TRAFFIC, "hold", port, measure.IDLE, bench.file(fetch.request))]
            environment = os.environ | {"TLS": "1"}
            with subprocess.Popen(words, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
                if not holder.stdout or not holder.stdout.readline():
                    raise RuntimeError("the connections were not made")
                sizes.append((measure.resident(process.pid) - before) / measure.IDLE)
                holder.communicate(b"\n")
    print(f"| an idle connection | KB | {sizes[0]:.1f} | {sizes[1]:.1f} | {sizes[0] / sizes[1]:.2f} |")


def main() -> None:
    argparse.ArgumentParser(prog="python3 -m tests.bench.tls", description=__doc__).parse_args()
    measure.isolate("tests.bench.tls")
    request = kafka_wire.request_frame("Fetch", 12, 1, {}, "bench")
    fetch = measure.Shape("Fetch, responses of 1 MB", "ask", request, measure.fetched(1, 1_000_000))
    print("| load | figure | mirrorpid | nginx | ratio |\n|---|---|---|---|---|")
    _compare(measure.Shape("Produce, 1 batch of 100 KB", "push", measure.produce(1, 100_000)))
    _compare(measure.Shape("Produce, 10 batches of 100 KB", "push", measure.produce(10, 100_000)))
    _compare(measure.acknowledged("1 batch of 100 KB", 1, 100_000, in_flight=5))
    _compare(fetch)
    _compare_idle(fetch)


if __name__ == "__main__":
    main()
