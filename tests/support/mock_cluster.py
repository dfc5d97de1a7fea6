"""librdkafka's mock broker, in this process and on loopback, for commands that read a topic."""

import contextlib
import ctypes


@contextlib.contextmanager
def mock_cluster(topic, partitions):
    """Yields the host and port of one broker that has this topic."""
    library = ctypes.CDLL("librdkafka.so.1")
    library.rd_kafka_conf_new.restype = ctypes.c_void_p
    library.rd_kafka_new.restype = ctypes.c_void_p
    library.rd_kafka_mock_cluster_new.restype = ctypes.c_void_p
    library.rd_kafka_mock_cluster_bootstraps.restype = ctypes.c_char_p
    conf = ctypes.c_void_p(library.rd_kafka_conf_new())
    library.rd_kafka_conf_set_log_cb(conf, None)
    producer_type = 0
    client = ctypes.c_void_p(library.rd_kafka_new(producer_type, conf, None, ctypes.c_size_t(0)))
    cluster = ctypes.c_void_p(library.rd_kafka_mock_cluster_new(client, 1))
    try:
        library.rd_kafka_mock_topic_create(cluster, topic.encode(), partitions, 1)
        host, port = library.rd_kafka_mock_cluster_bootstraps(cluster).decode().split(":")
        yield host, int(port)
    finally:
        library.rd_kafka_mock_cluster_destroy(cluster)
        library.rd_kafka_destroy(client)
