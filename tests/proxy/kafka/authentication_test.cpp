#include <atomic>
#include <boost/algorithm/string/replace.hpp>
#include <semaphore>

#include "proxy/kafka/clusters/auth/client_properties.hpp"
#include "proxy/kafka/clusters/auth/credential_cache.hpp"
#include "proxy/kafka/clusters/auth/oauth.hpp"
#include "proxy/kafka/clusters/auth/settings.hpp"
#include "tests/support/catch.hpp"

namespace proxy::auth::authentication_test {
namespace {

const std::string plain = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n";

ClientFileReport apply_text(const std::string& text, config::Cluster& cluster) {
  cluster.client_file = "c";
  return apply_client_file(config::parse_client_file(text, "c", config::process_environment, config::read_small_file),
                           cluster);
}

Login login_from(const std::string& text, config::Cluster cluster = {}) {
  REQUIRE(apply_text(text, cluster).problems.empty());
  const auto security = read_security(cluster);
  REQUIRE(security.has_value());
  return security->login.value();
}

std::string jaas_with(const std::string& password) {
  return plain + "sasl.jaas.config=M required username=\"u\" password=\"" + password + '"';
}

}  // namespace

TEST_CASE("a JAAS password with a backslash that Java would drop is refused, and both remedies keep it") {
  const std::string password = GENERATE(R"(a\b)", R"(a\\b)", R"(a\nb)", R"(a\user)", R"(a\)", R"(a\\)", R"(a\=)");
  config::Cluster cluster;
  CHECK_THAT(apply_text(jaas_with(password) + ";", cluster).problems.at(0),
             mentions("c:3:1: sasl.jaas.config") && mentions(R"(\\\\ for a backslash)"));
  CHECK_FALSE(Settings(cluster).has("sasl.password"));
  CHECK(login_from(jaas_with(boost::replace_all_copy(password, "\\", R"(\\\\)")) + ";").password == password);
  CHECK(login_from(plain + "sasl.username=u\nsasl.password=" + password).password == password);
}

TEST_CASE("a JAAS password that was written for Java is unescaped twice") {
  CHECK(login_from(jaas_with(R"(a\\"b\\\\c\u00e9)") + ";").password == "a\"b\\c\xc3\xa9");
  CHECK(login_from(plain + R"(sasl.jaas.config=M required username\="u" password\="a\=";)").password == "a=");
  CHECK(login_from(plain + R"(sasl.jaas.config: M required username="u" password="a\\=";)").password == "a=");
  CHECK(login_from("\u00a0# a pasted comment\n" + jaas_with("a") + ";").password == "a");
  CHECK(login_from(jaas_with("a\u00a0=\u201c") + ";").password == "a\u00a0=\u201c");
}

TEST_CASE("a cluster's client properties override its client file") {
  const config::Cluster cluster{.client = {{"sasl.password", "override"}}, .client_places = {config::Place()}};
  const auto login = login_from(jaas_with("file") + ";", cluster);
  CHECK(login.username == "u");
  CHECK(login.password == "override");
}

TEST_CASE("an override replaces the file's other spellings of the same setting") {
  config::Cluster cluster{.client = {{"ssl.ca.location", "/ca"}}, .client_places = {config::Place()}};
  apply_text("security.protocol=SSL\nssl.truststore.certificates=other", cluster);
  CHECK(read_security(cluster)->tls->ca_pem.empty());
}

TEST_CASE("irrelevant keys get one note, which shows no stray text") {
  config::Cluster cluster;
  const auto report = apply_text(
      plain + "acks=0\nkey.serializer=x\nopen.sesame==\nclient.id=c\ntransactional.id=t\ngroup.instance.id=i", cluster);
  CHECK(
      report.notes ==
      std::vector<std::string>{
          "c: ignoring settings that do not apply: acks, key.serializer, line 5, transactional.id, group.instance.id"});
  CHECK(cluster.client.size() == 3);
}

TEST_CASE("an empty client file or one without security.protocol gets a note about plaintext") {
  for (const auto* text : {"", "sasl.username=u"}) {
    config::Cluster cluster;
    CHECK(apply_text(text, cluster).notes.at(0).ends_with("neither TLS nor SASL"));
  }
}

TEST_CASE("a security setting that cannot be honoured is an error without its value") {
  const std::string tls = "security.protocol=SSL\n", sasl = "security.protocol=SASL_SSL\nsasl.mechanism=";
  const std::vector<std::pair<std::string, std::string>> cases{
      {"security.protocal=sesame", "c:1:1: security.protocal is not supported"},
      {"consumer.security.protocol=SSL", "no prefix"},
      {"securty.protocol=SSL", "did you mean"},
      {tls + "consumer.ssl.truststore.location=/a", "no prefix"},
      {tls + "ssl.crl.location=/a\\\nssl.key.password=sesame", "backslash"},
      {plain + "config.providers=e\nsasl.jaas.config=M required u='${e:U' p='sesame' x='${e:X}';", "closing brace"},
      {"sesame", "c:1:1: expected name=value"},
      {plain + "sasl.passwordsesame=a", "c:3:1: this security setting"},
      {plain + "sasl.jaas.config=M required\npassword=\"sesame\";", "semicolon"},
      {jaas_with("sesame"), "must end with a semicolon"},
      {plain + "sasl.jaas.config=M required username=u password=\u201csesame\u201d;",
       "c:3:1: this setting has a typographic"},
      {plain + "sasl.password=sesame\u00a0", "c:3:1: this setting has a typographic"},
      {plain + "\u00a0sasl.password=sesame", "c:3:1: this setting has a typographic"},
      {plain + "sasl.password=sesame\u200b", "c:3:1: this setting has a typographic"},
      {plain + "\ufeffsasl.password=sesame", "c:3:1: this setting has a typographic"},
      {plain, "needs username and password"},
      {tls + "ssl.engine.factory.class=sesame", "ssl.engine.factory.class"},
      {tls + "ssl.keystore.type=PKCS11", "ssl.keystore.type"},
      {tls + "ssl.keystore.location=/a\\\nssl.keystore.password=sesame", "cannot be read"},
      {tls + "ssl.enabled.protocols=TLSv1.1", "ssl.enabled.protocols"},
      {tls + "ssl.cipher.suites=TLS_AES_128_GCM_SHA256", "TLS 1.3"},
      {sasl + "AWS_MSK_IAM\nsasl.aws.region=sesame/", "sasl.aws.region or AWS_REGION"},
      {sasl + "SCRAM-SHA-256\nsasl.jaas.config=M required username=u password=sesame tokenauth=true;", "delegation"},
      {sasl + "OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=sesame", "https://HOST/PATH"},
      {sasl + "OAUTHBEARER\nsasl.oauthbearer.extensions=auth=sesame", "extension"},
      {sasl + "GSSAPI\nsasl.jaas.config=M required useKeyTab=true;", "keyTab and principal"}};
  for (const auto& [text, expected] : cases) {
    config::Cluster cluster;
    const auto report = apply_text(text, cluster);
    const auto message = report.problems.empty() ? read_security(cluster).error().reason : report.problems[0];
    INFO(text << " -> " << message);
    CHECK(message.contains(expected));
    CHECK(!message.contains("sesame"));
  }
}

TEST_CASE("a token's lifetime comes from its claims or else from the response") {
  const auto jwt = parse_token_response(200, R"({"access_token": "e30.eyJleHAiOjEuNX0.", "expires_in": 9})");
  CHECK(jwt->expires_ms == 1500);  // {"exp":1.5}
  const auto before = epoch_milliseconds();
  const auto opaque = parse_token_response(200, R"({"access_token": "opaque", "expires_in": "7200"})");
  CHECK(opaque->expires_ms >= before + 7'200'000);
  CHECK(opaque->expires_ms <= epoch_milliseconds() + 7'200'000);
}

TEST_CASE("an overloaded token endpoint is no authentication failure") {
  for (const long status : {200, 302, 400, 401, 429, 503}) {
    const auto refused = parse_token_response(status, R"({"error": "sesame"})").error();
    CHECK(is_authentication_failure(refused) == (status < 429));
    CHECK(!refused.reason.contains("sesame"));
  }
}

TEST_CASE("credentials are fetched once and stay in use during their refresh") {
  std::atomic<std::int64_t> now = 0;
  std::atomic<int> requests = 0;
  std::counting_semaphore<> responses(0);
  const auto fetch = [&]() -> Result<Token> {
    responses.acquire();
    if (++requests == 2) return Failure{"unreachable"};
    return Token{std::to_string(requests), now + 100'000, "me"};
  };
  const auto cache = std::make_shared<CredentialCache>(fetch, [&] { return now.load(); });
  const auto first = cache->get(), second = cache->get();
  CHECK_FALSE(is_ready(first));
  responses.release();
  CHECK(first.get()->text == "1");
  CHECK(second.get()->text == "1");

  now = 80'000;
  CHECK(cache->get().get()->text == "1");
  now = 100'000;
  responses.release(2);
  for (int i = 0; i < 2; ++i) CHECK(cache->get().get().error().reason == "unreachable");
  now = 101'000;
  CHECK(cache->get().get()->text == "3");
}

TEST_CASE("a token whose refresh fails is used until it expires, and no longer") {
  const Failure outage = GENERATE(Failure{"HTTP 503"}, authentication_failure("HTTP 401"));
  std::atomic<std::int64_t> now = 0;
  const auto fetch = [&]() -> Result<Token> {
    if (now > 0) return outage;
    return Token{"first", 5000, "me"};
  };
  const auto cache = std::make_shared<CredentialCache>(fetch, [&] { return now.load(); });
  for (const std::int64_t time : {0, 4600, 4999}) {
    now = time;
    CHECK(cache->get().get()->text == "first");
  }
  now = 5000;
  CHECK(cache->get().get().error().reason == outage.reason);
}

TEST_CASE("logins wait only for the first failures of a source of credentials") {
  std::atomic<std::int64_t> now = 0;
  std::atomic<int> requests = 0;
  const auto fetch = [&]() -> Result<Token> { return failure("request {}", ++requests); };
  const auto cache = std::make_shared<CredentialCache>(fetch, [&] { return now.load(); });
  for (int attempt = 1; attempt <= login_attempts_max + 1; ++attempt) {
    const auto failed = cache->get().get().error();
    CHECK(failed.reason == fmt::format("request {}", attempt));
    CHECK(login_retry_pause(failed, 1, 0).has_value() == (attempt < login_attempts_max));
    now += credentials_backoff.count();
  }
}

}  // namespace proxy::auth::authentication_test
