// What the releases from 47118d9 (0.3) to 9017bb2 (0.11) stored in real clusters. CHANGELOG.md promises that it
// stays readable, so never change these bytes.
#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "mapping/topic_id.hpp"
#include "mapping/translation.hpp"
#include "proxy/jobs/copy/reading/context.hpp"
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/mirror/lifecycle/gaps.hpp"
#include "proxy/jobs/mirror/lifecycle/group_journal.hpp"
#include "proxy/jobs/mirror/lifecycle/reports.hpp"
#include "proxy/jobs/mirror/lifecycle/safe_offsets.hpp"
#include "proxy/jobs/mirror/lifecycle/topic_list.hpp"
#include "proxy/jobs/switching/journal/formats.hpp"
#include "proxy/jobs/switching/journal/journal.hpp"
#include "proxy/jobs/switching/journal/state.hpp"
#include "proxy/kafka/client/types.hpp"
#include "proxy/state/topic/backup_file.hpp"
#include "proxy/state/topic/settings.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/hex.hpp"

namespace proxy::released_formats_test {
namespace {

constexpr std::string_view released_commit_state =
    R"({"version":1,"term":0,"step":17,"first_cluster":"Sy8gAxHabo7Xuay95MhsGQ","active":"Sy8gAxHabo7Xuay95MhsGQ",)"
    R"("phase":"commit","tables":null,"transaction_version":0,"former":"","former_fenced":true,)"
    R"("attempt":{"id":"40017361bf28af45","from":"Sy8gAxHabo7Xuay95MhsGQ","to":"S1sL9sqfh8y61eN88v_x9A",)"
    R"("began_at":1798316608720,"failover":false,"may_be_fenced":true,"fence":{"term":1,)"
    R"("name":"fence-40017361bf28af45-d262f69b","chunks":1,"crc32c":3529701019},"tables":{"term":1,)"
    R"("name":"tables-40017361bf28af45-39347cce","chunks":1,"crc32c":959741134},"cancelled":""}})";
constexpr std::string_view released_failover_state =
    R"({"version":1,"term":1,"step":0,"first_cluster":"S2KTeZuAl2Z-sN1KUHlbbw","active":"SxTVJvso5yXKCP3T2OfbdA",)"
    R"("phase":"open","tables":{"term":1,"name":"tables-1583a24244313c58-f83f1823","chunks":1,"crc32c":4164884515},)"
    R"("transaction_version":0,"former":"S2KTeZuAl2Z-sN1KUHlbbw","former_fenced":false,)"
    R"("attempt":{"id":"1583a24244313c58","from":"S2KTeZuAl2Z-sN1KUHlbbw","to":"SxTVJvso5yXKCP3T2OfbdA",)"
    R"("began_at":1798316676273,"failover":true,"may_be_fenced":false,"fence":null,"tables":{"term":1,)"
    R"("name":"tables-1583a24244313c58-f83f1823","chunks":1,"crc32c":4164884515},"cancelled":""}})";
constexpr std::string_view released_heartbeat =
    R"({"version":1,"id":"aed2efe02c093baf","replica":true,"name":"vm/14630","heartbeat":49,"term":1,"step":1,)"
    R"("standby":"S2KTeZuAl2Z-sN1KUHlbbw",)"
    R"("problems":["cannot fetch destination metadata: 127.0.0.1:28481: cannot connect: Connection refused"],)"
    R"("mechanisms":[],"transaction_version_2":false,"activity":""})";
constexpr std::string_view released_fence =
    R"({"version":1,"topics":[{"name":"batch-job","partitions":1,"owner":"7923209590375400047",)"
    R"("max_message_bytes":"1048588","override":false,"flush_ms":"","has_owner":true,)"
    R"("has_acl":false},{"name":"librdkafka-in","partitions":2,"owner":"7862784730669589237",)"
    R"("max_message_bytes":"1048588","override":false,"flush_ms":"","has_owner":true,)"
    R"("has_acl":false},{"name":"librdkafka-transform","partitions":2,"owner":"7878747738296633791",)"
    R"("max_message_bytes":"1048588","override":false,"flush_ms":"","has_owner":true,"has_acl":false}]})";
constexpr std::string_view released_switch_tables =
    "000100000003000962617463682d6a6f6293bdb123d5454e5db044c528c5e8e360ac7d972068d54442894ed2a1d898fdf1000d6c69627264"
    "6b61666b612d696e7aacb5150a4f4ab49e2626043c6853d64758ff51b9d9444ab4c3b3244e18656000146c696272646b61666b612d747261"
    "6e73666f726d0a3630fb9d17446397fd6129d5ce1052d9b16819a65840e0a62267675f394be6000000034000000000000000000000000000"
    "0000000000000000000640000000000000020000000000000001000000000000000540000000000000030000000000000002000000000000"
    "0004000000064000000000000000000000010000000000000000000003637fffffffffffffff400000000000000000000001000000010000"
    "0000000003637fffffffffffffff400000000000000100000001000000000000000000000421000001a2b40f227540000000000000010000"
    "0001000000010000000000000421000001a2b40f22754000000000000002000000020000000000000000000006537fffffffffffffff4000"
    "000000000002000000020000000100000000000006527fffffffffffffff00000000";
constexpr std::string_view released_failover_tables =
    "000100000002000962617463682d6a6f62ca82fbdfd3334a39890851d59add9355931c609ba5004f20b5f4c2bce603d49e000d6c69627264"
    "6b61666b612d696e829be38f4cb34541b9678b35988464496364ae58615841878950aa649384f2a400000000000000000000000300000000"
    "0000000000000001000000000000000000000001000000000000000100000000000000470000000100000001000000010000000000000047";
constexpr std::string_view released_topic_record =
    R"({"version":1,"state":"promoted","source_cluster_id":"Sy8gAxHabo7Xuay95MhsGQ",)"
    R"("source_topic":"librdkafka-transform","source_topic_id":"CjYw-50XRGOX_WEp1c4QUg",)"
    R"("destination_topic_id":"2bFoGaZYQOCmImdnXzlL5g","adopted":false,"follow_log_start":null,)"
    R"("initial_offsets":[],"seed_ends":[],"original_configs":{},"source_configs":{"min.insync.replicas":"1",)"
    R"("retention.bytes":"-1","retention.ms":"-1"},"mirror":{"group":"mirrorpid-S1sL9sqfh8y61eN88v_x9A",)"
    R"("groups":[".*"],"acls":false,"quotas":false,"name":"switch","source":["127.0.0.1:19779"]},"generation":0,)"
    R"("unfenced":{"value":"1048588","override":false,"flush_ms":"","owned":true,"acl":false},)"
    R"("cutover":{"offsets":[2406,2405],"timestamp":1798316620367},"retained_from":[],"promoted_starts":[0,0],)"
    R"("unrestored":{}})";
constexpr std::string_view released_report =
    R"({"version":1,"topic_id":"2bFoGaZYQOCmImdnXzlL5g","timestamp":1798316619982,"source_end":2406,)"
    R"("reached_timestamp":1798316619982,"holes":{"source":4.3E0,"destination":5.84E2,"falls_behind":false,)"
    R"("pipelining":true}})";

// Topic records of version 2, which 0.4 added.
constexpr std::string_view released_late_start_record =
    R"({"version":2,"state":"mirroring","source_cluster_id":"S62ZMbN-11ZrigEqOZVVSw","source_topic":"case-008",)"
    R"("source_topic_id":"3REmx7XPTa68oIqRlBPKYg","destination_topic_id":"aGeSvTtRT1uagrXEVI3eVQ","adopted":false,)"
    R"("follow_log_start":null,"initial_offsets":[100],"seed_ends":[],)"
    R"("original_configs":{"message.timestamp.after.max.ms":"3600000"},"source_configs":{"min.insync.replicas":"1",)"
    R"("retention.bytes":"-1","retention.ms":"604800000"},"mirror":{"group":"mirror-case-008","groups":[],)"
    R"("acls":false,"quotas":false,"name":"","source":["127.0.0.1:25045"]},"generation":0,"retained_from":[],)"
    R"("start_offsets":[100]})";
constexpr std::string_view released_reversed_record =
    R"({"version":2,"state":"mirroring","source_cluster_id":"S1qi3vUtu2sAR52bb6IyYQ","source_topic":"case-008",)"
    R"("source_topic_id":"aGeSvTtRT1uagrXEVI3eVQ","destination_topic_id":"3REmx7XPTa68oIqRlBPKYg","adopted":false,)"
    R"("follow_log_start":true,"initial_offsets":[],"seed_ends":[],"original_configs":{},"source_configs":{},)"
    R"("mirror":{"group":"mirror-case-008","groups":["app-case-008"],"acls":false,"quotas":false,"name":"",)"
    R"("source":["127.0.0.1:25391"]},"generation":1,"reversed_at":{"offsets":[105],"timestamp":1798546298802},)"
    R"("history_ends":[100]})";
// Not from a cluster: the first record, with the other keys that 0.4 added.
constexpr std::string_view released_backfill_record =
    R"({"version":2,"state":"backfilling","source_cluster_id":"S62ZMbN-11ZrigEqOZVVSw","source_topic":"case-008",)"
    R"("source_topic_id":"3REmx7XPTa68oIqRlBPKYg","destination_topic_id":"aGeSvTtRT1uagrXEVI3eVQ","adopted":false,)"
    R"("follow_log_start":null,"initial_offsets":[0],"seed_ends":[],)"
    R"("original_configs":{"message.timestamp.after.max.ms":"3600000"},"source_configs":{"min.insync.replicas":"1",)"
    R"("retention.bytes":"-1","retention.ms":"604800000"},"mirror":{"group":"mirror-case-008","groups":[],)"
    R"("acls":false,"quotas":false,"name":"","source":["127.0.0.1:25045"]},"generation":0,)"
    R"("replicas":{"assignment":[{"partition":0,"brokers":[2,3,1]}],"min_insync_replicas":"2"},)"
    R"("upstream":[{"cluster_id":"S2KTeZuAl2Z-sN1KUHlbbw","topic":"orders"}],"retained_from":[],"chained":true,)"
    R"("retention_lowered_at":1798546298802,"held_retention_ms":"604800000"})";

// What 0.5 added. tests/proxy/jobs/merge/merge_released_test.cpp has the formats of its merges.
constexpr std::string_view released_version_3_record =
    R"({"version":3,"state":"promoted","source_cluster_id":"SxH5-1tTxE0Rvhq2QkOb3g","source_topic":"case-006",)"
    R"("source_topic_id":"2W9KkY5oQr6DWrOUbseVTA","destination_topic_id":"st7qrmbWRJGBRuY1jJevjg","adopted":false,)"
    R"("follow_log_start":null,"initial_offsets":[],"seed_ends":[],)"
    R"("original_configs":{"message.timestamp.after.max.ms":"3600000"},"source_configs":{"min.insync.replicas":"1",)"
    R"("retention.bytes":"-1","retention.ms":"604800000"},"mirror":{"group":"mirror-case-006",)"
    R"("groups":["app-case-006"],"acls":false,"quotas":false,"name":"","source":["127.0.0.1:21815"],)"
    R"("hold_offsets":true},"generation":0,"released":true,"cutover":{"offsets":[100],"timestamp":1798707936143},)"
    R"("retained_from":[],"promoted_starts":[0],"unrestored":{}})";
constexpr std::string_view released_prepared_groups =
    R"({"version":1,"groups":[{"id":"librdkafka-classic",)"
    R"("placeholder":"mirrorpid-switch-62a86a53-c5e4-4274-a29a-924cc8724197","generation":1,)"
    R"("members":[{"former":12171350896525067105,"reserved":"mirrorpid-a08633fb-ffae-4daa-a47b-d3642f44650a",)"
    R"("instance":"","epoch":-1}],"spare":["mirrorpid-bafc9154-4e0b-447f-84fa-89d682a62a9b",)"
    R"("mirrorpid-b766704f-9ed3-4dc7-9e2a-9c84de0ee9aa"],"classic":true},{"id":"librdkafka-transform",)"
    R"("placeholder":"mirrorpid-switch-19b2c01a-bc58-419a-82c5-001159a0b7ea","generation":1,)"
    R"("members":[{"former":12182867874525732201,"reserved":"mirrorpid-1b342f01-6b42-494c-adc5-f84c93e0c72b",)"
    R"("instance":"","epoch":-1}],"spare":["mirrorpid-674623eb-562d-484d-8904-b76444c6f9a8",)"
    R"("mirrorpid-14a0f70f-7b6c-4ac2-947a-2987ca9f88d8"],"classic":true}]})";
// Of 0.4.
constexpr std::string_view released_pairing =
    R"({"version":1,"clusters":[{"id":"S21vdNqNRbzDEFO1lWBfCQ",)"
    R"("bootstrap_servers":["127.0.0.1:20983"]},{"id":"SxxBpbduYiRF0_50jRhORg",)"
    R"("bootstrap_servers":["127.0.0.1:30395"]}]})";
constexpr std::string_view released_carrying_state =
    R"({"version":1,"term":0,"step":5,"deployment":"24b2aa2df49d035a","first_cluster":"SxxBpbduYiRF0_50jRhORg",)"
    R"("active":"SxxBpbduYiRF0_50jRhORg","phase":"commit","tables":null,"transaction_version":2,"former":"",)"
    R"("former_fenced":true,"attempt":{"id":"9930b73c8e619783","from":"SxxBpbduYiRF0_50jRhORg",)"
    R"("to":"S21vdNqNRbzDEFO1lWBfCQ","began_at":1799177236317,"failover":false,"may_be_fenced":true,)"
    R"("fence":{"term":1,"name":"fence-9930b73c8e619783-edb7a70f","chunks":1,"crc32c":3988236047},)"
    R"("tables":{"term":1,"name":"tables-9930b73c8e619783-504377a0","chunks":1,"crc32c":1346598816},"cancelled":"",)"
    R"("paused":[],"earlier_fence":null,"unmoved":[],"groups":{"deferred":[],"carried":[5521933034022096886]},)"
    R"("handover":{"clean":1,"unclean":0,"names":[]}}})";
constexpr std::string_view released_leased_heartbeat =
    R"({"version":1,"id":"24b2aa2df49d035a","replica":true,"name":"vm/8447","heartbeat":76,"term":1,"step":2,)"
    R"("standby":"SxxBpbduYiRF0_50jRhORg",)"
    R"("problems":["it runs a later release than this command. Upgrade mirrorpid here"],"mechanisms":[],)"
    R"("transaction_version_2":false,"activity":"","standby_problems":[],"selection":"48518bb6","lease_ms":45000,)"
    R"("inquiry":"","report":{"term":0,"name":"clients-24b2aa2df49d035a-9453caba-a779f834","chunks":1,)"
    R"("crc32c":2809788468},"held":[]})";
// Of 0.5.
constexpr std::string_view released_checksums = R"({"version":1,"crc32c":[92951157,4166142921]})";
// With only the first of its `apis`.
constexpr std::string_view released_client_report =
    R"({"version":1,"members":[12171350896525067105,12182867874525732201],"producers":[1,2],"complete":true,)"
    R"("apis":[{"key":0,"lowest":10,"clients":["librdkafka-idempotent","librdkafka-transform"]}],"uses":[["",0,)"
    R"("librdkafka-in"],["",0,"librdkafka-transform"],["",2,"librdkafka-classic"],["",2,"librdkafka-transform"],["",)"
    R"(3,"librdkafka-transform"]],"sessions_ms":[[12171350896525067105,15000]],)"
    R"("poll_timeouts_ms":[[12171350896525067105,300000]],"request_size_max":1788,"connected_producers":[1,2],)"
    R"("writers":[{"topic":"librdkafka-in","producers":[0,1]},{"topic":"librdkafka-transform","producers":[2]}]})";
// From a cluster, with values filled in for the keys that only rare events set.
constexpr std::string_view released_descendant_record =
    R"({"version":1,"state":"mirroring","source_cluster_id":"SxH5-1tTxE0Rvhq2QkOb3g","source_topic":"case-006",)"
    R"("source_topic_id":"2W9KkY5oQr6DWrOUbseVTA","destination_topic_id":"st7qrmbWRJGBRuY1jJevjg","adopted":false,)"
    R"("follow_log_start":null,"initial_offsets":[],"seed_ends":[],)"
    R"("original_configs":{"message.timestamp.after.max.ms":"3600000"},"source_configs":{"min.insync.replicas":"1",)"
    R"("retention.bytes":"-1","retention.ms":"604800000"},"mirror":{"group":"mirror-case-006",)"
    R"("groups":["app-case-006"],"acls":false,"quotas":false,"name":"","source":["127.0.0.1:21815"],)"
    R"("hold_offsets":true,"starts_latest":true},"generation":0,"retained_from":[],)"
    R"("ancestors":[{"cluster_id":"S3jFyDDHlFeUSkkAMD7O0A","topic":"orders"}],"end_unconfirmed":true})";
constexpr std::string_view released_handover_state =
    R"({"version":1,"term":0,"step":6,"deployment":"4e21d3aecbf208ba","first_cluster":"SxDvVT08iQdeFiWWelfmZA",)"
    R"("active":"SxDvVT08iQdeFiWWelfmZA","phase":"commit","tables":null,"transaction_version":2,"former":"",)"
    R"("former_fenced":true,"recent":true,"obsolete":[{"topic":"old","cluster":"S3jFyDDHlFeUSkkAMD7O0A",)"
    R"("id":"st7qrmbWRJGBRuY1jJevjg","age_ms":5000}],"attempt":{"id":"6867cf0f49bdb3c0",)"
    R"("from":"SxDvVT08iQdeFiWWelfmZA","to":"S3jFyDDHlFeUSkkAMD7O0A","began_at":1798707803363,"failover":false,)"
    R"("may_be_fenced":false,"fence":{"term":1,"name":"fence-6867cf0f49bdb3c0-0a672f91","chunks":1,)"
    R"("crc32c":174534545},"tables":{"term":1,"name":"tables-6867cf0f49bdb3c0-8a8f7bf9","chunks":1,)"
    R"("crc32c":2324659193},"cancelled":"","paused":[],"earlier_fence":null,"members":{"term":1,)"
    R"("name":"members-6867cf0f49bdb3c0-4a935d3c","chunks":1,"crc32c":1251171644},"stops_copying":true,)"
    R"("fenced_topics":["librdkafka-in"],"standby_transactions":{"term":2,)"
    R"("name":"transactions-038a6de5bb5b68f2-4cb5477b","chunks":1,"crc32c":1286948731},"unmoved":[],)"
    R"("groups":{"deferred":[],"carried":[],"revoking":[1],"settle_ms":12000,"awaited":[2],"rebalance_due":true},)"
    R"("handover":{"clean":2,"unclean":0,"names":[]}}})";
constexpr std::string_view released_handover_heartbeat =
    R"({"version":1,"id":"038ba2b2dd39aeab","replica":true,"name":"vm/23607","heartbeat":47,"term":0,"step":1,)"
    R"("standby":"S3jFyDDHlFeUSkkAMD7O0A","problems":["it runs a later release than this command. Upgrade mirrorpid )"
    R"(here"],"mechanisms":[],"transaction_version_2":false,"activity":"","standby_problems":[],"selection":"",)"
    R"("topics":"48518bb6","lease_ms":10000,"inquiry":"d7fa39241ec874c0","report":{"term":0,)"
    R"("name":"clients-038ba2b2dd39aeab-20d8c6dd-783d7eb3","chunks":1,"crc32c":2017296051},"held":[1],)"
    R"("heard":[12182867874525732201],"left":[2],"revoked":[3],"faults":["no route"],"retired":true,)"
    R"("users":"0a672f91","login_failures":{"billing":"refused"},"logins_untested":1})";
