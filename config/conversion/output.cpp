#include "config/conversion/output.hpp"

#include <fmt/core.h>
#include <yaml-cpp/emitter.h>

namespace config::conversion {
namespace {

// Text is always quoted, so that no name reads as a number or as null.
void emit_text(YAML::Emitter& out, const char* key, const std::string& text) {
  out << key << YAML::SingleQuoted << text;
}

void emit_list(YAML::Emitter& out, const char* key, const std::vector<std::string>& items) {
  if (items.empty()) return;
  out << key << YAML::BeginSeq;
  for (const auto& item : items) out << YAML::SingleQuoted << item;
  out << YAML::EndSeq;
}

// A client file takes some `key=value` lines literally, as kcat does. With a colon, Java's escapes always apply.
std::string property_line(const std::string& key, const std::string& value) {
  std::string escaped;
  for (const char c : value) {
    if (c == '\\')
      escaped += "\\\\";
    else if (c == '\n')
      escaped += "\\n";
    else if (static_cast<unsigned char>(c) < ' ')
      escaped += fmt::format("\\u{:04x}", static_cast<int>(c));
    else
      escaped += c;
  }
  return key + (escaped == value ? "=" : ": ") + escaped + "\n";
}

// Also adds the cluster's client file to the folder.
void emit_cluster(YAML::Emitter& out, const std::string& alias, const Connection& connection, OutputFolder& folder) {
  emit_list(out << YAML::BeginMap, "bootstrap_servers", connection.servers);
  if (!connection.client.empty()) {
    OutputFile file{alias + ".properties", "", true};
    for (const auto& [key, value] : connection.client) file.text += property_line(key, value);
    emit_text(out, "client_file", file.name);
    folder.files.push_back(std::move(file));
    folder.secret_files.insert_range(connection.secret_files);
  }
  out << YAML::EndMap;
}

void emit_merge_keys(YAML::Emitter& out, const ConvertedJob& job, const Choices& choices) {
  emit_text(out, "source_id", job.name);
  if (!job.selection.prefix.empty()) emit_text(out, "into", job.selection.prefix + "{topic}");
  if (job.alters_all_topics) out << "alter_topics" << "all";
  if (job.starts_at_latest) out << "start" << "latest";
  if (const auto choice = choices.earlier_copies)
    out << "earlier_copies"
        << (choice == EarlierCopies::ask      ? "ask"
            : choice == EarlierCopies::resume ? "continue"
                                              : "none");
}

void emit_mirror_keys(YAML::Emitter& out, const ConvertedJob& job) {
  if (!job.selection.prefix.empty()) emit_text(out, "topic_prefix", job.selection.prefix);
  if (job.syncs_acls) out << "acls" << true;
}

}  // namespace

OutputFolder render_folder(const std::string& destination, const std::vector<ConvertedJob>& jobs,
                           const Choices& choices) {
  const bool is_merge = choices.kind == JobKind::merge;
  OutputFolder folder{destination, {}, {}, {}};
  YAML::Emitter out;
  out << YAML::Comment("Converted from MirrorMaker 2 by `mirrorpid import config`. Run mirrorpid in this folder.");
  out << YAML::BeginMap << "version" << 1;
  emit_cluster(out << "destination", destination, jobs.front().destination, folder);
  out << (is_merge ? "merges" : "mirrors") << YAML::BeginSeq;
  for (const auto& job : jobs) {
    emit_text(out << YAML::BeginMap, "name", job.name);
    emit_cluster(out << "source", job.name, job.source, folder);
    emit_list(out, "topics", job.selection.topics);
    emit_list(out, "exclude", job.selection.exclude);
    emit_list(out, "groups", job.groups);
    if (!is_merge && job.groups.empty()) out << "groups" << YAML::Flow << YAML::BeginSeq << YAML::EndSeq;
    is_merge ? emit_merge_keys(out, job, choices) : emit_mirror_keys(out, job);
    if (job.replication_factor) out << "replication_factor" << *job.replication_factor;
    out << YAML::EndMap;
    folder.has_groups = folder.has_groups || !job.groups.empty();
    if (is_merge) folder.offsets.push_back(job.offsets);
  }
  out << YAML::EndSeq << YAML::EndMap;
  folder.files.insert(folder.files.begin(), {main_file_name, std::string(out.c_str()) + "\n", false});
  return folder;
}

}  // namespace config::conversion
