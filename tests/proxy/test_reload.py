"""A running proxy takes a new configuration: at SIGHUP, and when its file or one that it names has changed."""

import json
import os
import pathlib
import re
import resource
import signal
import socket
import ssl
import subprocess
import unittest
import urllib.request

from tests.end_to_end.versions import long_only
from tests.proxy.identify_case import MARK, IdentifyCase
from tests.proxy.peers import CLUSTER_ID, TIMEOUT, Client, ScriptedBroker, SessionCase, log_size, proxy_for, wait_for_log
from tests.support import kafka_wire, ports, prometheus
from tests.support.authority import Authority
from tests.support.mirrorpid import Source, program
from tests.support.process import temporary_directory, wait_until

OTHER_CLUSTER = "q1Sh-9_ISia_zwGINzRvyQ"


class ReloadCase(SessionCase):
    extra = None

    def setUp(self):
        self.broker = self.enterContext(ScriptedBroker())
        self.proxy = self.enterContext(proxy_for(self.broker, extra=self.extra, sources=self.sources()))
        wait_for_log(self.proxy, "node", "id=0")

    def sources(self):
        return [Source("eu", CLUSTER_ID)]

    def change(self, *sources, extra=None):
        self.proxy.sources = {source.name: source for source in sources}
        self.proxy.extra.update(extra or {})
        self.proxy.replace_config()

    def reload(self, *sources):
        after = log_size(self.proxy)
        self.change(*sources)
        self.proxy.process.send_signal(signal.SIGHUP)
        wait_for_log(self.proxy, "configuration taken", after=after)

    def ask(self, client, upstream):
        client.send("Metadata", 12)
        request = upstream.request()
        upstream.answer(request)
        self.assertEqual(client.response("Metadata", 12)[0], request.correlation_id)


class Corrected(SessionCase):
    """A configuration with a destination that nobody can reach."""

    def setUp(self):
        self.broker = self.enterContext(ScriptedBroker())
        self.admin = {"listen": f"127.0.0.1:{ports.free_ports()}"}
        extra = {"state": {"topic": "state", "partitions": 1}, "admin": self.admin}
        self.proxy = proxy_for(self.broker, extra=extra, sources=[Source("eu", CLUSTER_ID)])
        self.addCleanup(self.proxy.close)
        self.proxy.bootstrap = [f"127.0.0.1:{ports.free_ports()}"]
        self.proxy.launch(fresh_ports=True)
        wait_for_log(self.proxy, "the state topic is not available yet")

    def correct(self):
        self.proxy.bootstrap = [self.broker.address]
        self.proxy.extra["state"] = "off"
        self.proxy.replace_config()

    def is_refused(self):
        with urllib.request.urlopen(f"http://{self.admin['listen']}/api/v1/status", timeout=TIMEOUT) as answer:
            return json.load(answer)["configuration_refused"]

    def test_one_that_was_refused_and_put_back_is_refused_no_more(self):
        self.proxy.replace_config("version: 1\nsources: 7\n")
        wait_until(self.is_refused, TIMEOUT, "the refusal")
        self.proxy.replace_config()
        wait_until(lambda: not self.is_refused(), TIMEOUT, "the one before to count")
        wait_for_log(self.proxy, "the running configuration again")

    def test_it_is_taken_while_the_destination_is_still_waited_for(self):
        self.proxy.replace_config("version: 1\nsources: 7\n")
        wait_for_log(self.proxy, "configuration not taken", "mirrorpid.yaml:2:10")
        with socket.create_server(("127.0.0.1", 0)) as somebody:
            self.proxy.extra["admin"] = {"listen": f"127.0.0.1:{somebody.getsockname()[1]}"}
            self.correct()
            wait_for_log(self.proxy, "configuration not taken", "admin cannot listen")
        del self.proxy.extra["admin"]
        self.correct()
        wait_for_log(self.proxy, "configuration taken")
        wait_for_log(self.proxy, "node", "id=0")
        client, upstream = self.session()
        client.send("Metadata", 12)
        upstream.answer(upstream.request())
        client.response("Metadata", 12)
        self.proxy.stop()


