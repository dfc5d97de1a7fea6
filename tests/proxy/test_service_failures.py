"""What `systemctl reload` and `systemctl status` get from the program when its file is wrong."""

import json
import os
import queue
import socket
import subprocess
import threading
import unittest

from tests.proxy.peers import TIMEOUT, ScriptedBroker, proxy_for
from tests.support import mirrorpid
from tests.support.process import temporary_directory


class ServiceFailures(unittest.TestCase):
    def setUp(self):
        path = str(temporary_directory("service-") / "notify")
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(path)
        self.messages = queue.Queue()

        def receive():
            while message := manager.recv(4096):
                self.messages.put(message.decode())

        thread = threading.Thread(target=receive)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(manager.sendto, b"", path)
        self.proxy = proxy_for(self.enterContext(ScriptedBroker()))
        self.proxy.env = {"NOTIFY_SOCKET": path}

    def hear(self, beginning):
        while not (message := self.messages.get(timeout=TIMEOUT)).startswith(beginning):
            pass
        return message

    def reload(self, exit_code, process=None):
        command = [mirrorpid.program(), "reload", "--process", str(process or self.proxy.process.pid)]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
        self.assertEqual(done.returncode, exit_code, done.stderr)
        return done.stderr

    def test_a_refused_reload_fails_and_shows_until_the_file_is_right(self):
        self.enterContext(self.proxy)
        self.hear("READY=1")
        for change, reason in (({"limts": {}}, "limts"), ({"state": {}}, "restart it")):
            self.proxy.replace_config(json.dumps(self.proxy.config() | change))
            self.assertIn(reason, self.reload(1))
            self.assertIn(reason, self.hear("STATUS=serving, but the previous configuration is in use"))
            self.proxy.replace_config()
            self.hear("STATUS=serving; sources: 1")
        self.reload(0)
        self.assertIn("must be `mirrorpid serve`", self.reload(1, os.getpid()))

    def test_a_failed_start_leaves_its_reason(self):
        self.proxy.extra["limts"] = {}
        self.proxy.launch(fresh_ports=True)
        self.addCleanup(self.proxy.close)
        (line,) = self.hear("STATUS=failed: ").splitlines()
        self.assertIn("limts", line)
        self.proxy.wait_for_end(exit_code=2)