// Not from a cluster.
constexpr std::string_view released_failover_note =
    R"({"version":1,"term":1,"step":4,"stale":["old"],"incomplete":["orders"]})";
constexpr std::string_view released_held_report =
    R"({"version":1,"topic_id":"2bFoGaZYQOCmImdnXzlL5g","timestamp":1798707936143,"source_end":2406,)"
    R"("reached_timestamp":1798707936143,"reread":10})";

// What 0.6 added. The backup has a registration, a claim and a salt.
constexpr std::string_view released_backup =
    "6d6972726f727069642073746174650a0001000000165337644a625878704958415a395a4c73514350546b51000000115f5f6d6972726f72"
    "7069645f73746174650000000005265c0000000001000000030000001a006468bceb6e00026575ee8ea862fe2dc108000000000000000100"
    "00000e000000000001000001a2d2be3c620000002600655aaa876e99b0417daf9c53c9dc6343fe00000000ee8ea862fe2dc1080000000000"
    "0000020000001e0000000265750000010000000000545d7cace519dfb2000001a2d2be429d0000002200035aaa876e99b0417daf9c53c9dc"
    "6343fe00000000000265750000010000000000000000160000545d7cace519dfb2036575000001a2d2be42bc007203c71e";
// Its `upstream_starts` are not from a cluster.
constexpr std::string_view released_steps_record =
    R"({"version":1,"state":"mirroring","source_cluster_id":"S7dJbXxpIXAZ9ZLsQCPTkQ","source_topic":"all",)"
    R"("source_topic_id":"WqqHbpmwQX2vnFPJ3GND_g","destination_topic_id":"DuAFk3SSQwSoLw7nwsx4Zw","adopted":false,)"
    R"("follow_log_start":null,"initial_offsets":[],"seed_ends":[],)"
    R"("original_configs":{"message.timestamp.before.max.ms":"9223372036854775040","retention.bytes":"1000000000"},)"
    R"("source_configs":{"min.insync.replicas":"1","retention.bytes":"1000000000","retention.ms":"-1"},)"
    R"("mirror":{"group":"mirrorpid-S55xFGdzsYdCWavjedv1jw","groups":[],"acls":false,"quotas":false,"name":"",)"
    R"("source":["127.0.0.1:22121"]},"generation":0,"upstream_starts":[2],"first_ends":[6],)"
    R"("source_steps":[{"from":"KcKxzOapQ26Dl9XJoWRoTQ","to":"WqqHbpmwQX2vnFPJ3GND_g","source_id":"eu",)"
    R"("group":"mirrorpid-merge-S7dJbXxpIXAZ9ZLsQCPTkQ-all"}],"retained_from":[]})";