class Sources(ReloadCase):
    def test_a_hangup_takes_the_file_anew_and_nobody_notices(self):
        before = self.session()
        self.proxy.process.send_signal(signal.SIGHUP)
        wait_for_log(self.proxy, "configuration taken", "sources=eu")
        self.ask(*before)
        self.ask(*self.session())
        self.ask(*before)

    def test_nobody_who_connects_in_the_meantime_is_turned_away(self):
        for count in range(1, 6):
            self.proxy.process.send_signal(signal.SIGHUP)
            while self.proxy.log().count("configuration taken") < count:
                client, upstream = self.session()
                self.ask(client, upstream)
                client.close()

    def test_an_added_source_serves_and_the_others_go_on(self):
        before = self.session()
        added = Source("us", OTHER_CLUSTER)
        added.choose_ports()
        self.change(self.proxy.sources["eu"], added)
        wait_for_log(self.proxy, "configuration taken", 'sources="eu, us"')
        self.ask(*self.session(source="us"))
        self.ask(*before)

    def test_a_limit_of_connections_counts_those_from_before_a_reload(self):
        before = self.session()
        self.change(self.proxy.sources["eu"], extra={"limits": {"connections_max": 1}})
        wait_for_log(self.proxy, "configuration taken")
        self.client()
        wait_for_log(self.proxy, "connection refused", "limits.connections_max")
        self.ask(*before)

    def test_a_file_that_is_wrong_changes_nothing_and_is_told(self):
        before = self.session()
        self.proxy.replace_config("version: 1\nsources: 7\n")
        wait_for_log(self.proxy, "configuration not taken", "mirrorpid.yaml:2:10")
        self.ask(*before)
        self.ask(*self.session())

    def test_a_file_that_has_gone_changes_nothing_and_is_told(self):
        before = self.session()
        (self.proxy.directory / "mirrorpid.yaml").unlink()
        wait_for_log(self.proxy, "configuration not taken", "is not a regular file")
        self.ask(*before)

    def test_what_cannot_change_is_refused_with_the_reason(self):
        self.change(self.proxy.sources["eu"], extra={"admin": {"listen": f"127.0.0.1:{ports.free_ports()}"}})
        wait_for_log(self.proxy, "configuration not taken", "`admin` cannot change while the program runs")
        self.ask(*self.session())

    def test_limits_and_the_log_s_level_change_at_once(self):
        self.change(self.proxy.sources["eu"], extra={"limits": {"frame_size_max": 1024}, "log": {"level": "info"}})
        wait_for_log(self.proxy, "configuration taken")
        after = log_size(self.proxy)
        client, _ = self.session()
        client.send_bytes((2000).to_bytes(4, "big"))
        self.assertEqual(client.read_to_end(), b"")
        wait_for_log(self.proxy, "2000", after=after)
        self.assertNotIn(" debug ", "\n".join(self.proxy.log().splitlines()[after:]))

    def test_where_descriptors_are_short_all_stays_as_it_is(self):
        # The undefined-behaviour sanitizer needs a pipe when it first meets a type, so it meets a reload's types now.
        subprocess.run([program(), "reload", "--process", str(self.proxy.process.pid)], check=True, timeout=TIMEOUT)
        before = self.session()
        few = self.proxy.fds() + 2
        resource.prlimit(self.proxy.process.pid, resource.RLIMIT_NOFILE, (few, few))
        self.proxy.process.send_signal(signal.SIGHUP)
        wait_for_log(self.proxy, "configuration not taken")
        self.ask(*before)


