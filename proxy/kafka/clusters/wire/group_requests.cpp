// The requests that go to group coordinators.
#include "codec/group_messages.hpp"
#include "codec/messages.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

template <typename Item, typename Value>
using GroupApi = Api<Lane::groups, std::string, Item, Value>;

struct FindCoordinator : GroupApi<CoordinatorType, config::HostPort> {
  static constexpr Call call{"FindCoordinator", {2, 4}, &codec::find_coordinator::response};
  static std::size_t capacity(Version version) { return version >= 4 ? 1000 : 1; }

  static void write(Writer& body, Version version, const Items& items) {
    if (version < 4) body.string(items.begin()->first);
    body.integer(static_cast<std::int8_t>(items.begin()->second));
    if (version >= 4) {
      body.array(items.size());
      for (const auto& [group, item] : items) body.string(group);
    }
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    const auto address = [](const MessageValue& fields) {
      return result(fields, {string_of(fields["Host"]), static_cast<std::uint16_t>(fields["Port"].number)});
    };
    if (response["Coordinators"].name.empty()) return {{items.begin()->first, address(response)}};
    Results results;
    for (const auto& fields : response["Coordinators"].elements)
      results.emplace(string_of(fields["Key"]), address(fields));
    return results;
  }
};

struct ListGroups : GroupApi<Nothing, std::vector<Group>> {
  static constexpr Call call{"ListGroups", {2, 5}, &codec::list_groups::response};

  static void write(Writer& body, Version version, const Items&) {
    if (version >= 4) body.array(0);  // StatesFilter
    if (version >= 5) body.array(0);  // TypesFilter
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    Value groups;
    for (const auto& fields : response["Groups"].elements) {
      const auto type = fields["GroupType"].text(), state = fields["GroupState"].text();
      groups.push_back({string_of(fields["GroupId"]),
                        type == "share"      ? GroupType::share
                        : type == "streams"  ? GroupType::streams
                        : type == "consumer" ? GroupType::consumer
                                             : GroupType::classic,
                        state == "Empty" || state == "Dead"});
    }
    return {{items.begin()->first, result(response, std::move(groups))}};
  }
};

// ---- Offsets

struct OffsetsApi : GroupApi<Nothing, std::shared_ptr<const GroupOffsets>> {
  static std::size_t capacity(Version) { return 200; }

  static void write_groups(Writer& body, const Items& items) {
    body.array(items.size());
    for (const auto& [group, item] : items) body.string(group).null_array().no_tags();
  }
  static std::variant<Value, Error> read_group(const MessageValue& group, std::string_view topic_name,
                                               std::string_view offset_name) {
    auto offsets = std::make_shared<GroupOffsets>();
    if (code_of(group) == Code::group_id_not_found) return offsets;
    const auto* status = &group;  // the fields with the first error
    const auto add = [&](TopicPartition partition, const MessageValue& fields) {
      if (code_of(*status) == Code::none && code_of(fields) != Code::unknown_topic_or_partition) status = &fields;
      if (code_of(fields) != Code::none || fields[offset_name].number < 0) return;
      auto& committed = (*offsets)[std::move(partition)] = {fields[offset_name].number};
      if (offset_name != "CommittedOffset") return;  // a share group has only the offset
      committed.metadata = string_of(fields["Metadata"]);
      committed.leader_epoch = int32_of(fields["CommittedLeaderEpoch"]);
    };
    read_topics(group["Topics"], add, topic_name);
    return result(*status, offsets);
  }
};

struct OffsetFetch : OffsetsApi {
  static constexpr Call call{"OffsetFetch", {5, 8}, &codec::offset_fetch::response};
  static std::size_t capacity(Version version) { return version >= 8 ? OffsetsApi::capacity(version) : 1; }

  static void write(Writer& body, Version version, const Items& items, bool requires_stable = false) {
    if (version >= 8)
      write_groups(body, items);
    else
      body.string(items.begin()->first).null_array();
    if (version >= 7) body.integer(static_cast<std::int8_t>(requires_stable));  // a busy transactional group never is
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    if (response["Groups"].name.empty())
      return {{items.begin()->first, read_group(response, "Name", "CommittedOffset")}};
    Results results;
    for (const auto& group : response["Groups"].elements)
      results.emplace(string_of(group["GroupId"]), read_group(group, "Name", "CommittedOffset"));
    return results;
  }
};

