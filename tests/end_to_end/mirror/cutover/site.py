"""A cluster with SASL and ACLs, and what a test reads and writes there as a super user."""

import json
import uuid

from tests.end_to_end import admin, kafka, secured
from tests.end_to_end.mirror.replication_cases import logs
from tests.end_to_end.secured import ALTER, ALTER_CONFIGS, CREATE, DELETE, DESCRIBE, DESCRIBE_CONFIGS, READ, WRITE
from tests.support import kafka_batch, ports, sasl
from tests.support.process import wait_until

TRANSACTIONAL_ID = 5  # a resource type
ACCEPTED, FENCED, DENIED = "accepted", "fenced", "denied"

# The permissions in the manual, by user. "application" gets its own from each test.
_PERMISSIONS = {
    "reader": {secured.TOPIC: [READ, DESCRIBE_CONFIGS], secured.GROUP: [READ], secured.CLUSTER: [DESCRIBE]},
    "promoter": {
        secured.TOPIC: [READ, DESCRIBE_CONFIGS, ALTER_CONFIGS],
        secured.GROUP: [READ],
        secured.CLUSTER: [DESCRIBE],
        TRANSACTIONAL_ID: [DESCRIBE],
    },
    "mirror": {
        secured.TOPIC: [CREATE, READ, WRITE, DELETE, ALTER, DESCRIBE_CONFIGS, ALTER_CONFIGS],
        secured.GROUP: [READ],
        secured.CLUSTER: [ALTER],
        TRANSACTIONAL_ID: [DESCRIBE],
    },
}
_TIMEOUT = 180
_NO_LEADER = (3, 5, 6)  # UNKNOWN_TOPIC_OR_PARTITION, LEADER_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER
_PROBE_RESULTS = {2: ACCEPTED, 10: FENCED, 29: DENIED}  # CORRUPT_MESSAGE, MESSAGE_TOO_LARGE, TOPIC_AUTHORIZATION_FAILED
_LITERAL, _PREFIXED, _ALL_OPERATIONS, _TOPIC_OVERRIDE = 3, 4, 2, 1


