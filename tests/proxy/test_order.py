"""Copying tools that do not simply repeat a failed batch on the same connection."""

import itertools
import unittest

from tests.proxy.peers import ScriptedBroker, SessionCase, batch, produce, proxy_for, records_of, wait_for_log
from tests.support.kafka_wire import Closed

CORRUPT, NOT_LEADER, TOO_LARGE, NOT_ENOUGH_REPLICAS, INVALID_RECORD = 2, 6, 10, 19, 87


def copied(number, payload=b""):
    return batch(base_offset=100 + number, base_sequence=number, payload=b"<%d>" % number + payload)


def response(error=0):
    return {"responses": [{"name": "orders", "partition_responses": [{"index": 0, "error_code": error}]}]}


class OrderCase(SessionCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(ScriptedBroker())
        cls.proxy = cls.enterClassContext(proxy_for(cls.broker))
        wait_for_log(cls.proxy, "node", "id=0")

    def setUp(self):
        self.tool, self.upstream = self.session()


class AfterAnError(OrderCase):
    def exchange(self, records, error=0):
        """Returns the tool's error. As a real broker does, this one refuses a batch whose base offset is not 0."""
        self.tool.send("Produce", 9, produce(records))
        request = self.upstream.request()
        self.upstream.answer(request, response(error if records_of(request)[:8] == bytes(8) else INVALID_RECORD))
        return self.tool.response("Produce", 9)[1]["responses"][0]["partition_responses"][0]["error_code"]

    def test_a_tool_that_goes_back_to_its_checkpoint_is_not_refused(self):
        self.assertEqual([self.exchange(copied(number)) for number in range(2)], [0, 0])
        self.assertEqual(self.exchange(copied(2), NOT_LEADER), NOT_LEADER)
        self.assertEqual(self.exchange(copied(3)), NOT_ENOUGH_REPLICAS)
        self.assertEqual([self.exchange(copied(number)) for number in range(5)], [0] * 5)

    def test_a_producer_that_gives_each_batch_up_after_three_retries_goes_on_with_its_connection(self):
        self.exchange(copied(0), NOT_LEADER)
        for number in itertools.count(1):
            if any(self.exchange(copied(number)) == 0 for _ in range(4)):
                break
        self.assertEqual(self.exchange(copied(number + 1)), 0)

    def test_no_batch_overtakes_the_halves_of_one_that_is_too_large(self):
        self.assertEqual(self.exchange(copied(0, b"and 1"), TOO_LARGE), TOO_LARGE)
        self.assertEqual(self.exchange(copied(2)), NOT_ENOUGH_REPLICAS)
        self.assertEqual([self.exchange(copied(number)) for number in range(3)], [0] * 3)

    def test_a_new_epoch_ends_the_wait_only_if_the_client_is_the_producer(self):
        self.exchange(batch(base_offset=100), NOT_LEADER)
        self.assertEqual(self.exchange(batch(base_offset=102, producer_epoch=1)), NOT_ENOUGH_REPLICAS)
        self.setUp()
        self.exchange(batch(), NOT_LEADER)
        self.assertEqual(self.exchange(batch(producer_epoch=1)), 0)

    def test_other_bytes_take_the_place_of_a_failed_batch(self):
        for error in (NOT_LEADER, CORRUPT):
            self.setUp()
            self.assertEqual(self.exchange(copied(0), error), error)
            self.assertEqual(self.exchange(copied(1)), NOT_ENOUGH_REPLICAS)
            self.assertEqual(self.exchange(copied(0, b"changed")), 0)

    def test_a_tool_that_retries_nothing_loses_its_connection_and_is_told_why(self):
        self.exchange(copied(0), NOT_LEADER)
        with self.assertRaises((Closed, ConnectionError)):
            for number in itertools.count(1):
                self.assertEqual(self.exchange(copied(number)), NOT_ENOUGH_REPLICAS)
        wait_for_log(self.proxy, "warn", "only new batches for 2 s")


class WaitingRequests(OrderCase):
    def send_five(self, *last_acks):
        """The broker has the first one, and is slow to respond."""
        for number, acks in enumerate([-1] * (5 - len(last_acks)) + list(last_acks)):
            self.tool.send("Produce", 9, produce(copied(number), acks))
        self.tool.wait_sent()
        first = self.upstream.request()
        self.assertTrue(self.upstream.is_silent(0.05))
        return first

    def test_those_of_a_tool_that_has_gone_are_dropped(self):
        for leave in ("close", "reset"):
            with self.subTest(leave):
                self.setUp()
                first = self.send_five()
                getattr(self.tool, leave)()
                self.upstream.answer(first, response())
                self.assertEqual(self.upstream.read_to_end(), b"")
        wait_for_log(self.proxy, "warn", "are not forwarded")

    def test_those_with_acks_0_still_arrive(self):
        first = self.send_five(0, -1, 0)
        self.tool.close()
        self.upstream.answer(first, response())
        for number in (2, 4):
            self.assertIn(b"<%d>" % number, records_of(self.upstream.request()))
        self.assertEqual(self.upstream.read_to_end(), b"")

    def test_a_tool_that_has_closed_only_its_sending_side_gets_all_responses(self):
        request = self.send_five()
        self.tool.end()
        for number in range(5):
            self.assertIn(b"<%d>" % number, records_of(request))
            self.upstream.answer(request, response())
            request = self.upstream.request() if number < 4 else None
        self.assertEqual([self.tool.response("Produce", 9)[0] for _ in range(5)], [2, 3, 4, 5, 6])


if __name__ == "__main__":
    unittest.main()
