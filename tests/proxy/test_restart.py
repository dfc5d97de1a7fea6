"""A proxy that takes the place of another one: beside it on the same ports, or later with the sockets that were kept."""

import array
import http.client
import os
import signal
import socket
import sys
import threading
import unittest

from tests.proxy.peers import CLUSTER_ID, TIMEOUT, Client, ScriptedBroker, SessionCase, proxy_for, wait_for_log
from tests.support import ports
from tests.support.mirrorpid import Source
from tests.support.process import temporary_directory, wait_until

OTHER_CLUSTER = "q1Sh-9_ISia_zwGINzRvyQ"


def beside(proxy, broker, **options):
    """A second one with the same sources, begun with --join."""
    options = {"sources": list(proxy.sources.values()), **options}
    other = proxy_for(broker, **options)
    other.args = ("--join",)
    return other


class RestartCase(SessionCase):
    extra = None

    def setUp(self):
        self.broker = self.enterContext(ScriptedBroker())
        self.proxy = self.enterContext(proxy_for(self.broker, extra=self.extra))
        wait_for_log(self.proxy, "node", "id=0")

    def ask(self, client, upstream):
        client.send("Metadata", 12)
        request = upstream.request()
        upstream.answer(request)
        self.assertEqual(client.response("Metadata", 12)[0], request.correlation_id)