// Not from a cluster.
constexpr std::string_view released_stuck_report =
    R"({"version":1,"topic_id":"2bFoGaZYQOCmImdnXzlL5g","timestamp":1798832017400,"source_end":6,)"
    R"("reached_timestamp":1798832017400,"problem":"not authorized","stuck":true,"missing_groups":["billing"]})";
constexpr std::string_view released_gaps =
    R"({"version":1,"source_cluster_id":"S7dJbXxpIXAZ9ZLsQCPTkQ","prefix":"eu.","group":"standby",)"
    R"("timestamp":1798832017400,"topics":{"orders":"overtaken","payments":"uncopied"}})";

// What 0.7 added.
constexpr std::string_view released_list_entry =
    R"({"version":1,"mirror":"94a8e877/once","timestamp":1798897769419,"state":"mirrored",)"
    R"("topic_id":"2JjnmwxLRsSB0MDJlbS4sg"})";
// Not from a cluster.
constexpr std::string_view released_transaction_report =
    R"({"version":1,"topic_id":"2bFoGaZYQOCmImdnXzlL5g","timestamp":1798897769200,"source_end":2,)"
    R"("reached_timestamp":1798897769200,"held_groups":["billing"],"stable_at":1798897766424})";

// What 0.8 added.
constexpr std::string_view released_awaiting_report =
    R"({"version":1,"topic_id":"tSlT92ueRUKVZp8cW43arA","timestamp":1798948866848,"source_end":101,)"
    R"("reached_timestamp":1798948865142,"stable_at":1798948867274,"awaited_offset":100})";
