#pragma once
#include <cstddef>
#include <string>

#include "proxy/relay/filters/rewriter.hpp"
#include "proxy/relay/filters/stream_setup.hpp"

namespace proxy {

// Whether the request names topics in order to delete or change them.
bool changes_topics(const codec::Api& api);

// Maps the producer ids of a source and removes the mark from the destination's own. It also keeps clients from the
// state topic, and defers the batches that need a salt or would overtake another.
class ProducerIdRequests final : public RequestRewriter {
 public:
  static constexpr std::size_t markers_max = 4096;  // ids of sources in one WriteTxnMarkers request

  explicit ProducerIdRequests(const StreamSetup& setup) : setup_(setup) {}

  codec::Roles begin(const CurrentRequest& request) override;
  bool on_field(const codec::Walker::Step& step, const BatchPlace& place) override;
  bool on_batch(codec::RecordBatchHeader& batch, const BatchPlace& place) override;
  void on_old_format(const BatchPlace& place) override;
  std::string problem() const override;

 private:
  bool is_produce() const { return request_->api->request == &codec::produce::request; }
  void judge_transaction(mapping::Decision& decision) const;
  void keep_order(const codec::RecordBatchHeader& batch, const BatchPlace& place, mapping::Outcome& outcome) const;
  bool rewrite_id(std::span<std::byte> value);
  void report(BatchDefect defect, const BatchPlace& place) const;
  void make_empty(const codec::Walker::Step& null_records) const;
  void protect_state_topic(std::span<std::byte> topic, bool is_id) const;

  const StreamSetup& setup_;
  const CurrentRequest* request_ = nullptr;
  bool has_transactional_id_ = false;  // of the current Produce request
};

// Marks the destination's own producer ids, makes deferred batches retriable, and learns topic ids for the salts.
class ProducerIdResponses final : public ResponseRewriter {
 public:
  explicit ProducerIdResponses(const StreamSetup& setup) : setup_(setup) {}

  codec::Roles begin(const codec::Api& api, const PendingResponse& pending) override;
  bool on_field(const codec::Walker::Step& step, const BatchPlace& place) override;
  codec::ErrorCode edit(const codec::Api& api, const PendingResponse& pending, WholeResponse& response) override;

 private:
  const StreamSetup& setup_;
  const PendingResponse* pending_ = nullptr;
  codec::Code error_code_ = codec::Code::none;  // the last one, which is about the next id
};

}  // namespace proxy
