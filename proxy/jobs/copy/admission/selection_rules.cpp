#include "proxy/jobs/copy/admission/selection_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/regex.hpp>

#include "config/patterns.hpp"
#include "proxy/base/log.hpp"

namespace proxy::admission {
namespace {

std::string with_literal_dots(const std::string& pattern) {
  static const boost::regex escape_or_lone_dot(R"((\\.)|\.(?![*+?{]))");
  return boost::regex_replace(pattern, escape_or_lone_dot,
                              [](const boost::smatch& found) { return found[1].matched ? found.str() : "\\."; });
}

Stem common_stem(const std::vector<Stem>& stems) {
  const auto [first, last] = std::ranges::minmax(stems, {}, &Stem::text);
  return {std::string(first.text.begin(), std::ranges::mismatch(first.text, last.text).in1), true};
}

// Extends the possible beginnings of a match by one character at a time, until a run of one changes nothing.
std::vector<Stem> expand(const boost::regex& pattern) {
  constexpr std::string_view alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  constexpr std::size_t beginnings_max = 2000, endless_run = 12, name_size_max = 200;
  const auto can_begin = [&](const std::string& text) {
    return boost::regex_match(text, pattern, boost::match_partial);
  };
  const auto letters_after = [&](const std::string& text) {
    auto letters = std::string(alphabet);
    std::erase_if(letters, [&](char letter) { return !can_begin(text + letter); });
    return letters;
  };
  std::vector<Stem> stems, open{{"", true}};
  for (std::size_t count = 0; !open.empty() && count < beginnings_max; ++count) {
    const auto text = open.back().text;
    open.pop_back();
    const auto next = letters_after(text);
    const auto repeats = [&](char letter) {
      const auto longer = text + std::string(endless_run, letter);
      return can_begin(longer) && letters_after(longer) == next;
    };
    if (!next.empty() && (text.size() >= name_size_max || std::ranges::any_of(next, repeats))) {
      stems.push_back({text, true});
      continue;
    }
    if (!text.empty() && boost::regex_match(text, pattern)) stems.push_back({text, false});
    for (const char letter : next) open.push_back({text + letter, true});
  }
  if (open.empty()) return stems;
  stems.append_range(open);
  return {common_stem(stems)};
}

std::string describe(const Stem& stem) {
  if (!stem.is_prefix) return "such as " + stem.text;
  return stem.text.empty() ? "because no ACL lets it describe all topics"
                           : fmt::format("among those that begin with '{}'", stem.text);
}

}  // namespace

std::vector<Stem> stems_of(const std::string& pattern) {
  if (config::as_topic_name(pattern)) return {};
  thread_local std::map<std::string, std::vector<Stem>> cache;  // of the configurations' patterns
  const auto [entry, is_new] = cache.try_emplace(pattern);
  try {
    if (is_new) entry->second = expand(boost::regex(with_literal_dots(pattern)));
  } catch (const std::runtime_error&) {
    entry->second = {{"", true}};  // it is too complex to tell what it cannot match
  }
  return entry->second;
}

std::vector<Objection> judge_topic_patterns(const std::map<std::string, HiddenTopics>& by_pattern) {
  std::vector<Objection> objections;
  objections.reserve(by_pattern.size());
  for (const auto& [pattern, hidden] : by_pattern) {
    const auto place = hidden.is_certain ? describe(hidden.stem) : "if their ACLs name only other users";
    const auto* step =
        hidden.is_certain ? "Select only what this user may read, or grant it the rest" : "Let this user list the ACLs";
    objections.push_back({&found::hidden_topics, pattern,
                          log::printable("the pattern can match topics that the source hides from this user, " + place +
                                         ". Such a topic is never copied"),
                          fmt::format("{} with `{}`", step, hidden.grant),
                          "If the hidden topics are meant to stay behind"});
  }
  return objections;
}

// If a group with a made-up name may be described, the cluster may allow everyone where no ACL exists, and then hide
// exactly those groups that have ACLs.
std::vector<Objection> judge_group_visibility(const GroupChoice& choice, const GroupVisibility& seen) {
  std::vector<Objection> objections;
  for (const auto& pattern : choice.patterns) {
    const bool is_open_ended = std::ranges::any_of(stems_of(pattern), &Stem::is_prefix);
    const bool lacks_list =
        !seen.may_list_all && (seen.denied.contains(pattern) || (is_open_ended && seen.may_describe_other));
    const bool lacks_groups = choice.is_default && !seen.may_describe_other;
    if (!lacks_list && !lacks_groups) continue;
    std::string grants = lacks_list ? seen.cluster_grant : "";
    if (lacks_groups) grants += (lacks_list ? " && " : "") + seen.groups_grant;
    objections.push_back({&found::hidden_groups, pattern,
                          "this user may not list or describe all groups at the source, so some may not be synced",
                          fmt::format("Select the groups by their exact names, or grant it that with `{}`", grants),
                          choice.is_default ? "" : "If it may describe every group that matches"});
  }
  return objections;
}

std::vector<Objection> judge_group_patterns(const UnmatchedGroups& unmatched) {
  std::vector<Objection> objections;
  if (unmatched.unselected.empty()) return objections;
  objections.reserve(unmatched.patterns.size());
  for (const auto& pattern : unmatched.patterns)
    objections.push_back({&found::unmatched_groups, pattern,
                          log::printable("no group at the source matches, while these have offsets in the topics and "
                                         "are not selected: " +
                                         list_of(unmatched.unselected)),
                          "Correct the pattern", "If its groups do not exist yet"});
  return objections;
}

}  // namespace proxy::admission