constexpr std::string_view released_deselected_entry =
    R"({"version":1,"mirror":"e8e9f1ef","timestamp":1798948867057,"state":"deselected",)"
    R"("topic_id":"QaB00zskRV6ZSYWRSMcWjw"})";

// What 0.11 added.
constexpr std::string_view released_bounds = R"({"version":1,"topics":{"MOKTz0YgQLeJ3SSKZfBeWg":[[0,33]]}})";
constexpr std::string_view released_ended_bounds_report =
    R"({"version":1,"id":"ended","term":0,"bounds":{"term":0,"name":"bounds-fe0f8b21-58952735","chunks":1,)"
    R"("crc32c":1486169909},"inquiry":"","final_before":0,"ended":true,"peers":null})";
constexpr std::string_view released_bounds_report =
    R"({"version":1,"id":"c877b3deed654522","term":0,"bounds":{"term":0,"name":"bounds-674ab698-33b662bc","chunks":1,)"
    R"("crc32c":867590844},"inquiry":"6bd09f8581fcaf88","final_before":1,"ended":false,)"
    R"("peers":{"b4d6da7c455f2ca2":"vm/4614","c877b3deed654522":"vm/4669"}})";
constexpr std::string_view released_bounded_heartbeat =
    R"({"version":1,"id":"c877b3deed654522","replica":true,"name":"vm/4669","heartbeat":36,"term":1,"step":2,)"
    R"("standby":"S3SmHlRtsJcu54eb5DbDWA","problems":[],"mechanisms":[],"transaction_version_2":false,"activity":"",)"
    R"("standby_problems":["cannot fetch destination metadata: 127.0.0.1:13252: cannot connect: Connection refused"],)"
    R"("selection":"","topics":"48518bb6","lease_ms":45000,"inquiry":"9ff3d7606abc598d","report":{"term":1,)"
    R"("name":"clients-c877b3deed654522-3f1b5888-9e8d1d3b","chunks":1,"crc32c":2660048187},"held":[],"heard":[],)"
    R"("left":[],"revoked":[],"faults":[],"retired":false,"users":"","login_failures":{},"logins_untested":0,)"
    R"("keeps_bounds":true})";
