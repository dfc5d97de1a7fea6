"""Clusters that outlive a test module, because starting brokers takes longer than many tests.

scripts/run_python_tests.py runs the modules with the same `SHARES = "NAME"` in one process. Their topics and groups
must have different names, and they must leave every broker running. The brokers end with the process."""

from tests.end_to_end import kafka

_two_nodes = {}


def two_nodes(version):
    """Not started yet. Its cleaner runs as soon as a topic's configuration allows."""
    return _two_nodes.setdefault(version, kafka.Cluster(version, nodes=2, extra={"log.cleaner.backoff.ms": 100}))


def start(clusters):
    """Starts those that no earlier module has started."""
    kafka.start_all([cluster for cluster in clusters if cluster.directory is None or not cluster.directory.exists()])
