#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "proxy/base/memory.hpp"
#include "proxy/kafka/net/sink.hpp"
#include "proxy/relay/filters/fault.hpp"
#include "proxy/relay/filters/message_walk.hpp"
#include "proxy/relay/filters/stream_setup.hpp"

namespace proxy {

// The frames from a broker to its client, without I/O. It matches each response to its request, obeys the gate, and
// puts the proxy's own responses in their place.
//
// A response with addresses or API versions is buffered, because its size changes. A long Fetch or ShareFetch response
// streams instead, with its addresses blanked, so clients request metadata. A Produce response is buffered too, and
// read for its errors. All others stream or pass unread.
class ResponseStream {
 public:
  static constexpr std::uint32_t whole_size_max = 64 << 20;  // of a response that must be buffered
  static constexpr std::uint32_t fetch_whole_size_max = 64 << 10;

  using Status = StreamStatus;
  using Turn = StreamTurn;
  using Rewriters = std::array<ResponseRewriter*, 4>;  // in their order, that of the addresses first; null: none
  // An empty Fetch response that left at once would make its consumer spin.
  enum class EmptyFetches { delayed, due };

  ResponseStream(const StreamSetup& setup, Rewriters rewriters) : setup_(setup), rewriters_(rewriters) {}

  // The window must be able to hold MessageWalk::tail_size_max bytes and a step of the walker at once.
  Turn take(std::span<std::byte> window, Sink& out);

  // Sends the proxy's own responses, as far as it is their turn. Call it whenever a request was taken.
  void answer_local(Sink& out, EmptyFetches fetches = EmptyFetches::delayed);

  // Before a switch closes the connection: answers JoinGroup and SyncGroup with NOT_COORDINATOR, because sarama gives
  // up its group if they get no response. `held` follows the requests in flight.
  void end_rebalance(Sink& out, const std::optional<PendingResponse>& held);
  // Whether `held` is a Produce request whose response would be the next: see HeldProduces.
  bool may_refuse_produce(const std::optional<PendingResponse>& held) const {
    return is_at_frame_boundary() && setup_.in_flight.empty() && held && held->api_key == codec::api("Produce");
  }
  // Whether the gate keeps the next response back.
  bool is_withholding() const;
  // Bytes for a response that is being buffered.
  std::size_t held() const { return charge_.bytes(); }
  bool is_at_frame_boundary() const { return part_ == Part::head; }
  // Of the response that is being read, the bytes that no turn has consumed.
  std::uint64_t frame_left() const { return is_at_frame_boundary() ? 0 : frame_left_; }
  const Fault& fault() const { return fault_; }

 private:
  enum class Part { head, whole, walk, pass };
  using Bytes = std::span<std::byte>;

  Status read_head(Bytes rest, Sink& out);
  Status read_token(Bytes rest);
  Status route(Bytes rest, Sink& out);
  Status read_whole(Bytes rest, Sink& out);
  Status rewrite_whole(Bytes frame, Sink& out, bool is_window);
  Status walk(Bytes rest, Sink& out);
  Status pass(Bytes rest, Sink& out);

  std::vector<std::byte> local_response(const PendingResponse& request) const;
  bool needs_edits() const;
  Visitors find_visitors();
  void begin_walk(std::uint64_t frame_size, const Visitors& visitors);
  void end_frame(Sink& out);
  void consume(Bytes bytes, Sink& out);
  Status fail(std::string reason);

  const StreamSetup& setup_;
  Rewriters rewriters_;

  Part part_ = Part::head;
  std::optional<PendingResponse> pending_;  // whose response is being read; out of flight already
  const codec::Api* api_ = nullptr;
  std::uint64_t frame_size_ = 0;       // with its size field
  std::uint64_t frame_left_ = 0;       // bytes of the frame not consumed yet
  MemoryCharge charge_;                // for the frame below and what becomes of it
  std::vector<std::byte> frame_;       // a response that must be buffered and did not come in one window
  std::unique_ptr<MessageWalk> walk_;  // only within a turn or a frame, because most connections are idle
  std::size_t consumed_ = 0;           // in this turn
  Fault fault_;
};

}  // namespace proxy
