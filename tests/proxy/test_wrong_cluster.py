"""Forwarded connections when a broker's address leads to another cluster, or no broker has a port."""

import json
import subprocess
import urllib.error
import urllib.request

from tests.proxy.peers import TIMEOUT, ScriptedBroker, SessionCase, batch, produce, proxy_for, wait_for_log
from tests.proxy.test_released import assert_keeps, request
from tests.support import mirrorpid, ports, prometheus
from tests.support.findings import problems_in
from tests.support.process import wait_until

CONFLICT = "is a broker of cluster stranger, not of scripted"


class Case(SessionCase):
    def setUp(self):
        self.broker = self.enterContext(ScriptedBroker())
        self.admin = ports.free_ports()
        self.proxy = self.enterContext(proxy_for(self.broker, extra={"admin": {"listen": f"127.0.0.1:{self.admin}"}}))
        self.wait_for_readyz("ok\n")

    def wait_for_readyz(self, text):
        def read():
            try:
                with urllib.request.urlopen(f"http://127.0.0.1:{self.admin}/readyz", timeout=TIMEOUT) as response:
                    return response.read().decode()
            except urllib.error.HTTPError as error:
                return error.read().decode()

        wait_until(lambda: text in read(), TIMEOUT, f"/readyz to say {text}")

    def assert_not_forwarded(self, node=None):
        dialled = self.broker.dialled
        client = self.client(node)
        client.send("ApiVersions", 0)
        self.assertEqual(b"", client.read_to_end())
        self.assertEqual(dialled, self.broker.dialled)

    def wait_until_forwarded(self):
        def is_forwarded():
            client = self.client(0)
            client.send("ApiVersions", 0)
            return client.is_silent(0.2) and self.broker.dialled

        wait_until(is_forwarded, TIMEOUT, "a forwarded connection")


class AnotherCluster(Case):
    def replace_broker(self, cluster_id):
        self.broker.close()
        self.broker = self.enterContext(ScriptedBroker(port=self.broker.port, cluster_id=cluster_id))

    def test_it_gets_no_byte_of_a_client_until_the_first_one_is_back(self):
        self.session(0)
        self.replace_broker("stranger")
        for node in (0, None):
            self.assert_not_forwarded(node)
        wait_for_log(self.proxy, CONFLICT, "restart mirrorpid")
        self.wait_for_readyz(CONFLICT)
        self.assertEqual(1, prometheus.scrape(self.admin)["mirrorpid_wrong_cluster_addresses"])
        assert_keeps(self, "/api/v1/status with a wrong cluster", json.loads(request(self.admin, "/api/v1/status")[1]))
        self.replace_broker("scripted")
        self.wait_until_forwarded()
        self.wait_for_readyz("ok\n")
        self.assertEqual(0, prometheus.scrape(self.admin)["mirrorpid_wrong_cluster_addresses"])

    def test_a_reload_accepts_it_only_with_other_bootstrap_servers_and_its_id(self):
        self.replace_broker("stranger")
        self.proxy.extra["limits"]["in_flight_max"] = 7
        self.proxy.replace_config()
        wait_for_log(self.proxy, "configuration taken")
        self.assert_not_forwarded(0)
        self.proxy.bootstrap, self.proxy.cluster_id = [f"localhost:{self.broker.port}"], "stranger"
        self.proxy.replace_config()
        self.wait_until_forwarded()

    def test_neither_a_reload_nor_a_start_chooses_between_bootstrap_servers_of_two_clusters(self):
        stranger = self.enterContext(ScriptedBroker(cluster_id="stranger"))
        self.proxy.bootstrap.insert(0, stranger.address)
        self.proxy.cluster_id = None
        self.proxy.replace_config()
        wait_for_log(self.proxy, "lead to two clusters", f"{stranger.address} to stranger")
        self.session()
        self.proxy.kill()
        self.proxy.launch()
        wait_for_log(self.proxy, "lead to two clusters")
        self.wait_for_readyz("lead to two clusters")
        stranger.close()
        self.assertIn("cluster_id: scripted", self.proxy.wait_for_end(exit_code=1))
        self.assertEqual(0, stranger.dialled)

    def test_one_such_broker_of_two_leaves_the_other_in_service(self):
        stranger = self.enterContext(ScriptedBroker(1, cluster_id="stranger"))
        self.broker.nodes = self.broker.nodes | stranger.nodes
        self.assert_not_forwarded(1)
        wait_for_log(self.proxy, stranger.address, CONFLICT)
        self.assertEqual(0, stranger.dialled)
        self.session(0)
        self.wait_for_readyz("ok\n")

    def test_the_forwarded_connection_asks_after_its_login_if_the_proxys_own_is_refused(self):
        self.broker.refuses_proxy = True
        for cluster_id in ("scripted", "stranger"):
            client, upstream = self.session(0)
            for api, body in (("SaslHandshake", {"mechanism": "PLAIN"}), ("SaslAuthenticate", {})):
                client.send(api, 1, body)
                upstream.answer(upstream.request())
                client.response(api, 1)
            client.send("Produce", 8, produce(batch()))
            question = upstream.request()
            self.assertEqual("Metadata", question.api)
            upstream.answer(question, {"cluster_id": cluster_id})
            if cluster_id == "scripted":
                upstream.answer(upstream.request())
                self.assertEqual(4, client.response("Produce", 8)[0])
            else:
                self.assertEqual((b"", b""), (upstream.read_to_end(), client.read_to_end()))
        wait_for_log(self.proxy, CONFLICT)


