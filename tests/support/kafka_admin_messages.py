"""Messages about groups, partitions, quotas and ACLs, in the form of kafka_messages.py."""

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

_api("JoinGroup", 11, 5, 6, """
group_id string
session_timeout_ms int32 = 300000
rebalance_timeout_ms int32 1+ = 300000
member_id string
group_instance_id string 5+ null 5+ = null
protocol_type string = consumer
protocols []
  name string
  metadata bytes
""", """
throttle_time_ms int32 2+
error_code int16
generation_id int32
protocol_name string
leader string
member_id string
members []
  member_id string
  group_instance_id string 5+ null 5+ = null
  metadata bytes
""")

_api("SyncGroup", 14, 3, 4, """
group_id string
generation_id int32
member_id string
group_instance_id string 3+ null 3+ = null
assignments []
  member_id string
  assignment bytes
""", """
throttle_time_ms int32 1+
error_code int16
assignment bytes
""")

_api("ListGroups", 16, 5, 3, """
states_filter []string 4+
types_filter []string 5+
""", """
throttle_time_ms int32 1+
error_code int16
groups []
  group_id string
  protocol_type string
  group_state string 4+
  group_type string 5+
""")

_api("DescribeAcls", 29, 3, 2, """
resource_type_filter int8 = 1
resource_name_filter string null 0+ = null
pattern_type_filter int8 1+ = 3
principal_filter string null 0+ = null
host_filter string null 0+ = null
operation int8 = 1
permission_type int8 = 1
""", """
throttle_time_ms int32
error_code int16
error_message string null 0+ = null
resources []
  resource_type int8
  resource_name string
  pattern_type int8 1+ = 3
  acls []
    principal string
    host string
    operation int8
    permission_type int8
""")

_api("AlterClientQuotas", 49, 1, 1, """
entries []
  entity []
    entity_type string
    entity_name string null 0+
  ops []
    key string
    value float64
    remove bool
validate_only bool
""", """
throttle_time_ms int32
entries []
  error_code int16
  error_message string null 0+ = null
  entity []
    entity_type string
    entity_name string null 0+
""")

_api("DescribeShareGroupOffsets", 90, 0, 0, """
groups []
  group_id string
  topics [] null 0+ = null
    topic_name string
    partitions []int32
""", """
throttle_time_ms int32
groups []
  group_id string
  topics []
    topic_name string
    topic_id uuid
    partitions []
      partition_index int32
      start_offset int64
      leader_epoch int32
      error_code int16
      error_message string null 0+ = null
  error_code int16
  error_message string null 0+ = null
""")

_api("AlterShareGroupOffsets", 91, 0, 0, """
group_id string
topics []
  topic_name string
  partitions []
    partition_index int32
    start_offset int64
""", """
throttle_time_ms int32
error_code int16
error_message string null 0+ = null
responses []
  topic_name string
  topic_id uuid
  partitions []
    partition_index int32
    error_code int16
    error_message string null 0+ = null
""")

_api("DeleteAcls", 31, 3, 2, """
filters []
  resource_type int8
  resource_name string null 0+
  resource_pattern_type int8 1+ = 3
  principal string null 0+
  host string null 0+
  operation int8
  permission_type int8
""", """
throttle_time_ms int32
filter_results []
  error_code int16
  error_message string null 0+
  matching_acls []
    error_code int16
    error_message string null 0+
    resource_type int8
    resource_name string
    pattern_type int8 1+ = 3
    principal string
    host string
    operation int8
    permission_type int8
""")

_api("DescribeClientQuotas", 48, 1, 1, """
components []
  entity_type string
  match_type int8
  match string null 0+
strict bool
""", """
throttle_time_ms int32
error_code int16
error_message string null 0+
entries [] null 0+
  entity []
    entity_type string
    entity_name string null 0+
  values []
    key string
    value float64
""")

_api("CreatePartitions", 37, 3, 2, """
topics []
  name string
  count int32
  assignments [] null 0+ = null
    broker_ids []int32
timeout_ms int32 = 30000
validate_only bool
""", """
throttle_time_ms int32
results []
  name string
  error_code int16
  error_message string null 0+ = null
""")

_api("DeleteGroups", 42, 2, 2, """
groups_names []string
""", """
throttle_time_ms int32
results []
  group_id string
  error_code int16
""")

_api("AlterPartitionReassignments", 45, 0, 0, """
timeout_ms int32 = 60000
topics []
  name string
  partitions []
    partition_index int32
    replicas []int32 null 0+ = null
""", """
throttle_time_ms int32
error_code int16
error_message string null 0+ = null
responses []
  name string
  partitions []
    partition_index int32
    error_code int16
    error_message string null 0+ = null
""")
