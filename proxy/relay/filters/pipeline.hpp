#pragma once
#include <memory>

#include "proxy/relay/filters/address_rewriter.hpp"
#include "proxy/relay/filters/producer_id_rewriters.hpp"
#include "proxy/relay/filters/request_stream.hpp"
#include "proxy/relay/filters/response_stream.hpp"
#include "proxy/relay/filters/switch/group_rewriter.hpp"
#include "proxy/relay/filters/switch/translators.hpp"

namespace proxy {

// The two streams of a connection, with the rewriters that its listener needs.
class Pipeline {
  struct Translators {
    Translators(const StreamSetup& setup, const ClientView& view, ClientUsage& usage)
        : connection(usage),
          requests(setup, view, usage, connection),
          responses(setup, view, usage, connection, requests),
          groups(setup, view.translation->term() != mapping::Term{}, connection) {}

    ConnectionUsage connection;
    RequestTranslator requests;
    ResponseTranslator responses;
    GroupRewriter groups;
  };

  const StreamSetup setup_;
  AddressRewriter addresses_{setup_};
  ProducerIdRequests id_requests_{setup_};
  ProducerIdResponses id_responses_{setup_};
  std::unique_ptr<Translators> translators_;

  GroupRewriter* group_rewriter() const { return translators_ ? &translators_->groups : nullptr; }

 public:
  // With `view` and `usage`, which outlive it, `setup.apis` must be codec::switch_apis.
  explicit Pipeline(const StreamSetup& setup, const ClientView* view = nullptr, ClientUsage* usage = nullptr)
      : setup_(setup),
        translators_(view != nullptr ? std::make_unique<Translators>(setup_, *view, *usage) : nullptr),
        requests(setup_, {translators_ ? &translators_->requests : nullptr, &id_requests_}, group_rewriter()),
        responses(setup_,
                  {&addresses_, &id_responses_, translators_ ? &translators_->responses : nullptr, group_rewriter()}) {}

  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;

  // For a listener with `identify`, whose streams see no request before the login.
  void note_api_versions(std::span<std::byte> request) {
    if (translators_) translators_->connection.note_software(request);
  }
  // `frame` is a broker's response to that request, and is edited like any other.
  StreamTurn take_own_response(const codec::RequestHead& request, std::span<std::byte> frame, Sink& out) {
    setup_.in_flight.push(
        {.correlation_id = request.correlation_id, .api_key = request.api_key, .version = request.api_version});
    return responses.take(frame, out);
  }
  void name_user(const std::string& user) {
    if (translators_) translators_->connection.name_user(user);
  }

  RequestStream requests;
  ResponseStream responses;
};

}  // namespace proxy
