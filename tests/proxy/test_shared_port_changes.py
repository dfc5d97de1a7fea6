"""A port with routing by SNI through reloads, beside a second instance, and across a restart under systemd."""

import contextlib
import pathlib
import signal
import ssl
import sys
import unittest

from tests.proxy.peers import TIMEOUT, batch, log_size, produce, proxy_for, wait_for_log
from tests.proxy.shared_port_case import CLUSTER_IDS, SharedPortCase
from tests.proxy.test_restart import START_WITH_SOCKETS, ServiceManager, beside
from tests.support.mirrorpid import Source
from tests.support.process import temporary_directory


def reload(proxy, *sources, result="configuration taken"):
    lines = log_size(proxy)
    proxy.sources = {source.name: source for source in sources}
    proxy.replace_config()
    proxy.process.send_signal(signal.SIGHUP)
    line = wait_for_log(proxy, "configuration", "taken", after=lines)
    if result not in line:
        raise AssertionError(line)
    return line


class Reloads(SharedPortCase):
    def setUp(self):
        super().setUp()
        self.start()
        self.staying = self.session_of("eu")

    def assert_eu_is_undisturbed(self):
        self.assert_goes_on(*self.staying)
        self.session_of("eu")

    def test_an_added_source_is_served_and_the_others_keep_their_connections(self):
        self.assert_unrecognized("ap.hub.example")
        us = self.session_of("us")
        reload(self.proxy, self.source("ap"), self.source("eu"), self.source("us"))
        self.session_of("ap")
        self.assert_goes_on(*us)
        self.assert_eu_is_undisturbed()

    def test_a_source_gets_other_names_and_the_others_keep_their_connections(self):
        nodes = {"advertise": "america-{node}.hub.example"}
        reload(self.proxy, self.source("eu"), self.source("us", {"server_names": ["america.hub.example"]}, nodes=nodes))
        for suffix in (".hub.example", "-0.hub.example"):
            self.assert_served(self.connect(f"america{suffix}"), "us")
            self.assert_unrecognized(f"us{suffix}")
        self.assert_eu_is_undisturbed()

    def test_a_source_gets_a_ca_and_the_others_keep_their_connections(self):
        tls = self.context()
        earlier, _ = self.assert_served(self.connect("us.hub.example", tls), "us")
        session = earlier.sock.session
        reload(self.proxy, self.source("eu"), self.certified_source("us"))
        self.assert_refused(lambda: self.connect("us.hub.example", tls, session), "TLS handshake failed", "certificate")
        self.assert_served(self.connect("us.hub.example", self.context("us")), "us")
        self.assert_eu_is_undisturbed()

    def test_a_removed_source_answers_its_requests_and_the_others_keep_their_connections(self):
        client, upstream = self.session_of("us")
        client.send("ListOffsets", 1)
        request = upstream.request()
        self.assertIn("drained=us", reload(self.proxy, self.source("eu")))
        self.assert_unrecognized("us.hub.example")
        upstream.answer(request)
        self.assertEqual(client.response("ListOffsets", 1)[0], request.correlation_id)
        self.assertEqual(client.read_to_end(), b"")
        self.assert_eu_is_undisturbed()

    def test_the_port_stays_open_when_its_first_source_is_removed(self):
        us = self.session_of("us")
        reload(self.proxy, self.source("us"))
        self.assertEqual(self.staying[0].read_to_end(), b"")
        self.assert_goes_on(*us)
        self.session_of("us")

    def test_a_client_that_is_inside_its_hello_when_its_source_is_removed_is_drained_too(self):
        client, plain, hello = self.connect_stepped("us.hub.example")
        plain.sendall(hello[:10])
        self.session_of("us")  # so the other has been accepted
        reload(self.proxy, self.source("eu"))
        with contextlib.suppress(ssl.SSLError, ConnectionError):
            plain.sendall(hello[10:])
            client.send("Produce", 9, produce(batch(), acks=0))
            self.assertEqual(client.read_to_end(), b"")
        self.assert_eu_is_undisturbed()

    def test_a_client_inside_its_hello_is_served_after_a_reload_for_another_source(self):
        client, plain, hello = self.connect_stepped("eu.hub.example")
        plain.sendall(hello[:10])
        self.session_of("us")  # so the other has been accepted
        reload(self.proxy, self.source("eu"))
        plain.sendall(hello[10:])
        self.assert_served(client, "eu")

    def test_a_renewed_certificate_is_shown_and_the_others_keep_their_connections(self):
        self.hub.issue("renewed", "DNS:*.hub.example")
        reload(self.proxy, self.source("eu"), self.source("us", self.hub.files("renewed")))
        for source, shown in (("us", "renewed"), ("eu", "hub")):
            client, _ = self.session_of(source)
            self.assertEqual(client.sock.getpeercert()["subject"], ((("commonName", shown),),))
        self.assert_eu_is_undisturbed()

    def test_overlapping_names_are_refused_and_change_nothing(self):
        us = self.source("us", {"server_names": ["eu-0.hub.example"]})
        self.assertIn("overlap", reload(self.proxy, self.source("eu"), us, result="configuration not taken"))
        self.assert_served(self.connect("eu-0.hub.example"), "eu")
        self.assert_eu_is_undisturbed()