// From a cluster, with values filled in for the keys that only rare events set.
constexpr std::string_view released_gaps_state =
    R"({"version":1,"term":1,"step":0,"deployment":"16526d611fd3ea00","first_cluster":"S3SmHlRtsJcu54eb5DbDWA",)"
    R"("active":"S08SIEnoBnTI10MGL3-Aug","phase":"open","tables":{"term":1,"name":"tables-9b81f7fc2396f03b-20f08ead",)"
    R"("chunks":1,"crc32c":552636077},"transaction_version":2,"former":"S3SmHlRtsJcu54eb5DbDWA",)"
    R"("former_fenced":false,"recent":true,"obsolete":[],"attempt":{"id":"9b81f7fc2396f03b",)"
    R"("from":"S3SmHlRtsJcu54eb5DbDWA","to":"S08SIEnoBnTI10MGL3-Aug","began_at":1799519508831,"failover":true,)"
    R"("may_be_fenced":false,"fence":null,"tables":{"term":1,"name":"tables-9b81f7fc2396f03b-20f08ead","chunks":1,)"
    R"("crc32c":552636077},"cancelled":"","paused":[],"earlier_fence":null,"members":null,"stops_copying":false,)"
    R"("fenced_topics":[],"standby_transactions":null,"unmoved":[],"gaps":{"term":0,"open":true,)"
    R"("instances":["vm/4614"],"topics":["orders"]}}})";
constexpr std::string_view released_failed_record =
    R"({"version":3,"state":"promoted","source_cluster_id":"S3SmHlRtsJcu54eb5DbDWA","source_topic":"orders",)"
    R"("source_topic_id":"MOKTz0YgQLeJ3SSKZfBeWg","destination_topic_id":"8mkMM3LLSm21Jp1gL02Rsw","adopted":false,)"
    R"("follow_log_start":null,"initial_offsets":[],"seed_ends":[],)"
    R"("original_configs":{"message.timestamp.after.max.ms":"3600000"},"source_configs":{"min.insync.replicas":"1",)"
    R"("retention.bytes":"-1","retention.ms":"-1"},"mirror":{"group":"mirrorpid-S08SIEnoBnTI10MGL3-Aug","groups":[],)"
    R"("acls":false,"quotas":false,"name":"switch","source":["127.0.0.1:13252"],"hold_offsets":true,)"
    R"("skips_groups":true,"hidden_groups":true,"open_copy":true},"generation":0,"began_at":1799519483516,)"
    R"("first_ends":[3],"cutover":{"offsets":[3],"timestamp":1799519502001},"retained_from":[],"promoted_starts":[0],)"
    R"("unrestored":{},"upstream_ends":[2],"existed_before":true,"missed_tombstones":true,"failed_for":["may_skip"],)"
    R"("reversed":true})";
constexpr std::string_view released_throttled_report =
    R"({"version":1,"topic_id":"8mkMM3LLSm21Jp1gL02Rsw","timestamp":1799519491464,"source_end":3,)"
    R"("reached_timestamp":1799519491464,"problem":"diverged","stuck":true,"stopped":true,"remedy":"Copy it again",)"
    R"("throttled":true})";
constexpr std::string_view released_excluded_entry =
    R"({"version":1,"mirror":"730a4121","timestamp":1799519503699,"state":"deselected",)"
    R"("topic_id":"8mkMM3LLSm21Jp1gL02Rsw","excluded":true})";
constexpr std::string_view released_unacknowledged_report =
    R"({"version":1,"members":[],"producers":[],"complete":true,"apis":[],"uses":[],"unacknowledged":[["writer",0,)"
    R"("orders"]],"marker_readers":["reader"],"sessions_ms":[],"poll_timeouts_ms":[],"request_size_max":0,)"
    R"("connected_producers":[],"writers":[]})";

