"""The .deb under a running systemd. It is installed, configured and started with the manual's commands."""

import json
import unittest

from tests.deployment import artifacts, guest, host, manual, network
from tests.deployment.traffic import PARTITIONS, Listeners, Traffic
from tests.end_to_end.collisions import FIRST, SECOND

FILE = "/etc/mirrorpid/mirrorpid.yaml"
SOURCES = [
    {
        "name": name,
        "cluster_id": cluster_id,
        "transactions": "committed",
        "listen": f"0.0.0.0:{port}",
        "nodes": {"advertise": network.GUEST, "first_port": port + 1, "count": 2},
    }
    for name, cluster_id, port in (("eu", FIRST, 19100), ("us", SECOND, 19200))
]


class Unit(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        host.skip_unless_supported()
        cls.guest = cls.enterClassContext(guest.booted({f"build/packages/{artifacts.deb().name}": artifacts.deb()}))
        cls.hub = cls.enterClassContext(network.Broker())

    def setUp(self):
        self.addCleanup(self.guest.attempt, "systemctl disable --now mirrorpid; rm -f /etc/mirrorpid/environment")
        if self.show("LoadState") == "not-found":  # at first, and after the purge
            self.guest.run("cd /mnt\n" + manual.script("docs/install.md", "apt install"))
        self.guest.write("/root/edited.yaml", self.config())
        self.guest.run("export EDITOR='cp /root/edited.yaml'\n" + manual.script("docs/deployment.md", "sudoedit"))

    def config(self, **changes):
        destination = {"bootstrap_servers": self.hub.bootstrap, "cluster_id": self.hub.cluster_id}
        return json.dumps({"version": 1, "destination": destination, "sources": SOURCES[:1]} | changes, indent=2)

    def show(self, name):
        return self.guest.run(f"systemctl show mirrorpid --value --property {name}").strip()

    def status_line(self):
        """As `systemctl status` prints it above the journal's last lines."""
        return self.guest.run("systemctl status mirrorpid --full --lines 0 | grep Status:")

    def send(self, *cluster_ids):
        topic = self.id().rpartition(".")[2]
        self.hub.create_topic(topic, PARTITIONS)
        traffic = Traffic(self, topic, dict.fromkeys(cluster_ids, Listeners(network.GUEST, SOURCES)))
        traffic.advance()
        return traffic

    def assert_served(self, traffic):
        traffic.advance()
        traffic.stop()
        self.assertEqual(traffic.failed_connections(), 0)
        traffic.judgement(self.hub).assert_all(*traffic.senders)

    def test_a_restart_refuses_no_connection_and_loses_no_batch(self):
        traffic, pid = self.send(FIRST), self.show("MainPID")
        self.assertEqual(self.guest.run(f"stat --format %U /proc/{pid}"), "mirrorpid\n")
        self.guest.run("systemctl restart mirrorpid")
        self.assertNotEqual(self.show("MainPID"), pid)
        self.assert_served(traffic)

    def test_a_new_listener_is_open_when_the_reload_returns(self):
        pid = self.show("MainPID")
        self.guest.write(FILE, self.config(sources=SOURCES))
        self.guest.run("systemctl reload mirrorpid")
        self.assert_served(self.send(FIRST, SECOND))
        self.assertEqual(self.show("MainPID"), pid)
        self.assertIn("sources: 2", self.status_line())

    def test_a_reload_with_a_misspelt_key_fails_and_the_service_goes_on(self):
        traffic, pid = self.send(FIRST), self.show("MainPID")
        self.guest.write(FILE, self.config(limitz={}))
        self.assertEqual(self.guest.attempt("systemctl reload mirrorpid").returncode, 1)
        self.assertRegex(self.status_line(), "the previous configuration is in use.*limitz")
        traffic.advance()

        self.guest.write(FILE, self.config())
        self.guest.run("systemctl reload mirrorpid")
        self.assertNotIn("previous configuration", self.status_line())
        self.assertEqual(self.show("MainPID"), pid)
        self.assert_served(traffic)

    def test_a_start_with_a_misspelt_key_fails_with_the_reason_and_is_not_repeated(self):
        self.guest.run("systemctl stop mirrorpid")
        self.guest.write(FILE, self.config(limitz={}))
        self.assertEqual(self.guest.attempt("systemctl start mirrorpid").returncode, 1)
        self.assertIn("limitz", self.status_line())
        self.assertEqual(self.show("SubState"), "failed")  # it would be auto-restart before another attempt

    def test_a_check_a_start_and_a_reload_see_the_variables_that_only_root_can_read(self):
        self.guest.run(f"umask 077; echo \"HUB='{self.hub.bootstrap[0]}'\" >/etc/mirrorpid/environment")
        self.guest.write(FILE, self.config(destination={"bootstrap_servers": ["${HUB}"]}))
        self.assertIn(self.hub.bootstrap[0], self.guest.run(manual.script("docs/deployment.md", "setpriv")))
        self.guest.run("systemctl restart mirrorpid; systemctl reload mirrorpid")
        self.assert_served(self.send(FIRST))

    def test_a_purge_stops_the_service_and_leaves_only_the_operator_s_file(self):
        listening = "ss --no-header --listening --tcp sport = 19100"
        self.assertIn("19100", self.guest.run(listening))
        self.guest.run("sudo apt purge --yes mirrorpid")
        self.assertEqual((self.show("LoadState"), self.show("ActiveState")), ("not-found", "inactive"))
        self.assertEqual(self.guest.run(listening), "")
        self.assertEqual(self.guest.run("find /etc /usr -path '*mirrorpid*' ! -type d").split(), [FILE])
