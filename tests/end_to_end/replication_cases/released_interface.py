"""The released JSON that only real brokers bring out. tests/proxy/test_released.py has the rest."""

import json
import subprocess

from tests.end_to_end import admin, copying
from tests.end_to_end.replication_cases import logs
from tests.end_to_end.replication_cases.case import TIMEOUT, Case
from tests.proxy import test_released
from tests.support.mirrorpid import Mirrorpid, program


class Cases(Case):
    maxDiff = None

    def output(self, name, *arguments, exit_code=0):
        options = ["--group", self.mirror_group, "--groups", self.group, "--format", "json", *arguments]
        return self.json_of(copying.command(name, self.source, self.destination, self.topic, *options), exit_code)

    def json_of(self, command, exit_code):
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
        self.assertEqual(done.returncode, exit_code, f"{command}\n{done.stdout}{done.stderr}")
        return json.loads(done.stdout)

    def assert_keeps(self, section, *documents):
        observed = set().union(*(test_released.json_shape(document, "$") for document in documents))
        self.assertEqual(test_released.missing(section, observed), [])

    def create_copy(self):
        self.create_source()
        admin.commit(self.source, self.group, self.topic, {0: 40})
        self.once("--groups", self.group)

    def test_the_dry_run_keeps_its_json(self):
        self.create_source()
        self.assert_keeps("mirror --dry-run", self.output("mirror", "--dry-run"))

    def test_check_keeps_the_json_of_its_preflight(self):
        self.create_source()
        self.destination.create_topic(self.topic)
        logs.produce(self.destination, self.topic, logs.numbered(200, "foreign"))
        mirrors = [{"name": "m", "source": {"bootstrap_servers": self.source.bootstrap}, "topics": [self.topic]}]
        config = self._directory / "mirrorpid.yaml"
        config.write_text(json.dumps(Mirrorpid([], self.destination.bootstrap, {"mirrors": mirrors}).config()))
        document = self.json_of([program(), "check", "--config", config, "--connect", "--format", "json"], 3)
        self.assert_keeps("check with mirrors", document)

    def test_status_and_verify_keep_their_json(self):
        self.create_copy()
        ready = self.output("status")
        admin.commit(self.source, self.group, self.topic, {0: 50})
        logs.produce(self.source, self.topic, logs.numbered(5))
        self.assert_keeps("status", ready, self.output("status", exit_code=3))
        logs.produce(self.destination, self.topic, logs.numbered(5, "foreign"))
        self.assert_keeps("verify", self.output("verify", exit_code=3))

    def test_a_running_mirror_keeps_its_json(self):
        self.create_copy()
        self.serve(groups=[self.group])
        self.wait(lambda: self.status()["groups"] and self.status()["failover_ready"], "readiness")
        self.assert_keeps("/api/v1/status mirrors[]", self.status())

    def test_the_cutover_commands_keep_their_json(self):
        self.create_copy()
        logs.produce(self.source, self.topic, logs.numbered(5, "lost"))
        planned, done = self.output("failover", "--dry-run"), self.output("failover", "--yes")
        self.assert_keeps("failover", planned, done)
        self.use(self.destination, self.source)
        diverged = self.output("reverse", "--yes", exit_code=3)
        file = self._directory / "diverged.jsonl"
        recopied = self.output("reverse", "--yes", "--recopy", "--save-diverged", file)
        self.assert_keeps("reverse", diverged, recopied)
        self.assert_keeps("reverse --save-diverged", *map(json.loads, file.read_text().splitlines()))
        promotions = [self.output("promote", option) for option in ("--dry-run", "--yes", "--yes")]
        self.assert_keeps("promote", *promotions)
        results = [one["result"] for one in (planned, done, diverged, recopied, *promotions)]
        self.assertEqual(results, ["planned", "done", "diverged", "done", "planned", "done", "unchanged"])
