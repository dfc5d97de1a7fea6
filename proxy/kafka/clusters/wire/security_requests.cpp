#include <bit>

#include "codec/admin_messages.hpp"
#include "codec/security_messages.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

void check(const MessageValue& fields) {
  if (code_of(fields) != Code::none) throw broker_error(code_of(fields), error_message_of(fields));
}

void check_each(const MessageValue& results, std::size_t expected) {
  for (const auto& fields : results.elements) check(fields);
  if (results.elements.size() != expected) throw Error(Code::no_response, "the response is incomplete");
}

// These APIs concern the whole cluster, so a request has one item, and its key is empty.
template <typename ItemType, typename ValueType>
using ClusterApi = Api<Lane::admin, std::string, ItemType, ValueType>;

struct DescribeAcls : ClusterApi<Nothing, std::optional<Acls>> {
  static constexpr Call call{"DescribeAcls", {1, 3}, &codec::describe_acls::response};

  static void write(Writer& body, Version, const Items&) {
    constexpr std::int8_t any = 1;
    body.integer(any).null_string().integer(any).null_string().null_string().integer(any).integer(any).no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    if (code_of(response) == Code::security_disabled) return {{"", Value()}};
    // Brokers make this of the exception that the authorizers of Ranger and Keycloak throw.
    if (code_of(response) == Code::unknown_server_error)
      return {{"", Error(Code::unsupported_api, "the cluster's authorizer does not list ACLs")}};
    Acls acls;
    for (const auto& resource : response["Resources"].elements)
      for (const auto& fields : resource["Acls"].elements)
        acls.insert({static_cast<Acl::Resource>(resource["ResourceType"].number),
                     static_cast<Acl::Pattern>(resource["PatternType"].number), string_of(resource["ResourceName"]),
                     string_of(fields["Principal"]), string_of(fields["Host"]),
                     static_cast<Acl::Operation>(fields["Operation"].number),
                     static_cast<Acl::Permission>(fields["PermissionType"].number)});
    return {{"", result(response, std::move(acls))}};
  }
};

struct AclChange {
  std::vector<Acl> acls;
  SendGuard guard;
};

// A filter that matches exactly one ACL has the same form as its creation.
template <typename Value>
struct ChangeAcls : ClusterApi<AclChange, Value> {
  static void write(Writer& body, Version, const std::map<std::string, AclChange>& items) {
    const auto& acls = items.begin()->second.acls;
    body.array(acls.size());
    for (const auto& acl : acls) {
      body.integer(static_cast<std::int8_t>(acl.resource)).string(acl.name);
      body.integer(static_cast<std::int8_t>(acl.pattern)).string(acl.principal).string(acl.host);
      body.integer(static_cast<std::int8_t>(acl.operation)).integer(static_cast<std::int8_t>(acl.permission)).no_tags();
    }
    body.no_tags();
  }
};

struct CreateAcls : ChangeAcls<RefusedAcls> {
  static constexpr Call call{"CreateAcls", {1, 3}, &codec::create_acls::response};

  static Results read(const MessageValue& response, const Items& items) {
    const auto& acls = items.begin()->second.acls;
    const auto& results = response["Results"].elements;
    if (results.size() != acls.size()) throw Error(Code::no_response, "the response is incomplete");
    RefusedAcls refused;
    for (std::size_t i = 0; i < acls.size(); ++i) {
      if (code_of(results[i]) == Code::none) continue;
      const auto error = broker_error(code_of(results[i]), error_message_of(results[i]));
      if (error.is_retriable() || error.is_authorization_failure()) return {{"", error}};
      refused.emplace(acls[i], error.what());
    }
    return {{"", std::move(refused)}};
  }
};

struct DeleteAcls : ChangeAcls<Nothing> {
  static constexpr Call call{"DeleteAcls", {1, 3}, &codec::delete_acls::response};

  static Results read(const MessageValue& response, const Items& items) {
    check_each(response["FilterResults"], items.begin()->second.acls.size());
    for (const auto& filter : response["FilterResults"].elements)
      for (const auto& fields : filter["MatchingAcls"].elements) check(fields);
    return {{"", Nothing()}};
  }
};

// The item is the broker's id.
struct DescribeAuthorizerDefault : ClusterApi<std::int32_t, bool> {
  static constexpr Call call{"DescribeConfigs", {1, 4}, &codec::describe_configs::response};
  static constexpr std::string_view setting = "allow.everyone.if.no.acl.found";

