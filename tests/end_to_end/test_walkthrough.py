"""Runs docs/migrate.md between two clusters with TLS, SCRAM and ACLs, and from an open cluster to such a one.

Only addresses and paths are changed. The output must be the page's, except for times and end offsets.
"""

import contextlib
import json
import re
import unittest
from collections.abc import Iterator
from typing import Any

from tests.end_to_end import admin, kafka, secured
from tests.end_to_end.pages import TIMEOUT, VERSION, Page, Shell, code_blocks, tool
from tests.end_to_end.source_topics import produce, records
from tests.end_to_end.switch.applications import committed_records
from tests.support import ports
from tests.support.authority import Authority
from tests.support.process import Process, wait_until

HISTORY = 1000  # records in `orders` at the start
FIRST_COMMIT = 700  # of the group `billing`
SESSION_MS = 10_000  # the way back waits for the end of the consumer's session
NODE_PORTS = 10


class Shop:
    """The application: a Java producer that writes numbers to `orders`, and a consumer in the group `billing`."""

    def __init__(self, authority: Authority, bootstrap: str, name: str, login: str) -> None:
        common = ["--bootstrap-server", bootstrap, "--topic", "orders", "--command-config"]
        settings = authority.directory / "application.properties"
        settings.write_text(
            f"{login}retries={2**31 - 1}\nenable.idempotence=true\n"
            f"session.timeout.ms={SESSION_MS}\nheartbeat.interval.ms=1000\n"
        )
        producer = [*tool("VerifiableProducer"), *common, settings, "--throughput", 20]
        consumer = [*tool("VerifiableConsumer"), *common, settings, "--group-id", "billing", "--verbose"]
        self._producer = Process(producer, authority / f"{name}-producer.log")
        self._consumer = Process(consumer, authority / f"{name}-consumer.log")

    def close(self) -> None:
        self._producer.kill()
        self._consumer.kill()

    @staticmethod
    def _events(process: Process, name: str) -> list[dict[str, Any]]:
        events = map(json.loads, re.findall(r"^(\{.*\})\n", process.log(), re.MULTILINE))
        return [event for event in events if event["name"] == name]

    def acknowledged(self) -> list[tuple[int, str]]:
        return [(event["offset"], event["value"]) for event in self._events(self._producer, "producer_send_success")]

    def read(self) -> list[tuple[int, str]]:
        return [(event["offset"], event["value"]) for event in self._events(self._consumer, "record_data")]

    def _has_committed(self, offset: int) -> bool:
        commits = self._events(self._consumer, "offsets_committed")
        return any(row["offset"] > offset for commit in commits if commit["success"] for row in commit["offsets"])

    def _check(self) -> bool:
        assert not self._events(self._producer, "producer_send_error"), self._producer.log_tail()
        assert self._consumer.exit_code is None, self._consumer.log_tail()
        return True

    def wait_for_progress(self) -> None:
        """Until a record has been written from now on, read and committed."""
        count = len(self.acknowledged())

        def has_written() -> bool:
            assert self._producer.exit_code is None, self._producer.log_tail()
            return self._check() and len(self.acknowledged()) > count

        wait_until(has_written, TIMEOUT, "a new record")
        self._wait_for_consumer()

    def _wait_for_consumer(self) -> None:
        last = self.acknowledged()[-1][0]
        wait_until(lambda: self._check() and self._has_committed(last), TIMEOUT, f"the commit of offset {last}")

    def stop(self) -> None:
        self._producer.terminate()
        self._wait_for_consumer()
        self._consumer.terminate()


