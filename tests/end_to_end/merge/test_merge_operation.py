"""What happens after the first month: restored registries, renewed credentials, sites that join, old event times."""

import contextlib
import datetime
import json
import re
import signal
import statistics
import time
import types
import unittest

from tests.bench.mirror.relay import Relay as CountingRelay
from tests.end_to_end import admin, copying, kafka, log_events, secured, source_topics
from tests.end_to_end.collisions import PID_LIMIT, check_built
from tests.end_to_end.merge import apicurio, merging, serializers
from tests.end_to_end.merge.commands import PROBLEM, Merge, follow
from tests.end_to_end.merge.merge_case import numbered, raw_values, values, write
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.merge.merging import TIMEOUT
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.relays import Relay
from tests.end_to_end.topic_reader import StateTopic
from tests.support import kafka_batch, kafka_wire, ports, sasl
from tests.support.authority import Authority
from tests.support.mirrorpid import Mirrorpid, Source
from tests.support.process import temporary_directory, wait_until

AUTHORITY = Authority()
ROUND_TRIP = 0.5  # seconds
SCRAM = "SCRAM-SHA-512"


class Broker(secured.SecuredCluster):
    """Has a listener behind a relay for each of `round_trips`, and the listener `certified` behind one that can cut."""

    def __init__(self, **round_trips):
        short_logins = {f"listener.name.login.{SCRAM.lower()}.connections.max.reauth.ms": 5000}
        super().__init__("4.4.0", AUTHORITY, 0, certified={"certified": "broker"}, extra=short_logins)
        self._round_trips = round_trips
        self.relays, self.relay_ports = {}, {}

    def _properties(self, node):
        properties = super()._properties(node)
        behind = self._login_ports[node]["certified"]
        self.relays["certified"] = relay = Relay(("127.0.0.1", behind))
        unittest.addModuleCleanup(relay.close)
        self.relay_ports["certified"] = relay.port
        properties["advertised.listeners"] = properties["advertised.listeners"].replace(f":{behind}", f":{relay.port}")
        for name, round_trip in self._round_trips.items():
            self.relay_ports[name], behind = ports.free_ports(), ports.free_ports()
            self.relays[name] = CountingRelay(self.relay_ports[name], behind, round_trip)
            unittest.addModuleCleanup(self.relays[name].kill)
            properties["listeners"] += f",{name.upper()}://127.0.0.1:{behind}"
            properties["advertised.listeners"] += f",{name.upper()}://127.0.0.1:{self.relay_ports[name]}"
            properties["listener.security.protocol.map"] += f",{name.upper()}:PLAINTEXT"
        return properties

    def through(self, name):
        return types.SimpleNamespace(bootstrap=[f"127.0.0.1:{self.relay_ports[name]}"])


SITE, HUB = Broker(serve=0, check=0, verify=0), Broker(far=ROUND_TRIP)


def setUpModule():
    check_built()
    AUTHORITY.issue("broker")
    kafka.start_all([SITE, HUB])
    for cluster in (SITE, HUB):
        unittest.addModuleCleanup(cluster.close)
        admin.coordinator(cluster, "any")


def stored(topic):
    return sum(filter(None, end_offsets(HUB, topic).values()))


def wait_for(condition, what):
    """Polls twice a second, because these waits take up to minutes."""
    return wait_until(lambda: condition() or time.sleep(0.45), TIMEOUT, what)


@contextlib.contextmanager
def running(commands):
    """Yields the processes by the names that their words have. A failure shows their logs."""
    processes = {name: merging.start(*words) for name, words in commands.items()}
    try:
        yield processes
    except Exception as error:
        for name, process in processes.items():
            error.add_note(f"--- {name}\n{process.log_tail()}")
        raise
    finally:
        for process in processes.values():
            process.kill()


