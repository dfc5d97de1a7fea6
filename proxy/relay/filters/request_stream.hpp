#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <optional>
#include "codec/frame.hpp"
#include "proxy/kafka/net/sink.hpp"
#include "proxy/relay/filters/fault.hpp"
#include "proxy/relay/filters/message_walk.hpp"
#include "proxy/relay/filters/produce_preview.hpp"
#include "proxy/relay/filters/rebuild/buffered_produce.hpp"
#include "proxy/relay/filters/salt_wait.hpp"
#include "proxy/relay/filters/stream_setup.hpp"
#include "proxy/relay/filters/switch/group_rewriter.hpp"

namespace proxy {

// The frames from a client to its broker, without I/O. Bytes come in windows that are cut anywhere, and what may go on
// is handed to a sink. It tells requests from SASL tokens, obeys the gate, keeps the queue of requests in flight, and
// walks the requests that a rewriter asks for. It buffers only some of a group's requests, and Produce requests with
// copied batches that may need rebuilding or cannot be retried. What it cannot decide upon yet stays with the caller.
class RequestStream final : private RequestRewriter {
 public:
  using Status = StreamStatus;
  using Turn = StreamTurn;
  using Rewriters = std::array<RequestRewriter*, 2>;  // in their order; null: none

  RequestStream(const StreamSetup& setup, Rewriters rewriters, GroupRewriter* groups)
      : setup_(setup), rewriters_(rewriters), groups_(groups) {}

  Turn take(std::span<std::byte> window, Sink& out);

  // Whether `bytes`, the first of a connection, are a complete and sane frame head: only then a broker is dialled.
  // Only `more` and `fault` occur.
  Status check_first_head(std::span<const std::byte> bytes);

  // No further frame is begun.
  void end_after_frame() { is_ending_ = true; }
  // JoinGroup gets NOT_COORDINATOR from now on.
  void refuse_joins() { refuses_joins_ = true; }
  // The next request waits until the session has renewed its login at the broker.
  void require_login(bool is_required) { needs_login_ = is_required; }
  bool awaits_login() const { return obstacle_ == Obstacle::login && needs_login_; }
  // Only ApiVersions and the client's login go on, until the session has asked for the broker's cluster id.
  void require_cluster_id(bool is_required) { needs_cluster_id_ = is_required; }
  bool awaits_cluster_id() const { return obstacle_ == Obstacle::cluster_id && needs_cluster_id_; }
  bool awaits_session() const { return awaits_login() || awaits_cluster_id(); }
  // The client has gone, and so must take its Produce requests that expect a response for failed. None is forwarded.
  void drop_answered_produces() { drops_answered_produces_ = true; }
  // No more bytes will come: a request that is not complete gets no response.
  void forget_incomplete();

  // Produce requests with acks=0: nobody can know whether the broker has read them.
  bool has_sent_unanswered() const { return has_sent_unanswered_; }
  bool is_at_frame_boundary() const { return part_ == Part::head; }
  // Whether a request of the proxy's own may follow here: brokers refuse all others while a client logs in.
  bool may_interject() const { return salt_wait_ || (part_ == Part::head && !is_authenticating_ && !needs_login_); }
  // The next frame is a Produce request that waits for the previous one's response.
  bool awaits_produce_response() const { return obstacle_ == Obstacle::order && setup_.in_flight.order.must_wait(); }
  // The next frame can be judged once the session's request for topic ids has its response.
  bool awaits_state_topic() const { return obstacle_ == Obstacle::state_topic; }
  // The next frame waits for the gate.
  bool is_held() const;
  // The request that has met the gate or waited for the session last, unless it has passed since.
  std::optional<PendingResponse> held_request() const;
  // The last request in flight has not been read to its end.
  bool is_last_incomplete() const { return part_ != Part::head && request_.expects_response; }
  // Bytes for a request that is being buffered.
  std::size_t held() const { return charge_.bytes() + (produce_ ? produce_->held() : 0); }
  // Null unless such a request is being buffered or rebuilt.
  const rebuild::BufferedProduce* buffered_produce() const { return produce_.get(); }
  // Null unless that request waits for its salts.
  const SaltWait* salt_wait() const { return salt_wait_.get(); }
  const Fault& fault() const { return fault_; }

 private:
  enum class Part : std::uint8_t {
    head,
    preview /* a Produce request whose first batch header is due */,
    whole,
    rebuild,
    walk,
    pass,
    drop
  };
  enum class Obstacle : std::uint8_t { none, state_topic, gate, login, cluster_id, order };
  using Bytes = std::span<std::byte>;

  Status read_head(Bytes rest);
  Status begin_produce(Bytes rest);
  Status read_token(Bytes rest);
  Status read_whole(Bytes rest, Sink& out);
  Status rebuild_produce(Bytes rest, Sink& out, std::size_t& allowance);
  Status forward(std::vector<std::byte> frame, Sink& out, std::span<const std::size_t> emptied = {});
  Status walk(Bytes rest);
  Status pass(Bytes rest);

  bool is_sane(std::span<const std::byte> bytes);
  bool must_buffer(const ProducePreview& preview) const;
  bool is_gated() const;
  bool is_answered_locally() const;
  Obstacle find_obstacle();
  Status route(bool is_plain = false);
  void consume(std::size_t size);
  void expect_response(bool is_local);
  Status fail(std::string reason, Fault::Kind kind = Fault::Kind::malformed);

  // The fields that say which frames follow.
  codec::Roles begin(const CurrentRequest& request) override;
  bool on_field(const codec::Walker::Step& step, const BatchPlace& place) override;

  const StreamSetup& setup_;
  Rewriters rewriters_;
  GroupRewriter* groups_;  // null without `switch`

  Part part_ = Part::head;
  Obstacle obstacle_ = Obstacle::none;
  bool is_authenticating_ = false;  // the last frame belongs to a login
  bool is_ending_ = false;
  bool needs_login_ = false;
  bool needs_cluster_id_ = false;
  bool refuses_joins_ = false;
  bool drops_answered_produces_ = false;
  bool has_sent_unanswered_ = false;
  codec::RequestHead head_{};
  CurrentRequest request_;
  std::uint64_t frame_left_ = 0;  // bytes of the frame not consumed yet
  MemoryCharge charge_;
  std::vector<std::byte> frame_;       // a request that `groups_` edits
  std::unique_ptr<MessageWalk> walk_;  // only within a turn or a frame, because most connections are idle
  std::size_t consumed_ = 0;           // in this turn
  std::unique_ptr<rebuild::BufferedProduce> produce_;
  std::unique_ptr<SaltWait> salt_wait_;
  Fault fault_;
};

}  // namespace proxy
