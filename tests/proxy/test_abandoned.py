"""Sessions of which one side has gone while the other is waited for: nobody reads there, so nobody meets the end."""

import struct
import unittest

from tests.proxy.peers import ScriptedBroker, SessionCase, batch, produce, proxy_for, wait_for_fds, wait_for_log
from tests.support import kafka_wire

MIB = 1 << 20
IN_FLIGHT_MAX = 20
ORDINARY_PRODUCER = 1 << 62 | 5  # whose requests do not wait for each other


class Abandoned(SessionCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(ScriptedBroker())
        limits = {"drain_timeout": "1s", "in_flight_max": IN_FLIGHT_MAX}
        cls.proxy = cls.enterClassContext(proxy_for(cls.broker, limits=limits))
        wait_for_log(cls.proxy, "node", "id=0")

    def fill(self, sender, receiver, data):
        """Sends until nobody takes any more, but for so much that the sender's end will get through to the proxy."""
        sender.sock.settimeout(0.3)
        with self.assertRaises(TimeoutError):
            while True:
                sender.send_bytes(data)
        receiver.read(sender.unsent() + MIB)

    # Of its own connections the proxy may have more or less than at first: up to three descriptors.

    def test_clients_that_leave_a_broker_that_does_not_read(self):
        fds = self.proxy.session_fds()
        frame = kafka_wire.request_frame("Produce", 9, 2, produce(batch(ORDINARY_PRODUCER, payload=bytes(MIB))))
        for _ in range(3):
            client, upstream = self.session()
            self.fill(client, upstream, frame)
            client.close()
        wait_for_fds(self.proxy, fds + 3)

    def test_clients_that_leave_a_broker_that_does_not_answer_and_one_that_stays(self):
        fds = self.proxy.session_fds()
        sessions = [self.session() for _ in range(4)]
        for client, _ in sessions:
            for _ in range(2 * IN_FLIGHT_MAX):
                client.send("ListOffsets", 1)
        for client, _ in sessions[1:]:
            client.close()
        wait_for_fds(self.proxy, fds + 2 + 3)
        client, upstream = sessions[0]
        for _ in range(2 * IN_FLIGHT_MAX):
            upstream.answer(upstream.request())
        for number in range(2 * IN_FLIGHT_MAX):
            self.assertEqual(client.response("ListOffsets", 1)[0], 2 + number)

    def test_a_client_that_does_not_read_what_a_broker_that_has_ended_has_sent(self):
        fds = self.proxy.session_fds()
        for _ in range(3):
            client, upstream = self.session()
            client.send("ListOffsets", 1)
            request = upstream.request()
            self.fill(upstream, client, struct.pack(">ii", 1 << 30, request.correlation_id) + bytes(16 * MIB))
            upstream.close()
        wait_for_fds(self.proxy, fds + 3)


if __name__ == "__main__":
    unittest.main()
