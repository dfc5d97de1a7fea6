"""The chart under a real kubelet: two pods, each with a merge and with listeners for two sources of one region."""

import contextlib
import re
import unittest

import yaml

from tests.deployment import host, kubernetes, network
from tests.deployment.release import NAME, Release, kubectl
from tests.deployment.traffic import PARTITIONS, STATE_TOPIC, Direct, Listeners, Traffic
from tests.end_to_end import programs
from tests.end_to_end.collisions import FIRST, SECOND
from tests.end_to_end.merge.merging import committed_sum, end_sum
from tests.end_to_end.topic_reader import StateTopic, read_batches
from tests.support import kafka_wire, mirrorpid
from tests.support.process import wait_until

ORDERS = 100_000  # records that `verify` has to compare
MERGED_TOPICS = ["orders", "shared"]


def example_values(hub, site):
    """The example of a proxy, with a merge and the lower memory limit from the example of merges."""
    examples = mirrorpid.REPOSITORY / "docker/chart/examples"
    proxy, merges = (yaml.safe_load((examples / name).read_text()) for name in ("proxy.yaml", "merges.yaml"))
    config = proxy["config"]
    config["destination"] |= {"bootstrap_servers": hub.bootstrap, "cluster_id": hub.cluster_id}
    for source, cluster_id in zip(config["sources"], (FIRST, SECOND), strict=True):
        source["cluster_id"] = cluster_id
    config["merges"] = [{"name": "eu", "source": {"bootstrap_servers": site.bootstrap}, "topics": MERGED_TOPICS}]
    return proxy | {"resources": merges["resources"]}


def has_served_both_sources(pod):
    metrics = pod.metrics()
    return all(metrics.get("mirrorpid_batches_mapped_total", source=name) for name in ("eu-west", "us-east"))


def values_of(log):
    return {
        partition: [record.value for batch in batches for record in batch.read_records()]
        for partition, batches in log.items()
    }


