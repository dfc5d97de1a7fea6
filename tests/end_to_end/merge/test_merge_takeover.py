"""The steps of docs/mirror-maker.md replace a MirrorMaker 2 that changes headers, under traffic."""

import concurrent.futures
import contextlib
import itertools
import json
import re
import threading
import time
import unittest

from tests.end_to_end import admin, kafka, log_events, pages, programs, secured
from tests.end_to_end.merge import guide_sites, merging, mirror_makers
from tests.end_to_end.merge.commands import PROBLEM
from tests.end_to_end.merge.merge_case import add_partitions
from tests.end_to_end.mirror_runs import end_offsets
from tests.end_to_end.source_topics import produce
from tests.support.authority import Authority
from tests.support.findings import codes_of, problems_in
from tests.support.process import Process, temporary_directory, wait_until

ORDERS, PAYMENTS = TOPICS = "orders", "payments-card"
PARTITIONS = 3
STEPS = "Replace a running MirrorMaker 2"
COPIER = "copier"  # MirrorMaker's user is a super user, so that the merge's user has only the manual's ACLs


def scram_login(user):
    module = "org.apache.kafka.common.security.scram.ScramLoginModule"
    return {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.jaas.config": f'{module} required username="{user}" password="{secured.PASSWORD}";',
    }


def content(record):
    return record.name, record.key, record.timestamp


def is_merged(record):
    return record.producer_id < -1


