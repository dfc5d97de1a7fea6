#include "proxy/switching/journal/formats.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <stdexcept>

#include "codec/crc32c.hpp"
#include "codec/cursor.hpp"
#include "codec/writer.hpp"

namespace proxy::switching {
namespace {

namespace json = boost::json;
using Tables = mapping::Translation::Tables;

constexpr std::int16_t format_version = 1;

template <typename T>
T field(const json::value& object, std::string_view key) {
  return json::value_to<T>(object.at(key));
}

template <typename T>
std::set<T> set_in(const json::value& object, std::string_view key) {
  const auto values = field<std::vector<T>>(object, key);
  return {values.begin(), values.end()};
}

// Calls `read(object)`, which throws if a field is missing or has another type.
template <typename Read>
std::optional<std::invoke_result_t<Read, json::value>> parse_object(std::string_view text, Read read) {
  try {
    const auto value = json::parse(text);
    if (field<std::int16_t>(value, "version") != format_version) return std::nullopt;
    return read(value);
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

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
  const auto& value = object.at(key);
  if (value.is_null()) return std::nullopt;
  return Blob{term_in(value), field<std::string>(value, "name"), field<std::int32_t>(value, "chunks"),
              field<std::uint32_t>(value, "crc32c")};
}

// The keys of a planned switch's groups are absent without one.
void add_groups(json::object& object, const Attempt& attempt) {
  if (const auto& groups = attempt.groups)
    object["groups"] = {{"deferred", json::value_from(groups->deferred_groups)},
                        {"carried", json::value_from(groups->carried_members)}};
  if (!attempt.late_members.empty()) object["late"] = json::value_from(attempt.late_members);
  if (const auto& tally = attempt.handover)
    object["handover"] = {
        {"clean", tally->clean}, {"unclean", tally->unclean}, {"names", json::value_from(tally->unclean_names)}};
}

void read_groups(const json::object& object, Attempt& attempt) {
  if (const auto* groups = object.if_contains("groups"))
    attempt.groups = {set_in<std::uint64_t>(*groups, "deferred"), set_in<std::uint64_t>(*groups, "carried")};
  if (object.contains("late")) attempt.late_members = set_in<std::uint64_t>(object, "late");
  if (const auto* tally = object.if_contains("handover"))
    attempt.handover = {field<std::int32_t>(*tally, "clean"), field<std::int32_t>(*tally, "unclean"),
                        set_in<std::string>(*tally, "names")};
}

Attempt read_attempt(const json::value& value) {
  PausedProducers paused;
  if (value.as_object().contains("paused"))
    for (const auto id : set_in<std::int64_t>(value, "paused")) paused.push_back({id});
  return {field<std::string>(value, "id"),
          field<std::string>(value, "from"),
          field<std::string>(value, "to"),
          field<std::int64_t>(value, "began_at"),
          field<bool>(value, "failover"),
          field<bool>(value, "may_be_fenced"),
          blob_in(value, "fence"),
          blob_in(value, "tables"),
          field<std::string>(value, "cancelled"),
          paused,
          value.as_object().contains("earlier_fence") ? blob_in(value, "earlier_fence") : std::nullopt,
          value.as_object().contains("unmoved") ? set_in<std::uint32_t>(value, "unmoved") : std::set<std::uint32_t>()};
}

State read_state(const json::value& value) {
  const auto* phase = std::ranges::find(phase_names, field<std::string>(value, "phase"));
  if (phase == std::end(phase_names)) throw std::out_of_range("phase");
  State state{.rank = {term_in(value), field<std::int64_t>(value, "step")},
              .first_cluster = field<std::string>(value, "first_cluster"),
              .active = field<std::string>(value, "active"),
              .phase = static_cast<Phase>(phase - std::begin(phase_names)),
              .tables = blob_in(value, "tables"),
              .attempt = read_attempt(value.at("attempt")),
              .former = field<std::string>(value, "former"),
              .is_former_fenced = field<bool>(value, "former_fenced")};
  read_groups(value.at("attempt").as_object(), state.attempt);
  if (value.as_object().contains("deployment")) state.deployment = field<std::string>(value, "deployment");
  if (!value.at("transaction_version").is_null())
    state.transaction_version = field<std::int16_t>(value, "transaction_version");
  const bool lacks_tables =
      (state.rank.term.value > 0 && !state.tables) || (state.phase == Phase::commit && !state.attempt.tables);
  if (lacks_tables) throw std::out_of_range("tables");
  return state;
}

Member read_member(const json::value& value) {
  Member member{field<std::string>(value, "id"),
                field<bool>(value, "replica"),
                field<std::string>(value, "name"),
                field<std::int64_t>(value, "heartbeat"),
                {term_in(value), field<std::int64_t>(value, "step")},
                field<std::string>(value, "standby"),
                field<std::vector<std::string>>(value, "problems"),
                set_in<std::string>(value, "mechanisms"),
                field<bool>(value, "transaction_version_2"),
                field<std::string>(value, "activity")};
  if (!value.as_object().contains("selection")) return member;
  member.problems = field<std::vector<std::string>>(value, "standby_problems");
  member.selection = field<std::string>(value, "selection");
  member.lease = std::chrono::milliseconds(field<std::int32_t>(value, "lease_ms"));
  member.inquiry = field<std::string>(value, "inquiry");
  member.report = blob_in(value, "report");
  if (value.as_object().contains("held")) member.held = set_in<std::uint64_t>(value, "held");
  return member;
}

Pairing read_pairing(const json::value& value) {
  Pairing pairing;
  for (const auto& one : value.at("clusters").as_array())
    pairing.servers[field<std::string>(one, "id")] = set_in<std::string>(one, "bootstrap_servers");
  return pairing;
}

ClientReport read_client_report(const json::value& value) {
  ClientReport report{set_in<std::uint64_t>(value, "members"), set_in<std::int64_t>(value, "producers"),
                      field<bool>(value, "complete")};
  for (const auto& one : value.at("apis").as_array())
    report.versions[{field<std::int16_t>(one, "key"), field<std::int16_t>(one, "lowest")}] =
        set_in<std::string>(one, "clients");
  return report;
}

// Client ids are any bytes, and JSON must be UTF-8.
std::string as_ascii(std::string text) {
  std::ranges::replace_if(text, [](char one) { return one < ' ' || one > '~'; }, '?');
  return text;
}

cutover::Fence::Targets read_fence(const json::value& value) {
  cutover::Fence::Targets targets;
  for (const auto& one : value.at("topics").as_array())
    targets.push_back({field<std::string>(one, "name"), field<std::int32_t>(one, "partitions"), "",
                       field<std::string>(one, "owner"),
                       TopicRecord::Unfenced{field<std::string>(one, "max_message_bytes"), field<bool>(one, "override"),
                                             field<std::string>(one, "flush_ms"), field<bool>(one, "has_owner"),
                                             field<bool>(one, "has_acl")}});
  return targets;
}

// Reads the rows of one table. A count cannot allocate more than the bytes hold.
template <typename Row, typename ReadRow>
void read_rows(codec::Cursor& in, std::vector<Row>& rows, ReadRow read_row) {
  for (auto left = in.integer<std::int32_t>(); left > 0 && in.good(); --left) rows.push_back(read_row());
  rows.shrink_to_fit();
}

mapping::TopicId read_topic_id(codec::Cursor& in) {
  mapping::TopicId id;
  std::ranges::copy(in.take(id.bytes.size()), id.bytes.begin());
  return id;
}

}  // namespace

std::string serialize(const State& state) {
  const auto& attempt = state.attempt;
  json::array paused;
  for (const auto id : attempt.paused) paused.emplace_back(id.value);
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
                               {"unmoved", json::value_from(attempt.unmoved)}}}};
  add_groups(object["attempt"].as_object(), attempt);
  return json::serialize(object);
}