class RestoredRegistry(unittest.TestCase):
    def setUp(self):
        self.registries = {one: self.enterContext(contextlib.closing(apicurio.Apicurio())) for one in (SITE, HUB)}
        for registry in self.registries.values():
            registry.wait_ready()

    def orders(self, action, cluster, topic, *options):
        run = serializers.Orders(action, cluster, self.registries[cluster], topic, *options)
        self.addCleanup(run.kill)
        return run.result()

    def write_orders(self, cluster, topic, site):
        return self.orders("write", cluster, topic, "--site", site, "--count", 5, "--codec", "gzip")

    def merge_orders(self):
        written = self.write_orders(SITE, "orders", "eu")
        wait_for(lambda: merging.committed_sum(SITE, "orders", "orders") == SITE.end_offset("orders", 0), "the orders")
        return written

    def test_an_id_that_another_schema_gets_is_translated_anew_and_reported_until_the_remedy(self):
        for cluster, topic in ((SITE, "orders"), (HUB, "older"), (HUB, "newer")):
            cluster.create_topic(topic)
        self.write_orders(HUB, "older", "us")
        export = self.registries[HUB].export()
        urls = "--source-registry", self.registries[SITE].url, "--destination-registry", self.registries[HUB].url
        merge, began = Merge(SITE, HUB, "orders", "--group", "orders", *urls), int(time.time())
        with merge.running() as process:
            self.merge_orders()
            merge.wait_for_no_problems()
            lost_id, lost_at = raw_values(HUB, "orders")[0][0][1:5], time.time()
            self.registries[HUB].restore(export)
            self.write_orders(HUB, "newer", "us")  # the same fields in another order
            self.assertEqual(raw_values(HUB, "newer")[0][0][1:5], lost_id)
            self.merge_orders()
            wait_for(lambda: "code=registry_changed" in process.log(), "the check of the id")

            later = self.merge_orders()
            self.assertEqual(self.orders("read", HUB, "orders", "--offset", 10), later)
            self.assertIn("registry_changed", merge.codes(PROBLEM))
            status = merge.status(PROBLEM)
            number, since = re.search(r"\[registry_changed\].*?\bid (\d+)\D+(\S+Z)", " ".join(status.split())).groups()
            self.assertEqual(int(number), int.from_bytes(lost_id, "big"))
            self.assertTrue(began <= datetime.datetime.fromisoformat(since).timestamp() <= lost_at, status)
            merge.verify(PROBLEM)

        with merge.running():
            later += self.merge_orders()
            self.assertIn("registry_changed", merge.codes(PROBLEM), "a restart alone must not end it")
        follow(status)
        with merge.running():
            later += self.merge_orders()
            self.assertNotIn("registry_changed", merge.codes())
        self.assertEqual(self.orders("read", HUB, "orders", "--offset", 10), later)


