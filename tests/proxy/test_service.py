"""What systemd hears from `mirrorpid serve`, by its notify protocol."""

import socket
import unittest

from tests.proxy.peers import TIMEOUT, ScriptedBroker, proxy_for
from tests.support.process import temporary_directory


class Service(unittest.TestCase):
    def test_the_service_manager_hears_of_the_start_of_life_and_of_the_stop(self):
        path = str(temporary_directory("service-") / "notify")
        with ScriptedBroker() as broker, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(path)
            manager.settimeout(TIMEOUT)
            proxy = proxy_for(broker)
            proxy.env = {"NOTIFY_SOCKET": path, "WATCHDOG_USEC": "30000"}

            def hear(*wanted):
                """The next message that is none of the watchdog's, nor of sockets to be kept; or, asked for, one of
                those."""
                while True:
                    lines = manager.recv(4096).decode().splitlines()
                    is_asked_for = not wanted or lines == list(wanted)
                    if is_asked_for and (wanted or not lines[0].startswith(("WATCHDOG", "FDSTORE"))):
                        return lines

            with proxy:
                self.assertEqual(hear(), ["STATUS=waiting for the destination"])
                self.assertEqual(hear(), ["STATUS=serving; sources: 1, mirrors: 0, merges: 0"])
                self.assertEqual(hear(), ["READY=1"])
                self.assertEqual(hear("WATCHDOG=1"), ["WATCHDOG=1"])
                proxy.stop()
            self.assertEqual(hear()[0], "STOPPING=1")


if __name__ == "__main__":
    unittest.main()
