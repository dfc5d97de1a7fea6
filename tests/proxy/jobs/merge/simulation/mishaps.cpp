#include <fmt/format.h>

#include "proxy/jobs/merge/model/findings.hpp"
#include "tests/proxy/jobs/merge/simulation/audit.hpp"
#include "tests/proxy/jobs/merge/simulation/events.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

class HubMishap {
 public:
  explicit HubMishap(Hub& hub) : hub_(hub) {}

  // ---- The merge stops and says why

  void mistype_topic() {
    auto route = site_.route;
    route.merge->topics = {"ordres"};
    require_refusal(route, "ordres");
  }

  void advertise_localhost() {
    hub_.write_burst();
    World::with_localhost(world_.one_in(2) ? source_ : destination_,
                          [this] { require_refusal(site_.route, "localhost"); });
    audit_all(hub_);
  }

  void use_applications_group() {
    auto route = site_.route;
    route.merge->group = "billing";
    source_.commit("billing", first_, 1);
    source_.set_members("billing", {{"app", "/10.0.0.1", std::set{first_.topic}}});
    require_refusal(route, "an application's member");
    require(source_.committed("billing", first_) == 1, "a merge has moved an application's offset");
  }

  void match_schemas() {
    for (auto* cluster : {&source_, &destination_})
      create_with_record(*cluster, "_schemas", {{"cleanup.policy", "compact"}});
    create_with_record(source_, "schemas");
    auto route = route_for(".*schemas");
    require_refusal(route, "add it to --exclude");
    route.merge->exclude = {"_schemas"};
    require_success(route);
    require(size_of("_schemas") == 1 && size_of("schemas") == 1, "a pattern has merged the wrong topics");
  }

