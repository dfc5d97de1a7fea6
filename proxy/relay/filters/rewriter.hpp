#pragma once
#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "codec/messages.hpp"
#include "codec/record_batch.hpp"
#include "codec/walker.hpp"
#include "proxy/relay/filters/batch_place.hpp"
#include "proxy/relay/filters/in_flight.hpp"

namespace proxy {

// One policy for the messages of one direction of a connection. It patches them in place as they stream by.
class Rewriter {
 public:
  virtual ~Rewriter() = default;

  // Called for the roles that begin() has returned; on_batch() if one is Role::records. False: the message exceeds a
  // limit, which problem() names, and must not go on.
  virtual bool on_field(const codec::Walker::Step& /*step*/, const BatchPlace& /*place*/) { return true; }
  virtual bool on_batch(codec::RecordBatchHeader& /*batch*/, const BatchPlace& /*place*/) { return true; }
  // In place of on_batch(), for a message set from before Kafka 0.11.
  virtual void on_old_format(const BatchPlace& /*place*/) {}
  virtual std::string problem() const { return {}; }
};

// The request that is being read.
struct CurrentRequest {
  const codec::Api* api = nullptr;
  codec::Version version = -1;
  bool expects_response = false;  // it is the last one in flight, unless its response has come already
  bool is_partly_unseen = false;  // of Produce: it is forwarded although a later batch may need rebuilding
};

class RequestRewriter : public Rewriter {
 public:
  // The roles that it needs of this request, which stays valid to its end. With none, the request is not read for it.
  virtual codec::Roles begin(const CurrentRequest& request) = 0;
  // Shows the first rewriter what has arrived of a request of any API, at least its head.
  virtual void peek(std::span<std::byte> /*bytes*/) {}
};

// A response that has been buffered, with its size field.
class WholeResponse {
 public:
  explicit WholeResponse(std::span<std::byte> frame) : frame_(frame) {}

  std::span<std::byte> frame() const { return frame_; }
  bool is_replaced() const { return !replacement_.empty(); }

  // An empty `frame` changes nothing.
  void replace(std::vector<std::byte> frame) {
    if (frame.empty()) return;
    replacement_ = std::move(frame);
    frame_ = replacement_;
  }

 private:
  std::span<std::byte> frame_;
  std::vector<std::byte> replacement_;
};

class ResponseRewriter : public Rewriter {
 public:
  // As RequestRewriter::begin().
  virtual codec::Roles begin(const codec::Api& /*api*/, const PendingResponse& /*pending*/) { return {}; }

  // For edits that change a size, or need to look back. Called before the fields are visited, and only for the
  // responses that are buffered: see ResponseStream.
  virtual codec::ErrorCode edit(const codec::Api& /*api*/, const PendingResponse& /*pending*/,
                                WholeResponse& /*response*/) {
    return {};
  }
};

}  // namespace proxy
