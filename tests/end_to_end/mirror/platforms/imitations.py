"""Filters that make Apache Kafka behave as managed services are reported to. docs/platforms.md has the effects."""

import contextlib
import socket
import struct
import threading

from tests.end_to_end import relays
from tests.support import kafka_batch, kafka_wire

_DELETE_RECORDS, _WRITE_TXN_MARKERS = 21, 27
_CORRUPT_MESSAGE, _MESSAGE_TOO_LARGE, _INVALID_TOPIC = 2, 10, 17
_INVALID_REPLICATION_FACTOR, _INVALID_CONFIG, _POLICY_VIOLATION = 38, 40, 44


class ApacheKafka:
    missing_apis = ()
    filtered_apis = ()  # whose requests go to filter()
    ignored_settings = ()
    marker_error = 0
    checks_crc_first = False

    def __init__(self):
        self.policies = {}  # the cleanup.policy of each topic

    def refusal(self, topic, configs, replicas=None):
        """(error code, message) or None. `replicas` is None unless the topic is being created."""

    def filter(self, request):
        """May change the request's body. Returns None, or a function that changes the response's body."""


class MskExpress(ApacheKafka):
    def refusal(self, topic, configs, replicas=None):
        if replicas not in (None, -1, 3):
            return _INVALID_REPLICATION_FACTOR, "Topic replication factor must be 3"
        if any(key.startswith("segment.") or key == "min.cleanable.dirty.ratio" for key in configs):
            return _INVALID_CONFIG, "A read-only property cannot be set"
        return None


class MskServerless(ApacheKafka):
    missing_apis = (_DELETE_RECORDS, _WRITE_TXN_MARKERS)
    _editable = (
        "compression.type",
        "max.message.bytes",
        "message.timestamp.difference.max.ms",
        "message.timestamp.type",
        "retention.bytes",
        "retention.ms",
    )

    def refusal(self, topic, configs, replicas=None):
        allowed = self._editable if replicas is None else ("cleanup.policy", *self._editable)
        if set(configs) <= set(allowed):
            return None
        return _INVALID_CONFIG, f"Only these properties can be set: {', '.join(allowed)}"


class ConfluentCloud(ApacheKafka):
    """Whether it takes markers is unknown. Here it does."""

    ignored_settings = ("min.cleanable.dirty.ratio",)

    def refusal(self, topic, configs, replicas=None):
        if int(configs.get("segment.bytes", 1 << 30)) < 50 << 20:
            return _POLICY_VIOLATION, "A value is below the minimum"
        policies = set(configs.get("cleanup.policy", "").split(","))
        if replicas is None and policies == {"compact", "delete"} and self.policies.get(topic) == "delete":
            return _POLICY_VIOLATION, "That transition is not allowed"
        return None


class Redpanda(ApacheKafka):
    missing_apis = (_WRITE_TXN_MARKERS,)
    checks_crc_first = True


class AivenDiskless(ApacheKafka):
    marker_error = _INVALID_TOPIC


