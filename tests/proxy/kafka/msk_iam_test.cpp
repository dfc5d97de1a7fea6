#include <expected>

#include "proxy/kafka/clusters/auth/msk_iam.hpp"

#include "proxy/kafka/client/grant.hpp"
#include "proxy/kafka/clusters/auth/client_properties.hpp"
#include "proxy/kafka/clusters/auth/command_output.hpp"
#include "tests/support/catch.hpp"

namespace proxy::auth::msk_iam_test {
namespace {

constexpr std::int64_t noon = 1'772'366'405'000;  // 2026-03-01T12:00:05Z

// A host without real files, programs or network. Every secret contains "sesame".
struct FakeAws {
  Result<AwsCredentials> find(AwsIdentity identity = {}) {
    if (identity.sts_region.empty()) identity.sts_region = "eu-west-1";
    const AwsHost host{[this](std::string_view name) { return std::optional(variables[std::string(name)]); },
                       [this](const std::string& path) {
                         return files.contains(path) ? config::Parsed<std::string>(files.at(path))
                                                     : std::unexpected("cannot be read");
                       },
                       [this](const HttpRequest& request) -> Result<HttpResponse> {
                         requests.push_back(request);
                         if (requests.size() == lost_request || !responses.contains(request.url))
                           return Failure{"unreachable"};
                         return responses.at(request.url);
                       },
                       [](const std::string& command) -> Result<std::string> {
                         return {boost::system::in_place_value, json_of(command)};
                       }};
    return find_aws_credentials(identity, host);
  }

  std::string key_id(const AwsIdentity& identity = {}) {
    const auto found = find(identity);
    return found ? found->key_id : found.error().reason;
  }

  void run_on_instance() {
    responses["http://imds/latest/api/token"] = {200, "sesame"};
    responses["http://imds/latest/meta-data/iam/security-credentials/"] = {200, "node\n"};
    responses["http://imds/latest/meta-data/iam/security-credentials/node"] = {200, json_of("instance")};
  }

  static std::string json_of(const std::string& key_id) {
    return R"({"AccessKeyId": ")" + key_id +
           R"(", "SecretAccessKey": "sesame", "Token": "sesame", "Expiration": "2026-03-01T13:00:05.5+01:00"})";
  }

  const std::string sts = "https://sts.eu-west-1.amazonaws.com/";
  std::map<std::string, std::string> variables{{"HOME", "/home"},
                                               {"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://imds/"}};
  std::map<std::string, std::string> files;
  std::map<std::string, HttpResponse> responses{
      {sts,
       {200, "<Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>sesame</SecretAccessKey></Credentials>"}}};
  std::vector<HttpRequest> requests;
  std::size_t lost_request = 0;  // counted from 1
};

}  // namespace

