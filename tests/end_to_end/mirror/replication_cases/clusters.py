"""The clusters that the cases share. Each starts when a test first needs it."""

import types
import unittest

from tests.end_to_end import admin, kafka, relays, secured
from tests.end_to_end.mirror.replication_cases.frame_relay import FrameRelay
from tests.support import ports
from tests.support.process import wait_until

SECOND_USER = "restricted"  # for ACLs on resources that all tests share
ALL_OPERATIONS = 2  # in an ACL

_PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
_TIMEOUT = 120
_BROKER_CONFIGS = {
    **secured.AUTHORIZER,
    "log.retention.ms": 7 * 24 * 3600 * 1000,  # Kafka's default
    "log.retention.check.interval.ms": 500,
    "log.cleaner.backoff.ms": 200,
    "log.initial.task.delay.ms": 500,
    "quota.window.num": 3,  # a quota throttles after two seconds' worth of bytes, not ten
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
    "share.coordinator.state.topic.num.partitions": 1,
}
_DOCUMENTED_ACLS = {
    secured.TOPIC: [
        *(secured.READ, secured.WRITE, secured.CREATE, secured.DELETE, secured.ALTER),
        *(secured.DESCRIBE_CONFIGS, secured.ALTER_CONFIGS),
    ],
    secured.GROUP: [secured.READ],
    secured.CLUSTER: [secured.ALTER],
}


class CaseCluster(relays.RelayedCluster):
    """Has three listeners: a plain one, `relayed` behind a FrameRelay, and `authenticated`, where ACLs apply."""

    relay_type = FrameRelay

    def __init__(self, version: str, configs: admin.Message | None = None) -> None:
        super().__init__(version, extra=_BROKER_CONFIGS | (configs or {}))

    def launch(self) -> None:
        self.authenticated = types.SimpleNamespace(bootstrap=[f"127.0.0.1:{ports.free_ports()}"])
        super().launch()

    def wait_ready(self) -> None:
        super().wait_ready()
        secured.allow(self, _DOCUMENTED_ACLS, "User:*")

    def _properties(self, node: int) -> admin.Message:
        properties = super()._properties(node)
        for name in ("listeners", "advertised.listeners"):
            properties[name] += f",LOGIN://{self.authenticated.bootstrap[0]}"
        properties["listener.security.protocol.map"] += ",LOGIN:SASL_PLAINTEXT"
        properties["sasl.enabled.mechanisms"] = "PLAIN"
        users = " ".join(f'user_{user}="{secured.PASSWORD}"' for user in (secured.USER, SECOND_USER))
        properties["listener.name.login.plain.sasl.jaas.config"] = f"{_PLAIN} {users};"
        return properties

    @property
    def relay(self) -> FrameRelay:
        return self.relays[1]

    def deny(self, resource_type: int, name: str, operation: int, user: str = secured.USER) -> None:
        """Adds a Deny ACL and waits until the broker's authorizer has it."""
        secured.allow(self, {resource_type: [operation]}, f"User:{user}", name, secured.DENY)
        request = {"resource_type_filter": resource_type, "resource_name_filter": name}
        wait_until(lambda: admin.call(self, "DescribeAcls", 2, request)["resources"], _TIMEOUT, "the ACL")


class ThreeNodeCluster(relays.RelayedCluster):
    """Topics have three replicas by default. One cleaner is slow, so a clean leader says nothing of its followers."""

    relay_type = FrameRelay

    def __init__(self, version: str) -> None:
        super().__init__(version, nodes=3, extra={"default.replication.factor": 3})

    def _properties(self, node: int) -> admin.Message:
        return super()._properties(node) | {"log.cleaner.backoff.ms": 10_000 if node == 3 else 200}


def client_properties(user: str = secured.USER) -> dict[str, str]:
    """What a client of the `authenticated` listener needs."""
    return {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "PLAIN",
        "sasl.username": user,
        "sasl.password": secured.PASSWORD,
    }


_ROLES = {
    "source": lambda: CaseCluster("4.4.0"),
    "destination": lambda: CaseCluster("4.4.0"),
    "older": lambda: CaseCluster("3.9.2"),
    # Only long tests use these.
    "limited": lambda: CaseCluster(
        "3.9.2", {"log.cleaner.enable": "false", "max.incremental.fetch.session.cache.slots": 0}
    ),
    "replicated": lambda: ThreeNodeCluster("4.4.0"),
}
_running: dict[str, relays.RelayedCluster] = {}


def shared(*roles: str) -> list[relays.RelayedCluster]:
    """The clusters for these keys of _ROLES. They run until `close`, or until the test module ends."""
    missing = {role: _ROLES[role]() for role in roles if role not in _running}
    kafka.start_all(missing.values())
    for role, cluster in missing.items():
        _running[role] = cluster
        unittest.addModuleCleanup(close, role)
    return [_running[role] for role in roles]


def close(role: str) -> None:
    """The next test that needs this role gets a new cluster."""
    if role in _running:
        _running.pop(role).close()