mapping::TopicId released_id(std::string_view text) {
  return mapping::TopicId::parse(text).value_or(mapping::TopicId());
}

std::string released_bytes(std::string_view hex) {
  std::string bytes;
  for (const auto byte : support::from_hex(hex)) bytes += static_cast<char>(byte);
  return bytes;
}

// Objects may gain keys, at any depth. The listed keys hold no data.
bool keeps_values(const boost::json::value& written, const boost::json::value& released) {
  if (!written.is_object() || !released.is_object()) return written == released;
  return std::ranges::all_of(released.get_object(), [&](const auto& entry) {
    if (std::set<std::string_view>{"version", "problems", "deferred", "carried", "rebalance_due"}.contains(entry.key()))
      return true;
    const auto* value = written.get_object().if_contains(entry.key());
    return value != nullptr && keeps_values(*value, entry.value());
  });
}

template <typename Parse>
void check_rewritten(std::string_view released, Parse parse) {
  using switching::serialize;
  const auto written = serialize(parse(released).value());
  CAPTURE(released, written);
  CHECK(keeps_values(boost::json::parse(written), boost::json::parse(released)));
}

}  // namespace

TEST_CASE("the states in a switch's journal of 0.3 are read whole") {
  const std::string a = "Sy8gAxHabo7Xuay95MhsGQ";
  const switching::Blob fence{{1}, "fence-40017361bf28af45-d262f69b", 1, 3529701019};
  const switching::Blob tables{{1}, "tables-40017361bf28af45-39347cce", 1, 959741134};
  const switching::State committed{.rank = {{0}, 17},
                                   .first_cluster = a,
                                   .active = a,
                                   .phase = switching::Phase::commit,
                                   .transaction_version = 0,
                                   .attempt = {.id = "40017361bf28af45",
                                               .from = a,
                                               .to = "S1sL9sqfh8y61eN88v_x9A",
                                               .began_at = 1798316608720,
                                               .may_be_fenced = true,
                                               .fence = fence,
                                               .tables = tables}};
  CHECK(switching::parse_switch_state(released_commit_state) == committed);
  CHECK(switching::describe_blob({1}, "fence-40017361bf28af45", std::string(released_fence)) == fence);
  CHECK(switching::describe_blob({1}, "tables-40017361bf28af45", released_bytes(released_switch_tables)) == tables);

  const std::string lost = "S2KTeZuAl2Z-sN1KUHlbbw";
  const std::string standby = "SxTVJvso5yXKCP3T2OfbdA";
  const switching::Blob cutovers{{1}, "tables-1583a24244313c58-f83f1823", 1, 4164884515};
  const switching::State failed_over{.rank = {{1}, 0},
                                     .first_cluster = lost,
                                     .active = standby,
                                     .phase = switching::Phase::open,
                                     .tables = cutovers,
                                     .transaction_version = 0,
                                     .attempt = {.id = "1583a24244313c58",
                                                 .from = lost,
                                                 .to = standby,
                                                 .began_at = 1798316676273,
                                                 .is_failover = true,
                                                 .tables = cutovers},
                                     .former = lost,
                                     .is_former_fenced = false};
  CHECK(switching::parse_switch_state(released_failover_state) == failed_over);
}

TEST_CASE("every phase of a switch of 0.3 is known") {
  const std::string phase =
      GENERATE("idle", "prepare", "settle", "drain", "hold", "commit", "open", "cancel", "cleanup");
  std::string text(released_commit_state);
  const std::string_view stored = "commit";
  const auto state = switching::parse_switch_state(text.replace(text.find(stored), stored.size(), phase));
  CHECK((state && to_string(state->phase) == phase));
}

TEST_CASE("an instance's heartbeat of 0.3 is read whole") {
  const switching::Member instance{
      .id = "aed2efe02c093baf",
      .name = "vm/14630",
      .heartbeat = 49,
      .confirmed = {{1}, 1},
      .standby = "S2KTeZuAl2Z-sN1KUHlbbw",
      .problems = {"cannot fetch destination metadata: 127.0.0.1:28481: cannot connect: Connection refused"}};
  CHECK(switching::parse_member(released_heartbeat) == instance);
}

TEST_CASE("the fenced topics of a switch of 0.3 are read whole") {
  const auto targets = switching::parse_fence(released_fence).value_or(cutover::Fence::Targets());
  REQUIRE(targets.size() == 3);
  CHECK(targets[1].name == "librdkafka-in");
  CHECK(targets[1].partitions == 2);
  CHECK(targets[1].owner == "7862784730669589237");
  CHECK(targets[1].original == TopicRecord::Unfenced{.value = "1048588", .has_owner = true});
}

TEST_CASE("the tables of a switch and of a failover of 0.3 are read whole") {
  const mapping::Translation::Tables switched{
      .topics = {{"batch-job", released_id("k72xI9VFTl2wRMUoxejjYA"), released_id("rH2XIGjVREKJTtKh2Jj98Q")},
                 {"librdkafka-in", released_id("eqy1FQpPSrSeJiYEPGhT1g"), released_id("R1j_UbnZREq0w7MkThhlYA")},
                 {"librdkafka-transform", released_id("CjYw-50XRGOX_WEp1c4QUg"),
                  released_id("2bFoGaZYQOCmImdnXzlL5g")}},
      .transactions = {{{0x4000000000000000}, {0}, 0, 6},
                       {{0x4000000000000002}, {1}, 0, 5},
                       {{0x4000000000000003}, {2}, 0, 4}},
      .sequences = {{{0x4000000000000000}, {1, 0}, 0, 867, mapping::Translation::no_end},
                    {{0x4000000000000000}, {1, 1}, 0, 867, mapping::Translation::no_end},
                    {{0x4000000000000001}, {1, 0}, 0, 1057, 1798317220469},
                    {{0x4000000000000001}, {1, 1}, 0, 1057, 1798317220469},
                    {{0x4000000000000002}, {2, 0}, 0, 1619, mapping::Translation::no_end},
                    {{0x4000000000000002}, {2, 1}, 0, 1618, mapping::Translation::no_end}}};
  CHECK(switching::parse_tables(released_bytes(released_switch_tables)) == switched);

  const mapping::Translation::Tables failed_over{
      .topics = {{"batch-job", released_id("yoL739MzSjmJCFHVmt2TVQ"), released_id("kxxgm6UATyC19MK85gPUng")},
                 {"librdkafka-in", released_id("gpvjj0yzRUG5Z4s1mIRkSQ"), released_id("Y2SuWGFYQYeJUKpkk4TypA")}},
      .cutovers = {{{0, 0}, {1}, 0}, {{1, 0}, {1}, 71}, {{1, 1}, {1}, 71}}};
  CHECK(switching::parse_tables(released_bytes(released_failover_tables)) == failed_over);
}

