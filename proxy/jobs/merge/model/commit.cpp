#include "proxy/jobs/merge/model/commit.hpp"

#include <fmt/format.h>

#include <fmt/ranges.h>
#include <charconv>
#include <ranges>

#include "proxy/base/number.hpp"
#include "proxy/jobs/copy/reading/checkpoint.hpp"

namespace proxy {
namespace {

std::string_view value_of(std::string_view text, std::string_view key) {
  for (auto at = text.find(key); at != std::string_view::npos; at = text.find(key, at + 1)) {
    if (at == 0 || text[at - 1] != ' ' || !text.substr(at + key.size()).starts_with('=')) continue;
    text.remove_prefix(at + key.size() + 1);
    return text.substr(0, text.find(' '));
  }
  return {};
}

// Takes a number of a list, and the separator behind it.
template <typename Number>
bool take_number(std::string_view& text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(std::min(static_cast<std::size_t>(end - text.data()) + 1, text.size()));
  return error == std::errc();
}

bool take_numbers(std::string_view& text, auto&... numbers) {
  return (take_number(text, numbers) && ...);
}

// POSITION:OFFSET:EPOCH,...
std::vector<Mark> parse_marks(std::string_view text) {
  std::vector<Mark> marks;
  for (Mark mark; take_numbers(text, mark.position, mark.offset, mark.epoch);) marks.push_back(mark);
  return marks;
}

// POSITION:OFFSET:UNTIL,...
std::vector<Watch> parse_watches(std::string_view text) {
  std::vector<Watch> watches;
  for (Watch watch; watches.size() < watches_max && take_numbers(text, watch.position, watch.offset, watch.until);)
    watches.push_back(watch);
  return watches;
}

schemas::Parts parse_parts(std::string_view text) {
  return {{text.starts_with("key"), text.ends_with("value")}};
}

std::string parts_text(const char* key, schemas::Parts parts) {
  if (!parts.any()) return "";
  return fmt::format(" {}={}", key, parts == schemas::all_parts ? "key,value" : parts.key ? "key" : "value");
}

// Unknown keys are left for later releases.
std::optional<CommitDetails> parse_details(std::string_view text) {
  const auto number = [&](std::string_view key) { return number_or<std::int64_t>(value_of(text, key), -1); };
  const auto joining = number("joining");  // beside it, commits up to 0.10 have INT32_MAX as `partition`
  const auto partition = joining >= 0 ? joining : number("partition"), offset = number("offset");
  if (partition < 0 || partition > INT32_MAX || offset < 0) return std::nullopt;
  CommitDetails details{static_cast<std::int32_t>(partition),
                        offset,
                        number("shifted") == 1,
                        number("clean") == 1,
                        std::max<std::int64_t>(number("complete"), 0),
                        static_cast<std::int32_t>(std::clamp<std::int64_t>(number("first"), 0, INT32_MAX)),
                        std::clamp<std::int64_t>(number("serial"), 0, INT64_MAX / 2),
                        static_cast<std::uint64_t>(std::max<std::int64_t>(number("doubts"), 0)),
                        Marks(parse_marks(value_of(text, "marks")), number("alone")),
                        parse_watches(value_of(text, "watches")),
                        joining >= 0};
  details.source_id = value_of(text, "source");
  for (const auto id : std::views::split(value_of(text, "former"), ','))
    details.former_ids.emplace_back(id.begin(), id.end());
  details.id_changed_at = std::max<std::int64_t>(number("changed"), 0);
  details.broker = static_cast<std::uint32_t>(std::max<std::int64_t>(number("broker"), 0));
  if (auto rest = value_of(text, "last"); !take_numbers(rest, details.last.offset, details.last.crc)) details.last = {};
  auto& loss = details.loss;
  if (auto rest = value_of(text, "lost"); !take_numbers(rest, loss.offsets, loss.from, loss.to, loss.until)) loss = {};
  loss.is_of_deleted_topic = number("recreated") == 1;
  details.withheld = static_cast<std::uint64_t>(std::max<std::int64_t>(number("withheld"), 0));
  if (value_of(text, "earlier") == "continue") details.earlier_copies = config::EarlierCopies::resume;
  if (value_of(text, "earlier") == "none") details.earlier_copies = config::EarlierCopies::none;
  if (number("translated") == 1)
    details.translation = {parse_parts(value_of(text, "ignored")), parse_parts(value_of(text, "with_ids"))};
  details.imported = std::max<std::int64_t>(number("imported"), 0);
  details.imported_at = std::max<std::int64_t>(number("imported_at"), 0);
  details.is_stalled = number("stalled") == 1;
  details.is_slow = number("slow") == 1;
  details.former_pair = mapping::TopicId::parse(value_of(text, "former_pair"));
  return details;
}

}  // namespace

bool MergeCommit::is_for(const TopicSettings& settings) const {
  return !pair || *pair == topic_pair_id(settings);
}

mapping::TopicId topic_pair_id(const TopicSettings& settings) {
  return topic_pair_id(settings.source_id, settings.destination_id);
}

mapping::TopicId topic_pair_id(const mapping::TopicId& source, const mapping::TopicId& destination) {
  mapping::TopicId id;
  std::ranges::transform(source.bytes, destination.bytes, id.bytes.begin(), std::bit_xor());
  return id;
}

std::string text_of(const CommitDetails& details) {
  auto text =
      fmt::format(" partition={} offset={} shifted={:d} clean={:d} complete={} first={}", details.partition,
                  details.offset, details.is_shifted, details.is_clean, details.complete_at, details.first_partitions);
  if (details.is_joining && !details.is_clean) text += fmt::format(" joining={}", details.partition);
  if (details.serial > 0) text += fmt::format(" serial={}", details.serial);
  if (details.doubts > 0) text += fmt::format(" doubts={}", details.doubts);
  for (const auto* lead = " marks="; const auto& mark : details.marks.all())
    fmt::format_to(std::back_inserter(text), "{}{}:{}:{}", std::exchange(lead, ","), mark.position, mark.offset,
                   mark.epoch);
  for (const auto* lead = " watches="; const auto& watch : details.watches)
    fmt::format_to(std::back_inserter(text), "{}{}:{}:{}", std::exchange(lead, ","), watch.position, watch.offset,
                   watch.until);
  const auto out = std::back_inserter(text);
  if (!details.source_id.empty()) fmt::format_to(out, " source={}", details.source_id);
  if (!details.former_ids.empty())
    fmt::format_to(out, " former={} changed={}", fmt::join(details.former_ids, ","), details.id_changed_at);
  if (details.broker != 0) fmt::format_to(out, " broker={}", details.broker);
  if (details.last.offset >= 0) fmt::format_to(out, " last={}:{}", details.last.offset, details.last.crc);
  if (const auto& loss = details.loss; loss.offsets > 0)
    fmt::format_to(out, " lost={}:{}:{}:{}", loss.offsets, loss.from, loss.to, loss.until);
  if (details.loss.is_of_deleted_topic) text += " recreated=1";
  if (details.withheld > 0) fmt::format_to(out, " withheld={}", details.withheld);
  if (details.earlier_copies == config::EarlierCopies::resume) text += " earlier=continue";
  if (details.earlier_copies == config::EarlierCopies::none) text += " earlier=none";
  if (const auto& history = details.translation)
    text += " translated=1" + parts_text("ignored", history->ignored) + parts_text("with_ids", history->with_ids);
  if (details.imported > 0) fmt::format_to(out, " imported={}", details.imported);
  if (details.is_stalled) text += " stalled=1";
  if (details.imported_at > 0) fmt::format_to(out, " imported_at={}", details.imported_at);
  if (details.marks.alone() > 0) fmt::format_to(out, " alone={}", details.marks.alone());
  if (details.is_slow) text += " slow=1";
  if (details.former_pair) fmt::format_to(out, " former_pair={}", details.former_pair->text());
  return text;
}

kafka::CommittedOffset imported_commit(std::int64_t position) {
  return {position, fmt::format("imported={}", position)};
}

MergeCommit parse_commit(const kafka::CommittedOffset& committed) {
  const std::string_view metadata = committed.metadata;
  MergeCommit commit{committed.offset, committed.leader_epoch};
  // An application's metadata can begin like an ID too, so the rest must be a job's as well.
  auto details = parse_details(metadata);
  if (const auto checkpoint =
          parse_checkpoint(committed.offset, details ? metadata.substr(0, metadata.find(' ')) : metadata)) {
    commit.pair = checkpoint->copy;
    commit.details = std::move(details);
  }
  commit.is_imported = !commit.pair && metadata == imported_commit(committed.offset).metadata;
  return commit;
}

std::optional<MergeCommit> find_commit(const kafka::GroupOffsets& commits, const TopicPartition& partition) {
  const auto found = commits.find(partition);
  if (found == commits.end() || found->second.offset < 0) return std::nullopt;
  return parse_commit(found->second);
}

bool supersedes(const MergeCommit& other, const std::optional<MergeCommit>& own, const TopicSettings& settings) {
  if (!other.is_for(settings)) return false;
  if (!own || !own->is_for(settings)) return true;
  const auto rank = [](const MergeCommit& commit) {
    return std::pair(commit.position, commit.details && !commit.details->is_clean);
  };
  return own->pair && rank(other) > rank(*own);
}

}  // namespace proxy