class Growing(ReloadCase):
    def setUp(self):
        self.admin = ports.free_ports()
        self.extra = {"admin": {"listen": f"127.0.0.1:{self.admin}"}}
        super().setUp()

    def add_site(self):
        """Returns a session of the new source."""
        number = len(self.proxy.sources)
        added = Source(f"s{number}", f"id-{number}", nodes=1, extra={"region": number})
        added.choose_ports()
        self.reload(*self.proxy.sources.values(), added)
        return self.session(source=added.name)

    def threads(self):
        return len(os.listdir(f"/proc/{self.proxy.process.pid}/task"))

    def requests(self, source):
        samples = prometheus.scrape(self.admin).all
        return sum(value for name, has, value in samples if (name, has) == ("mirrorpid_requests_total", {"source": source}))

    def test_sites_are_added_one_by_one_and_each_earlier_connection_stays_at_the_cost_of_one_thread(self):
        sessions = [self.session()]
        ended, _ = self.session()  # its thread ends, and what that has counted stays
        threads = self.threads()
        ended.close()
        sessions += [self.add_site() for _ in range(10)]
        for session in sessions:
            self.ask(*session)
        spare = 2  # librdkafka's threads come and go
        wait_until(lambda: self.threads() <= threads + 10 + spare, TIMEOUT, "the threads without connections to end")
        for session in sessions:
            self.ask(*session)
        self.assertEqual((self.requests("eu"), self.requests("s1")), (4, 3))

    @long_only
    def test_beyond_100_earlier_configurations_the_oldest_connections_end_when_they_are_answered(self):
        client, upstream = self.session()
        others = [self.add_site() for _ in range(100)]
        client.send("Metadata", 12)
        request = upstream.request()
        others.append(self.add_site())
        upstream.answer(request)
        self.assertEqual(client.response("Metadata", 12)[0], request.correlation_id)
        self.assertEqual(client.read_to_end(), b"")
        for other in others:
            self.ask(*other)

    def test_the_metrics_of_many_sources_can_be_scraped_while_a_connection_outlives_a_reload(self):
        """A cost of sources squared times threads would take minutes."""
        port = ports.free_ports(2)
        many = []
        for number in range(1, 1500):
            host = f"127.1.{number // 250}.{number % 250 + 1}"
            nodes = {"advertise": host, "first_port": port + 1, "count": 1}
            many.append(Source(f"s{number}", f"id-{number}", extra={"region": number, "listen": f"{host}:{port}", "nodes": nodes}))
        self.proxy.extra["limits"]["threads"] = 16
        self.reload(self.proxy.sources["eu"], *many)
        session = self.session()
        self.reload(*self.proxy.sources.values())
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin}/metrics", timeout=TIMEOUT) as response:
            self.assertIn(b'mirrorpid_requests_total{source="eu"} 1\n', response.read())
        self.ask(*session)


@unittest.skipIf(os.geteuid() != 0, "only root can be somebody else, whose threads are limited")
class FewThreads(unittest.TestCase):
    def test_a_mirror_for_which_there_are_none_is_not_begun_and_all_stays_as_it_is(self):
        broker = self.enterContext(ScriptedBroker())
        somebody = ("setpriv", "--reuid=65533", "--clear-groups")
        proxy = proxy_for(broker, wrapper=somebody)
        proxy.env = {"LSAN_OPTIONS": "detect_leaks=0"}  # librdkafka leaks a broker for which it had no thread
        self.addCleanup(proxy.close)
        proxy.directory = temporary_directory("mirrorpid-")
        proxy.directory.chmod(0o755)
        self.enterContext(proxy)
        mirror = {"name": "m", "source": {"bootstrap_servers": [broker.address]}, "topics": ["t"]}
        proxy.extra["mirrors"] = [mirror]
        proxy.replace_config()
        threads = len(os.listdir(f"/proc/{proxy.process.pid}/task"))
        for more in range(100):
            after = log_size(proxy)
            limit = ("prlimit", f"--pid={proxy.process.pid}", f"--nproc={threads + more}:")
            subprocess.run([*somebody, *limit], check=True, timeout=TIMEOUT)
            proxy.process.send_signal(signal.SIGHUP)
            wait_for_log(proxy, "configuration", "taken", after=after)
            if "configuration taken" in proxy.log():
                break
        self.assertGreater(more, 0)
        Client(proxy.address("eu")).close()


class Told(ReloadCase):
    def setUp(self):
        self.admin = f"127.0.0.1:{ports.free_ports()}"
        self.extra = {"admin": {"listen": self.admin}}
        super().setUp()

    def told(self, path):
        with urllib.request.urlopen(f"http://{self.admin}{path}", timeout=TIMEOUT) as answer:
            return answer.read().decode()

    def test_the_destinations_nodes_stay_known_while_it_is_down(self):
        self.broker.close()
        self.proxy.process.send_signal(signal.SIGHUP)
        wait_for_log(self.proxy, "configuration taken")
        self.assertEqual(self.told("/readyz"), "ok\n")

    def test_what_was_taken_and_what_was_refused_is_counted(self):
        self.proxy.process.send_signal(signal.SIGHUP)
        wait_for_log(self.proxy, "configuration taken")
        self.proxy.replace_config("version: 7\n")
        wait_for_log(self.proxy, "configuration not taken")
        for result in ("taken", "refused"):
            self.assertIn(f'mirrorpid_config_reloads_total{{result="{result}"}} 1\n', self.told("/metrics"))
        is_refused = lambda: json.loads(self.told("/api/v1/status"))["configuration_refused"]  # noqa: E731
        self.assertTrue(is_refused())
        self.proxy.replace_config()  # as it was
        wait_until(lambda: not is_refused(), TIMEOUT, "the end of that")


