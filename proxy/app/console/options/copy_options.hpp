#pragma once
#include "config/accepted.hpp"
#include "proxy/app/console/options/syntax.hpp"

// The options that the commands about mirrors and merges share. The readers throw UsageError.
namespace proxy::cli {

enum class SourceServers { required, optional };

// Also configures the log.
void read_output_options(const Arguments& arguments, CopyCommand& command);

void read_servers(const Arguments& arguments, const std::string& name, config::Cluster& cluster);
std::vector<std::string> read_patterns(const std::string& name, const std::vector<std::string>& values);
void read_exclusions(const Arguments& arguments, config::Copy& copy);
// --from, --to and their client files, --group, TOPIC and --exclude.
void read_clusters_and_topics(const Arguments& arguments, CopyCommand& command, config::Copy& copy,
                              SourceServers source = SourceServers::required);

Option accept_option();
void read_accepted_codes(const Arguments& arguments, config::Copy& copy, config::ParseCodes parse);

// Those of `mirror` and `merge`, which copy.
std::vector<Option> copy_options();
void read_copy_options(const Arguments& arguments, CopyCommand& command, config::Copy& copy);

}  // namespace proxy::cli