std::optional<State> parse_switch_state(std::string_view text) {
  return parse_object(text, read_state);
}

// The command of release 0.3 knows neither the longer lease nor the reports. It refuses an instance with `problems`.
std::string serialize(const Member& member) {
  auto problems = member.problems;
  if (member.is_instance) problems.emplace_back("it runs a later release than this command. Upgrade mirrorpid here");
  return json::serialize(json::object{{"version", format_version},
                                      {"id", member.id},
                                      {"replica", member.is_instance},
                                      {"name", member.name},
                                      {"heartbeat", member.heartbeat},
                                      {"term", member.confirmed.term.value},
                                      {"step", member.confirmed.version},
                                      {"standby", member.standby},
                                      {"problems", json::value_from(problems)},
                                      {"mechanisms", json::value_from(member.mechanisms)},
                                      {"transaction_version_2", member.uses_transaction_version_2},
                                      {"activity", member.activity},
                                      {"standby_problems", json::value_from(member.problems)},
                                      {"selection", member.selection},
                                      {"lease_ms", member.lease.count()},
                                      {"inquiry", member.inquiry},
                                      {"report", to_json(member.report)},
                                      {"held", json::value_from(member.held)}});
}

std::optional<Member> parse_member(std::string_view text) {
  return parse_object(text, read_member);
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
  return json::serialize(json::object{{"version", format_version},
                                      {"members", json::value_from(report.members)},
                                      {"producers", json::value_from(report.producers)},
                                      {"complete", report.is_complete},
                                      {"apis", std::move(apis)}});
}

