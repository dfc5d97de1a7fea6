"""An imitation of a Kafka that has `__mirror_state` as an internal topic, as the code for KIP-1279 does."""

import functools
import pathlib
import struct
import zipfile

from tests.end_to_end import kafka, kafka_jars
from tests.support.process import temporary_directory

VERSION = "4.4.0"
_CLASS = "org/apache/kafka/common/internals/Topic.class"


def _constant(text: str) -> bytes:
    return struct.pack(">BH", 1, len(text)) + text.encode()


@functools.cache
def patches() -> pathlib.Path:
    """For `Cluster.patches`: the name takes the place of `__share_group_state`."""
    with zipfile.ZipFile(kafka_jars.get(VERSION) / f"kafka-clients-{VERSION}.jar") as jar:
        before, after = jar.read(_CLASS).split(_constant("__share_group_state"))
    directory: pathlib.Path = temporary_directory("mirrorpid-reserving-")
    (directory / _CLASS).parent.mkdir(parents=True)
    (directory / _CLASS).write_bytes(before + _constant("__mirror_state") + after)
    return directory


def restart(cluster: kafka.Cluster, node: int = 1, *, reserves: bool) -> None:
    """Upgrades a broker, or rolls it back."""
    cluster.stop(node)
    cluster.patches = patches() if reserves else None
    cluster.start(node)