class _Connection(threading.Thread):
    """Changes requests, and the responses that belong to them. The broker responds to each, which keeps the order."""

    def __init__(self, client, target, cluster):
        super().__init__(daemon=True)
        self._client, self._broker = client, socket.create_connection(target)
        self._cluster = cluster
        self._edits = {}  # by correlation id: a function from the response to another
        for end in (self._client, self._broker):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def run(self):
        responses = threading.Thread(target=self._pump, args=(self._broker, self._client, self._response), daemon=True)
        responses.start()
        self._pump(self._client, self._broker, self._request)
        responses.join()
        self._client.close()
        self._broker.close()

    def _pump(self, source, target, change):
        with contextlib.suppress(OSError, kafka_wire.Closed):
            while True:
                target.sendall(change(kafka_wire.read_frame(source)))
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def _response(self, payload):
        edit = self._edits.pop(struct.unpack(">i", payload[:4])[0], None)
        return edit(payload) if edit else kafka_wire.frame(payload)

    def _edit_response(self, request, change):
        def edit(payload):
            _, body = kafka_wire.parse_response(request.api, request.version, payload)
            if request.api == "ApiVersions" and body["error_code"]:
                return kafka_wire.frame(payload)
            change(body)
            return kafka_wire.response_frame(request.api, request.version, request.correlation_id, body)

        self._edits[request.correlation_id] = edit

    def _request(self, payload):
        platform = self._cluster.platform
        key = struct.unpack(">h", payload[:2])[0]
        if key in platform.missing_apis:
            raise kafka_wire.Closed("the API is not offered")
        handlers = {0: self._produce, 18: self._versions, 19: self._create, 27: self._markers, 44: self._alter}
        handlers |= dict.fromkeys(platform.filtered_apis, self._delegate)
        if key not in handlers:
            return kafka_wire.frame(payload)
        request = kafka_wire.parse_request(payload, may_have_rest=True)
        if request.body is None or not handlers[key](platform, request):
            return kafka_wire.frame(payload)
        return kafka_wire.request_frame(
            request.api, request.version, request.correlation_id, request.body, request.client_id
        )

    # Each of the following returns whether it has changed the request.

    def _delegate(self, platform, request):
        if change := platform.filter(request):
            self._edit_response(request, change)
        return True

    def _versions(self, platform, request):
        def change(body):
            body["api_keys"] = [one for one in body["api_keys"] if one["api_key"] not in platform.missing_apis]

        self._edit_response(request, change)
        return False

    def _produce(self, platform, request):
        batches = [one["records"] for topic in request.body["topic_data"] for one in topic["partition_data"]]

        def change(body):
            for partition in (one for topic in body["responses"] for one in topic["partition_responses"]):
                if partition["error_code"] == _MESSAGE_TOO_LARGE and not all(map(_has_valid_crc, batches)):
                    partition["error_code"] = _CORRUPT_MESSAGE

        if platform.checks_crc_first and request.body["acks"] != 0:
            self._edit_response(request, change)
        return False

    def _markers(self, platform, request):
        if not platform.marker_error:
            return False

        def refused(topic):
            rows = [{"partition_index": i, "error_code": platform.marker_error} for i in topic["partition_indexes"]]
            return {"name": topic["name"], "partitions": rows}

        results = [
            {"producer_id": one["producer_id"], "topics": [refused(topic) for topic in one["topics"]]}
            for one in request.body["markers"]
        ]
        request.body["markers"] = []
        self._edit_response(request, lambda body: body.update(markers=results))
        return True

    def _create(self, platform, request):
        return self._filter_topics(platform, request, "topics", "topics", "name")

    def _alter(self, platform, request):
        return self._filter_topics(platform, request, "resources", "responses", "resource_name")

    def _filter_topics(self, platform, request, items, results, name):
        refused, passed = [], []
        for item in request.body[items]:
            configs = {one["name"]: one["value"] for one in item["configs"] if one["value"] is not None}
            if refusal := platform.refusal(item[name], configs, item.get("replication_factor")):
                refused.append({name: item[name], "error_code": refusal[0], "error_message": refusal[1]})
                continue
            item["configs"] = [one for one in item["configs"] if one["name"] not in platform.ignored_settings]
            if "cleanup.policy" in configs and not request.body["validate_only"]:
                platform.policies[item[name]] = configs["cleanup.policy"]
            passed.append(item)
        request.body[items] = passed
        self._edit_response(request, lambda body: body[results].extend(refused))
        return True


def _has_valid_crc(batch):
    return kafka_batch.crc32c(batch[21:]) == struct.unpack(">I", batch[17:21])[0]


class _Filter(relays.Relay):
    def __init__(self, target, cluster):
        self._cluster = cluster
        super().__init__(target)

    def _connect(self, client):
        return _Connection(client, self.target, self._cluster)


class ImitatingCluster(relays.RelayedCluster):
    """Through `relayed`, it behaves as `platform` does."""

    platform = ApacheKafka()

    def relay_type(self, target):
        return _Filter(target, self)