std::optional<ClientReport> parse_client_report(std::string_view text) {
  return parse_object(text, read_client_report);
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

std::string serialize(const Tables& tables) {
  codec::Writer out(false);
  out.integer(format_version).array(tables.topics.size());
  for (const auto& row : tables.topics) out.string(row.name).raw(row.client_id.bytes).raw(row.broker_id.bytes);
  out.array(tables.transactions.size());
  for (const auto& row : tables.transactions)
    out.integer(row.client_id.value).integer(row.broker_id.value).integer(row.client_epoch).integer(row.broker_epoch);
  out.array(tables.sequences.size());
  for (const auto& row : tables.sequences) {
    out.integer(row.client_id.value).integer(row.partition.topic).integer(row.partition.index);
    out.integer(row.epoch).integer(row.next).integer(row.expires_at);
  }
  out.array(tables.cutovers.size());
  for (const auto& row : tables.cutovers)
    out.integer(row.partition.topic).integer(row.partition.index).integer(row.term.value).integer(row.offset);
  return {reinterpret_cast<const char*>(out.data().data()), out.data().size()};
}

std::optional<Tables> parse_tables(std::string bytes) {
  using mapping::Translation;
  codec::Cursor in(std::as_writable_bytes(std::span(bytes)));
  if (in.integer<std::int16_t>() != format_version) return std::nullopt;
  const auto int32 = [&] { return in.integer<std::int32_t>(); };
  const auto int64 = [&] { return in.integer<std::int64_t>(); };
  Tables tables;
  const auto partition = [&] {
    const Translation::Partition read{in.integer<std::uint32_t>(), int32()};
    if (read.topic >= tables.topics.size()) in.fail(codec::Cursor::Status::malformed);
    return read;
  };
  read_rows(in, tables.topics, [&] {
    const auto name = in.take(in.integer<std::uint16_t>());
    return Translation::Topic{
        {reinterpret_cast<const char*>(name.data()), name.size()}, read_topic_id(in), read_topic_id(in)};
  });
  read_rows(in, tables.transactions, [&] { return Translation::Transaction{{int64()}, {int64()}, int32(), int32()}; });
  read_rows(in, tables.sequences,
            [&] { return Translation::Sequence{{int64()}, partition(), int32(), int32(), int64()}; });
  read_rows(in, tables.cutovers, [&] { return Translation::Cutover{partition(), {int32()}, int64()}; });
  if (!in.good() || in.remaining() > 0 || !std::ranges::is_sorted(tables.topics, {}, &Translation::Topic::name))
    return std::nullopt;
  return tables;
}

}  // namespace proxy::switching
