#include "proxy/kafka/clusters/auth/oauth.hpp"
#include "tests/fuzz/input.hpp"

namespace fuzz {

// Input: the body of a token endpoint's response.
void token_response(Input input) {
  const std::string_view text(reinterpret_cast<const char*>(input.data()), input.size());
  require(!proxy::auth::parse_token_response(401, text), "a refusal yields no token");
  if (const auto token = proxy::auth::parse_token_response(200, text))
    require(token->expires_ms >= 0 && !token->text.contains('\1'), "the token fits a SASL message");
}

}  // namespace fuzz
