#include "tests/memory/wire/group_front.hpp"

#include "tests/memory/wire/group_messages.hpp"

namespace memory::wire {
namespace {

using kafka::Code;

std::string text_in(const codec::MessageValue& field) {
  return std::string(field.text());
}

kafka::Membership sender_of(const Message& request, std::string_view generation) {
  return {text_in(request["MemberId"]), static_cast<std::int32_t>(request[generation].number)};
}

codec::Writer& write_error(codec::Writer& out, Code error) {
  return out.integer(static_cast<std::int16_t>(error));
}

proxy::Async<> serve_join(const Handler& handler, const Message& request, codec::Writer& out) {
  const auto& offered = request["Protocols"].elements.at(0);
  const ClassicGroup::Join join{
      request.client_id,
      text_in(request["MemberId"]),
      text_in(request["GroupInstanceId"]),
      {text_in(request["ProtocolType"]), text_in(offered["Name"]), text_in(offered["Metadata"])},
      std::chrono::milliseconds(request["SessionTimeoutMs"].number),
      std::chrono::milliseconds(request["RebalanceTimeoutMs"].number),
      request.version >= 4};
  ClassicGroup::Joined joined{join.member_id};
  auto error = Code::none;
  try {
    auto joining = handler.join_group(text_in(request["GroupId"]), join).get(handler.cluster().clock);
    joined = co_await joining;
    if (joined.generation < 0) error = Code::member_id_required;
  } catch (const kafka::Error& refusal) {
    error = refusal.code();
  }
  write_error(out, error).integer(joined.generation);
  if (request.version >= 7 && error != Code::none)
    out.null_string().null_string();
  else if (request.version >= 7)
    out.string(join.protocol.type).string(join.protocol.name);
  else
    out.string(error == Code::none ? join.protocol.name : "");
  out.string(joined.leader);
  if (request.version >= 9) out.integer(std::int8_t{0});  // the leader assigns
  out.string(joined.member_id).array(joined.metadata.size());
  for (const auto& [member, metadata] : joined.metadata) {
    out.string(member);
    if (request.version >= 5) out.null_string();
    out.bytes(std::as_bytes(std::span(metadata))).no_tags();
  }
}

proxy::Async<> serve_sync(const Handler& handler, const Message& request, codec::Writer& out) {
  ClassicGroup::ByMember assignments;
  for (const auto& one : request["Assignments"].elements)
    assignments[text_in(one["MemberId"])] = one["Assignment"].text();
  std::string assignment;
  auto error = Code::none;
  try {
    auto syncing = handler.sync_group(text_in(request["GroupId"]), sender_of(request, "GenerationId"), assignments)
                       .get(handler.cluster().clock);
    assignment = co_await syncing;
  } catch (const kafka::Error& refusal) {
    error = refusal.code();
  }
  write_error(out, error).string(request["ProtocolType"].text()).string(request["ProtocolName"].text());
  out.string(assignment);
}

void serve_commit(const Handler& handler, const Message& request, codec::Writer& out) {
  const auto& topic = request["Topics"].elements.at(0);
  kafka::GroupOffsets offsets;
  for (const auto& one : topic["Partitions"].elements)
    offsets[{text_in(topic["Name"]), static_cast<std::int32_t>(one["PartitionIndex"].number)}] = {
        one["CommittedOffset"].number};
  kafka::Group group{text_in(request["GroupId"])};
  group.committer = sender_of(request, "GenerationIdOrMemberEpoch");
  std::map<kafka::TopicPartition, kafka::Error> errors;
  const auto error = code_of([&] {
    if (request.key == ApiKey::offset_commit)
      errors = handler.commit_offsets(group, offsets);
    else
      handler.commit_in_transaction(text_in(request["TransactionalId"]), request.producer(), group, offsets,
                                    request.version >= 5);
  });
  out.array(1).string(topic["Name"].text()).array(offsets.size());
  for (const auto& entry : offsets) {
    const auto own = errors.find(entry.first);
    out.integer(entry.first.partition)
        .integer(own == errors.end() ? error : static_cast<std::int16_t>(own->second.code()));
    out.no_tags();
  }
  out.no_tags();
}

void serve_consumer_heartbeat(const Handler& handler, const Message& request, codec::Writer& out) {
  auto& cluster = handler.cluster();
  const auto& subscribed = request["SubscribedTopicNames"].elements;
  const auto& owned = request["TopicPartitions"];
  ConsumerGroup::Heartbeat heartbeat{request.client_id, sender_of(request, "MemberEpoch"), false, {}};
  ConsumerGroup::Reply reply;
  mapping::TopicId topic_id;
  const auto error = code_of([&] {
    auto& group = handler.consumer_group(text_in(request["GroupId"]), heartbeat.sender.generation == 0);
    if (!subscribed.empty()) group.topic = subscribed.front()["Value"].text();
    const auto& topic = cluster.topic(group.topic);
    topic_id = topic.id;
    if (!owned.elements.empty() || !request.ends_with_null()) heartbeat.owned = partitions_in(owned, topic_id);
    heartbeat.is_full = request["RebalanceTimeoutMs"].number >= 0 && !subscribed.empty() && heartbeat.owned;
    reply = group.heartbeat(heartbeat, static_cast<std::int32_t>(topic.partitions.size()), cluster.clock.now());
  });
  out.integer(error).null_string();
  if (error == 0)
    out.string(heartbeat.sender.member_id);
  else
    out.null_string();
  out.integer(reply.epoch)
      .integer(static_cast<std::int32_t>(error == 0 ? ConsumerGroup::heartbeat_interval.count() : 0));
  out.integer(static_cast<std::int8_t>(reply.assignment ? 1 : -1));
  if (!reply.assignment) return;
  write_partitions(out, topic_id, *reply.assignment);
  out.no_tags();
}

}  // namespace

proxy::Async<> respond_to_member(const Handler& handler, const Message& request, codec::Writer& out) {
  out.integer(not_throttled);
  if (request.key == ApiKey::join_group) co_await serve_join(handler, request, out);
  if (request.key == ApiKey::sync_group) co_await serve_sync(handler, request, out);
  if (request.key == ApiKey::offset_commit || request.key == ApiKey::txn_offset_commit)
    serve_commit(handler, request, out);
  if (request.key == ApiKey::add_offsets_to_txn)
    out.integer(code_of([&] {
      handler.add_offsets_to_transaction(text_in(request["TransactionalId"]), request.producer(),
                                         text_in(request["GroupId"]));
    }));
  if (request.key == ApiKey::leave_group)
    out.integer(code_of([&] {
         handler.leave_group(text_in(request["GroupId"]), text_in(request["Members"].elements.at(0)["MemberId"]));
       }))
        .array(0);
  if (request.key == ApiKey::consumer_group_heartbeat) serve_consumer_heartbeat(handler, request, out);
  if (request.key == ApiKey::heartbeat)
    out.integer(code_of([&] { handler.heartbeat(text_in(request["GroupId"]), sender_of(request, "GenerationId")); }));
}

}  // namespace memory::wire
