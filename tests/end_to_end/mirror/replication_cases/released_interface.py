"""The released JSON that only real brokers bring out. tests/proxy/test_released.py has the rest."""

import base64
import concurrent.futures
import json
import subprocess

from tests.end_to_end import admin, copying
from tests.end_to_end.merge import merging
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.mirror.replication_cases import logs
from tests.end_to_end.mirror.replication_cases.case import TIMEOUT, Case
from tests.end_to_end.mirror.replication_cases.readiness import REPORTS_TOPIC
from tests.proxy import test_released
from tests.support.mirrorpid import Mirrorpid, Source, program
from tests.support.process import wait_until


def id_text(topic_id):
    return base64.urlsafe_b64encode(topic_id).decode().rstrip("=")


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
        test_released.assert_keeps(self, section, *documents)

    def assert_keeps_metrics(self, section, port):
        text = test_released.request(port, "/metrics")[1].replace(self.topic, "TOPIC")
        self.assertEqual([], test_released.missing(section, test_released.metrics_shape(text)))

    def assert_overridden(self, code, refused, accepted):
        for row, expected in ((refused, (code, "problem", False)), (accepted, (code, "warning", True))):
            self.assertEqual([(one["code"], one["severity"], one["accepted"]) for one in row["findings"]], [expected])

    def create_copy(self):
        self.create_source()
        admin.commit(self.source, self.group, self.topic, {0: 40})
        self.once("--groups", self.group)

    def write_transaction(self):
        with admin.transaction(self.source, self.topic) as transaction:
            logs.produce(self.source, self.topic, logs.numbered(1), **transaction)

    def dry_run_with_holes(self):
        """A dry run reports holes only if the source makes new ones while it looks. None if it has seen none."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            dry_run = pool.submit(self.output, "mirror", "--dry-run")
            while not dry_run.done():
                self.write_transaction()
        rows = dry_run.result()
        return rows if rows[0]["holes"] else None

    def report_holes(self):
        """Stores a progress report as a mirror does once it has measured a partition."""
        copy = id_text(self.destination.metadata(self.topic)["topic_id"])
        holes = {"source": 20, "destination": 900, "falls_behind": False, "pipelining": True}
        report = {"version": 1, "topic_id": copy, "timestamp": logs.now(), "source_end": 100, "holes": holes}
        logs.produce(self.destination, REPORTS_TOPIC, [(f"{self.topic}:0".encode(), json.dumps(report).encode())])

    def test_the_dry_run_keeps_its_json(self):
        self.create_source()
        self.write_transaction()  # loads the coordinator
        self.assert_keeps("mirror --dry-run", wait_until(self.dry_run_with_holes, TIMEOUT, "holes in the dry run"))

    def test_check_keeps_the_json_of_its_preflight(self):
        self.create_source()
        self.destination.create_topic(self.topic)
        logs.produce(self.destination, self.topic, logs.numbered(200, "foreign"))
        mirrors = [{"name": "m", "source": {"bootstrap_servers": self.source.bootstrap}, "topics": [self.topic]}]
        config = self._directory / "mirrorpid.yaml"
        config.write_text(json.dumps(Mirrorpid([], self.destination.bootstrap, {"mirrors": mirrors}).config()))
        document = self.json_of([program(), "check", "--config", config, "--connect", "--format", "json"], 3)
        self.assert_keeps("check with mirrors", document)

    def test_status_verify_and_progress_reports_keep_their_json(self):
        self.create_copy()
        self.report_holes()
        ready = self.output("status")
        admin.commit(self.source, self.group, self.topic, {0: 50})
        logs.produce(self.source, self.topic, logs.numbered(5))
        self.assert_keeps("status", ready, self.output("status", exit_code=3))
        logs.produce(self.destination, self.topic, logs.numbered(5, "foreign"))
        self.assert_keeps("verify", self.output("verify", exit_code=3))
        self.once(exit_code=1)
        reports = {record.key: record.value for record in logs.read(self.destination, REPORTS_TOPIC)}
        self.assert_keeps("progress report, stopped", json.loads(reports[f"{self.topic}:0".encode()]))

    def test_a_running_mirror_keeps_its_json(self):
        self.create_copy()
        self.serve(groups=[self.group])
        self.wait(lambda: self.status()["groups"] and self.status()["failover_ready"], "readiness")
        self.assert_keeps("/api/v1/status mirrors[]", self.status())

    def test_held_group_offsets_keep_their_metric(self):
        self.create_copy()
        self.serve(groups=[self.group])
        series = f'offset_hold_seconds{{mirror="case",topic="{self.topic}"'
        with admin.transaction(self.source, self.topic) as transaction:
            logs.produce(self.source, self.topic, logs.numbered(1), **transaction)
            logs.produce(self.source, self.topic, logs.numbered(1, "behind the transaction"))
            admin.commit(self.source, self.group, self.topic, {0: 50})
            self.wait(lambda: series in test_released.request(self._admin_port, "/metrics")[1], "a hold")
            self.assert_keeps_metrics("/metrics with held offsets", self._admin_port)

    def test_a_running_merge_keeps_the_json_of_its_mapping_and_findings(self):
        self.create_source()
        self.destination.create_topic(self.topic, configs={"message.timestamp.type": "LogAppendTime"})
        merge = entry("eu", self.source, self.topic, group=self.mirror_group)
        with Service(self.destination, [merge], f"__mirror_state_{self.topic}") as service:
            service.wait_for_status("eu", records=100)
            service.wait_for(lambda: service.merges()["eu"]["findings"], "a finding")
            self.assert_keeps("/api/v1/status with a running merge", service.status())
            self.assert_keeps_metrics("/metrics with a running merge", service.admin_port)

    def test_following_groups_keep_their_json_and_metric(self):
        self.create_source()
        self.destination.create_topic(self.topic)
        moved = f"{self.group}-moved"
        for cluster, group in ((self.source, self.group), (self.source, moved), (self.destination, moved)):
            admin.commit(cluster, group, self.topic, {0: 40})
        merge = entry("eu", self.source, self.topic, group=self.mirror_group, groups=[self.group, moved])
        with Service(self.destination, [merge], f"__mirror_state_{self.topic}") as service:
            expected = {self.group: "following", moved: "not_followed"}

            def states():
                return {one["name"]: one["state"] for one in service.merges()["eu"]["groups"]}

            service.wait_for(lambda: states() == expected, "the groups' states")
            self.assert_keeps("/api/v1/status with following groups", service.status())
            self.assert_keeps_metrics("/metrics with following groups", service.admin_port)
            command = [program(), "status", "--config", service.directory / "mirrorpid.yaml", "--format", "json"]
            self.assert_keeps("status with following groups", self.json_of(command, 0))

    def test_status_and_verify_keep_the_json_of_merges(self):
        def inspect(name):
            options = "--merged", "--group", self.mirror_group, "--format", "json"
            return self.json_of(copying.command(name, self.source, self.destination, self.topic, *options), 3)

        self.create_source()
        arguments = self.source, self.destination.address(), self.topic, "--group", self.mirror_group
        merging.once(*arguments)
        admin.commit(self.source, self.mirror_group, self.topic, {0: 0})  # doubles the records
        code, log = copying.run("merge", self.source, self.destination, *arguments[2:], "--once", "--format", "json")
        self.assertEqual(code, 1, log)
        self.assert_keeps("merge, a finding", *(line for line in map(json.loads, log.splitlines()) if "code" in line))
        self.assert_keeps("verify of merges", inspect("verify"))
        logs.produce(self.source, self.topic, logs.numbered(5))
        self.assert_keeps("status of merges", inspect("status"))

    def test_groups_move_keeps_its_json(self):
        def move(*options, exit_code=0):
            words = self.topic, "--instance-group", self.mirror_group, "--groups", self.group, "--format", "json"
            command = copying.command("groups move", self.source, self.destination, *words, *options)
            return self.json_of(command, exit_code)

        self.create_source()
        merging.once(self.source, self.destination.address(), self.topic, "--group", self.mirror_group)
        admin.commit(self.source, self.group, self.topic, {0: 40})
        moved = move("--yes")
        admin.commit(self.destination, self.group, self.topic, {0: 50})
        refused, accepted = move("--yes", exit_code=3), move("--dry-run", "--accept", "has_offsets")
        self.assert_keeps("groups move", moved, refused, accepted, move("--back", "--yes"))
        self.assert_overridden("has_offsets", *refused["groups"], *accepted["groups"])

    def test_import_offsets_keeps_its_json(self):
        def import_at(offset, *options, exit_code=0):
            admin.commit(self.source, self.group, self.topic, {0: offset})
            words = self.topic, "--instance-group", self.mirror_group, "--copier-group", self.group, "--format", "json"
            command = copying.command("import offsets", self.source, self.destination, *words, *options)
            return self.json_of(command, exit_code)

        self.create_source()
        self.destination.create_topic(self.topic)
        refused, accepted = import_at(40, "--yes", exit_code=3), import_at(40, "--yes", "--accept", "no_copies")
        logs.produce(self.destination, self.topic, logs.numbered(50))
        self.assert_keeps("import offsets", refused, accepted, import_at(50, "--dry-run"))
        self.assert_overridden("no_copies", *refused["merges"], *accepted["merges"])
        self.assertEqual(admin.committed(self.source, self.mirror_group, self.topic, "metadata"), {0: "imported=40"})

    def test_status_keeps_the_json_of_a_file_with_several_jobs(self):
        self.create_source()
        jobs = [entry(name, self.source, self.topic, topic_prefix=f"{name}.") for name in ("a", "b")]
        keys = {"mirrors": jobs, "merges": [entry("eu", self.source, self.topic, group=self.mirror_group)]}
        keys["state"] = {"topic": f"__mirror_state_{self.topic}", "partitions": 1}
        config = self._directory / "mirrorpid.yaml"
        config.write_text(json.dumps(Mirrorpid([], self.destination.bootstrap, keys).config()))
        document = self.json_of([program(), "status", "--config", config, "--format", "json"], 3)
        self.assert_keeps("status of several jobs", document)

    def test_merge_continues_at_a_released_commit_of_its_default_group(self):
        self.create_source()
        into = f"all-{self.topic}"
        self.destination.create_topic(into)
        ids = self.source.metadata(self.topic)["topic_id"], self.destination.metadata(into)["topic_id"]
        metadata = id_text(bytes(one ^ other for one, other in zip(*ids, strict=True)))
        group = f"mirrorpid-merge-{self.destination.cluster_id}-{into}"
        admin.commit(self.source, group, self.topic, {0: 40}, metadata)
        with Mirrorpid([Source("eu", self.source.cluster_id)], self.destination.bootstrap) as proxy:
            log = merging.once(self.source, proxy.address("eu"), self.topic, "--into", into, "--format", "json")
        self.assertEqual(logs.end_offset(self.destination, into), 60)
        self.assertEqual(admin.committed(self.source, group, self.topic), {0: 100})
        details = " partition=0 offset=60 shifted=1 clean=[01] complete=0 first=1 marks=40:0:-1,(\\S+,)?100:60:0"
        details += r" broker=\d+ last=99:\d+ alone=60"
        self.assertRegex(admin.committed(self.source, group, self.topic, "metadata")[0], f"^{metadata}{details}$")
        *lines, summary = map(json.loads, log.splitlines())  # the log, and then the standard output
        self.assertEqual(summary["records"], 60)
        self.assert_keeps("merge --once", lines[-1])
        self.assert_keeps("merge, by message", {line["message"]: line for line in lines})

    def test_release_keeps_its_json(self):
        self.create_copy()
        logs.produce(self.source, self.topic, logs.numbered(5, "later"))
        planned, done = self.output("release", "--dry-run"), self.output("release", "--yes")
        self.assert_keeps("release", planned, done)
        self.assertEqual((planned["result"], done["result"]), ("planned", "done"))

    def test_the_cutover_commands_keep_their_json(self):
        self.create_copy()
        logs.produce(self.source, self.topic, logs.numbered(5, "lost"))
        planned, done = (self.output("failover", flag, "--accept=source_responds") for flag in ("--dry-run", "--yes"))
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