class RenewedCertificate(unittest.TestCase):
    """Each command copies the topic that has its name."""

    COMMANDS = "merge", "mirror"

    def setUp(self):
        self.directory, self.written = temporary_directory("client-"), []
        self.file = self.directory / "client.properties"
        self.file.write_text(
            f"security.protocol=SSL\nssl.ca.location={AUTHORITY / 'ca.pem'}\n"
            f"ssl.certificate.location={self.directory}/client.pem\nssl.key.location={self.directory}/client.key\n"
        )
        for topic in self.COMMANDS:
            SITE.create_topic(topic)

    def install(self, name, *suffixes):
        for suffix in suffixes:
            (self.directory / "next").write_text((AUTHORITY.directory / f"{name}.{suffix}").read_text())
            (self.directory / "next").replace(self.directory / f"client.{suffix}")

    def command(self, name):
        options = "--source-config", self.file, "--destination-config", self.file, "--group", name
        return copying.command(name, SITE.through("certified"), HUB.through("certified"), name, *options)[1:]

    def write_more(self):
        texts = numbered(len(self.written), 3)
        self.written += texts
        for topic in self.COMMANDS:
            write(SITE, topic, texts)

    def wait_copied(self):
        wait_for(lambda: min(map(stored, self.COMMANDS)) >= len(self.written), "the copies")

    def copy_on_new_connections(self):
        self.wait_copied()
        for cluster in (SITE, HUB):
            cluster.relays["certified"].cut()
        self.write_more()
        self.wait_copied()

    def write_until_logged(self, processes, text, count):
        def is_logged():
            self.write_more()
            return all(process.log().count(text) >= count for process in processes.values())

        wait_until(is_logged, TIMEOUT, f"{count} times '{text}'")

    @staticmethod
    def is_accepted(name):
        address = "127.0.0.1", HUB.relay_ports["certified"]
        with contextlib.suppress(OSError, kafka_wire.Closed):
            with secured.Client(address, AUTHORITY.client_context(name)) as client:
                return bool(client.call("DescribeCluster", 0))
        return False

    def test_merge_and_mirror_refuse_half_a_renewal_and_outlive_their_first_certificate(self):
        AUTHORITY.issue("renewed")
        AUTHORITY.issue_briefly("first", seconds=75)
        self.assertTrue(self.is_accepted("first"))
        self.install("first", "pem", "key")
        with running({name: self.command(name) for name in self.COMMANDS}) as processes:
            self.write_more()
            self.wait_copied()

            self.install("renewed", "pem")  # which does not fit the key
            self.write_until_logged(processes, log_events.NOT_RELOADED, 1)
            self.copy_on_new_connections()
            for process in processes.values():
                self.assertEqual(process.log().count(log_events.NOT_RELOADED), 1)
                process.send_signal(signal.SIGHUP)
            self.write_until_logged(processes, log_events.NOT_RELOADED, 2)

            self.install("renewed", "key")
            self.write_until_logged(processes, log_events.RELOADED, 1)
            for process in processes.values():
                process.send_signal(signal.SIGHUP)  # nothing has changed, so nothing restarts
            wait_for(lambda: not self.is_accepted("first"), "the first certificate to expire")
            self.copy_on_new_connections()
            for name, process in processes.items():
                self.assertEqual(process.terminate(), 0)
                self.assertEqual(process.log().count(log_events.RELOADED), 1)
                self.assertEqual(values(HUB, name)[0], self.written)


class RotatedPassword(unittest.TestCase):
    acknowledged = 0

    @staticmethod
    def is_accepted(password):
        host, port = HUB.login_bootstrap("login")[0].split(":")
        with contextlib.suppress(secured.RefusedLogin), secured.Client((host, int(port))) as client:
            client.login(SCRAM, 1, sasl.scram_sha_512("proxy", password))
            return True
        return False

    def set_password(self, file, password):
        change = "--alter", "--user", "proxy", "--add-config", f"{SCRAM}=[password={password}]"
        HUB.tool("ConfigCommand", "--bootstrap-server", HUB.bootstrap[0], *change)
        wait_for(lambda: self.is_accepted(password), "the broker to know the password")
        login = f"sasl.mechanism={SCRAM}\nsasl.username=proxy\nsasl.password={password}\n"
        file.write_text(f"security.protocol=SASL_PLAINTEXT\n{login}")

    def connect(self, proxy):
        """With a login that lasts, and whose password stays."""
        client = self.enterContext(secured.Client(proxy.address("eu")))
        client.login("PLAIN", 1)
        return client

    def produce(self, client):
        """Tries the first batch of the next producer, whose ID needs a salt. Returns whether it is acknowledged."""
        number = self.acknowledged
        producer = {"producer_id": PID_LIMIT + number, "producer_epoch": 0, "base_sequence": 0}
        rows = [{"index": 0, "records": kafka_batch.build([(None, b"%d" % number)], **producer)}]
        response = client.call("Produce", 9, {"topic_data": [{"name": "salted", "partition_data": rows}]})
        self.acknowledged += response["responses"][0]["partition_responses"][0]["error_code"] == 0
        return self.acknowledged > number

    def test_an_open_connection_is_drained_so_that_a_new_producer_gets_its_salt(self):
        HUB.create_topic("salted")
        file = temporary_directory("client-") / "client.properties"
        self.set_password(file, "first")
        destination = {"bootstrap_servers": HUB.login_bootstrap("login"), "client_file": str(file)}
        extra = {"destination": destination, "state": {"topic": "salts", "partitions": 1}}
        with Mirrorpid([Source("eu", kafka.random_cluster_id())], [], extra) as proxy:
            client = self.connect(proxy)
            wait_for(lambda: self.produce(client), "the first producer")
            self.set_password(file, "second")
            wait_for(lambda: log_events.RELOADED in proxy.log(), "the reload")
            with self.assertRaises((kafka_wire.Closed, ConnectionError)):
                wait_for(lambda: self.produce(client) and False, "the connection to end")
            client = self.connect(proxy)
            wait_for(lambda: self.produce(client), "the new producer")
        self.assertEqual(values(HUB, "salted")[0], [str(number) for number in range(self.acknowledged)])
        self.assertEqual(len(StateTopic(HUB, "salts").salts()), self.acknowledged)


