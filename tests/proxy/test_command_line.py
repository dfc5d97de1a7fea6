"""Help texts, and the commands' responses to mistakes and to clusters that are down."""

import json
import re
import shlex
import shutil
import unittest

from tests.proxy.peers import CLUSTER_ID, ScriptedBroker, wait_for_log
from tests.proxy.test_commands import CommandCase, run
from tests.proxy.test_released import unreachable_address
from tests.support.authority import Authority
from tests.support.findings import problems_in
from tests.support.mirrorpid import Mirrorpid

MIRROR_COMMANDS = ("mirror", "verify", "status", "promote", "failover", "reverse")


class Help(unittest.TestCase):
    def test_every_command_has_an_example_and_fits_80_columns(self):
        commands = re.findall(r"(?m)^  (\w+) ", run("--help")[1].partition("Subcommands:")[2])
        self.assertLess(set(MIRROR_COMMANDS), set(commands))
        nested = ("state list", "state backup", "state restore", "import config", "import offsets", "groups move")
        for command in (*commands, *nested):
            with self.subTest(command):
                code, out, _ = run(*command.split(), "--help")
                self.assertEqual(code, 0)
                self.assertIn(f"Examples:\n  mirrorpid {command}", out)
                self.assertLessEqual(max(map(len, out.splitlines())), 80)

    def test_the_commands_are_grouped_by_task(self):
        groups = run("--help")[1].partition("Subcommands:\n\n")[2].split("\n\n")
        listed = {group.split()[0]: re.findall(r"(?m)^  (\w+) ", group) for group in groups}
        self.assertEqual(list(listed), ["Run", "Merge", "Mirror", "Move", "Inspect"])
        self.assertEqual(listed["Run"], ["serve", "reload", "health", "demo"])
        self.assertEqual(listed["Move"], ["promote", "failover", "reverse", "release", "switch"])