  void lower_message_size() {
    destination_.alter_config(merged, {{{"max.message.bytes", "20000"}}});
    hub_.write(site_, first_, {{world_.clock.timestamp(), "large", std::string(30'000, 'v')}});
    site_.instances[0] = start_mirror(world_, site_.route);
    world_.run_for(1min);
    require(has_words(problems_of(site_.route), "max.message.bytes"), "status does not name the limit");
    require(metrics().sum("merge_topic_problem") > 0, "the metrics do not show a refused batch");
    destination_.alter_config(merged, {{}, {"max.message.bytes"}});
    audit_all(hub_);
  }

  void reuse_address() {
    start_and_wait();
    world_.with_stranger_at(destination_, [this] { require_stall_in_metrics(); });
    audit_all(hub_);
  }

  void cut_link() {
    start_and_wait();
    site_.instances[0]->faults->decide = [](const config::HostPort& to, std::string_view) {
      return to.host.starts_with('b') ? memory::Fault::unreachable : memory::Fault::none;
    };
    require_stall_in_metrics();
    require(!problems_of(site_.route).empty(), "status passes during a stall");
    audit_all(hub_);
  }

  // ---- The merge goes on

  void expire_at_destination() {
    destination_.delete_records({merged, 0}, destination_.log_end({merged, 0}));
    hub_.ledger.expire(0);
    hub_.ledger.excuse(Harm::lost, because::destination_retention,
                       [](const auto& record) { return record.copies.has_expired; });
    hub_.write_burst();
    hub_.ledger.excuse(Harm::doubled, because::nothing_to_search, hub_.uncommitted());
    audit_all(hub_);
  }

  void merge_both_ways_and_on() {
    auto& third = hub_.add_cluster({.name = "third"});
    auto& peer = hub_.add_cluster({.name = "peer"});
    for (auto* cluster : {&peer, &destination_}) create_with_record(*cluster, "chat");
    std::array routes{merge_route(world_, peer, destination_), merge_route(world_, destination_, peer),
                      merge_route(world_, destination_, third)};
    for (auto& route : routes) {
      route.merge->topics = {"chat"};
      require_success(route);
    }
    require_success(routes[0]);
    for (const auto* cluster : {&peer, &destination_, &third})
      require(cluster->read({"chat", 0}).size() == 2, "records circulate or are lost at " + cluster->id());
  }

  void merge_many_topics() {
    constexpr int topics = 1000;
    for (int i = 0; i < topics; ++i) create_with_record(source_, fmt::format("many-{}", i));
    require_success(route_for("many-.*"));
    for (int i = 0; i < topics; ++i)
      require(size_of(fmt::format("many-{}", i)) == 1, "one of many topics is not merged");
  }

  void add_topic_to_file() {
    auto route = route_for("first");
    route.merge->into = "both";
    source_.create_topic("first", 1, 3);
    source_.produce("User:admin", {"first", 0}, {{world_.clock.timestamp(), "k", "v"}}, memory::Acks::all, {5, 0, 0});
    require_success(route);
    create_with_record(source_, "second");
    route.merge->topics.emplace_back("second");
    require_success(route);
    source_.commit(fmt::format("mirrorpid-merge-{}-both", destination_.id()), {"first", 0}, 1);
    require(world_.copy_once(route) == 0 && size_of("both") == 2, "a commit of the present position has done harm");
    require(world_.verify(route) == 0, "verify fails for an exact copy");
    source_.commit(fmt::format("mirrorpid-merge-{}-both", destination_.id()), {"first", 0}, 0);
    require(world_.copy_once(route) == 1, "--once succeeds although it has repeated a record");
    require(ask_verify(world_, route).at(0).counts.doubled == 1, "verify overlooks a duplicate");
  }

  void change_partitions() {
    constexpr int partitions = 4;
    for (auto* cluster : {&source_, &destination_}) cluster->create_topic("folded", partitions, 3);
    for (int run = 0; run < 3; ++run) {
      for (TopicPartition partition{"folded"}; partition.partition < partitions; ++partition.partition)
        source_.produce("User:admin", partition, {{world_.clock.timestamp(), "k", "v"}}, memory::Acks::all,
                        {5, 0, run});
      auto route = hub_.in_some_form(route_for("folded"));
      route.merge->partitions = 1 + world_.draw(partitions);
      require_success(route);
    }
  }

  // ---- First starts

  void follow_other_copier() {
    for (auto* cluster : {&source_, &destination_}) {
      cluster->create_topic("copied", 1, 3);
      cluster->produce("User:admin", {"copied", 0}, {{world_.clock.timestamp(), "k", "v"}});
    }
    auto route = route_for("copied");
    route.merge->earlier_copies = config::EarlierCopies::ask;
    require_refusal(route, "already holds records");
    if (world_.one_in(2))
      route.merge->earlier_copies = config::EarlierCopies::resume;
    else
      source_.commit(proxy::group_of(*route.merge, destination_.id()), {"copied", 0},
                     ask_verify(world_, route).at(0).reset_to.value());
    require_success(route);
    require(size_of("copied") == 1, "the other tool's record is doubled");
  }

  void add_source_from_same_image() {
    auto& twin = hub_.add_cluster({.name = "twin", .id = source_.id()});
    for (auto* cluster : {&source_, &twin}) create_with_record(*cluster, "image");
    auto route = route_for("image");
    require_success(route);
    route.from = &twin;
    route.merge->source = twin.config();
    require_refusal(route, "--source-id");
    require(size_of("image") == 1, "two clusters have got equal mapped IDs");
    route = merge_route(world_, twin, destination_, "twin");
    require_success(route);
    require(size_of("image") == 2, "a source with an id of its own is not merged");
  }

  void let_consumer_create_topic() {
    source_.create_topic("history", 1, 3, {{"retention.ms", "-1"}});
    source_.produce("User:admin", {"history", 0}, {{world_.clock.timestamp() - std::chrono::weeks(2) / 1ms, "k", "v"}});
    destination_.create_topic("history", 1, 1);
    require_refusal(route_for("history"), "--add-config retention.ms=-1");
    destination_.alter_config("history", {{{"retention.ms", "-1"}}});
    require_success(route_for("history"));
    require(size_of("history") == 1, "the merged record has expired");
  }

  void start_late() {
    auto route = route_for("late.*");
    route.merge->start.kind = config::Start::Kind::latest;
    create_with_record(source_, "late");
    require_success(route);
    source_.produce("User:admin", {"late", 0}, {{world_.clock.timestamp(), "k", "v"}});
    create_with_record(source_, "later");
    require(world_.copy_once(route) == 0 && size_of("late") == 1, "a late start has merged the wrong records");
    const auto notes = ask_status(world_, route).findings.all();
    require(std::ranges::any_of(notes,
                                [](const auto& one) {
                                  return one.is(proxy::merge_found::records_skipped) && one.subjects.contains("later");
                                }),
            "a new topic's record is skipped in silence");
  }

 private:
  // For topics outside the ledger, which keep their names.
  Route route_for(const std::string& pattern) const {
    auto route = site_.route;
    route.merge->topics = {pattern};
    route.merge->into.clear();
    route.merge->partitions.reset();
    return route;
  }

  void create_with_record(Cluster& cluster, const std::string& topic, const kafka::Configs& configs = {}) const {
    cluster.create_topic(topic, 1, 3, configs);
    cluster.produce("User:admin", {topic, 0}, {{world_.clock.timestamp(), topic, cluster.options().name}});
  }

  std::size_t size_of(const std::string& topic) const { return destination_.read({topic, 0}).size(); }

  // Empty if `status` exits with 0.
  std::string problems_of(const Route& route) const {
    try {
      const auto status = ask_status(world_, route);
      return status.is_ok() ? "" : fmt::to_string(fmt::join(texts_of(status.findings.all()), "\n"));
    } catch (const std::runtime_error& error) {
      return error.what();
    }
  }

  void require_refusal(const Route& route, const std::string& words) const {
    const auto problems = problems_of(route);
    require(has_words(problems, words), fmt::format("status does not say '{}': {}", words, problems));
    require(world_.copy_once(route) != 0, "--once succeeds in spite of: " + words);
  }

  void require_success(const Route& route) const {
    require(world_.copy_once(route) == 0, "--once fails without a reason");
    const auto problems = problems_of(route);
    require(problems.empty(), "status has a false alarm: " + problems);
    require(world_.verify(route) == 0, "verify has a false alarm");
  }

  Metrics metrics() const {
    Metrics all;
    site_.instances[0]->add_metrics(all);
    return all;
  }

  void start_and_wait() {
    site_.instances[0] = start_mirror(world_, site_.route);
    world_.run_for(20s);
  }

  void require_stall_in_metrics() {
    hub_.write_burst();
    world_.run_for(2min);
    require(metrics().sum("merge_problem") == 1 && metrics().sum("merge_lag_offsets") != 0, "the metrics hide a stall");
  }

  Hub& hub_;
  World& world_ = hub_.world;
  Hub::Site& site_ = hub_.any_site();
  Cluster &source_ = site_.cluster(), &destination_ = *hub_.destination;
  const TopicPartition first_{"orders", 0};
};

}  // namespace

void cause_mishap(Hub& hub, std::uint64_t number) {
  using Entry = std::pair<const char*, void (HubMishap::*)()>;
  constexpr Entry rare{"1,000 topics", &HubMishap::merge_many_topics};
  constexpr Entry mishaps[] = {
      {"a typo", &HubMishap::mistype_topic},
      {"brokers advertise localhost", &HubMishap::advertise_localhost},
      {"an application's group", &HubMishap::use_applications_group},
      {"a pattern matches _schemas", &HubMishap::match_schemas},
      {"a stricter limit", &HubMishap::lower_message_size},
      {"another cluster at the address", &HubMishap::reuse_address},
      {"a cut link", &HubMishap::cut_link},
      {"retention at the destination", &HubMishap::expire_at_destination},
      {"two directions and a chain", &HubMishap::merge_both_ways_and_on},
      {"a topic is added to the file", &HubMishap::add_topic_to_file},
      {"another tool has copied", &HubMishap::follow_other_copier},
      {"one cluster id twice", &HubMishap::add_source_from_same_image},
      {"a consumer has created the topic", &HubMishap::let_consumer_create_topic},
      {"`partitions` changes", &HubMishap::change_partitions},
      {"a late start", &HubMishap::start_late},
  };
  const auto& [name, method] = number % 200 == 0 ? rare : mishaps[number % std::size(mishaps)];
  hub.world.happen(std::string("mishap: ") + name);
  (HubMishap(hub).*method)();
}

}  // namespace standby
