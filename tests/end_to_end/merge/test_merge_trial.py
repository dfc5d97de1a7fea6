"""The trial of listeners and merges, and their internal topics at a destination that refuses settings."""

import json
import re
import shlex
import subprocess
import unittest

from tests.end_to_end import admin, copying, kafka, log_events, secured, source_topics
from tests.end_to_end.merge import faulty_destinations as faulty
from tests.end_to_end.mirror.platforms import imitations
from tests.end_to_end.secured import CREATE, DELETE, DESCRIBE_CONFIGS, READ, WRITE
from tests.end_to_end.snapshots import files
from tests.end_to_end.versions import long_only
from tests.proxy.test_released import assert_keeps
from tests.support import mirrorpid
from tests.support.authority import Authority
from tests.support.findings import codes_of, full_text, problems_in, warnings_in
from tests.support.process import temporary_directory, wait_until

_TIMEOUT = 120  # seconds
_STATE, _POSITIONS, _SCRATCH = "__mirror_state", "__mirrorpid_merges", "__mirrorpid_trial_"
_STEPS = files.steps("check", "a trial of a listener and a merge")
_LITERAL, _PREFIXED = 3, 4

_authority = Authority()
# Each is the source of the tests that have the other as their destination.
_filtered = imitations.ImitatingCluster("4.4.0")
_secured = secured.SecuredCluster("4.4.0", _authority, 0, extra=secured.AUTHORIZER)


def setUpModule():
    _authority.issue("broker")
    for cluster in (_filtered, _secured):
        unittest.addModuleCleanup(cluster.close)
    kafka.start_all([_filtered, _secured])
    secured.allow(_secured, {secured.TOPIC: [READ]}, "User:*", "orders")  # it is merged into an open cluster
    for cluster, topic in ((_filtered, "payments"), (_secured, "orders")):
        cluster.create_topic(topic)
        records = source_topics.records(10)
        source_topics.produce(cluster, topic, records, producer_id=5, producer_epoch=0, base_sequence=0)


def _topics(cluster):
    names = (topic["name"] for topic in admin.call(cluster, "Metadata", 9, {"topics": None})["topics"])
    return {name for name in names if name != "__consumer_offsets"}


def _run(*arguments):
    command = [mirrorpid.program(), *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=_TIMEOUT, check=False)


def _listener():
    source = mirrorpid.Source("eu", _secured.cluster_id)
    source.choose_ports()
    return source


def _check(depth, destination, **keys):
    """(exit code, JSON)"""
    file = temporary_directory("trial-") / "config.yaml"
    file.write_text(json.dumps({"version": 1, "destination": destination, "state": {"partitions": 2}, **keys}))
    done = _run("check", "--config", file, depth, "--format", "json")
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)


def _is_compacted(configs):
    return configs.get("cleanup.policy") == "compact"


def _tried(result):
    return {row["step"]: row["result"] for row in result["trial"]}


def _shortfalls(result):
    return {step: outcome for step, outcome in _tried(result).items() if outcome != "works"}


def _text(findings, code):
    return full_text(finding for finding in findings if finding["code"] == code)


class FilteredCase(unittest.TestCase):
    def setUp(self):
        self.addCleanup(self.empty_the_destination)
        self.merge = {"name": "us", "source": {"bootstrap_servers": _secured.bootstrap}, "topics": ["orders"]}
        self.both = {"sources": [_listener().config()], "merges": [self.merge | {"pipelining": "on"}]}

    def empty_the_destination(self):
        _filtered.platform = imitations.ApacheKafka()
        for topic in _topics(_filtered) - {"payments"}:
            _filtered.delete_topic(topic)

    def check(self, platform, depth, **keys):
        _filtered.platform = platform
        destination = {"bootstrap_servers": _filtered.relayed.bootstrap, "cluster_id": _filtered.cluster_id}
        return _check(depth, destination, **keys)

    def trial(self, platform, **keys):
        exit_code, result = self.check(platform, "--trial", **(keys or self.both))
        wait_until(lambda: not any(_SCRATCH in topic for topic in _topics(_filtered)), _TIMEOUT, "the topics to go")
        return exit_code, result


