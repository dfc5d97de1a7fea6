"""The released interface keeps working, as CHANGELOG.md promises.

released/ has the configuration files of every release, and in output.txt what the last release's manual shows. The
program may offer more, and less only where the changelog has an upgrade step. JSON that needs real brokers is
checked by tests/end_to_end/mirror/replication_cases/released_interface.py, and that of `switch`, `merges` and `--trial`
within the runs of their own tests there. released_formats_test.cpp has stored records.
"""

import contextlib
import http.client
import json
import re
import shlex
import socket
import subprocess
import unittest

from tests.proxy.identify_case import IdentifyCase, plain_login, put
from tests.proxy.peers import (
    CLUSTER_ID,
    OTHER_CLUSTER_ID,
    TIMEOUT,
    Client,
    ScriptedBroker,
    SessionCase,
    produce,
    proxy_for,
)
from tests.scripts.test_findings import documented_codes
from tests.support import kafka_batch, ports, state_records
from tests.support.authority import Authority
from tests.support.mirrorpid import REPOSITORY, Mirrorpid, Source, program
from tests.support.mock_cluster import mock_cluster
from tests.support.process import Process, temporary_directory, wait_until
from tests.support.prometheus import Samples

RELEASED = REPOSITORY / "tests/proxy/released"
JSON_TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number"}


def json_shape(value, path):
    """A line `PATH: TYPE` for the value and for everything in it that is not null."""
    lines = set() if value is None else {f"{path}: {JSON_TYPES[type(value)]}"}
    if isinstance(value, dict):
        lines.update(*(json_shape(item, f"{path}.{key}") for key, item in value.items()))
    elif isinstance(value, list):
        lines.update(*(json_shape(item, f"{path}[]") for item in value))
    return lines


def metrics_shape(text):
    """A line for the type of each metric, and one for each series."""
    lines = set(re.findall(r"^# TYPE (.+)$", text, re.MULTILINE))
    for name, labels, _ in Samples(text).all:
        if "le" in labels:  # versions of prometheus-cpp print the same bound differently
            labels["le"] = f"{float(labels['le']):g}"
        if name == "mirrorpid_build_info":  # the versions depend on the build
            labels = dict.fromkeys(labels, "*")
        if name == "mirrorpid_merge_topic_problem" and "reason" in labels:  # its wording is not promised
            labels["reason"] = "*"
        lines.add(name + "{" + ",".join(f'{key}="{value}"' for key, value in sorted(labels.items())) + "}")
    return lines


def missing(section, observed):
    """The lines under `[section]` of released/output.txt that were not observed."""
    released = (RELEASED / "output.txt").read_text().split(f"\n[{section}]\n")[1].split("\n\n")[0]
    return sorted(set(released.splitlines()) - observed)


def assert_keeps(case, section, *documents):
    """The JSON documents together have every key of the section."""
    observed = set().union(*(json_shape(document, "$") for document in documents))
    case.assertEqual([], missing(section, observed), f"released keys of `{section}`")


@contextlib.contextmanager
def unreachable_address():
    """A loopback port that refuses connections and that no other test can take."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


def request(port, path, method="GET"):
    """The status and body of a response; no status while nothing listens."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)) as connection:
        try:
            connection.request(method, path)
        except ConnectionRefusedError:
            return None, ""
        response = connection.getresponse()
        return response.status, response.read().decode()


def variants(line):
    """Command lines that together have each alternative of the words like `one|other`."""
    words = [word.split("|") for word in shlex.split(line)]
    return [[word[index % len(word)] for word in words] for index in range(max(map(len, words)))]


def merge_of(source):
    """The keys of a file with one merge."""
    merge = {"name": "eu", "source": {"bootstrap_servers": [source]}, "topics": ["orders"], "into": "all"}
    return {"merges": [merge], "state": {"topic": "__mirror_state"}}


