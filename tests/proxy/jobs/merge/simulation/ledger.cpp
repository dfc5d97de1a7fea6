#include "tests/proxy/jobs/merge/simulation/ledger.hpp"

#include <fmt/format.h>

namespace standby {
namespace {

[[noreturn]] void reject(const std::string& claim, const Ledger::Record& record, const char* fault) {
  throw Violation(fmt::format("{}, but offset {} of {} at {} ({}) is {}", claim, record.offset,
                              to_string(record.log.partition), record.log.name, record.key, fault));
}

std::string field_of(const std::string& line, const std::string& name) {
  const auto at = line.find(name);
  return at == std::string::npos ? "" : line.substr(at + name.size(), line.find(' ', at + 1) - at - name.size());
}

}  // namespace

void Ledger::add(char site, const TopicPartition& partition, std::int64_t offset, const std::string& key) {
  auto& history = histories_[{site, partition}];
  const auto current = [&] {
    return logs_.try_emplace({std::string{site, '.'} + std::to_string(history), partition}).first;
  };
  auto log = current();
  if (!log->second.empty() && log->second.back().offset >= offset) {
    ++history;
    log = current();
  }
  auto& [stored_key, copies] =
      *copies_[static_cast<std::size_t>(partition.partition) % copies_.size()].try_emplace(key).first;
  log->second.push_back({site, log->first, offset, stored_key, copies});
  copies.originals.push_back(&log->second.back());
}

void Ledger::remove_at_source(const Filter& is_removed) {
  for (auto& [log, records] : logs_)
    for (auto& record : records) record.is_at_source = record.is_at_source && !is_removed(record);
}

void Ledger::expire(std::size_t partition) {
  for (auto& [key, copies] : copies_.at(partition)) copies.has_expired = true;
}

void Ledger::count(const Cluster& destination) {
  for (TopicPartition partition{merged, 0}; auto& by_key : copies_) {
    for (auto& [key, copies] : by_key) copies.offsets.clear();
    for (const auto& stored : destination.read(partition)) {
      if (stored.key == "other") continue;
      const auto found = by_key.find(*stored.key);
      if (found == by_key.end())
        throw Violation(fmt::format("{} has the unknown record {}", to_string(partition), *stored.key));
      found->second.offsets.push_back(stored.offset);
    }
    ++partition.partition;
  }
}

void Ledger::excuse(Harm harm, const Cause& cause, const Filter& is_affected) {
  for (const auto& [log, records] : logs_) {
    for (auto first = records.begin();
         (first = std::find_if(first, records.end(), std::cref(is_affected))) != records.end();) {
      const auto end = std::find_if_not(first, records.end(), std::cref(is_affected));
      world_.excuses.grant(log, {harm, first->offset, std::prev(end)->offset + 1, cause, world_.log().size()});
      first = end;
    }
  }
}

bool Ledger::has(const Filter& is_sought) const {
  return std::ranges::any_of(
      logs_, [&](const auto& entry) { return std::ranges::any_of(entry.second, std::cref(is_sought)); });
}

void Ledger::read_warnings() {
  constexpr std::pair<const char*, Harm> meanings[] = {{"records may be stored twice", Harm::doubled},
                                                       {"code=position_inferred", Harm::doubled},
                                                       {"code=position_inferred", Harm::lost},
                                                       {"may have lost merged records", Harm::lost},
                                                       {"the source deleted records", Harm::lost}};
  for (; lines_read_ < world_.log().size(); ++lines_read_)
    for (const auto& line = world_.log()[lines_read_]; const auto& [words, harm] : meanings)
      if (has_words(line, words))
        warned_at_[{harm, field_of(line, " merge=")[0], field_of(line, " partition=")}] = lines_read_ + 1;
}

bool Ledger::use_excuse(Harm harm, const Record& record) {
  const std::tuple warning(harm == Harm::lost ? harm : Harm::doubled, record.site, to_string(record.log.partition));
  return world_.excuses.use(harm, record.log, record.offset, warned_at_[warning]);
}

void Ledger::check_copies(const Record& record, const std::string& claim, const Filter& is_due) {
  const auto& originals = record.copies.originals;
  const auto stored = std::ssize(record.copies.offsets);
  if (stored > std::ssize(originals) &&
      std::ranges::none_of(originals, [this](const Record* one) { return use_excuse(Harm::doubled, *one); }))
    reject(claim, record, "stored twice");
  auto absent = std::ranges::count_if(originals, [&](const Record* one) { return is_due(*one); }) - stored;
  const Record* unexcused = nullptr;
  for (const auto* one : originals) {
    if (absent <= 0 || !is_due(*one)) continue;
    if (use_excuse(Harm::lost, *one))
      --absent;
    else
      unexcused = one;
  }
  if (absent > 0 && unexcused != nullptr) reject(claim, *unexcused, "lost");
}

void Ledger::check(const std::string& claim, const Filter& is_due) {
  read_warnings();
  for (const auto& [log, records] : logs_) {
    std::int64_t previous = -1;
    for (const auto& record : records) {
      if (&record == record.copies.originals.front()) check_copies(record, claim, is_due);
      if (!is_due(record) || record.has_twin() || record.copies.offsets.empty() || record.copies.has_expired) continue;
      const auto first = record.copies.offsets.front();
      if (std::exchange(previous, first) > first && !use_excuse(Harm::reordered, record))
        reject(claim, record, "out of order");
    }
  }
}

Ledger::Truth Ledger::truth_of(char site, const TopicPartition& partition) const {
  const auto may_be_doubled = [this](const Record* one) { return has_excuse(Harm::doubled, *one); };
  Truth truth;
  std::int64_t highest = -1;
  bool may_be_reordered = false;
  for (const auto& [log, records] : logs_) {
    if (log.partition != partition) continue;
    for (const auto& record : records) {
      if (record.site != site || !record.is_at_source) continue;
      const auto& copies = record.copies;
      const std::uint64_t stored = copies.offsets.size();
      ++truth.records;
      if (copies.has_expired) {
        ++truth.expired;
      } else if (copies.is_short() || (record.has_twin() && std::ranges::any_of(copies.originals, may_be_doubled))) {
        truth.possibly_missing.insert(record.offset);
        truth.missing.least += stored == 0 ? 1 : 0;
      }
      if (stored == 0) continue;
      if (may_be_doubled(&record)) truth.doubled.most += stored - 1;
      may_be_reordered = may_be_reordered || has_excuse(Harm::reordered, record);
      if (record.has_twin()) {
        truth.copies_of_twins += stored;
      } else if (stored > 1) {
        truth.doubled.least += stored - 1;
      } else if (std::exchange(highest, copies.offsets.front()) > copies.offsets.front()) {
        truth.reordered.least = 1;
      }
    }
  }
  truth.missing.most = truth.possibly_missing.size();
  truth.reordered.most = may_be_reordered ? truth.records : 0;
  return truth;
}

}  // namespace standby
