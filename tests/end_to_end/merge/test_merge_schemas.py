"""Two sites and a hub with an Apicurio Registry each, real serializers, and the example of docs/schemas.md."""

import contextlib
import json
import re
import signal
import subprocess
import unittest

from tests.end_to_end import admin, kafka, pages, programs
from tests.end_to_end.merge import apicurio, merging, serializers
from tests.end_to_end.merge.commands import PROBLEM, Merge
from tests.end_to_end.merge.merge_service import Service, entry
from tests.end_to_end.merge.merging import TIMEOUT
from tests.end_to_end.merge.mock_registry import MockRegistry
from tests.end_to_end.mirror_runs import end_offsets
from tests.support import mirrorpid
from tests.support.findings import problems_in
from tests.support.mirrorpid import Source
from tests.support.process import temporary_directory, wait_until

SITES = "eu", "us"
CLUSTERS = {name: kafka.Cluster("4.4.0") for name in (*SITES, "hub")}
HUB = CLUSTERS["hub"]
REGISTRIES = {}


def setUpModule():
    programs.check_built()
    for name in CLUSTERS:
        REGISTRIES[name] = apicurio.Apicurio()
        unittest.addModuleCleanup(REGISTRIES[name].close)
    kafka.start_all(list(CLUSTERS.values()))
    for name, cluster in CLUSTERS.items():
        unittest.addModuleCleanup(cluster.close)
        admin.coordinator(cluster, "any")
        REGISTRIES[name].wait_ready()


def stored(topic):
    return sum(filter(None, end_offsets(HUB, topic).values()))


def registry_flags(site):
    return "--source-registry", REGISTRIES[site].url, "--destination-registry", REGISTRIES["hub"].url


def hub_versions(subject):
    return REGISTRIES["hub"].get(f"subjects/{subject}/versions")


class Example:
    """The page's file, with another name for the topic `orders`. `urls` replace those of registries, and None removes
    one. `keys` are added to both merges."""

    def __init__(self, topic, urls=None, **keys):
        self.into = f"all-{topic}"
        text = pages.code_blocks(pages.Page(apicurio.PAGE, {"orders": topic}).text, "yaml")[0]
        for name, cluster in CLUSTERS.items():
            text = text.replace(f"{name}:9092", cluster.bootstrap[0])
            if url := (urls or {}).get(name, REGISTRIES[name].url):
                text = text.replace(f"https://{name}:8081", url)
            else:
                text = re.sub(rf',?\s+schema_registry: "?https://{name}:8081"?', "", text)
        added = "".join(f"    {key}: {json.dumps(value)}\n" for key, value in keys.items())
        self.file = temporary_directory("schemas-") / "mirrorpid.yaml"
        self.file.write_text(text.replace("    into:", f"{added}    into:"))

    def run(self, *words, exit_code=0):
        """Returns the output, and after a failure also the errors."""
        command = [mirrorpid.program(), *words, "--config", self.file]
        done = subprocess.run(command, input="", capture_output=True, text=True, timeout=TIMEOUT)
        if done.returncode != exit_code:
            raise AssertionError(f"{words}: exit code {done.returncode}\n{done.stdout}\n{done.stderr}")
        return done.stdout + (done.stderr if exit_code else "")

    @contextlib.contextmanager
    def serving(self):
        process = merging.start("serve", "--config", self.file)
        try:
            yield
            if process.terminate() != 0:
                raise AssertionError(f"exit code {process.exit_code} after SIGTERM")
        except Exception as error:
            error.add_note(process.log_tail())
            raise
        finally:
            process.kill()

    def wait_for(self, count):
        wait_until(lambda: stored(self.into) >= count, TIMEOUT, f"{count} records in {self.into}")