class ReleasedCase(SessionCase):
    maxDiff = None

    def run_program(self, *arguments, exit_code=0, cwd=None):
        command = [program().resolve(), *arguments]
        result = subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(exit_code, result.returncode, result.stderr)
        return result

    def assert_json(self, section, *arguments, exit_code=0):
        document = json.loads(self.run_program(*arguments, "--format", "json", exit_code=exit_code).stdout)
        assert_keeps(self, section, document)
        return document

    def write_config(self, proxy):
        path = temporary_directory("released-") / "mirrorpid.yaml"
        path.write_text(json.dumps(proxy.config()))
        return path


class Commands(ReleasedCase):
    def test_help_lists_every_flag(self):
        observed = set()
        proxy_commands = ("serve", "check", "map", "decode", "demo", "health", "reload")
        state_commands = ("state list", "state backup", "state restore")
        mirror_commands = ("mirror", "merge", "verify", "status", "promote", "failover", "reverse", "release")
        switch_commands = ("switch", "switch status", "switch cancel", "switch end")
        other_commands = ("groups move", "position set", "import config", "import offsets", "explain")
        for command in (*proxy_commands, *state_commands, *mirror_commands, *switch_commands, *other_commands):
            options = self.run_program(*command.split(), "--help").stdout
            observed |= {f"{command} {flag}" for flag in re.findall(r"(?:^ +|, ?)(--?[a-z][a-z-]*)", options, re.M)}
        self.assertEqual([], missing("flags", observed))

    def test_version_has_two_spellings(self):
        for spelling in ("version", "--version"):
            self.assertRegex(self.run_program(spelling).stdout, r"^mirrorpid \d+\.\d+\.\d+")

    def test_the_flags_and_values_of_the_manual_are_parsed(self):
        """A file is read only after the whole command line has been accepted."""
        source, destination = (self.enterContext(unreachable_address()) for _ in range(2))
        to = f"--to {destination} --destination-config absent"
        output = "--log-level debug|info|warn|error --format text|json"
        direct = (f"--from {source},{source}|PLAINTEXT://{source} --source-config absent {to} {output} "
                  "--exclude a,b --instance-group g orders,payments 'a{1,3}'")
        copy = ("--start 'earliest|latest|2026-12-01|2026-12-01 08:00 +01:00' --pipelining on|off --once "
                "--rate 65536|10MB|1.5GiB --memory 64Mi --session-timeout 10s --replication-factor 3 "
                "--linger 0|250ms")
        merge = (f"{copy} --into all|eu.{{topic}} --partitions 3 --chained auto|copy|skip --source-id eu "
                 "--earlier-copies continue|ask|none --alter-topics created|all --batches keep|join "
                 f"--source-registry http://{source} --destination-registry http://{destination} "
                 "--origin-header origin --translate-schemas a-key,a-value --ignore-schemas b-.*")
        risks = "--accept shared_keys,shared_registry,ends_compaction,shared_region,partitions_changed"
        mirrored, consent = "--prefix eu. --groups a,b|[] --accept open_copy,may_skip", "--dry-run|--yes|-y"
        mirror = (f"{copy} {mirrored} --acls --quotas --follow-log-start on|off --log-start-delay 0|1h30m "
                  "--hold-offsets on|off|5min --seeding auto|always|never --backfill auto|always|never")
        of_mirrors = ("promote --prepare|--commit|--cancel|--no-fence", "failover --accept source_responds",
                      "promote --accept group_active", "release", "release --discard",
                      "reverse --recopy --save-diverged file")
        of_merges = ("groups move --groups a,b --back --accept has_offsets,members",
                     "import offsets --offsets-topic offsets --alias eu --connector c",
                     "import offsets --copier-group c --accept bad_offset,no_copies,recreated,records_deleted")
        lines = [f"{job} {direct} {rest}" for job in (f"merge {merge} {risks}", f"mirror {mirror}")
                 for rest in ("", "--dry-run --trial")]
        lines += [f"status {mirrored} --acls --quotas {direct}", f"verify {mirrored} {direct}"]
        lines += [f"status|verify {words}" for words in ("-c absent --mirror m", "--config absent --merge eu orders")]
        lines += [f"{command} --merged {merge} {direct}" for command in ("status", "verify")]
        lines += [f"{command} {consent} --timeout 1s|7d --acls --quotas {job}" for command in of_mirrors
                  for job in (f"{mirrored} {direct}", "--config absent --mirror m")]
        lines += [f"{command} {consent} --timeout 1m {job}" for command in of_merges
                  for job in (f"{merge} {direct}", "--config absent --merge eu orders")]
        lines += [f"position set {consent} {job} orders:0@344|orders:0@earliest|orders@latest|orders@current"
                  for job in (f"{merge} --from {source} {to} --instance-group g", "--config absent --merge eu")]
        lines += ["decode --config absent all-orders:0@344"]
        switches = (f"--to {destination} --replicas 2 --settle 0s --timeout 1m --client-config one,two {consent} "
                    "--accept login_untested,uncommitted|uncommitted:billing --accept open_transaction,unacknowledged",
                    f"--to {destination} --failover --accept-data-loss --accept access,stop_consumers {consent}",
                    "status", f"cancel {consent}", f"end {consent}")
        lines += [f"switch {words} --config absent {output}" for words in switches]
        lines += [f"state backup|restore {file} {words}" for file in ("saved", "-") for words in (to, "-c absent")]
        lines += ["check -c absent --connect|--trial", "import config absent --as mirror --out imported",
                  "import config absent --as merge --out imported --earlier-copies ask|continue|none"]
        for words in (words for line in lines for words in variants(line)):
            with self.subTest(shlex.join(words)):
                result = self.run_program(*words, exit_code=2, cwd=RELEASED)
                self.assertRegex(result.stderr, "absent.*(cannot be read|No such file)")

    def test_explain_lists_every_code_and_takes_one_with_or_without_brackets(self):
        self.assertEqual([], missing("finding codes", set(re.findall(r"\w+", self.run_program("explain").stdout))))
        for code in ("deselected", "[deselected]"):
            self.assertIn("deselected", self.run_program("explain", code).stdout)

    def test_import_config_keeps_its_json_and_the_names_of_its_files(self):
        out = temporary_directory("released-") / "imported"
        words = "import", "config", RELEASED / "ccf4a0f-mm2.properties", "--as", "merge", "--out", out
        report = self.assert_json("import config", *words)
        self.assertEqual([f"{out}/hub/mirrorpid.yaml", f"{out}/hub/eu.properties"], report["files"])
        self.assertEqual({"carried", "ignored", "lost"}, {one["outcome"] for one in report["settings"]})

    def test_import_config_converts_the_connectors_of_strimzi_and_msk_connect(self):
        for name, has_groups in (("355acb8-connectors.yml", True), ("355acb8-msk-connect.json", False)):
            with self.subTest(name):
                out = temporary_directory("released-") / "imported"
                self.run_program("import", "config", RELEASED / name, "--as", "merge", "--out", out)
                self.assertEqual("groups:" in (out / "hub/mirrorpid.yaml").read_text(), has_groups)

    def test_import_offsets_keeps_the_json_of_a_failure(self):
        source, destination = (self.enterContext(unreachable_address()) for _ in range(2))
        config = self.write_config(Mirrorpid([], [destination], merge_of(source)))
        self.assert_json("import offsets, failed", "import", "offsets", "--config", config, "--dry-run", exit_code=1)

    def test_findings_keep_their_codes(self):
        """tests/scripts/test_findings.py checks that the manual has exactly the program's codes."""
        self.assertEqual([], missing("finding codes", documented_codes()))

    def test_map_and_decode_keep_their_json(self):
        self.assert_json("map", "map", "--cluster-id", CLUSTER_ID, "5", "-1")
        mapped = self.assert_json("map", "map", "--region", "42", "5", "-1")[0]["mapped"]
        self.assert_json("decode", "decode", mapped)

    def test_demo_keeps_its_json(self):
        self.assert_json("demo", "demo")

    def test_check_keeps_its_json(self):
        broker = self.enterContext(ScriptedBroker())
        source = Source("eu", CLUSTER_ID)
        source.choose_ports()
        broker.nodes[9] = ("127.0.0.1", source.listen_port)  # causes both kinds of finding
        config = self.write_config(proxy_for(broker, sources=[source]))
        self.assert_json("check", "check", "--config", config, "--connect", exit_code=3)

    def test_health_keeps_its_json(self):
        source = Source("eu", CLUSTER_ID, extra={"listen": self.enterContext(unreachable_address())})
        source.choose_ports()
        config = self.write_config(Mirrorpid([source], [self.enterContext(unreachable_address())]))
        self.assert_json("health", "health", "-c", config, "--timeout-ms", "100", exit_code=1)

    def test_health_keeps_its_json_for_a_file_without_listeners(self):
        admin, source, destination = (self.enterContext(unreachable_address()) for _ in range(3))
        config = self.write_config(Mirrorpid([], [destination], {"admin": {"listen": admin}, **merge_of(source)}))
        self.assert_json("health", "health", "-c", config, "--timeout-ms", "100", exit_code=1)

    def test_check_keeps_the_json_of_a_merge_s_findings(self):
        source, destination = (self.enterContext(unreachable_address()) for _ in range(2))
        config = self.write_config(Mirrorpid([], [destination], merge_of(source)))
        self.assert_json("check with merges", "check", "--config", config, "--connect", exit_code=1)

    def test_status_keeps_the_json_of_a_merge_that_cannot_be_inspected(self):
        source, destination = (self.enterContext(unreachable_address()) for _ in range(2))
        config = self.write_config(Mirrorpid([], [destination], merge_of(source)))
        self.assert_json("status of merges, failed", "status", "--config", config, exit_code=1)

    def test_state_list_reads_released_records_and_keeps_its_json(self):
        vectors = json.loads((REPOSITORY / "tests/vectors/state_records.json").read_text())
        salt, owner = (next(one for one in vectors if one["type"] == kind) for kind in ("salt", "registration"))
        key = salt["key"]
        owner_id, salted_id = (one["key"]["source_cluster_id"].encode().hex() for one in (owner, salt))
        salted = {**owner, "key_hex": owner["key_hex"].replace(owner_id, salted_id)}
        records = [(bytes.fromhex(one["key_hex"]), bytes.fromhex(one["value_hex"])) for one in (owner, salted, salt)]
        partitions = owner["value"]["partitions"]
        partition = state_records.log_partition_of(key["topic_id"], key["partition"], partitions)
        host, port = self.enterContext(mock_cluster("__mirror_state", partitions))
        with contextlib.closing(Client((host, port))) as client:
            client.send("Produce", 7, produce(kafka_batch.build(records), partition=partition, topic="__mirror_state"))
            client.frame()
        source = Source("eu", key["source_cluster_id"])
        source.choose_ports()
        config = self.write_config(Mirrorpid([source], [f"{host}:{port}"], {"state": {"partitions": partitions}}))
        filters = ("--topic", key["topic_id"], "--source", "eu")
        listed = self.assert_json("state list", "state", "list", "-c", config, *filters)
        self.assertEqual([salt["value"]["salt"]], [one["salt"] for one in listed["assignments"]])

    def test_mirror_and_merge_keep_the_json_of_their_progress_and_last_lines(self):
        source, destination = (self.enterContext(unreachable_address()) for _ in range(2))
        processes = {}
        for name in ("mirror", "merge"):
            command = [program(), name, "--from", source, "--to", destination, "--format", "json", "orders"]
            processes[name] = Process(command, temporary_directory("released-") / "log")
            self.addCleanup(processes[name].kill)
        wait_until(lambda: all('"copying"' in one.log() for one in processes.values()), 60, "progress lines")
        for name, process in processes.items():
            process.terminate()
            lines = [json.loads(line) for line in process.log().splitlines()]
            observed = set().union(*(json_shape(line, line["message"]) for line in lines))
            with self.subTest(command=name):
                self.assertEqual([], missing("mirror and merge", observed))
                named = {(line["message"], *line.keys() & processes.keys()) for line in lines}
                self.assertLessEqual({("copying", name), ("ended", name)}, named)


