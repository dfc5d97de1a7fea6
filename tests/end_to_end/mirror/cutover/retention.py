"""The retention that a promotion restores deletes nothing that the source still has."""

import uuid

from tests.end_to_end import admin
from tests.end_to_end.mirror.cutover.suite import scenario
from tests.end_to_end.mirror.replication_cases import logs
from tests.support import kafka_batch

_LIMIT = 2 << 20  # bytes


def wait_for_retention(drill, site):
    """Waits until the leader of the first partition has begun and ended a retention check."""
    witness = f"expiring-{uuid.uuid4()}"
    site.create_topic(witness, configs={"retention.ms": logs.HOUR}, leaders=[site.leaders(drill.topic)[0]])
    for _ in range(3):  # the first check may have begun earlier, and the last may not have ended
        offset = site.append(witness, kafka_batch.build(logs.numbered(1), timestamp=logs.now() - logs.MONTH))
        drill.wait(lambda offset=offset: site.start_offset(witness, 0) == offset + 1, "a retention check")


def size(drill, site):
    return sum(path.stat().st_size for path in site.segments(drill.topic, 0, site.leaders(drill.topic)[0]))


@scenario("promote", long=["failover"])
def markers_above_the_size_limit_cost_no_records_after(drill, name):
    drill.create({"retention.bytes": _LIMIT, "segment.bytes": 1 << 20}, partitions=1)
    records = logs.numbered(1000)
    drill.written[0] += enumerate((key for key, _ in records), drill.a.produce(drill.topic, records))
    with admin.transaction(drill.a, drill.topic, commits=False) as transaction:
        drill.a.produce(drill.topic, logs.numbered(45_000, "aborted"), codec="gzip", **transaction)
    drill.write()
    drill.write()
    drill.once()
    drill.assertLess(size(drill, drill.a), 1 << 20)
    drill.assertGreater(size(drill, drill.b), _LIMIT + (1 << 20))
    (finding,) = (one for one in drill.report(name).json()["findings"] if one["code"] == "unrestored")
    drill.assertIn(str(_LIMIT), finding["message"])
    drill.assertGreater(int(drill.b.overrides(drill.topic)["retention.bytes"]), _LIMIT)
    wait_for_retention(drill, drill.b)
    drill.assert_failed_over()
    drill.turn()
    drill.call("reverse")
    drill.once()
    wait_for_retention(drill, drill.a)
    drill.assert_complete(drill.a)
    drill.assert_not_recopied()
