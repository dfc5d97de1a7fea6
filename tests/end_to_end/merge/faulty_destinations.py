"""Filters before Apache Kafka, each of which takes away one thing that the proxy or a merge needs."""

import struct

from tests.end_to_end.mirror.platforms.imitations import ApacheKafka
from tests.support import kafka_batch

_PRODUCE, _FETCH, _METADATA, _API_VERSIONS, _DELETE_TOPICS, _OFFSET_FOR_LEADER_EPOCH = 0, 1, 3, 18, 20, 23
_INVALID_CONFIG, _POLICY_VIOLATION, _UNKNOWN_PRODUCER_ID = 40, 44, 59
_CRC, _ATTRIBUTES, _PRODUCER_EPOCH, _SEQUENCE = 17, 21, 51, 53  # positions in a batch


def _patched(batch, position, data):
    """With a CRC that matches."""
    batch = batch[:position] + data + batch[position + len(data) :]
    return batch[:_CRC] + struct.pack(">I", kafka_batch.crc32c(batch[_ATTRIBUTES:])) + batch[_ATTRIBUTES:]


def _corrupted(batch):
    return batch[:-1] + bytes([batch[-1] ^ 1])


def _has_negative_id(batch):
    return bool(batch) and kafka_batch.split(batch)[0].producer_id < -1


def _respond_with(**fields):
    return lambda body: body["responses"][0]["partition_responses"][0].update(fields)


class _ProduceFilter(ApacheKafka):
    """The trial sends one batch in each request."""

    filtered_apis = (_PRODUCE,)

    def filter(self, request):
        return self.produce(request.body, request.body["topic_data"][0]["partition_data"][0])


class RefusesNegativeIds(_ProduceFilter):
    """As Nisshi 0.8.1 does."""

    def produce(self, body, partition):
        if not _has_negative_id(partition["records"]):
            return None
        partition["records"] = _corrupted(partition["records"])
        return _respond_with(error_code=_UNKNOWN_PRODUCER_ID)


class DeduplicatesNegativeIds(_ProduceFilter):
    _last_batch = _last_offset = None

    def produce(self, body, partition):
        if not _has_negative_id(partition["records"]):
            return None
        if partition["records"] == self._last_batch:
            partition["records"] = _corrupted(partition["records"])
            return _respond_with(error_code=0, base_offset=self._last_offset)
        self._last_batch = partition["records"]
        return self._note_offset

    def _note_offset(self, response):
        self._last_offset = response["responses"][0]["partition_responses"][0]["base_offset"]


class ResetsEpochs(_ProduceFilter):
    def produce(self, body, partition):
        if _has_negative_id(partition["records"]):
            partition["records"] = _patched(partition["records"], _PRODUCER_EPOCH, bytes(2))


class ChecksNoBatch(_ProduceFilter):
    """It stores a batch whatever its base offset and its CRC are."""

    def produce(self, body, partition):
        partition["records"] = _patched(partition["records"], 0, bytes(8))


class AcknowledgesNoBatch(_ProduceFilter):
    def produce(self, body, partition):
        return None if partition["records"] else _respond_with(error_code=0)


class RejectsWithAnotherError(_ProduceFilter):
    def produce(self, body, partition):
        return _respond_with(error_code=_POLICY_VIOLATION) if any(partition["records"][:8]) else None


class DropsUnacknowledged(_ProduceFilter):
    def produce(self, body, partition):
        if body["acks"] == 0:
            body["topic_data"] = []


class ReordersUnacknowledged(_ProduceFilter):
    """The first two batches with acks=0 exchange their sequences, which is how a reader sees them change places."""

    def __init__(self):
        super().__init__()
        self._shifts = [1, -1]

    def produce(self, body, partition):
        if body["acks"] == 0 and self._shifts:
            sequence = kafka_batch.split(partition["records"])[0].base_sequence + self._shifts.pop(0)
            partition["records"] = _patched(partition["records"], _SEQUENCE, struct.pack(">i", sequence))


class LacksOffsetForLeaderEpoch(ApacheKafka):
    missing_apis = (_OFFSET_FOR_LEADER_EPOCH,)


class LacksTopicIds(ApacheKafka):
    filtered_apis = (_API_VERSIONS,)

    def filter(self, request):
        newest = {_PRODUCE: 12, _FETCH: 12, _METADATA: 9}

        def change(body):
            for api in body["api_keys"]:
                api["max_version"] = min(api["max_version"], newest.get(api["api_key"], api["max_version"]))

        return change


class EmptyTopicIds(ApacheKafka):
    """As Kafka with an inter.broker.protocol.version before 2.8."""

    filtered_apis = (_METADATA,)

    def filter(self, request):
        def change(body):
            for topic in body["topics"]:
                topic["topic_id"] = bytes(16)

        return change


class KeepsTopics(ApacheKafka):
    """It refuses to delete the topics that were created through it."""

    filtered_apis = (_DELETE_TOPICS,)

    def __init__(self):
        super().__init__()
        self._created = set()

    def refusal(self, topic, configs, replicas=None):
        self._created.add(topic)

    def filter(self, request):
        (topic,) = request.body["topic_names"]
        if topic not in self._created:
            return None
        request.body["topic_names"] = ["absent"]
        return lambda body: body["responses"][0].update(name=topic, error_code=_POLICY_VIOLATION)


class RefusesTopics(ApacheKafka):
    """`is_refused` gets a new topic's settings and replication factor."""

    def __init__(self, is_refused):
        super().__init__()
        self._is_refused = is_refused

    def refusal(self, topic, configs, replicas=None):
        return (_INVALID_CONFIG, "Not allowed here") if self._is_refused(configs, replicas) else None


class IgnoresCompaction(ApacheKafka):
    ignored_settings = ("cleanup.policy",)
