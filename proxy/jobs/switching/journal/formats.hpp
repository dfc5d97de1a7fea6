#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "mapping/translation.hpp"
#include "proxy/jobs/mirror/cutover/fence.hpp"
#include "proxy/jobs/switching/journal/prepared_groups.hpp"
#include "proxy/jobs/switching/journal/state.hpp"
#include "proxy/relay/filters/switch/client_report.hpp"
#include "proxy/relay/filters/switch/offset_bounds.hpp"

// The values in the switch's journal; docs/internals/formats.md describes them. A parser returns nothing if the value
// is malformed or from a later release.
namespace proxy::switching {

std::string serialize(const State& state);
std::optional<State> parse_switch_state(std::string_view text);

std::string serialize(const Member& member);
std::optional<Member> parse_member(std::string_view text);

std::string serialize(const BoundsReport& report);
std::optional<BoundsReport> parse_bounds_report(std::string_view text);
std::string serialize(const OffsetBounds& bounds);
std::optional<OffsetBounds> parse_bounds(std::string_view text);

std::string serialize(const Pairing& pairing);
std::optional<Pairing> parse_pairing(std::string_view text);

std::string serialize(const ClientReport& report);
std::optional<ClientReport> parse_client_report(std::string_view text);

std::string serialize(const PreparedGroups& groups);
std::optional<PreparedGroups> parse_prepared_groups(std::string_view text);
std::string serialize(const FailoverNote& note);
std::optional<FailoverNote> parse_failover_note(std::string_view text);
std::string serialize_checksums(const std::set<std::uint32_t>& checksums);
std::optional<std::set<std::uint32_t>> parse_checksums(std::string_view text);

// A checksum of the topics that a deployment moves.
std::string selection_of(const config::Mirror& mirror);

std::string serialize(const cutover::Fence::Targets& targets);
std::optional<cutover::Fence::Targets> parse_fence(std::string_view text);

std::string serialize(const mapping::Translation::Tables& tables);
std::optional<mapping::Translation::Tables> parse_tables(std::string bytes);

}  // namespace proxy::switching
