#include "config/jaas.hpp"
#include "tests/fuzz/input.hpp"

namespace fuzz {

// Input: a value of sasl.jaas.config, and also a password to quote in one.
void jaas(Input input) {
  const std::string_view text(reinterpret_cast<const char*>(input.data()), input.size());
  const auto entry = config::parse_jaas(text);
  require(entry || !entry.error().empty(), "a refusal says what is wrong");
  const auto password = text.substr(0, 1000);
  std::string quoted;
  for (const char c : password) {
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += c;
  }
  const auto parsed = config::parse_jaas("M required p=\"" + quoted + "\";");
  require(parsed && parsed->options.at("p") == password, "a quoted password is read back");
}

}  // namespace fuzz
