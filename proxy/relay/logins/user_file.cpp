#include "proxy/relay/logins/user_file.hpp"

#include <boost/algorithm/string/predicate.hpp>

#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/auth/client_properties.hpp"
#include "proxy/kafka/clusters/auth/settings.hpp"
#include "proxy/relay/logins/typos.hpp"

namespace proxy {
namespace {

bool has_sasl(const auth::Settings& settings) {
  return boost::istarts_with(settings.get("security.protocol"), "SASL");
}

std::string mechanism_of(const auth::Settings& settings) {
  return settings.mechanism().empty() ? "PLAIN" : settings.mechanism();
}

bool takes_password(const std::string& mechanism) {
  return mechanism == "PLAIN" || scram::hash_of(mechanism);
}

// A lost line break can have appended a secret to a name. The hash keeps different names apart.
std::string shown_name(const std::string& name) {
  const auto end = name.find_first_of("= \t");
  return end == std::string::npos
             ? name
             : fmt::format("{}... ({:04x})", name.substr(0, end), std::hash<std::string>()(name) & UINT16_MAX);
}

std::string aws_identity(const std::string& role, const std::string& key, const std::string& profile) {
  constexpr std::size_t shown = 6;
  if (!role.empty()) return "the AWS role " + shown_name(role);
  if (!key.empty()) return "the AWS key that ends in " + key.substr(key.size() - std::min(key.size(), shown));
  return profile.empty() ? "" : "the AWS profile " + shown_name(profile);
}

std::string cache_identity(const std::string& cache) {
  return cache.empty()
             ? ""
             : "the owner of the Kerberos cache " + shown_name(cache.substr(cache.starts_with("FILE:") ? 5 : 0));
}

std::string kerberos_identity(const auth::Settings& settings) {
  const auto get = [&](const char* key) { return settings.get(std::string("sasl.kerberos.") + key); };
  // As in librdkafka, 0 turns off the keytab.
  if (get("keytab").empty() || get("min.time.before.relogin") == "0") return cache_identity(get("ticket.cache"));
  return get("principal").empty() ? "" : "the Kerberos principal " + shown_name(get("principal"));
}

std::string oauth_identity(const auth::Settings& settings) {
  const std::string prefix = "sasl.oauthbearer.", key = prefix + "token.endpoint.url";
  if (is_token_file(key, settings.get(key)))
    return "the subject of the token in " + shown_name(token_file_of(settings.get(key)));
  const auto client = settings.get(prefix + "client.credentials.client.id", settings.get(prefix + "client.id"));
  return client.empty() ? "" : "the OAuth client " + shown_name(client);
}

std::string nameless_reason(const std::string& mechanism) {
  if (mechanism == "AWS_MSK_IAM")
    return "the user would act with mirrorpid's own AWS identity: name its awsRoleArn, its awsProfileName, or its "
           "awsRoleAccessKeyId and awsRoleSecretAccessKey in sasl.jaas.config";
  if (mechanism == "GSSAPI")
    return "the user would act with mirrorpid's own Kerberos identity: name its keyTab and principal, or its "
           "ticketCache, in sasl.jaas.config, or set another sasl.mechanism";
  if (mechanism == "OAUTHBEARER") return "OAUTHBEARER needs the user's clientId in sasl.jaas.config, or a token file";
  return mechanism + " needs username and password in sasl.jaas.config, or sasl.username and sasl.password";
}

class FileJudge {
 public:
  FileJudge(const std::string& path, const config::ClientFile& file) : path_(path), file_(file) {}

  JudgedFile run(const FileUse& use) {
    JudgedFile::Content content;
    for (const auto* cluster : use.clusters) content.logins.push_back(login_at(*cluster));
    if (use.has_passwords) read_password(content, use);
    if (!refusals_.empty() && use.clusters.empty() && is_password_withdrawn(file_))
      return {JudgedFile::Content(), {refusals_}};
    if (!refusals_.empty()) return {.findings = {refusals_}};
    return {std::move(content), findings_};
  }

 private:
  std::string at(int line, const std::string& message) const {
    return log::printable(to_string(config::Problem{{path_, line, 1}, message}));
  }

  int line_of(std::initializer_list<const char*> keys) const {
    for (const auto* key : keys)
      if (const auto* property = file_.find(key)) return property->line;
    return 0;
  }

  // Returns whether the settings can be judged further.
  bool translate(config::Cluster& cluster) {
    cluster.client_places.resize(cluster.client.size());
    const auto report = auth::apply_client_file(file_, cluster);
    refusals_.insert_range(report.problems);
    if (!refusals_.empty()) return false;
    findings_.warnings.insert_range(report.doubts);
    for (const auto& typo : find_typos(file_, cluster)) refusals_.insert(at(typo.line, typo.message));
    const auth::Settings settings(cluster);
    for (const auto& [key, value] : cluster.client)
      if ((key == "sasl.username" || key == "sasl.password") && value != settings.get(key))
        findings_.warnings.insert(
            at(line_of({key.c_str()}), key + " differs from sasl.jaas.config, and the later line counts: remove one"));
    return refusals_.empty();
  }

