#include "proxy/kafka/clusters/auth/aws_credentials.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/algorithm/string/trim.hpp>

#include "proxy/kafka/clusters/auth/aws_documents.hpp"
#include "proxy/kafka/clusters/auth/command_output.hpp"
#include "proxy/kafka/clusters/login.hpp"

namespace proxy::auth {
namespace {

// The container's token must not travel in the clear beyond this host.
bool is_safe_container_url(const std::string& url) {
  constexpr std::string_view hosts[] = {"127.0.0.1",     "localhost",      "[::1]",
                                        "169.254.170.2", "169.254.170.23", "[fd00:ec2::23]"};
  if (url.starts_with("https://")) return true;
  return !url.contains('@') && std::ranges::any_of(hosts, [&](std::string_view host) {
    const auto prefix = fmt::format("http://{}", host);
    return url == prefix || url.starts_with(prefix + ':') || url.starts_with(prefix + '/');
  });
}

class CredentialSearch {
 public:
  CredentialSearch(const AwsIdentity& identity, const AwsHost& host) : identity_(identity), host_(host) {}

  Result<AwsCredentials> run() {
    const auto found = !identity_.keys.key_id.empty() ? identity_.keys
                       : identity_.profile.empty()    ? from_chain()
                                                      : from_profile(identity_.profile, 0);
    return found && !identity_.role.arn.empty() ? assume(identity_.role, *found) : found;
  }

  // Of the profile that the search would use.
  std::string setting(const std::string& key) const {
    return load_profile(identity_.profile.empty() ? profile_name() : identity_.profile)[key];
  }

 private:
  std::string variable(const char* name, const std::string& fallback = {}) const {
    const auto value = host_.environment(name).value_or("");
    return value.empty() ? fallback : value;
  }

  Result<std::string> read_token_file(const std::string& path) const {
    const auto text = host_.read_file(path);
    if (!text) return authentication_failure(fmt::format("the token file {} {}", path, text.error()));
    return {boost::system::in_place_value, boost::trim_copy(*text)};
  }

