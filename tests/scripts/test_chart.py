"""The Helm chart: its checks of the values, what it renders, and its installation into an API server on loopback."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest

from tests.scripts.test_deployments import DOCKER, KUBERNETES, check, configuration, documents, run_check
from tests.support import mirrorpid, ports
from tests.support.authority import Authority
from tests.support.process import Process, temporary_directory, wait_until

CHART = DOCKER / "chart"
EXAMPLES = sorted((CHART / "examples").glob("*.yaml"))
MERGES = CHART / "examples" / "merges.yaml"
GATEWAY = CHART / "examples" / "gateway.yaml"
# The API server knows no routes by itself. This definition lets it store them, but checks none of their fields.
ROUTE_DEFINITION = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {
        "name": "tlsroutes.gateway.networking.k8s.io",
        "annotations": {"api-approved.kubernetes.io": "unapproved, a stand-in for tests"},
    },
    "spec": {
        "group": "gateway.networking.k8s.io",
        "scope": "Namespaced",
        "names": {"kind": "TLSRoute", "plural": "tlsroutes"},
        "versions": [
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
            }
        ],
    },
}
EVERYTHING = {
    "secrets": {"env": ["passwords"], "files": ["tls"]},
    "serviceAccount": {"annotations": {"eks.amazonaws.com/role-arn": "arn:aws:iam::123456789012:role/mirror"}},
    "image": {"pullSecrets": ["registry"]},
    "service": {"type": "LoadBalancer", "loadBalancerSourceRanges": ["10.0.0.0/8"]},
    "env": {"AWS_REGION": "eu-west-1"},
    "podAnnotations": {"team": "platform"},
    "podSecurityContext": {"fsGroup": None, "runAsUser": 1000680000},
    "podLabels": {"team": "platform"},
    "affinity": {"nodeAffinity": {}},
    "podDisruptionBudget": {"maxUnavailable": "34%"},
    "networkPolicy": {"enabled": True, "clientNamespaces": ["apps"], "egressPorts": [443]},
    "nodeSelector": {"pool": "kafka"},
    "tolerations": [{"key": "kafka", "operator": "Exists"}],
    "config": {
        "switch": {"pipelining": False, "peer": {"bootstrap_servers": ["b-1.example:9098", "b-2.example:9098"]}},
        "sources": [
            {
                "name": "apps",
                "listen": "0.0.0.0:19092",
                "nodes": {
                    "map": {"1": "a.example:19101", "1001": {"advertise": "a.example:443", "listen_port": 19102}}
                },
            }
        ],
    },
}


def require(package, program):
    """Skips unless the program is installed, or micromamba can add its package from conda-forge to the cache."""
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
    prefix = cache / "mirrorpid" / "conda" / package
    os.environ["PATH"] += f"{os.pathsep}{prefix / 'bin'}"
    if not shutil.which(program) and shutil.which("micromamba"):
        command = ["micromamba", "create", "--yes", "--prefix", prefix, "--channel", "conda-forge", package]
        subprocess.run(command, capture_output=True, timeout=900, check=False)
    if not shutil.which(program):
        raise unittest.SkipTest(f"needs {program}")


def setUpModule():
    require("kubernetes-helm=4.2", "helm")


def helm(*arguments):
    return subprocess.run(["helm", *arguments], capture_output=True, text=True, timeout=300, check=False)


def values_file(values):
    path = temporary_directory("mirrorpid-chart-") / "values.json"
    path.write_text(json.dumps(values))
    return path


def all_values():
    """Helm's options for each example, and for the last one with all other settings."""
    return [*(("-f", example) for example in EXAMPLES), ("-f", EXAMPLES[-1], "-f", values_file(EVERYTHING))]


def named_source(name, advertise, listen="0.0.0.0:9443"):
    tls = {"server_names": [f"{name}.hub.example"]}
    return {"name": name, "listen": listen, "nodes": {"advertise": advertise}, "tls": tls}