TEST_CASE("merge continues at a commit of 0.3, unless a topic has been recreated") {
  const TopicPartition partition{"orders", 0};
  const kafka::GroupOffsets commits{{partition, {100, "5CzrclmpAikwkumzY3YCFw"}}};
  TopicSettings settings{.source_id = released_id("eIFowkXDQj2kccZYc4hAXg"),
                         .destination_id = released_id("nK2DsBxqQBSU4y_rEP5CSQ")};
  const auto commit = find_commit(commits, partition).value();
  CHECK(commit.position == 100);
  CHECK(commit.is_for(settings));
  settings.destination_id = released_id("AQAAAAAAAAAAAAAAAAAAAA");
  CHECK_FALSE(commit.is_for(settings));
}

TEST_CASE("a topic record of 0.3 keeps its values when it is written again") {
  check_rewritten(released_topic_record, parse_topic_record);
}

TEST_CASE("merge continues at a commit of 0.4, and knows the destination's offset") {
  const TopicPartition partition{"orders", 0};
  const std::string metadata = "2h7gSolzB6MyCVfet5slpA partition=0 offset=105 shifted=1 clean=1 complete=0 first=1";
  const kafka::GroupOffsets commits{{partition, {105, metadata}}};
  const TopicSettings settings{.source_id = released_id("3REmx7XPTa68oIqRlBPKYg"),
                               .destination_id = released_id("Bw_GjTy8Sg2Oqd1PI4jvxg")};
  const CommitDetails details{.offset = 105, .is_shifted = true, .is_clean = true, .first_partitions = 1};
  const auto commit = find_commit(commits, partition).value();
  CHECK(commit.position == 105);
  CHECK(commit.is_for(settings));
  CHECK(commit.details == details);
}

TEST_CASE("the topic records of version 2 are read whole") {
  const std::vector<std::int64_t> offsets{100};
  CHECK(parse_topic_record(released_late_start_record).value().start_offsets == offsets);
  CHECK(parse_topic_record(released_reversed_record).value().history_ends == offsets);
  const TopicRecord::Replicas replicas{.assignment = {{0, {2, 3, 1}}}, .min_in_sync = "2"};
  CHECK(parse_topic_record(released_backfill_record).value().replicas == replicas);
}

TEST_CASE("a topic record of 0.4 keeps its values when it is written again") {
  const auto released = GENERATE(released_late_start_record, released_reversed_record, released_backfill_record);
  check_rewritten(released, parse_topic_record);
}

