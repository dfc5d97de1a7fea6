#include "proxy/relay/filters/request_stream.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "codec/api_names.hpp"
#include "codec/listener_query.hpp"
#include "proxy/base/loop_time.hpp"
#include "proxy/relay/filters/switch/gate_rules.hpp"

namespace proxy {
namespace {

using codec::RequestHead;

constexpr std::uint32_t request_size_min = sizeof(RequestHead) - codec::frame_prefix_size;

// Whether topics stand in a request by their ids.
bool has_topic_ids(const RequestHead& head) {
  return (head.api_key == codec::produce::request.api_key && head.api_version >= 13) ||
         (head.api_key == codec::delete_topics::request.api_key && head.api_version >= 6);
}

bool is_listener_query(const RequestHead& head) {
  return head.api_version == codec::listener_query::version && head.api_key == codec::listener_query::response.api_key;
}

bool is_id_query(const RequestHead& head) {
  return head.api_version == codec::id_query::version && head.api_key == codec::id_query::response.api_key &&
         static_cast<std::size_t>(head.size) <= codec::id_query::request_size_max;
}

mapping::ProducerId stored_id(const StreamSetup& setup, const codec::id_query::Producer& producer) {
  const mapping::ProducerId pid{producer.id};
  if (pid == mapping::no_producer_id || mapping::mark::is_on(pid)) return mapping::no_producer_id;
  if (setup.collisions == nullptr) return setup.mapper.decide({pid, 0, 0, false, false}).pid;
  return setup.collisions->stored_id({producer.topic_id}, producer.partition, pid);
}

bool is_sasl(std::int16_t api_key) {
  return api_key == codec::api("SaslHandshake") || api_key == codec::api("SaslAuthenticate");
}

const char* denial_of(std::int16_t api_key) {
  if (is_sasl(api_key))
    return "this listener takes no SASL login, or no second one: see its `identify` and `deny_apis`, and the client's "
           "security.protocol";
  if (std::ranges::contains(delegation_token_apis, api_key))
    return "`identify` or `deny_apis` forbids delegation tokens on this listener";
  return "this API is one of the source's `deny_apis`";
}

std::string reason_to_close(const OrderRule& order) {
  if (order.has_too_many_failures())
    return fmt::format("a copying tool has over {} failed batches: let it send fewer at a time", OrderRule::failed_max);
  return fmt::format(
      "a copying tool has sent only new batches for {0} s after an error: let it retry a failed batch at least twice "
      "and for more than {0} s, and stop if that fails",
      OrderRule::patience.count());
}

// What people point at a Kafka port by mistake; its first four bytes, read as a size, are far over any limit.
std::string_view guess_protocol(std::span<const std::byte> bytes) {
  const auto begins_with = [&](std::string_view text) {
    return std::ranges::equal(bytes.first(std::min(text.size(), bytes.size())), std::as_bytes(std::span(text)));
  };
  if (begins_with("\x16\x03")) return ": a TLS handshake, but this listener is plain (set tls, or use a plain client)";
  if (begins_with("\x15\x03")) return ": a TLS alert, but this listener is plain";
  if (begins_with("PROX") || begins_with("\r\n\r\n"))
    return ": a PROXY header, but `proxy_protocol.accept_from` does not list this address";
  for (const auto* method : {"GET ", "POST", "PUT ", "HEAD"})
    if (begins_with(method)) return ": an HTTP request, but this is a Kafka listener";
  return "";
}

}  // namespace

RequestStream::Turn RequestStream::take(Bytes window, Sink& out) {
  consumed_ = 0;
  std::size_t decided = 0;  // what is handed on, or dropped
  auto allowance = rebuild::BufferedProduce::step_size;
  const auto hand_on = [&] {
    if (consumed_ > decided) out.add(window.subspan(decided, consumed_ - decided));
    decided = consumed_;
  };
  for (;;) {
    const auto rest = window.subspan(consumed_);
    auto status = Status::none;
    switch (part_) {
      case Part::head:
      case Part::preview: status = read_head(rest); break;
      case Part::walk: status = walk(rest); break;
      case Part::pass: status = pass(rest); break;
      case Part::rebuild:
        hand_on();
        status = rebuild_produce(rest, out, allowance);
        decided = consumed_;
        break;
      case Part::whole:
      case Part::drop:
        hand_on();
        status = part_ == Part::whole ? read_whole(rest, out) : pass(rest);
        decided = consumed_;
        break;
    }
    if (status == Status::none) continue;
    hand_on();
    if (part_ != Part::walk) walk_.reset();
    return {consumed_, status};
  }
}

RequestStream::Status RequestStream::check_first_head(std::span<const std::byte> bytes) {
  if (!is_sane(bytes)) return Status::fault;
  return Status::more;
}

// As soon as the size is there it is judged: nothing is waited for, or allocated, because of a size that cannot be.
bool RequestStream::is_sane(std::span<const std::byte> bytes) {
  if (bytes.size() < codec::frame_prefix_size) return true;
  fault_ = {};
  const std::int32_t size = codec::load<boost::endian::big_int32_t>(bytes);
  if (size < 0 || static_cast<std::uint32_t>(size) > setup_.frame_size_max) {
    if (const auto protocol = guess_protocol(bytes); size < 0 || !protocol.empty())
      fail(fmt::format("frame size {} is not in {}..{}{}", size, request_size_min, setup_.frame_size_max, protocol));
    else
      fail(fmt::format("frame size {} is over `limits.frame_size_max`, which is {}: make the client send smaller "
                       "requests, or raise that limit",
                       size, setup_.frame_size_max),
           Fault::Kind::over_limit);
    return false;
  }
  if (static_cast<std::uint32_t>(size) < request_size_min) {
    fail(fmt::format("frame size {} is less than a request's head of {} bytes", size, request_size_min));
    return false;
  }
  if (bytes.size() < sizeof(RequestHead)) return true;
  const auto head = codec::load<RequestHead>(bytes);
  if (head.api_key < 0) {
    fail(fmt::format("API key {} does not exist", head.api_key.value()));
    return false;
  }
  const auto* api = setup_.apis.find(head.api_key);
  const bool is_known = api == nullptr ? head.api_version >= 0 : api->served.contain(head.api_version);
  // A later ApiVersions has an answer; see route().
  const bool can_be_served = is_known || (api != nullptr && api->response == &codec::api_versions::response);
  const bool is_denied = std::ranges::contains(setup_.denied_apis, head.api_key.value());
  if (can_be_served && !is_denied) return true;
  head_ = head;
  frame_left_ = static_cast<std::uint64_t>(size) + codec::frame_prefix_size;  // what the fault tells is in this frame
  if (is_denied) {
    fail(denial_of(head.api_key), Fault::Kind::denied);
    return false;
  }
  fail(api == nullptr
           ? fmt::format("API key {} version {} does not exist", head.api_key.value(), head.api_version.value())
           : fmt::format("{} version {} is not in {}..{}, and this proxy must read it", api->name,
                         head.api_version.value(), api->served.first, api->served.last));
  return false;
}

RequestStream::Status RequestStream::read_head(Bytes rest) {
  if (std::exchange(part_, Part::head) == Part::head && is_ending_) return Status::ended;
  if (rest.size() < codec::frame_prefix_size) return Status::more;
  // Whether what comes behind a handshake is a request or a token is known when that has been answered.
  if (setup_.in_flight.tokens.awaits_answer()) return Status::full;
  if (setup_.in_flight.tokens.are_expected()) return read_token(rest);
  if (!is_sane(rest)) return Status::fault;
  if (rest.size() < sizeof(RequestHead)) return Status::more;
  if (setup_.in_flight.full()) return Status::full;
  head_ = codec::load<RequestHead>(rest);
  const auto frame_size = static_cast<std::size_t>(head_.size) + codec::frame_prefix_size;
  if (groups_ != nullptr && GroupRewriter::needs_prefix(head_.api_key)) {
    if (rest.size() < std::min(frame_size, GroupRewriter::prefix_size)) return Status::more;
    groups_->note_prefix(rest);
  }
  obstacle_ = find_obstacle();
  if (obstacle_ != Obstacle::none) return Status::full;
  if (is_id_query(head_) && rest.size() < frame_size) return Status::more;
  if (head_.api_key == codec::produce::request.api_key) {
    if (const auto status = begin_produce(rest); status != Status::none) return status;
  } else {
    frame_left_ = frame_size;
    if (groups_ != nullptr && groups_->edits_request(head_.api_key) && !is_answered_locally()) {
      request_ = {};
      part_ = Part::whole;
    } else if (route() == Status::fault) {
      return Status::fault;
    }
  }
  if (is_listener_query(head_)) setup_.in_flight.order.note_merge();
  if (is_id_query(head_))
    for (const auto& producer : codec::id_query::producers_in(rest.first(frame_size).subspan(sizeof(RequestHead))))
      setup_.in_flight.add_stored_id(stored_id(setup_, producer));
  if (rewriters_.front() != nullptr) rewriters_.front()->peek(rest);
  setup_.observer.on_request(head_.api_key);
  if (part_ == Part::walk || part_ == Part::pass) consume(sizeof(RequestHead));
  return Status::none;
}

RequestStream::Status RequestStream::read_whole(Bytes rest, Sink& out) {
  const auto piece = rest.first(std::min<std::uint64_t>(frame_left_, rest.size()));
  frame_.insert(frame_.end(), piece.begin(), piece.end());
  charge_.set(frame_.capacity());
  consume(piece.size());
  if (frame_left_ > 0) return Status::more;

  auto frame = std::exchange(frame_, {});
  charge_.set(0);
  if (groups_->is_abandoned(frame)) {
    part_ = Part::head;
    return Status::none;
  }
  const auto request = groups_->edit_request(frame);
  if (forward(std::move(frame), out) == Status::fault) return Status::fault;
  setup_.in_flight.add(request);
  return Status::none;
}

RequestStream::Status RequestStream::begin_produce(Bytes rest) {
  auto& order = setup_.in_flight.order;
  const auto frame_size = static_cast<std::size_t>(head_.size) + codec::frame_prefix_size;
  const auto preview = order.must_wait() ? ProducePreview() : preview_produce(rest, setup_);
  if (preview.has_copy) order.note_copied_batch();
  if (order.must_wait()) {
    obstacle_ = Obstacle::order;
    return Status::full;
  }
  if (!preview.has_records && rest.size() < std::min(frame_size, ProducePreview::prefix_size)) {
    request_ = {};
    part_ = Part::preview;
    return Status::more;
  }
  frame_left_ = frame_size;
  if (drops_answered_produces_ && preview.expects_response) {
    request_ = {};
    part_ = Part::drop;
    return Status::none;
  }
  if (order.must_close()) return fail(reason_to_close(order), Fault::Kind::over_limit);
  // These requests come densest, because they wait for nothing. Only a switch would have to read them again.
  if (preview.bare_batches > 0 && groups_ == nullptr) {
    request_ = {};
    is_authenticating_ = false;
    has_sent_unanswered_ = true;
    setup_.observer.on_bare_batches(preview.bare_batches);
    part_ = Part::pass;
    return Status::none;
  }
  if (must_buffer(preview)) {
    request_ = {};
    produce_ = std::make_unique<rebuild::BufferedProduce>(setup_, frame_size);
    part_ = Part::rebuild;
    return Status::none;
  }
  const auto status = route(preview.is_plain);
  request_.is_partly_unseen = setup_.rebuilds_batches && head_.api_version >= 3 && !preview.is_complete;
  return status;
}

// Ordinary producers stream, and so does a request whose batches have all shown that they need nothing. Before version
// 3, brokers check too little to refuse a partition without a batch.
bool RequestStream::must_buffer(const ProducePreview& preview) const {
  if (head_.api_version < 3) return false;
  const bool is_copying = setup_.in_flight.order.applies();
  const bool may_hide_copies = !preview.is_complete && (is_copying || !preview.has_records);
  if (setup_.rebuilds_batches && (preview.has_unfit_copy || may_hide_copies)) return true;
  return is_copying && preview.may_need_salt;
}

RequestStream::Status RequestStream::rebuild_produce(Bytes rest, Sink& out, std::size_t& allowance) {
  // Behind a stalled broker, the request would keep its memory from the requests for other brokers.
  if (!out.try_flush()) return Status::busy;
  consume(produce_->advance(rest, allowance));
  switch (produce_->state()) {
    using enum rebuild::BufferedProduce::State;
    case receiving: return Status::more;
    case awaiting_memory:
    case rebuilding: return Status::busy;
    case failed: return fail(produce_->fault().reason, produce_->fault().kind);
    case done: break;
  }
  if (preview_produce(produce_->frame_as_sent(), setup_).may_need_salt) {
    if (!salt_wait_) salt_wait_ = std::make_unique<SaltWait>();
    if (!salt_wait_->is_over(produce_->frame_as_sent(), setup_, out, ready_at)) return Status::busy;
  }
  salt_wait_.reset();
  auto frame = produce_->take_frame();
  const auto emptied = produce_->emptied();
  produce_.reset();
  return forward(std::move(frame), out, emptied);
}

// An edited request is routed and walked like one that has come in a single window.
RequestStream::Status RequestStream::forward(std::vector<std::byte> frame, Sink& out,
                                             std::span<const std::size_t> emptied) {
  head_ = codec::load<RequestHead>(frame);
  frame_left_ = frame.size();
  const bool is_plain = head_.api_key == codec::produce::request.api_key && preview_produce(frame, setup_).is_plain;
  if (route(is_plain) == Status::fault) return Status::fault;
  if (part_ == Part::walk && walk_->take(Bytes(frame).subspan(sizeof(RequestHead))).status != Status::none)
    return fail(walk_->problem(), walk_->problem_kind());
  // Only now are the topics named as the broker's response will name them.
  for (const auto& partition : rebuild::keys_of(frame, emptied)) setup_.in_flight.add_emptied(partition);
  out.add_buffer(std::move(frame));
  frame_left_ = 0;
  part_ = Part::head;
  return Status::none;
}

bool RequestStream::is_gated() const {
  return gate::holds_request(setup_, head_.api_key) ||
         (groups_ != nullptr && head_.api_key == codec::api("JoinGroup") && groups_->holds_join());
}

bool RequestStream::is_held() const {
  return obstacle_ == Obstacle::gate && is_gated();
}

std::optional<PendingResponse> RequestStream::held_request() const {
  if (obstacle_ == Obstacle::none || obstacle_ == Obstacle::state_topic) return std::nullopt;
  return PendingResponse{
      .correlation_id = head_.correlation_id, .api_key = head_.api_key, .version = head_.api_version};
}

bool RequestStream::is_answered_locally() const {
  return gate::empties_fetch(setup_.gate, head_.api_key) ||
         (refuses_joins_ && head_.api_key == codec::api("JoinGroup"));
}

RequestStream::Obstacle RequestStream::find_obstacle() {
  if (is_gated()) return Obstacle::gate;
  if (needs_login_) return Obstacle::login;
  if (needs_cluster_id_ && head_.api_key != codec::api("ApiVersions") && !is_sasl(head_.api_key))
    return Obstacle::cluster_id;
  // By its id the state topic can only be told from others once that is known, which takes one request a session.
  auto* collisions = setup_.collisions;
  if (collisions == nullptr || !has_topic_ids(head_) || collisions->knows_state_topic()) return Obstacle::none;
  is_authenticating_ = false;  // or this request would not be here
  return setup_.in_flight.has_own() || collisions->ask_for_state_topic() ? Obstacle::state_topic : Obstacle::none;
}

// A token is passed on as it comes. Nothing of it may get into a log.
RequestStream::Status RequestStream::read_token(Bytes rest) {
  const std::int32_t size = codec::load<boost::endian::big_int32_t>(rest);
  if (size < 0 || static_cast<std::uint32_t>(size) > setup_.frame_size_max)
    return fail(fmt::format("size {} of a SASL token is not in 0..{}", size, setup_.frame_size_max));
  if (setup_.in_flight.full()) return Status::full;
  switch (setup_.in_flight.tokens.next(rest)) {
    case SaslTokens::Next::more: return Status::more;
    case SaslTokens::Next::request: return {};
    case SaslTokens::Next::unknown:
      return fail(
          "after SaslHandshake version 0, tokens have no Kafka header, and how many come is not known of this "
          "mechanism: only of PLAIN, OAUTHBEARER, SCRAM and GSSAPI");
    case SaslTokens::Next::token: break;
  }
  if (setup_.in_flight.awaits_optional_answer())
    return fail("a SASL token that did not wait for the answer to the one before");
  is_authenticating_ = true;
  head_ = {};
  frame_left_ = static_cast<std::uint64_t>(size) + codec::frame_prefix_size;
  request_.expects_response = true;
  setup_.in_flight.push({.is_token = true, .may_stay_unanswered = setup_.in_flight.tokens.may_stay_unanswered()});
  part_ = Part::pass;
  return {};
}

// Decides by a request's head how its bytes are treated and whether a response is expected.
RequestStream::Status RequestStream::route(bool is_plain) {
  const auto* api = setup_.apis.find(head_.api_key);
  request_ = {api, head_.api_version};
  is_authenticating_ = is_sasl(head_.api_key);
  // An ApiVersions request of a later version has a body that nobody knows yet; the response says what to use instead.
  if (api != nullptr && (!api->served.contain(request_.version) || is_answered_locally())) {
    expect_response(true);
    part_ = Part::drop;
    return Status::none;
  }

  Visitors visitors;
  if (api != nullptr && api->request != nullptr && api->request->versions.contain(request_.version)) {
    visitors.add(*this, begin(request_));
    for (auto* rewriter : rewriters_)
      if (rewriter != nullptr) visitors.add(*rewriter, rewriter->begin(request_));
  }
  if (api == nullptr || visitors.roles().empty()) {
    expect_response(false);
    part_ = Part::pass;
    return Status::none;
  }

  if (frame_left_ == sizeof(RequestHead)) return fail(make_error_code(codec::Error::truncated).message());
  if (!visitors.roles().contain(codec::Role::acks)) expect_response(false);
  if (api->key == codec::api("SaslHandshake") && request_.version == 0) setup_.in_flight.tokens.expect_answer();
  if (!walk_) walk_ = std::make_unique<MessageWalk>(Direction::request);
  walk_->begin(*api, request_.version, frame_left_ - sizeof(RequestHead), visitors, is_plain);
  part_ = Part::walk;
  return Status::none;
}

codec::Roles RequestStream::begin(const CurrentRequest& request) {
  if (request.api->request == &codec::produce::request) return {codec::Role::acks};
  if (request.api->request == &codec::sasl_handshake::request) return {codec::Role::mechanism};
  return {};
}

bool RequestStream::on_field(const codec::Walker::Step& step, const BatchPlace&) {
  if (step.role == codec::Role::mechanism)
    setup_.in_flight.tokens.choose({reinterpret_cast<const char*>(step.value.data()), step.value.size()});
  else if (codec::load<boost::endian::big_int16_t>(step.value) != 0)
    expect_response(false);
  else
    has_sent_unanswered_ = true;
  return true;
}

RequestStream::Status RequestStream::walk(Bytes rest) {
  const auto turn = walk_->take(rest);
  consume(turn.consumed);
  if (turn.status == Status::fault) return fail(walk_->problem(), walk_->problem_kind());
  if (turn.status == Status::none) part_ = Part::head;
  return turn.status;
}

RequestStream::Status RequestStream::pass(Bytes rest) {
  consume(std::min<std::uint64_t>(frame_left_, rest.size()));
  if (frame_left_ > 0) return Status::more;
  part_ = Part::head;
  return Status::none;
}

void RequestStream::consume(std::size_t size) {
  consumed_ += size;
  frame_left_ -= size;
}

void RequestStream::expect_response(bool is_local) {
  request_.expects_response = true;
  if (head_.api_key == codec::produce::request.api_key) setup_.in_flight.order.note_request();
  setup_.in_flight.push({.correlation_id = head_.correlation_id,
                         .api_key = head_.api_key,
                         .version = head_.api_version,
                         .is_local = is_local,
                         .size = static_cast<std::uint32_t>(head_.size)});
}

void RequestStream::forget_incomplete() {
  produce_.reset();
  salt_wait_.reset();
  // The last one in the queue, unless its answer has left, or begun to, before it came in whole.
  if (part_ == Part::head || !request_.expects_response || setup_.in_flight.empty()) return;
  setup_.in_flight.pop_back();
  request_.expects_response = false;
}

RequestStream::Status RequestStream::fail(std::string reason, Fault::Kind kind) {
  fault_ = {.reason = std::move(reason), .kind = kind};
  if (part_ != Part::head || frame_left_ > 0) {
    fault_.api_key = head_.api_key;
    fault_.api_version = head_.api_version;
    fault_.correlation_id = head_.correlation_id;
    fault_.offset = static_cast<std::uint64_t>(head_.size) + codec::frame_prefix_size - frame_left_;
  }
  return Status::fault;
}

}  // namespace proxy
