"""Instances with `switch` behind a load balancer, and the commands for their file."""

import json
import urllib.request

from tests.end_to_end.switch.balancer import Balancer
from tests.support import kafka_wire, mirrorpid, ports, prometheus
from tests.support.findings import problems_in
from tests.support.process import Process, temporary_directory, wait_until

TIMEOUT = 120  # seconds
NODES = range(1, 5)
_RANGE = len(NODES) + 2  # of a listener's ports


def findings(output, code):
    """Those of a command's JSON that have the code."""
    return [one for one in output.get("findings", ()) if one["code"] == code]


class Deployment:
    def __init__(self, destination, peer, instances=2, switch=None, listener=None, timeout=TIMEOUT):
        """`listener`: more keys of the source, or a list of such for several. In a value, `{instance}` is replaced."""
        self.has_cluster_id = True  # the files name the destination's ID, which a first start needs
        self._timeout = timeout
        self.destination, self.peer = destination, peer
        self.switch_settings = switch or {}
        self._listeners = listener if isinstance(listener, list) else [listener or {}]
        self.directory = temporary_directory("mirrorpid-switch-")
        # Each range has the bootstrap port, then those of the nodes, then the admin endpoint's.
        self._offsets = range(0, _RANGE * len(self._listeners), _RANGE)
        self._front = ports.free_ports(self._offsets.stop)
        self._firsts = [ports.free_ports(self._offsets.stop) for _ in range(instances)]
        served = [offset + i for offset in self._offsets for i in (0, *NODES)]
        self.balancer = Balancer({self._front + i: [first + i for first in self._firsts] for i in served})
        self.instances = [None] * instances
        self.bootstraps = [f"127.0.0.1:{self._front + offset}" for offset in self._offsets]
        self.bootstrap = self.bootstraps[0]
        self.program = mirrorpid.program()  # of the instances and commands that start from now on
        self._commands = []
        self.write_files()

    def close(self):
        for process in filter(None, (*self.instances, *self._commands)):
            process.kill()
        self.balancer.close()

    def file(self, instance=0):
        return self.directory / f"instance-{instance}.yaml"

    def _sources(self, first):
        for offset, listener in zip(self._offsets, self._listeners, strict=True):
            front, own = self._front + offset, first + offset
            nodes = {node: {"advertise": f"127.0.0.1:{front + node}", "listen_port": own + node} for node in NODES}
            yield {"name": f"apps{offset or ''}", "listen": f"127.0.0.1:{own}", "nodes": {"map": nodes}} | listener

    def write_files(self, instead=None):
        for instance, first in enumerate(self._firsts):
            config = {"version": 1, "destination": self.destination.settings(), "state": "off"}
            if self.has_cluster_id:
                config["destination"].setdefault("cluster_id", self.destination.cluster_id)
            config["sources"] = list(self._sources(first))
            config["switch"] = self.switch_settings | ({"peer": self.peer.settings()} if self.peer else {})
            config["admin"] = {"listen": f"127.0.0.1:{first + len(NODES) + 1}"}
            config["limits"] = {"threads": 2}
            new = self.directory / "new.yaml"
            new.write_text(json.dumps(config, indent=1).replace("{instance}", str(instance)))
            new.replace(instead or self.file(instance))

    # ---- Instances

    def launch(self, instance):
        command = [self.program, "serve", "--config", self.file(instance)]
        self.instances[instance] = Process(command, self.directory / f"instance-{instance}.log")

    def start(self, *instances):
        instances = instances or range(len(self.instances))
        for instance in instances:
            self.launch(instance)
        for instance in instances:
            self.wait(lambda instance=instance: self.status(instance).get("ready"), f"instance {instance} to be ready")

    def stop(self, *instances):
        for instance in instances or range(len(self.instances)):
            assert self.instances[instance].terminate() == 0, self.logs()

    def restart(self, *instances):
        for instance in instances or range(len(self.instances)):
            self.stop(instance)
            self.start(instance)

    def address(self, node, instance=0):
        return "127.0.0.1", self._firsts[instance] + node

    def connect(self, node, instance=0):
        """A client's connection to a broker, through one instance."""
        return kafka_wire.Connection(*self.address(node, instance))

    def metrics(self, instance=0):
        return prometheus.Samples(self.get("/metrics", instance))

    def get(self, path, instance=0):
        url = f"http://127.0.0.1:{self._firsts[instance] + len(NODES) + 1}{path}"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30) as response:
            return response.read().decode()

    def status(self, instance=0):
        """Empty if the instance does not respond."""
        try:
            return json.loads(self.get("/api/v1/status", instance))
        except OSError:
            return {}

    def state(self):
        """The switch, as the first instance that responds sees it."""
        states = (self.status(instance).get("switch") for instance in range(len(self.instances)))
        return next(filter(None, states), {})

    def logs(self):
        return "\n".join(
            f"--- {one.log_path}\n{one.log_tail(25)}" for one in (*self.instances, *self._commands[-1:]) if one
        )

    def wait(self, condition, what):
        try:
            return wait_until(condition, self._timeout, what)
        except TimeoutError as error:
            raise TimeoutError(f"{error}\n{self.logs()}") from None

    def wait_for_phase(self, *phases):
        self.wait(lambda: self.state().get("phase") in phases, f"phase {phases}")

    # ---- Commands

    def begin(self, *words, file="instance-0.yaml"):
        log = self.directory / f"command-{len(self._commands)}"
        command = [self.program, *words, "--config", self.directory / file, "--format", "json"]
        self._commands.append(Process(command, log.with_suffix(".log"), stdout=log.with_suffix(".json")))
        return self._commands[-1]

    def result(self, command, *exit_codes):
        """What the command has printed. It must exit with one of the codes, or with 0."""
        exit_code = command.wait(self._timeout)
        output = command.log_path.with_suffix(".json").read_text()
        if exit_code not in (exit_codes or (0,)):
            raise AssertionError(f"{command.command[1:]}: exit code {exit_code}\n{output}\n{self.logs()}")
        return json.loads(output or "{}")

    def run(self, *words, exit_codes=(), **options):
        return self.result(self.begin(*words, **options), *exit_codes)

    @staticmethod
    def aimed_at(cluster):
        return "switch", "--to", cluster.settings()["bootstrap_servers"][0]

    def wait_for_finding(self, code, subject, *words):
        """Repeats a command until it reports the code and names the subject, and returns its output. It must exit
        with 3 then."""
        outputs = [None]

        def is_reported():
            command = self.begin(*words)
            outputs[0] = self.result(command, 0, 1, 3)
            return subject in json.dumps(findings(outputs[0], code)) and findings(outputs[0], code) and command

        try:
            command = self.wait(is_reported, f"{code} for {subject}")
        except TimeoutError as error:
            raise TimeoutError(f"{outputs[0]}: {error}") from None
        return self.result(command, 3)

    def wait_for_refusal(self, cluster, code, subject, *options):
        output = self.wait_for_finding(code, subject, *self.aimed_at(cluster), "--dry-run", *options)
        assert "problem" in {one["severity"] for one in findings(output, code)}, output
        return output

    def wait_until_switchable(self, cluster, *options):
        self._wait_for_preflight(*self.aimed_at(cluster), *options)

    def wait_until_reversible(self, *options):
        """A cluster that has returned keeps the members of its groups until their sessions expire."""
        self._wait_for_preflight("reverse", *options)

    def _wait_for_preflight(self, *words):
        problems = []

        def passes():
            result = self.run(*words, "--dry-run", exit_codes=(0, 1, 3))
            problems[:] = [*problems_in(result), result["error"]]
            return result["result"] in ("planned", "unchanged")

        try:
            self.wait(passes, "the preflight to pass")
        except TimeoutError as error:
            raise TimeoutError(f"{problems}: {error}") from None

    def begin_switch(self, cluster, *options):
        """Repeats a refused command: on a busy machine, the lag can grow right after a dry run."""
        for _ in range(5):
            self.wait_until_switchable(cluster, *options)
            command = self.begin(*self.aimed_at(cluster), "--yes", *options)
            self.wait(lambda one=command: one.exit_code is not None or '"prepare"' in one.log(), "the switch to begin")
            if command.exit_code != 3 or '"prepare"' in command.log():
                break
        return command

    def switch(self, cluster, *options, victims=None, exit_codes=()):
        """`victims`: clients with this in their id lose their Produce responses from `settle` on."""
        command = self.begin_switch(cluster, *options)
        if victims:
            self.wait(lambda: '"settle"' in command.log() or command.exit_code is not None, "the switch to settle")
            self.balancer.lose_responses(victims)
            self.wait(lambda: '"hold"' in command.log() or command.exit_code is not None, "the switch to hold")
            self.balancer.lose_responses(None)
        result = self.result(command, *exit_codes)
        self.wait(lambda: self.state().get("active_cluster") == cluster.cluster_id, "the instances to follow")
        return result

    def delay_connections(self, node, seconds):
        """Those that clients open to this node, and no longer those to another."""
        self.balancer.delays = {self._front + node: seconds}

    def reverse(self, *options):
        self.wait_for_phase("idle")
        return self.run("reverse", "--yes", *options)
