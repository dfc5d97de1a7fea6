"""Help texts, and the commands' responses to mistakes and to clusters that are down."""

import json
import re
import shlex
import unittest

from tests.proxy.peers import ScriptedBroker, wait_for_log
from tests.proxy.test_commands import CommandCase, run
from tests.proxy.test_released import unreachable_address
from tests.support.mirrorpid import REPOSITORY, Mirrorpid

MIRROR_COMMANDS = ("mirror", "verify", "status", "promote", "failover", "reverse")


class Help(unittest.TestCase):
    def test_every_command_has_an_example_fits_80_columns_and_is_in_the_manual(self):
        manual = (REPOSITORY / "docs/commands.md").read_text()
        commands = re.findall(r"(?m)^  (\w+) ", run("--help")[1].partition("Subcommands:")[2])
        self.assertLess(set(MIRROR_COMMANDS), set(commands))
        for command in (*commands, "state list"):
            with self.subTest(command):
                code, out, _ = run(*command.split(), "--help")
                self.assertEqual(code, 0)
                self.assertIn(f"Examples:\n  mirrorpid {command}", out)
                self.assertLessEqual(max(map(len, out.splitlines())), 80)
                for word in (command, *re.findall(r"--[a-z-]+", out)):
                    self.assertIn(f"`{word}", manual)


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

    def test_a_mistake_is_named_with_its_option(self):
        self.assert_usage("promot", "promot")
        self.assert_usage(f"promote --to {self.destination} t", "--from is required", "mirrorpid promote --help")
        self.assert_usage(f"status --from SASL_SSL://{self.source} t", "--from", "scheme", "security.protocol")
        for options, phrase in {
            "": "TOPIC",
            "''": "is empty",
            "t --commit --cancel": "only one of",
            "t --timeout 5": "--timeout: '5'",
            "t --format yaml": "text|json",
            "t --prefix a --prefix b": "--prefix",
            "t --recopy": "--recopy",
            "t --mirror eu": "--config",
        }.items():
            self.assert_usage(f"promote {self.clusters} {options}", phrase)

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

    def test_check_names_a_broker_whose_advertised_address_is_unreachable(self):
        broker = self.enterContext(ScriptedBroker())
        broker.nodes[1] = ("127.0.0.1", int(self.source.split(":")[1]))
        path = self.config("name: eu\n    cluster_id: 4L6g3nShT-eMCtK--X86sw")
        path.write_text(path.read_text().replace("127.0.0.1:9", broker.address))
        code, out, _ = run("check", "--connect", "--config", path, "--format", "json")
        (problem,) = json.loads(out)["problems"]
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


if __name__ == "__main__":
    unittest.main()
