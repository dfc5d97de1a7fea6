"""Messages about groups, quotas and ACLs, in the form of kafka_messages.py."""

MESSAGES = {}


def _api(name: str, key: int, newest: int, flexible: int, request: str, response: str) -> None:
    MESSAGES[name] = (key, newest, flexible, request, response)


_api("OffsetCommit", 8, 9, 8, """
group_id string
generation_id int32 1+ = -1
member_id string 1+
group_instance_id string 7+ null 7+ = null
retention_time_ms int64 2-4 = -1
topics []
  name string
  partitions []
    partition_index int32
    committed_offset int64
    committed_leader_epoch int32 6+ = -1
    commit_timestamp int64 1 = -1
    committed_metadata string null 0+
""", """
throttle_time_ms int32 3+
topics []
  name string
  partitions []
    partition_index int32
    error_code int16
""")

_api("OffsetFetch", 9, 7, 6, """
group_id string
topics [] null 2+ = null
  name string
  partition_indexes []int32
require_stable bool 7+
""", """
throttle_time_ms int32 3+
topics []
  name string
  partitions []
    partition_index int32
    committed_offset int64
    committed_leader_epoch int32 5+ = -1
    metadata string null 0+
    error_code int16
error_code int16 2+
""")