  static void write(Writer& body, Version version, const Items& items) {
    constexpr std::int8_t broker_resource = 4;
    body.array(1).integer(broker_resource).string(std::to_string(items.begin()->second));
    body.array(1).string(setting).no_tags();
    body.integer(std::int8_t{0});                    // IncludeSynonyms
    if (version >= 3) body.integer(std::int8_t{0});  // IncludeDocumentation
    body.no_tags();
  }
  static Results read(const MessageValue& response, const Items&) {
    check_each(response["Results"], 1);
    const auto may_be_on = [](const MessageValue& entry) {
      return entry["Name"].text() == setting && entry["Value"].text() != "false";
    };
    return {{"", std::ranges::any_of(response["Results"].elements.front()["Configs"].elements, may_be_on)}};
  }
};

struct DescribeClientQuotas : ClusterApi<Nothing, Quotas> {
  static constexpr Call call{"DescribeClientQuotas", {0, 1}, &codec::describe_client_quotas::response};

  static void write(Writer& body, Version, const Items&) {
    body.array(0).integer(std::int8_t{0}).no_tags();  // no components, and not strict: every entity
  }
  static Results read(const MessageValue& response, const Items&) {
    Quotas quotas;
    for (const auto& entry : response["Entries"].elements) {
      QuotaEntity entity;
      for (const auto& part : entry["Entity"].elements)
        entity[string_of(part["EntityType"])] = string_of(part["EntityName"]);
      for (const auto& fields : entry["Values"].elements)
        quotas[{entity, string_of(fields["Key"])}] = std::bit_cast<double>(fields["Value"].number);
    }
    return {{"", result(response, std::move(quotas))}};
  }
};

struct QuotaChange {
  std::map<QuotaEntity, std::map<std::string, std::optional<double>>> entities;
  SendGuard guard;
};

struct AlterClientQuotas : ClusterApi<QuotaChange, Nothing> {
  static constexpr Call call{"AlterClientQuotas", {0, 1}, &codec::alter_client_quotas::response};

  static void write(Writer& body, Version, const Items& items) {
    const auto& entities = items.begin()->second.entities;
    body.array(entities.size());
    for (const auto& [entity, values] : entities) {
      body.array(entity.size());
      for (const auto& [type, name] : entity) {
        body.string(type);
        (name.empty() ? body.null_string() : body.string(name)).no_tags();
      }
      body.array(values.size());
      for (const auto& [name, value] : values) {
        body.string(name).integer(std::bit_cast<std::int64_t>(value.value_or(0)));
        body.integer(static_cast<std::int8_t>(!value)).no_tags();  // Remove
      }
      body.no_tags();
    }
    body.integer(std::int8_t{0}).no_tags();  // ValidateOnly
  }
  static Results read(const MessageValue& response, const Items& items) {
    check_each(response["Entries"], items.begin()->second.entities.size());
    return {{"", Nothing()}};
  }
};

struct DescribeUserScramCredentials : ClusterApi<Nothing, ScramUsers> {
  static constexpr Call call{"DescribeUserScramCredentials", {0, 0}, &codec::describe_user_scram_credentials::response};

  // Null also means all users, but Kafka 3.9 never responds when it denies such a request.
  static void write(Writer& body, Version, const Items&) { body.array(0).no_tags(); }
  static Results read(const MessageValue& response, const Items&) {
    ScramUsers users;
    for (const auto& user : response["Results"].elements)
      for (const auto& fields : user["CredentialInfos"].elements)
        users.emplace(user["User"].text(), fields["Mechanism"].number == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512");
    return {{"", result(response, std::move(users))}};
  }
};

}  // namespace

Async<std::optional<Acls>> WireBroker::describe_acls() {
  return submit<DescribeAcls>("", {});
}

Async<RefusedAcls> WireBroker::create_acls(std::vector<Acl> acls, SendGuard guard) {
  return submit<CreateAcls>("", {std::move(acls), std::move(guard)});
}

Async<Nothing> WireBroker::delete_acls(std::vector<Acl> acls, SendGuard guard) {
  return submit<DeleteAcls>("", {std::move(acls), std::move(guard)});
}

Async<bool> WireBroker::may_allow_everyone(std::int32_t node) {
  return submit<DescribeAuthorizerDefault>("", node);
}

Async<Quotas> WireBroker::describe_quotas() {
  return submit<DescribeClientQuotas>("", {});
}

Async<Nothing> WireBroker::alter_quotas(QuotaChanges changes, SendGuard guard) {
  QuotaChange change{{}, std::move(guard)};
  for (const auto& [key, value] : changes) change.entities[key.entity][key.name] = value;
  return submit<AlterClientQuotas>("", std::move(change));
}

Async<ScramUsers> WireBroker::describe_scram_users() {
  return submit<DescribeUserScramCredentials>("", {});
}

}  // namespace proxy::kafka
