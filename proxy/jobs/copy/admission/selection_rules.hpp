#pragma once
#include <map>

#include "proxy/jobs/copy/admission/objection.hpp"

// Whether a job's patterns can find all that they name. Brokers leave the topics and groups that a user may not
// describe out of their listings, without an error.
namespace proxy::admission {

// A whole name, or the beginning of many. An ACL names its resources in the same two ways.
struct Stem {
  std::string text;
  bool is_prefix;

  // The name itself, or a made-up one that only an ACL for this prefix or a shorter one covers.
  std::string probe() const { return is_prefix ? text + "0probe" : text; }
  bool operator==(const Stem&) const = default;
};

// What a user's ACLs must cover to see all matches. A dot without a quantifier counts as a literal one, and a plain
// name has no stems, because a job reports its absence anyway.
std::vector<Stem> stems_of(const std::string& pattern);

struct HiddenTopics {
  Stem stem;
  std::string grant;       // the command that lets our user copy them, or list the ACLs
  bool is_certain = true;  // false: the source may allow everyone, and then hides just the topics that have ACLs
};

std::vector<Objection> judge_topic_patterns(const std::map<std::string, HiddenTopics>& by_pattern);

// A job's key `groups`.
struct GroupChoice {
  std::vector<std::string> patterns;
  bool is_default = false;
  std::string own_group = {};
};

struct GroupVisibility {
  bool may_list_all = true;           // our user has Describe on the cluster, with which brokers list every group
  bool may_describe_other = true;     // a group with a made-up name
  std::set<std::string> denied = {};  // the patterns with a stem that may not be described
  std::string cluster_grant = {}, groups_grant = {};
};

std::vector<Objection> judge_group_visibility(const GroupChoice& choice, const GroupVisibility& seen);

struct UnmatchedGroups {
  std::vector<std::string> patterns = {};  // that match no listed group
  std::set<std::string> unselected = {};   // the groups that no pattern matches, and that have offsets in the topics
};

std::vector<Objection> judge_group_patterns(const UnmatchedGroups& unmatched);

}  // namespace proxy::admission
