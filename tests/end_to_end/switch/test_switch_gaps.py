"""No running consumer skips a record after a failover to a standby that lags.

Each consumer has its library's defaults, and the arguments DIRECTORY BOOTSTRAP TOPIC NAME (group | assign). It reports
the values that begin with `!` as `read`.
"""

import itertools
import json
import time
import unittest

from tests.end_to_end import admin, client_programs, copying, secured, source_topics
from tests.end_to_end.switch import client, outages
from tests.end_to_end.switch.case import SwitchCase
from tests.end_to_end.switch.clusters import DefaultCluster
from tests.end_to_end.switch.deployment import findings
from tests.end_to_end.versions import long_only

TOPIC = "orders"
FAIL_OVER = ("--failover", "--accept-data-loss", "--yes")


def go_program():
    return client_programs.go_program("position")


def programs():
    libraries = {
        "java": client.java("Position", "4.4.0"),
        "librdkafka": client.librdkafka("position"),
        "aiokafka": client.aiokafka("aiokafka_position"),
        **dict.fromkeys(("franz", "sarama", "kafkago"), go_program()),
    }
    both = {(name, mode): program for name, program in libraries.items() for mode in ("group", "assign")}
    return both | {("kafkajs", "group"): client.kafkajs("position")}


@long_only
class Gaps(SwitchCase):
    def start(self):
        self.a, self.b = self.start_clusters(outages.three_brokers(), outages.three_brokers())
        self.a.create_topic(TOPIC, replication_factor=3)
        self.deployment = self.deploy(self.a, self.b, switch={"rate_max": "64KiB"}, timeout=240)
        admin.committed(self.a, "librdkafka-assign", TOPIC)  # after assign(), it awaits no loading coordinator
        bootstrap = self.deployment.bootstrap
        self.consumers = {
            f"{name}-{mode}": self.client(self.deployment, program, bootstrap, TOPIC, f"{name}-{mode}", mode)
            for (name, mode), program in programs().items()
        }
        numbers = itertools.count()

        def have_begun():
            self.a.write(TOPIC, b"!early-%d" % next(numbers))
            time.sleep(1)
            return all(one.events("read") for one in self.consumers.values())

        self.deployment.wait(have_begun, "all consumers to read")
        groups = [name for name in self.consumers if name.endswith("group") or name.startswith("librdkafka")]
        self.deployment.wait(lambda: all(admin.committed(self.b, one, TOPIC) for one in groups), "the groups' offsets")

    def wait_until_read(self, value):
        for name, consumer in self.consumers.items():
            consumer.wait(lambda one=consumer: value in one.details("read"), f"{name} to read {value}")

    def lose_the_active_cluster(self, lag):
        for _ in range(12):  # at the mirror's rate, these take minutes
            self.a.write(TOPIC, bytes(900_000))
        for first in range(0, lag, 10_000):
            self.a.write(TOPIC, *[b"lost"] * min(lag - first, 10_000))
        self.a.write(TOPIC, b"!lost")
        self.wait_until_read("!lost")
        self.handed_out = self.a.end_offset(TOPIC, 0, self.a.leaders(TOPIC)[0])
        for node in self.a.nodes:
            self.a.kill(node)
        self.copied = self.end_at_standby()
        self.assertGreater(self.handed_out - self.copied, lag)

    def end_at_standby(self):
        return self.b.end_offset(TOPIC, 0, self.b.leaders(TOPIC)[0])

    def assert_nothing_is_skipped(self, report):
        self.assertEqual(findings(report, "stop_consumers") + findings(report, "kept_position"), [])
        self.assertGreaterEqual(self.end_at_standby(), self.handed_out)
        new = [f"!new-{number}" for number in range(200)]
        self.b.write(TOPIC, *map(str.encode, new))
        self.wait_until_read(new[-1])
        for name, consumer in self.consumers.items():
            self.assertEqual(set(new) - set(consumer.details("read")), set(), name)

    def test_a_standby_that_lags_by_100_records(self):
        self.start()
        (note,) = findings(self.deployment.run("switch", "status", exit_codes=(0, 3)), "reads_markers")
        self.assertRegex(note["subjects"][0], "^position@")
        self.lose_the_active_cluster(100)
        self.deployment.instances[0].terminate()  # it exits with 1 if the loss has left requests unanswered
        self.assert_nothing_is_skipped(self.deployment.run(*self.deployment.aimed_at(self.b), *FAIL_OVER))

    def test_a_standby_that_lags_by_100_000_records_and_a_command_that_is_killed(self):
        self.start()
        self.lose_the_active_cluster(100_000)
        command = self.deployment.begin(*self.deployment.aimed_at(self.b), *FAIL_OVER)
        self.deployment.wait(lambda: self.end_at_standby() > self.copied + 1000, "the first markers")
        command.kill()
        self.assertLess(self.end_at_standby(), self.handed_out)
        self.assert_nothing_is_skipped(self.deployment.run(*self.deployment.aimed_at(self.b), *FAIL_OVER))


