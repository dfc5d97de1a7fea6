"""Under healthy workloads, every call of `status` is Ready, the metric agrees, and no shipped alert fires."""

import collections
import concurrent.futures
import json
import math
import subprocess
import threading
import time
import unittest

from tests.end_to_end import admin, copying, kafka
from tests.end_to_end.healthy_workloads import (
    LASTING_TOPICS,
    NIGHTLY_RECORDS,
    SHARED,
    STREAMS_INPUT,
    TRANSACTIONAL,
    Workloads,
)
from tests.end_to_end.merge.merge_service import entry
from tests.end_to_end.mirror.mirror_service import MirrorService
from tests.end_to_end.mirror.tiered_cluster import TieredCluster
from tests.end_to_end.mirror_runs import TIMEOUT, end_offsets
from tests.end_to_end.versions import extent
from tests.support import debian, mirrorpid

VERSION = "4.4.0"
SECONDS = extent("MIRRORPID_HEALTHY_SECONDS", 130, full=600)
FIRST_COPY_SECONDS_MAX = 30  # from the creation of a nightly topic
# librdkafka gives up the whole assignment when a subscribed topic is deleted, so nothing is copied until it rejoins.
REJOIN_SECONDS_MAX = 10  # from the deletion
BEHIND_SECONDS_MAX = 30  # for a standby that is ready, except behind an open transaction


def has_fault(mirror):
    """Whether an entry of /api/v1/status shows something that neither a new nor a deleted topic explains."""
    measured = [topic for topic in mirror["topics"] if topic["lag_known"] and topic["name"] != TRANSACTIONAL]
    return bool(
        mirror["troubled"]
        or mirror["refused_topics"]
        or any(group["state"] == "behind" for group in mirror["groups"])
        or any(topic["behind_seconds"] > BEHIND_SECONDS_MAX for topic in measured)
        or any(topic["state"] not in ("starting", "mirroring") for topic in mirror["topics"])
    )


def alert_test(scrapes):
    """For `promtool test rules`, of scrapes that are a second apart. Some alerts take longer to fire than the run
    lasts, so none may be pending either, except those that a new or deleted topic sets off."""
    series = collections.defaultdict(lambda: ["stale"] * len(scrapes))
    for index, samples in enumerate(scrapes):
        for name, labels, value in [*samples.all, ("up", {}, 1)]:
            pairs = "".join(f',{key}="{text}"' for key, text in labels.items())
            series[f'{name}{{job="mirrorpid",instance="a"{pairs}}}'][index] = f"{value:f}"
    alerts = ('alertstate="firing"', 'alertname!~"MirrorpidStandbyNotReady|MirrorpidMirrorProblem"')
    test = {
        "interval": "1s",
        "input_series": [{"series": name, "values": " ".join(values)} for name, values in series.items()],
        "promql_expr_test": [
            {"expr": f"sum by (alertname) (count_over_time(ALERTS{{{one}}}[1d]))", "eval_time": f"{len(scrapes)}s"}
            for one in alerts
        ],
    }
    rules = mirrorpid.REPOSITORY / "docker/monitoring/alerts.yaml"
    return {"rule_files": [str(rules)], "evaluation_interval": "5s", "tests": [test]}


