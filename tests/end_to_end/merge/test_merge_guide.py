"""Runs docs/merge-guide.md on clusters with TLS, SCRAM and ACLs, and then the backup of docs/state-topic.md.

Only addresses and paths are changed. tests/end_to_end/mirror/test_cutover_demo.py checks the guide's first section.
"""

import contextlib
import json
import re
import shlex
import time
import unittest
import uuid

from tests.end_to_end import admin, kafka, secured
from tests.end_to_end.merge import image
from tests.end_to_end.pages import HUB_ID, SALT, VERSION, Page, Shell, code_blocks
from tests.end_to_end.source_topics import produce, records
from tests.end_to_end.topic_reader import read_batches
from tests.support import ports
from tests.support.authority import Authority

SOURCE_IDS = {"eu": "4L6g3nShT-eMCtK--X86sw", "us": "5L6g3nShT-eMCtK--X86sw"}
HUB_PRODUCER = r"(?<=producerId: )\d+"  # the state topic's writers have taken some IDs before
NODE_PORTS = 10


class Arithmetic(unittest.TestCase):
    def test_the_region_and_the_salt_of_the_design_give_the_guides_ids(self):
        design, guide, state = (Page(f"docs/{name}.md", {}).text for name in ("design", "merge-guide", "state-topic"))
        rows = re.findall(r"(?m)^\w+: producer 5 .* (0x\w{8}) +(0x\w{16})$", design)
        self.assertEqual(len(rows), 2)
        for region, mapped in rows:
            self.assertEqual(1 << 63 | int(region, 16) << 31 | 5, int(mapped, 16))
            self.assertIn(f"producerId: {int(mapped, 16) - 2**64}", guide)
        addition = re.search(r"(0x\w+) \+ (0x\w+) += +(0x\w+)", design)
        natural, low_bits, salted = (int(word, 16) for word in addition.groups())
        self.assertEqual(int(re.search(r"salt (-?\d+),", state)[1]) % 2**32, low_bits)
        self.assertEqual((natural + low_bits) % 2**32, salted)
        listed = f"region {salted} ({salted:#x}), id {int(rows[1][1], 16) - 2**64} {rows[1][1]}"
        self.assertIn(listed, state)
        self.assertEqual([int(region, 16) for region, _ in rows], [natural, salted])