class Steps(FilteredCase):
    def assert_fails(self, platform, step, detail=".", exit_code=3, skipped=()):
        """`detail` is a pattern for what the step must pass on from the broker, such as its numbers."""
        actual, result = self.trial(platform)
        self.assertEqual(_shortfalls(result), {step: "fails"} | dict.fromkeys(skipped, "skipped"), result["trial"])
        (row,) = (row for row in result["trial"] if row["step"] == step)
        self.assertRegex(row["detail"], detail)
        self.assertTrue(row["rules_out"])
        self.assertEqual(actual, exit_code, result)
        return result

    def test_create(self):
        platform = faulty.RefusesTopics(lambda configs, _: "cleanup.policy" not in configs)
        self.assert_fails(platform, "create", "Not allowed here", skipped=_STEPS[1 : _STEPS.index("state")])

    def test_a_broker_that_refuses_negative_ids_cannot_be_a_destination(self):
        result = self.assert_fails(faulty.RefusesNegativeIds(), "ids", "59", skipped=["runs"])
        self.assertIn("trial_failed", codes_of(problems_in(result)))

    @long_only
    def test_ids_that_are_deduplicated(self):
        self.assert_fails(faulty.DeduplicatesNegativeIds(), "ids", skipped=["runs"])

    @long_only
    def test_ids_that_lose_their_epoch(self):
        self.assert_fails(faulty.ResetsEpochs(), "ids", r"\b0\b.*\b7\b", skipped=["runs"])

    def test_refusal(self):
        self.assert_fails(faulty.ChecksNoBatch(), "refusal")

    def test_refusal_of_a_request_without_a_batch(self):
        self.assert_fails(faulty.AcknowledgesNoBatch(), "refusal")

    @long_only
    def test_refusal_with_an_error_that_the_proxy_does_not_know(self):
        self.assert_fails(faulty.RejectsWithAnotherError(), "refusal", r"\b87\b.*\b2\b")

    def test_recovery(self):
        self.assert_fails(faulty.LacksOffsetForLeaderEpoch(), "recovery", "OffsetForLeaderEpoch")

    def test_runs(self):
        self.assert_fails(faulty.DropsUnacknowledged(), "runs", r"\b0\b.*\b7\b")

    @long_only
    def test_runs_out_of_order(self):
        self.assert_fails(faulty.ReordersUnacknowledged(), "runs", r"\b9\b")

    def test_topic_id(self):
        self.assert_fails(faulty.LacksTopicIds(), "topic_id", exit_code=0)

    # With one broker, the state topic asks for one replica, and the positions' topic ends at the cluster's default.

    def test_state(self):
        platform = faulty.RefusesTopics(lambda configs, replicas: _is_compacted(configs) and replicas == 1)
        self.assert_fails(platform, "state", "Not allowed here")

    def test_positions(self):
        platform = faulty.RefusesTopics(lambda configs, replicas: _is_compacted(configs) and replicas != 1)
        result = self.assert_fails(platform, "positions", "Not allowed here")
        self.assertIn(f"--create --topic {_POSITIONS}", _text(problems_in(result), "own_topic_refused"))

    def test_remove(self):
        exit_code, result = self.check(faulty.KeepsTopics(), "--trial", **self.both)
        self.assertEqual((exit_code, _shortfalls(result)), (3, {"remove": "fails"}), result)
        named = re.findall(r"--delete --topic (\w+)", _text(problems_in(result), "trial_failed"))
        self.assertEqual(set(named), _topics(_filtered) - {"payments"})

    @long_only
    def test_internal_topics_that_are_not_compacted(self):
        _, result = self.trial(faulty.IgnoresCompaction())
        self.assertEqual(_shortfalls(result), {"state": "fails", "positions": "fails"}, result)


