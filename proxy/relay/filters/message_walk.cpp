#include "proxy/relay/filters/message_walk.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "codec/endpoints.hpp"
#include "codec/plain_produce.hpp"
#include "codec/walk.hpp"

namespace proxy {
namespace {

using StepKind = codec::Walker::Step::Kind;

// The kernel writes long reads past the caches, so each header would be waited for. Where batches are small they are of
// about one size, and so it can be guessed where the next ones lie.
void fetch_ahead(std::span<std::byte> window, std::size_t stride) {
  constexpr std::size_t batches = 4, line = 64;
  const auto guess = batches * stride;
  if (guess + line >= window.size()) return;
  __builtin_prefetch(&window[guess], 1);
  __builtin_prefetch(&window[guess + line], 1);
}

}  // namespace

void MessageWalk::begin(const codec::Api& api, codec::Version version, std::uint64_t size, const Visitors& visitors,
                        bool is_plain) {
  part_ = Part::header;
  version_ = version;
  visitors_ = visitors;
  is_plain_ = is_plain;
  if (direction_ == Direction::request) {
    message_ = api.request;
    walker_.restart(codec::headers::request, codec::request_header_version(api, version), size, {});
  } else {
    message_ = api.response;
    walker_.restart(codec::headers::response, codec::response_header_version(api, version), size, {});
  }
}

[[gnu::flatten]] StreamTurn MessageWalk::take(Bytes window) {
  if (is_plain_) return take_plain(window.first(walker_.left()));
  auto rest = window;
  for (;;) {
    auto status = StreamStatus::none;
    switch (part_) {
      case Part::header:
      case Part::body: status = read_fields(rest); break;
      case Part::records: status = read_records(rest); break;
      case Part::nested: status = read_nested(rest); break;
      case Part::tail: status = blank_tail(rest); break;
      case Part::blank:
        std::ranges::fill(rest.first(std::min<std::uint64_t>(pass_left_, rest.size())), std::byte{0});
        if (!pass(rest)) return {window.size(), StreamStatus::more};
        part_ = Part::body;
        break;
      case Part::rest: {
        const bool is_through = pass(rest);
        return {window.size() - rest.size(), is_through ? StreamStatus::none : StreamStatus::more};
      }
    }
    if (status != StreamStatus::none) return {window.size() - rest.size(), status};
  }
}

StreamTurn MessageWalk::take_plain(Bytes request) {
  const auto* reached = request.data();
  const auto on_field = [&](const codec::Walker::Step& step) {
    reached = step.encoded.data();
    return visit(step);
  };
  const auto on_records = [&](std::int32_t partition, Bytes records) {
    place_.key.partition = partition;
    place_.batch_index = 0;
    for (; !records.empty(); records = records.subspan(pass_left_)) {
      reached = records.data();
      records_left_ = records.size();
      if (read_entry(records) != StreamStatus::none) return false;
    }
    return true;
  };
  const bool is_read = codec::PlainProduce(request, version_).read(on_field, on_records);
  records_left_ = pass_left_ = 0;
  if (!is_read) return {static_cast<std::size_t>(reached - request.data()), StreamStatus::fault};
  return {request.size(), StreamStatus::none};
}

inline bool MessageWalk::pass(Bytes& rest) {
  const auto count = std::min<std::uint64_t>(pass_left_, rest.size());
  pass_left_ -= count;
  rest = rest.subspan(count);
  return pass_left_ == 0;
}

StreamStatus MessageWalk::read_fields(Bytes& rest) {
  codec::Cursor in(rest.first(std::min<std::size_t>(rest.size(), walker_.left())));
  const auto step = walker_.next(in);
  if (step.kind == StepKind::malformed) return fail(make_error_code(walker_.error()).message());
  const bool is_cut_off =
      part_ == Part::header ? walker_.left() == 0 : step.kind != StepKind::done && walker_.is_cut_off();
  if (is_cut_off) return fail(make_error_code(codec::Error::truncated).message());

  switch (step.kind) {
    case StepKind::field:
      if (!visit(step)) return StreamStatus::fault;
      break;
    case StepKind::records:
      if (step.is_null && !visit(step)) return StreamStatus::fault;
      part_ = Part::records;
      place_.batch_index = 0;
      (visitors_.roles().contain(codec::Role::records) ? records_left_ : pass_left_) = step.size;
      break;
    case StepKind::tagged:
      if (step.role != codec::Role::endpoints && step.size > codec::Walker::value_size_max)
        return fail(make_error_code(codec::Error::bad_tagged_field).message());
      begin_tagged(step);
      break;
    case StepKind::array:
      if (step.size == 0) break;
      // What stands before the count goes on; the count itself is part of what is blanked.
      rest = rest.subspan(in.position() - step.encoded.size());
      part_ = Part::tail;
      pass_left_ = walker_.left() + step.encoded.size();
      if (pass_left_ <= tail_size_max) return StreamStatus::none;
      return fail(
          fmt::format("{} bytes of addresses, more than the {} that can be blanked", pass_left_, tail_size_max));
    case StepKind::done:
      if (part_ == Part::header) {
        part_ = Part::body;
        walker_.restart(*message_, version_, walker_.left(), visitors_.roles());
      } else {
        part_ = Part::rest;  // bytes behind the last field are not ours to judge
        pass_left_ = walker_.left();
      }
      break;
    default: break;
  }
  rest = rest.subspan(in.position());
  return step.kind == StepKind::need_more ? StreamStatus::more : StreamStatus::none;
}

void MessageWalk::begin_tagged(const codec::Walker::Step& step) {
  pass_left_ = step.size;
  nested_ = step.row;
  part_ = step.role == codec::Role::endpoints ? Part::blank : Part::nested;
  if (part_ == Part::blank) step.encoded.front() |= codec::unknown_tag;
}

StreamStatus MessageWalk::read_nested(Bytes& rest) {
  if (rest.size() < pass_left_) return StreamStatus::more;
  bool is_accepted = true;
  const auto error = codec::walk_tagged(*nested_, rest.first(pass_left_), version_, visitors_.roles(),
                                        [&](const codec::Walker::Step& step, Bytes) {
                                          is_accepted = is_accepted && (step.kind != StepKind::field || visit(step));
                                          return codec::ErrorCode{};
                                        });
  if (error) return fail(error.message());
  if (!is_accepted) return StreamStatus::fault;
  pass(rest);
  part_ = Part::body;
  return StreamStatus::none;
}

StreamStatus MessageWalk::blank_tail(Bytes& rest) {
  if (rest.size() < pass_left_) return StreamStatus::more;
  if (const auto blanked = codec::blank_share_fetch_tail(rest.first(pass_left_), version_); !blanked)
    return fail(blanked.error().message());
  part_ = Part::rest;
  return StreamStatus::none;
}

// A records field, and those of the partitions that follow it.
StreamStatus MessageWalk::read_records(Bytes& rest) {
  for (;;) {
    if (!pass(rest)) return StreamStatus::more;
    if (records_left_ == 0) {
      const auto next = direction_ == Direction::request ? walker_.next_records(rest) : walker_.next_fetched(rest);
      if (next.consumed == 0) break;
      place_.key.partition = next.partition;
      place_.batch_index = 0;
      if (!next.high_watermark.empty() && !visit({StepKind::field, codec::Role::high_watermark, next.high_watermark}))
        return StreamStatus::fault;
      rest = rest.subspan(next.consumed);
      if (direction_ == Direction::response && visitors_.of_batches().empty()) {
        pass_left_ = next.size;
        fetch_ahead(rest, next.consumed + next.size);
        continue;
      }
      records_left_ = next.size;
    }
    if (const auto status = read_entry(rest); status != StreamStatus::none) return status;
    records_left_ -= pass_left_;
    fetch_ahead(rest, pass_left_);
  }
  part_ = Part::body;
  return StreamStatus::none;
}

// Sets `pass_left_` to the size of the next entry. A tail that is no complete entry goes on as it is: brokers and
// consumers cut it off.
inline StreamStatus MessageWalk::read_entry(Bytes rest) {
  auto size = records_left_;
  if (records_left_ >= sizeof(codec::RecordsEntryHead)) {
    if (rest.size() < sizeof(codec::RecordsEntryHead)) return StreamStatus::more;
    const auto& entry = codec::overlay<codec::RecordsEntryHead>(rest);
    const bool is_batch = entry.magic == 2 && entry.size() >= std::int64_t{sizeof(codec::RecordBatchHeader)};
    const bool is_well_formed = is_batch || entry.is_well_formed();  // saves nearly every entry a call
    if (!is_well_formed && direction_ == Direction::request)
      return fail(fmt::format("{}: magic {}, length {}, topic {}, partition {}",
                              make_error_code(codec::Error::bad_record_batch).message(), entry.magic.value(),
                              entry.length.value(), place_.topic(), place_.key.partition));
    if (is_well_formed && static_cast<std::uint64_t>(entry.size()) <= records_left_) {
      size = static_cast<std::uint64_t>(entry.size());
      if (!is_batch) {
        for (auto* rewriter : visitors_.of_batches()) rewriter->on_old_format(place_);
      } else if (rest.size() < sizeof(codec::RecordBatchHeader)) {
        return StreamStatus::more;
      } else if (!visit(codec::overlay<codec::RecordBatchHeader>(rest))) {
        return StreamStatus::fault;
      }
    }
  }
  pass_left_ = size;
  return StreamStatus::none;
}

inline bool MessageWalk::visit(codec::RecordBatchHeader& batch) {
  // A copied batch has its offset at the source, and brokers accept only 0. This must come before the rewriters,
  // because they refuse a batch by giving it another offset.
  if (direction_ == Direction::request) place_.base_offset = std::exchange(batch.base_offset, 0);
  for (auto* rewriter : visitors_.of_batches()) {
    if (rewriter->on_batch(batch, place_)) continue;
    fail(rewriter->problem(), Fault::Kind::over_limit);
    return false;
  }
  ++place_.batch_index;
  return true;
}

// The place is noted on the broker's side of the rewriters.
bool MessageWalk::visit(const codec::Walker::Step& step) {
  if (direction_ == Direction::response) note_place(step);
  for (const auto& [rewriter, roles] : visitors_) {
    if (!roles.contain(step.role) || rewriter->on_field(step, place_)) continue;
    fail(rewriter->problem(), Fault::Kind::over_limit);
    return false;
  }
  if (direction_ == Direction::request) note_place(step);
  return true;
}

inline void MessageWalk::note_place(const codec::Walker::Step& step) {
  switch (step.role) {
    case codec::Role::topic_name: place_.enter_by_name(step.value); break;
    case codec::Role::topic_id: place_.enter_by_id(step.value); break;
    case codec::Role::partition: place_.key.partition = codec::load<boost::endian::big_int32_t>(step.value); break;
    default: break;
  }
}

StreamStatus MessageWalk::fail(std::string problem, Fault::Kind kind) {
  problem_kind_ = kind;
  problem_ = std::move(problem);
  return StreamStatus::fault;
}

}  // namespace proxy
