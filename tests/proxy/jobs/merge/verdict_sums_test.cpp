// Whatever sums up jobs, topics or partitions gets three of them, with the bad one in each place.
#include <boost/json/parse.hpp>

#include "proxy/app/console/verdict/job_list.hpp"
#include "tests/proxy/jobs/merge/merging.hpp"

namespace standby {
namespace {

using Result = proxy::verdict::Outcome;

std::string topic_number(int index) {
  return "topic" + std::to_string(index);
}

// Three topics of three partitions, copied whole.
struct ThreeByThree : Merging {
  explicit ThreeByThree(std::string_view kind) : Merging(secured, secured) {
    if (kind == "mirror") forth = mirror_route(a, b, ".*");
    if (kind == "merge into one") options().into = "all";
    for (int topic = 0; topic < 3; ++topic) {
      a.create_topic(topic_number(topic), 3, 1);
      for (int partition = 0; partition < 3; ++partition) fill(a, {topic_number(topic), partition}, 10);
    }
    start_merge();
    run_for(30s);
    REQUIRE(is_metric_good());
  }

  bool is_metric_good() const {
    Metrics metrics;
    mirror->add_metrics(metrics);
    return forth.merge ? metrics.sum("merge_problem") == 0 : metrics.sum("mirror_failover_ready") == 1;
  }

  void expect_only(int bad) {
    for (const auto question : {Question::status, Question::verify}) {
      const auto answer = ask(*this, question, {forth});
      INFO(answer.output << answer.errors);
      CHECK(answer.exit_code != 0);
      const auto entries = answer.jobs.at(0).checklist.entries();
      for (int topic = 0; topic < 3; ++topic)
        CHECK((entries.at(topic_number(topic)).outcome == Result::good) == (topic != bad));
    }
  }
};

// Running jobs from three sites, of which the first are mirrors.
struct ThreeJobs : Merging {
  explicit ThreeJobs(int mirrors) {
    for (int index = 0; index < 3; ++index) {
      auto& site = add({.name = "site" + std::to_string(index)});
      site.create_topic(topic_number(index), 1, 1);
      fill(site, {topic_number(index), 0}, 1);
      auto& job =
          file.emplace_back(index < mirrors ? mirror_route(site, b, topic_number(index)) : merge_route(*this, site, b));
      if (job.merge) job.merge->topics = {topic_number(index)};
      if (job.merge) job.merge->origin = config::Origin::mirrors;
      instances.push_back(start_mirror(*this, job));
    }
    run_for(30s);
  }

  void fall_behind(std::size_t index) {
    instances.at(index).reset();
    fill(*file.at(index).from, {topic_number(static_cast<int>(index)), 0}, 10);
    run_for(1min);
  }