  Result<AwsCredentials> from_chain() {
    if (!variable("AWS_ACCESS_KEY_ID").empty()) return from_environment();
    if (const auto file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"); !file.empty())
      return assume_with_token({variable("AWS_ROLE_ARN"), variable("AWS_ROLE_SESSION_NAME")}, file);
    const auto name = profile_name();
    if (name != "default" || has_credentials(load_profile(name))) return from_profile(name, 0);
    if (!container_url().empty()) return from_container();

    const auto tried = fmt::format(
        "no AWS credentials were found. Tried: AWS_ACCESS_KEY_ID, AWS_WEB_IDENTITY_TOKEN_FILE, the profile `default` "
        "in "
        "{}, AWS_CONTAINER_CREDENTIALS_RELATIVE_URI and _FULL_URI, and the instance metadata",
        fmt::join(profile_files(), " and "));
    auto found = from_instance();
    if (found || found.error().cause == FailureCause::login_busy) return found;
    // Without credentials of its own, a host outside EC2 would otherwise retry for ever.
    return authentication_failure(fmt::format("{} ({})", tried, found.error().reason));
  }

  Result<AwsCredentials> from_environment() const {
    AwsCredentials keys{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
                        variable("AWS_SESSION_TOKEN")};
    if (keys.key_id.empty() || keys.secret.empty())
      return authentication_failure("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    keys.origin = "AWS_ACCESS_KEY_ID";
    return keys;
  }

  // ---- Profiles

  std::array<std::string, 2> profile_files() const {
    std::array files{variable("AWS_CONFIG_FILE", "~/.aws/config"),
                     variable("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials")};
    for (auto& file : files)
      if (file.starts_with("~/")) file.replace(0, 1, variable("HOME"));
    return files;
  }

  std::string profile_name() const { return variable("AWS_PROFILE", variable("AWS_DEFAULT_PROFILE", "default")); }

  AwsProfile load_profile(const std::string& name) const {
    AwsProfile profile;
    const auto [config, credentials] = profile_files();
    const auto config_text = host_.read_file(config).value_or("");
    if (name == "default") read_aws_profile(config_text, name, profile);
    read_aws_profile(config_text, "profile " + name, profile);
    read_aws_profile(host_.read_file(credentials).value_or(""), name, profile);
    return profile;
  }

  static bool has_credentials(const AwsProfile& profile) {
    constexpr std::array keys{"aws_access_key_id",  "aws_secret_access_key", "role_arn",   "source_profile",
                              "credential_process", "sso_account_id",        "sso_session"};
    return std::ranges::any_of(keys, [&](const char* key) { return profile.contains(key); });
  }

  Result<AwsCredentials> from_profile(const std::string& name, int depth) {
    auto profile = load_profile(name);
    const auto origin = fmt::format("the AWS profile `{}`", name);
    const auto [config, credentials] = profile_files();
    if (profile.empty())
      return authentication_failure(
          fmt::format("{} does not exist: it needs a section [profile {}] in {}, or [{}] in {}", origin, name, config,
                      name, credentials));
    if (!has_credentials(profile))
      return authentication_failure(fmt::format("{} has no credentials in {} or {}", origin, config, credentials));
    if (profile.contains("mfa_serial"))
      return authentication_failure(origin +
                                    " has an mfa_serial, but nobody can enter a code. Use a credential_process");
    profile.try_emplace("aws_session_token", profile["aws_security_token"]);  // its former name
    AwsCredentials keys{profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["aws_session_token"]};
    keys.origin = origin;
    const AwsRole role{profile["role_arn"], profile["role_session_name"], profile["external_id"]};
    // A source profile's own keys come before its role, which lets a profile be its own source.
    if (!role.arn.empty() && (depth == 0 || keys.key_id.empty())) {
      if (const auto& file = profile["web_identity_token_file"]; !file.empty()) return assume_with_token(role, file);
      const auto source = from_source_of(profile, origin, depth);
      return source ? assume(role, *source) : source;
    }
    if (!keys.key_id.empty() && !keys.secret.empty()) return keys;
    if (profile["credential_process"].empty())
      return authentication_failure(origin +
                                    " needs aws_access_key_id and aws_secret_access_key, a role_arn, or a "
                                    "credential_process. For SSO, use one that runs "
                                    "`aws configure export-credentials --profile NAME`");
    const auto output = host_.run(profile["credential_process"]);
    if (!output)
      return authentication_failure(fmt::format("the credential_process of {} {}", origin, output.error().reason));
    return parse_aws_json(*output, "the credential_process of " + origin);
  }

  Result<AwsCredentials> from_source_of(AwsProfile& profile, const std::string& origin, int depth) {
    constexpr int depth_max = 8;
    if (depth == depth_max) return authentication_failure(origin + " is part of a loop of source_profile settings");
    if (const auto& source = profile["source_profile"]; !source.empty()) return from_profile(source, depth + 1);
    const auto& source = profile["credential_source"];
    if (source == "Environment") return from_environment();
    if (source == "EcsContainer") return from_container();
    if (source == "Ec2InstanceMetadata") return from_instance();
    return authentication_failure(origin + " has a role_arn, and needs a source_profile or a credential_source");
  }

  // ---- Services of the host

  Result<std::string> get_local(HttpRequest request) const {
    request.route = HttpRoute::local;
    auto response = host_.send(request);
    // One lost request must not pass for a host that has no such service.
    if (!response && !is_authentication_failure(response.error())) response = host_.send(request);
    if (!response) return response.error();
    if (response->status != 200)
      return Failure{fmt::format("the {} responded with HTTP {}", request.peer, response->status),
                     is_temporary_status(response->status) ? FailureCause::login_busy : FailureCause::other};
    return {boost::system::in_place_value, response->body};
  }

  std::string container_url() const {
    const auto relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    return relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") : "http://169.254.170.2" + relative;
  }

  Result<AwsCredentials> from_container() const {
    HttpRequest request{"container credentials endpoint", container_url()};
    if (!is_safe_container_url(request.url))
      return authentication_failure(
          "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, or name loopback or the agent of ECS or EKS");
    Result<std::string> token(boost::system::in_place_value, variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"));
    if (const auto file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty())
      token = read_token_file(file);
    if (!token) return token.error();
    if (!token->empty()) request.headers = {"Authorization: " + *token};
    const auto body = get_local(request);
    if (!body) return body.error();
    return parse_aws_json(*body, "the " + request.peer);
  }

  // Version 2 of the service, with a session token.
  Result<AwsCredentials> from_instance() const {
    if (boost::iequals(variable("AWS_EC2_METADATA_DISABLED"), "true"))
      return Failure{"AWS_EC2_METADATA_DISABLED is true"};
    const auto base = boost::trim_right_copy_if(variable("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://169.254.169.254"),
                                                [](char c) { return c == '/'; });
    const std::string peer = "instance metadata service", roles = base + "/latest/meta-data/iam/security-credentials/";
    const auto token =
        get_local({peer, base + "/latest/api/token", "PUT", {"X-aws-ec2-metadata-token-ttl-seconds: 60"}});
    if (!token) return token.error();
    const std::vector headers{"X-aws-ec2-metadata-token: " + boost::trim_copy(*token)};
    const auto role = get_local({peer, roles, "GET", headers});
    if (!role) return role.error();
    const auto body = get_local({peer, roles + boost::trim_copy(role->substr(0, role->find('\n'))), "GET", headers});
    if (!body) return body.error();
    return parse_aws_json(*body, "the " + peer);
  }

  // ---- STS

  // In GovCloud, the ordinary endpoints are the FIPS endpoints.
  std::string regional_sts_url() const {
    const auto& region = identity_.sts_region;
    const bool is_fips = boost::iequals(variable("AWS_USE_FIPS_ENDPOINT", setting("use_fips_endpoint")), "true");
    return fmt::format("https://sts{}.{}.amazonaws.com{}/", is_fips && !region.starts_with("us-gov-") ? "-fips" : "",
                       region, region.starts_with("cn-") ? ".cn" : "");
  }

  // The session's name is the same at every refresh, because brokers refuse a re-authentication under another one.
  HttpRequest sts_request(std::string_view action, const AwsRole& role) const {
    HttpRequest request{"AWS STS endpoint",
                        variable("AWS_ENDPOINT_URL_STS", variable("AWS_ENDPOINT_URL", regional_sts_url())), "POST"};
    request.ca_file = variable("AWS_CA_BUNDLE");
    request.trust_advice = "set AWS_CA_BUNDLE";
    request.form =
        fmt::format("Action={}&Version=2011-06-15&RoleArn={}&RoleSessionName={}", action, url_encode(role.arn),
                    url_encode(role.session_name.empty() ? "mirrorpid" : role.session_name));
    if (!role.external_id.empty()) request.form += "&ExternalId=" + url_encode(role.external_id);
    return request;
  }

  Result<AwsCredentials> ask_sts(const HttpRequest& request, const AwsRole& role) const {
    const auto response = host_.send(request);
    if (!response) return response.error();
    auto credentials = parse_sts_response(*response, role.arn);
    if (credentials) credentials->origin = "the role " + role.arn;
    return credentials;
  }

  Result<AwsCredentials> assume(const AwsRole& role, const AwsCredentials& keys) const {
    auto request = sts_request("AssumeRole", role);
    request.username = keys.key_id;
    request.password = keys.secret;
    request.aws_scope = identity_.sts_region + ":sts";
    if (!keys.session_token.empty()) request.headers = {"X-Amz-Security-Token: " + keys.session_token};
    auto credentials = ask_sts(request, role);
    if (!credentials)
      return Failure{fmt::format("{} (assumed with {})", credentials.error().reason, keys.origin),
                     credentials.error().cause};
    return credentials;
  }

  Result<AwsCredentials> assume_with_token(const AwsRole& role, const std::string& file) const {
    if (role.arn.empty()) return authentication_failure("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
    const auto token = read_token_file(file);
    if (!token) return token.error();
    auto request = sts_request("AssumeRoleWithWebIdentity", role);
    request.form += "&WebIdentityToken=" + url_encode(*token);
    return ask_sts(request, role);
  }

  const AwsIdentity& identity_;
  const AwsHost& host_;
};

}  // namespace

AwsHost this_aws_host() {
  return {config::process_environment, config::read_small_file, send_http, command_output};
}

std::string aws_profile_region(const AwsIdentity& identity, const AwsHost& host) {
  return CredentialSearch(identity, host).setting("region");
}

Result<AwsCredentials> find_aws_credentials(const AwsIdentity& identity, const AwsHost& host) {
  return CredentialSearch(identity, host).run();
}

}  // namespace proxy::auth