class Guide(unittest.TestCase):
    def setUp(self):
        authority = Authority()
        authority.issue("broker")
        authority.issue("proxy")
        self.clusters = {
            name: secured.SecuredCluster(VERSION, authority, 0, cluster_id=cluster_id, extra=secured.AUTHORIZER)
            for name, cluster_id in (SOURCE_IDS | {"hub": HUB_ID}).items()
        }
        self.hub, self.archive = self.clusters["hub"], kafka.Cluster(VERSION)
        kafka.start_all([*self.clusters.values(), self.archive])
        for cluster in (*self.clusters.values(), self.archive):
            self.addCleanup(cluster.close)
        for name in SOURCE_IDS:
            self.clusters[name].create_topic("orders")
            self.write_as_producer_5(name, 0)
        self.shell = self.enterContext(contextlib.closing(Shell(authority.directory, f"{SALT}|{HUB_PRODUCER}")))
        self.prepare_page()

    def write_as_producer_5(self, name, sequence):
        producer = {"producer_id": 5, "producer_epoch": 0, "base_sequence": sequence}
        produce(self.clusters[name], "orders", records(1000, name), timestamp=int(time.time() * 1000), **producer)

    def prepare_page(self):
        port = ports.free_ports(2 + NODE_PORTS)
        self.container = f"mirrorpid-test-{uuid.uuid4().hex}"
        # The administrator is the super user of the plaintext listener.
        replacements = {"$cluster:9093": "${plaintext[$cluster]}"}
        for name, cluster in self.clusters.items():
            replacements[f"{name}:9093 --command-config admin"] = f"{cluster.bootstrap[0]} --command-config admin"
            replacements[f"{name}:9093"] = cluster.login_bootstrap("secure")[0]
        replacements |= {
            "/var/lib/hub": f"{self.hub.directory}/data-1",
            "127.0.0.1:9464": f"127.0.0.1:{port}",
            "0.0.0.0:19092": f"127.0.0.1:{port + 1}",
            "proxy.example:19092": f"127.0.0.1:{port + 1}",
            "proxy.example, first_port: 19100": f"127.0.0.1, first_port: {port + 2}",
            "/etc/mirrorpid mirrorpid)": f"/etc/mirrorpid {shlex.join(image.LIMITS)} {image.NAME})",
            "--name merge": f"--name {self.container}",
            "stop merge && docker rm merge": f"stop {self.container} && docker rm {self.container}",
        }
        self.page = Page("docs/merge-guide.md", replacements)
        (login,), (merges, proxy) = (code_blocks(self.page.text, kind) for kind in ("properties", "yaml"))
        self.shell.write({"mirrorpid.yaml": merges, "proxy.yaml": proxy})
        for name in self.clusters:
            self.shell.write({f"{name}.properties": login, f"admin-{name}.properties": ""})
        addresses = " ".join(f"[{name}]={cluster.bootstrap[0]}" for name, cluster in self.clusters.items())
        self.shell.expect(f"declare -A plaintext=({addresses})")

    def follow(self, *titles):
        self.shell.follow(self.page, *titles)

    def salted_id(self):
        state = json.loads(self.shell.expect("mirrorpid state list --config mirrorpid.yaml --format json"))
        (salt,) = state["assignments"]
        return int(salt["mapped"])

    def stored_ids(self, cluster):
        return [batch.producer_id for batch in read_batches(cluster, "all-orders")[0]]

    def merge_in_a_container(self):
        image.build()
        self.addCleanup(image.run, *image.PODMAN, "rm", "--force", "--ignore", self.container)
        self.shell.expect(f'docker() {{ {shlex.join(image.PODMAN)} "$@"; }}; chmod go+rx .')
        self.follow("Merge in a container")

    def merge_the_hub_on(self):
        self.shell.expect(
            f"kafka-acls.sh --bootstrap-server {self.hub.bootstrap[0]} --add --allow-principal User:mirror"
            " --resource-pattern-type prefixed --group mirrorpid-merge- --operation Read"
        )
        self.shell.expect(
            f"mirrorpid merge --from {self.hub.login_bootstrap('secure')[0]} --source-config hub.properties"
            f" --source-id hub --to {self.archive.bootstrap[0]} all-orders --once --accept open_copy:all-orders",
            "... info all is copied records=2000 stopped_partitions=0 refused_topics=0 ...\n",
        )

    def back_up_and_restore(self):
        page = Page("docs/state-topic.md", {"hub:9093": self.hub.bootstrap[0]})
        salted = self.salted_id()
        self.shell.follow(page, "Backup", "Restore")
        self.assertEqual(self.salted_id(), salted)

        # In an empty state topic, the source that comes first would get the natural ID.
        self.write_as_producer_5("us", 1000)
        self.shell.expect('mirrorpid merge "${from_us[@]}" "${to_hub[@]}" --once')
        self.assertEqual(self.stored_ids(self.hub)[-1], salted)

    def test_every_command_prints_what_the_guide_says(self):
        self.shell.follow(Page("docs/design.md", {}), "")
        self.follow("Grant access", "Merge with one line", "Merge from a file")
        for name, offset in (("eu", 1000), ("us", 300)):
            admin.commit(self.clusters[name], "billing", "orders", {0: offset})
        self.follow("Check the result", "Move an application")
        self.shell.follow(Page("docs/state-topic.md", {}), "")
        self.assertEqual(self.stored_ids(self.hub)[1], self.salted_id())
        with self.subTest("in a container"):
            self.merge_in_a_container()
        self.shell.expect("kill $(jobs -p); wait")  # if the container was skipped
        self.merge_the_hub_on()
        self.assertEqual(self.stored_ids(self.archive), self.stored_ids(self.hub))
        self.follow("Another tool, through a listener")
        self.assertIn(self.stored_ids(self.hub)[-2], range(1000))
        with self.subTest("backup"):
            self.back_up_and_restore()


if __name__ == "__main__":
    unittest.main()