struct PendingOffsets : GroupApi<Nothing, std::set<std::string>> {
  static constexpr Call call = OffsetFetch::call;
  static std::size_t capacity(Version version) { return OffsetFetch::capacity(version); }

  static void write(Writer& body, Version version, const Items& items) {
    OffsetFetch::write(body, version, items, true);
  }
  static std::variant<Value, Error> read_group(const MessageValue& group) {
    Value topics;
    if (code_of(group) == Code::group_id_not_found) return topics;
    read_topics(group["Topics"], [&](const TopicPartition& partition, const MessageValue& fields) {
      if (code_of(fields) == Code::unstable_offset_commit) topics.insert(partition.topic);
    });
    return result(group, std::move(topics));
  }
  static Results read(const MessageValue& response, const Items& items) {
    if (response["Groups"].name.empty()) return {{items.begin()->first, read_group(response)}};
    Results results;
    for (const auto& group : response["Groups"].elements)
      results.emplace(string_of(group["GroupId"]), read_group(group));
    return results;
  }
};

struct DescribeShareGroupOffsets : OffsetsApi {
  static constexpr Call call{"DescribeShareGroupOffsets", {0, 0}, &codec::describe_share_group_offsets::response};

  static void write(Writer& body, Version, const Items& items) {
    write_groups(body, items);
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& group : response["Groups"].elements)
      results.emplace(string_of(group["GroupId"]), read_group(group, "TopicName", "StartOffset"));
    return results;
  }
};

struct Commit {
  GroupOffsets offsets;
  SendGuard guard;
  Membership committer;
};

struct CommitApi : GroupApi<Commit, std::map<TopicPartition, Error>> {
  static std::size_t capacity(Version) { return 1; }

  static Results read_errors(const MessageValue& topics, std::string_view topic_name, const Items& items) {
    const auto& [group, commit] = *items.begin();
    Value errors;
    const Error missing(Code::no_response, "missing from the response");
    for (const auto& [partition, offset] : commit.offsets) errors.emplace(partition, missing);
    const auto add = [&](const TopicPartition& partition, const MessageValue& fields) {
      errors.erase(partition);
      if (code_of(fields) != Code::none) errors.emplace(partition, broker_error(code_of(fields)));
    };
    read_topics(topics, add, topic_name);
    // OffsetCommit reports an error of the whole group, such as NOT_COORDINATOR, on every partition.
    if (errors.size() == commit.offsets.size() && errors.begin()->second.code() != Code::topic_authorization_failed)
      return {{group, errors.begin()->second}};
    return {{group, std::move(errors)}};
  }
};

struct OffsetCommit : CommitApi {
  static constexpr Call call{"OffsetCommit", {7, 9}, &codec::offset_commit::response};

  static void write(Writer& body, Version, const Items& items) {
    constexpr std::int32_t no_leader_epoch = -1;
    const auto& committer = items.begin()->second.committer;
    body.string(items.begin()->first).integer(committer.generation).string(committer.member_id).null_string();
    write_topics(body, items.begin()->second.offsets, [&](const CommittedOffset& committed) {
      body.integer(committed.offset).integer(no_leader_epoch).string(committed.metadata).no_tags();
    });
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    return read_errors(response["Topics"], "Name", items);
  }
};

struct AlterShareGroupOffsets : CommitApi {
  static constexpr Call call{"AlterShareGroupOffsets", {0, 0}, &codec::alter_share_group_offsets::response};

  static void write(Writer& body, Version, const Items& items) {
    body.string(items.begin()->first);
    write_topics(body, items.begin()->second.offsets,
                 [&](const CommittedOffset& start) { body.integer(start.offset).no_tags(); });
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    if (code_of(response) != Code::none) return {{items.begin()->first, result(response)}};
    return read_errors(response["Responses"], "TopicName", items);
  }
};

// ---- Subscriptions