@long_only
class OtherJobs(SwitchCase):
    def succeed(self, *arguments):
        code, output = copying.run(*arguments)
        self.assertEqual(code, 0, output)
        return output

    def test_status_verify_reverse_a_mirror_and_a_merge_understand_the_gap(self):
        a, b, c = self.start_clusters(*(DefaultCluster("4.4.0") for _ in range(3)))
        a.create_topic(TOPIC)
        a.write(TOPIC, b"copied")
        deployment = self.deploy(a, b)
        deployment.wait_until_switchable(b)
        merge = (c, TOPIC, "--into", "merged", "--source-id", "site", "--once")
        self.succeed("merge", a, *merge)
        self.succeed("mirror", b, c, TOPIC, "--once")

        # The records behind an open transaction are handed out, but not copied.
        with admin.transaction(a, TOPIC, commits=False) as producer:
            source_topics.produce(a, TOPIC, [(None, b"aborted")], **producer)
            a.write(TOPIC, *[b"lost"] * 50)
            with deployment.connect(1) as connection:
                latest = {"name": TOPIC, "partitions": [{"partition_index": 0, "timestamp": -1}]}
                connection.call("ListOffsets", 2, {"replica_id": -1, "topics": [latest]})
            deployment.run(*deployment.aimed_at(b), *FAIL_OVER)
            self.assertEqual(b.end_offset(TOPIC, 0), 52)
            b.write(TOPIC, b"new")
        deployment.wait(lambda: admin.configs(a, TOPIC)["max.message.bytes"] == "0", "the fence")

        self.succeed("mirror", b, c, TOPIC, "--once")
        self.succeed("verify", b, c, TOPIC)
        self.succeed("status", b, c, TOPIC)
        self.assertEqual((c.values(TOPIC), c.end_offset(TOPIC, 0)), ([b"copied", b"new"], 53))
        self.succeed("merge", b, *merge)
        self.assertEqual(c.values("merged"), [b"copied", b"new"])
        code, output = copying.run("verify", a, b, TOPIC, "--format", "json")
        (mirror,) = json.loads(output.splitlines()[-1])["mirrors"]
        self.assertEqual((code, [row["differences"] for row in mirror["partitions"]]), (3, [50]), output)

        saved = deployment.directory / "diverged.jsonl"
        deployment.reverse("--save-diverged", saved, "--recopy")
        self.assertEqual([json.loads(line)["offset"] for line in saved.read_text().splitlines()], list(range(2, 52)))
        deployment.wait_until_switchable(a)
        deployment.run("switch", "status")
        self.succeed("verify", b, a, TOPIC)
        self.assertEqual((a.values(TOPIC), a.end_offset(TOPIC, 0)), ([b"copied", b"new"], 53))


@long_only
class Refusals(SwitchCase):
    def test_the_default_writer_of_kafka_go_is_named_and_refuses_the_switch(self):
        a, b = self.start_clusters(DefaultCluster("4.4.0"), DefaultCluster("4.4.0"))
        a.create_topic(TOPIC)
        deployment = self.deploy(a, b)
        self.client(deployment, go_program(), deployment.bootstrap, TOPIC, "kafkago", "write").wait_for("sent")
        deployment.wait_for_refusal(b, "unacknowledged", TOPIC)
        self.assertEqual(len(findings(deployment.run("switch", "status", exit_codes=(0, 3)), "unacknowledged")), 1)
        deployment.switch(b, "--accept", "unacknowledged")

    def test_a_standby_without_an_authorizer_gets_no_records_and_no_clients(self):
        a, b = self.start_clusters(DefaultCluster("4.4.0", extra=secured.AUTHORIZER), DefaultCluster("4.4.0"))
        a.create_topic(TOPIC)
        a.write(TOPIC, b"secret")
        deployment = self.deploy(a, b)
        deployment.wait_for_refusal(b, "open_copy", TOPIC)
        self.assertFalse(TOPIC in b.topics() and b.values(TOPIC))
        deployment.switch_settings["accept"] = ["open_copy"]
        deployment.write_files()
        deployment.restart()
        deployment.switch(b)
        self.assertEqual(b.values(TOPIC), [b"secret"])


if __name__ == "__main__":
    unittest.main()