class Healthy(unittest.TestCase):
    def setUp(self):
        self.promtool = debian.command("promtool", "prometheus")
        self.source, self.standby = TieredCluster(VERSION), kafka.Cluster(VERSION)
        kafka.start_all([self.source, self.standby])
        for cluster in (self.source, self.standby):
            self.addCleanup(cluster.close)
        self.service = MirrorService(self.standby, entry("standby", self.source, ".*", groups=[".*"]))
        self.stopping = threading.Event()
        self.began = math.inf  # the end of the first copy
        self.deleted_at = -math.inf  # the last nightly topic
        self.new_topics = {}  # when each nightly topic was created, until its first copy ends
        self.scrapes, self.durations, self.failures = [], [], []
        self.notes = collections.Counter()

    def is_copied(self, topic):
        self.new_topics.setdefault(topic, time.monotonic())
        if end_offsets(self.standby, topic) != {0: NIGHTLY_RECORDS} or self.service.obstacles():
            return False
        del self.new_topics[topic]
        self.deleted_at = time.monotonic()
        return True

    def has_new_topic(self):
        created = list(self.new_topics.values())
        return any(time.monotonic() < max(one, self.began) + FIRST_COPY_SECONDS_MAX for one in created)

    def record_failure(self, text):
        self.failures.append(f"after {time.monotonic() - self.began:.0f} s: {text}")
        print(self.failures[-1], flush=True)

    def check_status(self):
        called = time.monotonic()
        command = [mirrorpid.program(), "status", "--config", self.service.file, "--format", "json"]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT)
        self.durations.append(time.monotonic() - called)
        if done.returncode != 0 or not (status := json.loads(done.stdout))["ready"]:
            self.record_failure(f"status exits with {done.returncode}: {done.stdout} {done.stderr}")
        else:
            self.notes.update({note["code"] for note in status["mirrors"][0]["notes"]})

    def consume(self):
        """A group that has nothing to do with the transactions."""
        while not self.stopping.wait(2):
            admin.commit(self.source, "billing", SHARED, end_offsets(self.source, SHARED))

    def scrape(self):
        while not self.stopping.wait(self.began + len(self.scrapes) - time.monotonic()):
            had_new_topic = self.has_new_topic()
            self.scrapes.append(self.service.metrics())
            if not self.scrapes[-1]["mirrorpid_mirror_failover_ready"]:
                (mirror,) = self.service.status()["mirrors"]
                is_rejoining = time.monotonic() < self.deleted_at + REJOIN_SECONDS_MAX and not mirror["lag_known"]
                is_first_copy = (had_new_topic or self.has_new_topic()) and not mirror["problem"]
                is_excused = (is_rejoining or is_first_copy) and not has_fault(mirror)
                if not mirror["failover_ready"] and not is_excused:
                    self.record_failure(f"failover_ready is 0: {mirror['failover_obstacles']}")

    def has_first_copy(self):
        time.sleep(1)
        groups = (("billing", SHARED), ("counter", STREAMS_INPUT))
        return all(admin.committed(self.standby, *group) for group in groups) and not self.service.obstacles()

    def check_alerts(self):
        file = self.service.directory / "alerts_test.yaml"
        file.write_text(json.dumps(alert_test(self.scrapes)))
        done = subprocess.run([*self.promtool, "test", "rules", file], capture_output=True, text=True, timeout=TIMEOUT)
        if done.returncode != 0:
            self.record_failure(done.stdout + done.stderr)

    def test_the_standby_stays_ready(self):
        with Workloads(self.source, [], self.is_copied) as running, concurrent.futures.ThreadPoolExecutor() as pool:
            try:
                tasks = [pool.submit(self.consume)]
                self.enterContext(self.service)
                self.service.wait_for(self.has_first_copy, "the first copy")
                self.began = time.monotonic()
                tasks.append(pool.submit(self.scrape))
                end = self.began + SECONDS
                while time.monotonic() < end or not running.have_all_happened():
                    self.assertLess(time.monotonic(), end + TIMEOUT, "a workload has not happened")
                    running.check()
                    self.check_status()
                    time.sleep(1)
            finally:
                self.stopping.set()
            for task in tasks:
                task.result()

        self.check_status()
        zeros = sum(not samples["mirrorpid_mirror_failover_ready"] for samples in self.scrapes)
        print(f"{len(self.durations)} calls of up to {max(self.durations):.0f} s, with the notes {dict(self.notes)}")
        print(f"{running.transactions} long transactions, {len(running.deleted_topics)} nights")
        print(f"failover_ready was 0 in {zeros} of {len(self.scrapes)} samples", flush=True)
        self.check_alerts()
        code, output = copying.run("verify", self.source, self.standby, *LASTING_TOPICS)
        self.assertEqual(code, 0, output)
        self.assertEqual(self.scrapes[-1]["mirrorpid_mirror_expired_offsets_total"], 0)
        self.assertIn("offsets_held", self.notes)
        self.assertEqual(self.failures, [], self.service.process.log_tail(200))


if __name__ == "__main__":
    unittest.main()