template <typename Description>
struct DescribeApi : GroupApi<Nothing, Description> {
  static std::size_t capacity(Version) { return 200; }

  static void write(Writer& body, Version, const std::map<std::string, Nothing>& items) {
    body.array(items.size());
    for (const auto& [group, item] : items) body.string(group);
    body.integer(std::int8_t{0}).no_tags();  // IncludeAuthorizedOperations
  }
};

struct DescribeGroups : DescribeApi<std::vector<GroupMember>> {
  static constexpr Call call{"DescribeGroups", {4, 5}, &codec::describe_groups::response};

  // The metadata begins with a version and the topics. It is empty during a rebalance.
  static std::optional<std::set<std::string>> subscribed_topics(const MessageValue& member) {
    std::set<std::string> topics;
    codec::Cursor in(member["MemberMetadata"].bytes);
    in.integer<std::int16_t>();
    for (auto left = in.integer<std::int32_t>(); left > 0 && in.good(); --left) {
      const auto name = in.take(in.integer<std::uint16_t>());
      if (!name.empty()) topics.emplace(reinterpret_cast<const char*>(name.data()), name.size());
    }
    return in.good() ? std::optional(std::move(topics)) : std::nullopt;
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& group : response["Groups"].elements) {
      Value members;
      if (group["ProtocolType"].text() == "consumer")
        for (const auto& member : group["Members"].elements)
          members.push_back({string_of(member["ClientId"]), string_of(member["ClientHost"]), subscribed_topics(member),
                             string_of(member["MemberId"])});
      results.emplace(string_of(group["GroupId"]), result(group, std::move(members)));
    }
    return results;
  }
};

// The response also has the partitions whose start offset is not set yet.
struct ShareGroupTopics : GroupApi<Nothing, Subscription> {
  static constexpr Call call = DescribeShareGroupOffsets::call;
  static std::size_t capacity(Version version) { return DescribeShareGroupOffsets::capacity(version); }

  static void write(Writer& body, Version version, const Items& items) {
    DescribeShareGroupOffsets::write(body, version, items);
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& group : response["Groups"].elements) {
      Subscription subscription;
      for (const auto& topic : group["Topics"].elements) subscription.topics.insert(string_of(topic["TopicName"]));
      results.emplace(string_of(group["GroupId"]), result(group, std::move(subscription)));
    }
    return results;
  }
};

struct ConsumerGroupDescribe : DescribeApi<Subscription> {
  static constexpr Call call{"ConsumerGroupDescribe", {0, 1}, &codec::consumer_group_describe::response};

  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& group : response["Groups"].elements) {
      Subscription subscription;
      for (const auto& member : group["Members"].elements) {
        for (const auto& topic : member["SubscribedTopicNames"].elements)
          subscription.topics.insert(string_of(topic["Value"]));
        for (const auto* assignment : {"Assignment", "TargetAssignment"})
          for (const auto& topic : member[assignment]["TopicPartitions"].elements)
            subscription.topics.insert(string_of(topic["TopicName"]));
        if (const auto& regex = member["SubscribedTopicRegex"]; !regex.bytes.empty())
          subscription.patterns.push_back(string_of(regex));
      }
      results.emplace(string_of(group["GroupId"]), result(group, std::move(subscription)));
    }
    return results;
  }
};

struct StreamsGroupDescribe : DescribeApi<Subscription> {
  static constexpr Call call{"StreamsGroupDescribe", {0, 0}, &codec::streams_group_describe::response};

  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& group : response["Groups"].elements) {
      const auto& topology = group["Topology"];  // null until a member has sent it
      Subscription subscription{.is_complete = !topology.elements.empty()};
      for (const auto& one : (subscription.is_complete ? topology["Subtopologies"] : topology).elements) {
        for (const auto& topic : one["SourceTopics"].elements) subscription.topics.insert(string_of(topic["Value"]));
        for (const auto& topic : one["RepartitionSourceTopics"].elements)
          subscription.topics.insert(string_of(topic["Name"]));
      }
      results.emplace(string_of(group["GroupId"]), result(group, std::move(subscription)));
    }
    return results;
  }
};

