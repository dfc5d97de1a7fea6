"""Production events that must not leave a copy silently wrong, on real clusters.

The tests are in replication_cases/. Their classes are derived here so that they form one module and share brokers.

    python3 -m unittest tests.end_to_end.mirror.test_replication_cases -k GroupOffsets -k foreign_writes

MIRRORPID_LONG=1 adds the slow ones. MIRRORPID_CASE_TIMEOUT=SECONDS limits each wait for the mirror.
"""

import unittest

from tests.end_to_end.mirror.replication_cases import (
    client_behavior,
    deletion,
    fairness,
    group_offsets,
    log_changes,
    membership,
    operations,
    padding,
    readiness,
    released_interface,
    reporting,
    request_counts,
    seeding,
    topic_records,
    topic_settings,
)


class ClientBehavior(client_behavior.Cases):
    pass


class Deletion(deletion.Cases):
    pass


class Fairness(fairness.Cases):
    pass


class GroupOffsets(group_offsets.Cases):
    pass


class LogChanges(log_changes.Cases):
    pass


class Membership(membership.Cases):
    pass


class Operations(operations.Cases):
    pass


class Padding(padding.Cases):
    pass


class Readiness(readiness.Cases):
    pass


class ReleasedInterface(released_interface.Cases):
    pass


class Reporting(reporting.Cases):
    pass


class RequestCounts(request_counts.Cases):
    pass


class Seeding(seeding.Cases):
    pass


class TopicRecords(topic_records.Cases):
    pass


class TopicSettings(topic_settings.Cases):
    pass


if __name__ == "__main__":
    unittest.main()