// The expected tokens are from aws-msk-iam-sasl-signer-python 1.0.2, with its clock and user agent replaced.
TEST_CASE("MSK tokens equal those of AWS's signer") {
  const auto token = sign_msk_token({"AKIDEXAMPLE", "example/secret+key"}, "eu-west-1", noon);
  CHECK(token.text ==
        "aHR0cHM6Ly9rYWZrYS5ldS13ZXN0LTEuYW1hem9uYXdzLmNvbS8_QWN0aW9uPWthZmthLWNsdXN0ZXIlM0FDb25uZWN0JlgtQW16LUFsZ"
        "29yaXRobT1BV1M0LUhNQUMtU0hBMjU2JlgtQW16LUNyZWRlbnRpYWw9QUtJREVYQU1QTEUlMkYyMDI2MDMwMSUyRmV1LXdlc3QtMSUyRm"
        "thZmthLWNsdXN0ZXIlMkZhd3M0X3JlcXVlc3QmWC1BbXotRGF0ZT0yMDI2MDMwMVQxMjAwMDVaJlgtQW16LUV4cGlyZXM9OTAwJlgtQW1"
        "6LVNpZ25lZEhlYWRlcnM9aG9zdCZYLUFtei1TaWduYXR1cmU9YTZkOTJiMmY0ZDE1YTNlMTUwZWIyODc3OWQzNTM3YzM3ZTBkMzQxNGFj"
        "NzBmMTNiMjU1OGJiNDM0MTk3YjY2YyZVc2VyLUFnZW50PW1pcnJvcnBpZA");
  CHECK(token.expires_ms == 1'772'367'305'000);
  const auto temporary =
      sign_msk_token({"ASIAEXAMPLE", "other-secret", "a/session+token==", noon + 1}, "us-east-2", noon);
  CHECK(temporary.text ==
        "aHR0cHM6Ly9rYWZrYS51cy1lYXN0LTIuYW1hem9uYXdzLmNvbS8_QWN0aW9uPWthZmthLWNsdXN0ZXIlM0FDb25uZWN0JlgtQW16LUFsZ"
        "29yaXRobT1BV1M0LUhNQUMtU0hBMjU2JlgtQW16LUNyZWRlbnRpYWw9QVNJQUVYQU1QTEUlMkYyMDI2MDMwMSUyRnVzLWVhc3QtMiUyRm"
        "thZmthLWNsdXN0ZXIlMkZhd3M0X3JlcXVlc3QmWC1BbXotRGF0ZT0yMDI2MDMwMVQxMjAwMDVaJlgtQW16LUV4cGlyZXM9OTAwJlgtQW1"
        "6LVNpZ25lZEhlYWRlcnM9aG9zdCZYLUFtei1TZWN1cml0eS1Ub2tlbj1hJTJGc2Vzc2lvbiUyQnRva2VuJTNEJTNEJlgtQW16LVNpZ25h"
        "dHVyZT1kZGQ5YjRkZmVhNWIyNmIxNTVhMTQ3MTRhNTRiNmI2M2Y5YTY4Y2Q5MGViZGVjY2FkNWM5ZmUyNjQ2Y2VlMDM5JlVzZXItQWdlb"
        "nQ9bWlycm9ycGlk");
  CHECK(temporary.expires_ms == noon + 1);
}

TEST_CASE("the region is taken from an MSK broker's name") {
  CHECK(aws_region_of("b-1.orders.abc123.c2.kafka.us-east-1.amazonaws.com") == "us-east-1");
  CHECK(aws_region_of("boot-x.c1.kafka-serverless.eu-west-1.amazonaws.com") == "eu-west-1");
  CHECK(aws_region_of("b-1.orders.abc123.c2.kafka.cn-north-1.amazonaws.com.cn") == "cn-north-1");
  for (const auto* other : {"kafka", ".amazonaws.com", "nlb.elb.us-east-1.amazonaws.com"})
    CHECK(aws_region_of(other).empty());
}

TEST_CASE("both forms of MSK's client file become an OAUTHBEARER login") {
  const std::string package = "software.amazon.msk.auth.iam.",
                    options = " required awsRoleArn=\"arn:r\" awsDebugCreds=true awsShouldUseFips=true;\n";
  const auto text =
      GENERATE_COPY("sasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config=" + package + "IAMLoginModule" + options +
                        "sasl.client.callback.handler.class=" + package + "IAMClientCallbackHandler",
                    "sasl.mechanism=OAUTHBEARER\nsasl.jaas.config=OAuthBearerLoginModule" + options +
                        "sasl.login.callback.handler.class=" + package + "IAMOAuthBearerLoginCallbackHandler\n" +
                        "sasl.client.callback.handler.class=" + package + "IAMOAuthBearerLoginCallbackHandler");
  config::Cluster cluster{.bootstrap_servers = {{"b-1.a.b.c2.kafka.us-east-1.amazonaws.com", 9098}}};
  const auto file = config::parse_client_file("security.protocol=SASL_SSL\n" + text, "c", nullptr, nullptr);
  const auto report = apply_client_file(file, cluster);
  CHECK(report.problems.empty());
  CHECK(report.notes.empty());
  CHECK(Settings(cluster).get("sasl.aws.role.arn") == "arn:r");
  const auto security = read_security(cluster);
  REQUIRE(security.has_value());
  CHECK(security->login.value().mechanism == "OAUTHBEARER");
  CHECK(security->login.value().credentials != nullptr);
  CHECK(security->librdkafka.at("sasl.mechanism") == "OAUTHBEARER");
}

