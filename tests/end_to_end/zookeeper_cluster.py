"""A broker of Kafka 2 with its ZooKeeper."""

from tests.end_to_end import jvm, kafka
from tests.support import kafka_wire, ports
from tests.support.process import Process, wait_until

_TIMEOUT = 300  # seconds
_KRAFT_PROPERTIES = ("process.roles", "node.id", "controller.quorum.voters", "controller.listener.names")


class _NegotiatingConnection(kafka_wire.Connection):
    """Lowers each request to the newest version that the broker has, so code written for newer brokers works."""

    _max_versions = None

    def call(self, api, version, body=None):
        if self._max_versions is None:
            offered = super().call("ApiVersions", 0)["api_keys"]
            self._max_versions = {row["api_key"]: row["max_version"] for row in offered}
        return super().call(api, min(version, self._max_versions[kafka_wire.APIS[api].key]), body)


class ZooKeeperCluster(kafka.Cluster):
    """Has one broker, because ZooKeeper-based brokers do not forward admin requests to the controller."""

    is_kraft = False

    def __init__(self, version, extra=None):
        super().__init__(version, extra=extra, controllers=0)
        self._zookeeper = None
        self._zookeeper_port = None

    def launch(self):
        self._zookeeper_port = ports.free_ports()
        super().launch()  # the broker retries until ZooKeeper listens
        configuration = self.directory / "zookeeper.properties"
        configuration.write_text(
            f"dataDir={self.directory}/zookeeper\n"
            f"clientPort={self._zookeeper_port}\n"
            "clientPortAddress=127.0.0.1\n"
            "admin.enableServer=false\n"
            "forceSync=no\n"
        )
        java = jvm.command(self.version, "-Xmx128m", f"-Dlog4j.configuration=file:{self.directory}/log4j.properties")
        server = [*java, "org.apache.zookeeper.server.ZooKeeperServerMain", configuration]
        self._zookeeper = Process(server, self.directory / "zookeeper.log")

    def wait_ready(self):
        super().wait_ready()
        self.cluster_id = self.describe()["cluster_id"]  # the first broker chooses it

    def close(self):
        if self._zookeeper:
            self._zookeeper.kill()
        super().close()

    def restart_as(self, version, extra):
        """Restarts the broker with another release and these properties. ZooKeeper stays."""
        self.stop(1)
        self.version, self.extra = version, self.extra | extra
        self._write_properties(1)
        self.start(1)

    def connect(self, node=1, timeout=60.0):
        return _NegotiatingConnection(*self.address(node), timeout=timeout)

    def describe(self, node=1):
        """Uses Metadata, because DescribeCluster came with 2.8."""
        with self.connect(node, timeout=5) as connection:
            response = connection.call("Metadata", 9, {"topics": []})
        return response | {"brokers": [broker | {"broker_id": broker["node_id"]} for broker in response["brokers"]]}

    def delete_topic(self, topic):
        """Waits until the name is free, which is later than Metadata shows the topic as gone."""
        creation = {"topics": [{"name": topic}], "validate_only": True}
        with self.connect() as connection:
            (result,) = connection.call("DeleteTopics", 4, {"topic_names": [topic]})["responses"]
            if result["error_code"]:
                raise AssertionError(result)
            wait_until(
                lambda: connection.call("CreateTopics", 5, creation)["topics"][0]["error_code"] == 0,
                _TIMEOUT,
                f"the deletion of {topic}",
            )

    def _spawn(self, node, with_format):
        return super()._spawn(node, with_format=False)

    def _properties(self, node):
        properties = {name: value for name, value in super()._properties(node).items() if name not in _KRAFT_PROPERTIES}
        return properties | {
            "broker.id": node,
            "zookeeper.connect": f"127.0.0.1:{self._zookeeper_port}",
            "zookeeper.connection.timeout.ms": _TIMEOUT * 1000,
            "zookeeper.session.timeout.ms": 60_000,
        }
