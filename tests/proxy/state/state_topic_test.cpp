#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "proxy/base/finally.hpp"
#include "proxy/state/topic/backup_file.hpp"
#include "proxy/state/topic/restore_rules.hpp"
#include "proxy/state/topic/settings.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/hex.hpp"

namespace proxy::state_topic::state_topic_test {
namespace {

std::string text_of(const mapping::Bytes& bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

Record registration(const std::string& source) {
  return {text_of(encode(mapping::RegistrationKey{{7}, source, {}})),
          text_of(encode(mapping::RegistrationValue{1, {}}))};
}

Snapshot snapshot_of(std::initializer_list<const char*> sources) {
  Snapshot snapshot{"hub", usual_name, std::chrono::hours(24), {Records()}};
  for (const auto* source : sources) snapshot.partitions[0].push_back(registration(source));
  return snapshot;
}

Advice one_line_advice() {
  config::Cluster hub;
  hub.bootstrap_servers = {{"a", 1}, {"b", 2}};
  hub.client_file = "my hub";
  return {hub, {.is_assumed = true}};
}

TEST_CASE("a state that exists keeps its name whatever the brokers say") {
  using enum Condition;
  const auto reserved = GENERATE(Reserved::nowhere, Reserved::partly, Reserved::everywhere);
  for (const auto other : {hidden, missing, unused, restoring})
    CHECK(choose_location(reserved, used, other) == Location{usual_name, Obstacle::none, reserved});
  for (const auto other : {hidden, missing, unused, moved}) {
    CHECK(choose_location(reserved, other, used) == Location{fallback_name});
    CHECK(choose_location(reserved, other, restoring).obstacle == Obstacle::restoring);
  }
  CHECK(choose_location(reserved, used, used).obstacle == Obstacle::two_topics);
  CHECK(choose_location(reserved, moved, missing).obstacle == Obstacle::lost);
  CHECK(choose_location(reserved, moved, unused).obstacle == Obstacle::lost);
}

TEST_CASE("a new state gets a name only when the brokers agree") {
  const auto usual = GENERATE(Condition::missing, Condition::unused);
  const auto fallback = GENERATE(Condition::hidden, Condition::missing, Condition::unused);
  CHECK(choose_location(Reserved::nowhere, usual, fallback) == Location{usual_name});
  CHECK(choose_location(Reserved::partly, usual, fallback).obstacle == Obstacle::upgrading);
  CHECK(choose_location(Reserved::everywhere, usual, fallback) == Location{fallback_name});
}

TEST_CASE("the commands of a move have the options of the merge") {
  CHECK(one_line_advice().move().contains("restore state.backup --to a:1,b:2 --destination-config 'my hub'`"));
}

TEST_CASE("a snapshot has each key's last value in its place") {
  CHECK(compacted({{"a", "1"}, {"b", "1"}, {"c", "1"}, {"a", "2"}, {"b", ""}}) == Records{{"c", "1"}, {"a", "2"}});
}

TEST_CASE("an empty, grown or undecodable state topic is damaged") {
  auto grown = snapshot_of({"eu"}), undecodable = grown;
  CHECK_FALSE(damage_of(grown));
  grown.partitions.push_back({registration("eu")});
  undecodable.partitions[0].push_back({registration("us").key, "x"});
  CHECK(damage_of(grown));
  CHECK(damage_of(undecodable));
  CHECK(damage_of(snapshot_of({})));
}

TEST_CASE("a backup of version 1 is read, unless any bit is changed, missing or added") {
  auto bytes = support::from_hex(
      "6d6972726f727069642073746174650a0001000000036875620000000e5f5f6d6972726f725f7374"
      "6174650000000005265c0000000001000000010000001a0064000000070002657500000000000000"
      "0000000000000000000000000e0000000000010000000000000000614b1dcd");
  REQUIRE(decode_backup(bytes).has_value());
  CHECK(*decode_backup(bytes) == snapshot_of({"eu"}));
  CHECK(encode_backup(snapshot_of({"eu"})) == bytes);
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    auto changed = bytes;
    changed[bit / 8] ^= std::byte{1} << bit % 8;
    CHECK_FALSE(decode_backup(changed).has_value());
    changed.resize(bit / 8);
    CHECK_FALSE(decode_backup(changed).has_value());
  }
  bytes.emplace_back();
  CHECK_FALSE(decode_backup(bytes).has_value());
}

TEST_CASE("a backup replaces only an earlier one of the same state") {
  const auto folder = std::filesystem::temp_directory_path() / fmt::format("mirrorpid-backup-{}", getpid());
  std::filesystem::create_directory(folder);
  const Finally clean_up([&] { std::filesystem::remove_all(folder); });
  CHECK(save_backup(folder / "backup", snapshot_of({"eu"})).has_value());
  CHECK(save_backup(folder / "backup", snapshot_of({"eu", "us"})).has_value());
  CHECK_FALSE(save_backup(folder / "backup", snapshot_of({"us"})).has_value());
  CHECK(*load_backup(folder / "backup") == snapshot_of({"eu", "us"}));
  std::ofstream(folder / "other") << "version: 1\n";
  for (const auto* name : {"other", ".", "absent/backup"})
    CHECK_FALSE(save_backup(folder / name, snapshot_of({"eu"})).has_value());
  CHECK(std::distance(std::filesystem::directory_iterator(folder), {}) == 2);
}

TEST_CASE("a restore appends only to an unfinished restore of the same backup") {
  const auto backup = snapshot_of({"eu", "us"});
  for (const auto& part : {snapshot_of({}), snapshot_of({"eu"}), backup}) {
    CHECK(check_target(backup, {part, {}, true}, one_line_advice()).has_value());
    CHECK_FALSE(check_target(backup, {part}, one_line_advice()).has_value());
  }
  CHECK_FALSE(check_target(backup, {snapshot_of({"us"}), {}, true}, one_line_advice()).has_value());
}

TEST_CASE("a restore fills an unused topic only if that has the backup's partitions and is compacted") {
  const auto backup = snapshot_of({"eu"});
  Contents unused{.snapshot = snapshot_of({}), .was_written = false, .cleanup_policy = "compact"};
  CHECK(check_target(backup, unused, one_line_advice()).has_value());
  SECTION("its records are gone") {
    unused.was_written = true;
  }
  SECTION("it has another policy") {
    unused.cleanup_policy = "compact,delete";
  }
  SECTION("it has another partition") {
    unused.snapshot.partitions.emplace_back();
  }
  CHECK_FALSE(check_target(backup, unused, one_line_advice()).has_value());
}

TEST_CASE("a restore never advises deleting an application's topic") {
  const Contents orders{{"hub", "orders", {}, {{{"key", "value"}}}}, "it cannot be decoded"};
  CHECK_THAT(check_target(snapshot_of({"eu"}), orders, one_line_advice()).error().reason,
             mentions("`state.topic`") && !mentions("--delete"));
}

TEST_CASE("a move needs upgraded brokers, and a current backup unless the topic is damaged") {
  CHECK(check_location({usual_name, Obstacle::none, Reserved::everywhere}, one_line_advice()).has_value());
  CHECK_FALSE(check_location({usual_name, Obstacle::none, Reserved::partly}, one_line_advice()).has_value());
  const auto backup = snapshot_of({"eu"});
  CHECK(check_move(backup, {backup}).has_value());
  CHECK_FALSE(check_move(backup, {snapshot_of({"eu", "us"})}).has_value());
  CHECK(check_move(backup, {snapshot_of({"us"}), "records were deleted"}).has_value());
}

TEST_CASE("a backup must fit the settings of its restore") {
  auto backup = snapshot_of({"eu"});
  CHECK(check_settings(backup, {.is_assumed = true}).has_value());
  CHECK_FALSE(check_settings(backup, {.partitions = 2}).has_value());
  backup.topic = "salts";
  CHECK(check_settings(backup, {.partitions = 1}).has_value());
  CHECK_FALSE(check_settings(backup, {.is_assumed = true}).has_value());
}

}  // namespace
}  // namespace proxy::state_topic::state_topic_test
