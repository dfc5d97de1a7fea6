#include "proxy/jobs/copy/admission/readers.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/jobs/copy/admission/acl_matching.hpp"

namespace proxy::admission {
namespace {

Acl read_by(std::string_view principal, const std::string& topic) {
  return {Acl::Resource::topic, Acl::Pattern::literal, topic, std::string(principal), "*", Acl::Operation::read};
}

// A DENY for some principals or hosts leaves the topic open to all others.
bool lets_read(const ReadAccess& access, std::string_view principal, const std::string& topic) {
  const auto reading = read_by(principal, topic);
  const auto denies = [&](const Acl* acl) {
    return !acl->allows() && acl->principal == any_principal && acl->host == "*" && limits(*acl, reading);
  };
  return is_covered(reading, access.acls) && std::ranges::none_of(acls_on(access.acls, reading), denies);
}

// Whether the copy refuses every reader that a DENY keeps from the source.
bool has_same_denials(const ReadAccesses& both, const std::string& topic, const std::string& copy) {
  const auto everybody = read_by(any_principal, topic);
  return std::ranges::all_of(acls_on(both.source.acls, everybody), [&](const Acl* acl) {
    if (acl->allows() || !limits(*acl, everybody)) return true;
    auto denial = read_by(acl->principal, copy);
    denial.host = acl->host;
    denial.permission = acl->permission;
    return is_covered(denial, both.destination.acls);
  });
}

std::string statement(const ReadAccess& access, Readers without_acls) {
  return fmt::format("{}:{}={}", found::open_copy.code, access.cluster_id,
                     without_acls == Readers::everybody ? "open" : "closed");
}

// Two statements that contradict each other state nothing.
Readers stated_readers(const ReadAccess& access, const AcceptedCodes& accepted) {
  const bool is_open = accepted.contains(statement(access, Readers::everybody));
  if (is_open == accepted.contains(statement(access, Readers::restricted))) return Readers::unknown;
  return is_open ? Readers::everybody : Readers::restricted;
}

// Of the users who have logged in. An observation outranks a statement.
Readers readers_of(const ReadAccess& access, const AcceptedCodes& accepted, const std::string& topic) {
  if (access.has_acls_on(topic))
    return lets_read(access, any_principal, topic) ? Readers::everybody : Readers::restricted;
  return access.without_acls == Readers::unknown ? stated_readers(access, accepted) : access.without_acls;
}

// Whether the topic is meant for clients without credentials. Our reading it so shows that only if ANONYMOUS is no
// super user, as it often is at an internal listener. A super user could list the ACLs.
bool is_public(const ReadAccess& source, const std::string& topic) {
  return source.is_anonymous &&
         (source.authorizer == Authorizer::unlisted || lets_read(source, anonymous_principal, topic));
}

bool drops_login(const ReadAccesses& both) {
  return both.destination.is_anonymous && !both.source.is_anonymous;
}

struct Opening {
  std::string cause, remedy;
};

Opening opening_of(const ReadAccesses& both, const config::Copy& config, const std::string& topic,
                   const std::string& copy, Readers readers) {
  const auto& destination = both.destination;
  std::string acls = "ACLs for its readers and for this job";
  if (both.source.has_acls_on(topic) && std::string_view(config.kind()) == "mirror")
    acls = fmt::format("ACLs. {} copies the source's, and also those of groups, which can lock their other users out",
                       config.is_from_file() ? "`acls: true`" : "--acls");
  if (destination.authorizer == Authorizer::none)
    return {"the destination has no authorizer", "Give the destination an authorizer, and the copy " + acls};
  if (destination.has_acls_on(copy)) return {"an ACL at the destination lets User:* read the copy", "Remove that ACL"};
  if (destination.authorizer == Authorizer::unlisted)
    return {"the destination does not list its ACLs",
            fmt::format("Let this user list them with `{}`", destination.describe_grant)};
  return {readers == Readers::everybody
              ? "the copy has no ACL, and the destination then allows everyone"
              : "the copy has no ACL, and the destination hides whether it then allows everyone",
          "Give the copy " + acls};
}

}  // namespace

bool ReadAccess::has_acls_on(const std::string& topic) const {
  return !acls_on(acls, read_by(any_principal, topic)).empty();
}

std::optional<Objection> judge_readers(const ReadAccesses& both, const config::Copy& config, const std::string& topic,
                                       const std::string& copy) {
  const auto& [source, destination] = both;
  const bool keeps_denials = has_same_denials(both, topic, copy);
  if (keeps_denials && is_public(source, topic)) return std::nullopt;
  const auto original = keeps_denials ? readers_of(source, config.accepted, topic) : Readers::restricted;
  const auto copied = readers_of(destination, config.accepted, copy);

  Objection objection{&found::open_copy, topic, "", "", "If this copy may be public"};
  const auto ask = [&](std::string_view condition, const ReadAccess& access, Readers value) {
    objection.remedy =
        with_offer(objection.remedy, condition, accept_text({statement(access, value)}, accept_place(config)));
  };
  if (drops_login(both)) {
    objection.message =
        "the source needs a login, but this job can use the destination without credentials, and so can anybody";
    objection.remedy = "Make the destination refuse clients without credentials, and give this job a login there";
    return objection;
  }
  if (copied == Readers::restricted || original == Readers::everybody) return std::nullopt;
  const auto opening = opening_of(both, config, topic, copy, copied);
  objection.message = fmt::format("the source {} who reads it, but {}",
                                  original == Readers::restricted ? "restricts" : "may restrict", opening.cause);
  objection.remedy = opening.remedy;
  if (source.authorizer == Authorizer::unlisted)
    objection.remedy += fmt::format(". If the source has no ACL that restricts it, let this user list them with `{}`",
                                    source.describe_grant);
  if (copied == Readers::unknown)
    ask(destination.authorizer == Authorizer::listed
            ? "If allow.everyone.if.no.acl.found is false at the destination"
            : "If the destination has neither allow.everyone.if.no.acl.found=true nor an ACL for User:*",
        destination, Readers::restricted);
  if (original == Readers::unknown)
    ask("If allow.everyone.if.no.acl.found is true at the source", source, Readers::everybody);
  return objection;
}

bool would_acls_protect(const ReadAccesses& both, const std::string& topic, const std::string& copy) {
  return both.are_listed() && both.source.has_acls_on(topic) && !drops_login(both) &&
         !lets_read(both.destination, any_principal, copy);
}

}  // namespace proxy::admission
