#include "config/config_providers.hpp"

#include <algorithm>
#include <boost/regex.hpp>
#include <expected>
#include <filesystem>

namespace config {
namespace {

constexpr int variables_max = 100;

bool is_allowed(const std::filesystem::path& path, const std::vector<std::string>& allowed) {
  return allowed.empty() || std::ranges::any_of(allowed, [&](const std::string& base) {
           const auto relative =
               path.lexically_normal().lexically_relative(std::filesystem::path(base).lexically_normal());
           return !relative.empty() && *relative.begin() != "..";
         });
}

Parsed<std::string> value_in(const std::string& text, const std::string& key) {
  const auto properties = parse_properties(text);
  if (!properties) return std::unexpected("its file " + properties.error());
  const auto found = std::ranges::find(properties->rbegin(), properties->rend(), key, &Property::key);
  if (found == properties->rend()) return std::unexpected("its file does not have this key");
  if (found->has_malformed_escape) return std::unexpected("its value has a malformed \\uXXXX escape");
  return found->value;
}

class Providers {
 public:
  Providers(ClientFile& file, const Environment& environment, const ReadFile& read_file)
      : file_(file),
        environment_(environment),
        read_file_(read_file),
        names_(split_values(file.value("config.providers"))) {}

  Parsed<std::string> expand(std::string_view text, const Place& place) {
    std::string value;
    bool has_undeclared = false;
    for (;;) {
      const auto begin = text.find("${"), end = text.find('}', begin);
      if (end == std::string_view::npos) break;
      const std::string variable(text.substr(begin + 2, end - begin - 2));
      const auto name = variable.substr(0, variable.find(':'));
      if (name != variable && std::ranges::contains(names_, name)) {
        // Messages quote the variable, which must not have swallowed a later JAAS option.
        if (variable.find_first_of("=\"'") != std::string::npos)
          return std::unexpected("a variable lacks its closing brace");
        if (++variables_ > variables_max) return std::unexpected("the file has more than 100 variables");
        const auto found = look_up(name, variable.substr(name.size() + 1));
        if (!found) return std::unexpected("cannot resolve ${" + variable + "}: " + found.error());
        size_ += found->size();
        if (size_ > properties_size_max) return std::unexpected("the file's variables expand to more than 1 MiB");
        value.append(text.substr(0, begin)).append(*found);
      } else {
        if (name == "file" || name == "env") has_undeclared = true;
        warn_of_bare_variable(variable, place);
        value += text.substr(0, end + 1);
      }
      text.remove_prefix(end + 1);
    }
    if (has_undeclared)
      file_.warnings.push_back(
          {place, "a variable is not replaced, because config.providers does not list its provider"});
    return value.append(text);
  }

 private:
  // A password can look like this too, so the warning repeats only a name in the usual capitals.
  void warn_of_bare_variable(const std::string& variable, const Place& place) {
    static const boost::regex any_name(R"([A-Za-z_]\w{0,99})"), usual_name("[A-Z_]+");
    if (!boost::regex_match(variable, any_name)) return;
    const auto name = boost::regex_match(variable, usual_name) ? variable : "NAME";
    file_.warnings.push_back(
        {place,
         "a variable without a provider stays as it is in a client file. To read it from the environment, write "
         "${env:" +
             name +
             "}, and add config.providers=env and "
             "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider"});
  }

  Parsed<std::string> look_up(const std::string& name, const std::string& reference) const {
    const auto prefix = "config.providers." + name + ".";
    const auto setting = [&](const char* key) { return trim_value(file_.value(prefix + key)); };
    const auto type = setting("class");
    const auto colon = reference.find(':');
    const auto key = reference.substr(colon + 1);
    if (type.ends_with(".EnvVarConfigProvider")) return from_environment(key, setting("param.allowlist.pattern"));
    const bool is_directory = type.ends_with(".DirectoryConfigProvider");
    if (!is_directory && !type.ends_with(".FileConfigProvider"))
      return std::unexpected(prefix +
                             "class must be FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider of "
                             "org.apache.kafka.common.config.provider");
    if (colon == std::string::npos) return std::unexpected("write ${" + name + ":PATH:KEY}");
    const auto path = reference.substr(0, colon) + (is_directory ? "/" + key : "");
    if (!is_allowed(path, split_values(setting("param.allowed.paths"))))
      return std::unexpected("allowed.paths excludes it");
    const auto text = read_file_(path);
    if (!text) return std::unexpected("its file " + text.error());
    return is_directory ? text : value_in(*text, key);
  }

  Parsed<std::string> from_environment(const std::string& name, const std::string& pattern) const {
    auto value = environment_(name);
    if (!value) return std::unexpected("the environment variable is not set");
    try {
      if (!pattern.empty() && !boost::regex_match(name, boost::regex(pattern)))
        return std::unexpected("allowlist.pattern excludes it");
    } catch (const std::runtime_error&) {
      return std::unexpected("allowlist.pattern is not a usable regular expression");
    }
    return std::move(*value);
  }

  ClientFile& file_;
  const Environment& environment_;
  const ReadFile& read_file_;
  std::vector<std::string> names_;
  int variables_ = 0;
  std::size_t size_ = 0;
};

}  // namespace

void resolve_config_providers(ClientFile& file, const std::string& path, const Environment& environment,
                              const ReadFile& read_file) {
  Providers providers(file, environment, read_file);
  for (auto& property : file.properties) {
    const Place place{path, property.line, 1};
    auto expanded = providers.expand(property.value, place);
    if (expanded)
      property.value = std::move(*expanded);
    else
      file.problems.push_back({place, expanded.error()});
  }
}

}  // namespace config