class Mistakes(CommandCase):
    def setUp(self):
        super().setUp()
        self.source, self.destination = (self.enterContext(unreachable_address()) for _ in range(2))
        self.clusters = f"--from {self.source} --to {self.destination}"

    def mirror(self, name):
        return {"name": name, "source": {"bootstrap_servers": [self.source]}, "topics": ["orders.*"]}

    def file(self, *names):
        destination = {"bootstrap_servers": [self.destination]}
        return self.write(json.dumps({"version": 1, "destination": destination, "mirrors": [*map(self.mirror, names)]}))

    def assert_usage(self, line, *phrases):
        with self.subTest(line):
            code, out, err = run(*shlex.split(line))
            self.assertEqual((code, out), (2, ""), err)
            for phrase in phrases:
                self.assertIn(phrase, err)

    def assert_accepted(self, line, *phrases):
        """The properties file is read after the whole command line has been accepted, and before any connection."""
        self.assert_usage(f"{line} --destination-config {self.directory}/absent", "cannot be read", *phrases)

    def test_a_backup_takes_one_file_and_one_destination(self):
        for command in ("state backup", "state restore"):
            self.assert_usage(f"{command} --to {self.destination}", "FILE is required")
            self.assert_usage(f"{command} one two --to {self.destination}", "'two'")
            self.assert_usage(f"{command} one", "--config or --to is required")
            self.assert_usage(f"{command} one --to {self.destination} -c file", "cannot be combined")
            self.assert_accepted(f"{command} one --to {self.destination}")

    def test_a_mistyped_word_gets_a_suggestion(self):
        self.assert_usage(f"promot {self.clusters} orders", "unknown command 'promot': did you mean 'promote'?")
        self.assert_usage("switch stauts", "did you mean 'status'?", "mirrorpid switch --help")
        self.assert_usage(f"mirror {self.clusters} --dryrun orders", "did you mean '--dry-run'?")
        self.assert_usage("state list --confg=file", "unknown option '--confg': did you mean '--config'?")
        self.assert_usage("decode --fromat json 5", "did you mean '--format'?")
        self.assert_usage("swich status", "did you mean 'switch'?", "`mirrorpid --help`")
        self.assert_usage("mirorr --help", "did you mean 'mirror'?")
        self.assert_usage("stats", "did you mean 'status'?")
        self.assertNotIn("did you mean", run("xylophone")[2])

    def test_an_option_without_its_value_is_named_as_it_was_typed(self):
        self.assert_usage("mirror --instance-group", "--instance-group needs a value", "mirrorpid mirror --help")
        self.assert_usage("state list -c", "-c needs a value")

    def test_a_repeated_option_is_named(self):
        self.assert_usage("mirror --group a --instance-group b", "--group is given more than once")

    def test_mirror_and_merge_point_to_serve_for_a_file(self):
        self.assert_usage(f"mirror --config {self.file('eu')}", "mirrorpid serve --config")
        self.assert_usage(f"merge -c {self.file('eu')}", "mirrorpid serve --config")

    def test_the_instances_group_has_two_names(self):
        for name in ("--instance-group", "--group"):
            self.assert_accepted(f"mirror {self.clusters} {name} ours orders")
            self.assert_usage(f"status --config {self.file('eu')} {name} ours", "cannot be combined with --config")

    def test_the_examples_in_the_help_are_accepted(self):
        for command in MIRROR_COMMANDS:
            example = run(command, "--help")[1].partition("Examples:\n  mirrorpid ")[2].splitlines()[0]
            self.assert_accepted(example.replace("a:9092", self.source).replace("b:9092", self.destination))

    def test_decimal_sizes_days_and_repeated_lists_are_accepted(self):
        self.assert_accepted(f"mirror {self.clusters} --rate 10MB --groups a --groups 'b{{1,3}}' --acls --quotas t")
        self.assert_accepted(f"promote {self.clusters} --timeout 7d -y --format JSON t")

    def test_an_empty_value_does_not_consume_the_next_argument(self):
        self.assert_accepted(f"mirror {self.clusters} --prefix= t")

    def test_every_command_explains_shell_wildcards(self):
        for command in MIRROR_COMMANDS:
            self.assert_accepted(f"{command} {self.clusters} 'orders*' --groups 'app*'", "'orders.*'", "'app.*'")
            self.assert_usage(f"{command} {self.clusters} '*'", "'.*'")

    def test_values_are_accepted_as_people_type_them(self):
        clusters = f"--from PLAINTEXT://{self.source} --to {self.destination}"
        self.assert_accepted(f"merge {clusters} t --batches JOIN --memory 64Mi --start 2026/12/01 --log-level WARN")

    def test_the_flag_for_earlier_copies_has_three_values_and_continue_excludes_a_start_at_latest(self):
        for command in ("merge", "status", "verify"):
            line = f"{command} {self.clusters} t --earlier-copies"
            for value in ("yes", "resume"):
                self.assert_usage(f"{line} {value}", "--earlier-copies", "ask", "continue", "none")
            self.assert_usage(f"{line} ''", "--earlier-copies")
            self.assert_usage(f"{line} continue --start latest", "--earlier-copies", "latest would skip")
        self.assert_accepted(f"merge {self.clusters} t --earlier-copies CONTINUE --start 2026-12-01")

    def test_the_flag_and_the_key_for_altering_topics_have_two_values(self):
        self.assert_usage(f"merge {self.clusters} t --alter-topics yes", "--alter-topics", "created", "all")
        self.assert_accepted(f"merge {self.clusters} t --alter-topics ALL")
        for value, exit_code in (("created", 0), ("all", 0), (True, 2)):
            merge = self.mirror("eu") | {"alter_topics": value}
            keys = {"version": 1, "destination": {"bootstrap_servers": self.destination}, "merges": [merge]}
            code, out, err = run("check", "--config", self.write(json.dumps(keys)))
            self.assertEqual(code, exit_code, out + err)

    def test_the_key_for_earlier_copies_has_three_values_and_continue_excludes_a_start_at_latest(self):
        for value, start, complaint in (
            ("ask", "latest", None),
            ("None", "latest", None),
            ("continue", "2026-12-01", None),
            ("continue", "latest", "latest would skip"),
            ("resume", "earliest", "ask.*continue.*none"),
            (False, "earliest", "ask.*continue.*none"),
            (["none"], "earliest", "found a list"),
        ):
            with self.subTest(value=value, start=start):
                merge = self.mirror("eu") | {"earlier_copies": value, "start": start}
                keys = {"version": 1, "destination": {"bootstrap_servers": self.destination}, "merges": [merge]}
                code, out, err = run("check", "--config", self.write(json.dumps(keys)))
                self.assertEqual(code, 0 if complaint is None else 2, out + err)
                if complaint is not None:
                    self.assertRegex(out + err, rf"yaml:1:\d+: .*{complaint}")

    def test_a_scheme_must_equal_the_security_protocol(self):
        for command in ("merge", "mirror", "status", "verify"):
            self.assert_usage(f"{command} --from SASL_SSL://{self.source} --to {self.destination} t", "is PLAINTEXT")
        listener = {"name": "eu", "cluster_id": CLUSTER_ID, "listen": "127.0.0.1:1", "nodes": {"map": {1: "a:2"}}}
        for scheme, keys, exit_code in (
            ("PLAINTEXT", {}, 0),
            ("SSL", {"tls": {}}, 0),
            ("SSL", {}, 2),
            ("PLAINTEXT", {"client": {"security.protocol": "ssl"}}, 2),
        ):
            destination = {"bootstrap_servers": f"{scheme}://{self.destination}", **keys}
            for job in ({"merges": [self.mirror("eu")]}, {"state": "off", "sources": [listener]}):
                file = self.write(json.dumps({"version": 1, "destination": destination, **job}))
                code, out, err = run("check", "--config", file)
                self.assertEqual((code, "has the scheme" in out + err), (exit_code, exit_code != 0), out + err)

    def test_a_mistake_is_named_with_its_option(self):
        self.assert_usage("promot", "promot")
        self.assert_usage(f"promote --to {self.destination} t", "--from is required", "mirrorpid promote --help")
        self.assert_usage(f"status --from https://{self.source} t", "--from", "scheme", "security.protocol")
        for options, phrase in {
            "": "TOPIC",
            "''": "is empty",
            "t --commit --cancel": "only one of",
            "t --timeout 5": "--timeout: '5'",
            "t --format yaml": "--format: 'yaml' is none of text, json",
            "t --prefix a --prefix b": "--prefix",
            "t --source-config ''": "--source-config: ",
            "--destination-config= file t": "--destination-config: ",
            "t --recopy": "--recopy",
            "t --mirror eu": "--config",
        }.items():
            self.assert_usage(f"promote {self.clusters} {options}", phrase)

    def test_the_second_forms_of_options_are_refused(self):
        self.assert_usage(f"failover {self.clusters} t --force", "'--force'")
        for flag in ("--accept-untested-logins", "--accept-uncommitted"):
            self.assert_usage(f"switch --config {self.directory}/absent --to {self.destination} {flag}", f"'{flag}'")
        for option, value in (("--log-level", "warning"), ("--log-level", "2"), ("--format", "1")):
            self.assert_usage(f"status {self.clusters} t {option} {value}", f"{option}: '{value}' is none of")

    def test_a_file_must_determine_one_mirror_that_has_the_topics(self):
        line = f"promote --config {self.file('eu', 'us')}"
        self.assert_usage(line, "several mirrors", "eu, us")
        self.assert_usage(f"{line} --mirror asia", "no mirror 'asia'")
        self.assert_usage(f"{line} --mirror eu orders payments", "does not select topic 'payments'")
        self.assert_usage(f"{line} --mirror eu --to {self.destination}", "--to cannot be combined")

    def test_both_preflights_name_both_unreachable_clusters(self):
        for line in (f"check --connect --config {self.file('eu')}", f"mirror --dry-run {self.clusters} t"):
            code, out, err = run(*line.split())
            self.assertEqual((code, out), (1, ""))
            self.assertIn(f"source metadata: {self.source}", err)
            self.assertIn(f"destination metadata: {self.destination}", err)
            self.assertRegex(err, r"(?s)error: \[unchecked\] .*: mirrorpid explain unchecked\n$")

    def test_a_failed_dry_run_prints_json(self):
        code, out, _ = run(*f"mirror --dry-run --format json {self.clusters} t".split())
        self.assertEqual((code, json.loads(out)), (1, []))

    def test_an_acl_probe_that_the_broker_does_not_support_is_reported(self):
        address = self.enterContext(ScriptedBroker()).address
        _, _, err = run(*f"mirror --dry-run --from {address} --to {self.destination} --group own t".split())
        self.assertRegex(err, r"warning: \[unchecked\] an ACL was not checked: .*Heartbeat")

    def test_check_names_a_broker_whose_advertised_address_is_unreachable(self):
        broker = self.enterContext(ScriptedBroker())
        broker.nodes[1] = ("127.0.0.1", int(self.source.split(":")[1]))
        path = self.config("name: eu\n    cluster_id: 4L6g3nShT-eMCtK--X86sw")
        path.write_text(path.read_text().replace("127.0.0.1:9", broker.address))
        code, out, _ = run("check", "--connect", "--config", path, "--format", "json")
        (problem,) = problems_in(json.loads(out))
        self.assertEqual(code, 3)
        self.assertIn(f"broker 1 of the destination: {self.source}", problem["message"])

    def test_serve_exits_with_1_if_the_last_group_offsets_are_not_synced(self):
        for groups, exit_code in (([], 0), (["app"], 1)):
            config = {"mirrors": [self.mirror("eu") | {"groups": groups}], "log": {"level": "info"}}
            service = Mirrorpid([], [], extra=config | {"destination": {"bootstrap_servers": [self.destination]}})
            service.launch()
            self.addCleanup(service.process.kill)
            wait_for_log(service, " serving ")
            service.process.terminate(60)
            self.assertEqual(service.process.exit_code, exit_code, service.log())


