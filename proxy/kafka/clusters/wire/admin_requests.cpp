// The requests that create and configure topics.
#include "codec/admin_messages.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

constexpr std::int8_t topic_resource = 2, broker_resource = 4;
constexpr std::int32_t controller_timeout_ms = 25'000;
constexpr std::int64_t dynamic_topic_config = 1;  // a ConfigSource

// The item is the resource type.
template <typename Value, bool includes_synonyms>
struct DescribeConfigsApi : Api<Lane::admin, std::string, std::int8_t, Value> {
  static std::size_t capacity(Version) { return 500; }

  static void write(Writer& body, Version version, const std::map<std::string, std::int8_t>& items) {
    body.array(items.size());
    for (const auto& [name, type] : items) body.integer(type).string(name).null_array().no_tags();
    body.integer(std::int8_t{includes_synonyms});
    if (version >= 3) body.integer(std::int8_t{0});  // IncludeDocumentation
    body.no_tags();
  }
};

struct DescribeConfigs : DescribeConfigsApi<TopicConfig, false> {
  static constexpr Call call{"DescribeConfigs", {1, 4}, &codec::describe_configs::response};

  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& fields : response["Results"].elements) {
      TopicConfig config;
      for (const auto& entry : fields["Configs"].elements) {
        if (entry["IsSensitive"].number != 0) continue;  // its value is withheld
        config.values[string_of(entry["Name"])] = string_of(entry["Value"]);
        if (entry["ConfigSource"].number == dynamic_topic_config) config.overrides.insert(string_of(entry["Name"]));
      }
      results.emplace(string_of(fields["ResourceName"]), result(fields, std::move(config)));
    }
    return results;
  }
};

// A setting's synonyms are in the order of their precedence, so the first that is not the topic's own is the default.
struct DescribeDefaults : DescribeConfigsApi<Configs, true> {
  static constexpr Call call = DescribeConfigs::call;

  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& fields : response["Results"].elements) {
      Configs defaults;
      for (const auto& entry : fields["Configs"].elements) {
        if (entry["IsSensitive"].number != 0) continue;
        const auto key = string_of(entry["Name"]);
        if (entry["ConfigSource"].number != dynamic_topic_config) defaults.emplace(key, string_of(entry["Value"]));
        for (const auto& synonym : entry["Synonyms"].elements)
          if (synonym["Source"].number != dynamic_topic_config) defaults.try_emplace(key, string_of(synonym["Value"]));
      }
      results.emplace(string_of(fields["ResourceName"]), result(fields, std::move(defaults)));
    }
    return results;
  }
};

struct TopicChange {
  TopicShape shape;
  Configs configs;
  AdminMode mode;
  SendGuard guard = nullptr;
  std::set<std::string> reset_keys = {};
};

template <typename Value>
struct ControllerApi : Api<Lane::admin, std::string, TopicChange, Value> {
  // A KRaft controller refuses a request that needs more than 10,000 metadata records.
  static std::size_t capacity(Version) { return 2000; }
  static std::size_t weight(const TopicChange& item) {
    return static_cast<std::size_t>(item.shape.partitions) + item.configs.size();
  }

  static std::int8_t validate_only(const std::map<std::string, TopicChange>& items) {
    return static_cast<std::int8_t>(items.begin()->second.mode == AdminMode::validate_only);
  }
};

struct CreateTopics : ControllerApi<std::int16_t> {
  static constexpr Call call{"CreateTopics", {4, 5}, &codec::create_topics::response};

  static void write(Writer& body, Version, const Items& items) {
    body.array(items.size());
    for (const auto& [topic, item] : items) {
      body.string(topic).integer(item.shape.partitions).integer(item.shape.replication_factor).array(0);
      body.array(item.configs.size());
      for (const auto& [key, value] : item.configs) body.string(key).string(value).no_tags();
      body.no_tags();
    }
    body.integer(controller_timeout_ms).integer(validate_only(items)).no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    constexpr Value unknown = -1;
    Results results;
    for (const auto& fields : response["Topics"].elements) {
      const auto factor = static_cast<Value>(fields["ReplicationFactor"].number);
      results.emplace(string_of(fields["Name"]), code_of(fields) == Code::topic_already_exists
                                                     ? unknown
                                                     : result(fields, factor > 0 ? factor : unknown));
    }
    return results;
  }
};

