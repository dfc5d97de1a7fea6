// What `check --connect` foresees from the first waiting records.
#include "proxy/app/console/text/rehearsal_output.hpp"
#include "tests/proxy/jobs/merge/registry_pair.hpp"

namespace standby {
namespace {

std::string long_bytes(std::int64_t number) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift);
  return bytes;
}

struct Rehearsing : Registries {
  proxy::preflight::MergeReport check() {
    Clients clients(*this, forth);
    return clock.run(proxy::preflight::check_merge(options(), clients.source, clients.destination));
  }
  static std::string text_of(const proxy::preflight::MergeReport& report) {
    std::string text;
    for (const auto& finding : report.findings.all()) text += finding.message + ". " + finding.remedy + "\n";
    return text;
  }
  void add_topic(const std::string& name, const std::string& key, const std::string& value) {
    a.create_topic(name, 2, 1);
    REQUIRE(a.produce("User:admin", {name, 1}, {{clock.timestamp(), key, value}}));
  }
};

}  // namespace

TEST_CASE_METHOD(Rehearsing, "check names the topics that would wait, and its lines let them all merge") {
  const auto order = site->add("orders-value", "order");
  write(order);
  add_topic("by.user", long_bytes(2'000'000'000), framed(site->add("by.user-value", "user"), "v"));
  add_topic("counts", "word", long_bytes(3));
  add_topic("large-counts", "word", long_bytes(2'000'000'000));
  add_topic("like-an-id", "word", long_bytes(std::int64_t{order} << 24));
  add_topic("events", "k", framed(site->add("com.shop.Event", "event"), "v"));
  add_topic("plain", "k", "v");
  add_topic("_schemas", "k", "v");
  a.create_topic("empty", 1, 1);
  options().ignore_schemas = {"legacy-.*"};

  const auto report = check();
  const auto problems = report.findings.with(proxy::Severity::problem);
  CHECK(codes_of(problems) == Codes{"not_merged", "schema_unknown"});
  CHECK(problems.size() == 6);
  CHECK(report.rehearsal.tried == 7);
  CHECK(report.rehearsal.translate_schemas == Texts{"events-value"});
  CHECK(report.rehearsal.ignore_schemas == Texts{"legacy-.*", "by\\.user-key", "counts-value", "large-counts-value"});
  const auto text = proxy::rehearsal_text("eu", report);
  CHECK_THAT(text, mentions("7 of 9 topics. Others can still make it wait"));
  CHECK_THAT(text, mentions("    translate_schemas: ['events-value']\n"));
  CHECK(hub->schemas.size() == 1);
  CHECK_FALSE(b.has_topic("orders"));

  CHECK(report.rehearsal.exclude == Texts{"_schemas"});
  options().exclude = report.rehearsal.exclude;
  options().translate_schemas = report.rehearsal.translate_schemas;
  options().ignore_schemas = report.rehearsal.ignore_schemas;
  options().ignore_schemas.emplace_back("like-an-id-value");  // only the operator knows that these are numbers
  CHECK(check_merge().empty());
  REQUIRE(merge_once() == 0);
  CHECK((decodes() && decodes({"events", 1})));
  CHECK(b.read({"like-an-id", 1}).at(0).value == a.read({"like-an-id", 1}).at(0).value);
  CHECK(verifies());
}

TEST_CASE_METHOD(Rehearsing, "check proposes no line that would leave real ids untranslated") {
  const auto id = site->add("orders-value", "order");
  SECTION("one record has an unknown id") {
    write(id + 1);
  }
  SECTION("the registry has none of the topic's schemas") {
    site->subjects.clear();
    REQUIRE(a.produce("User:admin", orders, {{clock.timestamp(), "k", framed(id + 1, "an order")}}));
  }
  SECTION("the registry is another site's") {
    write(site->add("payments-value", "payment"));
  }
  SECTION("a key with a schema has as many bytes as a number") {
    REQUIRE(a.produce("User:admin", orders, {{clock.timestamp(), framed(site->add("shop.Key", "key"), "123"), "v"}}));
  }
  SECTION("a dead-letter topic keeps such a key of another topic") {
    REQUIRE(a.produce("User:admin", orders, {{clock.timestamp(), framed(site->add("sales-key", "key"), "123"), "v"}}));
  }
  SECTION("the ids have eight bytes") {
    REQUIRE(a.produce("User:admin", orders, {{clock.timestamp(), "k", '\0' + long_bytes(id) + "event"}}));
    CHECK_THAT(text_of(check()), mentions("as-confluent=true") && mentions("use-id=contentId"));
  }
  const auto report = check();
  CHECK(codes_of(report.findings.all()) == Codes{"schema_unknown"});
  CHECK(report.rehearsal.ignore_schemas.empty());
  CHECK(report.rehearsal.translate_schemas.empty());
  CHECK_FALSE(has_words(text_of(report), "position set"));  // which would skip the earlier records too
}

TEST_CASE_METHOD(Rehearsing, "check does not fail for records that the merge will not send") {
  write(99);
  SECTION("it begins at the end") {
    options().start.kind = config::Start::Kind::latest;
    CHECK(check_merge() == Codes{"schema_unknown"});
  }
  SECTION("it continues after another tool") {
    disconnect();
    REQUIRE(a.produce("User:admin", orders, {{clock.timestamp(), "k", std::string(2000, 'v')}}));
    b.create_topic("orders", 1, 1);
    copy_as_client(orders, orders);
    b.alter_config("orders", {{{"max.message.bytes", "1000"}}});
    write(99);
    options().earlier_copies = config::EarlierCopies::resume;
  }
  CHECK_FALSE(check().has(proxy::Severity::problem));
  CHECK(merge_once() == 0);
}

TEST_CASE_METHOD(Rehearsing, "check goes by the present settings of a partition that was translated before") {
  write(site->add("orders-value", "order"));
  expect_merged();
  write(99);
  if (GENERATE(true, false))
    disconnect();
  else
    options().ignore_schemas = {"orders-value"};
  CHECK(check_merge() == Codes{"schemas_changed"});
  a.commit(group(), orders, 1);
  CHECK(check_merge().empty());
}

TEST_CASE_METHOD(Rehearsing, "a search for earlier copies that fails keeps nothing else from being checked") {
  b.create_topic("orders", 1, 1);
  write(99);
  copy_as_client(orders, orders);
  options().earlier_copies = config::EarlierCopies::resume;
  add_topic("counts", "word", long_bytes(3));
  CHECK(check().rehearsal.ignore_schemas == Texts{"counts-value"});
  site->is_down = true;
  CHECK(check_merge().contains("unreachable"));
}

TEST_CASE_METHOD(Rehearsing, "check tries the records at the position, and passes a file that is running well") {
  const auto id = site->add("orders-value", "order");
  write(99);
  write(id);
  a.commit(group(), orders, 1);
  CHECK(check().rehearsal.tried == 1);
  CHECK(check_merge().empty());
  start_merge();
  run_for(20s);
  CHECK(check_merge().empty());
  // The running merge still knows the id.
  site->schemas.clear();
  site->subjects.clear();
  mirror->faults->decide = without_destination;
  write(id);
  CHECK_FALSE(check().has(proxy::Severity::problem));
}

TEST_CASE_METHOD(Rehearsing, "check tries no record that chained leaves out") {
  options().chained = config::Chained::skip;
  REQUIRE(a.produce("User:admin", orders, {{clock.timestamp(), "k", framed(99, "")}}, memory::Acks::all,
                    {mapping::layout::pack({9}, {5}).value, 0, 0}));
  CHECK(check_merge().empty());
}

TEST_CASE_METHOD(Rehearsing, "check foresees a schema that may not be registered") {
  hub->allows_registration = false;
  write(site->add("orders-value", "order"));
  CHECK(check_merge() == Codes{"schema_refused"});
  hub->add("orders-value", "order");
  CHECK(check_merge().empty());
}

TEST_CASE_METHOD(Rehearsing, "a topic that cannot be tried is not counted") {
  write(site->add("orders-value", "order"));
  site->fault = [](const MemoryRegistry::Request& request) {
    return request.subject.empty() ? std::nullopt : http_status(503);
  };
  const auto report = check();
  CHECK(codes_of(report.findings.all()) == Codes{"unchecked"});
  CHECK(report.rehearsal.tried == 0);
}

TEST_CASE_METHOD(Rehearsing, "check foresees a record that is too large, unless the merge raises the limit") {
  b.create_topic("orders", 1, 1, {{"max.message.bytes", "1000"}});
  REQUIRE(a.produce("User:admin", orders, {{clock.timestamp(), "k", std::string(2000, 'v')}}));
  CHECK_THAT(text_of(check()), mentions("Raise max.message.bytes of topic orders"));
  options().alter_topics = config::AlterTopics::all;
  CHECK_FALSE(check().has(proxy::Severity::problem));
  expect_merged();
}

TEST_CASE_METHOD(Rehearsing, "check warns of a long backlog of small batches, unless they are joined") {
  disconnect();
  options().batches = config::Batches::keep;
  write_batches(a, orders, 1000);
  CHECK(check_merge().empty());
  write_batches(a, orders, 50'000);
  CHECK(check_merge() == Codes{"small_batches"});
  CHECK_FALSE(check().has(proxy::Severity::problem));
  options().batches = config::Batches::join;
  CHECK(check_merge().empty());
}

}  // namespace standby