class DeclaredCluster(Case):
    def declare(self, **keys):
        self.proxy.cluster_id = None
        self.proxy.extra["destination"] = {"bootstrap_servers": self.proxy.bootstrap, **keys}
        self.proxy.replace_config()

    def check(self, *options):
        command = [mirrorpid.program(), "check", "--connect", "-c", self.proxy.directory / "mirrorpid.yaml", *options]
        return subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)

    def test_a_reload_cannot_declare_another_cluster(self):
        self.assertIn("destination.cluster_id: scripted\n", self.check().stdout)
        self.declare(cluster_id="mistyped")
        wait_for_log(self.proxy, "configuration not taken", "is scripted")
        self.assertIn("not of mistyped, which `cluster_id` names", self.check().stderr)
        self.declare(cluster_id="scripted")
        wait_for_log(self.proxy, "configuration taken")
        stranger = self.enterContext(ScriptedBroker(cluster_id="stranger"))
        self.declare(cluster_id="scripted", bootstrap_servers=[stranger.address])
        wait_for_log(self.proxy, "configuration not taken", CONFLICT)

    def test_one_wrong_address_of_three_fails_the_check_but_not_a_start_that_knows_its_cluster(self):
        stranger = self.enterContext(ScriptedBroker(cluster_id="stranger"))
        self.proxy.kill()
        self.proxy.bootstrap = [stranger.address, self.broker.address, f"localhost:{self.broker.port}"]
        for keys in ({}, {"cluster_id": "scripted"}):
            self.declare(**keys)
            done = self.check("--format", "json")
            (problem,) = problems_in(json.loads(done.stdout))
            self.assertEqual((1, "wrong_cluster"), (done.returncode, problem["code"]))
            self.assertIn(stranger.address, problem["message"])
        self.proxy.launch()
        wait_for_log(self.proxy, "serving")
        self.wait_for_readyz("ok\n")
        self.session()
        self.assertEqual(0, stranger.dialled)


class MissingPorts(Case):
    def test_the_instance_is_ready_while_any_broker_has_one(self):
        (address,) = self.broker.nodes.values()
        self.broker.nodes = {0: address, 1001: address}
        wait_until(lambda: prometheus.scrape(self.admin)["mirrorpid_nodes_without_port"] == 1, TIMEOUT, "the metric")
        self.wait_for_readyz("ok\n")
        self.broker.nodes = {1001: address}
        self.wait_for_readyz("its `nodes` must include node 1001")
        command = [mirrorpid.program(), "health", "--config", self.proxy.directory / "mirrorpid.yaml"]
        done = subprocess.run(command, capture_output=True, timeout=TIMEOUT, check=False)
        self.assertEqual(1, done.returncode)
        wait_for_log(self.proxy, "connection closed", "must include node 1001")