// A validation, whose response has the topic's settings.
struct DescribeNewTopic : ControllerApi<Configs> {
  static constexpr Call call{"CreateTopics", {5, 5}, &codec::create_topics::response};

  static void write(Writer& body, Version version, const Items& items) { CreateTopics::write(body, version, items); }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& fields : response["Topics"].elements) {
      Configs configs;
      for (const auto& entry : fields["Configs"].elements)
        configs[string_of(entry["Name"])] = string_of(entry["Value"]);
      results.emplace(string_of(fields["Name"]), result(fields, std::move(configs)));
    }
    return results;
  }
};

struct CreatePartitions : ControllerApi<bool> {
  static constexpr Call call{"CreatePartitions", {1, 2}, &codec::create_partitions::response};

  static void write(Writer& body, Version, const Items& items) {
    body.array(items.size());
    for (const auto& [topic, item] : items) body.string(topic).integer(item.shape.partitions).null_array().no_tags();
    body.integer(controller_timeout_ms).integer(validate_only(items)).no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& fields : response["Results"].elements)
      results.emplace(string_of(fields["Name"]),
                      code_of(fields) == Code::invalid_partitions ? false : result(fields, true));
    return results;
  }
};

struct IncrementalAlterConfigs : ControllerApi<Nothing> {
  static constexpr Call call{"IncrementalAlterConfigs", {0, 1}, &codec::incremental_alter_configs::response};

  static void write(Writer& body, Version, const Items& items) {
    constexpr std::int8_t set = 0, remove = 1;
    body.array(items.size());
    for (const auto& [topic, item] : items) {
      body.integer(topic_resource).string(topic).array(item.configs.size() + item.reset_keys.size());
      for (const auto& key : item.reset_keys) body.string(key).integer(remove).null_string().no_tags();
      for (const auto& [key, value] : item.configs) body.string(key).integer(set).string(value).no_tags();
      body.no_tags();
    }
    body.integer(validate_only(items)).no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    Results results;
    for (const auto& fields : response["Responses"].elements)
      results.emplace(string_of(fields["ResourceName"]), result(fields));
    return results;
  }
};

struct Reassignment {
  std::vector<std::int32_t> replicas;  // none: cancel the reassignment in progress
  SendGuard guard;
};

struct AlterPartitionReassignments : Api<Lane::admin, TopicPartition, Reassignment, Nothing> {
  static constexpr Call call{"AlterPartitionReassignments", {0, 0}, &codec::alter_partition_reassignments::response};
  static std::size_t capacity(Version version) { return ControllerApi<Nothing>::capacity(version); }

  static void write(Writer& body, Version, const Items& items) {
    body.integer(controller_timeout_ms);
    write_topics(body, items, [&](const Item& item) {
      item.replicas.empty() ? body.null_array() : body.array(item.replicas.size());
      for (const auto node : item.replicas) body.integer(node);
      body.no_tags();
    });
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    if (code_of(response) != Code::none) throw broker_error(code_of(response), error_message_of(response));
    Results results;
    read_topics(response["Responses"], [&](TopicPartition partition, const MessageValue& fields) {
      results.emplace(std::move(partition), result(fields));
    });
    return results;
  }
};

// True for a partition whose reassignment in progress only removes replicas.
struct ListPartitionReassignments : Api<Lane::admin, TopicPartition, Nothing, bool> {
  static constexpr Call call{"ListPartitionReassignments", {0, 0}, &codec::list_partition_reassignments::response};

  static void write(Writer& body, Version, const Items& items) {
    body.integer(controller_timeout_ms);
    write_topics(body, items, [](Nothing) {});
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    Results results;
    read_topics(response["Topics"], [&](TopicPartition partition, const MessageValue& fields) {
      results.emplace(std::move(partition),
                      fields["AddingReplicas"].elements.empty() && !fields["RemovingReplicas"].elements.empty());
    });
    for (const auto& item : items) results.try_emplace(item.first, result(response, false));
    return results;
  }
};

struct TopicDeletion {
  mapping::TopicId id;
  SendGuard guard;
};

