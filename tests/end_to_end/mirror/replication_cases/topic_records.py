"""The records at the destination that say which source topic each copy belongs to."""

import json

from tests.end_to_end import admin, secured
from tests.end_to_end.mirror.replication_cases import clusters, logs
from tests.end_to_end.mirror.replication_cases.case import Case

RECORDS_TOPIC = "__mirrorpid_topics"


class Cases(Case):
    def topic_records(self):
        """{destination topic: latest value}"""
        return {
            record.key.decode(): record.value
            for partition in self.destination.leaders(RECORDS_TOPIC)
            for record in logs.read(self.destination, RECORDS_TOPIC, partition)
        }

    def copy_without_permission(self):
        self.create_source()
        self.destination.deny(secured.TOPIC, RECORDS_TOPIC, clusters.ALL_OPERATIONS, clusters.SECOND_USER)
        self.authenticate(clusters.SECOND_USER)
        return self.once()

    def test_a_copy_has_a_topic_record_under_its_destination_name(self):
        self.create_source()
        self.once("--prefix", "copy.")
        records = self.topic_records()
        self.assertIn(f"copy.{self.topic}", records)
        value = records[f"copy.{self.topic}"].decode()
        self.assertIsInstance(json.loads(value), dict)
        self.assertIn(self.source.cluster_id, value)
        self.assertEqual(admin.configs(self.destination, RECORDS_TOPIC)["cleanup.policy"], "compact")

    def test_copying_works_without_permission_for_topic_records(self):
        log = self.copy_without_permission()
        self.assert_copied()
        self.verify("--group", self.mirror_group)  # no topic record says that this group is the mirror's
        self.assertNotIn(self.topic, self.topic_records())
        self.assert_warning(log, RECORDS_TOPIC)

    def test_an_adopted_copy_gets_a_topic_record_and_keeps_its_log_start(self):
        self.copy_without_permission()
        logs.delete_records(self.source, self.topic, 90)
        self.authenticate()
        self.assert_warning(self.once(), "follow_log_start")
        self.assertIn(self.topic, self.topic_records())
        self.once()  # finds a record now, which must not turn following on
        self.assertEqual(self.destination.start_offset(self.topic, 0), 0)
