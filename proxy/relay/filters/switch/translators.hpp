#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "proxy/relay/filters/rewriter.hpp"
#include "proxy/relay/filters/stream_setup.hpp"
#include "proxy/relay/filters/switch/client_usage.hpp"
#include "proxy/relay/filters/switch/client_view.hpp"

// The rewriters of a listener with `switch`. They stand on the client's side of the others, and make the active
// cluster look like the continuation of the former ones. mapping/term.hpp and mapping/translation.hpp have the rules.
namespace proxy {

class RequestTranslator final : public RequestRewriter {
 public:
  RequestTranslator(const StreamSetup& setup, const ClientView& view, ClientUsage& usage, ConnectionUsage& connection)
      : setup_(setup), view_(view), translation_(*view.translation), usage_(usage), connection_(connection) {}

  codec::Roles begin(const CurrentRequest& request) override;
  void peek(std::span<std::byte> bytes) override { connection_.note_request(bytes, mechanism_); }
  bool on_field(const codec::Walker::Step& step, const BatchPlace& place) override;
  bool on_batch(codec::RecordBatchHeader& batch, const BatchPlace& place) override;

  // That of the last SaslHandshake request.
  const std::string& mechanism() const { return mechanism_; }

 private:
  // A connection mostly has one producer, so the last one is kept.
  struct Producer {
    mapping::ProducerId client_id = mapping::no_producer_id;
    mapping::ProducerId marked_id = mapping::no_producer_id;  // the broker's, with the mark that is removed next
    mapping::Translation::Producer rows = {};
    bool has_moved = false;  // it is from an earlier term
  };

  void find_producer(mapping::ProducerId client_id);
  std::optional<mapping::Translation::Partition> find_partition(const BatchPlace& place);
  void enter_topic(const codec::Walker::Step& step);
  void translate_epoch(const codec::Walker::Step& step, const BatchPlace& place);
  void continue_sequence(codec::RecordBatchHeader& batch, const BatchPlace& place);
  void refuse(codec::RecordBatchHeader& batch, const BatchPlace& place, codec::Code error_code);
  std::int64_t timestamp() const;
  void carry(CarriedPartition partition);

  const StreamSetup& setup_;
  const ClientView& view_;
  const mapping::Translation& translation_;
  ClientUsage& usage_;
  ConnectionUsage& connection_;
  const CurrentRequest* request_ = nullptr;
  Producer producer_;
  std::optional<std::optional<std::uint32_t>> topic_;  // the current topic's row, once it has been looked up
  bool is_closed_ = false;                             // the current topic takes no records from clients
  std::string mechanism_;
};

class ResponseTranslator final : public ResponseRewriter {
 public:
  ResponseTranslator(const StreamSetup& setup, const ClientView& view, ClientUsage& usage,
                     const ConnectionUsage& connection, const RequestTranslator& requests)
      : setup_(setup),
        view_(view),
        term_(view.translation->term()),
        usage_(usage),
        connection_(connection),
        requests_(requests),
        bounds_(*view.bounds, *view.translation) {}

  codec::Roles begin(const codec::Api& api, const PendingResponse& pending) override;
  bool on_field(const codec::Walker::Step& step, const BatchPlace& place) override;
  bool on_batch(codec::RecordBatchHeader& batch, const BatchPlace& place) override;
  codec::ErrorCode edit(const codec::Api& api, const PendingResponse& pending, WholeResponse& response) override;

 private:
  codec::Roles roles_after_a_switch(const codec::Api& api) const;
  codec::Code translate_error(codec::Code code, const BatchPlace& place);
  const CarriedPartition* find_carried(const BatchPlace& place) const;
  bool hides_leader_epochs() const;

  const StreamSetup& setup_;
  const ClientView& view_;
  const mapping::Term term_;
  ClientUsage& usage_;
  const ConnectionUsage& connection_;
  const RequestTranslator& requests_;
  ConnectionBounds bounds_;
  const PendingResponse* pending_ = nullptr;
  codec::Code error_code_ = codec::Code::none;  // the last one
};

}  // namespace proxy