// A member's "Assignment": lists of topics or tasks, each with its partitions.
bool has_partitions(const MessageValue& assignment) {
  const auto has_some = [](const MessageValue& entry) { return !entry["Partitions"].elements.empty(); };
  return std::ranges::any_of(assignment.elements,
                             [&](const MessageValue& list) { return std::ranges::any_of(list.elements, has_some); });
}

// The three protocols' descriptions are much alike.
template <const Call& describing>
struct DescribeGroup : DescribeApi<GroupDescription> {
  static constexpr Call call = describing;

  static GroupMember read_member(const MessageValue& fields) {
    GroupMember member{string_of(fields["ClientId"]), string_of(fields["ClientHost"]), std::nullopt,
                       string_of(fields["MemberId"])};
    if (fields.declares("GroupInstanceId")) member.instance_id = string_of(fields["GroupInstanceId"]);
    if (!fields.declares("Assignment")) return member;
    member.epoch = int32_of(fields["MemberEpoch"]);
    member.has_assignment = has_partitions(fields["Assignment"]);
    member.is_classic =
        fields.declares("MemberType") && !fields["MemberType"].name.empty() && fields["MemberType"].number == 0;
    return member;
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& group : response["Groups"].elements) {
      const auto& members = group["Members"].elements;
      Value described{.is_stable = group["GroupState"].text() == "Stable"};
      std::ranges::transform(members, std::back_inserter(described.members), read_member);
      if (described.is_stable && group.declares("ProtocolData") && !members.empty())
        described.protocol = {string_of(group["ProtocolType"]), string_of(group["ProtocolData"]),
                              string_of(members.front()["MemberMetadata"])};
      results.emplace(string_of(group["GroupId"]),
                      code_of(group) == Code::group_id_not_found ? described : result(group, described));
    }
    return results;
  }
};

}  // namespace

void WireBroker::add_group_apis(std::vector<const Call*>& apis) {
  apis.insert(apis.end(), {&FindCoordinator::call, &ListGroups::call, &OffsetFetch::call, &OffsetCommit::call});
}

Async<config::HostPort> WireBroker::find_coordinator(const std::string& key, CoordinatorType type) {
  return submit<FindCoordinator>(key, type, static_cast<int>(type));
}

Async<std::vector<Group>> WireBroker::list_groups() {
  return submit<ListGroups>("", {});
}

Async<std::shared_ptr<const GroupOffsets>> WireBroker::group_offsets(const Group& group) {
  if (group.type == GroupType::share) return submit<DescribeShareGroupOffsets>(group.id, {});
  return submit<OffsetFetch>(group.id, {});
}

Async<std::map<TopicPartition, Error>> WireBroker::commit_offsets(const Group& group, GroupOffsets offsets,
                                                                  SendGuard guard) {
  Commit commit{std::move(offsets), std::move(guard), group.committer};
  if (group.type == GroupType::share) return submit<AlterShareGroupOffsets>(group.id, std::move(commit));
  return submit<OffsetCommit>(group.id, std::move(commit));
}

Async<std::set<std::string>> WireBroker::topics_with_pending_offsets(const std::string& group) {
  return submit<PendingOffsets>(group, {});
}

Async<std::vector<GroupMember>> WireBroker::describe_classic_group(const std::string& group) {
  return submit<DescribeGroups>(group, {});
}

Async<GroupDescription> WireBroker::describe_group(const Group& group) {
  if (group.type == GroupType::streams) return submit<DescribeGroup<StreamsGroupDescribe::call>>(group.id, {});
  if (group.type == GroupType::consumer) return submit<DescribeGroup<ConsumerGroupDescribe::call>>(group.id, {});
  return submit<DescribeGroup<DescribeGroups::call>>(group.id, {});
}

Async<Subscription> WireBroker::describe_subscription(const Group& group) {
  if (group.type == GroupType::share) return submit<ShareGroupTopics>(group.id, {});
  if (group.type == GroupType::streams) return submit<StreamsGroupDescribe>(group.id, {});
  return submit<ConsumerGroupDescribe>(group.id, {});
}

}  // namespace proxy::kafka