class Takeover(unittest.TestCase):
    def start_clusters(self, eu, hub):
        programs.check_built()
        self.eu, self.hub = eu, hub
        kafka.start_all([eu, hub])
        for cluster in (eu, hub):
            self.addCleanup(cluster.close)
            admin.coordinator(cluster, "any")
        for topic in TOPICS:
            eu.create_topic(topic, PARTITIONS)
        self.order_numbers = itertools.count()

    def open_shell(self, directory):
        return self.enterContext(contextlib.closing(pages.Shell(directory)))

    def write_order(self, partition):
        number = next(self.order_numbers)
        record, span = (b"order", b"seed-1-record-%d" % number), (b"traceparent", b"span-%d" % number)
        produce(self.eu, ORDERS, [record], partition=partition, timestamp=int(time.time() * 1000), headers=[span])

    @contextlib.contextmanager
    def traffic(self):
        """Orders have a tracing header. Payments are written in transactions, of which some are aborted."""
        stop = threading.Event()

        def write_orders():
            while not stop.wait(0.1):
                for partition in range(PARTITIONS):
                    self.write_order(partition)

        options = {"transactional_id": PAYMENTS, "transaction_records": 30, "abort_every": 5, "per_second": 100}
        command = programs.load_command(self.eu.address(), PAYMENTS, "gzip", 10**8, PARTITIONS, 2, **options)
        payments = Process(command, temporary_directory("payments-") / "log")
        self.addCleanup(payments.kill)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            orders = pool.submit(write_orders)
            try:
                yield
            finally:
                stop.set()
            orders.result()
        self.assertEqual(payments.terminate(), 0, payments.log_tail())

    def wait_for_copies(self, log):
        """Returns when each partition at the hub has got 20 more records. `log` returns the copying process's log."""

        def ends():
            offsets = [end_offsets(self.hub, f"eu.{topic}") for topic in TOPICS]
            return [one.get(partition) or 0 for one in offsets for partition in range(PARTITIONS)]

        targets = [end + 20 for end in ends()]
        try:
            wait_until(
                lambda: all(map(int.__ge__, ends(), targets, strict=True)), merging.TIMEOUT, "records in each partition"
            )
        except TimeoutError as error:
            error.add_note(log())
            raise

    def replace(self, file, text, copier_log, stop_copier, import_options=""):
        """`file` is MirrorMaker's configuration, which has this text."""
        steps = pages.Page("docs/mirror-maker.md", {"mm2.properties": file}).sections[STEPS]
        import_config, cd, check, import_offsets, serve, verify = re.findall(r"(?m)^ {7}(\S.*)", steps)
        with self.traffic():
            self.wait_for_copies(copier_log)
            outer = self.open_shell(temporary_directory("takeover-"))
            outer.write({file: text})
            outer.expect(import_config)
            shell = self.open_shell(outer.directory / cd.removeprefix("cd "))
            exit_code, report, _ = shell.run(f"{check} --format json")
            problems = set(codes_of(problems_in(json.loads(report))))
            self.assertEqual((exit_code, problems), (PROBLEM, {"position_missing"}), report)

            stop_copier()
            shell.expect(f"{import_offsets} {import_options}")
            shell.expect(check)
            shell.expect(serve)
            log = shell.directory / "serve.log"
            wait_until(lambda: log.exists() and log_events.TAKEN_OVER in log.read_text(), merging.TIMEOUT, serve)
            shell.expect(verify)
            self.wait_for_copies(log.read_text)
            add_partitions(self.eu, ORDERS, PARTITIONS + 1)
            self.write_order(PARTITIONS)

        def has_caught_up():
            exit_code, report, _ = shell.run("mirrorpid status --config mirrorpid.yaml --format json")
            return exit_code == 0 and not any(one["lag_offsets"] for one in json.loads(report)["merges"][0]["topics"])

        wait_until(has_caught_up, merging.TIMEOUT, "the merge to catch up")
        count = sum(map(self.assert_each_record_once, TOPICS))
        (verdict,) = json.loads(shell.expect(f"{verify} --format json"))["merges"]
        self.assertEqual(sum(one["records"] for one in verdict["partitions"]), count)

    def assert_each_record_once(self, topic):
        """Returns how many records the merge has copied. Only MirrorMaker may copy aborted records."""
        originals, copies = merging.read_records(self.eu, topic), merging.read_records(self.hub, f"eu.{topic}")
        self.assertEqual(copies.keys(), originals.keys())
        for partition, (committed, aborted) in originals.items():
            names = {record.name for record in aborted}
            stored = [one for one in copies[partition][0] if is_merged(one) or one.name not in names]
            self.assertEqual(list(map(content, stored)), list(map(content, committed)), f"{topic}-{partition}")
            self.assertEqual((is_merged(stored[-1]), stored[-1].headers), (True, committed[-1].headers))
            if partition < PARTITIONS:
                self.assertEqual((is_merged(stored[0]), stored[0].headers), (False, "traceparent,tracestate"))
        return sum(is_merged(record) for records, _ in copies.values() for record in records)

    def test_a_dedicated_mirror_maker_is_replaced_with_scram_and_the_manual_s_acls(self):
        authority = Authority()
        authority.issue("broker")
        extra = secured.AUTHORIZER | {"super.users": f"User:ANONYMOUS;User:{COPIER}"}
        clusters = [secured.SecuredCluster(version, authority, 0, extra=extra) for version in ("3.9.2", "4.4.0")]
        for cluster in clusters:
            cluster.format_arguments += ["--add-scram", f"SCRAM-SHA-512=[name={COPIER},password={secured.PASSWORD}]"]
        self.start_clusters(*clusters)
        secured.allow(self.hub, {secured.TOPIC: [secured.READ]}, name="mm2-offsets.eu.internal")
        guide_sites.grant_prefix(self.eu, "payments-")
        for topic in TOPICS:
            guide_sites.grant(self.eu, topic, is_hub=False)
            guide_sites.grant(self.hub, f"eu.{topic}", is_hub=True)

        addresses = {f"{name}:9092": getattr(self, name).login_bootstrap("login")[0] for name in ("eu", "hub")}
        (example,) = pages.code_blocks(pages.Page("docs/mirror-maker.md", addresses).sections[STEPS], "properties")
        settings = {"hub.producer.interceptor.classes": "Tracing", "hub->eu.emit.heartbeats.enabled": "false"}
        settings |= mirror_makers.QUICK_START | mirror_makers.single_replicas()

        def text_for(user):
            login = {f"{name}.{key}": value for name in ("eu", "hub") for key, value in scram_login(user).items()}
            return example + mirror_makers.properties_text(settings | login)

        process = mirror_makers.start_dedicated(text_for(COPIER))
        self.addCleanup(process.kill)
        text = text_for(secured.USER)
        self.replace("mm2.properties", text, process.log_tail, lambda: process.terminate(merging.TIMEOUT))

    def test_a_connector_of_a_distributed_worker_is_replaced(self):
        self.start_clusters(kafka.Cluster("3.9.2"), kafka.Cluster("4.4.0"))
        worker = mirror_makers.Worker(self.hub)
        self.addCleanup(worker.process.kill)
        config = {
            "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
            "source.cluster.alias": "eu",
            "target.cluster.alias": "hub",
            "source.cluster.bootstrap.servers": self.eu.bootstrap[0],
            "target.cluster.bootstrap.servers": self.hub.bootstrap[0],
            "topics": "orders, payments-.*",
            "replication.factor": "1",
            "offset-syncs.topic.replication.factor": "1",
            "producer.override.interceptor.classes": "Tracing",
        }
        exported = worker.add("eu-to-hub", config)
        options = "--offsets-topic connect-offset"
        self.replace("connector.json", exported, worker.process.log_tail, lambda: worker.stop("eu-to-hub"), options)


if __name__ == "__main__":
    unittest.main()