class Files(FilteredCase):
    def test_a_file_is_not_failed_by_what_it_does_not_need(self):
        cases = (
            (faulty.ChecksNoBatch(), {"merges": [self.merge]}, "refusal"),
            (faulty.DropsUnacknowledged(), {"merges": [self.merge]}, "runs"),
            (faulty.LacksOffsetForLeaderEpoch(), {"sources": self.both["sources"]}, "recovery"),
        )
        for platform, keys, step in cases:
            with self.subTest(step):
                exit_code, result = self.trial(platform, **keys)
                self.assertEqual((exit_code, _shortfalls(result)), (0, {step: "fails"}), result)
                self.assertIn(step, _text(warnings_in(result), "trial_limits"))

    def test_a_file_without_mirrors_gets_none_of_their_steps(self):
        exit_code, result = self.trial(imitations.MskServerless())
        self.assertEqual((exit_code, _shortfalls(result)), (0, {"state": "limited"}), result)
        self.assertEqual([row["step"] for row in result["trial"]], _STEPS)
        self.assertEqual(_topics(_filtered), {"payments"})

    @long_only
    def test_a_file_with_a_mirror_and_a_listener_gets_one_table(self):
        mirror = {"name": "one", "source": self.merge["source"], "topics": ["orders"]}
        exit_code, result = self.trial(faulty.RefusesNegativeIds(), sources=self.both["sources"], mirrors=[mirror])
        steps = [row["step"] for row in result["trial"]]
        self.assertEqual((len(steps), steps[0], steps[-1]), (len(set(steps)), "create", "remove"))
        self.assertEqual((exit_code, _tried(result)["markers"], _tried(result)["ids"]), (3, "works", "fails"), result)

    def test_a_merge_through_another_process_is_not_tried(self):
        with mirrorpid.Mirrorpid([_listener()], _filtered.bootstrap) as proxy:
            address = "{}:{}".format(*proxy.address("eu"))
            done = _run("merge", "--from", _secured.bootstrap[0], "--to", address, "orders", "--dry-run", "--trial")
            merge = self.merge | {"listener": {"bootstrap_servers": [address]}}
            exit_code, result = self.trial(imitations.ApacheKafka(), merges=[merge])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("[trial_not_run]", done.stderr)
        self.assertEqual((exit_code, result["trial"]), (0, []), result)
        self.assertIn("trial_not_run", codes_of(warnings_in(result)))


class DryRun(FilteredCase):
    def dry_run(self, *arguments):
        return copying.run("merge", _secured, _filtered.relayed, *arguments, "--dry-run")

    def test_it_keeps_its_json_and_leaves_nothing_behind(self):
        clusters = "--from", _secured.bootstrap[0], "--to", _filtered.bootstrap[0]
        done = _run("merge", *clusters, "orders", "--dry-run", "--trial", "--format", "json")
        result = json.loads(done.stdout)
        self.assertEqual((done.returncode, _tried(result)), (0, dict.fromkeys(_STEPS, "works")), result)
        assert_keeps(self, "merge --dry-run --trial", result)
        wait_until(lambda: _topics(_filtered) == {"payments"}, _TIMEOUT, "the scratch topics to go")

    def test_it_fails_for_a_pattern_without_a_match_and_for_a_refused_state_topic(self):
        exit_code, output = self.dry_run("ordres")
        self.assertEqual((exit_code, "error: [unmatched]" in output), (1, True), output)
        _filtered.platform = faulty.RefusesTopics(lambda configs, _: _is_compacted(configs))
        exit_code, output = self.dry_run("orders")
        self.assertEqual((exit_code, "error: [own_topic_refused]" in output), (3, True), output)

    def test_it_has_the_findings_of_check_for_the_same_faults(self):
        platform = faulty.RefusesTopics(lambda configs, _: _is_compacted(configs))
        exit_code, checked = self.check(platform, "--connect", merges=[self.merge], state={})
        # One is from the checks of the merge, and one from those of the state topic.
        self.assertIn(_POSITIONS, _text(problems_in(checked), "own_topic_refused"))
        self.assertIn(_STATE, _text(problems_in(checked), "own_topic_refused"))
        for finding in checked["findings"]:
            finding.pop("merge", None)  # on a command line it has no name

        clusters = "--from", _secured.bootstrap[0], "--to", _filtered.relayed.bootstrap[0]
        done = _run("merge", *clusters, "orders", "--dry-run", "--format", "json")
        self.assertEqual((done.returncode, json.loads(done.stdout)["findings"]), (exit_code, checked["findings"]))


