#include "config/client_file.hpp"
#include "tests/fuzz/input.hpp"

namespace fuzz {

// Input: a client properties file, which is also the file of every config provider.
void client_file(Input input) {
  const std::string_view text(reinterpret_cast<const char*>(input.data()), input.size());
  const auto environment = [](std::string_view) { return std::optional<std::string>(); };
  const auto read_file = [&](const std::string&) { return config::Parsed<std::string>(text); };
  const auto file = config::parse_client_file(text, "fuzz", environment, read_file);
  int line = 0;
  for (const auto& property : file.properties) {
    require(property.line > line, "properties are in the order of the file");
    require(file.find(property.key) == &property, "keys are unique");
    line = property.line;
  }
}

}  // namespace fuzz
