#include "proxy/clusters/auth/oauth.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <charconv>
#include <filesystem>

#include "proxy/clusters/auth/owned.hpp"
#include "proxy/net/tls.hpp"

namespace proxy::auth {
namespace {

constexpr std::size_t response_size_max = 1U << 20U;
constexpr long connect_timeout_s = 10, request_timeout_s = 20;

std::size_t append_response(char* data, std::size_t, std::size_t size, void* target) {
  auto& body = *static_cast<std::string*>(target);
  if (body.size() + size > response_size_max) return 0;
  body.append(data, size);
  return size;
}

std::string url_encode(CURL* curl, const std::string& text) {
  const Owned<char, curl_free> encoded(curl_easy_escape(curl, text.c_str(), static_cast<int>(text.size())));
  return encoded ? encoded.get() : "";
}

void set_trust(CURL* curl, const OAuthClient& client) {
  const auto location = client.ca_file.empty() ? relocated_ca_bundle() : client.ca_file;
  if (location.empty() && client.ca_pem.empty()) return;
  for (const auto option : {CURLOPT_CAPATH, CURLOPT_CAINFO}) curl_easy_setopt(curl, option, nullptr);
  if (client.ca_pem.empty()) {
    std::error_code ignored;
    const auto option = std::filesystem::is_directory(location, ignored) ? CURLOPT_CAPATH : CURLOPT_CAINFO;
    curl_easy_setopt(curl, option, location.c_str());
  } else {
    auto pem = client.ca_pem;
    curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
    curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
  }
}

std::string text_of(const boost::json::value& response, const char* name) {
  const auto* value = response.is_object() ? response.get_object().if_contains(name) : nullptr;
  if (value && value->is_int64()) return std::to_string(value->get_int64());
  return value && value->is_string() ? std::string(value->get_string()) : "";
}

Failure refusal(long status, const std::string& code) {
  constexpr std::string_view standard_codes[] = {"invalid_request", "invalid_client",      "invalid_grant",
                                                 "invalid_scope",   "unauthorized_client", "unsupported_grant_type",
                                                 "access_denied"};
  auto reason = fmt::format("the OAuth token endpoint responded with HTTP {}", status);
  if (std::ranges::find(standard_codes, code) != std::end(standard_codes)) reason += " (" + code + ")";
  if (status >= 500 || status == 408 || status == 429) return {reason};
  return authentication_failure(reason + ": check its URL and the client id, secret and scope");
}

}  // namespace

Result<Token> parse_token_response(long status, std::string_view body) {
  boost::system::error_code ignored;
  const auto response = boost::json::parse(body, ignored);
  if (status != 200 && status != 201) return refusal(status, text_of(response, "error"));
  auto token = text_of(response, "access_token");
  if (token.empty() || !std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
    return authentication_failure("the OAuth token endpoint's response has no usable access_token: check its URL");
  const auto expires_in = text_of(response, "expires_in");
  int seconds = 0;
  std::from_chars(expires_in.data(), expires_in.data() + expires_in.size(), seconds);
  return seconds > 0 ? parse_token(token, std::int64_t{seconds} * 1000) : parse_token(token);
}

Result<Token> fetch_token(const OAuthClient& client) {
  static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  const Owned<curl_slist, curl_slist_free_all> headers(curl_slist_append(nullptr, "Accept: application/json"));
  const Owned<CURL, curl_easy_cleanup> handle(initialized == CURLE_OK ? curl_easy_init() : nullptr);
  if (!handle) return Failure{"cannot initialize libcurl"};
  auto* curl = handle.get();

  std::string form = "grant_type=client_credentials", body;
  if (!client.scope.empty()) form += "&scope=" + url_encode(curl, client.scope);
  if (!client.audience.empty()) form += "&audience=" + url_encode(curl, client.audience);
  const auto id = client.encodes_header ? url_encode(curl, client.id) : client.id;
  const auto secret = client.encodes_header ? url_encode(curl, client.secret) : client.secret;
  curl_easy_setopt(curl, CURLOPT_URL, client.url.c_str());
  curl_easy_setopt(curl, CURLOPT_USERNAME, id.c_str());
  curl_easy_setopt(curl, CURLOPT_PASSWORD, secret.c_str());
  curl_easy_setopt(curl, CURLOPT_POSTFIELDS, form.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "mirrorpid");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, connect_timeout_s);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, request_timeout_s);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, append_response);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
  set_trust(curl, client);

  const auto result = curl_easy_perform(curl);
  if (result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE)
    return authentication_failure(
        "the OAuth token endpoint's certificate is not trusted: set https.ca.location, or "
        "ssl.truststore.location inside sasl.jaas.config");
  if (result == CURLE_WRITE_ERROR) return authentication_failure("the OAuth token endpoint's response exceeds 1 MiB");
  if (result != CURLE_OK) return failure("cannot reach the OAuth token endpoint: {}", curl_easy_strerror(result));
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  return parse_token_response(status, body);
}

}  // namespace proxy::auth