  config::Cluster login_at(const config::Cluster& cluster) {
    config::Cluster login{
        .client_key = path_, .bootstrap_servers = cluster.bootstrap_servers, .tls = cluster.tls, .client_file = path_};
    if (login.tls) login.tls->certificate = {};
    if (!translate(login)) return login;
    const auth::Settings settings(login);
    if (!has_sasl(settings))
      note_unused_login(settings, login);
    else if (sasl_identity(login).empty())
      refusals_.insert(at(line_of({"sasl.jaas.config", "sasl.mechanism", "security.protocol"}),
                          nameless_reason(mechanism_of(settings))));
    return login;
  }

  void note_unused_login(const auth::Settings& settings, const config::Cluster& login) {
    const bool has_tls = boost::iends_with(settings.get("security.protocol", login.tls ? "SSL" : ""), "SSL");
    const auto unused = std::ranges::find_if(file_.properties, [&](const config::Property& property) {
      return !property.value.empty() &&
             (property.key.starts_with("sasl.") || (!has_tls && property.key.starts_with("ssl.key")));
    });
    if (unused == file_.properties.end()) return;
    const bool is_chosen = settings.has("security.protocol");
    (is_chosen ? findings_.warnings : refusals_)
        .insert(
            at(unused->line,
               fmt::format(
                   "this login is not used {} security.protocol, so the user {} as ANONYMOUS{}. Set security.protocol "
                   "to {}. For a cluster without logins, leave the file empty, and keep passwords in another folder",
                   is_chosen ? "with the file's" : "without", is_chosen ? "acts" : "would act",
                   has_tls ? ", or with its certificate" : "",
                   unused->key.starts_with("sasl.") ? "SASL_SSL or SASL_PLAINTEXT" : "SSL")));
  }

  // Only the name and the password count, so a file for a client's new password needs nothing else. A missing password
  // is no reason to refuse the file, because the last one would keep working.
  void read_password(JudgedFile::Content& content, const FileUse& use) {
    config::Cluster cluster{.client_key = path_, .client_file = path_};
    if (file_.find("security.protocol") == nullptr) cluster.client = {{"security.protocol", "SASL_PLAINTEXT"}};
    if (!translate(cluster)) return;
    const auth::Settings settings(cluster);
    const bool is_for_password = has_sasl(settings) && takes_password(mechanism_of(settings));
    if (is_for_password) {
      content.name = settings.get("sasl.username");
      content.password = settings.get("sasl.password");
    }
    if ((content.name.empty() || content.password.empty()) && (is_for_password || use.clusters.empty()))
      findings_.problems.insert(at(
          0,
          "has no name and password for PLAIN or SCRAM, so it admits nobody: it needs sasl.username and sasl.password, "
          "and no other mechanism or security.protocol without SASL. To revoke the user, delete all its files"));
  }

  const std::string& path_;
  const config::ClientFile& file_;
  std::set<std::string> refusals_;
  FileFindings findings_;
};

}  // namespace

JudgedFile judge_user_file(const std::string& path, const config::ClientFile& file, const FileUse& use) {
  return FileJudge(path, file).run(use);
}

std::string sasl_identity(const config::Cluster& settings) {
  const auth::Settings all(settings);
  if (!has_sasl(all)) return "";
  const auto mechanism = mechanism_of(all);
  if (mechanism == "AWS_MSK_IAM")
    return aws_identity(all.get("sasl.aws.role.arn"), all.get("sasl.aws.access.key.id"), all.get("sasl.aws.profile"));
  if (mechanism == "GSSAPI") return kerberos_identity(all);
  if (mechanism == "OAUTHBEARER") return oauth_identity(all);
  return all.get("sasl.username").empty() ? "" : "User:" + shown_name(all.get("sasl.username"));
}

std::set<std::string> ambient_identities(const config::Environment& environment, const std::string& default_cache) {
  const auto get = [&](const char* name, const std::string& fallback = "") {
    return environment(name).value_or(fallback);
  };
  std::set identities{aws_identity(get("AWS_ROLE_ARN"), "", ""), aws_identity("", get("AWS_ACCESS_KEY_ID"), ""),
                      aws_identity("", "", get("AWS_PROFILE", get("AWS_DEFAULT_PROFILE", "default"))),
                      cache_identity(get("KRB5CCNAME", default_cache))};
  identities.erase("");
  return identities;
}

bool is_same_identity(const std::string& one, const std::string& other) {
  return one == other ||
         (one.starts_with("the Kerberos principal ") && (one.starts_with(other + '@') || other.starts_with(one + '@')));
}

}  // namespace proxy
