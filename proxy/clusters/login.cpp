#include "proxy/clusters/login.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <charconv>
#include <chrono>
#include <fstream>
#include <iterator>
#include <map>

namespace proxy {
namespace {

using Bytes = std::basic_string<unsigned char>;

constexpr std::string_view scram = "SCRAM-";
// The minimum of both mechanisms in Kafka. With fewer iterations, the password is cheaper to guess from the proof.
constexpr int iterations_min = 4096;
constexpr int iterations_max = 1 << 17;  // Kafka allows 2^14; more would only keep this side busy

std::string to_base64(const Bytes& bytes) {
  std::string text(4 * ((bytes.size() + 2) / 3) + 1, '\0');
  const int size =
      EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), bytes.data(), static_cast<int>(bytes.size()));
  text.resize(static_cast<std::size_t>(size));
  return text;
}

Bytes from_base64(std::string_view text) {
  Bytes bytes(3 * text.size() / 4 + 3, 0);
  int size =
      EVP_DecodeBlock(bytes.data(), reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  if (size < 0) return {};
  for (int padding = 0; padding < 2 && text.ends_with('='); ++padding) {
    text.remove_suffix(1);
    --size;
  }
  if (text.ends_with('=')) return {};
  bytes.resize(static_cast<std::size_t>(std::max(size, 0)));
  return bytes;
}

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

Bytes hmac(const EVP_MD* hash, const Bytes& key, std::string_view text) {
  Bytes out(EVP_MAX_MD_SIZE, 0);
  unsigned size = 0;
  HMAC(hash, key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()), text.size(),
       out.data(), &size);
  out.resize(size);
  return out;
}

Bytes digest(const EVP_MD* hash, const Bytes& bytes) {
  Bytes out(EVP_MAX_MD_SIZE, 0);
  unsigned size = 0;
  EVP_Digest(bytes.data(), bytes.size(), out.data(), &size, hash, nullptr);
  out.resize(size);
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
  const auto claims = boost::json::parse({reinterpret_cast<const char*>(text.data()), text.size()}, error);
  return !error && claims.is_object() ? claims.as_object() : boost::json::object();
}

constexpr std::string_view file_scheme = "file://";

}  // namespace

Result<Token> read_token(const std::string& file) {
  std::ifstream in(file);
  std::string text((std::istreambuf_iterator<char>(in)), {});
  while (!text.empty() && std::isspace(static_cast<unsigned char>(text.back())) != 0) text.pop_back();
  if (text.empty()) return failure("the token file '{}' cannot be read, or is empty", file);
  const auto claims = claims_of(text);
  const auto* subject = claims.if_contains("sub");
  const auto* expires = claims.if_contains("exp");
  constexpr std::chrono::minutes unknown_lifetime{5};
  const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(
      (std::chrono::system_clock::now() + unknown_lifetime).time_since_epoch());
  return Token{std::move(text),
               expires != nullptr && expires->is_number() ? 1000 * expires->to_number<std::int64_t>() : now.count(),
               subject != nullptr && subject->is_string() ? std::string(subject->as_string()) : "mirrorpid"};
}

bool is_token_file(std::string_view property, std::string_view value) {
  return property == "sasl.oauthbearer.token.endpoint.url" && value.starts_with(file_scheme);
}

std::string token_file_of(std::string_view value) {
  return std::string(value.substr(file_scheme.size()));
}

std::string random_nonce() {
  Bytes bytes(18, 0);
  RAND_bytes(bytes.data(), static_cast<int>(bytes.size()));
  return to_base64(bytes);
}

SaslDialog::SaslDialog(const Login& login, std::string nonce) : login_(login), nonce_(std::move(nonce)) {}

Result<SaslDialog::Message> SaslDialog::next(std::string_view answer) {
  if (std::exchange(has_begun_, true)) return answer_scram(answer);
  if (login_.mechanism.starts_with(scram)) {
    first_bare_ = "n=" + escaped(login_.username) + ",r=" + nonce_;
    return Message{"n,," + first_bare_};
  }
  is_last_ = true;
  if (login_.mechanism == "PLAIN") return Message{std::string(1, '\0') + login_.username + '\0' + login_.password};
  const auto token = read_token(login_.token_file);
  if (!token) return token.error();
  return Message{
      "n,,\x01"
      "auth=Bearer " +
      token->text + "\x01\x01"};
}

Result<SaslDialog::Message> SaslDialog::answer_scram(std::string_view challenge) {
  const EVP_MD* hash = login_.mechanism == "SCRAM-SHA-512" ? EVP_sha512() : EVP_sha256();
  auto told = attributes_of(challenge);
  const auto salt = from_base64(told['s']);
  int iterations = 0;
  const auto& count = told['i'];
  std::from_chars(count.data(), count.data() + count.size(), iterations);
  if (!told['r'].starts_with(nonce_) || salt.empty() || iterations <= 0 || iterations > iterations_max)
    return Failure{"the broker's answer is none of " + login_.mechanism};
  if (iterations < iterations_min)
    return failure("the broker requests an iteration count of {}, but {} needs at least {}", iterations,
                   login_.mechanism, iterations_min);

  Bytes salted(static_cast<std::size_t>(EVP_MD_get_size(hash)), 0);
  PKCS5_PBKDF2_HMAC(login_.password.data(), static_cast<int>(login_.password.size()), salt.data(),
                    static_cast<int>(salt.size()), iterations, hash, static_cast<int>(salted.size()), salted.data());
  const auto client_key = hmac(hash, salted, "Client Key");
  const auto without_proof = "c=biws,r=" + told['r'];
  const auto all = first_bare_ + "," + std::string(challenge) + "," + without_proof;
  auto proof = hmac(hash, digest(hash, client_key), all);
  for (std::size_t i = 0; i < proof.size(); ++i) proof[i] ^= client_key[i];
  server_signature_ = to_base64(hmac(hash, hmac(hash, salted, "Server Key"), all));
  is_last_ = true;
  return Message{without_proof + ",p=" + to_base64(proof)};
}

Result<> SaslDialog::check_last(std::string_view answer) const {
  if (login_.mechanism.starts_with(scram)) {
    if (attributes_of(answer)['v'] == server_signature_) return {};
    return Failure{"the broker does not know the password that it asks for: is it the right cluster?"};
  }
  if (answer.empty()) return {};
  return Failure{"the token was refused: " + std::string(answer)};
}

}  // namespace proxy