TEST_CASE_METHOD(FakeAws, "each source of AWS credentials comes before those that were added earlier here") {
  const auto none = find().error();
  CHECK(is_authentication_failure(none));
  CHECK_THAT(none.reason,
             mentions("AWS_ACCESS_KEY_ID") && mentions("/home/.aws/credentials") && mentions("instance metadata"));

  run_on_instance();
  CHECK(key_id() == "instance");
  CHECK(find()->expires_ms == noon);

  variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/pod";
  variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = "/token";
  files["/token"] = "sesame\n";
  responses["http://127.0.0.1:1/pod"] = {200, json_of("container")};
  CHECK(key_id() == "container");
  CHECK(requests.back().headers == std::vector<std::string>{"Authorization: sesame"});

  files["/home/.aws/config"] = "[default]\r\ns3 =\r\n  role_arn = nested\r\ncredential_process = process\r\n";
  CHECK(key_id() == "process");
  files["/home/.aws/credentials"] =
      "# keys\n[other]\naws_access_key_id=no\n[default]\naws_access_key_id = profile\naws_secret_access_key=sesame";
  CHECK(key_id() == "profile");

  variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/token";
  variables["AWS_ROLE_ARN"] = "arn:r";
  CHECK(key_id() == "role");
  CHECK(requests.back().form ==
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Ar&RoleSessionName=mirrorpid&"
        "WebIdentityToken=sesame");

  variables["AWS_ACCESS_KEY_ID"] = "environment";
  variables["AWS_SECRET_ACCESS_KEY"] = "sesame";
  CHECK(key_id() == "environment");
  CHECK(key_id({.profile = "default"}) == "profile");
}

TEST_CASE_METHOD(FakeAws, "one lost request for instance metadata is repeated") {
  run_on_instance();
  lost_request = GENERATE(1U, 2U, 3U);
  CHECK(key_id() == "instance");
}

TEST_CASE_METHOD(FakeAws, "overloaded instance metadata does not pass for missing credentials") {
  run_on_instance();
  auto& response =
      responses[GENERATE("http://imds/latest/api/token", "http://imds/latest/meta-data/iam/security-credentials/")];
  response.status = GENERATE(404, 429, 503);
  CHECK(is_authentication_failure(find().error()) == (response.status == 404));
}

TEST_CASE_METHOD(FakeAws, "the environment or else the profile selects the FIPS endpoint of STS") {
  const auto url_in = [this](const std::string& region) {
    key_id({.role = {"arn:r"}, .keys = {"id", "sesame"}, .sts_region = region});
    return requests.back().url;
  };
  CHECK(url_in("us-east-1") == "https://sts.us-east-1.amazonaws.com/");
  files["/home/.aws/config"] = "[default]\nuse_fips_endpoint = true";
  CHECK(url_in("us-east-1") == "https://sts-fips.us-east-1.amazonaws.com/");
  variables["AWS_USE_FIPS_ENDPOINT"] = "false";
  CHECK(url_in("us-east-1") == "https://sts.us-east-1.amazonaws.com/");
  files.clear();
  variables["AWS_USE_FIPS_ENDPOINT"] = "True";
  CHECK(url_in("us-east-1") == "https://sts-fips.us-east-1.amazonaws.com/");
  CHECK(url_in("us-gov-west-1") == "https://sts.us-gov-west-1.amazonaws.com/");
  variables["AWS_ENDPOINT_URL_STS"] = "https://private/";
  CHECK(url_in("us-east-1") == "https://private/");
}

