"""Admin requests through the tests' wire client, which takes milliseconds where Kafka's tools take seconds.

Kafka 2.4 to 4.4 accept the request versions used here, unless a function says otherwise.
"""

import contextlib
import struct
import uuid
from collections.abc import Iterator, Mapping
from typing import Any

from tests.end_to_end.kafka import Cluster
from tests.support import kafka_batch
from tests.support.process import wait_until

Message = dict[str, Any]

_TIMEOUT = 120  # seconds
_TOPIC_RESOURCE = 2
_BROKER_RESOURCE = 4
_COORDINATOR_ERRORS = {14, 15, 16}  # COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR
_ELECTION_NOT_NEEDED = 84
_TRANSACTION_KEY = 1


def _error_codes(value: object) -> Iterator[int]:
    """The nonzero error codes at every level of a response."""
    if isinstance(value, list):
        for item in value:
            yield from _error_codes(item)
    elif isinstance(value, dict):
        yield from (code for name, code in value.items() if name.endswith("error_code") and code)
        yield from _error_codes(list(value.values()))


def _checked(api: str, response: Message) -> Message:
    if any(_error_codes(response)):
        raise AssertionError(f"{api} failed: {response}")
    return response


def _send(cluster: Cluster, api: str, version: int, request: Message, node: int | None = None) -> Message:
    with cluster.connect(cluster.running_node() if node is None else node) as connection:
        return connection.call(api, version, request)


def call(cluster: Cluster, api: str, version: int, request: Message, node: int | None = None) -> Message:
    """Sends a request to the first running node. An error code anywhere in the response raises."""
    return _checked(api, _send(cluster, api, version, request, node))


def coordinator(cluster: Cluster, key: str, key_type: int = 0) -> int:
    """The node that coordinates a group or a transactional id. The first call creates the coordinators' topic."""

    def attempt() -> Message | None:
        response = _send(cluster, "FindCoordinator", 2, {"key": key, "key_type": key_type})
        if response["error_code"] in _COORDINATOR_ERRORS:
            return None
        return response if cluster.is_running(_checked("FindCoordinator", response)["node_id"]) else None

    return wait_until(attempt, _TIMEOUT, f"the coordinator of {key!r}")["node_id"]


def _call_for_key(cluster: Cluster, key: str, api: str, version: int, request: Message, key_type: int = 0) -> Message:
    """Sends a request to the coordinator of `key`, and retries while that moves or loads."""

    def attempt() -> Message | None:
        response = _send(cluster, api, version, request, coordinator(cluster, key, key_type))
        return response if _COORDINATOR_ERRORS.isdisjoint(_error_codes(response)) else None

    return _checked(api, wait_until(attempt, _TIMEOUT, f"{api} for {key!r}"))


def commit(cluster: Cluster, group: str, topic: str, offsets: Mapping[int, int], metadata: str = "") -> None:
    """Commits {partition: offset} for a group that has no members."""
    partitions = [
        {"partition_index": partition, "committed_offset": offset, "committed_metadata": metadata}
        for partition, offset in offsets.items()
    ]
    request = {"group_id": group, "topics": [{"name": topic, "partitions": partitions}]}
    _call_for_key(cluster, group, "OffsetCommit", 7, request)


def committed(cluster: Cluster, group: str, topic: str, field: str = "committed_offset") -> dict[int, Any]:
    """{partition: offset} of the partitions with a commit; `field` selects another field, such as "metadata"."""
    topics = _call_for_key(cluster, group, "OffsetFetch", 5, {"group_id": group})["topics"]
    return {row["partition_index"]: row[field] for one in topics if one["name"] == topic for row in one["partitions"]}


def delete_group(cluster: Cluster, group: str) -> None:
    """The group must exist and have no members."""
    _call_for_key(cluster, group, "DeleteGroups", 1, {"groups_names": [group]})


def add_partitions(cluster: Cluster, topic: str, count: int) -> None:
    """Raises a topic's number of partitions to `count`. The brokers learn of them a moment later."""
    call(cluster, "CreatePartitions", 1, {"topics": [{"name": topic, "count": count}]})


def reassign(cluster: Cluster, topic: str, replicas: Mapping[int, list[int]]) -> None:
    """Starts a reassignment to {partition: nodes}."""
    partitions = [{"partition_index": partition, "replicas": nodes} for partition, nodes in replicas.items()]
    call(cluster, "AlterPartitionReassignments", 0, {"topics": [{"name": topic, "partitions": partitions}]})


def configs(cluster: Cluster, topic: str) -> dict[str, str]:
    """A topic's effective configuration, defaults included."""
    resource = {"resource_type": _TOPIC_RESOURCE, "resource_name": topic, "configuration_keys": None}
    (result,) = call(cluster, "DescribeConfigs", 2, {"resources": [resource]})["results"]
    return {row["name"]: row["value"] for row in result["configs"]}


def alter_configs(cluster: Cluster, topic: str, changes: Mapping[str, object]) -> None:
    """Sets a topic's configs, and waits until the broker reports them: spell each value as DescribeConfigs does."""
    values = {name: str(value) for name, value in changes.items()}
    rows = [{"name": name, "value": value} for name, value in values.items()]
    resource = {"resource_type": _TOPIC_RESOURCE, "resource_name": topic, "configs": rows}
    call(cluster, "IncrementalAlterConfigs", 0, {"resources": [resource]})
    wait_until(lambda: values.items() <= configs(cluster, topic).items(), _TIMEOUT, f"{topic} to have {values}")


