#pragma once
#include <array>

#include "codec/client_messages.hpp"
#include "codec/group_messages.hpp"
#include "codec/login_apis.hpp"
#include "codec/membership_messages.hpp"
#include "codec/messages.hpp"
#include "codec/translated_messages.hpp"

namespace codec {

// What a listener with `switch` reads in addition, or reads more of. Versions below a table's are passed on unread,
// because they have no leader epochs or topic ids.
inline constexpr std::array translated_apis = {
    Api{"Fetch", {0, 18}, &fetch::request, &fetch::response, {16, 18}, 12},
    Api{"ListOffsets", {0, 11}, &list_offsets::request, &list_offsets::response, no_version, 6},
    Api{"Metadata", {0, 13}, &metadata::request, &metadata::response, {0, 13}, 9},
    Api{"OffsetCommit", {0, 10}, &offset_commit::request, &offset_commit::response, no_version, 8},
    Api{"OffsetFetch", {0, 10}, &offset_fetch::request, &offset_fetch::response, no_version, 6},
    // A request of version 5 names the cluster and the node that the client expects, and a switch changes both.
    Api{"ApiVersions", {0, 4}, nullptr, &api_versions::response, {0, 4}, 3},
    Api{"DeleteTopics", {0, 6}, &delete_topics::request, &delete_topics::response, no_version, 4},
    Api{"OffsetForLeaderEpoch",
        {0, 4},
        &offset_for_leader_epoch::request,
        &offset_for_leader_epoch::response,
        no_version,
        4},
    Api{"TxnOffsetCommit", {0, 6}, &txn_offset_commit::request, &txn_offset_commit::response, no_version, 3},
    Api{"ConsumerGroupHeartbeat",
        {0, 1},
        &consumer_group_heartbeat::request,
        &consumer_group_heartbeat::response,
        {0, 1},
        0},
    Api{"ConsumerGroupDescribe", {0, 1}, nullptr, &consumer_group_describe::response, no_version, 0},
    Api{"DescribeTopicPartitions", {0, 0}, nullptr, &describe_topic_partitions::response, no_version, 0},
};

// What it reads only to rebalance groups.
inline constexpr std::array membership_apis = {
    Api{"JoinGroup", {0, 9}, nullptr, &join_group::response, {0, 9}, 6},
    Api{"Heartbeat", {0, 4}, nullptr, &heartbeat::response, no_version, 4},
    Api{"SyncGroup", {0, 5}, nullptr, &sync_group::response, no_version, 4},
    Api{"StreamsGroupHeartbeat", {0, 1}, nullptr, &streams_group_heartbeat::response, {0, 1}, 0},
    Api{"LeaveGroup", {0, 5}, nullptr, nullptr, no_version, 4},
};

inline constexpr ApiTable switch_apis{apis, login_apis, translated_apis, membership_apis};

// The APIs of share groups, whose state a switch does not carry.
inline constexpr std::array share_group_apis{
    api("ShareGroupHeartbeat"),       api("ShareGroupDescribe"),        api("ShareFetch"),
    api("ShareAcknowledge"),          api("InitializeShareGroupState"), api("ReadShareGroupState"),
    api("WriteShareGroupState"),      api("DeleteShareGroupState"),     api("ReadShareGroupStateSummary"),
    api("DescribeShareGroupOffsets"), api("AlterShareGroupOffsets"),    api("DeleteShareGroupOffsets"),
};

}  // namespace codec
