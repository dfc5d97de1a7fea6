"""What `check` says of a file with routing by SNI."""

import json
import pathlib
import re
import unittest

from tests.proxy.peers import CLUSTER_ID, OTHER_CLUSTER_ID
from tests.proxy.test_commands import CommandCase, run
from tests.support.authority import Authority


class Check(CommandCase):
    @classmethod
    def setUpClass(cls):
        cls.authority = Authority()
        cls.authority.issue("hub", "DNS:*.hub.example")

    def tls(self, names, certificate="hub"):
        files = ", ".join(f"{key}: {path}" for key, path in self.authority.files(certificate).items())
        return f"{{{files}, server_names: [{names}]}}" if names else f"{{{files}}}"

    def file(self, eu=None, **us):
        """Two sources on one port, with these keys replaced. None removes a key."""
        destination = 'destination: {bootstrap_servers: ["127.0.0.1:9"], cluster_id: hub}'
        self.lines = ["version: 1", "state: off", destination, "sources:"]
        for name, cluster_id, changes in (("eu", CLUSTER_ID, eu or {}), ("us", OTHER_CLUSTER_ID, us)):
            keys = {
                "cluster_id": cluster_id,
                "listen": "127.0.0.1:9443",
                "nodes": f'{{advertise: "{name}-{{node}}.hub.example:443"}}',
                "tls": self.tls(f"{name}.hub.example"),
                "allow_clients": "[10.1.0.0/16]" if name == "eu" else "[10.2.0.0/16]",
            }
            self.lines.append(f"  - name: {name}")
            self.lines += [f"    {key}: {value}" for key, value in (keys | changes).items() if value]
        return self.write("\n".join(self.lines) + "\n")

    def assert_refused_at(self, path, key, text):
        """At the last line with this key."""
        number = max(number for number, line in enumerate(self.lines, 1) if line.startswith(f"    {key}:"))
        code, out, err = run("check", "--config", path)
        self.assertEqual((code, out), (2, ""), err)
        self.assertRegex(err, rf"{path}:{number}:\d+: .*{text}")

    def test_two_sources_with_their_own_names_may_share_a_port(self):
        code, out, err = run("check", "--config", self.file())
        self.assertEqual((code, err), (0, ""))
        self.assertIn("no problems", out)

    def test_bootstrap_names_must_not_overlap_with_another_source_s_names(self):
        for name in ("eu.hub.example", "EU.hub.example", "eu-7.hub.example", '"*.hub.example"'):
            with self.subTest(name=name):
                self.assert_refused_at(self.file(tls=self.tls(name)), "tls", "overlap")

    def test_the_names_of_nodes_must_not_overlap_with_another_source_s_names(self):
        for pattern in ("eu-{node}.hub.example:444", "EU-{node}.hub.example"):
            with self.subTest(pattern=pattern):
                self.assert_refused_at(self.file(nodes=f'{{advertise: "{pattern}"}}'), "nodes", "overlap")

    def test_a_digit_beside_the_node_id_is_refused_because_it_could_be_part_of_another_source_s_name(self):
        self.assert_refused_at(self.file(nodes='{advertise: "eu-1{node}.hub.example"}'), "nodes", "digit")

    def test_a_name_with_a_leading_zero_overlaps_with_no_node(self):
        code, _, err = run("check", "--config", self.file(tls=self.tls("eu-07.hub.example")))
        self.assertEqual((code, err), (0, ""))

    def test_routing_by_name_needs_tls(self):
        self.assert_refused_at(self.file(tls=None), "nodes", "'tls'")

    def test_routing_by_name_needs_a_bootstrap_name(self):
        self.assert_refused(self.file(tls=self.tls(None)), "server_names")

    def test_a_range_of_ports_is_refused_beside_it(self):
        for key, value in (("first_port", 19093), ("count", 3), ("first_node_id", 1)):
            with self.subTest(key=key):
                nodes = f'{{advertise: "us-{{node}}.hub.example", {key}: {value}}}'
                self.assert_refused_at(self.file(nodes=nodes), "nodes", f"'{key}'")

    def test_the_sources_of_a_port_must_agree_on_its_load_balancers(self):
        eu = {"proxy_protocol": "{accept_from: [10.0.0.0/8]}"}
        us = {"proxy_protocol": "{accept_from: [10.0.0.1]}"}
        self.assert_refused_at(self.file(eu, **us), "proxy_protocol", "accept_from")
        self.assert_refused(self.file(eu), "accept_from")
        code, _, err = run("check", "--config", self.file(eu, **eu))
        self.assertEqual(code, 0, err)

    def test_a_source_with_a_port_for_each_node_cannot_share_its_port(self):
        self.assert_refused(self.file(nodes="{advertise: hub.example, first_port: 19093, count: 3}"), "9443")

    def test_a_certificate_that_does_not_cover_the_names_is_a_warning(self):
        self.authority.issue("bootstrap", "DNS:us.hub.example")
        for tls, name in ((self.tls("us.hub.example", "bootstrap"), "us-"), (self.tls("us.example"), "us.example")):
            with self.subTest(name=name):
                code, out, err = run("check", "--config", self.file(tls=tls))
                self.assertEqual(code, 0, err)
                (warning,) = [line for line in (out + err).splitlines() if "does not cover" in line]
                self.assertIn(name, warning)


