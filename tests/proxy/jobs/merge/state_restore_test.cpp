// A restore into a state topic that was created for it.
#include "proxy/state/topic/restore.hpp"
#include "proxy/state/topic/survey.hpp"
#include "tests/proxy/jobs/world/pair.hpp"

namespace standby {
namespace {

namespace state_topic = proxy::state_topic;

state_topic::Record registration_of(const std::string& source) {
  const auto as_text = [](const mapping::Bytes& bytes) {
    return std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  };
  return {as_text(encode(mapping::RegistrationKey{{7}, source, {}})),
          as_text(encode(mapping::RegistrationValue{1, {}}))};
}

struct UnusedStateTopic : Pair {
  UnusedStateTopic() { b.create_topic(settings.topic, 1, 1, {{"cleanup.policy", "compact"}}); }

  void restore() {
    const state_topic::Advice advice(b.config(), settings);
    clock.run(state_topic::restore(client, backup, settings, advice));
  }
  state_topic::Contents contents() { return clock.run(state_topic::read_contents(client, {settings.topic})).value(); }

  const config::StateTopic settings{.partitions = 1};
  const state_topic::Snapshot backup{b.id(), settings.topic, std::chrono::hours(24), {{registration_of("eu")}}};
  const std::shared_ptr<memory::Faults> faults = std::make_shared<memory::Faults>();
  kafka::Client client{network.transport("User:admin", faults), b.config(), "destination"};
};

}  // namespace

TEST_CASE("an interrupted restore keeps instances off a topic that was created for it") {
  UnusedStateTopic hub;
  hub.faults->decide = [](const config::HostPort&, std::string_view api) {
    return api == "Produce" ? memory::Fault::lose_request : memory::Fault::none;
  };
  CHECK_THROWS_WITH(hub.restore(), mentions("has not finished"));
  hub.faults->decide = {};
  const auto obstacle = [&] { return hub.clock.run(state_topic::locate(hub.client, hub.settings.topic)).obstacle; };
  CHECK(obstacle() == state_topic::Obstacle::restoring);
  hub.restore();
  CHECK(obstacle() == state_topic::Obstacle::none);
  CHECK(hub.contents().snapshot.partitions == hub.backup.partitions);
}

TEST_CASE("a restore creates the topic without a setting that the destination refuses") {
  UnusedStateTopic hub;
  hub.b.delete_topic(hub.settings.topic);
  hub.b.topic_policy = [](const std::string&, const kafka::Configs& configs) -> std::optional<std::string> {
    if (configs.contains("unclean.leader.election.enable")) return "read-only";
    return std::nullopt;
  };
  hub.restore();
  CHECK(hub.contents().snapshot.partitions == hub.backup.partitions);
  CHECK(hub.b.topic_config(hub.settings.topic).overrides ==
        std::set<std::string>{"cleanup.policy", "delete.retention.ms", "min.insync.replicas"});
}

TEST_CASE("a restore says how to give up if the destination refuses to unlock the topic") {
  UnusedStateTopic hub;
  hub.b.delete_topic(hub.settings.topic);
  hub.b.refuses_change = [](const kafka::Configs&, const kafka::Configs&) { return true; };
  CHECK_THROWS_WITH(hub.restore(), mentions("cannot finish") && mentions("--delete --topic __mirror_state"));
}

TEST_CASE("a restore writes nothing if an instance registers just before the topic is locked") {
  UnusedStateTopic hub;
  const auto rival = registration_of("us");
  const TopicPartition partition{hub.settings.topic, 0};
  hub.faults->decide = [&](const config::HostPort&, std::string_view api) {
    if (api == "IncrementalAlterConfigs" && hub.b.log_end(partition) == 0)
      hub.b.produce("User:admin", partition, {{hub.clock.timestamp(), rival.key, rival.value}});
    return memory::Fault::none;
  };
  CHECK_THROWS_WITH(hub.restore(), mentions("has just started"));
  CHECK(hub.contents().snapshot.partitions.at(0) == state_topic::Records{rival});
  CHECK(hub.contents().cleanup_policy == "compact");
}

}  // namespace standby
