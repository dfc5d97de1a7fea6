"""A source partition whose holes keep a mirror busy on a machine of any speed."""

import contextlib
import itertools
import threading
import time
from collections.abc import Iterator

from tests.end_to_end import kafka
from tests.support import kafka_batch, kafka_wire

_PRODUCER_ID = 4711
_LEAD = 3000  # offsets


class HoleLoad(threading.Thread):
    """Writes two records and a marker in turn to partition 0 of a single broker, through failures of both clusters.

    It stays a fixed distance ahead of the copy, so the mirror never gains, and yet little is left at the end."""

    def __init__(self, source: kafka.Cluster, destination: kafka.Cluster, topic: str) -> None:
        super().__init__(daemon=True)
        self._source = source
        self._destination = destination
        self._topic = topic
        self._numbers = itertools.count()
        self._is_stopping = threading.Event()
        self._writing = threading.Lock()

    def stop(self) -> None:
        self._is_stopping.set()
        self.join()

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Leaves the brokers' processor time to other partitions."""
        with self._writing:
            yield

    def run(self) -> None:
        while not self._is_stopping.wait(0.1):
            with self._writing, contextlib.suppress(OSError, KeyError, kafka_wire.WireError):
                self._top_up()

    def _top_up(self) -> None:
        copied = self._destination.end_offset(self._topic, 0) if self._destination.leaders(self._topic) else 0
        end = self._source.end_offset(self._topic, 0)
        if copied is None or end is None:
            return
        marker = {"producer_id": _PRODUCER_ID, "topics": [{"name": self._topic, "partition_indexes": [0]}]}
        with self._source.connect() as connection:
            for _ in range(min(100, (copied + _LEAD - end) // 3)):
                records = [(None, b"%d" % next(self._numbers)) for _ in range(2)]
                batch = kafka_batch.build(records, timestamp=int(time.time() * 1000))
                data = [{"name": self._topic, "partition_data": [{"index": 0, "records": batch}]}]
                connection.call("Produce", 8, {"topic_data": data})
                connection.call("WriteTxnMarkers", 1, {"markers": [marker]})
