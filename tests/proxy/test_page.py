"""The status page, and what it is made of: the history and the recent events."""

import base64
import contextlib
import copy
import hashlib
import http.server
import json
import re
import threading
import time
import unittest

from tests.proxy import browser
from tests.proxy.peers import TIMEOUT, ScriptedBroker, proxy_for, wait_for_log
from tests.proxy.test_admin import AdminCase
from tests.support import ports
from tests.support.mirrorpid import REPOSITORY
from tests.support.process import wait_until

PAGE = (REPOSITORY / "proxy/app/admin/page.html").read_text()
HOSTILE = "<img src=x onerror=alert(1)>"


def hash_of(tag):
    text = re.search(f"<{tag}>(.*?)</{tag}>", PAGE, re.DOTALL)[1]
    return base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()


class Served(AdminCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(ScriptedBroker())
        cls.start(cls.broker)
        wait_for_log(cls.proxy, "node", "id=0")

    def json(self, name):
        status, text = self.ask(f"/api/v1/{name}")
        self.assertEqual(status, 200)
        return json.loads(text)

    def test_the_page_is_at_the_root_and_may_run_nothing_but_what_stands_in_it(self):
        response = self.respond("/")
        self.assertEqual((response.status, response.read().decode()), (200, PAGE))
        self.assertEqual(response.headers["Content-Type"], "text/html; charset=utf-8")
        self.assertEqual(response.headers["X-Content-Type-Options"], "nosniff")
        policy = dict(part.split(" ", 1) for part in response.headers["Content-Security-Policy"].split("; "))
        self.assertEqual(policy, {
            "default-src": "'none'", "connect-src": "'self'", "base-uri": "'none'", "form-action": "'none'",
            "frame-ancestors": "'none'",
            "script-src": f"'sha256-{hash_of('script')}'", "style-src": f"'sha256-{hash_of('style')}'",
        })

    def test_the_history_has_a_number_a_sample_for_each_source_from_the_start_on(self):
        history = wait_until(lambda: (told := self.json("history"))["times"] and told, TIMEOUT, "the first sample")
        self.assertEqual(history["interval_seconds"], 10)
        self.assertEqual((history["mirrors"], history["merges"]), ([], []))
        (source,) = history["sources"]
        self.assertEqual(source.pop("name"), "eu")
        self.assertIn("sessions", source)
        self.assertEqual({len(values) for values in source.values()}, {len(history["times"])})

    def test_events_are_starts_and_warnings_and_no_kind_of_them_drives_out_the_others(self):
        for _ in range(15):
            client = self.client()
            client.send_bytes(b"GET / HTTP/1.1\r\n\r\n")
            client.read_to_end()
        wait_until(lambda: self.proxy.log().count("peer=") >= 15, TIMEOUT, "a line for each")
        events = self.json("events")["events"]
        self.assertEqual([event["level"] for event in events if event["message"] == "serving"], ["info"])
        of_clients = [event for event in events if "peer" in event["fields"]]
        self.assertEqual(len(of_clients), 10)
        self.assertEqual({event["level"] for event in of_clients}, {"warning"})
        self.assertEqual(events, sorted(events, key=lambda event: event["time"]))

    def test_a_browser_shows_the_numbers_of_the_status(self):
        self.session()
        shown = browser.show(f"http://127.0.0.1:{self.port}/")
        status = self.json("status")
        counters = status["sources"][0]["counters"]
        sessions = counters["connections"] - counters["connections_closed"]
        self.assertIn(("Sessions", str(sessions)), shown.values)
        self.assertIn(("node 0", self.broker.address), shown.values)
        self.assertIn(status["version"], shown.text)
        self.assertTrue(0 < status["process_open_fds"] < status["process_max_fds"])
        self.assertLess(status["memory_held_bytes"], status["memory_max_bytes"])


class Unreachable(AdminCase):
    def test_the_status_says_why_the_destination_does_not_answer_and_since_when_until_it_does(self):
        before = time.time()
        port = ports.free_ports()
        self.start(type("Address", (), {"address": f"127.0.0.1:{port}"})())

        def problem():
            return json.loads(self.ask("/api/v1/status")[1]).get("destination_problem")

        told = wait_until(problem, TIMEOUT, "the problem")
        self.assertIn(f"127.0.0.1:{port}: cannot connect", told["reason"])
        self.assertTrue(before <= told["since"] <= time.time())
        with ScriptedBroker(port=port):
            wait_until(lambda: problem() is None, TIMEOUT, "an answer")

    def test_a_browser_shows_a_merge_whose_clusters_do_not_respond(self):
        self.port = ports.free_ports()
        source = f"127.0.0.1:{ports.free_ports()}"
        extra = {
            "admin": {"listen": f"127.0.0.1:{self.port}"},
            "destination": {"bootstrap_servers": [f"127.0.0.1:{ports.free_ports()}"]},
            "state": {"topic": "__mirror_state"},
            "merges": [{"name": "us", "source": {"bootstrap_servers": [source]}, "topics": ["t"], "into": "all"}],
        }
        proxy = proxy_for(extra=extra)
        self.addCleanup(proxy.close)
        proxy.launch(fresh_ports=True)

        def merges():
            with contextlib.suppress(ConnectionError):
                return json.loads(self.ask("/api/v1/status")[1])["merges"]

        (merge,) = wait_until(merges, TIMEOUT, "the admin endpoint")
        self.assertLessEqual(MERGE.keys(), merge.keys())
        shown = browser.show(f"http://127.0.0.1:{self.port}/")
        self.assertIn(f"us from {source} into all", shown.text)
        self.assertIn(("Lag in records", "unknown"), shown.values)
        self.assertNotIn("Healthy", shown.headline)


# ---- The page with made-up answers

MIRROR = {
    "name": "eu-west", "group": "g", "problem": "", "idle": False, "partitions_starting": 0, "partitions_copying": 2,
    "partitions_waiting": 0, "partitions_stopped": 0, "lag_offsets": 1234567, "behind_seconds": 200.5,
    "records": 5_000_000, "bytes": 60_000_000, "markers": 0, "expired_offsets": 0, "troubled": [], "refused_topics": 0,
    "source": ["a:9092"], "topics": [], "groups": [], "promoted": False, "failover_obstacles": [],
}
MERGE = {
    **{key: MIRROR[key] for key in MIRROR.keys() - {"markers", "groups", "promoted", "failover_obstacles"}},
    "into": "all-orders", "recognized_records": 0, "doubts": 0, "returning_records": 0, "topic_problems": [],
}
TOPIC = {"name": "orders", "state": "mirroring", "partitions": 2, "partitions_blocked": 0, "lag_offsets": 7,
         "lag_known": True, "behind_seconds": 1}
STATUS = {
    "version": "1", "ready": True, "stopping": False, "log_lines_dropped": 0, "memory_held_bytes": 0,
    "memory_max_bytes": 100, "process_open_fds": 50, "process_max_fds": 1000, "sources": [],
    "destination_nodes": [{"id": 1, "address": "b:9092"}], "mirrors": [MIRROR], "configuration_refused": False,
    "certificates": [],
}


SERIES = {"name": "eu", **dict.fromkeys((
    "sessions", "request_bytes", "response_bytes", "dial_failures", "batches_refused", "nodes_left_out",
    "ids_marked_upstream", "connections_cut", "faults", "requests"), [0, 0])}
COUNTERS = dict.fromkeys(("connections", "connections_closed", "request_bytes", "response_bytes"), 0)


class MadeUp(unittest.TestCase):
    """One browser a test: what it is told differs."""

    def show(self, events=(), mirror=None, seconds=2, answers_once=False, source_history=(), **status):
        now = time.time()
        status = {**copy.deepcopy(STATUS), "time": now, **status}
        if status["mirrors"] is None:
            del status["mirrors"]
        for one in status.get("mirrors", []):
            one.update(mirror or {})
        series = {"name": "eu-west", "lag_offsets": [2_000_000, 1_300_000], "behind_seconds": [300, 210],
                  "records": [3_000_000, 4_000_000], "bytes": [20_000_000, 40_000_000], "expired_offsets": [0, 0],
                  "partitions_stopped": [0, 0]}
        history = {"interval_seconds": 10, "times": [now - 20, now - 10], "sources": list(source_history)}
        history |= {kind: [series] if kind in status else [] for kind in ("mirrors", "merges")}
        answers = {
            "/": PAGE,
            "/api/v1/status": json.dumps(status),
            "/api/v1/history": json.dumps(history),
            "/api/v1/events": json.dumps({"events": list(events)}),
        }

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = answers.get(self.path, "").encode()
                if answers_once:
                    answers.pop(self.path, None)
                self.send_response(200 if body else 404)
                self.send_header("Content-Type", "text/html" if self.path == "/" else "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return browser.show(f"http://127.0.0.1:{server.server_port}/", seconds)

    def test_a_mirror_has_its_lag_in_records_and_in_time_and_its_speed(self):
        shown = self.show()
        self.assertEqual(shown.headline, "✓ Healthy.")
        values = dict(shown.values)
        self.assertEqual(values["Lag in records"], "1,234,567")
        self.assertEqual(values["Lag in time"], "3 min 20 s")
        self.assertEqual(values["Copying 100,000 records/s"], "2.0 MB/s")
        self.assertIn("✓ Ready for failover", shown.text)

    def test_a_mirror_shows_its_source_topics_groups_and_readiness(self):
        group = {"name": HOSTILE, "state": "behind", "lag_offsets": 40, "behind_seconds": 90, "problem": ""}
        topics = [TOPIC] * 300 + [TOPIC | {"name": "last", "partitions_blocked": 1}]
        shown = self.show(mirror={"topics": topics, "groups": [group], "failover_obstacles": ["1 topic is seeding"]})
        self.assertEqual(shown.headline, "! Mirror eu-west has 1 consumer group out of sync.")
        for text in ("from a:9092", "Not ready for failover: 1 topic is seeding", "last! 1 of 2 blocked",
                     "ordersmirroring", "and 101 more", HOSTILE):
            self.assertIn(text, shown.text)
        self.assertNotIn("img", shown.names)

    def test_a_mirror_whose_topics_are_all_promoted_is_healthy(self):
        shown = self.show(mirror={"promoted": True, "topics": [TOPIC | {"state": "promoted"}]})
        self.assertEqual(shown.headline, "✓ Healthy.")
        self.assertIn("1 mirror with all topics promoted.", shown.text)
        self.assertNotIn("failover", shown.text)

    def show_merge(self, events=(), **merge):
        return self.show(events, mirrors=None, merges=[MERGE | merge])

    def test_a_merge_has_the_figures_of_a_mirror_and_nothing_about_failover(self):
        shown = self.show_merge(recognized_records=1200, returning_records=1)
        self.assertEqual(shown.headline, "✓ Healthy.")
        self.assertEqual(shown.values, self.show().values)
        for text in ("1 merge with a lag of 1,234,567 records.", "from a:9092 into all-orders",
                     "1,200 records found at the destination", "1 record left out"):
            self.assertIn(text, shown.text)
        for text in ("failover", "Mirror", "No client has connected", "duplicates"):
            self.assertNotIn(text, shown.text)

    def test_a_merge_shows_its_region_and_salts_or_its_listener(self):
        def mapping(cluster_id, others, salts):
            return {"cluster_id": cluster_id, "region": 0x0DDE7554, "region_shared_with": others, "salts": salts}

        shown = self.show(mirrors=None, merges=[
            MERGE | {"name": "eu", "mapping": mapping("A", ["B"], 0)},
            MERGE | {"name": "us", "mapping": mapping("B", ["A", HOSTILE], 1200)},
            MERGE | {"name": "ap", "listener": "proxy:19092"},
        ])
        for text in ("Region 0x0dde7554, shared with us · no salts", f"shared with eu, cluster {HOSTILE} · 1,200 salts",
                     "The listener at proxy:19092 maps its producer IDs."):
            self.assertIn(text, shown.text)

    def test_the_advice_for_a_merge_that_is_behind_is_its_findings_once(self):
        def finding(code, severity, topic):
            return {"code": code, "severity": severity, "subjects": [topic], "message": "it waits", "remedy": "Do this"}

        shown = self.show_merge(behind_seconds=600, findings=[finding("paused", "warning", "a")])
        self.assertEqual((shown.headline, "rate_max" in shown.text), ("! Merge eu-west is 10 min behind.", False))
        shown = self.show_merge(behind_seconds=600, findings=[finding("open_transaction", "problem", one) for one in "abc"])
        self.assertEqual(shown.headline, "✕ Merge eu-west has a problem with 3 topics.")
        self.assertEqual((shown.text.count("Do this"), "behind" in shown.text), (2, False))
        self.assertIn("open transaction", self.show(mirror={"behind_seconds": 600, "waits_for_transaction": True}).text)
        shown = self.show(mirrors=None, destination_problem={"since": time.time(), "reason": "refused"},
                          merges=[MERGE | {"name": name, "behind_seconds": 600} for name in "abc"])
        self.assertNotIn("behind", shown.text)

    def test_a_backtick_in_a_name_does_not_split_a_command(self):
        command = "mirrorpid groups move --groups 'a`b' --back"
        finding = {"code": "group_behind", "severity": "problem", "subjects": [], "message": "group a`b is behind",
                   "remedy": f"Run `{command}`"}
        self.assertIn(f"Group a`b is behind. Run {command}", self.show_merge(findings=[finding]).text)

    def test_merges_and_mirrors_are_counted_apart(self):
        shown = self.show(merges=[MERGE | {"name": "us", "into": "", "lag_offsets": 0, "lag_known": False}])
        self.assertIn("1 merge with an unknown lag, 1 mirror with a lag of 1,234,567 records.", shown.text)
        self.assertNotIn(" into", shown.text)

    def test_the_problems_of_a_merge_decide_the_headline(self):
        def topic(state):
            return {"topic_problems": [{"topic": "orders", "state": state, "reason": "orders-web is in the way"}],
                    "problem": f"topic orders is {state}: orders-web is in the way"}

        stopped = {"partition": "orders-3", "state": "stopped", "reason": "orders-web is in the way"}
        for merge, headline, mentions in (
            (topic("refused") | {"refused_topics": 1}, "✕ Merge eu-west cannot merge topic orders.", 2),
            (topic("refused") | {"refused_topics": 150}, "✕ Merge eu-west cannot merge 150 topics.", 2),
            (topic("waiting") | {"partitions_copying": 0}, "! Merge eu-west is blocked on topic orders.", 2),
            (topic("waiting") | {"problem": "a:9092: gone"}, "✕ Merge eu-west is failing.", 1),
            (topic("stopped") | {"troubled": [stopped]}, "✕ Merge eu-west has stopped copying orders-3.", 2),
            ({"behind_seconds": 600}, "! Merge eu-west is 10 min behind.", 0),
        ):
            with self.subTest(headline=headline):
                shown = self.show_merge(**merge)
                self.assertEqual(shown.headline, headline)
                self.assertEqual(shown.text.count("orders-web is in the way."), mentions)  # in verdict and card

    def test_lost_records_decide_the_headline_although_every_partition_copies(self):
        lost = {"severity": "problem", "subjects": ["orders"], "message": "80 records are lost", "remedy": "Raise it"}
        shown = self.show_merge(findings=[lost])
        self.assertEqual(shown.headline, "✕ Merge eu-west has a problem with topic orders.")
        self.assertEqual(shown.text.count("80 records are lost. Raise it."), 2)  # in verdict and card

    def test_a_finding_has_its_code_and_the_card_names_the_command_that_explains_it(self):
        late = {"code": "throttled", "severity": "warning", "subjects": ["orders"], "message": "slow", "remedy": ""}
        lost = late | {"code": "records_deleted", "severity": "problem", "message": "80 records are lost"}
        text = self.show_merge(findings=[late, lost]).text
        for part in ("[throttled] topic orders", "[records_deleted] topic orders", "mirrorpid explain records_deleted"):
            self.assertIn(part, text)
        self.assertNotIn("mirrorpid explain", self.show_merge().text)

    def test_a_doubt_is_a_warning_for_an_hour_and_stays_on_the_card(self):
        def doubt(age, name="eu-west"):
            return {"time": time.time() - age, "level": "warning", "message": "records may be stored twice: why",
                    "fields": {"merge": name}}

        warning = "! Merge eu-west may have stored records twice."
        for events, headline in (
            ([doubt(4000), doubt(60)], warning), ([], warning), ([doubt(4000), doubt(60, "us")], "✓ Healthy."),
        ):
            shown = self.show_merge(events, doubts=2)
            self.assertEqual(shown.headline, headline)
            self.assertIn("2 doubts about what had arrived", shown.text)

    def test_the_names_and_reasons_of_a_merge_are_text(self):
        refused = {"topic": HOSTILE, "state": "refused", "reason": HOSTILE}
        shown = self.show_merge(name=HOSTILE, into=HOSTILE, topic_problems=[refused], refused_topics=1)
        self.assertEqual(shown.text.count(HOSTILE), 7)
        self.assertNotIn("img", shown.names)

    def test_a_source_has_its_latency_where_that_is_known(self):
        latency = {"proxy_p99_seconds": 0.00023, "broker_p99_seconds": 0.014}
        known = {"name": "eu", "counters": COUNTERS, "latency": latency}
        unknown = {"name": "us", "counters": COUNTERS}
        shown = self.show(sources=[known, unknown])
        self.assertIn("p99 latency: 14 ms in the broker, 0.2 ms in mirrorpid", shown.text)
        self.assertEqual(shown.text.count("p99 latency"), 1)

    def test_the_worst_stands_first_and_the_others_below(self):
        stopped = {"partition": "orders-3", "state": "stopped", "reason": "somebody else wrote to it"}
        down = {"reason": "b:9092: connection refused", "since": time.time()}
        shown = self.show(mirror={"troubled": [stopped], "partitions_stopped": 1}, destination_problem=down)
        self.assertRegex(shown.headline, r"^✕ The destination has not responded since \d\d:\d\d:\d\d\.$")
        self.assertIn("b:9092: connection refused", shown.text)
        self.assertIn("Mirror eu-west has stopped copying orders-3.", shown.text)
        self.assertTrue(shown.title.startswith("✕"))

    def test_a_node_without_a_port_is_told_until_it_has_one(self):
        source = {"name": "eu", "counters": COUNTERS}
        for left_out, headline in (([0, 3], "✕ Source eu hides a node"), ([3, 3], "✓ Healthy.")):
            history = [{**SERIES, "nodes_left_out": left_out}]
            self.assertTrue(self.show(sources=[source], source_history=history).headline.startswith(headline))

    def test_what_alerts_warn_of_is_told_with_its_remedy(self):
        day = 86400
        for seconds, words in ((-1, "✕ The certificate of sources.eu.tls has expired."),
                               (1.5 * day, "✕ The certificate of sources.eu.tls expires in 1 d"),
                               (10.5 * day, "! The certificate of sources.eu.tls expires in 10 d"),
                               (15 * day, "✓ Healthy.")):
            certificate = {"setting": "sources.eu.tls", "valid_until": int(time.time() + seconds)}
            self.assertTrue(self.show(certificates=[certificate]).headline.startswith(words), words)
        self.assertEqual(self.show(configuration_refused=True).headline, "✕ The new configuration was rejected.")

    def test_what_is_slow_or_gets_short_is_told(self):
        def source(here, there, requests=100):
            latency = {"proxy_p99_seconds": here, "broker_p99_seconds": there}
            return {"sources": [{"name": "eu", "counters": COUNTERS, "latency": latency}],
                    "source_history": [{**SERIES, "requests": [0, requests]}]}

        for status, headline in (
            (source(0.15, 0.2), "! Source eu: the p99 latency of mirrorpid is 150 ms."),
            (source(0.001, 2.5), "! Source eu: the p99 latency of the brokers is 2,500 ms."),
            (source(0.05, 1), "✓ Healthy."),
            (source(0.15, 2.5, requests=50), "✓ Healthy."),
            ({"memory_held_bytes": 85}, "! Connections hold 85 % of the memory limit."),
            ({"process_open_fds": 900}, "! 90 % of the file descriptors are in use."),
        ):
            with self.subTest(headline=headline):
                self.assertEqual(self.show(**status).headline, headline)

    def test_a_stop_is_no_trouble_and_a_start_without_anything_neither(self):
        self.assertEqual(self.show(stopping=True, ready=False).headline, "! mirrorpid is stopping.")
        self.assertEqual(self.show(ready=False, mirrors=[], destination_nodes=[]).headline, "! mirrorpid is starting.")

    def test_what_keeps_two_hundred_topics_from_going_on_takes_a_few_lines(self):
        troubled = [{"partition": f"topic-{i}-0", "state": "waiting", "reason": "b:9092: gone"} for i in range(200)]
        shown = self.show(mirror={"troubled": troubled, "partitions_waiting": 200})
        self.assertIn("Mirror eu-west is blocked on 200 partitions.", shown.text)
        self.assertIn("and 195 others", shown.text)

    def test_numbers_that_are_not_renewed_are_said_to_be_old(self):
        shown = self.show(answers_once=True, seconds=7)
        self.assertRegex(shown.headline, r"^✕ mirrorpid has not responded since \d\d:\d\d:\d\d\.$")
        self.assertIn("The data below is from that time.", shown.text)
        self.assertIn("1,234,567", shown.text)

    def test_what_strangers_sent_is_text(self):
        event = {"time": time.time(), "level": "warning", "message": HOSTILE, "fields": {"peer": HOSTILE}}
        shown = self.show([event])
        self.assertEqual(shown.text.count(HOSTILE), 2)
        self.assertNotIn("img", shown.names)


if __name__ == "__main__":
    unittest.main()