@contextlib.contextmanager
def broker_config(cluster: Cluster, key: str, value: object) -> Iterator[None]:
    """Overrides a dynamic config of a single-node cluster's broker inside the block."""
    broker = {"resource_type": _BROKER_RESOURCE, "resource_name": str(cluster.nodes[0])}

    def current() -> str:
        response = call(cluster, "DescribeConfigs", 2, {"resources": [{**broker, "configuration_keys": [key]}]})
        return response["results"][0]["configs"][0]["value"]

    def alter(text: str) -> None:
        resource = {**broker, "configs": [{"name": key, "value": text}]}
        call(cluster, "IncrementalAlterConfigs", 0, {"resources": [resource]})
        wait_until(lambda: current() == text, _TIMEOUT, f"the broker to have {key}={text}")

    original = current()
    alter(str(value))
    try:
        yield
    finally:
        alter(original)


def elect_preferred(cluster: Cluster, topic: str, partition: int = 0) -> int:
    """Repeats a preferred leader election until the partition's first replica leads it, and returns that node."""

    def attempt() -> Message | None:
        _send(cluster, "ElectLeaders", 1, {"topic_partitions": [{"topic": topic, "partitions": [partition]}]})
        rows = _send(cluster, "Metadata", 8, {"topics": [{"name": topic}]})["topics"][0]["partitions"]
        (row,) = (row for row in rows if row["partition_index"] == partition)
        return row if row["leader_id"] == row["replica_nodes"][0] else None

    return wait_until(attempt, _TIMEOUT, f"the preferred leader of {topic}-{partition}")["leader_id"]


def elect_all_preferred(cluster: Cluster) -> None:
    """Repeats a preferred leader election of all partitions until the controller refuses none."""

    def attempt() -> bool:
        response = _send(cluster, "ElectLeaders", 1, {"topic_partitions": None})
        return set(_error_codes(response)) <= {_ELECTION_NOT_NEEDED}

    wait_until(attempt, _TIMEOUT, "the preferred leaders")


def subscribe(cluster: Cluster, group: str, topic: str, partitions: list[int]) -> None:
    """Joins a classic consumer group as its only member, which stays for five minutes without heartbeats."""
    name = struct.pack(">h", len(topic)) + topic.encode()
    no_user_data = struct.pack(">i", -1)
    subscription = struct.pack(">hi", 0, 1) + name + no_user_data
    assigned = name + struct.pack(f">i{len(partitions)}i", len(partitions), *partitions) if partitions else b""
    assignment = struct.pack(">hi", 0, bool(partitions)) + assigned + no_user_data
    request: Message = {"group_id": group, "protocols": [{"name": "range", "metadata": subscription}]}
    joined = _call_for_key(cluster, group, "JoinGroup", 3, request)
    request = {"group_id": group, "generation_id": joined["generation_id"], "member_id": joined["member_id"]}
    request["assignments"] = [{"member_id": joined["member_id"], "assignment": assignment}]
    _call_for_key(cluster, group, "SyncGroup", 2, request)


def set_share_start(cluster: Cluster, group: str, topic: str, offset: int) -> None:
    """Creates a share group with a start offset in partition 0. Needs Kafka 4.2."""
    request = {"group_id": group, "topics": [{"topic_name": topic, "partitions": [{"start_offset": offset}]}]}
    _call_for_key(cluster, group, "AlterShareGroupOffsets", 0, request)
    wait_until(lambda: share_start(cluster, group, topic) == offset, _TIMEOUT, f"the start offset of {group}")


def share_start(cluster: Cluster, group: str, topic: str) -> int:
    """A share group's start offset in partition 0, or -1. Needs Kafka 4.2."""
    request = {"groups": [{"group_id": group, "topics": [{"topic_name": topic, "partitions": [0]}]}]}
    response = _call_for_key(cluster, group, "DescribeShareGroupOffsets", 0, request)
    return response["groups"][0]["topics"][0]["partitions"][0]["start_offset"]


@contextlib.contextmanager
def quota(cluster: Cluster, client_id: str, key: str, value: float) -> Iterator[None]:
    """Applies a client quota inside the block. Needs Kafka 2.6."""

    def alter(operation: Message) -> None:
        entity = [{"entity_type": "client-id", "entity_name": client_id}]
        call(cluster, "AlterClientQuotas", 0, {"entries": [{"entity": entity, "ops": [operation]}]})

    alter({"key": key, "value": value})
    try:
        yield
    finally:
        alter({"key": key, "remove": True})


def take_producer_id(cluster: Cluster) -> int:
    name = str(uuid.uuid4())
    request = {"transactional_id": name, "transaction_timeout_ms": 60_000}
    return int(_call_for_key(cluster, name, "InitProducerId", 1, request, _TRANSACTION_KEY)["producer_id"])


@contextlib.contextmanager
def transaction(cluster: Cluster, topic: str, commits: bool = True) -> Iterator[Message]:
    """Keeps a transaction open on partition 0 inside the block, and then waits for its marker.

    Yields the transactional id together with the options of kafka_batch.build for the transaction's first batch."""
    name = str(uuid.uuid4())

    def send(api: str, request: Message) -> Message:
        return _call_for_key(cluster, name, api, 1, {"transactional_id": name, **request}, _TRANSACTION_KEY)

    response = send("InitProducerId", {"transaction_timeout_ms": 600_000})
    producer = {field: response[field] for field in ("producer_id", "producer_epoch")}
    send("AddPartitionsToTxn", {**producer, "topics": [{"name": topic, "partitions": [0]}]})
    yield {"transactional_id": name, **producer, "base_sequence": 0, "attributes": kafka_batch.TRANSACTIONAL}
    end = cluster.end_offset(topic, 0)
    send("EndTxn", {**producer, "committed": commits})
    wait_until(lambda: cluster.end_offset(topic, 0) > end, _TIMEOUT, "the transaction's marker")
