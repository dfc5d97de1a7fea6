"""The chart's release `apps` in the namespace `mirrorpid`, as the manual names them."""

import dataclasses
import json
import urllib.request

from tests.deployment import artifacts, host, manual
from tests.end_to_end import pages
from tests.support import mirrorpid, prometheus
from tests.support.process import temporary_directory

NAME = "mirrorpid-apps"
PAGE = "docs/deployment.md"
WAIT = f"--timeout={host.TIMEOUT // 2}s"


def kubectl(*arguments):
    return host.run("kubectl", "--namespace", "mirrorpid", *arguments)


@dataclasses.dataclass(frozen=True)
class Pod:
    name: str

    def field(self, path):
        return kubectl("get", "pod", self.name, f"--output=jsonpath={{{path}}}")

    def container(self):
        return json.loads(self.field(".status.containerStatuses[0]"))

    def wait_for_container(self, key, value):
        kubectl("wait", "pod", self.name, f"--for=jsonpath={{.status.containerStatuses[0].{key}}}={value}", WAIT)

    def cgroup(self):
        """The container's directory in the guest."""
        container = self.container()["containerID"].removeprefix("containerd://")
        return f"/sys/fs/cgroup/kubepods/burstable/pod{self.field('.metadata.uid')}/{container}"

    def metrics(self):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{self.field('.status.podIP')}:9464/metrics", timeout=host.TIMEOUT) as response:
            return prometheus.Samples(response.read().decode())


class Release:
    def __init__(self, hub):
        directory = temporary_directory("mirrorpid-release-")
        (directory / "docker").symlink_to(mirrorpid.REPOSITORY / "docker")
        self.shell = pages.Shell(directory)
        self._replacements = {"REGISTRY": artifacts.REGISTRY, "hub:9092": hub.bootstrap[0]}

    def close(self):
        self.shell.close()

    def follow(self, title):
        """Runs the commands of a section of the manual, and compares their output with it."""
        self.shell.follow(pages.Page(PAGE, self._replacements), title)

    def apply(self, verb, values):
        """Runs the manual's `helm install` or `helm upgrade`, which wait for no pod."""
        self.shell.write({"my-values.yaml": json.dumps(values)})
        self.shell.expect(f"(set -e\n{manual.script(PAGE, f'{verb} apps', self._replacements)})")

    def address(self):
        return kubectl("get", "service", NAME, "--output=jsonpath={.spec.clusterIP}")

    def pods(self):
        return set(map(Pod, kubectl("get", "pods", "--output=jsonpath={.items[*].metadata.name}").split()))

    def wait_for_rollout(self):
        """Returns the pods, once all are ready and their predecessors are gone."""
        kubectl("rollout", "status", "deployment", NAME, WAIT)
        for pod in json.loads(kubectl("get", "pods", "--output=json"))["items"]:
            if "deletionTimestamp" in pod["metadata"]:
                kubectl("wait", "pod", pod["metadata"]["name"], "--for=delete", WAIT)
        return self.pods()