TEST_CASE("AWS credentials sign new tokens until they expire, while their source fails") {
  constexpr std::int64_t minute = 60'000, hour = 60 * minute;
  const AwsCredentials role{"role", "sesame", "sesame", noon + hour}, expired{"old", "sesame", "sesame", noon};
  const Failure outage = GENERATE(Failure{"HTTP 503"}, authentication_failure("HTTP 403"));
  const auto token_of = [](const AwsCredentials& keys, std::int64_t now) {
    return sign_msk_token(keys, "eu-west-1", now).text;
  };
  MskSigner signer("eu-west-1");
  CHECK_FALSE(signer.sign(outage, noon).has_value());
  REQUIRE(signer.sign(role, noon).has_value());
  CHECK(signer.sign(outage, noon + 14 * minute)->text == token_of(role, noon + 14 * minute));
  CHECK(signer.sign(expired, noon + 30 * minute)->text == token_of(role, noon + 30 * minute));
  CHECK(signer.sign(outage, noon + 59 * minute)->expires_ms == noon + hour);
  CHECK(signer.sign(outage, noon + hour).error().reason == outage.reason);

  const AwsCredentials lasting{"user", "sesame"};
  CHECK(signer.sign(lasting, noon + hour)->text == token_of(lasting, noon + hour));
  CHECK(signer.sign(outage, noon + 12 * hour).has_value());
  CHECK_FALSE(signer.sign(outage, noon + 13 * hour).has_value());
}

TEST_CASE("a mistake in MSK's client file is an error, and not a login as somebody else") {
  const auto [lines, expected] = GENERATE(table<std::string, std::string>(
      {{"sasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config=M required awsRoleARN=\"arn:r\";", "awsRoleARN is not an option"},
       {"sasl.mechanism=AWS_MSK_IAM\nsasl.jaas.config=M required awsRoleArn=\"\";", "awsRoleArn is empty"},
       {"sasl.client.callback.handler.class=software.amazon.msk.auth.iam.H", "needs sasl.mechanism=AWS_MSK_IAM"}}));
  config::Cluster cluster;
  const auto file = config::parse_client_file("security.protocol=SASL_SSL\n" + lines, "c", nullptr, nullptr);
  const auto report = apply_client_file(file, cluster);
  REQUIRE(report.problems.size() == 1);
  CHECK_THAT(report.problems.front(), mentions(expected));
}

TEST_CASE_METHOD(FakeAws, "profiles are read as AWS's tools read them") {
  variables["AWS_DEFAULT_PROFILE"] = "my prod";
  variables["AWS_CONFIG_FILE"] = "~/config";
  files["/home/config"] = GENERATE("[profile \"my prod\"]\nrole_arn: arn:a\nsource_profile: base\n",
                                   "[ profile  my prod ] # new\rrole_arn = arn:a # prod\rsource_profile = base\r");
  files["/home/.aws/credentials"] =
      "[base]\naws_access_key_id: id\naws_secret_access_key: sesame\naws_security_token=t";
  CHECK(key_id() == "role");
  CHECK(find()->origin == "the role arn:a");
  CHECK(requests.back().username == "id");
  CHECK(requests.back().headers == std::vector<std::string>{"X-Amz-Security-Token: t"});
}

TEST_CASE_METHOD(FakeAws, "a role is assumed with the credentials of the chain or of a source profile") {
  files["/home/.aws/config"] = "[profile a]\nrole_arn=arn:a\nsource_profile=b\n[profile b]\ncredential_process=base";
  CHECK(key_id({.profile = "a", .role = {"arn:z", "me", "ticket"}}) == "role");
  REQUIRE(requests.size() == 2);
  CHECK((requests[0].username == "base" && requests[0].aws_scope == "eu-west-1:sts"));
  CHECK(requests[1].username == "role");
  CHECK(requests[1].form.ends_with("RoleArn=arn%3Az&RoleSessionName=me&ExternalId=ticket"));
}