def with_mounts(manifests):
    """The pods' file, with certificates for *.hub.example, and a folder of one user in place of each other Secret."""
    path = configuration(manifests)
    authority = Authority()
    authority.issue("hub", "DNS:*.hub.example", days=90)
    files = {"hub-tls/tls.crt": "hub.pem", "hub-tls/tls.key": "hub.key"}
    for mounted, name in files.items():
        path.write_text(re.sub(f"/etc/mirrorpid-secrets/{mounted}", authority / name, path.read_text()))
    client_ca = r"/etc/mirrorpid-secrets/client-cas/\S+"
    path.write_text(re.sub(client_ca, lambda _: Authority() / "ca.pem", path.read_text()))
    for mount in re.findall(r'mountPath: "(/etc/mirrorpid-secrets/[^"]+)"', manifests.read_text()):
        folder = temporary_directory("mirrorpid-secret-")
        (folder / "billing.properties").write_text(
            "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.username=billing\nsasl.password=secret\n"
        )
        path.write_text(path.read_text().replace(mount, str(folder)))
    return path


class Chart(unittest.TestCase):
    def render(self, *options):
        result = helm("template", "apps", CHART, "--kube-version", "1.30.0", *options)
        self.assertEqual(result.returncode, 0, result.stderr)
        path = temporary_directory("mirrorpid-chart-") / "manifests.yaml"
        path.write_text(result.stdout)
        return path

    def test_it_passes_lint_and_its_configuration_passes_check(self):
        for options in all_values():
            with self.subTest(options=options):
                lint = helm("lint", "--strict", "--kube-version", "1.30.0", CHART, *options)
                self.assertEqual(lint.returncode, 0, lint.stdout)
                self.assertEqual(check(with_mounts(self.render(*options)))["findings"], [])

    def test_the_service_follows_a_map_of_nodes(self):
        service = documents(self.render(*all_values()[-1]))["Service"]
        self.assertIn("port: 19101, targetPort: 19101}", service)
        self.assertIn("port: 443, targetPort: 19102}", service)

    def ports_of(self, resources):
        """The Service's ports with their targets, the container's ports, and those that the network policy admits."""
        return (
            re.findall(r"port: (\d+), targetPort: (\d+)}", resources["Service"]),
            re.findall(r"containerPort: (\d+)}", resources["Deployment"]),
            re.findall(r"port: (\d+)}", resources["NetworkPolicy"].partition("egress:")[0]),
        )

    def test_sources_that_are_routed_by_name_share_one_port(self):
        for values in ({}, {"tlsRoute": None, "service": {"type": "LoadBalancer"}}):
            with self.subTest(values=values):
                path = self.render("-f", GATEWAY, "-f", values_file(values))
                expected = [("443", "9443")], ["9464", "9443"], ["9443", "9464"]
                self.assertEqual(self.ports_of(documents(path)), expected)
                self.assertEqual("TLSRoute" in documents(path), not values)
                self.assertIn("advertise: eu-{node}.hub.example:443", configuration(path).read_text())
                self.assertEqual(run_check(with_mounts(path)).stderr, "")

    def test_a_shared_port_defaults_to_that_of_listen_and_can_stand_beside_ranges(self):
        ranged = {"name": "apps", "listen": "0.0.0.0:19092", "nodes": {"first_port": 19100, "count": 1}}
        sources = [named_source("eu", "eu-{node}.example"), ranged, named_source("us", "us-{node}.example:9443")]
        resources = documents(self.render("-f", GATEWAY, "-f", values_file({"config": {"sources": sources}})))
        self.assertEqual(self.ports_of(resources)[0], [("9443", "9443"), ("19092", "19092"), ("19100", "19100")])
        self.assertIn("{name: mirrorpid-apps, port: 9443}", resources["TLSRoute"])

    def test_the_route_leads_all_names_to_the_service(self):
        def route(values):
            return documents(self.render("-f", GATEWAY, "-f", values_file(values)))["TLSRoute"]

        def hostnames(values):
            return json.loads(re.search("hostnames: (.*)", route(values))[1])

        self.assertIn("{name: kafka, port: 443}", route({"service": {"name": "kafka"}}))
        self.assertIn('parentRefs: [{"name":"public","namespace":"gateways","sectionName":"kafka"}]', route({}))
        self.assertEqual(hostnames({}), ["*.hub.example"])
        deep = {"config": {"sources": [named_source("eu", "b{node}-x.EU.hub.example:443")]}}
        self.assertEqual(hostnames(deep), ["*.eu.hub.example", "eu.hub.example"])
        nested = [named_source("eu", "b{node}.eu.hub.example:443"), named_source("us", "us-{node}.hub.example:443")]
        self.assertEqual(hostnames({"config": {"sources": nested}}), ["*.hub.example"])
        variable = {"config": {"sources": [named_source("eu", "eu-{node}.${DOMAIN}:443")]}}
        self.assertEqual(hostnames(variable | {"tlsRoute": {"hostnames": ["*.example"]}}), ["*.example"])

    def test_no_route_has_more_than_the_16_names_that_gateway_api_allows(self):
        sites = [f"site{number}" for number in range(20)]
        sources = [named_source(site, f"b{{node}}.{site}.hub.example:443") for site in sites]
        text = self.render("-f", GATEWAY, "-f", values_file({"config": {"sources": sources}})).read_text()
        routes = dict(re.findall(r"kind: TLSRoute\nmetadata:\n  name: (\S+).*?hostnames: (\[.*?\])", text, re.DOTALL))
        sizes = {name: len(json.loads(names)) for name, names in routes.items()}
        self.assertEqual(sizes, {"mirrorpid-apps": 16, "mirrorpid-apps.2": 16, "mirrorpid-apps.3": 8})
        self.assertCountEqual(
            [name for names in routes.values() for name in json.loads(names)],
            [f"{prefix}{site}.hub.example" for site in sites for prefix in ("", "*.")],
        )

    def test_the_notes_name_the_bootstrap_server_of_a_shared_port(self):
        result = helm("install", "apps", CHART, "--dry-run=client", "-f", GATEWAY)
        self.assertIn("Clients of source us use bootstrap.servers=us.hub.example:443\n", result.stdout, result.stderr)

    def test_wrong_values_of_a_shared_port_are_named(self):
        eu = named_source("eu", "eu-{node}.hub.example:443")
        for sources, expected in (
            ([eu | {"tls": {}}], "server_names"),
            ([eu | {"nodes": {"advertise": "hub.example"}}], "first_port"),
            ([eu | {"nodes": {"first_port": 19100}}], "tlsRoute needs"),
            ([eu, named_source("us", "us-{node}.hub.example:8443")], "tlsRoute needs"),
            ([named_source("eu", "eu-{node}.${DOMAIN}:443")], "tlsRoute.hostnames"),
            ([named_source("eu", "eu-{node}.hub.example:${PORT}")], "write it as a number"),
        ):
            with self.subTest(expected=expected):
                values = values_file({"config": {"sources": sources}})
                result = helm("template", CHART, "--kube-version", "1.30.0", "-f", GATEWAY, "-f", values)
                self.assertNotEqual(result.returncode, 0)
                self.assertIn(expected, result.stderr)

    def test_the_network_policy_lets_the_pods_reach_their_bootstrap_servers(self):
        egress = documents(self.render(*all_values()[-1]))["NetworkPolicy"].partition("egress:")[2]
        self.assertEqual(re.findall(r"port: (\d+)}", egress), ["9092", "9098", "443"])

    def test_the_network_policy_admits_the_clients_of_a_load_balancer(self):
        def render(service_type, ranges, namespaces):
            values = EVERYTHING | {
                "service": {"type": service_type, "loadBalancerSourceRanges": ranges},
                "networkPolicy": {"enabled": True, "clientNamespaces": namespaces, "monitoringNamespaces": []},
            }
            resources = documents(self.render("-f", EXAMPLES[-1], "-f", values_file(values)))
            ingress = resources["NetworkPolicy"].partition("ingress:")[2].partition("egress:")[0]
            self.assertEqual(re.findall(r"port: (\d+)}", ingress), ["19092", "19101", "19102"])
            peers = re.findall(r'"(.*?)"', ingress) if "from:" in ingress else "everybody"
            return peers, "externalTrafficPolicy: Local" in resources["Service"]

        self.assertEqual(render("LoadBalancer", ["10.0.0.0/8"], ["apps"]), (["apps", "10.0.0.0/8"], True))
        self.assertEqual(render("LoadBalancer", ["10.0.0.0/8"], []), (["10.0.0.0/8"], True))
        self.assertEqual(render("LoadBalancer", [], []), ("everybody", False))
        self.assertEqual(render("ClusterIP", ["10.0.0.0/8"], ["apps"]), (["apps"], False))

    def test_a_pod_s_file_depends_on_nothing_that_an_upgrade_changes(self):
        path = self.render(*all_values()[-1])
        self.assertNotRegex(path.read_text(), "kind: ConfigMap|configMap:")
        self.assertIn("metadata.annotations['mirrorpid.yaml']", documents(path)["Deployment"])
        self.assertIn("b-1.example:9098", configuration(path).read_text())

    def test_openshift_can_assign_the_ids_and_resolve_names(self):
        def ids(*options):
            return re.findall(r"(?:fsGroup|runAsUser|runAsGroup): \S+", self.render("-f", MERGES, *options).read_text())

        self.assertEqual(ids(), ["fsGroup: 10001"])
        self.assertEqual(ids("--set", "podSecurityContext.fsGroup=null"), [])
        chosen = values_file({"podSecurityContext": {"fsGroup": 1000680000, "runAsUser": 1000680001}})
        self.assertEqual(ids("-f", chosen), ["fsGroup: 1000680000", "runAsUser: 1000680001"])
        self.assertIn("{port: 5353, protocol: UDP}", documents(self.render("-f", MERGES))["NetworkPolicy"])

    def test_merges_need_no_service_and_no_clients(self):
        path = self.render("-f", MERGES)
        self.assertEqual(path.read_text().count("kind: Service\n"), 1)
        self.assertIn("name: mirrorpid-apps-admin", documents(path)["Service"])
        ingress = documents(path)["NetworkPolicy"].partition("egress:")[0]
        self.assertEqual(re.findall(r"port: (\d+)}", ingress), ["9464"])

    def test_a_merge_keeps_its_settings_and_reaches_its_source_and_listener(self):
        merge = {
            "name": "eu",
            "source": {"bootstrap_servers": ["eu.example:9094"]},
            "listener": {"bootstrap_servers": ["proxy.example:19092"]},
            "topics": ["orders"],
            "partitions": 3,
            "start": "2020-12-01T00:00:00Z",
        }
        local = {"name": "us", "source": {"bootstrap_servers": "us.example:9095"}, "topics": ["t"], "region": 2**32 - 2}
        path = self.render("-f", MERGES, "-f", values_file({"config": {"merges": [merge, local]}}))
        egress = documents(path)["NetworkPolicy"].partition("egress:")[2]
        self.assertEqual(re.findall(r"port: (\d+)}", egress), ["9092", "9094", "19092", "9095"])
        self.assertEqual(check(configuration(path))["findings"], [])

    def test_wrong_values_are_named(self):
        source = {"name": "apps", "listen": "127.0.0.1:19092", "nodes": {"first_port": 19100, "count": 1}}
        twice = source | {"listen": "0.0.0.0:19100"}
        apart = [named_source("eu", "e{node}.example:443"), named_source("us", "u{node}.example:443", "0.0.0.0:9444")]
        for values, expected in (
            ({"config": {"sources": [twice]}}, "advertised twice"),
            ({"config": {"sources": apart}}, "advertised twice"),
            ({"replica": 3}, "replica"),
            ({"config": {"sources": [source]}}, "listen"),
            ({"networkPolicy": {"enabled": True}}, "clientNamespaces"),
            ({"config": {"switch": {"topics": [2024.10]}}}, "topics"),
            ({"config": {"merges": [{"into": 2024}]}}, "into"),
            ({"config": {"merges": [{"listener": {}}]}}, "bootstrap_servers"),
            ({"config": {"destination": {"client": {"sasl.username": 7}}}}, "sasl.username"),
            ({"service": {"type": "LoadBalancer"}}, "nodes.advertise"),
        ):
            result = helm("template", CHART, "--kube-version", "1.30.0", "-f", EXAMPLES[-1], "-f", values_file(values))
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(expected, result.stderr)

    def test_the_plain_manifests_are_up_to_date(self):
        directory = temporary_directory("mirrorpid-chart-")
        subprocess.run([mirrorpid.REPOSITORY / "scripts/render_manifests.sh", directory], check=True, timeout=300)
        for name in ("proxy.yaml", "mirrors.yaml"):
            self.assertEqual((directory / name).read_text(), (KUBERNETES / name).read_text())