class Piped(unittest.TestCase):
    def test_a_configuration_that_came_through_a_pipe_is_not_waited_for_again(self):
        shell = ("bash", "-c", 'exec "$0" "$1" "$2" <(cat "$3")')
        with ScriptedBroker() as broker, proxy_for(broker, wrapper=shell) as proxy:
            proxy.process.send_signal(signal.SIGHUP)
            wait_for_log(proxy, "configuration not taken", "is not a regular file")


class Removed(ReloadCase):
    def sources(self):
        return [Source("eu", CLUSTER_ID), Source("us", OTHER_CLUSTER)]

    def test_a_removed_source_answers_what_it_was_asked_and_ends(self):
        staying = self.session()
        client, upstream = self.session(source="us")
        client.send("Metadata", 12)
        request = upstream.request()
        self.change(self.proxy.sources["eu"])
        wait_for_log(self.proxy, "configuration taken", "drained=us")
        upstream.answer(request)
        self.assertEqual(client.response("Metadata", 12)[0], request.correlation_id)
        self.assertEqual(client.read_to_end(), b"")
        self.ask(*staying)


class LoggingIn(IdentifyCase):
    def test_a_login_that_outlasts_the_drain_of_its_source_succeeds_but_forwards_no_request(self):
        self.start()
        client = self.connect()
        client.handshake("PLAIN", 1)
        self.source.extra["deny_apis"] = ["Metadata"]
        self.proxy.replace_config()
        wait_for_log(self.proxy, "configuration taken", "drained=apps")
        login = kafka_wire.request_frame("SaslAuthenticate", 2, 7, {"auth_bytes": f"\0shop\0{MARK}-shop".encode()}, "late")
        client.sock.sendall(login + kafka_wire.request_frame("Metadata", 12, 8, {"topics": []}, "late"))
        self.assertEqual(kafka_wire.parse_response("SaslAuthenticate", 2, kafka_wire.read_frame(client.sock))[1]["error_code"], 0)
        self.assert_closed(client)
        self.assertNotIn("Metadata", self.broker.relayed())


class Certificates(ReloadCase):
    def sources(self):
        self.authority = Authority()
        self.authority.issue("server")
        self.mounted = self.authority.directory / "mounted"
        self.mounted.symlink_to(".")
        tls = {"cert_file": str(self.mounted / "server.pem"), "key_file": str(self.mounted / "server.key")}
        return [Source("eu", CLUSTER_ID, extra={"tls": tls})]

    def certificate(self):
        return ssl.get_server_certificate(self.proxy.address("eu"))

    def test_a_new_certificate_is_taken_without_a_signal_and_ends_no_connection(self):
        first = self.certificate()
        client = Client(self.proxy.address("eu"), self.authority.client_context(), "localhost")
        self.addCleanup(client.close)
        client.send("Metadata", 12)
        upstream, request = self.upstream_of(client)
        self.authority.issue("server")
        wait_for_log(self.proxy, "configuration taken", 'drained=""')
        self.assertNotEqual(self.certificate(), first)
        upstream.answer(request)
        self.assertEqual(client.response("Metadata", 12)[0], request.correlation_id)
        self.ask(client, upstream)

    def wait_until_files_are_left_alone(self):
        """The main thread wakes once a second. This waits until it has read nothing three times in a row."""
        thread = pathlib.Path(f"/proc/{self.proxy.process.pid}/task/{self.proxy.process.pid}")
        first_wakeup = {}  # by the bytes read so far

        def is_idle():
            read = (thread / "io").read_text().split()[1]
            wakeups = int(re.search(r"^voluntary_ctxt_switches:\s*(\d+)", (thread / "status").read_text(), re.M)[1])
            return wakeups - first_wakeup.setdefault(read, wakeups) >= 3

        wait_until(is_idle, TIMEOUT, "the files not to be read any more")

    def test_unchanged_files_are_not_read_and_a_mounted_secret_is_taken_as_kubernetes_changes_it(self):
        self.wait_until_files_are_left_alone()
        first = self.certificate()
        self.authority.issue("renewed")
        later = self.authority.directory / "later"
        later.mkdir()
        for kind in ("pem", "key"):
            (self.authority.directory / f"renewed.{kind}").rename(later / f"server.{kind}")
        link = self.authority.directory / "new"
        link.symlink_to("later")
        link.replace(self.mounted)
        wait_for_log(self.proxy, "configuration taken")
        self.assertNotEqual(self.certificate(), first)