class RefusedSettings(FilteredCase):
    def proxy(self):
        state = {"state": {"partitions": 2}}
        return mirrorpid.Mirrorpid([_listener()], _filtered.relayed.bootstrap, state, cluster_id=_filtered.cluster_id)

    def test_a_merge_creates_its_topics_without_the_settings_that_they_can_do_without(self):
        self.assertEqual(self.check(imitations.MskServerless(), "--connect", **self.both)[0], 0)
        exit_code, log = copying.run("merge", _secured, _filtered.relayed, "orders", "--once", "--group", "serverless")
        self.assertEqual((exit_code, _filtered.end_offset("orders", 0)), (0, 10), log)
        self.assertIn("delete.retention.ms, min.insync.replicas, unclean.leader.election.enable", log)
        for topic in (_STATE, _POSITIONS):
            self.assertEqual(admin.configs(_filtered, topic)["cleanup.policy"], "compact")

    def test_the_proxy_drops_only_the_setting_that_is_refused(self):
        _filtered.platform = faulty.RefusesTopics(lambda configs, _: "min.insync.replicas" in configs)
        with self.proxy() as proxy:
            wait_until(lambda: f" {log_events.SERVING} " in proxy.process.log(), _TIMEOUT, "the start")
            self.assertRegex(proxy.stop(), r" warning .* configs=min.insync.replicas\n")

    def test_a_long_expiration_cannot_do_without_its_setting(self):
        state = {"producer_id_expiration": "48h"}
        exit_code, result = self.check(imitations.MskServerless(), "--connect", **self.both, state=state)
        self.assertEqual(exit_code, 3, result)
        self.assertIn("--config delete.retention.ms=172800000", _text(problems_in(result), "own_topic_refused"))

    def test_check_and_the_start_say_what_to_create_and_then_pass(self):
        platform = faulty.RefusesTopics(lambda configs, _: _is_compacted(configs))
        exit_code, result = self.check(platform, "--connect", **self.both)
        self.assertEqual(exit_code, 3, result)
        refusals = _text(problems_in(result), "own_topic_refused")
        command = re.search(rf"`(kafka-topics.sh [^`]*{_STATE}.*?)`", refusals)[1]
        proxy = self.proxy()
        self.addCleanup(proxy.close)
        proxy.launch(fresh_ports=True)
        self.assertIn(command, proxy.wait_for_end(_TIMEOUT, exit_code=1))

        words = shlex.split(command)
        option = dict(zip(words, words[1:], strict=False))
        configs = dict([option["--config"].split("=")])
        _filtered.create_topic(option["--topic"], int(option["--partitions"]), configs)
        exit_code, result = self.trial(platform)
        self.assertEqual((exit_code, _shortfalls(result)), (3, {"positions": "fails"}), result)
        with self.proxy() as proxy:
            wait_until(lambda: f" {log_events.SERVING} " in proxy.process.log(), _TIMEOUT, "the start")


class WithoutTopicIds(FilteredCase):
    def listeners(self, **regions):
        sources = [mirrorpid.Source(name, f"id-of-{name}", extra={"region": one}) for name, one in regions.items()]
        for source in sources:
            source.choose_ports()
        return sources

    def problems(self, platform, **regions):
        sources = [source.config() for source in self.listeners(**regions)]
        exit_code, result = self.check(platform, "--connect", sources=sources)
        self.assertEqual(exit_code, 3 if problems_in(result) else 0, result)
        problems = problems_in(result)
        return [(one["code"], one["message"].split()[1], re.findall("`(.*?)`", one["remedy"])) for one in problems]

    def test_check_fails_for_a_listener_that_shares_its_region_in_the_file_or_the_state_topic(self):
        older, keys = faulty.LacksTopicIds(), ["region"]
        self.assertEqual(self.problems(older, eu=7, us=7), [("no_topic_ids", "us", keys)])
        self.assertEqual(self.problems(older, eu=7, us=8), [])
        self.assertEqual(self.problems(imitations.ApacheKafka(), eu=7, us=7), [])

        with mirrorpid.Mirrorpid(self.listeners(eu=7, us=7), _filtered.bootstrap, {"state": {"partitions": 2}}):
            pass
        self.assertEqual(self.problems(older, asia=7, eu=7), [("no_topic_ids", "asia", keys)])
        self.assertEqual(self.problems(faulty.EmptyTopicIds(), asia=7), [("no_topic_ids", "asia", keys)])
        self.assertEqual(self.problems(older, us=7, eu=7), [("no_topic_ids", "us", [*keys, "cluster_id"])])

    @long_only
    def test_a_merge_takes_salts_without_them(self):
        merges = [self.merge | {"name": name, "source_id": name, "region": 7} for name in ("eu", "us")]
        for merge in merges:
            merge |= {"batches": "keep", "into": f"{merge['name']}.orders", "group": f"no-ids-{merge['name']}"}
        exit_code, result = self.check(faulty.LacksTopicIds(), "--connect", merges=merges)
        self.assertEqual(exit_code, 0, result)
        with mirrorpid.Mirrorpid([], _filtered.relayed.bootstrap, {"state": {"partitions": 2}, "merges": merges}):
            ids = set()
            for topic in ("eu.orders", "us.orders"):
                wait_until(lambda t=topic: t in _topics(_filtered) and _filtered.end_offset(t, 0), _TIMEOUT, topic)
                ids |= {batch.producer_id for batch in _filtered.raw_batches(topic, 0)}
        self.assertEqual(len(ids), 2)