class SharedClients(CommandCase):
    @classmethod
    def setUpClass(cls):
        cls.root = Authority()
        cls.root.issue("hub", "DNS:*.hub.example")
        cls.sites = [Authority(cls.root) for _ in range(2)]

    def trusting(self, *authorities):
        """The keys of a source with a `client_ca_file` of its own."""
        path = self.directory / f"ca-{len(list(self.directory.iterdir()))}.pem"
        path.write_text("".join(pathlib.Path(one / "ca.pem").read_text() for one in authorities))
        return {"tls": {"client_ca_file": str(path)}}

    def groups(self, *all_keys):
        """The sources that each warning names, for the sources s0, s1 and so on with these keys."""
        sources = []
        for number, keys in enumerate(all_keys):
            name = f"s{number}"
            source = {"name": name, "cluster_id": name, "region": number, "listen": "127.0.0.1:9443"} | keys
            tls = self.root.files("hub") | {"server_names": [f"{name}.hub.example"]} | keys.get("tls", {})
            sources.append(source | {"nodes": {"advertise": f"{name}-{{node}}.hub.example"}, "tls": tls})
        destination = {"bootstrap_servers": ["127.0.0.1:9"]}
        if any("identify" in keys for keys in all_keys):
            destination["logins"] = str(self.directory)
        config = {"version": 1, "state": "off", "destination": destination, "sources": sources}
        code, _, err = run("check", "--config", self.write(json.dumps(config)))
        self.assertEqual(code, 0, err)
        return sorted(re.findall("the sources (.*) have one port and can admit the same clients", err))

    def test_issuing_cas_separate_sources_unless_their_root_is_trusted_too(self):
        a, b = self.sites
        self.assertEqual(self.groups(self.trusting(a), self.trusting(b)), [])
        self.assertEqual(self.groups(self.trusting(a, self.root), self.trusting(b, self.root)), ["s0, s1"])
        self.assertEqual(self.groups(self.trusting(a), self.trusting(self.root)), ["s0, s1"])

    def test_a_source_without_a_ca_admits_the_clients_of_all_others_of_its_port(self):
        self.assertEqual(self.groups(self.trusting(self.sites[0]), {}, {"listen": "127.0.0.1:9444"}), ["s0, s1"])

    def test_each_group_gets_one_warning(self):
        a, b = map(self.trusting, self.sites)
        first, second = self.groups(*[a] * 30, b, self.trusting(self.sites[1]))
        self.assertRegex(first, "^s0, .* and 20 more$")
        self.assertEqual(second, "s30, s31")

    def test_networks_separate_sources_unless_they_overlap(self):
        for one, other, overlap in (
            (["10.1.0.0/16", "127.0.0.1"], ["10.2.0.0/16", "127.0.0.1"], False),  # loopback is for `health`
            (["10.1.0.0/16"], ["::/0"], False),
            (["10.1.2.3"], ["fd00::/8", "10.0.0.0/8"], True),
            (["10.1.0.0/16", "127.0.0.1"], ["127.0.0.1"], True),
        ):
            with self.subTest(one=one, other=other):
                groups = self.groups({"allow_clients": one}, {"allow_clients": other})
                self.assertEqual(groups, ["s0, s1"] if overlap else [])

    def test_subjects_separate_the_sources_of_one_ca(self):
        (self.directory / "app.properties").write_text("security.protocol=PLAINTEXT\n")
        ca = {"tls": {"client_ca_file": self.root / "ca.pem"}}
        sources = [ca | {"identify": {"subjects": {f"CN={name}": "app"}}} for name in ("eu", "us", "eu")]
        self.assertEqual(self.groups(*sources), ["s0, s2"])


if __name__ == "__main__":
    unittest.main()
