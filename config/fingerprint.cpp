#include "config/fingerprint.hpp"

#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <string>

#include "config/client_file.hpp"

namespace config {
namespace {

constexpr std::uintmax_t named_file_size_max = 1U << 20U;  // certificates and keys are much smaller

std::uint64_t join(std::uint64_t one, std::uint64_t other) {
  constexpr std::uint64_t golden_ratio = 0x9e3779b97f4a7c15;  // so that order counts
  return (one ^ other) * golden_ratio + (one >> 29U);
}

std::uint64_t content_of(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error) || error) return 0;
  if (std::filesystem::file_size(path, error) > named_file_size_max || error) return 0;
  std::ifstream file(path, std::ios::binary);
  return std::hash<std::string>()({std::istreambuf_iterator<char>(file), {}});
}

// Adds the files that it reads to `paths`.
std::uint64_t content_of_client_file(const std::string& path, const Environment& environment,
                                     std::set<std::string>& paths) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return 0;
  const auto read = [&](const std::string& file) { return read_small_file(*paths.insert(file).first); };
  const auto text = read(path);
  if (!text) return 0;
  std::uint64_t all = 0;
  for (const auto& property : parse_client_file(*text, path, environment, read).properties) {
    all = join(all, std::hash<std::string>()(property.value));
    if (property.key.ends_with(".location")) all = join(all, content_of(*paths.insert(property.value).first));
  }
  return all;
}

// The limits of a document bound this walk, which follows every alias.
class Fingerprint {
 public:
  Fingerprint(Reader& reader, NamedFiles files)
      : reader_(reader.environment()), known_files_(reader.file_fingerprints()), files_(files) {}

  std::uint64_t of(const YamlNode& node) {
    auto all = static_cast<std::uint64_t>(node.kind) + 1;
    if (node.kind == YamlNode::Kind::text) all = join(all, std::hash<std::string>()(value_of(node)));
    for (const auto& item : node.items) all = join(all, of(*item));
    for (const auto& [key, value] : node.entries) {
      all =
          join(join(all, std::hash<std::string>()(key->text)), key->text == "identify" ? of_keys(*value) : of(*value));
      if (files_ == NamedFiles::counted) all = join(all, of_files(key->text, *value));
    }
    return all;
  }

  // Of the files that were read.
  std::set<std::string> take_paths() { return std::move(paths_); }

 private:
  // Another user in `identify` must not close the connections of the others.
  static std::uint64_t of_keys(const YamlNode& node) {
    std::uint64_t all = 0;
    for (const auto& entry : node.entries) all = join(all, std::hash<std::string>()(entry.key->text));
    return all;
  }

  std::string value_of(const YamlNode& node) {
    auto text = reader_.text(node);
    return text ? std::move(text->value) : node.text;
  }

  // The keys that name a file end in _file. Any of librdkafka's properties may name one.
  std::uint64_t of_files(const std::string& key, const YamlNode& value) {
    std::uint64_t all = 0;
    if (key.ends_with("_file")) all = of_file(value, false);
    if (key == "client_file") all = join(all, of_file(value, true));
    if (key == "client")
      for (const auto& property : value.entries) all = join(all, of_file(*property.value, false));
    return all;
  }

  std::uint64_t of_file(const YamlNode& node, bool is_client_file) {
    if (node.kind != YamlNode::Kind::text) return 0;
    const auto path = value_of(node);
    const auto [known, is_new] = known_files_.try_emplace({is_client_file, path});
    if (!is_new) return known->second;
    paths_.insert(path);
    known->second = is_client_file ? content_of_client_file(path, reader_.environment(), paths_) : content_of(path);
    return known->second;
  }

  Reader reader_;  // of its own: whoever reads the values complains about them
  Reader::FileFingerprints& known_files_;
  const NamedFiles files_;
  std::set<std::string> paths_;
};

}  // namespace

std::uint64_t fingerprint(Reader& reader, const YamlNode& node, NamedFiles files) {
  return Fingerprint(reader, files).of(node);
}

std::uint64_t client_file_fingerprint(const std::string& path, const Environment& environment) {
  std::set<std::string> paths;
  return content_of_client_file(path, environment, paths);
}

std::set<std::string> files_named_by(const std::string& path, const Environment& environment) {
  const auto text = read_small_file(path);
  const auto document = text ? parse_document(*text, path) : Document();
  if (!document.root) return {};
  Reader reader(environment);
  Fingerprint walk(reader, NamedFiles::counted);
  walk.of(*document.root);
  return walk.take_paths();
}

}  // namespace config
