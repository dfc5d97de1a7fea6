"""The dashboard and the alert rules in docker/monitoring, against what the program really tells."""

import json
import pathlib
import re
import shutil
import subprocess
import unittest

from tests.proxy.peers import CLUSTER_ID, TIMEOUT, ScriptedBroker, SessionCase, proxy_for
from tests.support import debian, ports
from tests.support.authority import Authority
from tests.support.mirrorpid import REPOSITORY, Mirrorpid, Source
from tests.support.process import temporary_directory, wait_until
from tests.support.prometheus import scrape

MONITORING = REPOSITORY / "docker" / "monitoring"
SELECTOR = re.compile(r"\b((?:mirrorpid|process)_\w+)(?:\{([^}]*)\})?")
MATCHER = re.compile(r'(\w+)\s*(=~|=)\s*"([^"]*)"')
FROM_PROMETHEUS = {"job", "instance"}  # labels that it adds itself
# Exists only while a topic on real brokers has a problem, which is for tests/end_to_end.
NEEDS_BROKERS = "mirrorpid_merge_topic_problem"


def alert_expressions():
    """Of the rules file, whose form is simple: a key `expr`, its text there or indented below it."""
    text = (MONITORING / "alerts.yaml").read_text()
    return re.findall(r"^ {8}expr: (?:>-\n)?((?:.+\n)(?: {10}.+\n)*)", text, re.MULTILINE)


def dashboard():
    return json.loads((MONITORING / "dashboard.json").read_text())


def panel_queries():
    return [target["expr"] for panel in dashboard()["panels"] for target in panel.get("targets", [])]


def dashboard_expressions():
    variables = dashboard()["templating"]["list"]
    return panel_queries() + [one["query"]["query"] for one in variables if one["type"] == "query"]


class Metrics(SessionCase):
    @classmethod
    def setUpClass(cls):
        """Of four programs: one that serves, one with `switch`, one with `identify`, and one that has a mirror, a merge and a state
        topic, though no cluster answers."""
        cls.broker = cls.enterClassContext(ScriptedBroker())
        serving, waiting = ports.free_ports(), ports.free_ports()
        authority = Authority()
        authority.issue("client")
        tls = {"cert_file": authority / "client.pem", "key_file": authority / "client.key", "lend_certificate": True}
        cls.proxy = cls.enterClassContext(proxy_for(cls.broker, extra={"admin": {"listen": f"127.0.0.1:{serving}"}}))
        extra = {
            "admin": {"listen": f"127.0.0.1:{waiting}"},
            "destination": {"bootstrap_servers": [f"127.0.0.1:{ports.free_ports()}"], "tls": tls},
            "state": {"topic": "__mirror_state"},
            "mirrors": [{"name": "m", "source": {"bootstrap_servers": [cls.broker.address]}, "topics": ["t"]}],
            "merges": [{"name": "n", "source": {"bootstrap_servers": [cls.broker.address]}, "topics": ["t"]}],
        }
        other = Mirrorpid([Source("eu", CLUSTER_ID)], [], extra)
        cls.addClassCleanup(other.close)
        other.launch(fresh_ports=True)
        wait_until(lambda: "serving" in other.log() or cls.answers(waiting), TIMEOUT, "the admin endpoint")
        switching = ports.free_ports()
        replica = proxy_for(cls.broker, extra={"admin": {"listen": f"127.0.0.1:{switching}"}, "switch": {}})
        cls.addClassCleanup(replica.close)
        replica.launch(fresh_ports=True)
        wait_until(lambda: "mirrorpid_switch_term" in str(getattr(cls.answers(switching), "all", "")), TIMEOUT, "a replica")
        identifying, logins = ports.free_ports(), temporary_directory("logins-")
        (logins / "app.properties").write_text("security.protocol=none")
        source = Source("eu", CLUSTER_ID, extra={"identify": {"passwords": str(logins)}})
        destination = {"bootstrap_servers": [cls.broker.address], "logins": str(logins)}
        extra = {"admin": {"listen": f"127.0.0.1:{identifying}"}, "destination": destination}
        cls.enterClassContext(proxy_for(cls.broker, sources=[source], extra=extra))
        cls.ports = serving, waiting, switching, identifying

    @staticmethod
    def answers(port):
        try:
            return scrape(port)
        except OSError:
            return None

    def setUp(self):
        self.session()
        self.samples = [sample for port in self.ports for sample in scrape(port).all]

    def is_told(self, name, matchers):
        def fits(labels):
            return all(
                label in FROM_PROMETHEUS
                or "$" in value and label in labels
                or re.fullmatch(value if how == "=~" else re.escape(value), labels.get(label, ""))
                for label, how, value in matchers
            )

        return any(own == name and fits(labels) for own, labels, _ in self.samples)

    def test_each_series_of_the_dashboard_and_the_alerts_exists(self):
        expressions = alert_expressions() + dashboard_expressions()
        selectors = {found for expression in expressions for found in SELECTOR.findall(expression)}
        self.assertGreater(len(selectors), 40)
        for name, labels in sorted(one for one in selectors if one[0] != NEEDS_BROKERS):
            with self.subTest(name=name, labels=labels):
                self.assertTrue(self.is_told(name, MATCHER.findall(labels)))

    def test_each_alternative_that_an_alert_names_exists(self):
        causes = {labels["cause"] for name, labels, _ in self.samples if name == "mirrorpid_disconnects_total"}
        named = re.findall(r'cause=~"([^"]*)"', " ".join(alert_expressions()))
        self.assertTrue(named)
        self.assertLessEqual({cause for one in named for cause in one.split("|")}, causes)


class Documents(unittest.TestCase):
    def test_each_alert_says_what_it_is_and_what_to_do(self):
        text = (MONITORING / "alerts.yaml").read_text()
        alerts = re.split(r"^ {6}- alert: ", text, flags=re.MULTILINE)[1:]
        self.assertEqual(len(alerts), len(alert_expressions()))
        for alert in alerts:
            with self.subTest(alert=alert.split()[0]):
                for key in ("for: ", "labels: {severity: ", "summary: ", "description: "):
                    self.assertIn(key, alert)


class Promtool(unittest.TestCase):
    def promtool(self, *arguments):
        command = [*debian.command("promtool", "prometheus"), *arguments]
        done = subprocess.run(command, capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_it_accepts_the_alert_rules(self):
        self.promtool("check", "rules", MONITORING / "alerts.yaml")

    def test_it_accepts_the_configuration_of_the_example(self):
        self.promtool("check", "config", MONITORING / "prometheus.yaml")

    def test_the_alerts_come_when_they_should(self):
        self.promtool("test", "rules", pathlib.Path(__file__).with_name("alerts_test.yaml"))

    def test_it_can_read_each_query_of_the_dashboard(self):
        queries = [query.replace("$__rate_interval", "5m") for query in panel_queries()]
        rules = [{"record": f"panel:{i}", "expr": query} for i, query in enumerate(queries)]
        directory = temporary_directory("dashboard-")
        self.addCleanup(shutil.rmtree, directory)
        file = directory / "rules.yaml"
        file.write_text(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]}))  # JSON is YAML
        self.promtool("check", "rules", file)


if __name__ == "__main__":
    unittest.main()