class Guide(unittest.TestCase):
    def start(self, authority: Authority, a: kafka.Cluster) -> None:
        self.authority, self.a = authority, a
        self.authority.issue("broker")
        self.authority.issue("proxy")
        self.b = secured.SecuredCluster(VERSION, self.authority, 0, extra=secured.AUTHORIZER)
        kafka.start_all([self.a, self.b])
        self.addCleanup(self.a.close)
        self.addCleanup(self.b.close)
        self.shops: list[Shop] = []
        self.fill_source()
        self.prepare_page()
        self.prepare_shell()

    def fill_source(self) -> None:
        self.a.create_topic("orders")
        produce(self.a, "orders", records(HISTORY))
        self.a.create_topic("_schemas", configs={"cleanup.policy": "compact"})
        produce(self.a, "_schemas", records(3))
        admin.commit(self.a, "billing", "orders", {0: FIRST_COMMIT})

    def prepare_page(self) -> None:
        port = ports.free_ports(1 + NODE_PORTS)
        self.proxy = f"127.0.0.1:{port}"
        # The administrator is the super user of the plaintext listener.
        replacements = {
            "kafka-$cluster:9093": "${plaintext[$cluster]}",
            "kafka-b:9093 --command-config": "${plaintext[b]} --command-config",
            "4L6g3nShT-eMCtK--X86sw": self.a.cluster_id,
            "kafka-a:9092": self.a.bootstrap[0],
            "kafka-b:9093": self.address(self.b),
            "0.0.0.0:19092": self.proxy,
            "10.0.0.0/8": "127.0.0.0/8",
            "kafka.example": "127.0.0.1",
            "first_port: 19100": f"first_port: {port + 1}",
            "/etc/kafka": str(self.authority.directory),
        }
        if isinstance(self.a, secured.SecuredCluster):
            replacements["kafka-a:9093"] = self.address(self.a)
        for old in replacements:
            self.assertIn(old, Page("docs/migrate.md", {}).text)
        self.page = Page("docs/migrate.md", replacements)

    def prepare_shell(self) -> None:
        self.shell = self.enterContext(contextlib.closing(Shell(self.authority.directory)))
        (login,), (passing, identifying) = (code_blocks(self.page.text, kind) for kind in ("properties", "yaml"))
        self.login = login.replace('"mirror"', '"shop"').replace('"secret"', '"shop-secret"')
        self.shell.write({
            "a.properties": login,
            "b.properties": login,
            "shop.properties": self.login,
            "admin-a.properties": "",
            "admin-b.properties": "",
            "mirrorpid.yaml": passing,
            "logins.yaml": identifying,
        })
        self.shell.expect(f"""
            declare -A plaintext=([a]={self.a.bootstrap[0]} [b]={self.b.bootstrap[0]})
            keytool -importcert -noprompt -file ca.pem -storepass changeit -storetype JKS -keystore truststore.jks
        """)

    @staticmethod
    def address(cluster: secured.SecuredCluster) -> str:
        return str(cluster.login_bootstrap("secure")[0])

    def follow(self, *titles: str) -> None:
        self.shell.follow(self.page, *titles)

    @contextlib.contextmanager
    def shop_at(self, bootstrap: str, login: str | None = None) -> Iterator[Shop]:
        login = self.login if login is None else login
        with contextlib.closing(Shop(self.authority, bootstrap, f"shop-{len(self.shops)}", login)) as shop:
            self.shops.append(shop)
            shop.wait_for_progress()
            yield shop
            shop.stop()

    def run_shop_at(self, cluster: secured.SecuredCluster) -> None:
        with self.shop_at(self.address(cluster)):
            pass

    def assert_active(self, active: secured.SecuredCluster, fenced: secured.SecuredCluster) -> None:
        self.assertEqual(admin.configs(fenced, "orders")["max.message.bytes"], "0")
        self.assertNotEqual(admin.configs(active, "orders")["max.message.bytes"], "0")

    def assert_complete(self, cluster: secured.SecuredCluster) -> None:
        """The cluster has each acknowledged record once at its offset, and the group has read each once."""
        written = [(offset, value.decode()) for offset, (_, value) in enumerate(records(HISTORY))]
        written += [record for shop in self.shops for record in shop.acknowledged()]
        stored = [(record.offset, record.value.decode()) for record in committed_records(cluster, "orders")[0]]
        self.assertEqual(stored, written)
        self.assertEqual([record for shop in self.shops for record in shop.read()], written[FIRST_COMMIT:])
        self.assertEqual(admin.committed(cluster, "billing", "orders"), {0: written[-1][0] + 1})
        schemas = committed_records(cluster, "_schemas")[0]
        self.assertEqual([(record.key, record.value) for record in schemas], records(3))
        self.assertEqual(admin.configs(cluster, "_schemas")["cleanup.policy"], "compact")


class OtherCredentials(Guide):
    def test_clients_without_a_login_are_switched_to_scram(self) -> None:
        self.start(Authority(), kafka.Cluster(VERSION))
        self.follow("Prepare the user", "Log in through the proxy")
        with self.shop_at(self.proxy, login="") as shop:
            self.follow("Switch to the login")
            shop.wait_for_progress()
        with self.shop_at(self.address(self.b), (self.authority.directory / "logins/b/shop.properties").read_text()):
            self.shell.expect("cp logins.yaml mirrorpid.yaml")
            self.follow("Leave the proxy")
        self.assert_complete(self.b)


class Walkthrough(Guide):
    def setUp(self) -> None:
        authority = Authority()
        a = secured.SecuredCluster(VERSION, authority, 0, extra=secured.AUTHORIZER)
        a.format_arguments = [*a.format_arguments, "--add-scram", "SCRAM-SHA-512=[name=shop,password=shop-secret]"]
        self.start(authority, a)
        secured.allow(a, {secured.TOPIC: (secured.READ, secured.WRITE)}, "User:shop", "orders")
        secured.allow(a, {secured.GROUP: (secured.READ,)}, "User:shop", "billing")
        self.follow("Grant access", "Try the destination", "Mirror and verify")

    def test_promote_moves_the_cluster_and_moves_it_back(self) -> None:
        with self.shop_at(self.address(self.a)):
            self.follow("Rehearse the promotion")
        self.follow("Promote")
        self.assert_active(self.b, fenced=self.a)
        self.assert_complete(self.b)

        with self.shop_at(self.address(self.b)) as shop:
            self.follow("Keep the way back open")
            shop.wait_for_progress()
        self.follow("Promote back")
        self.assert_active(self.a, fenced=self.b)
        self.run_shop_at(self.a)
        self.assert_complete(self.a)

    def test_switch_moves_running_clients_and_moves_them_back(self) -> None:
        self.follow("Start the proxy")
        with self.shop_at(self.proxy) as shop:
            self.follow("Rehearse the switch", "Switch")
            shop.wait_for_progress()
            self.follow("Switch back")
            shop.wait_for_progress()
            # The last section begins at B.
            self.shell.expect("mirrorpid status --config mirrorpid.yaml\n")
            self.follow("Switch")
            shop.wait_for_progress()
        self.assert_complete(self.b)

        self.run_shop_at(self.b)
        self.follow("Leave the proxy")
        self.assert_complete(self.b)


if __name__ == "__main__":
    unittest.main()