class Configuration(ReleasedCase):
    @classmethod
    def setUpClass(cls):
        authority = Authority()
        authority.issue("own")
        authority.encrypt_key("own", "secret")
        cls.directory = authority.directory
        (cls.directory / "password").write_text("secret\n")
        (cls.directory / "client.properties").write_text("security.protocol=SSL\n")
        (cls.directory / "fips.properties").write_text(
            "security.protocol=SASL_SSL\nsasl.mechanism=AWS_MSK_IAM\nsasl.aws.region=us-east-1\n"
            'sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required awsShouldUseFips="true";\n')
        users = {"logins": plain_login("key", "secret"), "passwords": "sasl.username=billing\nsasl.password=other\n"}
        for folder, text in users.items():
            (cls.directory / folder).mkdir()
            put(cls.directory / folder, "billing", text)

    def check(self, text, exit_code=0):
        (self.directory / "mirrorpid.yaml").write_text(text)
        return self.run_program("check", "-c", "mirrorpid.yaml", cwd=self.directory, exit_code=exit_code)

    def test_every_key_of_every_release_is_accepted(self):
        texts = {file.stem: file.read_text() for file in sorted(RELEASED.glob("*.yaml"))}
        texts["a password's file"] = texts["480e56f"].replace("key_password: secret", "key_password_file: password")
        texts["an empty switch"] = re.sub(r"(?m)^switch:\n( .*\n)+", "switch: {}\n", texts["47118d9-switch"])
        for name, text in texts.items():
            with self.subTest(name):
                self.check(text)

    def test_the_upgrade_step_for_lend_certificate_is_named_and_sufficient(self):
        text = (RELEASED / "a1aca34.yaml").read_text().replace(", client_ca_file: ca.pem", "")
        self.assertIn("lend_certificate: true", self.check(text, exit_code=2).stderr)
        self.check(text.replace("tls: {ca_file:", "tls: {lend_certificate: true, ca_file:"))


