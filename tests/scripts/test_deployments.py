"""What docker/ gives to begin with, against the program and against itself: ports and paths stand in several files."""

import json
import re
import subprocess
import textwrap
import unittest

from tests.end_to_end import pages
from tests.support import mirrorpid
from tests.support.authority import Authority
from tests.support.process import temporary_directory

DOCKER = mirrorpid.REPOSITORY / "docker"
KUBERNETES = DOCKER / "kubernetes"


def documents(path):
    """{kind: text} of a file with several resources."""
    return {re.search(r"^kind: (\w+)", text, re.MULTILINE)[1]: text for text in path.read_text().split("\n---\n")}


def configuration(manifests):
    """The file in their pods' annotation."""
    path = temporary_directory("mirrorpid-manifests-") / "mirrorpid.yaml"
    block = re.search(r"^ {8}mirrorpid.yaml: \|\n((?: {10}.*\n)+)", documents(manifests)["Deployment"], re.MULTILINE)
    path.write_text(textwrap.dedent(block[1]))
    return path


def run_check(path):
    """Its warnings are on standard error."""
    command = [mirrorpid.program(), "check", "--format", "json", "--config", path]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


def check(path):
    return json.loads(run_check(path).stdout)


def source_ports(path):
    """Each port that clients of the sources connect to."""
    ports = {int(source["listen"].rpartition(":")[2]) for source in check(path)["sources"]}
    for count, first in re.findall(r"count: (\d+)\s+first_port: (\d+)", path.read_text()):
        ports.update(range(int(first), int(first) + int(count)))
    return ports


def admin_port(path):
    return int(re.search(r"^admin:\n  listen: \S+:(\d+)$", path.read_text(), re.MULTILINE)[1])


class Configurations(unittest.TestCase):
    def test_the_program_finds_nothing_wrong_with_them(self):
        for path in (DOCKER / "mirrorpid.yaml", *(configuration(KUBERNETES / name) for name in ("proxy.yaml", "mirrors.yaml"))):
            with self.subTest(path=path.name):
                self.assertEqual(check(path)["findings"], [])

    def test_the_manual_s_shared_port_needs_the_certificate_that_the_manual_names(self):
        (text,) = pages.code_blocks(pages.Page("docs/proxy.md", {}).sections["Across networks"], "yaml")
        authority = Authority()
        path = authority.directory / "proxy.yaml"
        text = re.sub(r"_file: hub", f"_file: {authority / 'hub'}", text)
        path.write_text(re.sub(r"\w+-ca\.pem", lambda _: Authority() / "ca.pem", text))
        authority.issue("hub", "DNS:*.hub.example", days=90)
        result = run_check(path)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        authority.issue("hub", "DNS:eu.hub.example,DNS:us.hub.example", days=90)
        self.assertIn("does not cover eu-{node}.hub.example", run_check(path).stderr)


class Compose(unittest.TestCase):
    def test_nobody_else_s_machine_reaches_a_port(self):
        published = re.findall(r'^ +ports: \["(.*)"\]$', (DOCKER / "compose.yaml").read_text(), re.MULTILINE)
        self.assertEqual(len(published), 3)
        for port in published:
            self.assertRegex(port, r"^127\.0\.0\.1:\d+:\d+$")

    def test_the_configuration_names_the_clusters_of_the_services(self):
        advertised = re.findall(r"ADVERTISED_LISTENERS: PLAINTEXT://(\S+)", (DOCKER / "compose.yaml").read_text())
        named = re.findall(r'bootstrap_servers: \["(.*?)"\]', (DOCKER / "mirrorpid.yaml").read_text())
        self.assertEqual(set(named), set(advertised))

    def test_prometheus_asks_the_admin_endpoint(self):
        target = f'"mirrorpid:{admin_port(DOCKER / "mirrorpid.yaml")}"'
        self.assertIn(target, (DOCKER / "monitoring" / "prometheus.yaml").read_text())


class Kubernetes(unittest.TestCase):
    def setUp(self):
        self.proxy = documents(KUBERNETES / "proxy.yaml")
        self.config = configuration(KUBERNETES / "proxy.yaml")

    def test_the_service_has_each_port_of_the_sources_and_no_other(self):
        ports = [int(port) for port in re.findall(r"\bport: (\d+)", self.proxy["Service"])]
        self.assertEqual(sorted(ports), sorted(source_ports(self.config)))

    def test_the_network_policy_lets_in_to_each_port_of_the_sources_and_to_no_other(self):
        ports = [int(port) for port in re.findall(r"\{port: (\d+)\}", self.proxy["NetworkPolicy"].partition("from:")[0])]
        self.assertEqual(sorted(ports), sorted(source_ports(self.config)))

    def test_clients_are_told_the_name_of_the_service(self):
        service = re.search(r"^  name: (\S+)", self.proxy["Service"], re.MULTILINE)[1]
        namespace = re.search(r"^namespace: (\S+)", (KUBERNETES / "kustomization.yaml").read_text(), re.MULTILINE)[1]
        told = set(re.findall(r"advertise: (\S+)", self.config.read_text()))
        self.assertEqual(told, {f"{service}.{namespace}.svc"})

    def test_probes_and_prometheus_ask_what_the_program_answers(self):
        paths = re.findall(r'path == "(\S+)"', (mirrorpid.REPOSITORY / "proxy/app/admin/admin.cpp").read_text())
        for name in ("proxy", "mirrors"):
            with self.subTest(name=name):
                resources = documents(KUBERNETES / f"{name}.yaml")
                probes = re.findall(r"httpGet: \{path: (\S+), port: admin\}", resources["Deployment"])
                self.assertEqual(len(probes), 3)
                self.assertLessEqual(set(probes), set(paths))
                port = admin_port(configuration(KUBERNETES / f"{name}.yaml"))
                self.assertIn(f"{{name: admin, containerPort: {port}}}", resources["Deployment"])
                self.assertIn(f"- {{port: {port}}}\n", resources["NetworkPolicy"])
                self.assertIn(f"{{name: admin, port: {port}}}", (KUBERNETES / f"{name}.yaml").read_text())


if __name__ == "__main__":
    unittest.main()