class Site(kafka.Cluster):
    def __init__(self, version, nodes):
        extra = {"default.replication.factor": nodes, "log.cleaner.backoff.ms": 1000, "num.io.threads": 4}
        extra["log.retention.check.interval.ms"] = 1000
        if nodes > 1:
            extra["broker.session.timeout.ms"] = 60_000  # a busy machine must not move leaders
        super().__init__(version, nodes, extra=secured.AUTHORIZER | extra)

    def launch(self):
        self.sasl_ports = {node: ports.free_ports() for node in self.nodes}
        super().launch()

    def wait_ready(self):
        super().wait_ready()
        for user, operations in _PERMISSIONS.items():
            secured.allow(self, operations, f"User:{user}")
        self.create_topic("ready", len(self.nodes))  # a broker that knows it has the ACLs too
        admin.committed(self, "none", "none")

    def _properties(self, node):
        properties = super()._properties(node)
        for name in ("listeners", "advertised.listeners"):
            properties[name] += f",LOGIN://127.0.0.1:{self.sasl_ports[node]}"
        properties["listener.security.protocol.map"] += ",LOGIN:SASL_PLAINTEXT"
        users = " ".join(f'user_{user}="{secured.PASSWORD}"' for user in (*_PERMISSIONS, "application"))
        jaas = f"org.apache.kafka.common.security.plain.PlainLoginModule required {users};"
        return properties | {"sasl.enabled.mechanisms": "PLAIN", "listener.name.login.plain.sasl.jaas.config": jaas}

    def connect(self, node=1, timeout=_TIMEOUT):
        return super().connect(node, timeout)

    @property
    def servers(self):
        return ",".join(f"127.0.0.1:{port}" for port in self.sasl_ports.values())

    def admit_application(self, prefix):
        """Allows everything on the topics, groups and transactional ids with a prefix."""
        acl = {"resource_name": prefix, "resource_pattern_type": _PREFIXED, "principal": "User:application"}
        acl |= {"host": "*", "operation": _ALL_OPERATIONS, "permission_type": secured.ALLOW}
        creations = [acl | {"resource_type": kind} for kind in (secured.TOPIC, secured.GROUP, TRANSACTIONAL_ID)]
        admin.call(self, "CreateAcls", 3, {"creations": creations})

    def acls(self, name):
        """The principal, host, operation and permission of each ACL on the resources with exactly this name."""
        resources = admin.call(self, "DescribeAcls", 2, {"resource_name_filter": name})["resources"]
        fields = ("principal", "host", "operation", "permission_type")
        return {tuple(acl[field] for field in fields) for resource in resources for acl in resource["acls"]}

    def add_acl(self, kind, name, principal, host, operation, permission):
        acl = {"resource_type": kind, "resource_name": name, "resource_pattern_type": _LITERAL, "principal": principal}
        acl |= {"host": host, "operation": operation, "permission_type": permission}
        admin.call(self, "CreateAcls", 3, {"creations": [acl]})
        self.create_topic(f"after-{uuid.uuid4()}")  # a broker that knows it has the ACL too

    def _at_leader(self, topic, partition, send):
        """Repeats `send(node)`, which returns a partition's response, until it has reached the leader."""

        def attempt():
            leader = self.leaders(topic).get(partition, -1)
            response = send(leader) if leader >= 0 else None
            return response if response and response["error_code"] not in _NO_LEADER else None

        return wait_until(attempt, _TIMEOUT, f"the leader of {topic}-{partition}")

    def _produce(self, connect, topic, partition, batch, transactional_id=None):
        def send(node):
            data = [{"name": topic, "partition_data": [{"index": partition, "records": batch}]}]
            with connect(node) as connection:
                response = connection.call("Produce", 9, {"transactional_id": transactional_id, "topic_data": data})
            return response["responses"][0]["partition_responses"][0]

        return self._at_leader(topic, partition, send)

    def append(self, topic, batch, partition=0, transactional_id=None):
        """Returns the batch's offset."""
        response = self._produce(self.connect, topic, partition, batch, transactional_id)
        assert response["error_code"] == 0, f"Produce to {topic} on Kafka {self.version}: {response}"
        return response["base_offset"]

    def produce(self, topic, records, partition=0, transactional_id=None, **options):
        batch = kafka_batch.build(records, timestamp=logs.now(), **options)
        return self.append(topic, batch, partition, transactional_id)

    def produce_aborted(self, topic):
        with admin.transaction(self, topic, commits=False) as transaction:
            self.produce(topic, logs.numbered(3, "aborted"), **transaction)

    def probe(self, topic, user="mirror"):
        """What would become of a user's write. Brokers check the CRC last, so a wrong one keeps the log unchanged.

        The user None is a super user."""

        def connect(node):
            client = secured.Client(("127.0.0.1", self.sasl_ports[node]))
            client.login("PLAIN", 1, sasl.plain(user, secured.PASSWORD))
            return client

        batch = kafka_batch.build([(None, bytes(100))])[:-1] + b"\1"
        return _PROBE_RESULTS[self._produce(connect if user else self.connect, topic, 0, batch)["error_code"]]

    def ends(self, topic):
        """The high watermarks, with None for a partition that has no leader."""
        leaders = sorted(self.leaders(topic).items())
        return [self.end_offset(topic, partition, node) if node >= 0 else None for partition, node in leaders]

    def read(self, topic, partition=0):
        """The records that a read_committed consumer receives."""

        def fetch(node):
            topics = [{"topic": topic, "partitions": [{"partition": partition, "fetch_offset": position}]}]
            with self.connect(node) as connection:
                response = connection.call("Fetch", 11, {"max_wait_ms": 0, "isolation_level": 1, "topics": topics})
            return response["responses"][0]["partitions"][0]

        records, position = [], self.start_offset(topic, partition) or 0
        while True:
            response = self._at_leader(topic, partition, fetch)
            assert response["error_code"] == 0, response
            aborted = {(row["producer_id"], row["first_offset"]) for row in response["aborted_transactions"] or ()}
            for batch in kafka_batch.split(response["records"] or b""):
                begun = {one for one in aborted if one[0] == batch.producer_id and one[1] <= batch.last_offset}
                if batch.is_control:
                    aborted -= begun
                elif batch.count and not (begun and batch.is_transactional):
                    records += [record for record in batch.read_records() if record.offset >= position]
                position = batch.last_offset + 1
            if not response["records"] or position >= response["last_stable_offset"]:
                return records

    def read_all(self, topic):
        return [self.read(topic, partition) for partition in sorted(self.leaders(topic))]

    def overrides(self, topic):
        """The settings that a topic does not take from its broker."""
        resource = {"resource_type": secured.TOPIC, "resource_name": topic, "configuration_keys": None}
        (result,) = admin.call(self, "DescribeConfigs", 2, {"resources": [resource]})["results"]
        return {row["name"]: row["value"] for row in result["configs"] if row["config_source"] == _TOPIC_OVERRIDE}

    def topic_record(self, topic):
        """Empty if there is none."""
        records = self.read("__mirrorpid_topics") if self.leaders("__mirrorpid_topics") else []
        value = {record.key: record.value for record in records}.get(topic.encode())
        return json.loads(value or "{}")

    def state(self, topic):
        return self.topic_record(topic).get("state")