class Installation(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require("etcd=3.4", "etcd")
        require("kubernetes-server=1.34", "kube-apiserver")

    def start(self, program, **options):
        flags = [f"--{name.replace('_', '-')}={value}" for name, value in options.items()]
        process = Process([program, *flags], self.authority.directory / f"{program}.log")
        self.addCleanup(process.kill)

    def start_api_server(self):
        """Returns Helm's options for it."""
        self.authority = files = Authority()
        files.issue("server")
        (files.directory / "tokens").write_text("token,admin,admin,system:masters\n")
        clients, peers = (f"http://127.0.0.1:{ports.free_ports()}" for _ in range(2))
        port = ports.free_ports()
        self.start(
            "etcd",
            data_dir=files / "etcd",
            listen_client_urls=clients,
            advertise_client_urls=clients,
            listen_peer_urls=peers,
        )
        self.start(
            "kube-apiserver",
            etcd_servers=clients,
            bind_address="127.0.0.1",
            advertise_address="127.0.0.1",
            endpoint_reconciler_type="none",
            secure_port=port,
            tls_cert_file=files / "server.pem",
            tls_private_key_file=files / "server.key",
            token_auth_file=files / "tokens",
            service_account_issuer="https://localhost",
            service_account_key_file=files / "server.pem",
            service_account_signing_key_file=files / "server.key",
            service_cluster_ip_range="10.0.0.0/24",
        )
        (files.directory / "kubeconfig").touch(mode=0o600)
        options = ["--kubeconfig", files / "kubeconfig", "--kube-apiserver", f"https://127.0.0.1:{port}"]
        options += ["--kube-token", "token", "--kube-ca-file", files / "ca.pem"]
        wait_until(lambda: helm("list", *options).returncode == 0, 300, "the API server")
        return options

    def define_routes(self, server):
        chart = temporary_directory("mirrorpid-routes-")
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: routes, version: 1.0.0}")
        (chart / "crds").mkdir()
        (chart / "crds" / "tlsroutes.json").write_text(json.dumps(ROUTE_DEFINITION))
        result = helm("install", "--create-namespace", "routes", chart, *server)
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_every_example_installs_and_upgrades(self):
        server = [*self.start_api_server(), "--namespace", "mirrorpid"]
        self.define_routes(server)
        for number, options in enumerate(all_values()):
            for verb in (("install", "--create-namespace"), ("upgrade", "--set", "replicas=4")):
                result = helm(*verb, f"release-{number}", CHART, *options, *server)
                self.assertEqual(result.returncode, 0, result.stderr)
                self.assertNotIn("Warning", result.stderr)


if __name__ == "__main__":
    unittest.main()
