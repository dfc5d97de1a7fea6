#include "proxy/app/console/verdict/job_list.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ranges>

#include "config/patterns.hpp"
#include "proxy/app/console/options/merge_options.hpp"
#include "proxy/app/console/options/mirror_options.hpp"

namespace proxy::verdict {
namespace {

using cli::UsageError;

// Whether two patterns overlap is not decided, so they count as overlapping.
bool may_select(const config::Copy& job, const std::string& operand) {
  if (const auto name = config::as_topic_name(operand))
    return matches(job.topics, *name) && !matches(job.exclude, *name);
  return std::ranges::any_of(job.topics, [&](const std::string& pattern) {
    const auto name = config::as_topic_name(pattern);
    return !name || matches({operand}, *name, true);
  });
}

template <typename Kind>
std::vector<Kind> named_jobs(const cli::Arguments& arguments, const std::vector<Kind>& all, const std::string& kind) {
  const auto path = arguments.value("--config"), flag = "--" + kind;
  if (all.empty()) throw UsageError(fmt::format("{} has no `{}s`", path, kind));
  if (!arguments.has(flag)) return all;
  std::vector<std::string> names;
  for (const auto& job : all) {
    if (job.name == arguments.value(flag)) return {job};
    names.push_back(job.name);
  }
  throw UsageError(fmt::format("{} has no {} '{}': use {} with one of {}", path, kind, arguments.value(flag), flag,
                               fmt::join(names, ", ")));
}

std::vector<Job> jobs_of_file(const cli::Arguments& arguments, const config::Config& file, bool is_only_merges) {
  const auto operands = cli::read_patterns("TOPIC", arguments.operands);
  auto unselected = std::ranges::to<std::set>(operands);
  std::vector<Job> jobs;
  const auto add = [&](const config::Copy& job, const auto& read) {
    auto own = arguments;
    own.operands.clear();
    for (const auto& operand : operands) {
      if (!may_select(job, operand)) continue;
      own.operands.push_back(operand);
      unselected.erase(operand);
    }
    if (operands.empty() || !own.operands.empty()) jobs.emplace_back(read(own));
  };
  if (file.switching && !is_only_merges) {
    add(config::switch_mirror(file, file.destination), [&](const auto& own) { return read_mirror_options(own, file); });
  } else if (!is_only_merges) {
    for (const auto& mirror : named_jobs(arguments, file.mirrors, "mirror"))
      add(mirror, [&](auto own) {
        own.options["--mirror"] = {mirror.name};
        return read_mirror_options(own, file);
      });
  }
  if (is_only_merges || (!arguments.has("--mirror") && !file.merges.empty()))
    for (const auto& merge : named_jobs(arguments, file.merges, "merge"))
      add(merge, [&](const auto& own) { return merge_of_file(own, file, merge); });
  if (!unselected.empty())
    throw UsageError(fmt::format("no {}{} selects {}: see their `topics` and `exclude`",
                                 arguments.has("--merge") || arguments.has("--mirror") ? "named " : "",
                                 is_only_merges ? "merge" : "mirror or merge", fmt::join(unselected, ", ")));
  return jobs;
}

}  // namespace

std::vector<Job> list_jobs(const cli::Arguments& arguments, const std::optional<config::Config>& file) {
  if (arguments.has("--mirror") && arguments.has("--merge"))
    throw UsageError("--mirror cannot be combined with --merge: leave out both to check all jobs");
  const bool is_only_merges =
      names_merges(arguments) || (file && !file->merges.empty() && file->mirrors.empty() && !file->switching);
  for (const auto* name : {"--mirror", "--prefix", "--groups", "--acls", "--quotas"})
    if (is_only_merges && arguments.has(name))
      throw UsageError(fmt::format("{} is for mirrors, and this command is about a merge", name));
  if (file) return jobs_of_file(arguments, *file, is_only_merges);
  if (arguments.has("--merge")) throw UsageError("--merge names a merge in a file: add --config FILE, or use --merged");
  if (is_only_merges) return {merge_of_flags(arguments)};
  return {read_mirror_options(arguments, file)};
}

}  // namespace proxy::verdict