class Replicas(unittest.TestCase):
    @long_only
    def test_a_default_of_one_replica_below_the_minimum_in_sync(self):
        settings = {"default.replication.factor": 1, "min.insync.replicas": 2}
        hub = self.enterContext(kafka.Cluster("3.6.2", nodes=3, extra=settings))
        merge = {"name": "us", "source": {"bootstrap_servers": _filtered.bootstrap}, "topics": ["payments"]}
        exit_code, result = _check("--trial", {"bootstrap_servers": hub.bootstrap}, merges=[merge])
        self.assertEqual((exit_code, _tried(result)), (0, dict.fromkeys(_STEPS, "works")), result)


class Permissions(unittest.TestCase):
    def allow(self, hub, name, pattern, *operations):
        acl = {"resource_type": secured.TOPIC, "resource_name": name, "resource_pattern_type": pattern}
        acl |= {"principal": f"User:{secured.USER}", "host": "*", "permission_type": secured.ALLOW}
        admin.call(hub, "CreateAcls", 3, {"creations": [acl | {"operation": one} for one in operations]})

    def assert_passes_with_the_manuals_acls(self, hub):
        client = {key: str(value) for key, value in secured.librdkafka_properties("login", _authority).items()}
        del client["ssl.ca.location"]
        destination = {"bootstrap_servers": hub.login_bootstrap("login"), "client": client}
        destination["cluster_id"] = hub.cluster_id
        merge = {"name": "us", "source": {"bootstrap_servers": _filtered.bootstrap}, "topics": ["payments"]}
        before = _topics(hub)

        def check_until(is_expected):
            """The broker learns of an ACL a moment after the controller."""

            def attempt():
                outcome = _check("--trial", destination, sources=[_listener().config()], merges=[merge])
                return is_expected(*outcome) and outcome

            return wait_until(attempt, 60, "the ACLs to take effect")

        self.allow(hub, "payments", _LITERAL, CREATE, READ, WRITE, DESCRIBE_CONFIGS)
        self.allow(hub, _STATE, _LITERAL, CREATE, READ, WRITE, DESCRIBE_CONFIGS)
        self.allow(hub, "__mirrorpid_", _PREFIXED, CREATE, READ, WRITE)
        missing = "--operation Delete --operation DescribeConfigs --topic"
        exit_code, result = check_until(lambda _, result: missing in _text(problems_in(result), "not_permitted"))
        self.assertEqual((exit_code, result["trial"], len(problems_in(result))), (3, [], 1), result)
        self.assertIn(f"--topic {_SCRATCH} --resource-pattern-type prefixed", full_text(problems_in(result)))

        self.allow(hub, _SCRATCH, _PREFIXED, DELETE, DESCRIBE_CONFIGS)
        exit_code, result = check_until(lambda _, result: result["trial"])
        self.assertEqual((exit_code, _tried(result)), (0, dict.fromkeys(_STEPS, "works")), result)
        wait_until(lambda: _topics(hub) == before, _TIMEOUT, "the scratch topics to go")

    def test_kafka_4_4(self):
        self.assert_passes_with_the_manuals_acls(_secured)

    @long_only
    def test_kafka_3_6(self):
        hub = secured.SecuredCluster("3.6.2", _authority, 0, extra=secured.AUTHORIZER)
        self.assert_passes_with_the_manuals_acls(self.enterContext(hub))


if __name__ == "__main__":
    unittest.main()
