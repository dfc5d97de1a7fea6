#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "codec/frame.hpp"
#include "codec/walker.hpp"
#include "proxy/relay/filters/fault.hpp"
#include "proxy/relay/filters/rewriter.hpp"

namespace proxy {

// What a stream or a walk has made of a window of bytes.
enum class StreamStatus {
  none,   // within a stream: its next step follows. Of a walk: the message is through
  more,   // present what is left over again, with further bytes behind it
  full,   // the next frame waits: for a response to leave, or for the gate. Present it again then
  busy,   // a buffered request needs more time or memory. Present what is left over again, after others had a turn
  ended,  // the frame is through after which end_after_frame() was to end it
  fault,  // nothing more may go on
};

struct StreamTurn {
  std::size_t consumed;  // bytes of the window that are decided upon
  StreamStatus status;
};

enum class Direction { request, response };

// The rewriters of one message, in the order in which they see each field.
class Visitors {
 public:
  struct Visitor {
    Rewriter* rewriter;
    codec::Roles roles;
  };

  void add(Rewriter& rewriter, codec::Roles roles) {
    if (roles.empty()) return;
    all_.at(count_++) = {&rewriter, roles};
    roles_ = roles_ | roles;
    if (roles.contain(codec::Role::records)) of_batches_.at(batch_count_++) = &rewriter;
  }

  codec::Roles roles() const { return roles_; }
  const Visitor* begin() const { return all_.data(); }
  const Visitor* end() const { return all_.data() + count_; }
  std::span<Rewriter* const> of_batches() const { return {of_batches_.data(), batch_count_}; }

 private:
  std::array<Visitor, 4> all_{};
  std::array<Rewriter*, 4> of_batches_{};  // those with Role::records
  std::size_t count_ = 0, batch_count_ = 0;
  codec::Roles roles_;
};

// Walks one message of either direction as its bytes arrive, and shows fields and batch headers to its rewriters. It
// never changes a size, so the caller sends on whatever is consumed. A message that cannot be read is not consumed to
// its last byte.
//
// With Role::endpoints it blanks the addresses, which come too late for an edit because the size has been sent.
class MessageWalk {
 public:
  static constexpr std::uint32_t tail_size_max = 64 << 10;  // of NodeEndpoints at the end of a ShareFetch response

  explicit MessageWalk(Direction direction) : direction_(direction) {}

  // `size`: the bytes behind the frame's head. `is_plain`: as ProducePreview says of the next window.
  void begin(const codec::Api& api, codec::Version version, std::uint64_t size, const Visitors& visitors,
             bool is_plain = false);
  StreamTurn take(std::span<std::byte> window);

  const std::string& problem() const { return problem_; }
  Fault::Kind problem_kind() const { return problem_kind_; }

 private:
  enum class Part { header, body, records, nested, blank, tail, rest };
  using Bytes = std::span<std::byte>;

  // Each consumes from the front of `rest`.
  StreamTurn take_plain(Bytes request);
  StreamStatus read_fields(Bytes& rest);
  StreamStatus read_records(Bytes& rest);
  StreamStatus read_entry(Bytes rest);
  StreamStatus read_nested(Bytes& rest);
  StreamStatus blank_tail(Bytes& rest);
  bool pass(Bytes& rest);

  void begin_tagged(const codec::Walker::Step& step);
  bool visit(const codec::Walker::Step& step);
  bool visit(codec::RecordBatchHeader& batch);
  void note_place(const codec::Walker::Step& step);
  StreamStatus fail(std::string problem, Fault::Kind kind = Fault::Kind::malformed);

  const Direction direction_;
  Part part_ = Part::header;
  const codec::Message* message_ = nullptr;
  codec::Version version_ = 0;
  Visitors visitors_;
  bool is_plain_ = false;
  codec::Walker walker_{codec::headers::response, 0, 0};
  std::uint64_t records_left_ = 0;  // bytes of the records field behind the current entry
  std::uint64_t pass_left_ = 0;     // bytes of the current entry or part
  const codec::Field* nested_ = nullptr;
  BatchPlace place_;
  std::string problem_;
  Fault::Kind problem_kind_ = Fault::Kind::malformed;
};

}  // namespace proxy