class Schemas(unittest.TestCase):
    def start_writer(self, site, topic, *options):
        writer = serializers.Orders("write", CLUSTERS[site], REGISTRIES[site], topic, "--site", site, *options)
        self.addCleanup(writer.kill)
        return writer

    def write(self, sites, topic, *options, partitions=2, configs=None):
        """Creates the topic with 20 records at each site, and returns them all."""
        for site in sites:
            CLUSTERS[site].create_topic(topic, partitions, configs)
        writers = [self.start_writer(site, topic, "--count", 20, *options) for site in sites]
        return [record for writer in writers for record in writer.result()]

    def assert_decodes(self, into, written, *options):
        """The hub has these records and no others, in the order of each site's partitions."""

        def by_origin(records):
            return sorted(records, key=lambda record: (record["key"]["site"], record["partition"]))

        reader = serializers.Orders("read", HUB, REGISTRIES["hub"], into, *options)
        self.addCleanup(reader.kill)
        self.assertEqual(by_origin(reader.result()), by_origin(written))

    def assert_verifies(self, example, count):
        report = json.loads(example.run("verify", "--format", "json"))
        verdicts = [verdict for merge in report["merges"] for verdict in merge["partitions"]]
        self.assertEqual([sum(one[key] for one in verdicts) for key in ("records", "wrong_schema")], [count, 0])

    def merge_through_a_schema_change(self, format_name):
        topic, options = f"{format_name}_orders", ("--format", format_name)
        for site in SITES:
            CLUSTERS[site].create_topic(topic, 2)
        codecs = zip(SITES, ("zstd", "none"), strict=True)
        writers = [self.start_writer(site, topic, *options, "--codec", codec) for site, codec in codecs]

        def wait_until_merged(field):
            """Until each site has written ten records with the field, and the hub has as many as were written then."""
            for one in writers:
                wait_until(lambda one=one: sum(field in new["value"] for new in one.records()) >= 10, TIMEOUT, field)
            example.wait_for(sum(len(writer.records()) for writer in writers))

        example = Example(topic)
        example.run("check", "--connect")
        with example.serving():
            wait_until_merged("price")
            for writer in writers:
                writer.send_signal(signal.SIGUSR1)
            wait_until_merged("discount")
            for writer in writers:
                writer.terminate()
            written = [record for writer in writers for record in writer.records()]
            example.wait_for(len(written))
        self.assert_decodes(example.into, written, *options)
        self.assertEqual(len(hub_versions(f"{example.into}-value")), 4)
        self.assert_verifies(example, len(written))

    def test_avro_with_swapped_fields_decodes_before_and_after_a_schema_change(self):
        self.merge_through_a_schema_change("avro")

    def test_json_schema_decodes_before_and_after_a_schema_change(self):
        self.merge_through_a_schema_change("json")

    def test_protobuf_with_an_import_decodes_before_and_after_a_schema_change(self):
        self.merge_through_a_schema_change("protobuf")
        self.assertEqual(len(hub_versions("protobuf_orders_money.proto")), 2)

    def test_avro_keys_decode_and_tombstones_stay_null_in_joined_batches_with_a_header(self):
        written = self.write(SITES, "profiles", "--keyed", configs={"cleanup.policy": "compact"})
        self.assertEqual(sum(record["value"] is None for record in written), 12)
        example = Example("profiles", origin_header="origin", accept="shared_keys")
        with example.serving():
            example.wait_for(len(written))
        self.assert_decodes(example.into, written, "--keyed")
        self.assertEqual(len(hub_versions("all-profiles-key")), 2)
        self.assert_verifies(example, len(written))

    def test_subjects_of_record_names_wait_until_they_are_declared_and_then_keep_their_names(self):
        written = self.write(["eu"], "events", "--record-names")
        words = "events", "--source-id", "eu", *registry_flags("eu")
        log = Merge(CLUSTERS["eu"], HUB, *words).once(exit_code=1)
        self.assertRegex(log, r"events-value .* events\.Order.*--translate-schemas.*code=schema_unknown")
        self.assertEqual(stored("events"), 0)

        declared = Merge(CLUSTERS["eu"], HUB, *words, "--translate-schemas", "events-value")
        declared.once()
        self.assert_decodes("events", written)
        self.assertEqual([one for one in REGISTRIES["hub"].get("subjects") if "events" in one], ["events.Order"])
        declared.verify()

    def test_verify_with_registries_finds_the_wrong_ids_of_a_merge_without_them(self):
        self.write(["us"], "untranslated")
        words = CLUSTERS["us"], HUB, "untranslated", "--source-id", "us"
        Merge(*words).once()
        Merge(*words).verify()
        subjects = REGISTRIES["hub"].get("subjects")
        checking = Merge(*words, *registry_flags("us"))
        self.assertEqual(checking.verdicts("wrong_schema", "reset_to", exit_code=PROBLEM), [(10, None)] * 2)
        self.assertCountEqual(REGISTRIES["hub"].get("subjects"), subjects)

    def test_verify_gives_no_verdict_on_a_translated_topic_without_its_registries(self):
        self.write(["eu"], "translated")
        words = CLUSTERS["eu"], HUB, "translated", "--source-id", "eu"
        Merge(*words, *registry_flags("eu")).once()
        Merge(*words, *registry_flags("eu")).verify()
        stopped = *registry_flags("eu")[:-1], MockRegistry().url
        for flags, cause in (((), "--source-registry"), (stopped, "destination")):
            with self.subTest(cause):
                merge = Merge(*words, *flags)
                output = merge.verify(exit_code=1)
                self.assertRegex(output, rf"(?s)\[unchecked\] translated.*{cause}")
                self.assertNotIn("position set", output)
                self.assertLessEqual(set(merge.verdicts("missing", "wrong_schema", exit_code=1)), {(0, 0)})

    def test_groups_move_finds_the_first_unread_record_in_a_joined_batch_even_without_the_registries(self):
        for site in SITES:
            CLUSTERS[site].create_topic("invoices")
        example = Example("invoices")
        with example.serving():
            for number, site in enumerate(SITES, 1):
                self.start_writer(site, "invoices", "--count", 20).result()
                example.wait_for(20 * number)
        stopped = Example("invoices", dict.fromkeys(CLUSTERS, MockRegistry().url))
        for group, file in (("billing", example), ("audit", stopped)):
            with self.subTest(group):
                admin.commit(CLUSTERS["eu"], group, "invoices", {0: 20})
                admin.commit(CLUSTERS["us"], group, "invoices", {0: 7})
                report = json.loads(file.run("groups", "move", "--groups", group, "--yes", "--format", "json"))
                self.assertEqual(report["groups"][0]["reread"], 0)
                self.assertEqual(admin.committed(HUB, group, example.into), {0: 27})

    def test_a_merge_through_a_listener_uses_the_registry_of_the_destination(self):
        written = self.write(["eu"], "listened")
        listener = Source("door", CLUSTERS["eu"].cluster_id)
        listener.choose_ports()
        through = {"bootstrap_servers": [f"127.0.0.1:{listener.listen_port}"]}
        merge = entry("eu", CLUSTERS["eu"], "listened", listener=through)
        merge["source"]["schema_registry"] = REGISTRIES["eu"].url
        service = Service(HUB, [merge], "__mirror_state_listened", [listener])
        service.extra["destination"] = {"bootstrap_servers": HUB.bootstrap, "schema_registry": REGISTRIES["hub"].url}
        with service:
            service.wait_for_status("eu", records=len(written))
            self.assertGreater(service.metrics().get("mirrorpid_api_requests_total", source="door", api="Produce"), 0)
        self.assert_decodes("listened", written)

    def test_the_commands_that_open_the_page_print_what_it_says(self):
        self.write(["eu"], "payments", partitions=1)
        addresses = {f"{name}:9092": cluster.bootstrap[0] for name, cluster in CLUSTERS.items()}
        addresses |= {f"https://{name}:8081": registry.url for name, registry in REGISTRIES.items()}
        shell = self.enterContext(contextlib.closing(pages.Shell(temporary_directory("schemas-"))))
        for command, sample in pages.opening_commands(apicurio.PAGE, addresses):
            shell.expect(command, sample)

    def test_check_tries_each_registry(self):
        self.write(SITES, "checked")
        self.assertNotIn("shared_registry", Example("checked").run("check", "--connect", "--format", "json"))
        without_path = REGISTRIES["hub"].url.removesuffix("/ccompat/v6")
        for urls, merges in (({"us": MockRegistry().url}, {"us"}), ({"hub": without_path}, set(SITES))):
            with self.subTest(*urls):
                output = Example("checked", urls).run("check", "--connect", "--format", "json", exit_code=1)
                problems = problems_in(json.loads(output.splitlines()[0]))
                self.assertEqual({one["merge"] for one in problems if one["code"] == "unreachable"}, merges)

    def test_check_fails_for_two_sources_without_registries(self):
        self.write(SITES, "shared")
        output = Example("shared", dict.fromkeys(CLUSTERS)).run("check", "--connect", "--format", "json", exit_code=3)
        self.assertEqual(output.count('"shared_registry"'), 1, output)
        self.assertIn("`schema_registry`", output)


if __name__ == "__main__":
    unittest.main()
