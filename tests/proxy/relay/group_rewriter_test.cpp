// What a listener with `switch` makes of the requests and responses of group members.
#include "codec/message_reader.hpp"
#include "codec/switch_apis.hpp"
#include "codec/writer.hpp"
#include "proxy/relay/filters/switch/gate_rules.hpp"
#include "tests/proxy/relay/driver/filters.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/encoder.hpp"

namespace proxy::group_rewriter_test {
namespace {

using codec::Ownership;
using codec::Version;
using codec::Writer;
using support::Bytes;
using support::to_hex;

// As they are on the wire, independent of the program's table.
namespace code {
constexpr std::int16_t none = 0, coordinator_loading = 14, not_coordinator = 16, unknown_member_id = 25,
                       illegal_generation = 22, inconsistent_group_protocol = 23, rebalance_in_progress = 27,
                       group_id_not_found = 69, fenced_instance_id = 82, fenced_member_epoch = 110;
}

const std::set<std::uint64_t> only_m{member_hash("m")};

// A connection after one switch.
struct Member : ClientView, support::Connection {
  Member()
      : ClientView{std::make_shared<const mapping::Translation>(mapping::Term{1}, mapping::Translation::Tables()),
                   "first"},
        Connection({.view = this}) {}

  void carry(const std::string& reserved_id, bool is_classic = true) {
    if (!is_classic) groups.awaited_groups = {member_hash("billing")};
    const GroupOrders::Carried carried{
        {member_hash("billing"), {"placeholder", 1, {{member_hash("m"), {reserved_id, 4}}}, is_classic}}};
    groups.carried_groups = std::make_shared<const GroupOrders::Carried>(carried);
  }

