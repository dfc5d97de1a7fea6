#include "config/identify.hpp"

#include "tests/config/files.hpp"

namespace config::test {
namespace {

// The source's keys begin in line 11.
std::string identifying(std::string_view keys) {
  return with("sources:\n", "  logins: /\nsources:\n") + std::string(keys);
}

}  // namespace

TEST_CASE("identify has one way to tell users, and what that way needs") {
  const auto [keys, problem] = GENERATE(table<std::string, std::string>({
      {"    identify: {}\n", "m.yaml:11:5: 'identify' needs exactly one of"},
      {"    identify: {everyone: app}\n", "m.yaml:11:16: whoever reaches this listener"},
      {"    identify: {everyone: ../app}\n", "must not begin with a dot"},
      {"    identify: {passwords: [/nowhere]}\n", "m.yaml:11:28: '/nowhere' cannot be read as a folder"},
      {"    identify: {passwords: []}\n", "expected at least one folder"},
      {"    identify: {subjects: {\"CN=app\": app}}\n", "'subjects' needs 'tls.client_ca_file'"},
      {"    identify: {subjects: {\"CN=app, O=Acme\": app}}\n", "is not a subject like"},
  }));
  const auto found = problems(identifying(keys));
  INFO(keys << Catch::Detail::stringify(found));
  CHECK(std::ranges::any_of(found, [&part = problem](const std::string& one) { return one.contains(part); }));
}

TEST_CASE("identify needs logins at each cluster") {
  const auto found =
      problems(identifying("    identify: {passwords: /}\nswitch: {peer: {bootstrap_servers: \"b:1\"}}\n"));
  CHECK(found ==
        Lines{"m.yaml:11:5: 'identify' needs 'switch.peer.logins': a folder with a client file for each user"});
}

TEST_CASE("another user changes the file's fingerprint and not the source's, and another way changes both") {
  const auto config_of = [](const std::string& identify) {
    return load(identifying("    allow_clients: [10.0.0.0/8]\n    identify: " + identify + "\n")).config;
  };
  const auto one = config_of("{everyone: one}"), other = config_of("{everyone: other}");
  CHECK(one.fingerprint != other.fingerprint);
  CHECK(one.fingerprint_without_users == other.fingerprint_without_users);
  CHECK(one.sources[0].fingerprint == other.sources[0].fingerprint);
  CHECK(one.sources[0].fingerprint != config_of("{passwords: /}").sources[0].fingerprint);
}

}  // namespace config::test
