#include "proxy/merge/groups/offset_rules.hpp"

namespace proxy::group_move {

std::optional<Mark> mark_up_to(const Marks& marks, std::int64_t Mark::* side, std::int64_t limit) {
  const auto after = std::ranges::upper_bound(marks, limit, {}, side);
  return after == marks.begin() ? std::nullopt : std::optional(*std::prev(after));
}

void Copies::add(const Copies& other) {
  count += other.count;
  end = std::max(end, other.end);
  if (other.first < first) std::tie(first, first_ordinal) = std::tie(other.first, other.first_ordinal);
}

void CopiesByOffset::add(const inspect::Sighting& found) {
  const auto& copy = found.copy;
  // A sighting has the offsets of only two copies.
  const auto end = found.surplus + found.undecided > 1 ? INT64_MAX : std::max(copy.offset, found.again) + 1;
  std::prev(ranges_.upper_bound(found.offset))->second.add({1, copy.offset, copy.ordinal, end});
}

std::pair<Copies, Copies> CopiesByOffset::around(std::int64_t offset) const {
  Copies read, unread;
  for (const auto& [from, copies] : ranges_) (from < offset ? read : unread).add(copies);
  return {read, unread};
}

void HubOffset::add(const Copies& unread, std::int64_t searched, std::int64_t read_end) {
  unread_ += unread.count;
  read_end_ = std::max(read_end_, read_end);
  if (unread.first >= offset_) return;
  offset_ = unread.first;
  delivered_ = searched - unread.first_ordinal;
}

std::int64_t HubOffset::reread() const {
  return std::max<std::int64_t>(std::min(delivered_ - unread_, read_end_ - offset_), 0);
}

void SourceOffset::see(const inspect::Sighting& sighting, bool is_found) {
  if (sighting.offset < offset_) return;
  const auto& copy = sighting.copy;
  const bool is_read = is_found && copy.offset < hub_offset_;
  const bool may_be_anothers = copy.is_by_content() && (has_rivals_ || copy.is_stamped);
  if (is_read && !may_be_anothers && !is_final_) {
    offset_ = sighting.offset + 1;
    next_.reset();
    may_have_expired_ = false;
    reread_ = 0;
    return;
  }
  // A merge keeps the order, so a copy that the hub has removed counts as read once a later one does.
  const bool is_removed = !is_found && (sighting.is_superseded || may_have_expired_);
  if (!next_) next_ = sighting.offset;
  if (is_read || (is_removed && !is_final_)) ++reread_;
  if (!is_removed) is_final_ = true;
}

std::int64_t SourceOffset::offset(std::int64_t from, std::int64_t to) const {
  return offset_ < from ? offset_ : std::max(offset_, next_.value_or(to));
}

}  // namespace proxy::group_move
