"""The contract tests of the in-memory cluster (tests/memory/contract/) on real brokers: Kafka 4.4 and, with
MIRRORPID_LONG=1, Kafka 3.9. CONTRACT_TESTS=FILE names the program, and CONTRACT_FILTER=PATTERN selects its cases."""

import os
import re
import socket
import subprocess
import unittest

from tests.end_to_end import kafka, secured
from tests.end_to_end.versions import IS_LONG
from tests.support import mirrorpid, ports

_TIMEOUT = 600  # seconds
_STOPPABLE = 3


class _Site(kafka.Cluster):
    """The cluster that tests/memory/contract/site.hpp describes."""

    def __init__(self, version):
        extra = secured.AUTHORIZER | {
            "super.users": "User:ANONYMOUS;User:admin",
            "default.replication.factor": 2,
            "log.initial.task.delay.ms": 0,
            "log.retention.check.interval.ms": 300,
            "log.cleaner.backoff.ms": 300,
            "broker.heartbeat.interval.ms": 500,
            "broker.session.timeout.ms": 15_000,  # also how long a restarted broker waits to register
            "share.coordinator.state.topic.num.partitions": 1,
            "auto.leader.rebalance.enable": "false",
        }
        scram = f"SCRAM-SHA-512=[name=carol,password={secured.PASSWORD}]"
        super().__init__(version, 3, extra=extra, format_arguments=["--add-scram", scram])
        self.sasl_ports = {}

    def launch(self):
        self.sasl_ports = {node: ports.free_ports() for node in self.nodes}
        super().launch()

    def _properties(self, node):
        properties = super()._properties(node)
        del properties["log.segment.bytes"]  # the tests expect Kafka's defaults
        if node != _STOPPABLE:
            del properties["log.retention.ms"]
        for name in ("listeners", "advertised.listeners"):
            properties[name] += f",LOGIN://127.0.0.1:{self.sasl_ports[node]}"
        properties["listener.security.protocol.map"] += ",LOGIN:SASL_PLAINTEXT"
        users = " ".join(f'user_{user}="{secured.PASSWORD}"' for user in ("admin", "alice", "bob"))
        jaas = f"org.apache.kafka.common.security.plain.PlainLoginModule required {users};"
        return properties | {"sasl.enabled.mechanisms": "PLAIN", "listener.name.login.plain.sasl.jaas.config": jaas}


def _run(site):
    """Returns the program's exit code and output. Meanwhile it stops and starts a broker when the program asks."""
    program = os.environ.get("CONTRACT_TESTS", mirrorpid.program().parent / "tests/memory/contract_tests")
    output = site.directory / "contract.log"
    ours, theirs = socket.socketpair()
    environment = os.environ | {
        "CONTRACT_BOOTSTRAP": f"127.0.0.1:{site.sasl_ports[1]}",
        "CONTRACT_CLUSTER_ID": site.cluster_id,
        "CONTRACT_KAFKA_VERSION": site.version,
        "CONTRACT_PASSWORD": secured.PASSWORD,
        "CONTRACT_CONTROL_FD": str(theirs.fileno()),
    }
    command = [program, "--order", "decl", "--durations", "yes", os.environ.get("CONTRACT_FILTER", "~[model]")]
    with ours, theirs, output.open("wb") as log:
        child = subprocess.Popen(command, env=environment, stdout=log, stderr=log, pass_fds=[theirs.fileno()])
        try:
            theirs.close()
            ours.settimeout(_TIMEOUT)
            while state := ours.recv(1):
                (site.start if state == b"1" else site.stop)(_STOPPABLE)
                ours.sendall(state)
            child.wait(_TIMEOUT)
        except TimeoutError:
            pass  # the output shows how far it came
        finally:
            child.kill()
        return child.wait(), output.read_text(errors="replace")


class Contract(unittest.TestCase):
    def check(self, version):
        with _Site(version) as site:
            exit_code, output = _run(site)
        failures = re.findall(r"(?m)^\S+ FAILED:\n.*", output)  # first, because a summary keeps only the beginning
        self.assertEqual(exit_code, 0, "\n".join([*failures, output]))
        self.assertIn("All tests passed", output)

    def test_kafka_4_4_behaves_as_the_in_memory_cluster(self):
        self.check("4.4.0")

    @unittest.skipUnless(IS_LONG, "needs MIRRORPID_LONG=1")
    def test_kafka_3_9_behaves_as_the_in_memory_cluster(self):
        self.check("3.9.2")


if __name__ == "__main__":
    unittest.main()