TEST_CASE_METHOD(FakeAws, "a source that fails is named without its secrets, and no other takes its place") {
  files["/home/.aws/config"] = "[profile loop]\nrole_arn=a\nsource_profile=loop\n[profile sso]\nsso_account_id=1";
  AwsIdentity identity;
  std::string expected;
  SECTION("a missing profile") {
    identity.profile = expected = "absent";
  }
  SECTION("a loop") {
    identity.profile = "loop";
    expected = "loop of source_profile";
  }
  SECTION("SSO") {
    variables["AWS_PROFILE"] = "sso";
    expected = "export-credentials";
  }
  SECTION("a misspelt key in the default profile") {
    files["/home/.aws/credentials"] = "[default]\naws_access_key=id\naws_secret_access_key=sesame";
    expected = "needs aws_access_key_id";
  }
  SECTION("MFA") {
    files["/home/.aws/credentials"] = "[default]\nrole_arn=a\nmfa_serial=1";
    expected = "mfa_serial";
  }
  SECTION("half of a key pair") {
    variables["AWS_ACCESS_KEY_ID"] = "id";
    expected = "AWS_SECRET_ACCESS_KEY";
  }
  SECTION("a container endpoint on another host, without TLS") {
    variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] =
        GENERATE("http://localhost.test/", "http://localhost:x@other.test/");
    expected = "must use https";
  }
  SECTION("a refused role") {
    identity = {.role = {"arn:r"}, .keys = {"id", "sesame"}};
    responses[sts] = {403, "<Code>AccessDenied</Code><Message>sesame</Message>"};
    expected = "HTTP 403 AccessDenied for the role arn:r";
  }
  SECTION("disabled instance metadata") {
    variables["AWS_EC2_METADATA_DISABLED"] = "True";
    expected = "AWS_EC2_METADATA_DISABLED";
  }
  const auto found = find(identity);
  REQUIRE(!found.has_value());
  CHECK_THAT(found.error().reason, mentions(expected) && !mentions("sesame"));
  CHECK(std::ranges::all_of(requests, [&](const HttpRequest& one) { return one.url == sts; }));
}

TEST_CASE("a credential_process gets quoted arguments, and its failures are told apart") {
  CHECK(*command_output("printf '%s|' \"a b\" c") == "a b|c|");
  CHECK_THAT(command_output("false").error().reason, mentions("exited with 1"));
  CHECK_THAT(command_output("/absent/program").error().reason, mentions("cannot be started"));
  CHECK_THAT(command_output("echo $(true)").error().reason, mentions("check its quotes"));
  CHECK_THAT(command_output("yes").error().reason, mentions("more than 1 MiB"));
}

TEST_CASE("missing permissions are named as IAM actions") {
  CHECK(kafka::iam_advice({{"Write"}, {"--topic __mirrorpid_ --resource-pattern-type prefixed"}}) ==
        "allow in the IAM policy kafka-cluster:DescribeTopic, kafka-cluster:WriteData on the topic __mirrorpid_*");
  CHECK(kafka::iam_advice({{"Alter"}, {"--cluster"}}) ==
        "allow in the IAM policy kafka-cluster:AlterCluster, kafka-cluster:DescribeCluster on the cluster");
  CHECK_THAT(kafka::iam_advice({{"Write"}, {"--cluster"}}), mentions("WriteDataIdempotently"));
  CHECK_THAT(kafka::iam_advice({{"ClusterAction"}, {"--cluster"}}), mentions("Kafka 3.8"));
  CHECK_THAT(kafka::iam_advice({{"Read"}, {"--group=-a"}}), mentions("AlterGroup") && mentions("on the group -a"));
}

}  // namespace proxy::auth::msk_iam_test
