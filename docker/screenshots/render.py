#!/usr/bin/env python3
"""Renders well-dark.png, the README's picture: the status page of this tree with example data. Needs chromium."""

import http.server
import itertools
import json
import math
import os
import random
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
PAGE = HERE.parents[1] / "proxy/app/admin/page.html"
SAMPLES, INTERVAL = 360, 10  # an hour, in seconds
RECORD_BYTES = 900


def series(name: str, records_per_second: int) -> dict[str, Any]:
    draw = random.Random(name)
    rates = [records_per_second * (1 + 0.25 * math.sin(i / 35 + ord(name[0])) + draw.uniform(-0.02, 0.02))
             for i in range(SAMPLES)]
    records = list(itertools.accumulate(int(rate * INTERVAL) for rate in rates))
    lags = [int(draw.expovariate(1 / 150)) for _ in rates]
    return {"name": name, "records": records, "bytes": [count * RECORD_BYTES for count in records],
            "lag_offsets": lags, "behind_seconds": [int(lag > 600) for lag in lags], "expired_offsets": [0] * SAMPLES}


def status_of(past: dict[str, Any], region: str, partitions: int) -> dict[str, Any]:
    """What merges and mirrors have in common, one interval after their last sample."""
    totals = {key: 2 * past[key][-1] - past[key][-2] for key in ("records", "bytes")}
    return {"name": past["name"], "source": [f"kafka.{region}.example:9092"], "problem": "", "troubled": [],
            "partitions_copying": partitions, "lag_offsets": past["lag_offsets"][-1], "behind_seconds": 0, **totals}


def answers() -> dict[str, str]:
    now = time.time()
    eu, us, standby = series("eu", 12_000), series("us", 8_000), series("payments", 3_000)
    merge = {"into": "all-orders", "topic_problems": []}
    row = {"lag_offsets": 0, "behind_seconds": 0}
    mirror = {"topics": [{**row, "name": "payments", "state": "mirroring", "lag_offsets": standby["lag_offsets"][-1]}],
              "groups": [{**row, "name": "billing", "state": "synced"}], "failover_obstacles": []}
    status = {
        "version": "0.12.0", "time": now, "ready": True, "sources": [], "certificates": [],
        "destination_nodes": [{"id": node, "address": f"kafka-{node}.dest.example:9092"} for node in (1, 2, 3)],
        "state": {"ready": True, "durable": True, "salted_producers": 3},
        "merges": [status_of(eu, "eu", 12) | merge, status_of(us, "us", 12) | merge],
        "mirrors": [status_of(standby, "eu", 6) | mirror],
    }
    history = {"times": [now - INTERVAL * (SAMPLES - i) for i in range(SAMPLES)], "sources": [],
               "merges": [eu, us], "mirrors": [standby]}
    starts = [("merging", {"merge": "eu"}), ("merging", {"merge": "us"}), ("mirroring", {"mirror": "payments"})]
    events = [{"time": now - 3700 + i, "level": "info", "message": message, "fields": fields}
              for i, (message, fields) in enumerate(starts)]
    return {"/": PAGE.read_text(), "/api/v1/status": json.dumps(status), "/api/v1/history": json.dumps(history),
            "/api/v1/events": json.dumps({"events": events})}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = answers().get(self.path, "").encode()
        self.send_response(200 if body else 404)
        self.send_header("Content-Type", "text/html" if self.path == "/" else "application/json")
        self.end_headers()
        self.wfile.write(body)


def main() -> None:
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server, tempfile.TemporaryDirectory() as profile:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        command = ["chromium", "--headless=new", "--disable-gpu", "--no-first-run", "--disable-background-networking",
                   "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                   f"--user-data-dir={profile}", "--force-dark-mode", "--hide-scrollbars", "--window-size=1280,1040",
                   "--virtual-time-budget=2000", f"--screenshot={HERE / 'well-dark.png'}"]
        if os.geteuid() == 0:
            command.append("--no-sandbox")  # it refuses to run as root with it
        subprocess.run([*command, f"http://127.0.0.1:{server.server_port}/"], check=True, timeout=120)
        server.shutdown()


if __name__ == "__main__":
    main()
