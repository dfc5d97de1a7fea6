"""Runs docs/migrate.md between two clusters with TLS, SCRAM and ACLs. Only addresses and paths are changed.

The page's output must be what the commands print, except for times and end offsets, and for what "..." leaves out.
"""

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
import unittest
from collections.abc import Iterator
from typing import Any

from tests.end_to_end import admin, jvm, kafka, kafka_jars, secured
from tests.end_to_end.source_topics import produce, records
from tests.end_to_end.switch.applications import committed_records
from tests.support import mirrorpid, ports
from tests.support.authority import Authority
from tests.support.process import Process, wait_until

PAGE = mirrorpid.REPOSITORY / "docs/migrate.md"
VERSION = "4.4.0"
TIMEOUT = 300  # seconds
HISTORY = 1000  # records in `orders` at the start
FIRST_COMMIT = 700  # of the group `billing`
SESSION_MS = 10_000  # the way back waits for the end of the consumer's session
NODE_PORTS = 10
COMMON_SECTIONS = ("Grant access", "Try the destination", "Mirror and verify")
# A command with its indented continuation lines, and its output.
CONSOLE = re.compile(r"^\$ (.*\n(?: {4}--.*\n)*)((?:(?!\$ ).*\n)*)", re.MULTILINE)
VARYING = re.compile(r"(?<=ends at offset )\d+|[\d.]+(?= s[.,]( on brokers|$))", re.MULTILINE)
# The reader repeats these until they succeed.
POLLED = ("mirrorpid status", "mirrorpid switch status")