  std::vector<Route> file;
  std::vector<std::unique_ptr<MirrorProcess>> instances;
};

}  // namespace

TEST_CASE("one job of three fails the verdict on a file, and the others are checked") {
  const int mirrors = GENERATE(0, 1, 3);
  const std::size_t bad = GENERATE(0U, 1U, 2U);
  const std::string fault = GENERATE("lag", "outage", "no topic");
  CAPTURE(mirrors, bad, fault);
  ThreeJobs hub(mirrors);
  auto& job = hub.file[bad];
  if (fault == "lag") hub.fall_behind(bad);
  if (fault == "outage") job.from->stop();
  if (fault == "no topic") (job.merge ? job.merge->topics : job.config.topics) = {"absent"};
  for (const auto question : {Question::status, Question::verify}) {
    const auto answer = ask(hub, question, hub.file);
    INFO(answer.output << answer.errors);
    REQUIRE(answer.jobs.size() == 3);
    CHECK(answer.exit_code != 0);
    for (std::size_t index = 0; index < 3; ++index)
      CHECK((answer.jobs[index].checklist.summary().outcome == Result::good) == (index != bad));
    if (question == Question::verify) {
      CHECK(answer.exit_code == (fault == "lag" ? 3 : 1));
      CHECK_THAT(answer.output, mentions(job.copy().name + (fault == "lag" ? ": bad" : ": not checked")));
    }
    if (question == Question::status && fault == "no topic")
      CHECK_THAT(answer.output, mentions("\n- [unmatched] ") && mentions(": mirrorpid explain unmatched\n"));
    const auto good = (bad + 1) % 3;
    const auto& other = hub.file[good].copy();
    CHECK(ask(hub, question, hub.file, {{{std::string("--") + other.kind(), {other.name}}}, {}}).exit_code == 0);
    CHECK(ask(hub, question, hub.file, {{}, {topic_number(static_cast<int>(good))}}).exit_code == 0);
  }
}

TEST_CASE("the JSON has one form for any mix of jobs, and shows each job's differences") {
  ThreeJobs hub(1);
  hub.fall_behind(1);
  hub.file[2].from->stop();
  const auto json_of = [&](Question question) {
    return boost::json::parse(ask(hub, question, hub.file, as_json()).output);
  };
  const auto status = json_of(Question::status);
  CHECK(status.at("ready").as_bool());
  CHECK_FALSE(status.at("ok").as_bool());
  CHECK(status.at("merges").at(1).as_object().contains("error"));
  CHECK((status.at("jobs").at(1).at("topics").at(0).at("result") == "bad"));
  const auto verified = json_of(Question::verify);
  CHECK((verified.at_pointer("/mirrors/0/partitions/0/differences") == 0));
  CHECK((verified.at_pointer("/merges/0/partitions/0/differences") == 10));
  CHECK((verified.at_pointer("/jobs/2/result") == "not_checked"));
  hub.file = {hub.file[0]};
  hub.file[0].to->stop();
  const auto alone = json_of(Question::status);
  CHECK_FALSE(alone.at("ready").as_bool());
  CHECK(alone.at_pointer("/mirrors/0").as_object().contains("error"));
  CHECK(alone.at("merges").as_array().empty());
}

TEST_CASE("a job that the command line narrows to nothing is left out, unless it is the only one") {
  ThreeJobs hub(1);
  hub.file[1].merge->topics = {"topic.*"};
  for (const auto question : {Question::status, Question::verify}) {
    CHECK(ask(hub, question, hub.file, {{}, {".*0"}}).exit_code == 0);
    CHECK(ask(hub, question, hub.file, {{{"--exclude", {"topic0,topic2"}}}, {}}).exit_code == 0);
    CHECK(ask(hub, question, hub.file, {{{"--exclude", {".*"}}}, {}}).exit_code != 0);
  }
}

TEST_CASE("a misspelt topic does not pass beside one that does") {
  ThreeByThree pair("merge");
  const auto answer = ask(pair, Question::verify, {pair.forth}, {{}, {"topic0", "topik1"}});
  CHECK(answer.exit_code == 1);
  CHECK_THAT(answer.errors, mentions("topik1"));
}

TEST_CASE("one topic of three that cannot be read fails every verdict, and the others are checked") {
  const std::string kind = GENERATE("mirror", "merge", "merge into one");
  const int bad = GENERATE(0, 1, 2);
  const auto operation = GENERATE(Operation::read, Operation::all);
  CAPTURE(kind, bad, operation);
  ThreeByThree pair(kind);
  pair.a.add_acl(deny(mirror_user, operation, topic_number(bad)));
  pair.run_for(10s);
  pair.fill(pair.a, {topic_number(bad), 0}, 10);
  pair.run_for(2min);
  CHECK_FALSE(pair.is_metric_good());
  pair.expect_only(bad);
  pair.mirror.reset();
  CHECK(pair.merge_once() == 1);
}

TEST_CASE("one partition of three that cannot be copied fails every verdict") {
  const std::string kind = GENERATE("mirror", "merge", "merge into one");
  const int topic = GENERATE(0, 1, 2), partition = GENERATE(0, 1, 2);
  CAPTURE(kind, topic, partition);
  ThreeByThree pair(kind);
  const TopicPartition bad{topic_number(topic), partition};
  pair.mirror.reset();
  pair.fill(pair.a, bad, 10);
  if (kind == "mirror")
    pair.fill(pair.b, bad, 1);
  else
    pair.a.delete_records(bad, 15);
  CHECK(pair.merge_once() == 1);
  pair.start_merge();
  pair.run_for(1min);
  CHECK_FALSE(pair.is_metric_good());
  pair.expect_only(topic);
  if (kind == "mirror") pair.expect(3, Verb::promote, pair.forth);
}

TEST_CASE("one unfinished first copy among three topics of three partitions fails a failover") {
  Pair pair;
  const TopicPartition bad{topic_number(GENERATE(0, 1, 2)), GENERATE(0, 1, 2)};
  for (int topic = 0; topic < 3; ++topic) pair.a.create_topic(topic_number(topic), 3, 1);
  REQUIRE(pair.a.produce_in_transaction("User:admin", "pay", bad, {{pair.clock.timestamp(), "key", "value"}}));
  pair.fill(pair.a, bad, 10);
  pair.copy_once(pair.forth);
  CHECK(pair.status(pair.forth).reasons.contains("incomplete_copy"));
  pair.a.stop();
  CHECK_THAT(pair.expect(1, Verb::failover, pair.forth), mentions("first copy is not finished"));
}

TEST_CASE("the option --rate replaces the limit of each job that `verify` takes from a file") {
  Merging pair;
  config::Config file;
  file.mirrors = {pair.forth.config};
  file.merges = {pair.options()};
  file.merges.front().rate_max = 5;
  const auto jobs = proxy::verdict::list_jobs({{{"--config", {"file"}}, {"--rate", {"64KiB"}}}, {}}, file);
  REQUIRE(jobs.size() == 2);
  for (const auto& job : jobs) CHECK(proxy::verdict::copy_of(job).rate_max == 65536);
}

}  // namespace standby
