#include "config/spelling.hpp"

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

namespace config {
namespace {

// Edits (insert, remove, replace, swap neighbours) from one text to the other.
std::size_t edit_distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> before_previous;
  std::vector<std::size_t> previous;
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 1; i <= from.size(); ++i) {
    before_previous = std::exchange(previous, row);
    row[0] = i;
    for (std::size_t j = 1; j <= to.size(); ++j) {
      const bool same = from[i - 1] == to[j - 1];
      row[j] = std::min({previous[j] + 1, row[j - 1] + 1, previous[j - 1] + (same ? 0 : 1)});
      const bool swapped = i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1];
      if (swapped) row[j] = std::min(row[j], before_previous[j - 2] + 1);
    }
  }
  return row.back();
}

}  // namespace

std::optional<std::string_view> closest_spelling(std::string_view typed, std::span<const std::string_view> known,
                                                 std::size_t edits_max) {
  constexpr std::size_t size_max = 64;
  if (known.empty() || typed.size() > size_max) return std::nullopt;
  const auto distance = [typed](std::string_view other) { return edit_distance(typed, other); };
  // Of equally near names the longer one keeps more of what was typed: `stats` is `status` rather than `state`.
  const auto rank = [&](std::string_view other) { return std::pair(distance(other), -std::ssize(other)); };
  const auto nearest = *std::ranges::min_element(known, {}, rank);
  if (distance(nearest) > std::clamp<std::size_t>(nearest.size() / 3, 1, edits_max)) return std::nullopt;
  return nearest;
}

}  // namespace config
