"""Runs the commands with which the README and the manual's pages open, and compares their output with the page's.

The two guides and the drills have tests of their own for the rest.
"""

import contextlib
import functools
import time
import unittest

from tests.end_to_end import admin, kafka, pages, secured, source_topics
from tests.end_to_end.topic_reader import read_batches
from tests.support import ports
from tests.support.authority import Authority
from tests.support.mapping import JOINED_PRODUCER

SOURCE_IDS = {"eu": "4L6g3nShT-eMCtK--X86sw", "us": "5L6g3nShT-eMCtK--X86sw"}
NODE_PORTS = 10
# The guide's is ./demo.sh, which mirror/test_cutover_demo.py runs.
CHECKED_ELSEWHERE = {"docs/merge-guide.md", "docs/schemas.md"}
CHECKED_HERE = set()


def checks(*names):
    """Marks a test that has to run the commands of these pages."""
    CHECKED_HERE.update(f"docs/{name}" for name in names)

    def decorate(test):
        @functools.wraps(test)
        def run(self):
            test(self)
            self.assertLessEqual(set(names), self.opened)

        return run

    return decorate


class Examples(unittest.TestCase):
    """`kafka-a` is `eu`, and `kafka-b` is `hub`. Port 9092 is the plaintext listener, and 9093 the secured one."""

    def start(self, *names, extra=secured.AUTHORIZER, batch_records=1000):
        self.opened = set()
        authority = Authority()
        authority.issue("broker")
        authority.issue("proxy")
        extra = extra | source_topics.FAST_CLEANER
        ids = SOURCE_IDS | {"hub": pages.HUB_ID}
        self.clusters = {
            name: secured.SecuredCluster(pages.VERSION, authority, 0, cluster_id=ids[name], extra=extra)
            for name in (*names, "hub")
        }
        kafka.start_all(list(self.clusters.values()))
        for cluster in self.clusters.values():
            self.addCleanup(cluster.close)
        self.source, self.hub = self.clusters["eu"], self.clusters["hub"]
        for name in names:
            self.clusters[name].create_topic("orders")
            records = source_topics.records(1000, name)
            batch = {"producer_id": 5, "producer_epoch": 0, "timestamp": int(time.time() * 1000)}
            for first in range(0, len(records), batch_records):
                part = records[first:first + batch_records]
                source_topics.produce(self.clusters[name], "orders", part, base_sequence=first, **batch)
        admin.commit(self.source, "billing", "orders", {0: 700})
        varying = rf"{pages.SALT}|\d+ s( ago|$)"  # the latter is the age of a report
        self.shell = self.enterContext(contextlib.closing(pages.Shell(authority.directory, varying)))

        port = ports.free_ports(2 + NODE_PORTS)
        self.replacements = {
            "127.0.0.1:9464": f"127.0.0.1:{port}",
            "0.0.0.0:19092": f"127.0.0.1:{port + 1}",
            "proxy.example, first_port: 19100": f"127.0.0.1, first_port: {port + 2}",
            ".example, first_port: 19100": f".example, first_port: {port + 2}",
            "/secrets": f"{authority.directory}/secrets",
        }
        for name, cluster in (self.clusters | {"kafka-a": self.source, "kafka-b": self.hub}).items():
            self.replacements[f"{name}:9092"] = cluster.bootstrap[0]
            self.replacements[f"{name}:9093"] = cluster.login_bootstrap("secure")[0]
        self.login = pages.opening_commands("docs/authentication.md")[0][1]

    def page(self, path):
        return pages.Page(path, self.replacements)

    def write_file_of(self, path, name):
        self.shell.write({name: pages.code_blocks(self.page(path).text, "yaml")[0]})

    def run_opening(self, name):
        for command, sample in pages.opening_commands(f"docs/{name}", self.replacements):
            self.shell.expect(command, sample)
        self.opened.add(name)

    def run_mirrorpid(self, words):
        for old, new in self.replacements.items():
            words = words.replace(old, new)
        self.shell.expect(f"mirrorpid {words}\n")

    def stop_services(self):
        self.shell.expect("kill $(jobs -p); wait")

    @checks("merge.md", "state-topic.md", "deployment.md", "monitoring.md", "runbook.md", "proxy.md", "mirror-maker.md")
    @checks("authentication.md", "permissions.md", "install.md", "drills.md", "groups.md", "following.md")
    def test_merging(self):
        self.start("eu", "us", batch_records=40)  # small enough to be joined
        self.shell.expect(*pages.opening_commands("docs/install.md")[-1])  # tests/installation builds a clone
        self.opened.add("install.md")
        self.run_opening("drills.md")
        self.run_opening("commands.md")
        self.shell.write({f"{name}.properties": self.login for name in self.clusters})
        self.write_file_of("docs/merge-guide.md", "mirrorpid.yaml")
        self.run_opening("permissions.md")

        for name, source_id in SOURCE_IDS.items():  # the guide's ids, whose regions collide
            source = f"--from {name}:9092 --source-id {source_id}"
            self.run_mirrorpid(f"merge {source} --to hub:9092 orders --into collided --batches keep --once")
        readme = self.page("README.md").sections["Merge clusters"]
        self.shell.write({"mirrorpid.yaml": pages.code_blocks(readme, "yaml")[0]})
        self.run_opening("state-topic.md")

        dry_run, (merge, summary) = pages.commands(readme)
        self.shell.expect(*dry_run)
        screen = self.shell.expect(f"script -qec '{merge}' /dev/null", summary)  # on a terminal
        self.shell.expect(screen.splitlines()[-1], "...\n1000 records once and in order")
        producers = {batch.producer_id % 2**31 for batch in read_batches(self.hub, "all-orders")[0]}
        self.assertEqual(producers, {JOINED_PRODUCER})
        self.run_opening("groups.md")
        self.hub.delete_topic("all-orders")  # each page begins without it
        self.run_opening("merge.md")
        self.shell.follow(self.page("docs/merge.md"), "Checking a merge")
        self.hub.delete_topic("all-orders")
        operations = (secured.CREATE, secured.READ, secured.WRITE, secured.DESCRIBE_CONFIGS)
        secured.allow(self.hub, {secured.TOPIC: operations, secured.CLUSTER: [secured.DESCRIBE]})
        self.run_opening("authentication.md")

        admin.commit(self.source, "billing-eu", "orders", {0: 700})
        self.write_file_of("docs/following.md", "mirrorpid.yaml")
        self.run_mirrorpid("serve --config mirrorpid.yaml 2> serve.log &")
        self.run_opening("following.md")
        self.stop_services()
        self.hub.delete_topic("eu.orders")
        self.shell.write({"mirrorpid.yaml": pages.code_blocks(readme, "yaml")[0]})

        self.run_opening("configuration.md")
        self.run_opening("deployment.md")
        self.run_mirrorpid("serve --config mirrorpid.yaml 2> serve.log &")
        self.run_opening("monitoring.md")
        self.run_opening("runbook.md")
        self.stop_services()
        (example,) = pages.code_blocks(self.page("docs/mirror-maker.md").text, "properties")
        self.shell.write({"mm2.properties": example})
        self.run_opening("mirror-maker.md")
        self.hub.delete_topic("__mirror_state")  # the page shows a first start, and this topic marks an upgrade
        self.write_file_of("README.md", "proxy.yaml")
        self.run_opening("proxy.md")

    @checks("platforms.md", "mirror.md", "failover.md")
    def test_mirroring_and_an_emergency(self):
        self.start("eu", "us", extra={})
        self.run_opening("platforms.md")
        self.run_opening("mirror.md")
        self.shell.follow(self.page("docs/mirror.md"), "Readiness", "Verifying a copy")
        self.clusters["us"].create_topic("visits")
        self.run_mirrorpid("mirror --from us:9092 --to hub:9092 visits --once")

        self.source.kill(1)
        status, failover = pages.commands(self.page("docs/failover.md").sections["In an emergency"])
        self.shell.expect(*status, exit_code=3)
        self.assertNotIn("visits", self.shell.expect(*failover))  # its source is healthy
        self.opened.add("failover.md")
        self.assertEqual(admin.committed(self.hub, "billing", "orders"), {0: 700})

    @checks("acl-sync.md")
    def test_copying_acls(self):
        self.start("eu")
        secured.allow(self.source, {secured.TOPIC: (secured.READ, secured.WRITE)}, "User:shop", "orders")
        self.source.create_topic("later")  # a broker that knows this topic has the ACLs too
        self.run_opening("acl-sync.md")

    @checks("migrate.md")
    def test_a_promotion(self):
        self.start("eu")
        self.run_opening("migrate.md")

    @checks("logins.md", "switch.md")
    def test_switching(self):
        self.start("eu", extra={})
        self.shell.write({"a.properties": self.login, "b.properties": self.login})
        for user in ("billing", "shop"):
            login = self.login.replace("=mirror", f"={user}")
            self.shell.write({f"secrets/{folder}/{user}.properties": login for folder in "ab"})
            for cluster in self.clusters.values():
                scram = ("--user", user, "--add-config", f"SCRAM-SHA-512=[password={secured.PASSWORD}]")
                cluster.tool("ConfigCommand", "--bootstrap-server", cluster.bootstrap[0], "--alter", *scram)
        self.write_file_of("docs/logins.md", "mirrorpid.yaml")
        self.run_opening("logins.md")

        for name in ("mirrorpid.yaml", "switch.yaml"):
            self.write_file_of("docs/switch.md", name)
        self.run_mirrorpid("serve --config mirrorpid.yaml 2> serve.log &")
        self.run_mirrorpid("status --config mirrorpid.yaml")
        self.run_opening("switch.md")
        self.run_mirrorpid("reverse --config mirrorpid.yaml --yes")
        self.run_mirrorpid("status --config mirrorpid.yaml")
        self.replacements |= {"kafka-a:9092": self.hub.bootstrap[0], "kafka-b:9092": self.source.bootstrap[0]}
        self.shell.expect(*pages.commands(self.page("README.md").text)[-1])

    def test_no_task_page_is_left_out(self):
        self.assertEqual(CHECKED_HERE | CHECKED_ELSEWHERE, set(pages.task_pages()))


if __name__ == "__main__":
    unittest.main()