def code_blocks(text: str, language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def wording(sample: str) -> str:
    """A regular expression for the output that a sample stands for."""

    def line_pattern(line: str) -> str:
        if line == "...":
            return r"(?:.*\n)*"
        return re.escape(VARYING.sub("...", line)).replace(r"\.\.\.", ".*") + r"\n"

    return "".join(map(line_pattern, sample.splitlines()))


def tool(name: str) -> list[str]:
    return [*map(str, jvm.command(VERSION, "-Xmx256m")), kafka_jars.tool_class(VERSION, name)]


class Shell:
    """One bash, so that variables and background jobs last from one command to the next."""

    def __init__(self, authority: Authority) -> None:
        self._directory = authority.directory
        self._bash = subprocess.Popen(
            ["bash"], cwd=self._directory, stdin=subprocess.PIPE, text=True, start_new_session=True
        )

    def close(self) -> None:
        os.killpg(self._bash.pid, signal.SIGKILL)
        self._bash.communicate()

    def run(self, command: str) -> tuple[int, str, str]:
        """The exit code, standard output and standard error."""
        code, output, errors = (self._directory / name for name in ("code", "output", "errors"))
        for path in (code, output, errors):
            path.unlink(missing_ok=True)
        assert self._bash.stdin
        self._bash.stdin.write(f"{{ {command}\n}} < /dev/null > output 2> errors; echo $? > code\n")
        self._bash.stdin.flush()
        exit_code = wait_until(lambda: code.exists() and code.read_text(), TIMEOUT, command)
        return int(exit_code), output.read_text(), errors.read_text()


class Shop:
    """The application: a Java producer that writes numbers to `orders`, and a consumer in the group `billing`."""

    def __init__(self, authority: Authority, bootstrap: str, name: str) -> None:
        common = ["--bootstrap-server", bootstrap, "--topic", "orders", "--command-config"]
        login = (authority.directory / "shop.properties").read_text()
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


class Walkthrough(unittest.TestCase):
    def setUp(self) -> None:
        self.authority = Authority()
        self.authority.issue("broker")
        self.authority.issue("proxy")
        self.a, self.b = (secured.SecuredCluster(VERSION, self.authority, 0, extra=secured.AUTHORIZER) for _ in "ab")
        shop = "SCRAM-SHA-512=[name=shop,password=shop-secret]"
        self.a.format_arguments = [*self.a.format_arguments, "--add-scram", shop]
        kafka.start_all([self.a, self.b])
        self.addCleanup(self.a.close)
        self.addCleanup(self.b.close)
        self.shops: list[Shop] = []
        self.fill_source()
        self.prepare_page()
        self.prepare_shell()
        self.follow(*COMMON_SECTIONS)

    def fill_source(self) -> None:
        self.a.create_topic("orders")
        produce(self.a, "orders", records(HISTORY))
        self.a.create_topic("_schemas", configs={"cleanup.policy": "compact"})
        produce(self.a, "_schemas", records(3))
        admin.commit(self.a, "billing", "orders", {0: FIRST_COMMIT})
        secured.allow(self.a, {secured.TOPIC: (secured.READ, secured.WRITE)}, "User:shop", "orders")
        secured.allow(self.a, {secured.GROUP: (secured.READ,)}, "User:shop", "billing")

    def prepare_page(self) -> None:
        port = ports.free_ports(1 + NODE_PORTS)
        self.proxy = f"127.0.0.1:{port}"
        # The administrator is the super user of the plaintext listener.
        replacements = {
            "kafka-$cluster:9093": "${plaintext[$cluster]}",
            "kafka-b:9093 --command-config": "${plaintext[b]} --command-config",
            "kafka-a:9093": self.address(self.a),
            "kafka-b:9093": self.address(self.b),
            "0.0.0.0:19092": self.proxy,
            "kafka.example": "127.0.0.1",
            "first_port: 19100": f"first_port: {port + 1}",
            "/etc/kafka": str(self.authority.directory),
        }
        page = PAGE.read_text()
        for old, new in replacements.items():
            self.assertIn(old, page)
            page = page.replace(old, new)
        parts = re.split(r"^##+ (.*)\n", page, flags=re.MULTILINE)
        self.sections = dict(zip(parts[1::2], parts[2::2], strict=True))

        (login,), (configuration,) = code_blocks(page, "properties"), code_blocks(page, "yaml")
        files = {
            "a.properties": login,
            "b.properties": login,
            "shop.properties": login.replace('"mirror"', '"shop"').replace('"secret"', '"shop-secret"'),
            "admin-a.properties": "",
            "admin-b.properties": "",
            "mirrorpid.yaml": configuration,
        }
        for name, text in files.items():
            (self.authority.directory / name).write_text(text)

    def prepare_shell(self) -> None:
        self.shell = self.enterContext(contextlib.closing(Shell(self.authority)))
        (self.authority.directory / "mirrorpid").symlink_to(mirrorpid.program().resolve())
        self.expect(f"""
            PATH=$PWD:$PATH
            declare -A plaintext=([a]={self.a.bootstrap[0]} [b]={self.b.bootstrap[0]})
            kafka-acls.sh() {{ {shlex.join(tool("AclCommand"))} "$@"; }}
            kafka-configs.sh() {{ {shlex.join(tool("ConfigCommand"))} "$@"; }}
            keytool -importcert -noprompt -file ca.pem -storepass changeit -storetype JKS -keystore truststore.jks
        """)

    @staticmethod
    def address(cluster: secured.SecuredCluster) -> str:
        return str(cluster.login_bootstrap("secure")[0])

    def expect(self, command: str, sample: str = "...") -> None:
        results = []

        def is_done() -> bool:
            results.append(self.shell.run(command))
            return results[-1][0] == 0 or not command.startswith(POLLED)

        try:
            wait_until(is_done, TIMEOUT, command)
        except TimeoutError as error:
            raise TimeoutError(f"{error}\nthe last result: {results[-1:]}") from None
        exit_code, output, errors = results[-1]
        transcript = f"$ {command}{output}--- standard error\n{errors}"
        self.assertEqual(exit_code, 0, transcript)
        self.assertTrue(re.fullmatch(wording(sample), output), f"the page has:\n{sample}\n{transcript}")

    def follow(self, *titles: str) -> None:
        for title in titles:
            for script in code_blocks(self.sections[title], "bash"):
                self.expect(f"(set -e\n{script})")
            for session in code_blocks(self.sections[title], "console"):
                for command, sample in CONSOLE.findall(session):
                    self.expect(command, sample)

    @contextlib.contextmanager
    def shop_at(self, bootstrap: str) -> Iterator[Shop]:
        with contextlib.closing(Shop(self.authority, bootstrap, f"shop-{len(self.shops)}")) as shop:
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
            self.expect("mirrorpid status --config mirrorpid.yaml\n")
            self.follow("Switch")
            shop.wait_for_progress()
        self.assert_complete(self.b)

        self.run_shop_at(self.b)
        self.follow("Leave the proxy")
        self.assert_complete(self.b)


if __name__ == "__main__":
    unittest.main()
