// The requests that find out what a client may do. None of them changes or creates anything.
#include "codec/group_messages.hpp"
#include "codec/messages.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

constexpr std::int8_t no = 0, yes = 1;

std::set<Permission> permissions_in(const MessageValue& bits) {
  std::set<Permission> allowed;
  for (auto bit = static_cast<int>(Permission::read); bit <= static_cast<int>(Permission::alter_configs); ++bit)
    if (((bits.number >> bit) & 1) != 0) allowed.insert(static_cast<Permission>(bit));
  return allowed;
}

// The key is a topic, or empty for the cluster. Only these versions report both.
struct AuthorizedOperations : Api<Lane::admin, std::string, Nothing, Permissions> {
  static constexpr Call call{"Metadata", {8, 10}, &codec::metadata::response};
  static std::size_t capacity(Version) { return 2000; }

  static void write(Writer& body, Version version, const Items& items) {
    body.array(items.size() - items.count(""));
    for (const auto& [topic, item] : items) {
      if (topic.empty()) continue;
      if (version >= 10) body.raw(mapping::TopicId{}.bytes);
      body.string(topic).no_tags();
    }
    body.integer(no);                             // AllowAutoTopicCreation
    body.integer(items.contains("") ? yes : no);  // IncludeClusterAuthorizedOperations
    body.integer(yes).no_tags();                  // IncludeTopicAuthorizedOperations
  }
  static Results read(const MessageValue& response, const Items&) {
    const auto& cluster = response["ClusterAuthorizedOperations"];
    Results results{{"", Permissions{permissions_in(cluster), cluster.number == 0, cluster.number != 0}}};
    for (const auto& topic : response["Topics"].elements)
      results.emplace(string_of(topic["Name"]),
                      Permissions{permissions_in(topic["TopicAuthorizedOperations"]),
                                  code_of(topic) == Code::topic_authorization_failed, code_of(topic) == Code::none});
    return results;
  }
};

constexpr codec::Field heartbeat_fields[] = {{"ThrottleTimeMs", codec::Type::int32}, {"ErrorCode", codec::Type::int16}};
constexpr codec::Message heartbeat_response{"HeartbeatResponse", {1, 2}, 4, heartbeat_fields};

// Any broker checks Read on the group before it rejects the heartbeat of a member that does not exist. DescribeGroups
// reports Read only at the coordinator, and FindCoordinator creates the offsets topic.
struct Heartbeat : Api<Lane::groups, std::string, Nothing, Nothing> {
  static constexpr Call call{"Heartbeat", {1, 2}, &heartbeat_response};
  static std::size_t capacity(Version) { return 1; }

  static void write(Writer& body, Version, const Items& items) {
    constexpr std::int32_t no_generation = -1;
    body.string(items.begin()->first).integer(no_generation).string("mirrorpid-preflight");
  }
  static Results read(const MessageValue& response, const Items& items) {
    return {
        {items.begin()->first, code_of(response) == Code::group_authorization_failed ? result(response) : Nothing()}};
  }
};

// Any broker checks Describe on the group before it finds that it is not the coordinator.
struct DescribeProbe : Api<Lane::groups, std::string, Nothing, Nothing> {
  static constexpr Call call{"DescribeGroups", {4, 5}, &codec::describe_groups::response};
  static std::size_t capacity(Version) { return 100; }

  static void write(Writer& body, Version, const Items& items) {
    body.array(items.size());
    for (const auto& [group, item] : items) body.string(group);
    body.integer(no).no_tags();  // IncludeAuthorizedOperations
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& group : response["Groups"].elements)
      results.emplace(string_of(group["GroupId"]),
                      code_of(group) == Code::group_authorization_failed ? result(group) : Nothing());
    return results;
  }
};

}  // namespace

Async<Permissions> WireBroker::permissions(const std::string& topic) {
  return submit<AuthorizedOperations>(topic, {});
}

Async<Nothing> WireBroker::probe_group(const std::string& group, Permission permission) {
  return permission == Permission::read ? submit<Heartbeat>(group, {}) : submit<DescribeProbe>(group, {});
}

}  // namespace proxy::kafka
