#pragma once
#include <cstddef>
#include <string_view>

// The limits of a configuration file, beside its size. They bound the time and the memory that reading it takes.
namespace config {

// With each alias replaced by what it stands for. A text with commas can be a list, so each comma counts as a value.
inline constexpr std::size_t expanded_values_max = 300'000;
inline constexpr std::size_t expanded_text_max = 4U << 20U;  // bytes

inline constexpr std::size_t sources_max = 10'000;
inline constexpr std::size_t jobs_max = 500;  // of merges, and of mirrors
inline constexpr std::size_t bootstrap_servers_max = 500;
inline constexpr std::size_t bound_ports_max = 1'000'000;
// Of the sources with {node}. Each number in a name counts as a further name, because a {node} can stand for it.
inline constexpr std::size_t server_names_max = 200'000;
inline constexpr std::size_t listener_ids_size_max = 32U << 20U;  // bytes; 500 merges beside 1,200 sources with UUIDs

// That one check reports. The same goes for warnings.
inline constexpr std::size_t problems_max = 100;
inline constexpr std::string_view more_problems = "there may be more to report: correct the above, and check again";

}  // namespace config
