#!/usr/bin/env python3
"""Rewrites tests/vectors/kafka_messages.tsv from Apache Kafka's message definitions.

The table keeps the messages that it has, and gains those that are named, and every message between a client and a
broker that has a producer id. It holds only what tests/codec/messages_test.cpp compares with the tables in codec/.
"""

import argparse
import json
import re
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

Definition = Mapping[str, Any]  # of a message, a struct or a field

TABLE = Path(__file__).resolve().parents[1] / "tests/vectors/kafka_messages.tsv"
DEFINITIONS = "clients/src/main/resources/common/message"
HEADER = """\
# The layout of Apache Kafka's messages, written by scripts/make_message_table.py. A dot is one level of nesting.
# name\ttype\tversions\tattributes
"""


def read_definitions(folder: Path) -> dict[str, Definition]:
    """The files are JSON with comment lines."""
    texts = (re.sub(r"(?m)^\s*//.*", "", path.read_text(encoding="utf-8")) for path in folder.glob("*.json"))
    return {message["name"]: message for message in map(json.loads, texts)}


def names_in(table: str) -> set[str]:
    return set(re.findall(r"(?m)^(\w+)\t", table))


def is_producer_id(field: Definition) -> bool:
    return field.get("entityType") == "producerId" or "ProducerId" in field["name"]


def has_producer_id(definition: Definition) -> bool:
    members = [*definition.get("fields", []), *definition.get("commonStructs", [])]
    return any(is_producer_id(member) or has_producer_id(member) for member in members)


def names_with_producer_ids(messages: Mapping[str, Definition]) -> set[str]:
    """Leaves out the APIs that only controllers serve. Only a request lists its listeners."""
    served = {one["apiKey"] for one in messages.values() if "broker" in one.get("listeners", [])}
    return {name for name, one in messages.items() if one.get("apiKey") in served and has_producer_id(one)}


def row(name: str, kind: str, versions: str, definition: Definition, attributes: Iterable[str]) -> str:
    present = " ".join(f"{key}={definition[key]}" for key in attributes if key in definition)
    return f"{name}\t{kind}\t{versions}\t{present}".rstrip() + "\n"


def field_rows(fields: Iterable[Definition], structs: Mapping[str, Definition], depth: int) -> Iterator[str]:
    """A common struct is written out wherever it is used."""
    for field in fields:
        element = field["type"].removeprefix("[]")
        members = structs.get(element, field).get("fields")
        kind = field["type"] if members is None else field["type"].replace(element, "struct")
        attributes = ["tag", "taggedVersions", "flexibleVersions"]
        if kind == "struct":  # no other type changes its layout by being nullable
            attributes.append("nullableVersions")
        if field.get("entityType") == "producerId":
            attributes.append("entityType")
        yield row("." * depth + field["name"], kind, field["versions"], field, attributes)
        yield from field_rows(members or [], structs, depth + 1)


def make_table(messages: Iterable[Definition]) -> str:
    rows = [HEADER]
    for one in messages:
        rows.append(row(one["name"], one["type"], one["validVersions"], one, ["apiKey", "flexibleVersions"]))
        rows += field_rows(one["fields"], {struct["name"]: struct for struct in one.get("commonStructs", [])}, 1)
    return "".join(rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path, help="a checkout of https://github.com/apache/kafka")
    parser.add_argument("names", nargs="*", metavar="MESSAGE", help="a message to add, such as HeartbeatResponse")
    parser.add_argument("--table", type=Path, default=TABLE, help="the file to rewrite")
    options = parser.parse_args()

    folder = options.checkout / DEFINITIONS
    messages = read_definitions(folder)
    if not messages:
        sys.exit(f"{folder} has no message definitions")
    names = set(options.names) | names_with_producer_ids(messages)
    if options.table.exists():
        names |= names_in(options.table.read_text())
    if unknown := names - messages.keys():
        sys.exit(f"{folder} does not define {', '.join(sorted(unknown))}")
    options.table.write_text(make_table(messages[name] for name in sorted(names)))


if __name__ == "__main__":
    main()