class JoiningSite(unittest.TestCase):
    """Each command has a topic, a group and a relay with its name."""

    RATE = 64 << 10
    PARTITIONS = 4
    SECONDS = {"serve": 25, "verify": 25, "check": 90}  # of one pass over the topic at that rate

    def prepare(self, name):
        """Returns the command's words."""
        for cluster in (SITE, HUB):
            cluster.create_topic(name, self.PARTITIONS)
        for partition in range(self.PARTITIONS):
            source_topics.produce(HUB, name, source_topics.records(1, "of another site"), partition=partition)
            size = self.RATE // self.PARTITIONS // 2  # a text is both key and value
            write(SITE, name, [text.ljust(size) for text in numbered(partition, self.SECONDS[name])], partition)
        merge = entry("joining", SITE.through(name), name, group=name, rate_max=f"{self.RATE >> 10}KiB")
        file = temporary_directory("joining-") / "mirrorpid.yaml"
        destination = {"bootstrap_servers": HUB.bootstrap}
        file.write_text(json.dumps({"version": 1, "destination": destination, "merges": [merge]}))
        return [name, "--config", file, *["--connect"] * (name == "check")]

    def test_the_search_and_check_and_verify_keep_the_rate_and_show_their_progress(self):
        commands = {name: self.prepare(name) for name in self.SECONDS}
        Merge(SITE, HUB, "verify", "--group", "verify").once()
        began = time.monotonic()

        def have_finished():
            for name in commands:
                # The allowance is for the first fetch, the exempt samples and all other requests.
                carried = SITE.relays[name].bytes_carried()
                self.assertLess(carried, self.RATE * (1.1 * (time.monotonic() - began) + 8), name)
            is_merged = stored("serve") == self.PARTITIONS * (1 + self.SECONDS["serve"])
            return is_merged and None not in (processes["check"].exit_code, processes["verify"].exit_code)

        with running(commands) as processes:
            wait_for(have_finished, "the three commands")
            for name, process in processes.items():
                self.assertEqual(process.terminate(), 0, name)
                self.assertRegex(process.log(), r"bytes_read\W+[1-9]", name)
            self.assertIn("[searching]", processes["check"].log())
            for name, passes in (("serve", 2), ("verify", 1)):
                self.assertGreater(SITE.relays[name].bytes_carried(), passes * self.SECONDS[name] * self.RATE, name)


class OldEventTimes(unittest.TestCase):
    def test_behind_seconds_of_a_busy_topic_is_about_its_delay(self):
        SITE.create_topic("busy")
        written_at, samples = [], []  # each sample has the metric, and how long the next record has really waited

        def has_enough_samples():
            write(SITE, "busy", [f"dated years ago {len(written_at)}"])
            written_at.append(time.monotonic())
            if len(written_at) % 10 == 0 and 0 < (count := stored("busy")) < len(written_at):
                metric = service.metrics().get("mirrorpid_merge_behind_seconds")
                samples.append((metric, time.monotonic() - written_at[count]))
            return len(samples) == 60

        with Service(HUB.through("far"), [entry("busy", SITE, "busy", group="busy")], "state-of-busy") as service:
            service.wait_for(has_enough_samples, "the samples")
        metric, delay = map(statistics.median, zip(*samples[-20:], strict=True))
        self.assertGreater(metric, 0, samples)
        self.assertAlmostEqual(metric, delay, delta=6 * ROUND_TRIP, msg=samples)


if __name__ == "__main__":
    unittest.main()
