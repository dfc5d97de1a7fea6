#include "config/client_file.hpp"

#include <unistd.h>

#include <boost/algorithm/hex.hpp>
#include <cstdio>
#include <expected>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "config/jaas.hpp"
#include "tests/config/files.hpp"

namespace config::test {
namespace {

using namespace std::string_literals;
using Values = std::map<std::string, std::string>;

std::string output_of(const std::string& command) {
  std::string output;
  if (auto* pipe = popen(command.c_str(), "r")) {  // NOLINT(bugprone-command-processor): the tests' own commands
    for (int c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe)) output += static_cast<char>(c);
    pclose(pipe);
  }
  return output;
}

ClientFile parse(const std::string& text) {
  const Values files{
      {"/s/file", "p=old\np = from\\u0020file"}, {"/s/p", "whole\n"}, {"/s/big", std::string(600'000, 'x')}};
  return parse_client_file(text, "c", environment({{"P", "${env:P}"}}),
                           [&](const std::string& path) -> Parsed<std::string> {
                             if (!files.contains(path)) return std::unexpected("cannot be read");
                             return files.at(path);
                           });
}

const std::string providers =
    "config.providers=file, dir, env, vault\n"
    "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"
    "config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider\n"
    "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n";

}  // namespace

TEST_CASE("the properties parser agrees with java.util.Properties on generated files") {
  if (output_of("command -v javac").empty()) {
    WARN("skipped: no JDK is installed");
    return;
  }
  const auto oracle = std::filesystem::path(EXAMPLE_CONFIG).parent_path() / "../tests/config/PropertiesOracle.java";
  std::istringstream cases(output_of("java -XX:TieredStopAtLevel=1 '" + oracle.string() + "' 10000"));
  const auto decode = [](const std::string& word) { return boost::algorithm::unhex(word.substr(1)); };
  int count = 0;
  for (std::string line; std::getline(cases, line); ++count) {
    INFO(line);
    std::istringstream words(line);
    std::string file;
    words >> file;
    const auto properties = parse_properties(decode(file)).value();
    REQUIRE(std::ranges::any_of(properties, &Property::has_malformed_escape) == line.ends_with("malformed"));
    if (line.ends_with("malformed")) continue;
    Values expected, actual;
    for (std::string key, value; words >> key >> value;) expected[decode(key)] = decode(value);
    for (const auto& property : properties) actual[property.key] = property.value;
    // Java makes an empty key of a last line that is only a backslash.
    expected.erase("");
    actual.erase("");
    REQUIRE(actual == expected);
  }
  CHECK(count == 10000);
}

TEST_CASE("a client file is UTF-8, except in its comments") {
  for (const auto* text : {"k=\xc3\xa9 ", "\xef\xbb\xbfk=\xc3\xa9\r\n", "# \xe9\rk=\xc3\xa9"})
    CHECK(parse(text).value("k") == "\xc3\xa9");
  for (const auto* text : {"\nk=\xe9", "\n\xe9=v", "\nsasl.password=\xe9", "\nk=a\\\n\xe9"})
    CHECK(lines(parse(text).problems) ==
          Lines{"c: has ISO 8859-1 or another encoding in line 2: save it as UTF-8, or use Java's \\uXXXX"});
  for (const auto& text : {"\xff\xfek\0=\0\xe9\0"s, "\0k\0=\0v"s})
    CHECK(lines(parse(text).problems) == Lines{"c: is UTF-16 or binary: save it as UTF-8"});
}

TEST_CASE("directories and oversized client files are errors") {
  CHECK(lines(read_client_file("/", environment()).problems) == Lines{"/: cannot be read: Is a directory"});
  CHECK(read_small_file("/dev/zero").error_or("") == "is larger than 1 MiB");
  std::string many;
  for (std::size_t i = 0; i <= properties_count_max; ++i) many += "a\n";
  CHECK(lines(parse(many).problems) == Lines{"c: has more than 10000 properties"});
}

TEST_CASE("backslashes are literal in librdkafka's passwords and escapes in Java's") {
  const auto kcat = parse("sasl.password=a\\user\\\\n\\\nssl.key.password=b\\\nsasl.username=D\\me");
  CHECK(kcat.value("sasl.password") == R"(a\user\\n\)");
  CHECK(kcat.value("ssl.key.password") == "b\\");
  CHECK(kcat.value("sasl.username") == "D\\me");
  const auto java = parse("ssl.keystore.password=a\\=\nssl.key.password=b\\\\");
  CHECK(java.value("ssl.keystore.password") == "a=");
  CHECK(java.value("ssl.key.password") == "b\\");
}

TEST_CASE("declared config providers replace their variables once") {
  CHECK(parse(providers + "k=${file:/s/file:p}|${env:P}|${x:y}|${dir:/s:p}").value("k") ==
        "from file|${env:P}|${x:y}|whole");
  const auto undeclared = parse("k=${file:/s/file:p}");
  CHECK(undeclared.value("k") == "${file:/s/file:p}");
  CHECK(undeclared.warnings.size() == 1);
}

TEST_CASE("a variable without a provider stays literal, and a warning names the provider") {
  const auto file = parse(R"(sasl.jaas.config=a.B required password="${PASSWORD}";)");
  CHECK(file.value("sasl.jaas.config").ends_with(R"("${PASSWORD}";)"));
  REQUIRE(file.warnings.size() == 1);
  CHECK(lines(file.warnings).at(0).contains("${env:PASSWORD}, and add config.providers=env"));
  // A password can look like a variable, so it is not repeated.
  CHECK(lines(parse("ssl.key.password=a${s3cret}").warnings).at(0).find("s3cret") == std::string::npos);
}

TEST_CASE("a variable that cannot be resolved is an error at its line") {
  for (const auto* text :
       {"k=${file:/s/file:q}", "k=${file:/absent:p}", "k=${file:p}", "k=${env:Q}", "k=${vault:a:b}",
        "k=${dir:/s:big}${dir:/s:big}", "k=${env:P}\nconfig.providers.env.param.allowlist.pattern=Q.*",
        "k=${file:/s/file:p}\nconfig.providers.file.param.allowed.paths=/s/f"}) {
    INFO(text);
    const auto file = parse(providers + text);
    REQUIRE(file.problems.size() == 1);
    CHECK(file.problems[0].place.line == 5);
  }
}

TEST_CASE("JAAS options may be quoted or bare, with escapes and comments") {
  const auto entry = parse_jaas(R"(a.B REQUIRED /* c */ a = "x\"\\;//" b='"\101\t' c=$d-e_1 d="" ; // end)").value();
  CHECK(entry.module == "a.B");
  CHECK(entry.options == Values{{"a", "x\"\\;//"}, {"b", "\"A\t"}, {"c", "$d-e_1"}, {"d", ""}});
}

TEST_CASE("an error in a JAAS entry does not quote it") {
  for (const auto* text : {"", "sesame", "M sesame;", "M required sesame;", "M required p=\"sesame;",
                           "M required p=sesame", "M required; sesame required;"}) {
    const auto entry = parse_jaas(text);
    REQUIRE_FALSE(entry);
    CHECK(!entry.error().contains("sesame"));
  }
}

TEST_CASE("bootstrap servers may be separated by commas") {
  for (const auto* servers : {"a:1,b:2", "a:1, b:2,", "[\"a:1,b:2\"]"}) {
    const auto loaded = load(with("[\"kafka:9092\"]", servers));
    CHECK(loaded.problems.empty());
    CHECK(loaded.config.destination.bootstrap_servers == std::vector<HostPort>{{"a", 1}, {"b", 2}});
  }
  CHECK(problems(with("[\"kafka:9092\"]", "a:1,b")).at(0).starts_with("m.yaml:4:22: 'a:1,b' (server 2) "));
}

TEST_CASE("the fingerprint covers the files that a client file names") {
  const auto directory = std::filesystem::temp_directory_path() / ("mirrorpid-client-" + std::to_string(getpid()));
  std::filesystem::create_directory(directory);
  const auto path = directory.string();
  std::ofstream(directory / "client") << providers << "ssl.keystore.location=" << path << "/store\nk=${dir:" << path
                                      << ":secret}";
  const auto yaml = with("sources:", "  client_file: " + path + "/client\nsources:");
  for (const auto* name : {"store", "secret"}) {
    const auto before = load(yaml).config;
    std::ofstream(directory / name) << "rotated";
    const auto after = load(yaml).config;
    CHECK(after.fingerprint != before.fingerprint);
    CHECK(after.destination.fingerprint == before.destination.fingerprint);
  }
  std::filesystem::remove_all(directory);
}

}  // namespace config::test
