"""Filters that give Apache Kafka one habit of another broker, on which the proxy and a merge must not rely."""

import struct

from tests.end_to_end import relays
from tests.end_to_end.mirror.platforms import imitations
from tests.support import kafka_batch, kafka_wire

_PRODUCE, _FETCH, _LIST_OFFSETS, _API_VERSIONS, _OFFSET_FOR_LEADER_EPOCH = 0, 1, 2, 18, 23


class Habit(imitations.ApacheKafka):
    def see(self, connection, key, version, payload):
        """Returns the request that the broker gets instead, or None."""


class WithoutEpochEnds(Habit):
    missing_apis = (_OFFSET_FOR_LEADER_EPOCH,)


class ClosesAtUnknownVersions(Habit):
    def see(self, connection, key, version, payload):
        if key == _API_VERSIONS and version > 100:
            raise kafka_wire.Closed("the version is unknown")


class IgnoresBaseOffsets(Habit):
    def repair(self, batch):
        return bytes(8) + batch[8:]

    def see(self, connection, key, version, payload):
        if key != _PRODUCE:
            return None
        request = kafka_wire.parse_request(payload)
        for partition in (one for topic in request.body["topic_data"] for one in topic["partition_data"]):
            partition["records"] = self.repair(partition["records"])
        return kafka_wire.request_frame(request.api, version, request.correlation_id, request.body, request.client_id)


class IgnoresChecksumsToo(IgnoresBaseOffsets):
    def repair(self, batch):
        return bytes(8) + batch[8:17] + struct.pack(">I", kafka_batch.crc32c(batch[21:])) + batch[21:]


class FailsRemoteReads(Habit):
    """It offers ListOffsets 6. So many of its responses for `offset` have neither records nor an error."""

    def __init__(self, offset, failures):
        super().__init__()
        self._offset, self.failures = offset, failures

    def see(self, connection, key, version, payload):
        if key == _API_VERSIONS and version == 0:
            connection.edit_response(kafka_wire.parse_request(payload), self._lower_list_offsets)
            return kafka_wire.frame(payload)
        if key == _FETCH:
            request = kafka_wire.parse_request(payload)
            offsets = [one["fetch_offset"] for topic in request.body["topics"] for one in topic["partitions"]]
            if self._offset in offsets and self.failures > 0:
                self.failures -= 1
                connection.edit_response(request, self._remove_records)
        return None

    @staticmethod
    def _lower_list_offsets(body):
        for api in body["api_keys"]:
            if api["api_key"] == _LIST_OFFSETS:
                api["max_version"] = 6

    @staticmethod
    def _remove_records(body):
        for partition in (one for topic in body["responses"] for one in topic["partitions"]):
            partition["records"] = b""


class _Connection(imitations._Connection):
    edit_response = imitations._Connection._edit_response

    def _request(self, payload):
        return self._cluster.platform.see(self, *struct.unpack(">hh", payload[:4]), payload) or super()._request(
            payload
        )


class _Filter(imitations._Filter):
    def _connect(self, client):
        return _Connection(client, self.target, self._cluster)


class HabitCluster(relays.RelayedCluster):
    """Through `relayed`, it has the habit `platform`."""

    platform = Habit()

    def relay_type(self, target):
        return _Filter(target, self)


class Gateway(_Filter):
    """A filter with this habit before any address."""

    def __init__(self, target, habit):
        self.platform = habit
        super().__init__(target, self)
        self.bootstrap = [f"127.0.0.1:{self.port}"]
