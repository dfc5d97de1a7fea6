#!/usr/bin/env python3
"""Writes the seeds in corpus/ from tests/vectors: of each message the first and the last version, and where its
addresses changed form. The bytes in front say what the targets' comments say."""
import csv
import json
import pathlib

HERE = pathlib.Path(__file__).parent
VECTORS = HERE.parent / "vectors"

# The order of codec::apis: key, first version, which of its messages have a table.
BOTH, REQUEST, RESPONSE = ("request", "response"), ("request",), ("response",)
APIS = [(0, 0, BOTH), (1, 0, RESPONSE), (3, 0, RESPONSE), (10, 0, RESPONSE), (18, 0, RESPONSE), (22, 0, BOTH),
        (24, 0, REQUEST), (25, 0, REQUEST), (26, 0, BOTH), (27, 0, BOTH), (28, 0, REQUEST), (55, 0, RESPONSE),
        (60, 0, RESPONSE), (61, 0, RESPONSE), (65, 0, RESPONSE), (66, 0, BOTH), (78, 1, RESPONSE), (79, 1, RESPONSE)]
TELL_IDS = (22, 26, 27, 61, 65, 66)  # these responses are read for producer ids, and have no addresses
HEADERS = 2
TABLES = [(key, kind) for key, _, kinds in APIS for kind in kinds]  # the order of support::all_messages
ALL_NODES, SOME_NODES = 0xff, 0x0a


def write(target, name, *parts):
    folder = HERE / "corpus" / target
    folder.mkdir(parents=True, exist_ok=True)
    (folder / name).write_bytes(b"".join(bytes([p]) if isinstance(p, int) else p for p in parts))


SHARED_PORT = b"""version: 1
destination: {bootstrap_servers: [hub:9092]}
sources:
  - {name: eu, cluster_id: A, listen: "[::]:9443", nodes: {advertise: "eu-{node}.hub.test:443"}, tls: {server_names: [eu.test]}}
  - {name: us, cluster_id: B, listen: "[::]:9443", nodes: {advertise: "{node}.us.test"}, tls: {server_names: ["*.hub.test"]}}
"""


def client_hello(name):
    """Of TLS 1.2, with one cipher and the server name."""

    def sized(width, content):
        return len(content).to_bytes(width, "big") + content

    extension = b"\0\0" + sized(2, sized(2, b"\0" + sized(2, name)))
    hello = b"\3\3" + bytes(32) + b"\0" + sized(2, b"\xc0\x2f") + sized(1, b"\0") + sized(2, extension)
    return b"\x16\3\1" + sized(2, b"\1" + sized(3, hello))


def body(row):
    """What follows the header of a golden message."""
    frame = bytes.fromhex(row["frame_hex"])
    if row["kind"] == "response":
        return frame[8 + row["header_version"]:]  # the header's tagged fields are an empty one
    client_id = int.from_bytes(frame[12:14], "big", signed=True)
    return frame[14 + max(client_id, 0) + (row["header_version"] == 2):]


def main():
    rows = json.loads((VECTORS / "golden_messages.json").read_text())
    rows = [row for row in rows if (row["api_key"], row["kind"]) in TABLES]
    chosen = {}
    for row in rows:
        of_kind = [r["version"] for r in rows if (r["api_key"], r["kind"]) == (row["api_key"], row["kind"])]
        if row["version"] in (min(of_kind), max(of_kind)):
            chosen[row["api"], row["kind"], row["version"]] = row
    for (name, kind, version), row in sorted(chosen.items()):
        key = row["api_key"]
        index, first = next((i, first) for i, (k, first, _) in enumerate(APIS) if k == key)
        file = f"{name}_{kind}_v{version}"
        write("walker", file, HEADERS + TABLES.index((key, kind)), version - first, 6, body(row))
        frame = bytes.fromhex(row["frame_hex"])[4:]
        if key == 18:
            write("api_versions", file, version, frame)
        elif kind == "response" and key not in TELL_IDS:
            write("endpoints", file, index, version - first, ALL_NODES, frame)
            write("endpoints", file + "_some", index, version - first, SOME_NODES, frame)

    with open(VECTORS / "frames.tsv", newline="") as file:
        frames = {row[0]: bytes.fromhex(row[3]) for row in csv.reader(file, delimiter="\t") if not row[0].startswith("#")}
    for name, frame in frames.items():
        write("requests", name, 6, frame)
    requests = [row for row in rows if row["kind"] == "request"]
    for row in requests[::3]:
        write("requests", f"{row['api']}_v{row['version']}", 60, bytes.fromhex(row["frame_hex"]))
    for (name, kind, version), row in sorted(chosen.items()):
        index, first = next((i, first) for i, (key, first, _) in enumerate(APIS) if key == row["api_key"])
        frame = bytes.fromhex(row["frame_hex"])
        if kind == "response":
            write("responses", f"{name}_v{version}", index, version - first, 30, frame[:4], bytes(4), frame[8:])

    write("proxy_header", "v1", 4, b"PROXY TCP4 10.1.2.3 10.9.9.9 5000 9092\r\n\0\0\0")
    write("proxy_header", "v1_ipv6", 4, b"PROXY TCP6 fd00::1 fd00::2 5000 9092\r\n")
    write("proxy_header", "v1_unknown", 4, b"PROXY UNKNOWN\r\n")
    signature = b"\r\n\r\n\0\r\nQUIT\n"
    write("proxy_header", "v2", 4, signature, b"\x21\x11\0\x0c\x0a\1\2\3\x0a\x09\x09\x09\x13\x88\x23\x84\0\0")
    write("proxy_header", "v2_ipv6", 4, signature, b"\x21\x21\0\x28", bytes(range(40)))
    write("proxy_header", "v2_local", 4, signature, b"\x20\0\0\0")

    for name in ("eu-7.hub.test", "EU.hub.test.", "12.us-2.test", "a.us.test"):
        write("server_names", name.strip("."), name.encode())
    write("server_names", "client_hello", client_hello(b"eu-7.hub.test"))
    write("configuration", "shared_port", SHARED_PORT)

    example = (HERE.parents[1] / "config" / "example.yaml").read_text()
    plain = "\n".join(line for line in example.split("\n") if line.strip() and not line.strip().startswith("#"))
    write("configuration", "example", plain.encode())
    write("configuration", "commented", "\n".join(line.replace("  # ", "  ", 1) for line in example.split("\n")).encode())
    write("configuration", "anchors", b"a: &a [1, {b: *a}]\nversion: 1\nversion: 2\n")

    for number, row in enumerate(json.loads((VECTORS / "state_records.json").read_text())):
        key, value = bytes.fromhex(row["key_hex"]), bytes.fromhex(row.get("value_hex") or "")
        write("state_records", f"{row['type']}_{number}", len(key), int(bool(value)), key, value)

    write("walker", "request_header_huge_tag", 0, 1, 0, frames["F7"][12:])
    write("walker", "response_header", 1, 1, 0, b"\0")
    for name, version in (("S1", 5), ("S1b", 5), ("S2", 4)):
        write("api_versions", name, version, frames[name][4:])


if __name__ == "__main__":
    main()
