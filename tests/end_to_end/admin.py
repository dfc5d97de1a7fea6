"""Admin requests through the tests' wire client, which takes milliseconds where Kafka's tools take seconds.

Kafka 2.4 to 4.4 accept the request versions used here, unless a function says otherwise.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from tests.end_to_end.kafka import Cluster
from tests.support.process import wait_until

Message = dict[str, Any]

_TIMEOUT = 120  # seconds
_TOPIC_RESOURCE = 2
_COORDINATOR_ERRORS = {14, 15, 16}  # COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR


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
    with cluster.connect(next(filter(cluster.is_running, cluster.nodes)) if node is None else node) as connection:
        return connection.call(api, version, request)


def call(cluster: Cluster, api: str, version: int, request: Message) -> Message:
    """Sends a request to the first running node. An error code anywhere in the response raises."""
    return _checked(api, _send(cluster, api, version, request))


def coordinator(cluster: Cluster, group: str) -> int:
    """The node that coordinates a group. The first call makes the cluster create __consumer_offsets."""

    def attempt() -> Message | None:
        response = _send(cluster, "FindCoordinator", 2, {"key": group})
        if response["error_code"] in _COORDINATOR_ERRORS:
            return None
        return response if cluster.is_running(_checked("FindCoordinator", response)["node_id"]) else None

    return wait_until(attempt, _TIMEOUT, f"the coordinator of {group!r}")["node_id"]


def _call_coordinator(cluster: Cluster, group: str, api: str, version: int, request: Message) -> Message:
    def attempt() -> Message | None:
        response = _send(cluster, api, version, request, coordinator(cluster, group))
        return response if _COORDINATOR_ERRORS.isdisjoint(_error_codes(response)) else None

    return _checked(api, wait_until(attempt, _TIMEOUT, f"{api} for {group!r}"))


def commit(cluster: Cluster, group: str, topic: str, offsets: Mapping[int, int], metadata: str = "") -> None:
    """Commits {partition: offset} for a group that has no members."""
    partitions = [
        {"partition_index": partition, "committed_offset": offset, "committed_metadata": metadata}
        for partition, offset in offsets.items()
    ]
    request = {"group_id": group, "topics": [{"name": topic, "partitions": partitions}]}
    _call_coordinator(cluster, group, "OffsetCommit", 7, request)


def committed(cluster: Cluster, group: str, topic: str, field: str = "committed_offset") -> dict[int, Any]:
    """{partition: offset} of the partitions with a commit; `field` selects another field, such as "metadata"."""
    topics = _call_coordinator(cluster, group, "OffsetFetch", 5, {"group_id": group})["topics"]
    return {row["partition_index"]: row[field] for one in topics if one["name"] == topic for row in one["partitions"]}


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


def elect_preferred(cluster: Cluster, topic: str, partition: int = 0) -> int:
    """Repeats a preferred leader election until the partition's first replica leads it, and returns that node."""

    def attempt() -> Message | None:
        _send(cluster, "ElectLeaders", 1, {"topic_partitions": [{"topic": topic, "partitions": [partition]}]})
        rows = _send(cluster, "Metadata", 8, {"topics": [{"name": topic}]})["topics"][0]["partitions"]
        (row,) = (row for row in rows if row["partition_index"] == partition)
        return row if row["leader_id"] == row["replica_nodes"][0] else None

    return wait_until(attempt, _TIMEOUT, f"the preferred leader of {topic}-{partition}")["leader_id"]