class ClientCas(SharedPortCase):
    """The file of us's client CAs keeps its name."""

    def setUp(self):
        super().setUp()
        self.bundle = temporary_directory("bundle-") / "ca.pem"
        self.trust("us")
        self.sources = self.source("eu"), self.source("us", {"client_ca_file": str(self.bundle)})
        self.start(*self.sources)
        self.staying = self.session_of("eu")

    def trust(self, *names):
        self.bundle.write_text("".join(pathlib.Path(self.client_cas[name] / "ca.pem").read_text() for name in names))

    def certified_by(self, name):
        return self.assert_served(self.connect("us.hub.example", self.context(name)), "us")

    def test_connections_outlive_an_added_ca_and_are_drained_when_one_is_withdrawn(self):
        client, upstream = self.certified_by("us")
        self.trust("eu", "us")
        self.assertIn('drained=""', reload(self.proxy, *self.sources))
        self.assert_goes_on(client, upstream)
        client.send("ListOffsets", 1)
        request = upstream.request()
        self.trust("eu")
        self.assertIn("drained=us", reload(self.proxy, *self.sources))
        upstream.answer(request)
        self.assertEqual(client.response("ListOffsets", 1)[0], request.correlation_id)
        self.assertEqual(client.read_to_end(), b"")
        self.certified_by("eu")
        self.assert_goes_on(*self.staying)

    def assert_late_handshake_fails(self, *sources):
        """The client's request leaves in one piece with the end of its handshake."""
        client, plain, hello = self.connect_stepped("us.hub.example", self.context("us", ssl.TLSVersion.TLSv1_3))
        self.certified_by("us")  # so the other has been accepted
        dialled = self.broker.dialled
        self.trust("eu")
        reload(self.proxy, *sources)
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            plain.sendall(hello)
            client.send("Produce", 9, produce(batch(), acks=0))
        self.assertEqual(self.broker.dialled, dialled)
        self.assert_goes_on(*self.staying)

    def test_a_socket_from_before_its_ca_was_replaced_gets_no_handshake(self):
        self.assert_late_handshake_fails(*self.sources)

    def test_a_socket_from_before_its_source_was_removed_gets_no_handshake(self):
        self.assert_late_handshake_fails(self.source("eu"))


class OwnPort(SharedPortCase):
    def test_a_socket_from_before_its_source_changed_is_closed_without_a_handshake(self):
        eu = Source("eu", CLUSTER_IDS["eu"], extra={"tls": self.hub.files("hub")})
        eu.choose_ports()
        self.port = eu.listen_port
        self.start(eu, limits={"drain_timeout": "1h"})
        client, plain, hello = self.connect_stepped("eu.hub.example")
        self.session_of("eu")  # so the other has been accepted
        eu.extra["tls"]["client_ca_file"] = self.client_cas["eu"] / "ca.pem"
        reload(self.proxy, eu)
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            plain.sendall(hello)
            client.send("Produce", 9, produce(batch(), acks=0))


class Migration(SharedPortCase):
    def test_a_reload_turns_the_bootstrap_port_of_a_source_into_a_shared_port_and_back(self):
        eu = Source("eu", CLUSTER_IDS["eu"], extra={"tls": self.hub.files("hub")})
        eu.choose_ports()
        self.port = eu.listen_port
        self.start(eu)
        reload(self.proxy, self.source("eu"), self.source("us"))
        for source in ("eu", "us"):
            self.assert_served(self.connect(f"{source}-0.hub.example"), source)
        reload(self.proxy, eu)
        self.assert_served(self.connect("us.hub.example"), "eu")


