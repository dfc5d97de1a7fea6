#include "proxy/kafka/clusters/login.hpp"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <map>

#include "config/client_file.hpp"
#include "proxy/base/number.hpp"
#include "proxy/kafka/clusters/auth/credential_cache.hpp"
#include "proxy/kafka/net/stream.hpp"

namespace proxy {
namespace {

using scram::from_base64;
using scram::iterations_min;
using scram::to_base64;

constexpr int iterations_max = 1 << 17;  // Kafka allows 2^14; more would only keep this side busy

// "r=...,s=...,i=..." by their letters.
std::map<char, std::string> attributes_of(std::string_view message) {
  std::map<char, std::string> attributes;
  while (message.size() >= 2 && message[1] == '=') {
    const auto end = std::min(message.find(','), message.size());
    attributes.emplace(message[0], message.substr(2, end - 2));
    message.remove_prefix(std::min(end + 1, message.size()));
  }
  return attributes;
}

std::string escaped(std::string_view name) {
  std::string out;
  for (const char c : name) out += c == '=' ? "=3D" : c == ',' ? "=2C" : std::string(1, c);
  return out;
}

// What a JWT says in its second part; nothing where it is none.
boost::json::object claims_of(std::string token) {
  const auto begin = token.find('.') + 1;
  auto part = token.substr(begin, token.find('.', begin) - begin);
  std::ranges::replace(part, '-', '+');
  std::ranges::replace(part, '_', '/');
  part.resize((part.size() + 3) / 4 * 4, '=');
  const auto text = from_base64(part);
  boost::system::error_code error;
  const auto claims = boost::json::parse(text, error);
  return !error && claims.is_object() ? claims.as_object() : boost::json::object();
}

constexpr std::string_view file_scheme = "file:";
}  // namespace

Failure authentication_failure(std::string_view reason) {
  return {fmt::format("authentication failed: {}", reason), FailureCause::authentication};
}

bool is_authentication_failure(const Failure& failure) {
  return failure.cause == FailureCause::authentication;
}

bool is_login_rate_limit(std::string_view refusal) {
  return refusal.find("Too many connects") != std::string_view::npos;
}

// The pause outlasts the backoff, so that the next attempt does not get the cached failure. The jitter separates
// connections that were refused together. All pauses add up to less than the 6 s for which `status` waits for a source.
std::optional<std::chrono::milliseconds> login_retry_pause(const Failure& failure, int attempts, unsigned random) {
  constexpr unsigned margin_ms = 50, jitter_ms = 450;
  if (failure.cause != FailureCause::login_busy || attempts >= login_attempts_max) return std::nullopt;
  return credentials_backoff + std::chrono::milliseconds(margin_ms + random % jitter_ms);
}

Failure explain_tls_failure(Failure failure, const TlsSettingNames& settings) {
  const auto detail = [&] { return failure.reason.substr(tls_prefix.size()); };
  const auto untrusted = [&](std::string_view remedy) {
    return Failure{fmt::format("the broker's certificate is not trusted: {} ({})", detail(), remedy),
                   FailureCause::authentication};
  };
  switch (failure.cause) {
    case FailureCause::untrusted_certificate: return untrusted(fmt::format("check {}", settings.trust));
    case FailureCause::wrong_certificate_name: return untrusted("connect by a name that the certificate lists");
    case FailureCause::wrong_certificate_dates: return untrusted("check its dates and this host's clock");
    case FailureCause::refused_client_certificate:
      return authentication_failure(fmt::format(
          "the broker requires a client certificate that it trusts: {} (check {})", detail(), settings.identity));
    default: return failure;
  }
}

Result<Token> read_token(const std::string& file) {
  const auto content = config::read_small_file(file);
  auto text = config::trim_value(content.value_or(""));
  if (text.empty()) return failure("the token file '{}' {}", file, content ? "is empty" : content.error());
  return parse_token(std::move(text));
}

Token parse_token(std::string text, std::int64_t lifetime_ms) {
  const auto claims = claims_of(text);
  const auto* subject = claims.if_contains("sub");
  const auto* expires = claims.if_contains("exp");
  constexpr double seconds_max = 1e11;  // keeps arithmetic in microseconds from overflowing
  auto expires_ms = epoch_milliseconds() + lifetime_ms;
  if (expires != nullptr && expires->is_number())
    expires_ms = static_cast<std::int64_t>(1000 * std::clamp(expires->to_number<double>(), 0.0, seconds_max));
  return Token{std::move(text), expires_ms,
               subject != nullptr && subject->is_string() ? std::string(subject->as_string()) : ""};
}

bool is_token_file(std::string_view property, std::string_view value) {
  return property == "sasl.oauthbearer.token.endpoint.url" && value.starts_with(file_scheme);
}

std::string token_file_of(std::string_view value) {
  value.remove_prefix(file_scheme.size());
  return std::string(value.substr(value.starts_with("//") ? 2 : 0));
}

std::string random_nonce() {
  return to_base64(scram::random_bytes(18));
}

scram::Keys LastScramKeys::get(scram::Hash hash, const std::string& password, const std::string& salt, int iterations) {
  const std::lock_guard lock(mutex_);
  if (auto inputs = std::tuple(hash, password, salt, iterations); inputs != inputs_) {
    keys_ = scram::derive_keys(hash, password, salt, iterations);
    inputs_ = std::move(inputs);
  }
  return keys_;
}

SaslDialog::SaslDialog(const Login& login, std::string nonce, std::string token)
    : login_(login), nonce_(std::move(nonce)), token_(std::move(token)) {}

Result<SaslDialog::Message> SaslDialog::next(std::string_view answer) {
  if (std::exchange(has_begun_, true)) return answer_scram(answer);
  if (scram::hash_of(login_.mechanism)) {
    first_bare_ = "n=" + escaped(login_.username) + ",r=" + nonce_;
    return Message{"n,," + first_bare_};
  }
  is_last_ = true;
  if (login_.mechanism == "PLAIN") return Message{std::string(1, '\0') + login_.username + '\0' + login_.password};
  auto message = "n,,\1auth=Bearer " + token_ + '\1';
  for (const auto& [name, value] : login_.extensions) message += fmt::format("{}={}\1", name, value);
  return Message{message + '\1'};
}

Result<SaslDialog::Message> SaslDialog::answer_scram(std::string_view challenge) {
  const auto hash = scram::hash_of(login_.mechanism).value_or(scram::Hash::sha256);
  auto told = attributes_of(challenge);
  const auto salt = from_base64(told['s']);
  const int iterations = number_or(told['i'], 0);
  if (!told['r'].starts_with(nonce_) || salt.empty() || iterations <= 0 || iterations > iterations_max)
    return Failure{"the broker's response is not valid for " + login_.mechanism};
  if (iterations < iterations_min)
    return failure("the broker requests an iteration count of {}, but {} needs at least {}", iterations,
                   login_.mechanism, iterations_min);

  const auto keys = login_.scram_keys->get(hash, login_.password, salt, iterations);
  const auto without_proof = "c=biws,r=" + told['r'];
  const auto all = first_bare_ + "," + std::string(challenge) + "," + without_proof;
  const auto proof = scram::exclusive_or(keys.client, scram::hmac(hash, scram::digest(hash, keys.client), all));
  server_signature_ = to_base64(scram::hmac(hash, keys.server, all));
  is_last_ = true;
  return Message{without_proof + ",p=" + to_base64(proof)};
}

Result<> SaslDialog::check_last(std::string_view answer) const {
  if (scram::hash_of(login_.mechanism)) {
    if (attributes_of(answer)['v'] == server_signature_) return {};
    return Failure{"the broker's SCRAM signature is invalid: is it the right cluster?"};
  }
  if (answer.empty()) return {};
  return Failure{"the token was refused: " + std::string(answer)};
}

}  // namespace proxy