TEST_CASE("a switch's journal of 0.4 is read whole") {
  check_rewritten(released_pairing, switching::parse_pairing);
  check_rewritten(released_carrying_state, switching::parse_switch_state);
  const auto instance = switching::parse_member(released_leased_heartbeat).value();
  CHECK(instance.problems.empty());
  CHECK(instance.lease.count() == 45'000);
  CHECK(instance.report.value().checksum == 2809788468);
}

TEST_CASE("a topic record of 0.5 keeps its values when it is written again") {
  CHECK(parse_topic_record(released_version_3_record).value().is_released);
  check_rewritten(released_version_3_record, parse_topic_record);
  check_rewritten(released_descendant_record, parse_topic_record);
}

TEST_CASE("a switch's journal of 0.5 keeps its values when it is written again") {
  check_rewritten(released_handover_state, switching::parse_switch_state);
  check_rewritten(released_handover_heartbeat, switching::parse_member);
  check_rewritten(released_prepared_groups, switching::parse_prepared_groups);
  check_rewritten(released_client_report, switching::parse_client_report);
  check_rewritten(released_failover_note, switching::parse_failover_note);
  CHECK(switching::parse_checksums(released_checksums) == std::set<std::uint32_t>{92951157, 4166142921});
}

TEST_CASE("the numbers in a client report of 0.5 keep their meanings") {
  const auto uses = switching::parse_client_report(released_client_report).value().uses;
  CHECK(uses.contains({"", ClientUse::Kind::write_topic, "librdkafka-in"}));
  CHECK(uses.contains({"", ClientUse::Kind::read_group, "librdkafka-classic"}));
  CHECK(uses.contains({"", ClientUse::Kind::write_transactional_id, "librdkafka-transform"}));
}

TEST_CASE("a progress report of 0.3 to 0.11 keeps its values when it is written again") {
  const auto released = GENERATE(released_report, released_held_report, released_stuck_report,
                                 released_transaction_report, released_awaiting_report, released_throttled_report);
  const auto copy = released_id(boost::json::parse(released).at("topic_id").as_string());
  kafka::Metadata destination;
  destination.topics["orders"] = {.id = copy, .leaders = {{}}};
  const auto reports = parse_reports({{"orders:0", std::string(released)}}, destination);
  REQUIRE(reports.size() == 1);
  const auto written = partition_report(copy, reports.begin()->second);
  CAPTURE(written);
  CHECK(keeps_values(boost::json::parse(written), boost::json::parse(released)));
}

TEST_CASE("a topic record of 0.6 keeps its values when it is written again") {
  check_rewritten(released_steps_record, parse_topic_record);
}

TEST_CASE("a standby's gaps of 0.6 are found under their key, and read whole") {
  const std::string key = "/gaps/0123456789abcdef";
  const ReportValues values{{key, std::string(released_gaps)}};
  const auto entries = parse_gaps(values);
  const auto& entry = entries.at(key);
  CHECK(entry.source_cluster_id == "S7dJbXxpIXAZ9ZLsQCPTkQ");
  CHECK(entry.prefix == "eu.");
  CHECK(entry.group == "standby");
  CHECK(entry.timestamp == 1798832017400);
  CHECK(entry.gaps.at("orders") == Gap::overtaken);
  CHECK(entry.gaps.at("payments") == Gap::uncopied);
}

TEST_CASE("a backup of 0.6 is read whole") {
  const auto snapshot = state_topic::decode_backup(support::from_hex(released_backup));
  REQUIRE(snapshot.has_value());
  CHECK(snapshot->cluster_id == "S7dJbXxpIXAZ9ZLsQCPTkQ");
  CHECK(snapshot->topic == "__mirrorpid_state");
  CHECK(snapshot->expiration.count() == 86'400'000);
  REQUIRE(snapshot->partitions.size() == 1);
  CHECK(snapshot->partitions.front().size() == 3);
  CHECK(state_topic::encode_backup(*snapshot) == support::from_hex(released_backup));
}

TEST_CASE("the state topic keeps the second name and the locks of 0.6") {
  CHECK(std::string(state_topic::fallback_name) == "__mirrorpid_state");
  CHECK(std::string(state_topic::restoring_retention) == "9000000000000001");
  CHECK(std::string(state_topic::moved_retention) == "9000000000000002");
}

TEST_CASE("an entry of 0.7's topic list is found under its key, and read whole in each state") {
  using enum ListEntry::State;
  const std::map<std::string, ListEntry::State> states{
      {"starting", starting}, {"mirrored", mirrored}, {"refused", refused},  {"hidden", hidden},
      {"deleted", deleted},   {"promoted", promoted}, {"outgrown", outgrown}};
  for (const auto& [name, state] : states) {
    auto released = boost::json::parse(released_list_entry);
    released.at("state") = name;
    const ReportValues values{{"/topics/S6h0qBd7al0dgzJV_UXiog/eu./web", boost::json::serialize(released)}};
    const auto entry = parse_list_entries(values, list_key_prefix("S6h0qBd7al0dgzJV_UXiog", "eu.")).at("web");
    CHECK(entry.state == state);
    CHECK(keeps_values(boost::json::parse(serialize(entry)), released));
  }
}

TEST_CASE("a mirror keeps the id under which 0.7 has listed its topics") {
  config::Mirror mirror;
  mirror.topics = {"web"};
  CHECK(list_id(mirror, "mirrorpid-Syd28ElFa74uvZDLFZNvzw-eu.") == "94a8e877");
}

TEST_CASE("a safe offset of 0.7 is found under its key") {
  const ReportValues values{{"/safe/2JjnmwxLRsSB0MDJlbS4sg/3/billing", "1910"}};  // not from a cluster
  TopicRecord record;
  record.destination_topic_id = released_id("2JjnmwxLRsSB0MDJlbS4sg");
  CHECK(safe_offset(values, "billing", record, 3) == 1910);
}

TEST_CASE("a deselected topic of 0.8's topic list is found under its key, and read whole") {
  const ReportValues values{{"/topics/S4p7c9o8f_ocZbOapS5fGA//case-003-spare", std::string(released_deselected_entry)}};
  const auto entry = parse_list_entries(values, list_key_prefix("S4p7c9o8f_ocZbOapS5fGA", "")).at("case-003-spare");
  CHECK(entry.state == ListEntry::State::deselected);
  CHECK(keeps_values(boost::json::parse(serialize(entry)), boost::json::parse(released_deselected_entry)));
}

TEST_CASE("a group that 0.8 has marked as moved is not rewound in its promoted topic") {
  const ReportValues values{{"/safe/7kBV2aqwQMO7ea9VPlylBw/0/app-case-001", "moved"}};
  auto record = parse_topic_record(released_topic_record).value();
  record.destination_topic_id = released_id("7kBV2aqwQMO7ea9VPlylBw");
  CHECK(safe_offset(values, "app-case-001", record, 0) == INT64_MAX);
}

TEST_CASE("a switch's journal of 0.11 keeps its values when it is written again") {
  check_rewritten(released_gaps_state, switching::parse_switch_state);
  check_rewritten(released_bounds_report, switching::parse_bounds_report);
  check_rewritten(released_ended_bounds_report, switching::parse_bounds_report);
  check_rewritten(released_unacknowledged_report, switching::parse_client_report);
  CHECK(switching::parse_bounds(released_bounds) == OffsetBounds{{{"MOKTz0YgQLeJ3SSKZfBeWg", {{0, 33}}}}});
}

TEST_CASE("a heartbeat has every key that an instance of 0.11 requires") {
  const auto written = switching::serialize(switching::parse_member(released_bounded_heartbeat).value());
  CHECK(keeps_values(boost::json::parse(written), boost::json::parse(released_bounded_heartbeat)));
  CHECK(boost::json::parse(written).at("problems").is_array());
}

TEST_CASE("a topic record and a list entry of 0.11 keep their values when they are written again") {
  check_rewritten(released_failed_record, parse_topic_record);
  const ReportValues values{{"/topics/S3SmHlRtsJcu54eb5DbDWA//orders", std::string(released_excluded_entry)}};
  const auto entry = parse_list_entries(values, list_key_prefix("S3SmHlRtsJcu54eb5DbDWA", "")).at("orders");
  CHECK(keeps_values(boost::json::parse(serialize(entry)), boost::json::parse(released_excluded_entry)));
}

TEST_CASE("the synced group offsets of 0.11 are found under their keys, and read whole") {
  const JournalValues values{{"orders:0:billing", "2 -1 1799519494102"},
                             {"/left/orders:0:billing", "3 2 1799519495000"}};  // only the first is from a cluster
  const auto entries = find_entries(values, "billing", {"orders", 0});
  CHECK(entries.synced.value().offset == 2);
  CHECK(entries.synced.value().timestamp == 1799519494102);
  CHECK(entries.left.value().offset == 3);
  CHECK(entries.left.value().previous == 2);
}

}  // namespace proxy::released_formats_test
