"""The README's proxy, with a second entry in `sources`, and a tool that copies each fetched batch."""

import re
import unittest

from tests.end_to_end import admin, kafka, pages, source_topics
from tests.end_to_end.topic_reader import read_batches
from tests.proxy.peers import produce
from tests.support import kafka_wire, ports
from tests.support.process import temporary_directory

INVALID_RECORD = 87
SITES = {name: kafka.Cluster("4.4.0", extra=source_topics.FAST_CLEANER) for name in ("eu", "us")}
HUB = kafka.Cluster("4.4.0")


def setUpModule():
    kafka.start_all([*SITES.values(), HUB])
    for cluster in (*SITES.values(), HUB):
        unittest.addModuleCleanup(cluster.close)


def records_in(batches):
    return [record[1:] for batch in batches for record in batch.read_records()]  # without their offsets


class ReadmeProxy(unittest.TestCase):
    def setUp(self):
        self.ports = {name: ports.free_ports(11) for name in SITES}
        section = pages.Page("README.md", {"hub:9092": HUB.bootstrap[0]}).sections["The proxy"]
        self.check, self.serve, self.health = pages.commands(section)
        head, entry = pages.code_blocks(section, "yaml")[0].split("sources:\n")
        self.assertNotRegex(entry, "batches|transactions")
        self.file = head + "sources:\n" + "".join(self.entry_of(name, entry) for name in SITES)
        self.shell = pages.Shell(temporary_directory("readme-proxy-"))
        self.addCleanup(self.shell.close)

    def entry_of(self, name, entry):
        entry = re.sub(r"(?<=cluster_id: )\S+", SITES[name].cluster_id, entry).replace("name: eu", f"name: {name}")
        entry = entry.replace("0.0.0.0:19092", f"127.0.0.1:{self.ports[name]}").replace("proxy.example", "127.0.0.1")
        return entry.replace("19100", str(self.ports[name] + 1))

    def copy(self, name, batches):
        """Returns the error codes."""
        with kafka_wire.Connection("127.0.0.1", self.ports[name] + 2) as connection:
            for batch in batches:
                connection.send("Produce", 9, produce(batch.data, topic="all"))
            return [connection.receive()["responses"][0]["partition_responses"][0]["error_code"] for _ in batches]

    def fill(self, name):
        """Returns the site's batches without markers: the plain ones, an aborted one and a committed one."""
        site = SITES[name]
        source_topics.create_compacted(site, "compacted")
        site.create_topic("stamped", configs={"message.timestamp.type": "LogAppendTime"})
        site.create_topic("orders")
        source_topics.produce(site, "stamped", source_topics.records(3, name))
        producer = {"producer_id": admin.take_producer_id(site), "producer_epoch": 0, "base_sequence": 0}
        source_topics.produce(site, "orders", source_topics.records(5, name), **producer)
        source_topics.produce_transaction(site, "orders", source_topics.records(5, f"{name} aborted"), commit=False)
        source_topics.produce_transaction(site, "orders", source_topics.records(5, f"{name} committed"))
        plain, aborted, _, committed, _ = read_batches(site, "orders")[0]
        return [plain, *read_batches(site, "compacted")[0], *read_batches(site, "stamped")[0]], aborted, committed

    def test_the_hub_has_exactly_the_committed_records_of_two_colliding_sources(self):
        self.shell.write({"proxy.yaml": self.file})
        self.assertIn(HUB.cluster_id, self.shell.run(self.check[0])[2], "the README's ID is not the hub's")
        self.file = self.file.replace(pages.HUB_ID, HUB.cluster_id)
        self.shell.write({"proxy.yaml": self.file})
        self.shell.expect(*self.check)
        self.shell.expect(*self.serve)
        self.shell.expect(self.health[0], "eu ...: ok\nus ...: ok")
        HUB.create_topic("all")
        batches = {name: self.fill(name) for name in SITES}
        self.assertEqual(1, len({plain[0].producer_id for plain, _, _ in batches.values()}), "they must collide")

        expected = []
        for name, (plain, aborted, _) in batches.items():
            self.assertEqual([0] * len(plain) + [INVALID_RECORD], self.copy(name, [*plain, aborted]))
            *unstamped, stamped = plain
            expected += records_in(unstamped) + [(stamped.max_timestamp, *one[1:]) for one in records_in([stamped])]
        self.assertEqual(expected, records_in(read_batches(HUB, "all")[0]))

        # The log's remedy: the tool now leaves out aborted batches, and its listener says so.
        self.shell.expect("until grep -q '`transactions: committed`' proxy.log; do sleep 0.1; done")
        self.shell.write({"proxy.yaml": self.file.replace("    listen:", "    transactions: committed\n    listen:")})
        self.shell.expect("mirrorpid reload --process $!")
        self.shell.expect(*self.check)
        for name, (_, _, committed) in batches.items():
            self.assertEqual([0], self.copy(name, [committed]))
            expected += records_in([committed])
        self.assertEqual(expected, records_in(read_batches(HUB, "all")[0]))

    def test_with_a_hub_that_a_merge_has_used_check_has_no_warning(self):
        site = SITES["eu"]
        site.create_topic("clicks")
        source_topics.produce(site, "clicks", source_topics.records(3))
        self.shell.expect(f"mirrorpid merge --from {site.bootstrap[0]} --to {HUB.bootstrap[0]} clicks --once")
        self.shell.write({"proxy.yaml": self.file.replace(pages.HUB_ID, HUB.cluster_id)})
        exit_code, *output = self.shell.run(self.check[0])
        self.assertEqual((0, False), (exit_code, "transactions_refused" in str(output)), output)
