// messages_test.cpp compares the tables with Kafka's definitions. These tests check their roles.
#include "codec/switch_apis.hpp"
#include "tests/support/catch.hpp"

namespace codec {
namespace {

// Returns whether a field has a role that a switch translates.
bool check_translated_roles(std::span<const Field> fields) {
  bool is_translated = false;
  for (const auto& field : fields) {
    CAPTURE(field.name);
    const auto is_named = [&](std::string_view part) { return field.name.contains(part); };
    const bool is_epoch = is_named("LeaderEpoch") || is_named("FetchedEpoch");
    if (is_epoch) CHECK((field.role == Role::leader_epoch || field.role == Role::current_leader_epoch));
    if (is_named("TopicId")) CHECK(field.role == Role::topic_id);
    if (is_named("ProducerEpoch")) CHECK(field.role == Role::producer_epoch);
    const bool has_inner = check_translated_roles(field.element);
    if (has_inner && field.tag != untagged) CHECK(field.role == Role::nested);
    is_translated = is_translated || has_inner || is_epoch || is_named("TopicId");
  }
  return is_translated;
}

}  // namespace

TEST_CASE("every leader epoch, topic id and producer epoch that a switch has to translate has its role") {
  for (const auto& api : translated_apis)
    for (const auto* message : {api.request, api.response}) {
      if (message == nullptr) continue;
      CAPTURE(message->name);
      check_translated_roles(message->fields);
      CHECK(message->versions.last >= api.served.last);
    }
  for (const auto* message : {&produce::request, &produce::response, &init_producer_id::request, &end_txn::request,
                              &add_partitions_to_txn::request, &add_offsets_to_txn::request}) {
    CAPTURE(message->name);
    check_translated_roles(message->fields);
  }
}

TEST_CASE("a listener without switch neither reads nor caps the APIs that only a switch translates") {
  for (const std::int16_t key : std::initializer_list<std::int16_t>{2, 8, 9, 11, 12, 23, 68, 69, 75, 88}) {
    CHECK(proxy_apis.find(key) == nullptr);
    CHECK(switch_apis.find(key) != nullptr);
  }
  CHECK(proxy_apis.find(1)->request == nullptr);
}

}  // namespace codec
