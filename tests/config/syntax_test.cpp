#include <boost/algorithm/string/replace.hpp>

#include "tests/config/files.hpp"

using namespace config;
using namespace config::test;

TEST_CASE("a syntax error has its place and a hint") {
  CHECK_THAT(problems(with("name: eu", "name: eu: x")).at(0),
             mentions("m.yaml:6:13: YAML syntax: illegal map value. Indent with spaces"));
}

TEST_CASE("a value that YAML misreads gets one error, which says to quote it") {
  for (const std::string value :
       {"{into: eu.{topic}, a: b}", "{topic}.eu", "{into: {topic}.eu}", "[orders-[0-9]{1,3}]", "[a-z]+", "[orders?, b]",
        "*", "[*]", "[*.eu]", "*orders", "!secret", "%a", "@a", ">a", R"("orders\.eu")", "[${A}]", "[::]:19092"}) {
    const auto found = problems(with("name: eu", "name: " + value));
    CAPTURE(value, found);
    CHECK(found.size() == 1);
    CHECK(found.at(0).starts_with("m.yaml:6:"));
    CHECK_THAT(found.at(0), mentions("quote"));
  }
}

TEST_CASE("where YAML finds a list in an unquoted address, the error says so too") {
  CHECK(problems(with("[\"kafka:9092\"]", "[[::1]:9092]")) ==
        Lines{"m.yaml:4:23: expected text, found a mapping; a text with [...] or {...} in it must be quoted"});
}

TEST_CASE("a quote that is never closed is an error at its place") {
  for (const std::string value : {"\"x", "\"x\\\"", "'it''s"})
    CHECK(problems(with_more("admin: " + value + "\n")) == Lines{"m.yaml:10:8: a quote that is never closed"});
}

TEST_CASE("the hint names tabs and Markdown fences") {
  CHECK_THAT(problems("a:\n\t- b\n").at(0), mentions("m.yaml:2:") && mentions("not tabs"));
  CHECK_THAT(problems("```yaml\na: 1\n```\n").at(0), mentions("m.yaml:1:1:") && mentions("Markdown fences"));
}

TEST_CASE("an invisible character outside of quotes and comments is refused, although the file is valid YAML") {
  const std::string sign = GENERATE("\u00a0", "\u202f", "\u200b", "\ufeff");
  for (const auto& line :
       {sign + sign + "b: 1", "  b:" + sign + "1", "  -" + sign + "b", "  b: secret" + sign + "# prod"})
    CHECK_THAT(problems("a:\n" + line + "\n").at(0),
               mentions("m.yaml:2:") && mentions(": a no-break space") && !mentions("secret"));
  CHECK(problems(with_more("# a" + sign + "comment\n")) == Lines{});
  CHECK(problems(with("cluster_id: A", "cluster_id: 'a:" + sign + "b'")) == Lines{});
}

TEST_CASE("a syntax error is followed by the place of the first invisible character") {
  CHECK_THAT(problems("version:\u00a01\nlog:\n  level: warn\n").back(), mentions("m.yaml:1:9: a no-break space"));
}

TEST_CASE("a value that begins with a typographic quote needs straight ones") {
  CHECK_THAT(problems(with("cluster_id: A", "cluster_id: \u2018A\u2019")).at(0), mentions(": a typographic quote"));
  CHECK(problems(with("cluster_id: A", "cluster_id: '\u2018A\u2019'")) == Lines{});
}

TEST_CASE("a file is one document") {
  CHECK(problems(with_more("---\nlog: {}\n")) == Lines{"m.yaml:10:1: a second document; a configuration is one"});
  CHECK(problems("---\n" + std::string(good_file) + "...\n") == Lines{});
}

TEST_CASE("an alias that holds itself is an error, not an endless walk") {
  CHECK(problems(with_more("log: &l {level: *l}\n")) == Lines{"m.yaml:10:17: an alias inside of what it stands for"});
}

TEST_CASE("nesting without end is an error") {
  CHECK(problems("a: " + std::string(100000, '[')).size() == 1);
}

TEST_CASE("columns count bytes, as compilers do") {
  CHECK(problems(with_more("log: {\"\xc3\xa9\": 1, level: x}\n")) ==
        Lines{"m.yaml:10:7: unknown key; known here: level, format",
              "m.yaml:10:23: 'x' is none of trace, debug, info, warn, error"});
}

TEST_CASE("what is no UTF-8 text is an error at its place") {
  const Lines expected = {"m.yaml:7:18: text in UTF-16, ISO 8859-1 or another encoding: save the file as UTF-8"};
  for (const char* text : {"x\xff", "x\xe9y", "x\xc3", "x\xe2\x82", "x\xf0\x9f\x98", "x\xc0\x80", "x\xed\xa0\x80"}) {
    INFO(text);
    CHECK(problems(with("cluster_id: A", std::string("cluster_id: ") + text)) == expected);
  }
  CHECK(problems(with("cluster_id: A", std::string("cluster_id: x\0", 14))) == expected);
  CHECK(problems(with("cluster_id: A", "cluster_id: x\x04")) == Lines{"m.yaml:7:18: a control character: remove it"});
  const Loaded loaded = load(with("cluster_id: A", "cluster_id: \xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80"));
  CHECK(lines(loaded.problems) == Lines{});
  CHECK(loaded.config.sources.at(0).cluster_id == "\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80");
}

TEST_CASE("a byte order mark and any line ends are fine") {
  const std::string end = GENERATE("\r\n", "\r");
  const auto file = boost::replace_all_copy("\xef\xbb\xbf" + with("name: eu", "name: \"eu\" # a comment"), "\n", end);
  CHECK(problems(file) == Lines{});
  CHECK(problems(file + "admin: {}" + end) == Lines{"m.yaml:10:1: required key 'listen' is missing"});
}

TEST_CASE("any cut of a good file is read to its end without harm") {
  for (std::size_t size = 0; size < good_file.size(); ++size) {
    INFO(size);
    for (const Problem& problem : load(good_file.substr(0, size)).problems) {
      CHECK(problem.place.line >= 1);
      CHECK(problem.place.column >= 1);
    }
  }
}
