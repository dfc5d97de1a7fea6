"""`groups move` under the manual's ACLs, with a Java application that reads two sites."""

import concurrent.futures
import json
import pathlib
import re
import threading

from tests.end_to_end import admin, jvm, secured
from tests.end_to_end.merge import guide_sites, merging
from tests.end_to_end.merge.merge_case import write
from tests.support.findings import codes_of, problems_in
from tests.support.process import Process, temporary_directory, wait_until

PARTITIONS = 2


class GroupMoves(guide_sites.GuideCase):
    versions = ("4.0.2", "4.4.0", "4.4.0")  # the consumer protocol needs Kafka 4

    def start_application(self, clusters, **settings):
        classes = jvm.compile_class("4.4.0", pathlib.Path(__file__).with_name("SiteReader.java"))
        self.running = []
        for cluster in clusters:
            file = temporary_directory("reader-") / "properties"
            properties = {"bootstrap.servers": cluster.bootstrap[0], "auto.offset.reset": "none", **settings}
            properties |= {"group.id": self.name, "group.protocol": self.name}
            file.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
            command = [*jvm.command("4.4.0", "-Xmx128m", classes=classes), "SiteReader", file, self.name]
            self.running.append(Process(command, file.with_name("log")))
            self.addCleanup(self.running[-1].kill)
        self.readers += self.running
        wait_until(lambda: all(one.log().count("read site") > 20 for one in self.running), merging.TIMEOUT, "records")

    def stop_application(self):
        for reader in self.running:
            reader.terminate()

    def received(self):
        return [value for reader in self.readers for value in re.findall(r"(?m)^read (site .*)$", reader.log())]

    def produce_until(self, stop):
        written = []
        while not stop.wait(0.05):
            for site in (self.eu, self.us):
                written.append(f"site {site.cluster_id} {len(written)}")
                write(site, self.name, written[-1:], partition=len(written) // 2 % PARTITIONS)
        return written

    def move(self, exit_code, *words):
        command = "groups", "move", "--config", self.file, "--groups", self.name, "--format", "json", *words
        (group,) = json.loads(self.run_program(exit_code, *command).stdout)["groups"]
        return group

    def refusals(self, *words):
        return set(codes_of(problems_in(self.move(3, *words, "--yes"))))

    def allow_group(self, operation, *clusters):
        for cluster in clusters:
            secured.allow(cluster, {secured.GROUP: [operation]}, name=self.name)
            self.grant(f"{self.name}-{operation}", cluster)  # returns once the broker has the earlier ACL too

    def move_and_return(self, protocol):
        self.name, self.readers, sites = protocol, [], (self.eu, self.us)
        for site in sites:
            site.create_topic(self.name, PARTITIONS)
        self.grant(self.name, *sites, self.hub)
        self.write_file(merges=[self.job("eu", self.name, batches="keep"), self.job("us", self.name)])
        self.addCleanup(merging.start("serve", "--config", self.file).kill)
        stop = threading.Event()
        producing = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(self.produce_until, stop)
        self.addCleanup(stop.set)

        self.start_application(sites, **{"auto.offset.reset": "earliest"})
        wait_until(lambda: all(admin.committed(one, self.name, self.name) for one in sites), merging.TIMEOUT, "commits")
        self.assertEqual(self.refusals(), {"not_checked"})
        self.allow_group(secured.DESCRIBE, *sites)
        self.allow_group(secured.READ, self.hub)
        self.assertEqual(self.refusals(), {"members"})
        self.stop_application()
        self.assertFalse(self.move(0, "--dry-run")["committed"] or self.move(1)["committed"])
        self.assertEqual(admin.committed(self.hub, self.name, self.name), {})
        moved = self.move(0, "--yes")
        self.assertEqual(self.move(0, "--yes")["offsets"], moved["offsets"])

        self.start_application([self.hub])
        self.assertIn("target_members", self.refusals())
        self.stop_application()
        self.assertEqual(self.refusals(), {"has_offsets"})
        self.assertEqual(self.refusals("--back"), {"not_checked"})
        self.allow_group(secured.READ, *sites)
        self.assertEqual(self.move(0, "--back", "--yes")["reread"], 0)

        self.start_application(sites)
        stop.set()
        written = producing.result()
        wait_until(lambda: set(written[-2 * PARTITIONS :]) <= set(self.received()), merging.TIMEOUT, "the last records")
        self.assertEqual(set(self.received()), set(written))
        self.assertEqual(len(self.received()) - len(written), moved["reread"])

    def test_the_classic_protocol(self):
        self.move_and_return("classic")

    def test_the_consumer_protocol(self):
        self.move_and_return("consumer")
