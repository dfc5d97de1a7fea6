#include "config/schemas.hpp"

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/regex.hpp>
#include <expected>

#include "config/mirrors.hpp"

namespace config {

Parsed<std::string> parse_registry_url(std::string_view text) {
  static const boost::regex form(R"((https?)(://(?:[\w.-]+|\[[0-9a-f:.]+\])(?::(\d{1,5}))?(?:/[\w.~%:+-]+)*)/*)",
                                 boost::regex::icase);
  if (text.contains('@'))
    return std::unexpected(
        "must not have a user or password: set basic.auth.user.info in the cluster's client properties");
  if (text.contains(',')) return std::unexpected("must be one URL, not a list: use a load balancer's");
  const std::string url(text);
  boost::smatch parts;
  if (!boost::regex_match(url, parts, form) || (parts[3].matched && !parse_port(parts[3].str())))
    return std::unexpected("must be a URL such as https://registry:8081");
  return boost::to_lower_copy(parts[1].str()) + parts[2].str();
}

void read_schema_registry(Reader& reader, const Section& section, RegistryKey key, Cluster& cluster) {
  const Entry* entry = section.find("schema_registry");
  if (entry && key == RegistryKey::refused)
    return reader.complain(entry->key->place,
                           "'schema_registry' belongs only in 'destination' and in the 'source' of a merge");
  const auto text = entry ? reader.text(*entry->value) : std::nullopt;
  if (!text) return;
  const auto parsed = parse_registry_url(text->value);
  if (parsed)
    cluster.schema_registry = *parsed;
  else
    reader.complain(text->place, "'schema_registry' " + parsed.error());
}

void read_schema_settings(Reader& reader, const Section& section, const Cluster& destination, Merge& merge) {
  for (const auto& [key, patterns] :
       {std::pair("translate_schemas", &merge.translate_schemas), std::pair("ignore_schemas", &merge.ignore_schemas)}) {
    const Entry* entry = section.find(key);
    read_patterns(reader, entry, *patterns);
    if (entry && !merge.translates_schemas())
      reader.complain(
          entry->key->place,
          "'" + std::string(key) + "' needs a 'schema_registry' in the merge's 'source' and in 'destination'");
  }
  if (!merge.translates_schemas()) return;
  if (destination.schema_registry.empty())
    reader.complain(merge.place, "the source has a 'schema_registry', so 'destination' needs one too");
  if (merge.listener) merge.listener->schema_registry = destination.schema_registry;
}

}  // namespace config