@unittest.skipUnless(shutil.which("openssl"), "the openssl command is not installed")
class TlsPreflight(CommandCase):
    @classmethod
    def setUpClass(cls):
        cls.authority, cls.unrelated = Authority(), Authority()
        for authority in (cls.authority, cls.unrelated):
            authority.issue("peer")
        cls.broker = cls.enterClassContext(ScriptedBroker(tls=cls.authority.server_context("peer")))

    def client_file(self, authority):
        path = self.directory / "client.properties"
        path.write_text(f"security.protocol=SSL\nssl.ca.location={authority / 'ca.pem'}\n")
        return str(path)

    def check(self, source=(), **destination):
        nodes = {"advertise": "localhost", "first_port": 21001, "count": 2}
        sources = [dict(source, name="eu", cluster_id=CLUSTER_ID, listen="127.0.0.1:21000", nodes=nodes)]
        destination = {"bootstrap_servers": [self.broker.address], "cluster_id": self.broker.cluster_id} | destination
        path = self.write(json.dumps({"version": 1, "state": "off", "destination": destination, "sources": sources}))
        return run("check", "--connect", "--config", path)

    def assert_result(self, result, exit_code, pattern):
        code, out, err = result
        self.assertEqual(code, exit_code, out + err)
        self.assertRegex(out + err, pattern)

    def test_both_preflights_name_a_wrong_ca(self):
        self.assert_result(self.check(tls={"ca_file": self.unrelated / "ca.pem"}), 1, "certificate is not trusted")
        file, address = self.client_file(self.unrelated), self.broker.address
        line = f"mirror --dry-run --from {address} --to {address} --source-config {file} --destination-config {file} t"
        result = run(*line.split())
        for role in ("source", "destination"):
            self.assert_result(result, 1, f"{role} metadata: .*not trusted.*ssl.ca.location")

    def test_a_client_file_does_not_hide_wrong_settings_for_forwarding(self):
        file, right = self.client_file(self.authority), {"ca_file": self.authority / "ca.pem"}
        self.assert_result(self.check(client_file=file, tls=right), 0, "no problems")
        for tls in ({"ca_file": self.unrelated / "ca.pem"}, right | {"server_name": "other"}):
            self.assert_result(self.check(client_file=file, tls=tls), 3, "broker 0 with destination.tls: .*not trusted")

    def test_the_certificate_of_a_source_is_tried(self):
        broker = self.enterContext(ScriptedBroker(tls=self.authority.server_context("peer", asks=True)))
        right, wrong = (
            {"cert_file": one / "peer.pem", "key_file": one / "peer.key"} for one in (self.authority, self.unrelated)
        )
        tls = right | {"ca_file": self.authority / "ca.pem", "lend_certificate": True}
        for files, exit_code, pattern in ((right, 0, "no problems"), (wrong, 3, "certificate of source eu")):
            source = {"destination_certificate": files, "allow_clients": ["127.0.0.1"]}
            result = self.check(source, bootstrap_servers=[broker.address], tls=tls)
            self.assert_result(result, exit_code, pattern)

    def test_plaintext_at_a_tls_listener_names_the_setting(self):
        result = run("mirror", "--dry-run", "--from", self.broker.address, "--to", self.broker.address, "t")
        self.assert_result(result, 1, "check security.protocol and the port")


if __name__ == "__main__":
    unittest.main()