class Joined(SharedPortCase):
    def setUp(self):
        super().setUp()
        self.start()

    def join(self, **options):
        other = self.enterContext(beside(self.proxy, self.broker, **options))
        wait_for_log(other, "serving")
        return other

    def test_a_second_instance_takes_over_all_sources_of_the_port(self):
        running = self.proxy
        for _ in range(2):
            successor = self.join()
            running.stop()
            for source in ("eu", "us"):
                self.assert_served(self.connect(f"{source}-0.hub.example"), source)[0].close()
            running = successor

    def test_a_source_is_added_to_the_port_while_two_run(self):
        other = self.join()
        for proxy in (self.proxy, other):
            reload(proxy, self.source("eu"), self.source("us"), self.source("ap"))
        self.proxy.stop()
        for source in ("eu", "us", "ap"):
            self.session_of(source)

    def assert_not_taken(self, *sources):
        line = reload(self.proxy, *sources, result="configuration not taken")
        self.assertIn("while another mirrorpid has the same ports", line)
        return line

    def test_a_name_that_overlaps_one_of_another_source_is_refused_until_the_other_instance_has_ended(self):
        other = self.join()
        for name in ("eu-0.hub.example", "*.hub.example"):
            us = self.source("us", {"server_names": [name]})
            self.assertIn(f"whose name {name} overlaps it", self.assert_not_taken(us))
        other.stop()
        reload(self.proxy, us)
        self.assert_served(self.connect("eu.hub.example"), "us")

    def test_a_name_below_the_wildcard_or_node_pattern_of_another_source_is_refused(self):
        reload(self.proxy, self.source("us", {"server_names": ["*.hub.example", "eu-1.other.example"]}))
        self.join()
        self.assert_not_taken(self.source("eu"))
        for names in (["us-3.hub.example"], ["ap.other.example"]):
            nodes = {"advertise": "eu-{node}.other.example" if "other" in names[0] else "ap-{node}.other.example"}
            self.assert_not_taken(self.source("ap", {"server_names": names}, nodes=nodes))

    def test_a_name_is_not_free_because_an_earlier_reload_has_removed_its_source(self):
        self.join()
        reload(self.proxy, self.source("us"))
        self.assert_not_taken(self.source("us", {"server_names": ["eu.hub.example"]}))
        reload(self.proxy, self.source("eu"), self.source("us"))

    def test_another_spelling_of_the_address_does_not_free_its_names(self):
        self.join()
        self.assert_not_taken(self.source("us", {"server_names": ["eu.hub.example"]}, listen=f"localhost:{self.port}"))

    def test_an_instance_that_gives_a_name_to_another_cluster_is_not_let_in(self):
        eu, us = self.source("eu"), self.source("us")
        eu.cluster_id, us.cluster_id = us.cluster_id, eu.cluster_id
        other = beside(self.proxy, self.broker, sources=[eu, us])
        self.addCleanup(other.close)
        other.launch()
        self.assertIn("cannot listen", other.wait_for_end(TIMEOUT, exit_code=1))
        self.session_of("eu")


class Kept(SharedPortCase):
    def test_clients_that_connect_to_a_socket_kept_by_systemd_are_routed_after_the_start(self):
        manager = ServiceManager()
        self.proxy = proxy_for(self.broker, sources=[self.source("eu"), self.source("us")])
        self.proxy.env = {"NOTIFY_SOCKET": manager.notify_path}
        self.enterContext(self.proxy)
        self.assertTrue(manager.is_ready.wait(TIMEOUT))
        self.proxy.stop()
        self.assertEqual(len(manager.kept), 1)
        waiting = {source: self.connect_stepped(f"{source}-0.hub.example") for source in ("eu", "us", "ap")}
        for _, plain, hello in waiting.values():
            plain.sendall(hello)
        self.proxy.sources["ap"] = self.source("ap")
        self.proxy.wrapper = (sys.executable, "-c", START_WITH_SOCKETS, manager.start_path)
        self.proxy.start()
        for source, (client, _, _) in waiting.items():
            self.assert_served(client, source)


if __name__ == "__main__":
    unittest.main()
