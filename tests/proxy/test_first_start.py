"""Listeners need `destination.cluster_id` for a start that counts as the first."""

import json
import subprocess

from tests.proxy.login_broker import LoginBroker
from tests.proxy.peers import API_KEYS, TIMEOUT, ScriptedBroker, SessionCase, proxy_for, wait_for_log
from tests.support import mirrorpid, ports
from tests.support.findings import problems_in

LINE = "add this line to `destination`: cluster_id: scripted"
STATE, JOURNAL = "__mirror_state", "__mirrorpid_switch"
METADATA = 3
# Only librdkafka can ask a broker that offers these.
OLD_API_KEYS = [one | {"max_version": 5} if one["api_key"] == METADATA else one for one in API_KEYS]


class Case(SessionCase):
    def setUp(self):
        self.broker = self.enterContext(ScriptedBroker())

    def launch(self, **keys):
        self.proxy = proxy_for(self.broker, extra=keys)
        self.proxy.cluster_id = None
        self.addCleanup(self.proxy.close)
        self.proxy.launch(fresh_ports=True)

    def check(self, *options):
        command = [mirrorpid.program(), "check", "-c", self.proxy.directory / "mirrorpid.yaml", *options]
        return subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)

    def remedies(self):
        problems = problems_in(json.loads(self.check("--connect", "--format", "json").stdout))
        return [one["remedy"] for one in problems if one["code"] == "cluster_id_missing"]

    def assert_stopped(self, line=LINE):
        wait_for_log(self.proxy, " error ", line)
        self.proxy.wait_for_end(exit_code=1)


class Start(Case):
    def test_without_a_state_topic_serve_and_check_print_the_line_and_that_suffices(self):
        self.launch()
        self.assert_stopped()
        offline, connected = self.check(), self.check("--connect")
        self.assertEqual((0, 3), (offline.returncode, connected.returncode))
        self.assertIn("warning: [cluster_id_missing] `serve` will not start", offline.stderr)
        self.assertIn(LINE, connected.stderr)

        self.proxy.cluster_id = "scripted"
        self.proxy.start()
        self.session()
        for done in (self.check(), self.check("--connect")):
            self.assertEqual((0, False), (done.returncode, "cluster_id_missing" in done.stderr), done.stderr)

    def test_a_missing_state_topic_is_not_created(self):
        self.launch(state={})
        self.assert_stopped()
        self.assertNotIn("cluster_id_missing", self.check().stderr)

    def test_a_destination_that_is_down_is_waited_for_and_then_asked(self):
        self.broker.close()
        self.launch()
        wait_for_log(self.proxy, "waiting for the destination", "destination.cluster_id")
        self.assertRaises(ConnectionRefusedError, self.client)
        self.enterContext(ScriptedBroker(port=self.broker.port))
        self.assert_stopped()

    def test_a_destination_that_only_librdkafka_can_ask_is_no_exception(self):
        self.broker.api_keys = OLD_API_KEYS
        for state in ("off", {}):
            self.launch(state=state)
            self.assert_stopped()
            (remedy,) = self.remedies()
            self.assertTrue(remedy.endswith(LINE), remedy)
        self.broker.topics = [STATE]
        self.launch(state={})
        self.assert_stopped("has 1 partitions")  # which only a start that has gone on to the state topic finds

    def test_a_refused_login_is_no_exception(self):
        self.broker = LoginBroker({"mirror": "secret"})
        self.addCleanup(self.broker.close)
        login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"}
        login |= {"sasl.username": "mirror", "sasl.password": "wrong"}
        self.launch(destination={"bootstrap_servers": [self.broker.address], "client": login})
        self.assert_stopped("the destination refuses the login")

    def test_a_cluster_that_reports_no_id_needs_none(self):
        self.broker.cluster_id = None
        self.launch()
        self.assertTrue(self.proxy.wait_started())
        self.session()
        self.assertEqual(0, self.check("--connect").returncode)

    def test_an_id_with_other_characters_is_printed_so_that_the_file_reads_it_back(self):
        self.broker.cluster_id = "it's: #${HOME}"
        self.launch()
        self.assert_stopped("cluster_id: 'it''s: #$${HOME}'")
        (remedy,) = self.remedies()
        text = json.dumps(self.proxy.config())
        line = remedy.partition("`destination`: ")[2]
        self.proxy.replace_config(text.replace('"destination": {', f'"destination": {{{line}, '))
        done = self.check("--connect")
        self.assertEqual(0, done.returncode, done.stderr)


class Switch(Case):
    def launch_with_peer(self, *topics):
        self.peer = self.enterContext(ScriptedBroker(cluster_id="standby"))
        self.peer.topics = topics
        self.launch(switch={"peer": {"bootstrap_servers": [self.peer.address]}})

    def test_the_first_start_needs_the_id_of_the_destination(self):
        self.launch_with_peer()
        self.assert_stopped()

    def test_the_journal_of_the_peer_suffices_while_the_destination_is_gone(self):
        self.broker.close()
        self.launch_with_peer()
        wait_for_log(self.proxy, "waiting for the destination", "destination.cluster_id")
        self.peer.topics = [JOURNAL]
        wait_for_log(self.proxy, "journal")
        self.assertIsNone(self.proxy.process.exit_code)


class Reload(Case):
    def test_other_bootstrap_servers_need_it(self):
        self.proxy = self.enterContext(proxy_for(self.broker))
        stranger = self.enterContext(ScriptedBroker(cluster_id="stranger"))
        self.proxy.bootstrap, self.proxy.cluster_id = [stranger.address], None
        self.proxy.replace_config()
        wait_for_log(self.proxy, "configuration not taken", "cluster_id: stranger")
        self.session()
        self.assertEqual(0, stranger.dialled)

    def test_the_first_listener_needs_it(self):
        source = {"bootstrap_servers": [f"127.0.0.1:{ports.free_ports()}"]}
        self.proxy = proxy_for(self.broker, extra={"mirrors": [{"name": "m", "source": source, "topics": ["orders"]}]})
        listeners, self.proxy.sources, self.proxy.cluster_id = self.proxy.sources, {}, None
        self.addCleanup(self.proxy.close)
        self.proxy.launch()
        wait_for_log(self.proxy, " serving ")
        self.proxy.sources = listeners
        listeners["eu"].choose_ports()
        self.proxy.replace_config()
        wait_for_log(self.proxy, "configuration not taken", LINE)
        self.proxy.cluster_id = "scripted"
        self.proxy.replace_config()
        wait_for_log(self.proxy, "configuration taken")
        self.session()
