// The facts of service.hpp and client_access.hpp.
#include <utility>

#include "proxy/jobs/switching/handover/transaction_listing.hpp"
#include "proxy/jobs/switching/preflight/service.hpp"

namespace proxy::switching {
namespace {

using Resource = kafka::Acl::Resource;

Async<> add_broker_config(kafka::Client& client, std::int32_t node, bool needs_all, ClusterOffer& offer) {
  try {
    offer.brokers.push_back(co_await client.describe_broker_config(node));
  } catch (const kafka::Error& error) {
    if (error.is_retriable() && needs_all) throw;
  }
}

Async<ClusterOffer> survey_offer(kafka::Client& client, bool needs_all) {
  ClusterOffer offer;
  co_await client.refresh_metadata();
  const auto brokers = client.metadata().brokers;
  auto describing = cutover::for_each(
      brokers, [&](const auto& broker) { return add_broker_config(client, broker.first, needs_all, offer); });
  offer.features = co_await client.feature_levels();
  try {
    offer.versions = co_await client.lowest_versions();
  } catch (const kafka::Error&) {
    if (needs_all) throw;
  }
  co_await describing;
  co_return offer;
}

// group.coordinator.rebalance.protocols can turn a protocol off, and not every cluster shows that setting. Brokers then
// also refuse to describe a group of that protocol, which changes nothing.
Async<> probe_protocol(kafka::Client& client, kafka::Group group, ClusterOffer& offer) {
  try {
    co_await client.describe_group(group);
  } catch (const kafka::Error& error) {
    if (error.code() == kafka::Code::unsupported_version || error.code() == kafka::Code::unsupported_api)
      offer.refused_protocols.insert(group.type);
  }
}

Async<ServiceSource> survey_source(kafka::Client& client) {
  ServiceSource source;
  source.offer = co_await survey_offer(client, true);
  source.groups = co_await find_application_groups(client);
  source.transactions = co_await list_transactions(client);
  co_return source;
}

// Only a cluster with an authorizer refuses to describe its ACLs.
Async<std::optional<Authorizer>> survey_authorizer(kafka::Client& client) {
  Authorizer authorizer;
  try {
    authorizer.acls = co_await client.describe_acls();
    if (!authorizer.acls) co_return std::nullopt;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
  authorizer.may_allow_everyone = co_await client.may_allow_everyone();
  co_return authorizer;
}

// The instances do not read Fetch requests, so a group's offsets tell its topics.
Async<> add_needs(kafka::Client& target, const ClientUse& use, std::set<NeededAccess>& needs) {
  if (use.kind == ClientUse::Kind::write_topic)
    needs.insert({use.user, Resource::topic, use.name, kafka::Permission::write});
  if (use.kind == ClientUse::Kind::write_transactional_id)
    needs.insert({use.user, Resource::transactional_id, use.name, kafka::Permission::write});
  if (use.kind != ClientUse::Kind::read_group) co_return;
  needs.insert({use.user, Resource::group, use.name, kafka::Permission::read});
  try {
    const auto offsets = co_await target.group_offsets({use.name});
    for (const auto& [partition, committed] : *offsets)
      if (committed.offset >= 0) needs.insert({use.user, Resource::topic, partition.topic, kafka::Permission::read});
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
  }
}

// A request that passes the authorizer then fails for its invalid content, so nothing changes.
Async<> test_need(kafka::Client& login, const NeededAccess& need, std::map<NeededAccess, bool>& tested) {
  constexpr std::int32_t invalid_timeout = -1;
  try {
    if (need.resource == Resource::topic) {
      const auto permissions = co_await login.topic_permissions(need.name);
      if (permissions.is_known()) tested[need] = !permissions.lacks(need.operation);
      co_return;
    }
    if (need.resource == Resource::group)
      co_await login.probe_group(need.name, need.operation);
    else
      co_await login.init_producer_id(need.name, invalid_timeout, nullptr);
    tested[need] = true;
  } catch (const kafka::Error& error) {
    if (error.is_retriable() || error.code() == kafka::Code::authentication_failed) throw;
    tested[need] = !error.is_authorization_failure();
  }
}

struct UserLogin {
  std::string user;
  kafka::Client* client;
  kafka::Client* former;  // at the source, if that has an authorizer
};

// Tests the needs of one user of `identify` with that user's login. An error is only noted, because one user's broken
// credentials file must not end the survey for a failover. The needs that were not tested then count as allowed, so
// that the user is reported once, as untested.
Async<> test_user(std::string name, UserLogin login, AccessFacts& facts) {
  std::vector<NeededAccess> needs;
  // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): zero sorts before every resource and operation
  for (auto at = facts.needs.lower_bound({name, {}, {}, {}}); at != facts.needs.end() && at->user == name; ++at)
    needs.push_back(*at);
  try {
    co_await login.client->refresh_metadata();
    co_await cutover::for_each(needs,
                               [&](const NeededAccess& need) { return test_need(*login.client, need, facts.tested); });
    // The needs that the target refuses are tested at the source too. If that also refuses one, the user loses nothing
    // by the switch, so it counts as allowed.
    std::erase_if(needs, [&](const NeededAccess& need) {
      const auto tested = facts.tested.find(need);
      return login.former == nullptr || tested == facts.tested.end() || tested->second;
    });
    std::map<NeededAccess, bool> before;
    co_await cutover::for_each(needs, [&](const NeededAccess& need) { return test_need(*login.former, need, before); });
    for (const auto& [need, was_allowed] : before) facts.tested[need] = !was_allowed;
  } catch (const kafka::Error& error) {
    facts.users.untested.emplace(login.user, error.what());
    for (const auto& need : needs) facts.tested.try_emplace(need, true);
  }
}

// Returns the logins for the users of `identify`, keyed by the name that each has in `uses` after this call. With
// `switch.acls`, a user is renamed there from its file's name to its principal's, so that its needs can be matched with
// the ACLs that the switch will copy.
std::map<std::string, UserLogin> find_user_logins(const Site* source, const Site& target, const IdentifiedUsers& users,
                                                  const AccessFacts& facts, std::set<ClientUse>& uses) {
  std::map<std::string, std::string> by_file;
  for (const auto& user : users.names) by_file[ClientUse::identified(user)] = user;
  std::map<std::string, UserLogin> logins;
  for (auto use : std::exchange(uses, {})) {
    const auto user = by_file.find(use.user);
    if (auto* client = user == by_file.end() ? nullptr : users.client_of(target, user->second)) {
      const auto names = facts.users.principals.find(user->second);
      if (facts.moves_acls && names != facts.users.principals.end() && !names->second.target.empty())
        use.user = names->second.target.substr(std::string_view("User:").size());
      auto* former = source != nullptr && facts.source ? users.client_of(*source, user->second) : nullptr;
      logins.try_emplace(use.user, UserLogin{user->second, client, former});
    }
    uses.insert(std::move(use));
  }
  return logins;
}

// The operations whose permissions compare_users() can compare between the clusters. There are none unless both have an
// authorizer: a source without one allows everything, which says nothing about what users need. With `switch.acls`,
// Write is left out, because the standby gets those ACLs only during the switch.
std::set<kafka::Permission> comparable_operations(const AccessFacts& facts) {
  if (!facts.source || !facts.target) return {};
  if (facts.moves_acls) return {kafka::Permission::read};
  return {kafka::Permission::read, kafka::Permission::write};
}

}  // namespace

Async<AccessFacts> survey_access(const Site* source, const Site& target, Principals principals,
                                 std::set<ClientUse> uses) {
  AccessFacts facts{.moves_acls = source != nullptr && source->mirror.acls};
  facts.users.summary = principals.identified.summary;
  facts.target = co_await survey_authorizer(target.client);
  if (facts.target && source != nullptr) facts.source = co_await survey_authorizer(source->client);
  facts.users.moves_names = source != nullptr && (source->mirror.acls || source->mirror.quotas);
  const auto compared = comparable_operations(facts);
  if (source != nullptr && (facts.users.moves_names || !compared.empty()))
    co_await compare_users(*source, target, principals.identified, compared, facts.users);
  if (!facts.target) co_return facts;

  const auto user_logins = find_user_logins(source, target, principals.identified, facts, uses);
  std::erase_if(uses, [&](const ClientUse& use) {
    if (use.user == ClientUse::no_login) return !principals.has_other_certificates;
    return "User:" + use.user == target.client.cluster().principal();
  });
  co_await cutover::for_each(uses, [&](const ClientUse& use) { return add_needs(target.client, use, facts.needs); });
  std::vector<Async<>> tests;
  for (const auto& need : facts.needs)
    if (const auto login = principals.logins.find(need.user); login != principals.logins.end())
      tests.push_back(test_need(*login->second, need, facts.tested));
  for (const auto& [name, login] : user_logins) tests.push_back(test_user(name, login, facts));
  for (auto& test : tests) co_await test;
  co_return facts;
}

Async<ServiceFacts> survey_service(ServiceQuestion question, const InstanceReports& clients) {
  ServiceFacts facts{clients, question.transaction_version};
  auto offering = survey_offer(question.target.client, question.source != nullptr);
  if (question.source != nullptr) facts.source = co_await survey_source(question.source->client);
  facts.target = co_await offering;
  std::map<kafka::GroupType, kafka::Group> samples;
  for (const auto& one : facts.source ? facts.source->groups : std::vector<ActiveGroup>())
    if (one.group.type == kafka::GroupType::consumer || one.group.type == kafka::GroupType::streams)
      samples.emplace(one.group.type, one.group);
  for (const auto& entry : samples) co_await probe_protocol(question.target.client, entry.second, facts.target);
  facts.access = co_await survey_access(question.source, question.target, question.principals, facts.clients.seen.uses);
  co_return facts;
}

}  // namespace proxy::switching
