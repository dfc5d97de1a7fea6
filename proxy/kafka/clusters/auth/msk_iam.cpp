#include "proxy/kafka/clusters/auth/msk_iam.hpp"

#include <fmt/chrono.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/auth/credential_cache.hpp"
#include "proxy/kafka/identity/scram.hpp"

namespace proxy::auth {
namespace {

using Sha256 = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string in_hex(const Sha256& digest) {
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

std::string sha256_in_hex(std::string_view text) {
  Sha256 digest{};
  SHA256(octets(text), text.size(), digest.data());
  return in_hex(digest);
}

template <typename Key>
Sha256 hmac_sha256(const Key& key, std::string_view text) {
  Sha256 digest{};
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), octets(text), text.size(), digest.data(), nullptr);
  return digest;
}

std::string unpadded_base64url(std::string_view text) {
  auto encoded = scram::to_base64(text);
  std::erase(encoded, '=');
  std::ranges::replace(encoded, '+', '-');
  std::ranges::replace(encoded, '/', '_');
  return encoded;
}

bool is_region_name(std::string_view text) {
  return !text.empty() && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

}  // namespace

std::string aws_region_of(std::string_view broker_host) {
  for (const std::string_view domain : {".amazonaws.com", ".amazonaws.com.cn"}) {
    if (!broker_host.ends_with(domain)) continue;
    broker_host.remove_suffix(domain.size());
    const auto dot = broker_host.rfind('.');
    const auto rest = broker_host.substr(0, dot);
    if (rest.ends_with(".kafka") || rest.ends_with(".kafka-serverless"))
      return std::string(broker_host.substr(dot + 1));
  }
  return "";
}

Token sign_msk_token(const AwsCredentials& credentials, const std::string& region, std::int64_t now_ms) {
  constexpr std::int64_t lifetime_s = 900;
  const std::string service = "kafka-cluster", host = fmt::format("kafka.{}.amazonaws.com", region);
  const auto time = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(static_cast<std::time_t>(now_ms / 1000)));
  const auto day = time.substr(0, time.find('T')), scope = fmt::format("{}/{}/{}/aws4_request", day, region, service);
  const auto head = fmt::format(
      "Action=kafka-cluster%3AConnect&X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={}&X-Amz-Date={}&X-Amz-Expires="
      "{}",
      url_encode(credentials.key_id + "/" + scope), time, lifetime_s);
  const auto session =
      credentials.session_token.empty() ? "" : "&X-Amz-Security-Token=" + url_encode(credentials.session_token);
  const std::string headers = "&X-Amz-SignedHeaders=host";

  const auto canonical =
      fmt::format("GET\n/\n{}{}{}\nhost:{}\n\nhost\n{}", head, session, headers, host, sha256_in_hex(""));
  auto key = hmac_sha256("AWS4" + credentials.secret, day);
  for (const auto& part : {region, service, std::string("aws4_request")}) key = hmac_sha256(key, part);
  const auto signature =
      hmac_sha256(key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_in_hex(canonical)));
  const auto url = fmt::format("https://{}/?{}{}{}&X-Amz-Signature={}&User-Agent=mirrorpid", host, head, headers,
                               session, in_hex(signature));
  return {unpadded_base64url(url), std::min((now_ms / 1000 + lifetime_s) * 1000, credentials.expires_ms), "",
          fmt::format("signed for the region {} with the credentials of {}", region, credentials.origin)};
}

Result<Token> MskSigner::sign(const Result<AwsCredentials>& found, std::int64_t now_ms) {
  constexpr std::int64_t login_ms = 1000;  // a token must still be valid when it reaches the broker
  // For keys without an expiry, which somebody may have removed on purpose. No role's session lasts longer.
  constexpr std::int64_t keep_max_ms = std::chrono::milliseconds(std::chrono::hours(12)).count();
  const bool is_valid = found && found->expires_ms > now_ms;
  if (!is_valid && now_ms < kept_until_ms_) {
    log::warn("cannot refresh the AWS credentials; the current ones are still valid",
              {{"reason", found ? found->origin + " gives expired credentials" : found.error().reason}});
    return sign_msk_token(kept_, region_, now_ms);
  }
  if (!found) return found.error();
  // The environment decides whose they are, so no file shows it.
  if (found->origin != kept_.origin) log::info("found AWS credentials", {{"source", found->origin}});
  kept_ = *found;
  kept_until_ms_ = kept_.expires_ms == AwsCredentials().expires_ms ? now_ms + keep_max_ms : kept_.expires_ms - login_ms;
  return sign_msk_token(kept_, region_, now_ms);
}

Result<> read_msk_iam(const Settings& settings, Security& security) {
  const auto get = [&](const char* name) { return settings.get(std::string("sasl.aws.") + name); };
  auto region = get("region");
  if (region.empty()) region = aws_region_of(settings.bootstrap_host());
  for (const auto* name : {"AWS_REGION", "AWS_DEFAULT_REGION"})
    if (region.empty()) region = config::process_environment(name).value_or("");
  if (region.empty()) region = aws_profile_region({get("profile")}, this_aws_host());
  AwsIdentity identity{get("profile"),
                       {get("role.arn"), get("role.session.name"), get("role.external.id")},
                       {get("access.key.id"), get("secret.access.key"), get("session.token")},
                       get("sts.region").empty() ? region : get("sts.region")};
  identity.keys.origin = "the client properties";
  if (region.empty())
    return Failure{
        "AWS_MSK_IAM needs a region such as eu-west-1, and the broker's name has none: set sasl.aws.region or "
        "AWS_REGION"};
  for (const auto& name : {region, identity.sts_region})
    if (!is_region_name(name))
      return Failure{
          "the region is not like eu-west-1: correct awsStsRegion, the profile, sasl.aws.region or AWS_REGION"};
  if (identity.keys.key_id.empty() != identity.keys.secret.empty())
    return Failure{"awsRoleAccessKeyId and awsRoleSecretAccessKey belong together"};

  auto& login = *security.login;
  login.mechanism = security.librdkafka["sasl.mechanism"] = "OAUTHBEARER";
  const auto& [profile, role, keys, sts_region] = identity;
  login.credentials =
      CredentialCache::shared({"AWS_MSK_IAM", region, profile, role.arn, role.session_name, role.external_id,
                               keys.key_id, keys.secret, keys.session_token, sts_region},
                              [identity, signer = MskSigner(region)]() mutable {
                                const auto found = find_aws_credentials(identity, this_aws_host());
                                return signer.sign(found, epoch_milliseconds());
                              });
  return {};
}

}  // namespace proxy::auth