class Joined(RestartCase):
    def test_of_two_on_the_same_ports_either_may_end_and_nobody_is_turned_away(self):
        running = self.proxy
        for _ in range(3):
            after = self.enterContext(beside(running, self.broker))
            wait_for_log(after, "serving")
            running.process.send_signal(signal.SIGTERM)
            while running.process.exit_code is None:
                # One at a time, so that a slow proxy has no backlog of thousands when the next client comes.
                with socket.create_connection(self.proxy.address("eu"), TIMEOUT) as client:
                    client.shutdown(socket.SHUT_WR)
                    self.assertEqual(client.recv(1), b"")
            running.wait_for_end()
            self.ask(*self.session())
            running = after

    def test_a_source_that_is_added_while_two_run_is_served_by_both(self):
        after = self.enterContext(beside(self.proxy, self.broker))
        wait_for_log(after, "serving")
        added = Source("us", OTHER_CLUSTER)
        added.choose_ports()
        for proxy in (self.proxy, after):
            proxy.sources = {"eu": self.proxy.sources["eu"], "us": added}
            proxy.replace_config()
        for proxy in (self.proxy, after):
            wait_for_log(proxy, "configuration taken", "us")
            self.assertNotIn("configuration not taken", proxy.log())
        self.proxy.stop()
        for source in ("eu", "us"):
            self.ask(*self.session(source=source))

    def two_without_the_one_whom_they_joined(self):
        others = [self.enterContext(beside(self.proxy, self.broker)) for _ in range(2)]
        for other in others:
            wait_for_log(other, "serving")
        self.proxy.stop()
        return others

    def test_a_source_is_added_to_two_that_did_not_join_each_other(self):
        others = self.two_without_the_one_whom_they_joined()
        added = Source("us", OTHER_CLUSTER)
        added.choose_ports()
        for other in others:
            other.sources = {"eu": self.proxy.sources["eu"], "us": added}
            other.replace_config()
        for other in others:
            wait_for_log(other, "configuration taken", "us")

    def test_what_a_port_stands_for_changes_only_when_one_is_left(self):
        second, third = self.two_without_the_one_whom_they_joined()
        eu = second.sources["eu"]
        second.sources = {"eu": Source("eu", OTHER_CLUSTER, listen_port=eu.listen_port, first_port=eu.first_port)}
        second.replace_config()
        wait_for_log(second, "configuration not taken", "end one of the two first")
        third.stop()
        second.process.send_signal(signal.SIGHUP)
        wait_for_log(second, "configuration taken")

    def test_who_waits_at_a_port_that_the_others_do_not_have_is_served_before_the_end(self):
        other = self.enterContext(beside(self.proxy, self.broker))
        wait_for_log(other, "serving")
        added = Source("us", OTHER_CLUSTER)
        added.choose_ports()
        self.proxy.sources["us"] = added
        self.proxy.replace_config()
        wait_for_log(self.proxy, "configuration taken", "us")
        self.proxy.process.send_signal(signal.SIGSTOP)  # so that it has not accepted anybody yet
        client = self.client(source="us")
        client.send("Metadata", 12)
        self.proxy.process.send_signal(signal.SIGTERM)
        self.proxy.process.send_signal(signal.SIGCONT)
        upstream, request = self.upstream_of(client)
        upstream.answer(request)
        client.response("Metadata", 12)
        self.proxy.wait_for_end()

    def test_two_that_wait_for_the_destination_have_the_same_ports_already(self):
        nowhere = type("Broker", (), {"address": f"127.0.0.1:{ports.free_ports()}"})()
        first = beside(self.proxy, nowhere, sources=[Source("eu", CLUSTER_ID)], extra={"state": {}})
        first.launch(fresh_ports=True)
        self.addCleanup(first.close)
        wait_for_log(first, "not available yet")
        second = beside(first, nowhere, extra={"state": {}})
        self.addCleanup(second.close)
        second.launch()
        wait_for_log(first, "another mirrorpid has the same ports")
        for one in (first, second):
            one.process.send_signal(signal.SIGTERM)
            one.wait_for_end(exit_code=1)

    def test_where_nobody_is_to_join_it_begins_alone(self):
        alone = self.enterContext(beside(self.proxy, self.broker, sources=[Source("eu", CLUSTER_ID)]))
        wait_for_log(alone, "serving")

    def test_one_with_another_source_on_the_port_is_not_let_in(self):
        stranger = Source("eu", OTHER_CLUSTER, listen_port=self.proxy.sources["eu"].listen_port, first_port=1024)
        other = beside(self.proxy, self.broker, sources=[stranger])
        self.addCleanup(other.close)
        other.launch()
        log = other.wait_for_end(TIMEOUT, exit_code=1)
        self.assertIn("nobody to join", log)
        self.assertIn("cannot listen", log)
        self.ask(*self.session())

    @unittest.skipIf(os.geteuid() != 0, "only root can be somebody else")
    def test_another_user_is_not_let_in(self):
        other = beside(self.proxy, self.broker)
        other.wrapper = ("setpriv", "--reuid=65534", "--clear-groups")
        self.addCleanup(other.close)
        other.directory = temporary_directory("mirrorpid-")
        other.directory.chmod(0o755)
        other.launch()
        self.assertIn("nobody to join", other.wait_for_end(TIMEOUT, exit_code=1))


class JoinedWithAdmin(RestartCase):
    def setUp(self):
        self.port = ports.free_ports()
        self.extra = {"admin": {"listen": f"127.0.0.1:{self.port}"}}
        super().setUp()

    def test_the_admin_endpoint_is_the_next_one_s_as_soon_as_the_first_one_stops(self):
        after = self.enterContext(beside(self.proxy, self.broker, extra=self.extra))
        wait_for_log(after, "serving")
        wait_for_log(self.proxy, "another mirrorpid has the same ports")
        client, upstream = self.session()
        client.send("Metadata", 12)
        request = upstream.request()
        self.proxy.process.send_signal(signal.SIGTERM)

        def is_ready():
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)
            try:
                connection.request("GET", "/readyz")
                return connection.getresponse().status == 200
            except OSError:
                return False
            finally:
                connection.close()

        wait_until(is_ready, TIMEOUT, "the next one's endpoint")
        upstream.answer(request)
        self.assertEqual(client.response("Metadata", 12)[0], request.correlation_id)
        self.proxy.wait_for_end()