class Pods(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        host.skip_unless_supported()
        programs.check_built()
        cls.node = cls.enterClassContext(kubernetes.cluster())
        cls.hub, cls.site = (cls.enterClassContext(network.Broker()) for _ in range(2))
        for topic in MERGED_TOPICS:
            cls.site.create_topic(topic, PARTITIONS)
            cls.hub.create_topic(topic, PARTITIONS)
        cls.values = example_values(cls.hub, cls.site)
        cls.release = cls.enterClassContext(contextlib.closing(Release(cls.hub)))
        cls.release.apply("install", cls.values)
        cls.service = Listeners(cls.release.address(), cls.values["config"]["sources"])

    def setUp(self):
        self.pods = self.release.wait_for_rollout()
        self.assertEqual(len(self.pods), 2)

    def copy(self, topic, more_routes=None):
        if not self.hub.leaders(topic):
            self.hub.create_topic(topic, PARTITIONS)
        traffic = Traffic(self, topic, {FIRST: self.service, SECOND: self.service, **(more_routes or {})})
        traffic.advance()
        return traffic

    def with_config(self, **keys):
        return self.values | {"config": self.values["config"] | keys}

    def wait_until_merged(self, topic):
        """The merge commits its position after the hub has acknowledged the records before it."""
        group, end = f"mirrorpid-merge-{self.hub.cluster_id}", end_sum(self.site, topic)
        wait_until(lambda: committed_sum(self.site, group, topic) == end, host.TIMEOUT, f"the merge of {topic}")

    def salts(self):
        return {key: record.value for key, record in StateTopic(self.hub, STATE_TOPIC).salts().items()}

    def kill(self, pod):
        """Even a forced deletion would begin with SIGTERM."""
        restarts = pod.container()["restartCount"]
        self.node.run(f"echo 1 >{pod.cgroup()}/cgroup.kill")
        pod.wait_for_container("restartCount", restarts + 1)
        pod.wait_for_container("ready", "true")

    def test_a_rollout_and_killed_pods_lose_no_batch_and_change_no_producer_id(self):
        traffic = self.copy("shared", {self.site.cluster_id: Direct(self.site)})
        self.release.apply("upgrade", self.with_config(log={"format": "text"}))
        pods = self.release.wait_for_rollout()
        self.assertEqual(len(pods - self.pods), 2)
        for pod in pods:
            wait_until(lambda pod=pod: has_served_both_sources(pod), host.TIMEOUT, f"batches at {pod.name}")
            self.kill(pod)
        traffic.advance()
        traffic.stop()

        self.wait_until_merged("shared")
        proxied = [sender for sender in traffic.senders if sender.cluster_id != self.site.cluster_id]
        sent = sum(len(sender.acknowledged) for sender in proxied)
        judgement = traffic.judgement(self.hub)
        judgement.assert_all(*proxied)
        self.assertEqual(values_of(judgement.joined), values_of(read_batches(self.site, "shared")))
        self.assertEqual({identity.cluster_id for identity in judgement.salted()}, {SECOND})
        print(f"{sent} batches of {len(judgement.mapped_ids())} producers, {len(judgement.said) - sent} stored twice")

    def test_a_pod_with_a_misspelt_key_shows_the_reason_while_the_old_pods_serve(self):
        self.addCleanup(host.run, "helm", "--namespace", "mirrorpid", "rollback", "apps")
        self.release.apply("upgrade", self.with_config(limitz={}))
        (pod,) = wait_until(lambda: self.release.pods() - self.pods, host.TIMEOUT, "a new pod")
        pod.wait_for_container("lastState.terminated.exitCode", 2)
        reason = re.compile(r"Message: .*limitz")  # the pod's annotation has the key too
        wait_until(lambda: reason.search(kubectl("describe", "pod", pod.name)), host.TIMEOUT, "the reason")

        traffic = self.copy("misspelt")
        traffic.stop()
        traffic.judgement(self.hub).assert_all(*traffic.senders)
        self.assertEqual(self.release.pods(), {*self.pods, pod})

    def test_clients_are_told_the_name_of_the_service(self):
        self.copy("advertised").stop()
        with kafka_wire.Connection(*self.service.address(SECOND)) as connection:
            (broker,) = connection.call("Metadata", 9, {"topics": []})["brokers"]
        self.assertEqual(broker["host"], f"{NAME}.mirrorpid.svc")
        self.assertEqual(broker["port"], self.service.node_address(SECOND, 1)[1])

    def test_the_manual_s_backup_and_restore_keep_each_producer_s_id(self):
        before = self.copy("restored")
        before.stop()
        topic_id = self.hub.metadata(STATE_TOPIC)["topic_id"]
        salts = self.salts()
        self.assertTrue(salts)

        self.release.follow("Back up from a pod")
        self.release.follow("Restore in a pod")
        self.assertNotEqual(self.hub.metadata(STATE_TOPIC)["topic_id"], topic_id)
        self.assertEqual(self.salts(), salts)
        self.assertEqual(len(self.release.wait_for_rollout() - self.pods), 2)
        after = self.copy("restored")  # the same producers again
        after.stop()
        after.judgement(self.hub).assert_kept_apart()

    def test_the_manual_s_verify_fits_beside_the_service_in_its_memory_limit(self):
        containers = {pod: pod.cgroup() for pod in self.pods}
        programs.load(programs.load_command(self.site.address(), "orders", "none", ORDERS, PARTITIONS, seed=1))
        self.wait_until_merged("orders")
        self.release.follow("Verify in a pod")
        for pod, cgroup in containers.items():
            self.assertEqual(pod.cgroup(), cgroup)  # it has not restarted
            peak, limit = (int(size) >> 20 for size in self.node.run(f"cat {cgroup}/memory.{{peak,max}}").split())
            self.assertEqual(f"{limit}Mi", self.values["resources"]["limits"]["memory"])
            self.assertLess(peak, limit)
            print(f"{pod.name} has used at most {peak} of {limit} MiB")
