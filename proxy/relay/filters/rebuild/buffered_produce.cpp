#include "proxy/relay/filters/rebuild/buffered_produce.hpp"

#include "proxy/relay/filters/copied_batch.hpp"

namespace proxy::rebuild {

std::size_t BufferedProduce::advance(std::span<const std::byte> window, std::size_t& allowance) {
  if (state_ == State::awaiting_memory) state_ = frame_.empty() ? make_buffer() : State::rebuilding;
  const auto piece =
      window.first(state_ == State::receiving ? std::min(window.size(), frame_size_ - frame_.size()) : 0);
  frame_.insert(frame_.end(), piece.begin(), piece.end());
  if (state_ == State::receiving && frame_.size() == frame_size_) state_ = inspect();
  if (state_ == State::rebuilding) state_ = rebuild(allowance);
  if (state_ != State::awaiting_memory)
    waiting_since_.reset();
  else if (!waiting_since_)
    waiting_since_ = Clock::now();
  charge_.set(frame_.capacity() + edits_size_ + (batch_ ? batch_->memory() : 0));
  return piece.size();
}

// The memory is taken before the first byte, because requests that are read in part could use it all up.
BufferedProduce::State BufferedProduce::make_buffer() {
  if (frame_size_ > MemoryShare::limit())
    return fail(
        Fault::Kind::over_limit,
        fmt::format("a Produce request of {} bytes cannot be buffered: raise `limits.memory_max`", frame_size_));
  if (MemoryBudget::shared().is_short() || !share_.resize(frame_size_)) return State::awaiting_memory;
  frame_.reserve(frame_size_);
  return State::receiving;
}

BufferedProduce::State BufferedProduce::inspect() {
  if (!setup_.rebuilds_batches) return State::done;
  auto found = find_candidates(frame_);
  if (!found) return fail(Fault::Kind::malformed, found.error().reason);
  if (found->size() > candidates_max)
    return fail(Fault::Kind::over_limit,
                fmt::format("more than {} batches of one request need rebuilding: make the tool send smaller requests",
                            candidates_max));
  if (found->empty()) return State::done;
  candidates_ = std::move(*found);
  edits_ = std::make_unique<codec::ProduceEdits>(frame_);
  edits_size_ = candidates_.capacity() * (sizeof(Candidate) + 3 * sizeof(codec::Splice));
  return State::rebuilding;
}

BufferedProduce::State BufferedProduce::rebuild(std::size_t& allowance) {
  using Batch = codec::BatchRebuild::State;
  constexpr std::size_t step_cost = 1 << 10;  // for starting a compressor
  // Ordinary batches end within their first step, so they never wait for the memory that long rebuilds hold.
  constexpr std::size_t first_step_size = 9 * step_size;
  for (; next_ < candidates_.size(); ++next_) {
    if (allowance == 0) return State::rebuilding;
    const auto& candidate = candidates_[next_];
    if (!batch_) {
      if (!share_.resize(buffered(), wanted_)) return State::awaiting_memory;
      batch_ = std::make_unique<codec::BatchRebuild>(candidate.batch, setup_.frame_size_max);
    }
    const auto copied = batch_->copied();
    const auto progress = batch_->advance(copied == 0 ? first_step_size : step_size);
    allowance -= std::min(allowance, batch_->copied() - copied + step_cost);
    if (progress == Batch::empty)
      leave_out(candidate);
    else if (progress == Batch::corrupt)
      refuse(candidate, BatchDefect::corrupt);
    else if (progress == Batch::too_large)
      refuse(candidate, BatchDefect::too_large);
    else if (2 * buffered() + batch_->memory() > MemoryShare::limit())  // take_frame() makes a copy
      refuse(candidate, BatchDefect::exceeds_memory);
    else if (progress == Batch::paused)
      return pause();
    else
      replace(candidate, batch_->finish());
    batch_.reset();
    wanted_ = 0;
  }
  return State::done;
}

// A rebuild that may not keep its memory begins again later, with twice as much.
BufferedProduce::State BufferedProduce::pause() {
  if (share_.resize(buffered(), std::max(wanted_, batch_->memory()))) return State::rebuilding;
  wanted_ = 2 * batch_->memory();
  batch_.reset();
  return State::awaiting_memory;
}

void BufferedProduce::replace(const Candidate& candidate, std::vector<std::byte> rebuilt) {
  setup_.observer.on_rebuilt_batch();
  keep_tag(codec::overlay<codec::RecordBatchHeader>(candidate.batch),
           codec::overlay<codec::RecordBatchHeader>(std::span(rebuilt)));
  edits_size_ += rebuilt.size();
  edits_->replace(candidate.partition, candidate.batch.size(), std::move(rebuilt));
}

// A broker checks the client's ACLs, and then responds to a partition without a batch with INVALID_RECORD. With acks=0
// it would close the connection instead, and drop the requests behind this one.
void BufferedProduce::leave_out(const Candidate& candidate) {
  setup_.observer.on_empty_batch();
  if (!candidate.partition.expects_response) return edits_->remove(candidate.partition);
  edits_->replace(candidate.partition, candidate.batch.size(), {});
  emptied_.push_back(candidate.number);
}

void BufferedProduce::refuse(const Candidate& candidate, BatchDefect defect) {
  setup_.observer.on_defect(defect, candidate.place());
  edits_->replace(candidate.partition, candidate.partition.records.size(), {});
}

BufferedProduce::State BufferedProduce::fail(Fault::Kind kind, std::string reason) {
  fault_ = {.reason = std::move(reason), .kind = kind};
  return State::failed;
}

std::vector<std::byte> BufferedProduce::take_frame() {
  return edits_ ? edits_->finish() : std::move(frame_);
}

}  // namespace proxy::rebuild