# Begins the program as systemd does: with the sockets that come over a Unix socket as its descriptors from 3 on.
START_WITH_SOCKETS = """
import os, socket, sys
with socket.socket(socket.AF_UNIX) as manager:
    manager.connect(sys.argv[1])
    kept = socket.recv_fds(manager, 1, 253)[1]
above = [os.dup2(descriptor, 300 + i, inheritable=False) for i, descriptor in enumerate(kept)]
for descriptor in kept:
    os.close(descriptor)
for i, descriptor in enumerate(above):
    os.dup2(descriptor, 3 + i)
os.environ.update(LISTEN_FDS=str(len(kept)), LISTEN_PID=str(os.getpid()))
os.execv(sys.argv[2], sys.argv[2:])
"""


class ServiceManager:
    """Keeps the sockets that it is sent by the notify protocol, and hands them to who is started next."""

    def __init__(self):
        directory = temporary_directory("manager-")
        self.notify_path, self.start_path = str(directory / "notify"), str(directory / "start")
        self.notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.notify.bind(self.notify_path)
        self.door = socket.create_server(self.start_path, family=socket.AF_UNIX)
        self.kept = []
        self.is_ready = threading.Event()
        threading.Thread(target=self._listen, daemon=True).start()
        threading.Thread(target=self._hand_out, daemon=True).start()

    def _listen(self):
        while True:
            text, ancillary, _, _ = self.notify.recvmsg(4096, socket.CMSG_SPACE(253 * 4))
            if b"FDSTOREREMOVE=1" in text:
                while self.kept:
                    os.close(self.kept.pop())
            for _, _, data in ancillary:
                sockets = array.array("i", data)
                if b"FDSTORE=1" in text:
                    self.kept.extend(sockets)
                else:  # BARRIER=1
                    for descriptor in sockets:
                        os.close(descriptor)
            if b"READY=1" in text:
                self.is_ready.set()

    def _hand_out(self):
        while True:
            starting, _ = self.door.accept()
            with starting:
                socket.send_fds(starting, [b"x"], self.kept)


class Kept(SessionCase):
    def setUp(self):
        manager = ServiceManager()
        self.broker = self.enterContext(ScriptedBroker())
        self.proxy = proxy_for(self.broker)
        self.proxy.env = {"NOTIFY_SOCKET": manager.notify_path}
        self.enterContext(self.proxy)
        self.assertTrue(manager.is_ready.wait(TIMEOUT))
        self.session()
        self.proxy.stop()
        self.proxy.wrapper = (sys.executable, "-c", START_WITH_SOCKETS, manager.start_path)

    def test_who_connects_while_it_starts_anew_is_served_then(self):
        waiting = self.client(node=0)
        waiting.send("ApiVersions", 0)
        self.proxy.start()
        upstream, request = self.upstream_of(waiting)
        upstream.answer(request, {"api_keys": [{"api_key": 18, "max_version": 4}]})
        waiting.response("ApiVersions", 0)

    def test_a_start_that_fails_leaves_them_kept(self):
        eu = self.proxy.sources["eu"]
        with socket.create_server(("127.0.0.1", 0)) as stranger:
            port = stranger.getsockname()[1]
            self.proxy.sources["us"] = Source("us", OTHER_CLUSTER, nodes=1, listen_port=port, first_port=1024)
            self.proxy.launch()
            self.assertIn("cannot listen", self.proxy.wait_for_end(TIMEOUT, exit_code=1))
        self.proxy.sources = {"eu": eu}
        self.test_who_connects_while_it_starts_anew_is_served_then()

    def test_a_port_that_is_kept_can_be_another_address_s(self):
        eu = self.proxy.sources["eu"]
        eu.extra = {"listen": f"0.0.0.0:{eu.listen_port}"}
        self.proxy.start()
        wait_for_log(self.proxy, "serving")
        self.session()


if __name__ == "__main__":
    unittest.main()
