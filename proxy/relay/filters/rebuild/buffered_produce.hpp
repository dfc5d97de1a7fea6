#pragma once
#include "codec/batch_rebuild.hpp"
#include "proxy/relay/filters/fault.hpp"
#include "proxy/relay/filters/rebuild/candidates.hpp"
#include "proxy/relay/filters/rebuild/memory_share.hpp"
#include "proxy/relay/filters/stream_setup.hpp"

namespace proxy::rebuild {

// One Produce request that is read whole, from its first byte until it can be mapped and forwarded.
// It works in short steps, between which the thread serves its other connections.
class BufferedProduce {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::size_t step_size = 128 << 10;  // bytes of records

  enum class State : std::uint8_t { awaiting_memory, receiving, rebuilding, done, failed };

  BufferedProduce(const StreamSetup& setup, std::size_t frame_size) : setup_(setup), frame_size_(frame_size) {}

  // Takes what it can from the front of `window`, and returns the number of those bytes. Its work is subtracted from
  // `allowance`, and pauses when that is used up.
  std::size_t advance(std::span<const std::byte> window, std::size_t& allowance);
  State state() const { return state_; }
  const Fault& fault() const { return fault_; }
  // For how long it has been in State::awaiting_memory.
  Clock::duration waited(Clock::time_point now) const { return now - waiting_since_.value_or(now); }
  std::size_t place_in_queue() const { return share_.place(); }
  std::size_t held() const { return charge_.bytes(); }

  // These are for State::done. The broker will refuse the emptied partitions, and their client is to get success.
  std::span<std::byte> frame_as_sent() { return frame_; }
  std::vector<std::byte> take_frame();
  // The partitions' places in the request, ascending. A switch can still change the IDs of their topics.
  const std::vector<std::size_t>& emptied() const { return emptied_; }

 private:
  State make_buffer();
  State inspect();
  State rebuild(std::size_t& allowance);
  State pause();
  std::size_t buffered() const { return frame_size_ + edits_size_; }
  void replace(const Candidate& candidate, std::vector<std::byte> rebuilt);
  void leave_out(const Candidate& candidate);
  void refuse(const Candidate& candidate, BatchDefect defect);
  State fail(Fault::Kind kind, std::string reason);

  const StreamSetup& setup_;
  std::size_t frame_size_;
  State state_ = State::awaiting_memory;
  MemoryShare share_;
  MemoryCharge charge_;
  std::size_t wanted_ = 0;  // the share with which an abandoned batch begins again
  std::vector<std::byte> frame_;
  std::vector<Candidate> candidates_;
  std::size_t next_ = 0;                        // of the candidates
  std::unique_ptr<codec::BatchRebuild> batch_;  // that candidate's
  std::unique_ptr<codec::ProduceEdits> edits_;  // null if there is no candidate
  std::size_t edits_size_ = 0;
  std::vector<std::size_t> emptied_;
  std::optional<Clock::time_point> waiting_since_;
  Fault fault_;
};

}  // namespace proxy::rebuild