class AdminEndpoint(ReleasedCase):
    def start_serving(self):
        """A ready proxy that has relayed a request. Returns its admin port."""
        port = ports.free_ports()
        self.broker = self.enterContext(ScriptedBroker())
        self.proxy = self.enterContext(proxy_for(self.broker, extra={"admin": {"listen": f"127.0.0.1:{port}"}}))
        wait_until(lambda: request(port, "/readyz")[0] == 200, TIMEOUT, "readiness")
        self.session()
        return port

    def start_waiting(self, state, status_key):
        """A proxy with a mirror and a certificate, whose clusters are down. Returns its admin port once the status
        has `status_key`."""
        port = ports.free_ports()
        source, destination = (self.enterContext(unreachable_address()) for _ in range(2))
        authority = Authority()
        authority.issue("own")
        tls = {"cert_file": authority / "own.pem", "key_file": authority / "own.key"}
        proxy = Mirrorpid([Source("eu", CLUSTER_ID, extra={"tls": tls})], [destination], {
            "admin": {"listen": f"127.0.0.1:{port}"},
            "state": state,
            "mirrors": [{"name": "m", "source": {"bootstrap_servers": [source]}, "topics": ["orders"]}],
        })
        proxy.cluster_id = OTHER_CLUSTER_ID
        self.addCleanup(proxy.close)
        proxy.launch(fresh_ports=True)
        wait_until(lambda: status_key in request(port, "/api/v1/status")[1], 60, status_key)
        return port

    def start_switch(self):
        """A proxy with `switch` whose journal cannot be read. Returns its admin port."""
        port = ports.free_ports()
        extra = {"admin": {"listen": f"127.0.0.1:{port}"}, "switch": {}}
        instance = proxy_for(self.enterContext(ScriptedBroker()), extra=extra)
        self.addCleanup(instance.close)
        instance.launch(fresh_ports=True)
        wait_until(lambda: "has_lease" in request(port, "/api/v1/status")[1], 60, "the switch's status")
        return port

    def test_an_instance_of_a_switch_keeps_its_metrics_and_json(self):
        port = self.start_switch()
        self.assertEqual([], missing("/metrics with switch", metrics_shape(request(port, "/metrics")[1])))
        assert_keeps(self, "/api/v1/status with switch", json.loads(request(port, "/api/v1/status")[1]))

    def test_a_merge_keeps_its_metrics_json_and_log_fields(self):
        port = ports.free_ports()
        source, destination = (self.enterContext(unreachable_address()) for _ in range(2))
        extra = {"admin": {"listen": f"127.0.0.1:{port}"}, "log": {"format": "json"}, **merge_of(source)}
        service = Mirrorpid([], [destination], extra)
        self.addCleanup(service.close)
        service.launch()
        wait_until(lambda: re.search(r'"records":\[\d', request(port, "/api/v1/history")[1]), 60, "a sample")
        self.assertEqual([], missing("/metrics with merges", metrics_shape(request(port, "/metrics")[1])))
        wait_until(lambda: source in request(port, "/api/v1/events")[1], 60, "a warning about the source")
        for path in ("/api/v1/status", "/api/v1/history", "/api/v1/events"):
            assert_keeps(self, f"{path} with merges", json.loads(request(port, path)[1]))
        service.process.terminate()
        lines = map(json.loads, service.log().splitlines())
        assert_keeps(self, "log with merges", *(line for line in lines if line.get("merge") == "eu"))

    def test_every_route_responds(self):
        port = self.start_serving()
        for path in ("/", "/livez", "/readyz", "/metrics", "/api/v1/status", "/api/v1/history", "/api/v1/events"):
            for method in ("GET", "HEAD"):
                with self.subTest(path=path, method=method):
                    self.assertEqual(200, request(port, path, method)[0])
        self.assertIn("readyz check passed", request(port, "/readyz?verbose")[1])
        self.assertEqual(202, request(port, "/drain", "POST")[0])
        self.proxy.wait_for_end()

    def test_metrics_and_json_keep_their_names_labels_and_types(self):
        serving = self.start_serving()
        loading = self.start_waiting({"topic": "__mirror_state"}, "salted_producers")
        waiting = self.start_waiting("off", "destination_problem")
        self.assertEqual(503, request(waiting, "/readyz")[0])
        for path in ("/api/v1/status", "/api/v1/history", "/api/v1/events", "/metrics"):
            observed = set()
            for port in (serving, loading, waiting):
                body = request(port, path)[1]
                observed |= metrics_shape(body) if path == "/metrics" else json_shape(json.loads(body), "$")
            with self.subTest(path=path):
                self.assertEqual([], missing(path, observed))


class Logins(IdentifyCase):
    def test_check_keeps_the_json_of_users(self):
        assert_keeps(self, "check with identify", json.loads(self.check("--format", "json")[1].splitlines()[0]))

    def test_users_keep_their_metrics_and_json(self):
        self.start()
        self.secrets["key-billing"] = "changed"
        self.log_in("billing")
        self.wait_for_metric("broker_login_failing", 1, user="billing")
        metrics = request(self.admin, "/metrics")[1].replace(self.broker.address, "BROKER")
        self.assertEqual([], missing("/metrics with identify", metrics_shape(metrics)))
        assert_keeps(self, "/api/v1/status with identify", json.loads(request(self.admin, "/api/v1/status")[1]))


if __name__ == "__main__":
    unittest.main()
