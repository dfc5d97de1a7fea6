"""The log and the metrics show the batches that a broker refuses."""

import base64
import unittest

from tests.proxy.peers import CLUSTER_ID, OTHER_CLUSTER_ID, ScriptedBroker, SessionCase, batch, proxy_for, wait_for_log
from tests.support import kafka_wire, ports, prometheus
from tests.support.mirrorpid import Source

ERRORS = "mirrorpid_produce_errors_total"
REFUSED = "the broker refused a batch"
LASTING = (2, 10, 17, 18, 21, 29, 31, 32, 43, 44, 53, 76, 87)  # no retry cures these
NOT_LEADER, TOO_LARGE, INVALID_TIMESTAMP = 6, 10, 32
TOPIC_ID = b"orders-topic-id."


def topic(version, name="orders"):
    return {"topic_id": TOPIC_ID} if version >= 13 else {"name": name}


def response(version, codes, name="orders", **fields):
    """A topic's part of it. `codes` are by partition."""
    rows = [{"index": partition, "error_code": code, **fields} for partition, code in codes.items()]
    return topic(version, name) | {"partition_responses": rows}


class ProduceErrors(SessionCase):
    def setUp(self):
        self.broker, self.admin = self.enterContext(ScriptedBroker()), ports.free_ports()
        sources = [Source("eu", CLUSTER_ID), Source("us", OTHER_CLUSTER_ID, extra={"batches": "rebuild"})]
        extra = {"admin": {"listen": f"127.0.0.1:{self.admin}"}}
        self.proxy = self.enterContext(proxy_for(self.broker, sources=sources, extra=extra))

    def series(self, source):
        samples = prometheus.scrape(self.admin).all
        return {int(its["code"]): value for name, its, value in samples if name == ERRORS and its["source"] == source}

    def counts(self, source="eu"):
        return {code: count for code, count in self.series(source).items() if count}

    def send(self, version, source="eu"):
        client, upstream = self.session(source=source)
        partitions = [{"index": 3, "records": batch() if version >= 3 else b""}]
        client.send("Produce", version, {"topic_data": [topic(version) | {"partition_data": partitions}]})
        return client, upstream, upstream.request()

    def exchange(self, version, *topics, source="eu"):
        """The response must reach the client unchanged."""
        client, upstream, request = self.send(version, source)
        frame = upstream.answer(request, {"responses": list(topics)})
        self.assertEqual(client.frame(), frame)

    def test_the_series_of_lasting_errors_exist_from_the_start(self):
        for source in ("eu", "us"):
            self.assertEqual(self.series(source), dict.fromkeys(LASTING, 0))

    def test_a_success_is_neither_counted_nor_logged(self):
        self.exchange(9, response(9, {3: 0}))
        self.assertEqual(self.series("eu"), dict.fromkeys(LASTING, 0))
        self.assertNotIn(REFUSED, self.proxy.stop())

    def test_errors_are_counted_in_every_version(self):
        for version in range(14):
            with self.subTest(version=version):
                self.exchange(version, response(version, {2: 0, 3: TOO_LARGE}))
                self.assertEqual(self.counts(), {TOO_LARGE: version + 1})

    def test_each_partition_counts_for_its_source_and_code(self):
        details = {"record_errors": [{"batch_index": 1, "batch_index_error_message": "old"}], "error_message": "old"}
        orders = response(9, {0: TOO_LARGE, 1: 0, 2: TOO_LARGE, 3: NOT_LEADER, 4: -1})
        self.exchange(9, response(9, {0: INVALID_TIMESTAMP}, "payments", **details), orders)
        self.exchange(9, response(9, {3: INVALID_TIMESTAMP}), source="us")
        self.assertEqual(self.counts("eu"), {TOO_LARGE: 2, NOT_LEADER: 1, INVALID_TIMESTAMP: 1, -1: 1})
        self.assertEqual(self.counts("us"), {INVALID_TIMESTAMP: 1})

    def test_an_error_at_the_end_of_a_large_response_is_counted_once(self):
        for version in (7, 12):
            self.exchange(version, response(version, dict.fromkeys(range(20_000), 0) | {20_000: TOO_LARGE}))
        self.assertEqual(self.counts(), {TOO_LARGE: 2})

    def test_an_error_in_a_response_that_arrives_byte_by_byte_is_counted_once(self):
        client, upstream, request = self.send(9)
        body = {"responses": [response(9, {3: TOO_LARGE})]}
        frame = kafka_wire.response_frame("Produce", 9, request.correlation_id, body)
        for byte in frame:
            upstream.send_bytes(bytes([byte]))
        self.assertEqual(client.frame(), frame)
        self.assertEqual(self.counts(), {TOO_LARGE: 1})

    def test_a_response_with_a_new_leader_is_counted_and_has_the_proxy_s_address(self):
        client, upstream, request = self.send(10)
        endpoints = [{"node_id": 0, "host": "127.0.0.1", "port": self.broker.port}]
        moved = response(10, {3: NOT_LEADER}, current_leader={"leader_id": 0, "leader_epoch": 1})
        upstream.answer(request, {"responses": [moved], "node_endpoints": endpoints})
        (endpoint,) = client.response("Produce", 10)[1]["node_endpoints"]
        self.assertEqual((endpoint["host"], endpoint["port"]), self.proxy.node_address("eu", 0))
        self.assertEqual(self.counts(), {NOT_LEADER: 1})

    def test_a_lasting_error_is_a_warning_that_names_the_topic(self):
        self.exchange(9, response(9, {3: TOO_LARGE}))
        wait_for_log(self.proxy, " warning ", REFUSED, "source=eu", "topic=orders", "partition=3", "code=10", "reason=")

    def test_an_error_that_a_retry_cures_is_no_warning(self):
        self.exchange(9, response(9, {3: NOT_LEADER}))
        wait_for_log(self.proxy, " info ", REFUSED, "topic=orders", "partition=3", "code=6")

    def test_errors_that_a_retry_cures_do_not_crowd_a_lasting_one_out_of_the_log(self):
        self.exchange(9, response(9, dict.fromkeys(range(200), NOT_LEADER) | {200: TOO_LARGE}))
        wait_for_log(self.proxy, " warning ", REFUSED, "partition=200", "code=10")

    def test_the_log_has_the_id_of_a_topic_whose_name_is_unknown(self):
        self.exchange(13, response(13, {3: INVALID_TIMESTAMP}))
        text = base64.urlsafe_b64encode(TOPIC_ID).decode().rstrip("=")
        wait_for_log(self.proxy, " warning ", REFUSED, f"topic={text}", "code=32")


if __name__ == "__main__":
    unittest.main()
