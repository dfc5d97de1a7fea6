#include "proxy/jobs/switching/journal/formats.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

#include "codec/crc32c.hpp"
#include "config/utf8.hpp"
#include "proxy/base/ascii.hpp"
#include "proxy/jobs/copy/records/json_fields.hpp"

namespace proxy::switching {
namespace {

namespace json = boost::json;

constexpr std::int16_t format_version = 1;

mapping::Term term_in(const json::value& object) {
  const mapping::Term term{field<std::int32_t>(object, "term")};
  if (term.value < 0 || term.value > mapping::Term::max) throw std::out_of_range("term");
  return term;
}

json::value to_json(const std::optional<Blob>& blob) {
  if (!blob) return nullptr;
  return json::object{
      {"term", blob->term.value}, {"name", blob->name}, {"chunks", blob->chunks}, {"crc32c", blob->checksum}};
}

std::optional<Blob> blob_in(const json::value& object, std::string_view key) {
  const auto* value = object.as_object().if_contains(key);
  if (value == nullptr || value->is_null()) return std::nullopt;
  return Blob{term_in(*value), field(*value, "name"), field<std::int32_t>(*value, "chunks"),
              field<std::uint32_t>(*value, "crc32c")};
}

// The keys of a planned switch's groups are absent without one.
void add_groups(json::object& object, const Attempt& attempt) {
  if (const auto& groups = attempt.groups)
    object["groups"] = {{"revoking", json::value_from(groups->revoking)},
                        {"settle_ms", groups->settle.count()},
                        {"awaited", json::value_from(groups->awaited)}};
  if (!attempt.late_members.empty()) object["late"] = json::value_from(attempt.late_members);
  if (const auto& tally = attempt.handover)
    object["handover"] = {
        {"clean", tally->clean}, {"unclean", tally->unclean}, {"names", json::value_from(tally->unclean_names)}};
}

void read_groups(const json::object& object, Attempt& attempt) {
  if (const auto* groups = object.if_contains("groups"))
    attempt.groups = {optional_field<std::set<std::uint64_t>>(*groups, "revoking"),
                      std::chrono::milliseconds(optional_field<std::int32_t>(*groups, "settle_ms")),
                      optional_field<std::set<std::uint64_t>>(*groups, "awaited")};
  if (object.contains("late")) attempt.late_members = field<std::set<std::uint64_t>>(object, "late");
  if (const auto* tally = object.if_contains("handover"))
    attempt.handover = {field<std::int32_t>(*tally, "clean"), field<std::int32_t>(*tally, "unclean"),
                        field<std::set<std::string>>(*tally, "names")};
}

Attempt read_attempt(const json::value& value) {
  PausedProducers paused;
  if (value.as_object().contains("paused"))
    for (const auto id : field<std::set<std::int64_t>>(value, "paused")) paused.push_back({id});
  Attempt attempt{field(value, "id"),
                  field(value, "from"),
                  field(value, "to"),
                  field<std::int64_t>(value, "began_at"),
                  field<bool>(value, "failover"),
                  field<bool>(value, "may_be_fenced"),
                  blob_in(value, "fence"),
                  blob_in(value, "tables"),
                  field(value, "cancelled"),
                  paused,
                  blob_in(value, "earlier_fence"),
                  optional_field<std::set<std::uint32_t>>(value, "unmoved")};
  read_groups(value.as_object(), attempt);
  attempt.members = blob_in(value, "members");
  attempt.stops_copying = optional_field<bool>(value, "stops_copying");
  attempt.fenced_topics = optional_field<std::set<std::string>>(value, "fenced_topics");
  attempt.standby_transactions = blob_in(value, "standby_transactions");
  if (const auto* gaps = value.as_object().if_contains("gaps"))
    attempt.gaps = {term_in(*gaps), field<bool>(*gaps, "open"), field<std::set<std::string>>(*gaps, "instances"),
                    field<std::set<std::string>>(*gaps, "topics")};
  return attempt;
}

State read_state(const json::value& value) {
  const auto* phase = std::ranges::find(phase_names, field(value, "phase"));
  if (phase == std::end(phase_names)) throw std::out_of_range("phase");
  State state{.rank = {term_in(value), field<std::int64_t>(value, "step")},
              .first_cluster = field(value, "first_cluster"),
              .active = field(value, "active"),
              .phase = static_cast<Phase>(phase - std::begin(phase_names)),
              .tables = blob_in(value, "tables"),
              .attempt = read_attempt(value.at("attempt")),
              .former = field(value, "former"),
              .is_former_fenced = field<bool>(value, "former_fenced")};
  state.deployment = optional_field(value, "deployment");
  state.is_recent = optional_field<bool>(value, "recent");
  for (const auto& one : optional_field<json::array>(value, "obsolete"))
    state.obsolete[field(one, "topic")] = {field(one, "cluster"), mapping::TopicId::parse(field(one, "id")).value(),
                                           std::chrono::milliseconds(field<std::int64_t>(one, "age_ms"))};
  if (!value.at("transaction_version").is_null())
    state.transaction_version = field<std::int16_t>(value, "transaction_version");
  const bool lacks_tables =
      (state.rank.term.value > 0 && !state.tables) || (state.phase == Phase::commit && !state.attempt.tables);
  if (lacks_tables) throw std::out_of_range("tables");
  return state;
}

Member read_member(const json::value& value) {
  const bool is_of_0_3 = !value.as_object().contains("standby_problems");
  Member member{field(value, "id"),
                field<bool>(value, "replica"),
                field(value, "name"),
                field<std::int64_t>(value, "heartbeat"),
                {term_in(value), field<std::int64_t>(value, "step")},
                field(value, "standby"),
                field<std::vector<std::string>>(value, is_of_0_3 ? "problems" : "standby_problems"),
                field<std::set<std::string>>(value, "mechanisms"),
                field<bool>(value, "transaction_version_2"),
                field(value, "activity")};
  if (is_of_0_3) return member;
  member.selection = optional_field(value, "topics");
  member.lease = std::chrono::milliseconds(field<std::int32_t>(value, "lease_ms"));
  member.inquiry = field(value, "inquiry");
  member.report = blob_in(value, "report");
  using Hashes = std::set<std::uint64_t>;
  member.news = {optional_field<Hashes>(value, "held"), optional_field<Hashes>(value, "heard"),
                 optional_field<Hashes>(value, "left"), optional_field<Hashes>(value, "revoked")};
  member.is_retired = optional_field<bool>(value, "retired");
  member.faults = optional_field<std::vector<std::string>>(value, "faults");
  member.logins = {optional_field(value, "users"),
                   optional_field<std::map<std::string, std::string>>(value, "login_failures"),
                   optional_field<std::size_t>(value, "logins_untested")};
  return member;
}

Pairing read_pairing(const json::value& value) {
  Pairing pairing;
  for (const auto& one : value.at("clusters").as_array())
    pairing.servers[field(one, "id")] = field<std::set<std::string>>(one, "bootstrap_servers");
  return pairing;
}

std::set<ClientUse> uses_in(const json::value& object, std::string_view key) {
  std::set<ClientUse> uses;
  for (const auto& one : optional_field<json::array>(object, key))
    uses.insert({json::value_to<std::string>(one.at(0)), ClientUse::Kind{json::value_to<std::uint8_t>(one.at(1))},
                 json::value_to<std::string>(one.at(2))});
  return uses;
}

ClientReport read_client_report(const json::value& value) {
  using Timeouts = std::map<std::uint64_t, std::int32_t>;
  ClientReport report{field<std::set<std::uint64_t>>(value, "members"),
                      field<std::set<std::int64_t>>(value, "producers"), field<bool>(value, "complete")};
  for (const auto& one : value.at("apis").as_array())
    report.versions[{field<std::int16_t>(one, "key"), field<std::int16_t>(one, "lowest")}] =
        field<std::set<std::string>>(one, "clients");
  report.uses = uses_in(value, "uses");
  report.unacknowledged = uses_in(value, "unacknowledged");
  report.marker_readers = optional_field<std::set<std::string>>(value, "marker_readers");
  report.sessions_ms = optional_field<Timeouts>(value, "sessions_ms");
  report.poll_timeouts_ms = optional_field<Timeouts>(value, "poll_timeouts_ms");
  report.request_size_max = optional_field<std::int32_t>(value, "request_size_max");
  report.connected_producers = optional_field<std::set<std::int64_t>>(value, "connected_producers");
  for (const auto& one : optional_field<json::array>(value, "writers"))
    report.writers[field(one, "topic")] = field<std::set<std::int64_t>>(one, "producers");
  return report;
}

// JSON must be UTF-8. Names that are UTF-8 stay as they are, because ACLs are matched against them.
std::string as_text(const std::string& name) {
  return config::find_invalid_utf8(name) == std::string::npos ? name : as_ascii(name);
}

json::array to_json(const std::set<ClientUse>& uses) {
  json::array rows;
  for (const auto& use : uses)
    rows.push_back(json::array{as_text(use.user), static_cast<int>(use.kind), as_text(use.name)});
  return rows;
}

PreparedGroups read_prepared_groups(const json::value& value) {
  PreparedGroups groups;
  for (const auto& one : value.at("groups").as_array()) {
    auto& group = groups.emplace_back(
        PreparedGroup{field(one, "id"), {field(one, "placeholder"), field<std::int32_t>(one, "generation")}});
    for (const auto& member : one.at("members").as_array())
      group.members.push_back({field<std::uint64_t>(member, "former"), field(member, "reserved"),
                               field(member, "instance"), field<std::int32_t>(member, "epoch")});
    group.spare_ids = field<std::vector<std::string>>(one, "spare");
    group.is_classic = field<bool>(one, "classic");
  }
  return groups;
}

cutover::Fence::Targets read_fence(const json::value& value) {
  cutover::Fence::Targets targets;
  for (const auto& one : value.at("topics").as_array())
    targets.push_back(
        {field(one, "name"), field<std::int32_t>(one, "partitions"), "", field(one, "owner"),
         TopicRecord::Unfenced{field(one, "max_message_bytes"), field<bool>(one, "override"), field(one, "flush_ms"),
                               field<bool>(one, "has_owner"), field<bool>(one, "has_acl")}});
  return targets;
}

}  // namespace

std::string serialize(const State& state) {
  const auto& attempt = state.attempt;
  json::array paused;
  for (const auto id : attempt.paused) paused.emplace_back(id.value);
  json::array obsolete;
  for (const auto& [topic, copy] : state.obsolete)
    obsolete.push_back(json::object{
        {"topic", topic}, {"cluster", copy.cluster_id}, {"id", copy.id.text()}, {"age_ms", copy.age.count()}});
  json::object object{
      {"version", format_version},
      {"term", state.rank.term.value},
      {"step", state.rank.version},
      {"deployment", state.deployment},
      {"first_cluster", state.first_cluster},
      {"active", state.active},
      {"phase", to_string(state.phase)},
      {"tables", to_json(state.tables)},
      {"transaction_version", state.transaction_version ? json::value(*state.transaction_version) : json::value()},
      {"former", state.former},
      {"former_fenced", state.is_former_fenced},
      {"recent", state.is_recent},
      {"obsolete", std::move(obsolete)},
      {"attempt", json::object{{"id", attempt.id},
                               {"from", attempt.from},
                               {"to", attempt.to},
                               {"began_at", attempt.began_at},
                               {"failover", attempt.is_failover},
                               {"may_be_fenced", attempt.may_be_fenced},
                               {"fence", to_json(attempt.fence)},
                               {"tables", to_json(attempt.tables)},
                               {"cancelled", attempt.cancelled},
                               {"paused", std::move(paused)},
                               {"earlier_fence", to_json(attempt.earlier_fence)},
                               {"members", to_json(attempt.members)},
                               {"stops_copying", attempt.stops_copying},
                               {"fenced_topics", json::value_from(attempt.fenced_topics)},
                               {"standby_transactions", to_json(attempt.standby_transactions)},
                               {"unmoved", json::value_from(attempt.unmoved)}}}};
  add_groups(object["attempt"].as_object(), attempt);
  if (const auto& gaps = attempt.gaps)
    object["attempt"].as_object()["gaps"] = {{"term", gaps->since.value},
                                             {"open", gaps->are_open},
                                             {"instances", json::value_from(gaps->unknown_instances)},
                                             {"topics", json::value_from(gaps->unfilled_topics)}};
  return json::serialize(object);
}

std::optional<State> parse_switch_state(std::string_view text) {
  return parse_object(text, read_state);
}

// Release 0.11 requires the keys `problems` and `selection`, and ignores their values. Without `keeps_bounds`, it
// refuses a switch, and its failover does not wait for the instance's bounds.
std::string serialize(const Member& member) {
  return json::serialize(json::object{{"version", format_version},
                                      {"id", member.id},
                                      {"replica", member.is_instance},
                                      {"name", member.name},
                                      {"heartbeat", member.heartbeat},
                                      {"term", member.confirmed.term.value},
                                      {"step", member.confirmed.version},
                                      {"standby", member.standby},
                                      {"problems", json::array()},
                                      {"mechanisms", json::value_from(member.mechanisms)},
                                      {"transaction_version_2", member.uses_transaction_version_2},
                                      {"activity", member.activity},
                                      {"standby_problems", json::value_from(member.problems)},
                                      {"selection", ""},
                                      {"topics", member.selection},
                                      {"lease_ms", member.lease.count()},
                                      {"inquiry", member.inquiry},
                                      {"report", to_json(member.report)},
                                      {"held", json::value_from(member.news.held)},
                                      {"heard", json::value_from(member.news.heard)},
                                      {"left", json::value_from(member.news.left)},
                                      {"revoked", json::value_from(member.news.revoked)},
                                      {"faults", json::value_from(member.faults)},
                                      {"retired", member.is_retired},
                                      {"users", member.logins.users},
                                      {"login_failures", json::value_from(member.logins.failures)},
                                      {"logins_untested", member.logins.untested},
                                      {"keeps_bounds", member.is_instance}});
}

std::optional<Member> parse_member(std::string_view text) {
  return parse_object(text, read_member);
}

std::string serialize(const BoundsReport& report) {
  return json::serialize(json::object{{"version", format_version},
                                      {"id", report.id},
                                      {"term", report.term.value},
                                      {"bounds", to_json(report.bounds)},
                                      {"inquiry", report.inquiry},
                                      {"final_before", report.final_before.value},
                                      {"ended", report.has_ended},
                                      {"peers", report.peers ? json::value_from(*report.peers) : json::value()}});
}

std::optional<BoundsReport> parse_bounds_report(std::string_view text) {
  return parse_object(text, [](const json::value& value) {
    BoundsReport report{field(value, "id"),
                        term_in(value),
                        blob_in(value, "bounds").value(),
                        field(value, "inquiry"),
                        {field<std::int32_t>(value, "final_before")},
                        field<bool>(value, "ended")};
    if (!value.at("peers").is_null()) report.peers = field<std::map<std::string, std::string>>(value, "peers");
    return report;
  });
}

std::string serialize(const OffsetBounds& bounds) {
  return json::serialize(json::object{{"version", format_version}, {"topics", json::value_from(bounds.by_topic)}});
}

std::optional<OffsetBounds> parse_bounds(std::string_view text) {
  return parse_object(text, [](const json::value& value) {
    return OffsetBounds{field<decltype(OffsetBounds::by_topic)>(value, "topics")};
  });
}

std::string serialize(const Pairing& pairing) {
  json::array clusters;
  for (const auto& [id, servers] : pairing.servers)
    clusters.push_back(json::object{{"id", id}, {"bootstrap_servers", json::value_from(servers)}});
  return json::serialize(json::object{{"version", format_version}, {"clusters", std::move(clusters)}});
}

std::optional<Pairing> parse_pairing(std::string_view text) {
  return parse_object(text, read_pairing);
}

std::string serialize(const ClientReport& report) {
  json::array apis;
  for (const auto& [api, client_ids] : report.versions) {
    std::set<std::string> clients;
    for (const auto& id : client_ids) clients.insert(as_ascii(id));
    apis.push_back(json::object{{"key", api.first}, {"lowest", api.second}, {"clients", json::value_from(clients)}});
  }
  json::array writers, marker_readers;
  for (const auto& id : report.marker_readers) marker_readers.emplace_back(as_text(id));
  for (const auto& [topic, ids] : report.writers)
    writers.push_back(json::object{{"topic", topic}, {"producers", json::value_from(ids)}});
  return json::serialize(json::object{{"version", format_version},
                                      {"members", json::value_from(report.members)},
                                      {"producers", json::value_from(report.producers)},
                                      {"complete", report.is_complete},
                                      {"apis", std::move(apis)},
                                      {"uses", to_json(report.uses)},
                                      {"unacknowledged", to_json(report.unacknowledged)},
                                      {"marker_readers", std::move(marker_readers)},
                                      {"sessions_ms", json::value_from(report.sessions_ms)},
                                      {"poll_timeouts_ms", json::value_from(report.poll_timeouts_ms)},
                                      {"request_size_max", report.request_size_max},
                                      {"connected_producers", json::value_from(report.connected_producers)},
                                      {"writers", std::move(writers)}});
}

std::optional<ClientReport> parse_client_report(std::string_view text) {
  return parse_object(text, read_client_report);
}

std::string serialize(const PreparedGroups& groups) {
  json::array all;
  for (const auto& group : groups) {
    json::array members;
    for (const auto& member : group.members)
      members.push_back(json::object{{"former", member.former_id},
                                     {"reserved", member.reserved_id},
                                     {"instance", member.instance_id},
                                     {"epoch", member.epoch}});
    all.push_back(json::object{{"id", group.id},
                               {"placeholder", group.placeholder.member_id},
                               {"generation", group.placeholder.generation},
                               {"members", std::move(members)},
                               {"spare", json::value_from(group.spare_ids)},
                               {"classic", group.is_classic}});
  }
  return json::serialize(json::object{{"version", format_version}, {"groups", std::move(all)}});
}

std::optional<PreparedGroups> parse_prepared_groups(std::string_view text) {
  return parse_object(text, read_prepared_groups);
}

std::string serialize(const FailoverNote& note) {
  return json::serialize(json::object{{"version", format_version},
                                      {"term", note.rank.term.value},
                                      {"step", note.rank.version},
                                      {"stale", json::value_from(note.stale)},
                                      {"incomplete", json::value_from(note.incomplete)}});
}

std::optional<FailoverNote> parse_failover_note(std::string_view text) {
  return parse_object(text, [](const json::value& value) {
    return FailoverNote{{term_in(value), field<std::int64_t>(value, "step")},
                        field<std::set<std::string>>(value, "stale"),
                        field<std::set<std::string>>(value, "incomplete")};
  });
}

std::string serialize_checksums(const std::set<std::uint32_t>& checksums) {
  return json::serialize(json::object{{"version", format_version}, {"crc32c", json::value_from(checksums)}});
}

std::optional<std::set<std::uint32_t>> parse_checksums(std::string_view text) {
  return parse_object(text, [](const json::value& value) { return field<std::set<std::uint32_t>>(value, "crc32c"); });
}

std::string selection_of(const config::Mirror& mirror) {
  json::array lists;
  for (const auto* patterns : {&mirror.topics, &mirror.exclude})
    lists.push_back(json::value_from(std::set(patterns->begin(), patterns->end())));
  const auto text = json::serialize(lists);
  return fmt::format("{:08x}", codec::crc32c(std::as_bytes(std::span(text))));
}

std::string serialize(const cutover::Fence::Targets& targets) {
  json::array topics;
  for (const auto& target : targets)
    if (const auto& original = target.original)
      topics.push_back(json::object{{"name", target.name},
                                    {"partitions", target.partitions},
                                    {"owner", target.owner},
                                    {"max_message_bytes", original->value},
                                    {"override", original->is_override},
                                    {"flush_ms", original->flush_ms},
                                    {"has_owner", original->has_owner},
                                    {"has_acl", original->has_acl}});
  return json::serialize(json::object{{"version", format_version}, {"topics", std::move(topics)}});
}

std::optional<cutover::Fence::Targets> parse_fence(std::string_view text) {
  return parse_object(text, read_fence);
}

}  // namespace proxy::switching