  Bytes exchange(const Bytes& request, const Bytes& response) {
    REQUIRE(send(request, 1).undecided == 0);
    return receive(response, 1).bytes;
  }
};

Writer request_head(std::int16_t key, Version version) {
  Writer out(version >= codec::switch_apis.find(key)->flexible_since);
  out.integer(key).integer(version).integer(7).classic_string("app").no_tags();
  return out;
}

Bytes join(Version version, std::string_view member, bool is_static = false) {
  auto out = request_head(11, version).string("billing").integer(45'000);
  if (version >= 1) out.integer(300'000);
  out.string(member);
  if (version >= 5) is_static ? out.string("pod-1") : out.null_string();
  out.string("consumer").array(2);
  for (const std::string_view name : {"range", "sticky"})
    out.string(name).bytes(std::as_bytes(std::span(name))).no_tags();
  if (version >= 8) out.string("a reason");
  return out.no_tags().frame();
}

Bytes heartbeat(std::string_view group = "billing") {
  return request_head(12, 4).string(group).integer(3).string("m").null_string().no_tags().frame();
}

Bytes heartbeat_response(std::int16_t error) {
  return Writer(true).integer(7).no_tags().integer(0).integer(error).no_tags().frame();
}

Bytes consumer_heartbeat(Ownership ownership, bool has_all_fields = false, std::int32_t epoch = 4) {
  auto out = request_head(68, 1).string("billing").string("m").integer(epoch).null_string().null_string();
  has_all_fields ? out.integer(300'000).array(1).string("orders") : out.integer(-1).null_array();
  out.null_string().null_string();
  if (ownership == Ownership::some)
    out.array(1).raw(mapping::TopicId().bytes).array(1).integer(0).no_tags();
  else
    ownership == Ownership::none ? out.array(0) : out.null_array();
  return out.no_tags().frame();
}

Bytes consumer_response(Ownership assignment, std::int16_t error = 0) {
  auto out = Writer(true).integer(7).no_tags().integer(0).integer(error).null_string().string("m").integer(4);
  out.integer(500).integer<std::int8_t>(assignment == Ownership::unstated ? -1 : 1);
  if (assignment == Ownership::some) out.array(1).raw(mapping::TopicId().bytes).array(1).integer(0).no_tags().no_tags();
  if (assignment == Ownership::none) out.array(0).no_tags();
  return out.no_tags().frame();
}

Bytes streams_heartbeat(Version version, Ownership ownership, std::int32_t endpoint_epoch) {
  auto out = request_head(88, version).string("billing").string("m").integer(4).integer(endpoint_epoch);
  out.null_string().null_string().integer(-1).integer<std::int8_t>(-1);
  if (ownership == Ownership::unstated) out.null_array().null_array().null_array();
  if (ownership == Ownership::none) out.array(0).array(0).array(0);
  if (ownership == Ownership::some) out.array(0).array(1).string("0").array(1).integer(0).no_tags().array(0);
  return out.frame();  // the proxy reads no further
}

// A successful one with random fields, by Kafka's definition.
Bytes random_response(const codec::Message& message, Version version, std::uint64_t seed) {
  const auto decide = [](const codec::Field& field, Bytes& value) {
    if (field.role == codec::Role::error_code) std::ranges::fill(value, std::byte{});
  };
  const auto body = support::encode_random(message, version, seed, {decide, nullptr}).bytes;
  return Writer(message.is_flexible(version)).integer(7).no_tags().raw(body).frame();
}

codec::MessageValue fields_of(Bytes& frame, const codec::Message& message, Version version) {
  const auto body = std::span(frame).subspan(message.is_flexible(version) ? 9 : 8);
  codec::Cursor in(body);
  auto fields = codec::read_message(message, version, in);
  REQUIRE((fields && in.remaining() == 0));
  return *fields;
}

}  // namespace

TEST_CASE("a carried static member is not fenced by its own JoinGroup") {
  using enum codec::Code;
  using groups::Standing;
  CHECK(groups::commit_error(Standing::carried, fenced_instance_id) == rebalance_in_progress);
  CHECK(groups::heartbeat_error(Gate::alert, {.standing = Standing::carried}, fenced_instance_id) ==
        rebalance_in_progress);
  CHECK(groups::commit_error(Standing::ordinary, fenced_instance_id) == fenced_instance_id);
}

TEST_CASE("a late static member that has joined without knowing it is told to join again") {
  const Version version = GENERATE(as<Version>(), 5, 6);
  const auto join_response = [version](std::int16_t error) {
    auto out = Writer(version >= 6).integer(7).no_tags().integer(0).integer(error).integer(-1);
    return out.string("").string("").string("").array(0).no_tags().frame();
  };
  const auto fenced = join_response(code::fenced_instance_id);
  Member member;
  member.groups.late_members = only_m;
  CHECK(member.exchange(join(version, "m", true), fenced) == join_response(code::unknown_member_id));
  CHECK(member.exchange(join(version, "other", true), fenced) == fenced);
  CHECK(member.exchange(heartbeat(), heartbeat_response(code::fenced_instance_id)) ==
        heartbeat_response(code::unknown_member_id));
}

TEST_CASE("from settle on, a classic member without a placeholder is told to rebalance, and its JoinGroup is held") {
  Member member;
  member.groups.revoking_groups = {member_hash("billing")};
  member.gate = Gate::quiet;
  CHECK(member.exchange(heartbeat(), heartbeat_response(0)) == heartbeat_response(0));
  member.gate = Gate::settling;
  CHECK(member.exchange(heartbeat(), heartbeat_response(0)) == heartbeat_response(code::rebalance_in_progress));
  CHECK(member.exchange(heartbeat(), heartbeat_response(25)) == heartbeat_response(25));
  CHECK(member.usage.take_news().held.empty());

  CHECK(member.send(join(9, "m"), 1).bytes.empty());
  CHECK(member.requests.is_held());
  CHECK(member.usage.take_news().held == only_m);
  member.gate = Gate::open;
  CHECK(member.send(join(9, "m")).bytes == join(9, "m"));
  member.receive(random_response(codec::join_group::response, 9, 1));
  CHECK(member.usage.take_news().held.empty());
}

TEST_CASE("a group with a placeholder runs on at the old cluster, where only a new member waits") {
  Member member;
  member.gate = Gate::draining;
  CHECK(member.exchange(heartbeat(), heartbeat_response(0)) == heartbeat_response(0));
  CHECK(member.usage.take_news().heard == only_m);
  CHECK(member.send(join(9, "m")).bytes == join(9, "m"));
  CHECK(member.send(join(9, "")).bytes.empty());
}

TEST_CASE("a carried member commits as the placeholder, so the coordinator can still fence it") {
  const auto commit = [](std::int32_t generation, std::string_view id) {
    auto out = request_head(28, 4).string("billing-1").string("billing").integer(std::int64_t{-1});
    return out.integer<std::int16_t>(0).integer(generation).string(id).null_string().array(0).no_tags().frame();
  };
  const auto response = [](std::int16_t error) {
    auto out = Writer(true).integer(7).no_tags().integer(0).array(1).string("orders").array(1).integer(0);
    return out.integer(error).no_tags().no_tags().no_tags().frame();
  };
  Member member;
  member.carry("reserved");
  CHECK(member.exchange(heartbeat(), heartbeat_response(25)) == heartbeat_response(code::rebalance_in_progress));
  CHECK(member.send(commit(3, "m"), 1).bytes == commit(1, "placeholder"));
  CHECK(member.receive(response(code::unknown_member_id), 1).bytes == response(code::illegal_generation));
  CHECK(member.send(commit(3, "zombie"), 1).bytes == commit(3, "zombie"));
}

TEST_CASE("a carried member joins and leaves the new cluster with its reserved id, in every version") {
  const auto version = GENERATE(range<Version>(0, 10));
  CAPTURE(version);
  Member member;
  member.gate = Gate::alert;
  member.carry("reserved");
  CHECK(to_hex(member.send(join(version, "m"), 1).bytes) == to_hex(join(version, "reserved")));
  CHECK(member.send(join(version, "late")).bytes == join(version, "late"));

  const auto leave = [version = std::min<Version>(version, 5)](std::string_view id) {
    auto out = request_head(13, version).string("billing");
    if (version < 3) return out.string(id).frame();
    out.array(1).string(id).null_string();
    if (version >= 5) out.null_string();
    return out.no_tags().no_tags().frame();
  };
  CHECK(to_hex(member.send(leave("m"), 1).bytes) == to_hex(leave("reserved")));
  CHECK(member.usage.take_news().left == only_m);
  member.carry("");
  if (version >= 5) CHECK(member.send(join(version, "m", true)).bytes == join(version, "", true));
}

TEST_CASE("a JoinGroup on a stand-in connection gets NOT_COORDINATOR, in every version") {
  const auto version = GENERATE(range<Version>(0, 10));
  Member member;
  member.requests.refuse_joins();
  CHECK(member.send(join(version, "m"), 1).bytes.empty());
  support::CollectingSink out;
  member.responses.answer_local(out);
  out.end_turn();
  CHECK(fields_of(out.bytes, codec::join_group::response, version)["ErrorCode"].number == code::not_coordinator);
}

TEST_CASE("a JoinGroup that is held or in flight gets NOT_COORDINATOR before its connection is closed") {
  Member member;
  member.gate = GENERATE(Gate::open, Gate::holding);
  member.send(join(9, "m"));
  support::CollectingSink out;
  member.responses.end_rebalance(out, member.requests.held_request());
  out.end_turn();
  CHECK(fields_of(out.bytes, codec::join_group::response, 9)["ErrorCode"].number == code::not_coordinator);
}

TEST_CASE("a member of the consumer protocol keeps its partitions at the old cluster") {
  using enum Ownership;
  Member member;
  member.gate = Gate::draining;
  CHECK(member.exchange(consumer_heartbeat(some, true), consumer_response(some)) == consumer_response(some));
  CHECK(member.usage.report().poll_timeouts_ms.at(member_hash("m")) == 300'000);
  member.send(consumer_heartbeat(unstated));
  CHECK(gate::traffic_of(member.in_flight) == gate::Traffic::ending);
}

TEST_CASE("a member of the consumer protocol gives up its partitions at the new cluster, and then waits to join") {
  using enum Ownership;
  Member member;
  member.gate = Gate::alert;
  member.carry("m", false);
  const auto not_found = consumer_response(unstated, code::group_id_not_found);
  CHECK(member.exchange(consumer_heartbeat(some, true, 3), not_found) == consumer_response(none));
  CHECK(member.exchange(consumer_heartbeat(unstated), not_found) == consumer_response(none));
  CHECK(member.usage.take_news().revoked.empty());
  CHECK(member.exchange(consumer_heartbeat(none), not_found) == consumer_response(unstated, code::unknown_member_id));
  CHECK(member.usage.take_news().revoked == only_m);

  member.groups.awaited_groups.clear();
  member.gate = GENERATE(Gate::alert, Gate::open);
  CHECK(member.exchange(consumer_heartbeat(none, true, 0), not_found) ==
        consumer_response(unstated, code::coordinator_loading));
  CHECK(member.exchange(consumer_heartbeat(some), not_found) == consumer_response(unstated, code::unknown_member_id));
}

TEST_CASE(
    "a member of the newer protocols commits as the placeholder only with its last epoch, and until its release") {
  const auto commit = [](std::int32_t epoch, std::string_view id) {
    return request_head(8, 9).string("billing").integer(epoch).string(id).null_string().array(0).no_tags().frame();
  };
  Member member;
  member.carry("m", false);
  CHECK(member.send(commit(4, "m")).bytes == commit(1, "placeholder"));
  CHECK(member.send(commit(3, "m")).bytes == commit(3, "m"));
  member.groups.awaited_groups.clear();
  CHECK(member.send(commit(4, "m")).bytes == commit(4, "m"));
  CHECK(groups::commit_error(groups::Standing::awaited, codec::Code::unknown_member_id) ==
        codec::Code::stale_member_epoch);
}

TEST_CASE("a late member of the consumer protocol has to poll before it joins again") {
  using enum Ownership;
  Member member;
  member.carry("m", false);
  member.groups.awaited_groups.clear();
  member.groups.late_members = only_m;
  const auto unknown = consumer_response(unstated, code::unknown_member_id);
  CHECK(member.exchange(consumer_heartbeat(unstated), unknown) == consumer_response(none));
  CHECK(member.exchange(consumer_heartbeat(none), unknown) == unknown);
}

TEST_CASE("a member of the consumer protocol cannot convert a classic group while that is carried") {
  using enum Ownership;
  Member member;
  member.carry("reserved");
  member.gate = Gate::alert;
  CHECK(member.send(consumer_heartbeat(none, true, 0)).bytes == consumer_heartbeat(none, true, INT32_MAX));
  CHECK(member.receive(consumer_response(unstated, code::group_id_not_found)).bytes ==
        consumer_response(unstated, code::coordinator_loading));
  member.gate = Gate::open;
  CHECK(member.send(consumer_heartbeat(none, true, 0)).bytes == consumer_heartbeat(none, true, 0));
}

TEST_CASE("a classic member that meets the placeholder of a newer protocol is told to retry") {
  const auto refusal = [](std::int16_t error) { return codec::rebalance_error_response(11, 9, 7, codec::Code{error}); };
  const auto inconsistent = refusal(code::inconsistent_group_protocol);
  Member member;
  CHECK(member.exchange(join(9, ""), inconsistent) == inconsistent);
  member.carry("m", false);
  CHECK(member.exchange(join(9, ""), inconsistent) == refusal(code::coordinator_loading));
}

TEST_CASE("a member of a former cluster's group is told to rejoin, unless it is joining") {
  using enum Ownership;
  Member member;
  const auto not_found = consumer_response(unstated, code::group_id_not_found);
  CHECK(member.exchange(consumer_heartbeat(none), not_found) == consumer_response(unstated, code::unknown_member_id));
  CHECK(member.exchange(consumer_heartbeat(none, true, 0), not_found) == not_found);
}

TEST_CASE("a streams member gives up its tasks, and after a failover to the former cluster rejoins once it has none") {
  using enum Ownership;
  const auto& message = codec::streams_group_heartbeat::response;
  const auto version = GENERATE(as<Version>(), 0, 1);
  const auto response = random_response(message, version, GENERATE(range<std::uint64_t>(0, 8)));
  Member member;
  member.carry("m", false);
  auto not_found = response;
  codec::HeartbeatResponse::read(not_found, 88, version)->set_error_code(codec::Code::group_id_not_found);
  auto emptied = member.exchange(streams_heartbeat(version, some, 2), not_found);
  const auto fields = fields_of(emptied, message, version);
  for (const auto* name : {"ActiveTasks", "StandbyTasks", "WarmupTasks"}) CHECK(fields[name].elements.empty());
  const auto mark = static_cast<std::int32_t>(fields["EndpointInformationEpoch"].number);
  CHECK((fields["ErrorCode"].number == 0 && fields["MemberId"].text() == "m" && fields["MemberEpoch"].number == 4));

  member.groups = {};
  const auto error_after = [&](Ownership ownership, std::int32_t endpoint_epoch) {
    auto received = member.exchange(streams_heartbeat(version, ownership, endpoint_epoch), response);
    return fields_of(received, codec::streams_group_heartbeat::response, version)["ErrorCode"].number;
  };
  CHECK(error_after(unstated, mark) == code::coordinator_loading);
  CHECK(error_after(some, mark) == code::coordinator_loading);
  CHECK(error_after(none, mark) == code::fenced_member_epoch);
  CHECK(error_after(none, 2) == code::none);
}

TEST_CASE("a heartbeat whose client has closed the connection is dropped, unless it leaves the group") {
  Member member;
  member.observer.is_client_gone = true;
  CHECK(member.send(consumer_heartbeat(Ownership::none)).bytes.empty());
  CHECK(member.in_flight.empty());
  const auto leave = consumer_heartbeat(Ownership::none, false, -1);
  CHECK(member.send(leave).bytes == leave);
}

}  // namespace proxy::group_rewriter_test
