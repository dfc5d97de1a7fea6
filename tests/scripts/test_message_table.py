"""scripts/make_message_table.py, on a checkout with invented messages."""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

from scripts import make_message_table


def field(name, kind, versions="0+", **more):
    return {"name": name, "type": kind, "versions": versions, "about": "A sentence.", **more}


class MessageTable(unittest.TestCase):
    def setUp(self):
        self.checkout = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.table = self.checkout / "table.tsv"

    def define(self, name, key, *fields, **more):
        kind = "request" if name.endswith("Request") else "response"
        message = {"apiKey": key, "type": kind, "name": name, "validVersions": "0-2", "flexibleVersions": "1+"}
        folder = self.checkout / make_message_table.DEFINITIONS
        folder.mkdir(parents=True, exist_ok=True)
        (folder / f"{name}.json").write_text("  // A comment.\n" + json.dumps(message | {"fields": fields} | more))

    def run_script(self, *names):
        command = [sys.executable, make_message_table.__file__, "--table", self.table, self.checkout, *names]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)

    def test_only_the_layout_is_kept(self):
        self.define(
            "PingRequest",
            7,
            field("Client", "string", flexibleVersions="none", nullableVersions="0+", entityType="groupId"),
            field("Hops", "[]Hop", fields=[field("Owners", "[]int64", "1-2", entityType="producerId")]),
            field("Last", "Place", "2+", tag=0, taggedVersions="2+", nullableVersions="2+", default="null"),
            commonStructs=[{"name": "Place", "versions": "2+", "fields": [field("Port", "uint16")]}],
        )
        self.assertEqual(self.run_script("PingRequest").stderr, "")
        expected = [
            "PingRequest\trequest\t0-2\tapiKey=7 flexibleVersions=1+",
            ".Client\tstring\t0+\tflexibleVersions=none",
            ".Hops\t[]struct\t0+",
            "..Owners\t[]int64\t1-2\tentityType=producerId",
            ".Last\tstruct\t2+\ttag=0 taggedVersions=2+ nullableVersions=2+",
            "..Port\tuint16\t0+",
        ]
        self.assertEqual(self.table.read_text().removeprefix(make_message_table.HEADER).splitlines(), expected)

    def test_messages_stay_and_those_of_brokers_with_producer_ids_are_added(self):
        self.table.write_text("OldRequest\trequest\t0\n")
        self.define("OldRequest", 1, listeners=["broker"])
        self.define("NewRequest", 2, listeners=["broker"])
        self.define("NewResponse", 2, field("Rows", "[]Row", fields=[field("NextProducerId", "int64")]))
        self.define("QuorumRequest", 3, field("ProducerId", "int64"), listeners=["controller"])
        self.assertEqual(self.run_script().stderr, "")
        self.assertEqual(make_message_table.names_in(self.table.read_text()), {"OldRequest", "NewResponse"})

    def test_a_wrong_checkout_or_name_leaves_the_table_alone(self):
        self.table.write_text("OldRequest\trequest\t0\n")
        self.assertIn("has no message definitions", self.run_script().stderr)
        self.define("PingRequest", 7)
        result = self.run_script("PongRequest")
        self.assertEqual(result.returncode, 1)
        self.assertIn("does not define OldRequest, PongRequest", result.stderr)
        self.assertEqual(self.table.read_text(), "OldRequest\trequest\t0\n")


if __name__ == "__main__":
    unittest.main()