struct DeleteTopics : Api<Lane::admin, std::string, TopicDeletion, Nothing> {
  static constexpr Call call{"DeleteTopics", {6, 6}, &codec::delete_topics::response};
  static std::size_t capacity(Version) { return 1; }

  static void write(Writer& body, Version, const Items& items) {
    body.array(1).null_string().raw(items.begin()->second.id.bytes).no_tags();
    body.integer(controller_timeout_ms).no_tags();
  }
  static Results read(const MessageValue& response, const Items& items) {
    Results results;
    for (const auto& fields : response["Responses"].elements)
      results.emplace(items.begin()->first, is_missing(code_of(fields)) ? Nothing() : result(fields));
    return results;
  }
  static bool is_missing(Code code) {
    return code == Code::unknown_topic_id || code == Code::unknown_topic_or_partition;
  }
};

struct DeleteTopicsByName : DeleteTopics {
  static constexpr Call call{"DeleteTopics", {1, 5}, &codec::delete_topics::response};

  static void write(Writer& body, Version, const Items& items) {
    body.array(1).string(items.begin()->first).integer(controller_timeout_ms).no_tags();
  }
};

}  // namespace

void WireBroker::add_admin_apis(std::vector<const Call*>& apis, Use use) {
  apis.push_back(&DescribeConfigs::call);
  if (use == Use::write)
    apis.insert(apis.end(), {&CreateTopics::call, &CreatePartitions::call, &IncrementalAlterConfigs::call});
}

Async<TopicConfig> WireBroker::describe_config(const std::string& topic) {
  return submit<DescribeConfigs>(topic, topic_resource);
}

Async<TopicConfig> WireBroker::describe_broker_config(std::int32_t node) {
  return submit<DescribeConfigs>(std::to_string(node), broker_resource);
}

Async<Configs> WireBroker::describe_defaults(const std::string& topic) {
  return submit<DescribeDefaults>(topic, topic_resource);
}

Async<std::int16_t> WireBroker::create_topic(const std::string& topic, TopicShape shape, Configs configs,
                                             AdminMode mode) {
  return submit<CreateTopics>(topic, {shape, std::move(configs), mode}, static_cast<int>(mode));
}

Async<Configs> WireBroker::describe_new_topic(const std::string& topic) {
  return submit<DescribeNewTopic>(topic, {{1}, {}, AdminMode::validate_only});
}

Async<bool> WireBroker::create_partitions(const std::string& topic, std::int32_t total, SendGuard guard) {
  return submit<CreatePartitions>(topic, {{total}, {}, AdminMode::apply, std::move(guard)});
}

// A KRaft controller continues an earlier removal of replicas if the new assignment itself removes none, and reports
// success. So that removal is cancelled first.
Async<Nothing> WireBroker::reassign(const TopicPartition& partition, std::vector<std::int32_t> replicas,
                                    SendGuard guard) {
  TopicPartition key = partition;  // the caller's may not outlive the first request
  bool is_removing = false;
  try {
    if (replicas.size() > 1) is_removing = co_await submit<ListPartitionReassignments>(key, Nothing());
  } catch (const Error& error) {
    if (error.is_retriable()) throw;  // a cluster that refuses the list must still get its replicas
  }
  if (is_removing) {
    co_await submit<AlterPartitionReassignments>(key, {{}, guard});
  }
  co_return co_await submit<AlterPartitionReassignments>(std::move(key), {std::move(replicas), std::move(guard)});
}

Async<Nothing> WireBroker::alter_config(const std::string& topic, ConfigChanges changes, AdminMode mode,
                                        SendGuard guard) {
  return submit<IncrementalAlterConfigs>(
      topic, {{}, std::move(changes.values), mode, std::move(guard), std::move(changes.resets)},
      static_cast<int>(mode));
}

Async<Nothing> WireBroker::delete_topic(const std::string& topic, mapping::TopicId id, SendGuard guard) {
  TopicDeletion item{id, std::move(guard)};
  return id == mapping::TopicId() ? submit<DeleteTopicsByName>(topic, std::move(item))
                                  : submit<DeleteTopics>(topic, std::move(item));
}

}  // namespace proxy::kafka
