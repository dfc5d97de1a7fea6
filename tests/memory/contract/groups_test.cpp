#include "tests/memory/contract/contract.hpp"
#include "tests/memory/subscription.hpp"

namespace contract {
namespace {

using kafka::GroupType;

std::optional<kafka::Group> listed(Contract& test, kafka::Client& client, const std::string& id) {
  const auto groups = test.await(client.list_groups()).groups;
  const auto found = std::ranges::find(groups, id, &kafka::Group::id);
  return found == groups.end() ? std::nullopt : std::optional(*found);
}

}  // namespace

TEST_CASE_METHOD(Contract, "committed offsets are kept with their metadata, and refused by partition") {
  const auto partition = create("committed", {}, {2, 1});
  const TopicPartition second{"committed", 1}, missing{"committed", 2};
  const kafka::Group group{"committed"};
  CHECK(await(admin.group_offsets(group))->empty());
  CHECK(await(admin.members(group.id)).empty());
  CHECK_FALSE(listed(*this, admin, group.id));
  await(admin.refresh_metadata());
  CHECK(admin.metadata().topics.contains("__consumer_offsets"));

  const auto errors = await(admin.commit_offsets(
      group, {{partition, {70, "note"}}, {second, {1, std::string(4097, 'm')}}, {missing, {1}}}, nullptr));
  REQUIRE(errors.size() == 2);
  CHECK(errors.at(second).code() == Code::offset_metadata_too_large);
  CHECK(errors.at(missing).code() == Code::unknown_topic_or_partition);
  const auto stored = await(admin.group_offsets(group));
  REQUIRE(stored->size() == 1);
  const auto& committed = stored->at(partition);
  CHECK(std::tuple(committed.offset, committed.metadata, committed.leader_epoch) == std::tuple(70, "note", -1));
  const auto found = listed(*this, admin, group.id);
  CHECK((found && found->is_empty && found->type == GroupType::classic));
}

TEST_CASE_METHOD(Contract, "a group with members refuses commits from outside") {
  const auto type =
      release == Release::kafka_3_9 ? GroupType::classic : GENERATE(GroupType::classic, GroupType::consumer);
  const kafka::Group group{type == GroupType::classic ? "joined-classic" : "joined-consumer", type};
  const auto partition = create(group.id);
  site->join(group.id, type, partition.topic);
  REQUIRE(eventually([&] {
    const auto found = listed(*this, admin, group.id);
    return found && !found->is_empty && found->type == type &&
           await(admin.subscription(group)).topics == Names{partition.topic};
  }));
  if (type == GroupType::classic) {
    const auto member = await(admin.members(group.id)).at(0);
    CHECK(std::tuple(member.client_id, member.host) == std::tuple("member", "/127.0.0.1"));
    if (release != Release::kafka_3_9)
      CHECK(error_of(admin.subscription({group.id, GroupType::consumer})) == Code::group_id_not_found);
  } else {
    CHECK(await(admin.members(group.id)).empty());
  }
  CHECK(error_of(admin.commit_offsets(group, {{partition, {1}}}, nullptr)) == Code::unknown_member_id);
  site->leave(group.id);
  REQUIRE(eventually([&] { return listed(*this, admin, group.id).value().is_empty; }));
  CHECK(await(admin.commit_offsets(group, {{partition, {1}}}, nullptr)).empty());
}

TEST_CASE_METHOD(Contract, "only a placeholder commits for its group, which is empty once it is removed") {
  const auto partition = create("reserved");
  const kafka::Group group{"reserved"};
  const kafka::GroupProtocol protocol{"consumer", "range", memory::Subscription{partition.topic}.serialize()};
  add_acls({allow("alice", Permission::read, Resource::group, group.id),
            allow("alice", Permission::read, Resource::topic, partition.topic)});
  await(alice.add_placeholder(group.id, protocol, 5min, nullptr));
  kafka::GroupDescription described{};
  REQUIRE(eventually([&] { return (described = await(admin.describe_group(group))).is_stable; }));
  REQUIRE(described.members.size() == 1);
  CHECK(kafka::is_placeholder(described.members[0]));
  CHECK((described.protocol.name == protocol.name && described.protocol.metadata == protocol.metadata));

  CHECK(await(alice.commit_offsets(group, {{partition, {1}}}, nullptr)).empty());
  CHECK(error_of(admin.commit_offsets(group, {{partition, {2}}}, nullptr)) == Code::unknown_member_id);
  CHECK(await(admin.group_offsets(group))->at(partition).offset == 1);

  for (int removals = 0; removals < 2; ++removals) await(admin.remove_placeholder(group.id));
  REQUIRE(eventually([&] { return listed(*this, admin, group.id).value().is_empty; }));
  CHECK(error_of(alice.commit_offsets(group, {{partition, {3}}}, nullptr)) == Code::unknown_member_id);
  CHECK(await(admin.commit_offsets(group, {{partition, {4}}}, nullptr)).empty());
}

TEST_CASE_METHOD(Contract, "a share group has start offsets without metadata") {
  if (release == Release::kafka_3_9) return;  // it has no share groups
  const auto partition = create("shared");
  const kafka::Group group{"shared", GroupType::share};
  append(partition, batch(5));
  REQUIRE(eventually([&] { return await(admin.commit_offsets(group, {{partition, {3, "note"}}}, nullptr)).empty(); }));
  REQUIRE(eventually([&] { return await(admin.group_offsets(group))->contains(partition); }));
  const auto start = await(admin.group_offsets(group))->at(partition);
  CHECK((start.offset == 3 && start.metadata.empty()));
  CHECK(listed(*this, admin, group.id).value().type == GroupType::share);
  CHECK(await(admin.share_group_topics(group)) == std::set{partition.topic});
  CHECK(await(admin.group_offsets({group.id}))->empty());
  CHECK(error_of(admin.commit_offsets({group.id}, {{partition, {1}}}, nullptr)) == Code::group_id_not_found);
}

TEST_CASE_METHOD(Contract, "groups and their offsets are hidden without Describe") {
  const auto open = create("group-open"), closed = create("group-closed");
  const kafka::Group group{"guarded-group"};
  const kafka::GroupOffsets both{{open, {1}}, {closed, {2}}};
  await(admin.commit_offsets(group, both, nullptr));
  CHECK_FALSE(listed(*this, alice, group.id));
  CHECK(error_of(alice.group_offsets(group)) == Code::group_authorization_failed);
  CHECK(error_of(alice.probe_group(group.id, Permission::describe)) == Code::group_authorization_failed);

  add_acls({allow("alice", Permission::describe, Resource::group, group.id),
            allow("alice", Permission::read, Resource::topic, open.topic),
            allow("bob", Permission::describe, Resource::cluster)});
  CHECK(listed(*this, alice, group.id));
  CHECK(listed(*this, bob, group.id));
  CHECK(await(alice.group_offsets(group))->size() == 1);
  CHECK(error_of(alice.probe_group(group.id, Permission::describe)) == Code::none);
  CHECK(error_of(alice.probe_group(group.id, Permission::read)) == Code::group_authorization_failed);
  CHECK(error_of(alice.commit_offsets(group, both, nullptr)) == Code::group_authorization_failed);

  add_acls({allow("alice", Permission::read, Resource::group, group.id)});
  CHECK(error_of(alice.probe_group(group.id, Permission::read)) == Code::none);
  const auto errors = await(alice.commit_offsets(group, both, nullptr));
  CHECK(errors.size() == 1);
  CHECK(errors.at(closed).code() == Code::topic_authorization_failed);
}

TEST_CASE_METHOD(Contract, "an open transaction holds back the last stable offset, and Fetch lists aborted ones") {
  const auto partition = create("transacted");
  append(partition, batch(1));
  REQUIRE(site->produce_in_transaction("admin", "transacted", partition));
  append(partition, batch(1));
  CHECK(offset(partition, OffsetSpec::last_stable) == 1);
  CHECK(offset(partition, OffsetSpec::high_watermark) == 3);
  CHECK(await(admin.read(partition, {0})).records.size() == batch(1).size());
  const auto open = unfinished("transacted").value();
  CHECK(open.is_ongoing);
  CHECK(open.topics == Names{"transacted"});
  CHECK(await(alice.transactions({})).empty());
  add_acls({allow("alice", Permission::describe, Resource::transactional_id, "transacted")});
  CHECK(await(alice.transactions({})).at(0).topics.empty());

  site->end_transaction("transacted", false);
  REQUIRE(eventually([&] { return !unfinished("transacted"); }));
  REQUIRE(site->produce_in_transaction("admin", "transacted", partition));
  site->end_transaction("transacted", true);
  REQUIRE(eventually([&] { return offset(partition, OffsetSpec::last_stable) == 6 && !unfinished("transacted"); }));
  const auto aborted = await(admin.read(partition, {0})).aborted;
  REQUIRE(aborted.size() == 1);
  CHECK(aborted.front().first_offset == 1);
  CHECK(await(admin.read(partition, {3})).aborted.size() == 1);
  CHECK(await(admin.read(partition, {4})).aborted.empty());
  const auto by_producer = await(admin.transactions({false, {aborted.front().producer_id}}));
  REQUIRE(by_producer.size() == 1);
  CHECK((by_producer[0].id == "transacted" && !by_producer[0].is_ongoing && by_producer[0].topics.empty()));
}

TEST_CASE_METHOD(Contract, "an empty transaction leaves its outcome, and a retry of its EndTxn succeeds") {
  using Ending = kafka::TransactionOutcome;
  const auto outcome = GENERATE(Ending::commit, Ending::abort);
  const std::string id = outcome == Ending::commit ? "empty-commit" : "empty-abort";
  const bool raises_epoch = await(admin.feature_levels())["transaction.version"] >= 2;
  const auto first = await(admin.init_producer_id(id, 60'000, nullptr));
  const auto second = await(admin.init_producer_id(id, 50'000, nullptr));
  CHECK(second == kafka::ProducerEpoch{first.producer_id, static_cast<std::int16_t>(first.epoch + 1)});
  CHECK(await(admin.transaction(id)).outcome == Ending::none);

  await(admin.add_offsets_to_transaction(id, second, "empty", nullptr));
  const kafka::TransactionEnd end{second, outcome, raises_epoch};
  const auto next = await(admin.end_transaction(id, end, nullptr));
  CHECK(next.epoch == second.epoch + (raises_epoch ? 1 : 0));
  REQUIRE(eventually([&] { return await(admin.transaction(id)).is_finished; }));
  const auto described = await(admin.transaction(id));
  CHECK((described.outcome == outcome && described.producer == next && described.timeout_ms == 50'000));
  CHECK(await(admin.end_transaction(id, end, nullptr)) == next);
  CHECK(error_of(alice.init_producer_id(id, 60'000, nullptr)) == Code::transactional_id_authorization_failed);
}

TEST_CASE_METHOD(Contract, "offsets in a transaction are pending where the group has a committed one") {
  const auto known = create("pending-known"), fresh = create("pending-fresh");
  const kafka::Group group{"pending"};
  await(admin.commit_offsets(group, {{known, {1}}}, nullptr));
  for (const auto& partition : {known, fresh}) site->commit_in_transaction("pending", group.id, partition, 2);
  CHECK(await(admin.topics_with_pending_offsets(group)) == Names{known.topic});
  CHECK(await(admin.group_offsets(group))->at(known).offset == 1);
  CHECK(unfinished("pending").value().topics == Names{"__consumer_offsets"});
  site->end_transaction("pending", true);
  REQUIRE(eventually([&] { return await(admin.topics_with_pending_offsets(group)).empty(); }));
  CHECK(await(admin.group_offsets(group))->at(fresh).offset == 2);
}

TEST_CASE_METHOD(Contract, "DENY Write stops producers and AddPartitionsToTxn, and admits markers") {
  const auto partition = create("denied");
  add_acls({allow("alice", Permission::write, Resource::topic, "denied"),
            allow("alice", Permission::write, Resource::transactional_id, "*")});
  REQUIRE(site->produce_in_transaction("alice", "denied-before", partition));
  add_acls({deny("*", Permission::write, Resource::topic, "denied")});
  CHECK(error_of(alice.produce(partition, leader(partition), batch(1), nullptr)) == Code::topic_authorization_failed);
  CHECK_FALSE(site->produce_in_transaction("alice", "denied-after", partition));
  CHECK_FALSE(unfinished("denied-after"));
  site->end_transaction("denied-before", true);
  CHECK(eventually([&] { return offset(partition, OffsetSpec::last_stable) == 2 && !unfinished("denied-before"); }));
  CHECK(append(partition, batch(1)) == 2);  // super users pass
}

TEST_CASE_METHOD(Contract, "max.message.bytes=0 refuses a marker, and the transaction hangs after it is lifted") {
  const auto partition = create("hanging"), other = create("hanging-other");
  for (const auto& each : {partition, other}) REQUIRE(site->produce_in_transaction("admin", "hanging", each));
  alter("hanging", {{{"max.message.bytes", "0"}}});
  REQUIRE(eventually([&] { return error_of(produce(partition, corrupted(batch(1)))) == Code::message_too_large; }));
  site->end_transaction("hanging", true);
  REQUIRE(eventually([&] { return offset(other, OffsetSpec::last_stable) == 2; }));
  // The coordinator sends markers in order, so the refusal precedes the end of a later transaction.
  REQUIRE(site->produce_in_transaction("admin", "hanging-later", other));
  site->end_transaction("hanging-later", true);
  REQUIRE(eventually([&] { return !unfinished("hanging-later"); }));

  alter("hanging", {{}, {"max.message.bytes"}});
  REQUIRE(eventually([&] { return error_of(produce(partition, corrupted(batch(1)))) == Code::corrupt_message; }));
  REQUIRE(site->produce_in_transaction("admin", "hanging-later", partition));
  site->end_transaction("hanging-later", true);
  REQUIRE(eventually([&] { return !unfinished("hanging-later"); }));
  const auto hanging = unfinished("hanging").value();
  CHECK_FALSE(hanging.is_ongoing);
  CHECK(hanging.topics.contains("hanging"));
  CHECK(offset(partition, OffsetSpec::last_stable) == 0);
  CHECK(offset(partition, OffsetSpec::log_end) == 3);
}

}  // namespace contract
