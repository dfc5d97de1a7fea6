// How files become users. test_user_files.py has the running proxy.
#include <expected>
#include <filesystem>
#include <fstream>
#include <random>

#include "proxy/relay/logins/user_reader.hpp"
#include "tests/support/catch.hpp"

namespace proxy::user_file_test {
namespace {

using namespace std::chrono_literals;

constexpr const char* secret = "Zq7Wx9";
constexpr const char* owner = "Jyq";

const config::Destination& cluster() {
  static const config::Destination one{{.bootstrap_servers = {{"127.0.0.1", 9}}}, 0, 0, {}, {}};
  return one;
}

JudgedFile judged(const std::string& text, const FileUse& use = {{&cluster()}, true}) {
  const config::Environment environment = [](std::string_view name) {
    return name == "SHOP_PASSWORD" ? std::optional<std::string>(secret)
           : name == "ODD"         ? std::optional<std::string>("\"${x:y}\"")
                                   : std::nullopt;
  };
  const config::ReadFile no_files = [](const std::string&) { return std::unexpected("is missing"); };
  return judge_user_file("shop.properties", config::parse_client_file(text, "shop.properties", environment, no_files),
                         use);
}

std::string with(const std::string& mechanism, const std::string& rest) {
  return "security.protocol=SASL_SSL\nsasl.mechanism=" + mechanism + "\n" + rest + "\n";
}

std::string jaas(const std::string& options) {
  return "sasl.jaas.config=a.LoginModule required " + options + ";";
}

constexpr const char* provider = "\nconfig.providers=env\nconfig.providers.env.class=a.EnvVarConfigProvider";

bool says(const std::set<std::string>& findings, std::string_view text) {
  return findings.size() == 1 && findings.begin()->find(text) != std::string::npos;
}

// A slip of a finger or an editor. A character that is changed in or beside the name or the password is left out: no
// program can tell the result from another choice of the owner.
std::string mistype(std::string text, std::mt19937& random) {
  const auto at = random() % (text.size() - 1);
  const auto end = text.find('\n', at), begin = text.rfind('\n', end - 1) + 1, value = text.find('=', begin) + 1;
  const auto is_near = [&](std::string_view word) {
    const auto found = text.find(word);
    return found != std::string::npos && at + 2 >= found && at <= found + word.size();
  };
  const auto kind = random() % 13;
  if (kind < 6 && (is_near(secret) || is_near(owner))) return text;
  const auto is_doubled_edge = text[at] == '$' || text[at] == '}' || text[at + 1] == '$';
  switch (kind) {
    case 0: return text.erase(at, 1);
    case 1: return is_doubled_edge ? text : text.insert(at, 1, text[at]);
    case 2:
      if (text[at] != '\n' && text[at + 1] != '$') std::swap(text[at], text[at + 1]);
      return text;
    case 3: return text.replace(at, 1, 1, static_cast<char>(std::toupper(text[at])));
    case 4: return text.insert(at, " ");
    case 5: return text[at] == '.' ? text.replace(at, 1, "_") : text;
    case 6: return text.erase(begin, end + 1 - begin);
    case 7: return text.insert(begin, "#");
    case 8: return text.insert(end, " # since May");
    case 9: return text.insert(end, "\"").insert(value, "\"");
    case 10: return text.erase(end, 1);
    case 11: return text.insert(end, " \r");
    default: return text.insert(begin, "  ");
  }
}

}  // namespace

TEST_CASE("a user's file that would fall back on the process's identity is refused with the remedy") {
  for (const auto& [text, remedy] : std::vector<std::pair<std::string, std::string>>{
           {with("AWS_MSK_IAM", jaas("")),
            ":3:1: the user would act with mirrorpid's own AWS identity: name its awsRoleArn"},
           {with("AWS_MSK_IAM", jaas("awsRoleSessionName=shop")), "awsRoleArn"},
           {with("OAUTHBEARER", "sasl.login.callback.handler.class=software.amazon.msk.auth.iam.Handler"),
            "awsRoleArn"},
           {with("GSSAPI", jaas("useTicketCache=true principal=shop")), "ticketCache"},
           {with("GSSAPI",
                 "sasl.kerberos.keytab=/k\nsasl.kerberos.principal=p\nsasl.kerberos.min.time.before.relogin=0"),
            "keyTab"},
           {"security.protocol=SASL_SSL\nsasl.username=shop\nsasl.password=", "Kerberos"},
           {"security.protocol=SASL_SSL", "sasl.mechanism"}}) {
    CAPTURE(text);
    CHECK(!judged(text).content);
    CHECK(says(judged(text).findings.problems, remedy));
  }
}

TEST_CASE("a user's file can spell out what the process gets from its environment") {
  const auto ambient = ambient_identities(
      [](std::string_view name) { return name == "AWS_ROLE_ARN" ? std::optional<std::string>("pod") : std::nullopt; },
      "FILE:/c");
  CHECK(ambient ==
        std::set<std::string>{"the AWS profile default", "the AWS role pod", "the owner of the Kerberos cache /c"});
  CHECK(is_same_identity("the Kerberos principal m", "the Kerberos principal m@X"));
}

TEST_CASE("a password that is blanked or commented out in any way is none") {
  for (const auto& text : std::vector<std::string>{"sasl.password=\"\"", "//sasl.password=x", ";sasl.password=x",
                                                   "sasl.password= # revoked", jaas("# password=\"x\""),
                                                   jaas("// password=\"x\""), jaas("password=")}) {
    CAPTURE(text);
    const auto result = judged("sasl.username=shop\n" + text, {{}, true});
    CHECK((result.content && result.content->password.empty() && !result.findings.problems.empty()));
  }
}

TEST_CASE("an identity is shown without the secret of a line that has run into it") {
  for (const auto& text :
       {with("AWS_MSK_IAM", "sasl.aws.profile=shopdb.key=Zq7Wx9"), with("PLAIN", "sasl.username=shopkey: Zq7Wx9")})
    CHECK_THAT(sasl_identity(judged(text).content.value_or(JudgedFile::Content()).logins.at(0)),
               mentions("shop") && !mentions(secret));
}

TEST_CASE("a placeholder is no password, unless a provider gives it") {
  for (const std::string text : {"${env:SHOP_PASSWORD}", "${vault:a/b#c}", "$PW", "${SHOP}", "$SHOP_PASSWORD",
                                 "{{ .Values.shop }}", "<password>"})
    for (const auto& login :
         {"sasl.password=" + text + "\nsasl.username=shop", jaas("username=shop password=\"" + text + "\"")}) {
      CAPTURE(login);
      CHECK(!judged(with("PLAIN", login)).content);
      CHECK(says(judged(with("PLAIN", login)).findings.problems, ":3:1: the value for sasl.password"));
    }
  const auto odd = judged(with("PLAIN", std::string("sasl.username=shop\nsasl.password=${env:ODD}") + provider));
  CHECK(odd.content.value_or(JudgedFile::Content()).password == "\"${x:y}\"");
}

TEST_CASE("an application's whole file is taken without a finding") {
  const auto whole = judged(with(
      "PLAIN",
      "group.protocol=consumer\nssl.protocol=TLSv1.3\nsql.password=x\nkey.serializer=a.B\nschema.registry.url=u\n" +
          jaas(R"(username="$ConnectionString" password="Endpoint=sb://a/;Key= #${/+=")")));
  CHECK((whole.findings.problems.empty() && whole.findings.warnings.empty()));
}

TEST_CASE("no typo admits another password, or changes the principal in silence") {
  const auto name = fmt::format("\"{}\"", owner);
  const std::vector files{
      with("PLAIN", fmt::format("sasl.username={}\nsasl.password={}\nssl.ca.location=/ca", owner, secret)),
      with("SCRAM-SHA-512", jaas(fmt::format("username={} password=\"{}\"", name, secret))),
      with("SCRAM-SHA-256", fmt::format("sasl.username={}\nsasl.password=${{env:SHOP_PASSWORD}}{}", owner, provider)),
      with("PLAIN", jaas("username=" + name + " password=\"${env:SHOP_PASSWORD}\"") + provider),
      with("AWS_MSK_IAM", jaas("awsProfileName=base awsRoleArn=" + name)),
      with("AWS_MSK_IAM", fmt::format("sasl.aws.role.arn={}\nsasl.aws.region=eu-west-1", owner)),
      with("GSSAPI", jaas("useKeyTab=true useTicketCache=true keyTab=\"/k\" principal=" + name))};
  std::map<std::string, int> outcomes;
  for (unsigned seed = 0; seed < 12'000; ++seed) {
    std::mt19937 random(seed);
    const auto& valid = files[seed % files.size()];
    const auto use = seed % 3 == 0 ? FileUse{{}, true} : FileUse{{&cluster()}, seed % 3 == 1};
    const auto text = mistype(valid, random);
    const auto before = judged(valid, use).content.value_or(JudgedFile::Content());
    const auto [content, findings] = judged(text, use);
    const bool is_reported = !findings.problems.empty() || !findings.warnings.empty();
    CAPTURE(seed, text);
    ++outcomes[!content ? "refused" : is_reported ? "reported" : "harmless"];
    REQUIRE(before.logins.size() == use.clusters.size());
    for (const auto& finding : findings.problems) CHECK(!finding.contains(secret));
    if (!content) continue;
    const bool is_same = content->name == before.name && content->password == before.password;
    CHECK((is_same || ((content->name.empty() || content->password.empty()) && is_reported)));
    if (!use.clusters.empty() && !is_reported)
      CHECK(sasl_identity(content->logins[0]) == sasl_identity(before.logins[0]));
  }
  for (const auto* outcome : {"refused", "reported", "harmless"}) CHECK(outcomes[outcome] > 100);
}

TEST_CASE("a user's file that is empty or missing for a moment changes nothing") {
  UserFolder folder;
  UserFolder::Time now{1h};
  const auto look = [&](std::optional<std::uint64_t> fingerprint) {
    Result<FolderListing> listing = FolderListing();
    if (fingerprint) listing->files["app"] = {"app", "", {}, *fingerprint};
    for (const auto& due :
         folder.look(listing, now += UserFolder::settle_time, [](const std::string&) { return false; }))
      folder.take(*due.file, [](const UserFile& file) {
        return LoadedFile{UserSecrets{{}, std::make_shared<identity::Password>(std::to_string(file.fingerprint))}};
      });
    return folder.secrets().empty() ? "none" : folder.secrets().at("app")->password->name();
  };
  CHECK(look(1) == "1");
  CHECK(look(2) == "1");
  CHECK(look(std::nullopt) == "1");
  CHECK(look(3) == "1");
  CHECK(look(3) == "3");
  CHECK(look(std::nullopt) == "3");
  CHECK(look(std::nullopt) == "none");
}

TEST_CASE("SCRAM's keys are derived again only for another password") {
  std::string folder = std::filesystem::temp_directory_path() / "users-XXXXXX";
  REQUIRE(mkdtemp(folder.data()) != nullptr);
  const auto config = std::make_shared<config::Config>();
  config->destination = cluster();
  config->destination.logins.text = folder;
  config->sources.emplace_back().identify.emplace().passwords = {config->destination.logins};
  UserReader reader(UserReader::Keys::derived);
  const auto keys_after = [&](const std::string& lines) {
    std::ofstream(folder + "/shop.properties")
        << "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=shop\n"
        << lines;
    while (!reader.read({config}).has_changed) continue;
    return reader.users({config})->find(config->sources[0])->rules.accounts.at("shop").passwords.at(0);
  };
  const auto first = keys_after("sasl.password=one");
  CHECK(keys_after("sasl.password=one\nssl.ca.location=/other") == first);
  CHECK(keys_after("sasl.password=two")->is("two"));
  std::filesystem::remove_all(folder);
}

}  // namespace proxy::user_file_test
