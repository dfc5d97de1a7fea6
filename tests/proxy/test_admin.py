"""The admin endpoint: whether the proxy lives, whether it is ready, and what it has counted."""

import http.client
import json
import unittest

from tests.proxy.peers import TIMEOUT, Client, ScriptedBroker, SessionCase, batch, produce, proxy_for, wait_for_log
from tests.support import ports
from tests.support.process import wait_until


class AdminCase(SessionCase):
    def respond(self, path, method="GET"):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)
        self.addCleanup(connection.close)
        connection.request(method, path)
        return connection.getresponse()

    def ask(self, path, method="GET"):
        """(status, body)"""
        response = self.respond(path, method)
        return response.status, response.read().decode()

    @classmethod
    def start(cls, broker, **options):
        cls.port = ports.free_ports()
        extra = {"admin": {"listen": f"127.0.0.1:{cls.port}"}}
        cls.proxy = cls.enterClassContext(proxy_for(broker, extra=extra, **options))


class Admin(AdminCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(ScriptedBroker())
        cls.start(cls.broker)
        wait_for_log(cls.proxy, "node", "id=0")

    def test_it_lives_and_is_ready_when_the_destination_has_told_its_nodes(self):
        self.assertEqual(self.ask("/livez"), (200, "ok\n"))
        self.assertEqual(self.ask("/readyz"), (200, "ok\n"))

    def test_each_condition_of_readiness_has_a_line_when_they_are_asked_for(self):
        told = "[+]destination-nodes ok\n[+]listeners ok\n[+]not-stopping ok\nreadyz check passed\n"
        self.assertEqual(self.ask("/readyz?verbose"), (200, told))

    def test_what_passes_is_counted_by_source(self):
        client, upstream = self.session()
        client.send("Produce", 9, produce(batch()))
        client.send("Produce", 9, produce(batch(producer_epoch=-1)))
        for _ in range(2):
            upstream.answer(upstream.request())
            client.response("Produce", 9)

        def counters():
            return json.loads(self.ask("/api/v1/status")[1])["sources"][0]["counters"]

        self.assertEqual(counters()["batches_mapped"], 1)
        self.assertEqual(counters()["batches_refused"]["negative epoch"], 1)
        status, text = self.ask("/metrics")
        self.assertEqual(status, 200)
        self.assertIn('mirrorpid_batches_mapped_total{source="eu"} 1', text)
        self.assertIn('mirrorpid_batches_refused_total{source="eu",reason="negative epoch"} 1', text)

    def test_the_status_names_sources_and_nodes(self):
        status, text = self.ask("/api/v1/status")
        told = json.loads(text)
        self.assertEqual((status, told["ready"]), (200, True))
        self.assertEqual(told["destination_nodes"], [{"id": 0, "address": self.broker.address}])
        self.assertEqual((told["sources"][0]["name"], told["sources"][0]["region"]), ("eu", 0x71720375))

    def test_other_paths_and_methods_are_told_what_there_is(self):
        self.assertEqual(self.ask("/nothing")[0], 404)
        self.assertIn("/metrics", self.ask("/nothing")[1])
        self.assertEqual(self.ask("/metrics", "POST")[0], 405)
        self.assertEqual(self.ask("/livez", "HEAD"), (200, ""))


class HostNames(AdminCase):
    def status_for(self, host, path="/api/v1/status", method="GET"):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)
        self.addCleanup(connection.close)
        connection.putrequest(method, path, skip_host=True)
        if host is not None:
            connection.putheader("Host", host)
        connection.endheaders()
        return connection.getresponse().status

    def test_on_loopback_only_localhost_and_addresses_are_served(self):
        self.start(self.enterContext(ScriptedBroker()))
        for host in ("localhost", "LocalHost:9464", "127.0.0.1", "10.1.2.3:80", "[::1]", "[::1]:9464", None):
            with self.subTest(host=host):
                self.assertEqual(self.status_for(host), 200)
        for host in ("site.example", "site.example:9464", "localhost.example", "127.0.0.1.example", "[::1%x].example"):
            with self.subTest(host=host):
                self.assertEqual(self.status_for(host), 403)
        for path, method in (("/", "GET"), ("/metrics", "GET"), ("/drain", "POST")):
            with self.subTest(path=path):
                self.assertEqual(self.status_for("site.example", path, method), 403)


class NotReady(AdminCase):
    def test_a_destination_that_does_not_answer_is_not_ready_and_becomes_ready(self):
        port = ports.free_ports()
        broker = type("Address", (), {"address": f"127.0.0.1:{port}"})()
        self.start(broker)
        self.assertEqual(self.ask("/livez")[0], 200)
        self.assertEqual(self.ask("/readyz")[0], 503)
        self.assertIn("[-]destination-nodes failed: no bootstrap server", self.ask("/readyz?verbose")[1])
        with ScriptedBroker(port=port):
            wait_until(lambda: self.ask("/readyz")[0] == 200, TIMEOUT, "readiness")


class Crowded(AdminCase):
    def test_connections_to_the_admin_endpoint_that_say_nothing_do_not_hold_up_a_probe(self):
        self.start(self.enterContext(ScriptedBroker()))
        silent = [Client(("127.0.0.1", self.port)) for _ in range(100)]
        self.assertEqual(self.ask("/livez"), (200, "ok\n"))
        self.assertEqual(silent[0].read_to_end(), b"")
        for client in silent:
            client.close()

    def is_served(self):
        """Whoever comes in the middle of such a flood may be refused, and comes again."""
        client = self.client()
        client.sock.settimeout(1)
        try:
            client.send("ApiVersions", 0)
            return client.recv(1) != b""
        except TimeoutError:  # it waits for the answer of its broker, which has none
            return True
        except ConnectionError:
            return False

    def test_connections_that_say_nothing_lock_out_neither_a_probe_nor_a_client(self):
        self.broker = self.enterContext(ScriptedBroker())
        self.start(self.broker, wrapper=("prlimit", "--nofile=200"))
        silent = [self.client() for _ in range(200)]
        wait_for_log(self.proxy, "connection closed", "to make room")
        self.assertEqual(self.ask("/livez"), (200, "ok\n"))
        wait_until(self.is_served, TIMEOUT, "a place for who speaks")
        for client in silent:
            client.close()


if __name__ == "__main__":
    unittest.main()
