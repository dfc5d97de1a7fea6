#include "proxy/jobs/mirror/access/exposure.hpp"

#include "proxy/jobs/mirror/access/owned_topics.hpp"

namespace proxy {
namespace {

enum class Side { source, destination };

Acl read_by_everybody(const std::string& topic) {
  return {Acl::Resource::topic, Acl::Pattern::literal, topic, std::string(any_principal), "*", Acl::Operation::read};
}

// Whether the copy refuses every reader that a DENY keeps from the source.
bool has_same_denials(const ReadAccess& source, const std::string& topic, const ReadAccess& destination,
                      const std::string& copy) {
  if (!source.acls) return true;
  const auto everybody = read_by_everybody(topic);
  return std::ranges::all_of(acls_on(*source.acls, everybody), [&](const Acl* acl) {
    if (acl->allows() || !limits(*acl, everybody)) return true;
    auto denial = read_by_everybody(copy);
    denial.principal = acl->principal;
    denial.host = acl->host;
    denial.permission = acl->permission;
    return destination.acls && is_covered(denial, *destination.acls);
  });
}

// A cluster that refuses to list its ACLs has an authorizer. At the destination, a topic that has no ACL shows whether
// that allows everyone, unless the principal may use any topic.
Async<Exposure> unlisted_exposure(kafka::Client& client, Side side) {
  if (side == Side::source) co_return Exposure::restricted;
  const auto permissions = co_await client.topic_permissions("any-topic-without-acls");
  co_return permissions.is_hidden ? Exposure::restricted : Exposure::perhaps_open;
}

Async<ReadAccess> read_access(kafka::Client& client, Side side) {
  ReadAccess access;
  try {
    access.acls = co_await list_acls(client);
    if (!access.acls) co_return access;
    const bool may_allow_everyone = co_await client.may_allow_everyone();
    access.otherwise = may_allow_everyone ? Exposure::perhaps_open : Exposure::restricted;
    co_return access;
  } catch (const kafka::Error& error) {
    if (error.is_retriable()) throw;
    access.otherwise = Exposure::perhaps_open;  // it has a permission system of its own
    if (!error.is_authorization_failure()) co_return access;
  }
  access.otherwise = co_await unlisted_exposure(client, side);
  co_return access;
}

}  // namespace

Exposure ReadAccess::exposure_of(const std::string& topic) const {
  if (!acls) return otherwise;
  const auto everybody = read_by_everybody(topic);
  const auto matching = acls_on(*acls, everybody);
  if (matching.empty()) return otherwise;
  // A DENY for some principals or hosts leaves the topic open to all others.
  const auto denies = [&](const Acl* acl) {
    return !acl->allows() && acl->principal == any_principal && acl->host == "*" && limits(*acl, everybody);
  };
  return is_covered(everybody, *acls) && std::ranges::none_of(matching, denies) ? Exposure::open : Exposure::restricted;
}

bool ReadAccess::has_acls_on(const std::string& topic) const {
  return acls && !acls_on(*acls, read_by_everybody(topic)).empty();
}

// Two topics that are perhaps open can differ, because a super user reads a source that allows nobody else.
std::optional<Leak> ReadAccesses::leak(const std::string& topic, const std::string& copy) const {
  const auto exposure = destination.exposure_of(copy);
  const auto original =
      has_same_denials(source, topic, destination, copy) ? source.exposure_of(topic) : Exposure::restricted;
  if (exposure == Exposure::restricted || original == Exposure::open) return std::nullopt;
  const auto because = [original](const std::string& cause, const std::string& remedy) {
    return Leak{
        (original == Exposure::restricted ? "the source restricts who reads it, but "
                                          : "the source has an authorizer and may restrict who reads it, but ") +
            cause,
        remedy +
            ". If the topic is public, grant its access to User:* at the source. If all topics of the mirror are, "
            "accept open_copy."};
  };
  if (exposure == Exposure::open)
    return destination.acls ? because("an ACL at the destination lets User:* read the copy", "Remove that ACL")
                            : because("the destination has no authorizer",
                                      "Give the destination an authorizer, and the copy ACLs, for example with --acls");
  return destination.acls ? because("the copy has no ACL, and the destination may have allow.everyone.if.no.acl.found",
                                    source.has_acls_on(topic) ? "Give the copy ACLs, for example with --acls"
                                                              : "Give the copy ACLs for its readers and for the mirror")
                          : because("the destination does not list its ACLs",
                                    "Grant the mirror Describe on the destination's cluster resource");
}

Async<ReadAccesses> read_accesses(kafka::Client& source, kafka::Client& destination) {
  ReadAccesses both;
  both.source = co_await source.retry([&](kafka::Freshness) { return read_access(source, Side::source); });
  if (both.source.otherwise == Exposure::open) co_return both;
  both.destination =
      co_await destination.retry([&](kafka::Freshness) { return read_access(destination, Side::destination); });
  co_return both;
}

}  // namespace proxy
