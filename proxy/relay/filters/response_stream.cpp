#include "proxy/relay/filters/response_stream.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "codec/api_names.hpp"
#include "codec/api_versions.hpp"
#include "codec/group_frames.hpp"
#include "codec/listener_query.hpp"
#include "codec/writer.hpp"
#include "proxy/base/loop_time.hpp"
#include "proxy/relay/filters/response_reader.hpp"
#include "proxy/relay/filters/switch/gate_rules.hpp"

namespace proxy {
namespace {

using codec::ResponseHead;

bool is_fetch(const codec::Api& api) {
  return api.response == &codec::fetch::response || api.response == &codec::share_fetch::response;
}

bool is_produce(const PendingResponse& request) {
  return request.api_key == codec::produce::response.api_key;
}

bool is_of_rebalance(const PendingResponse& request) {
  return request.api_key == codec::api("JoinGroup") || request.api_key == codec::api("SyncGroup");
}

// What a broker sends while it throttles a client. With a throttle time, Java clients do not log it.
std::vector<std::byte> empty_fetch_response(const PendingResponse& request) {
  codec::Writer out(codec::fetch::response.is_flexible(request.version));
  out.integer(request.correlation_id).no_tags();
  if (request.version >= 1) out.integer(std::int32_t{1});
  if (request.version >= 7) out.integer(codec::to_wire(codec::Code::none)).integer(std::int32_t{0});  // no session
  return out.array(0).no_tags().frame();
}

}  // namespace

ResponseStream::Turn ResponseStream::take(Bytes window, Sink& out) {
  consumed_ = 0;
  for (;;) {
    const auto rest = window.subspan(consumed_);
    auto status = Status::none;
    switch (part_) {
      case Part::head: status = read_head(rest, out); break;
      case Part::whole: status = read_whole(rest, out); break;
      case Part::walk: status = walk(rest, out); break;
      case Part::pass: status = pass(rest, out); break;
    }
    if (status == Status::none) continue;
    if (part_ != Part::walk) walk_.reset();
    return {consumed_, status};
  }
}

void ResponseStream::answer_local(Sink& out, EmptyFetches fetches) {
  if (part_ != Part::head) return;
  auto& in_flight = setup_.in_flight;
  // A client that goes on behind such a token has not waited for a response to it.
  const auto* request = in_flight.first_request();
  while (request != nullptr && request->is_local && in_flight.front().may_stay_unanswered) in_flight.pop();
  std::vector<std::byte> responses;  // in one write
  while (!in_flight.empty() && in_flight.front().is_local) {
    const auto& asked = in_flight.front();
    if (asked.api_key == codec::api("Fetch") && fetches == EmptyFetches::delayed) break;
    const auto response = local_response(asked);
    responses.insert(responses.end(), response.begin(), response.end());
    setup_.observer.on_response(in_flight.pop().size + response.size());
  }
  if (!responses.empty()) out.add_copy(responses);
}

void ResponseStream::end_rebalance(Sink& out, const std::optional<PendingResponse>& held) {
  if (part_ != Part::head) return;
  auto& in_flight = setup_.in_flight;
  while (!in_flight.empty() && is_of_rebalance(in_flight.front())) out.add_copy(local_response(in_flight.pop()));
  if (in_flight.empty() && held && is_of_rebalance(*held)) out.add_copy(local_response(*held));
}

std::vector<std::byte> ResponseStream::local_response(const PendingResponse& request) const {
  if (request.api_key == codec::api("Fetch")) return empty_fetch_response(request);
  if (is_of_rebalance(request))
    return codec::rebalance_error_response(request.api_key, request.version, request.correlation_id,
                                           codec::Code::not_coordinator);
  if (request.version == codec::listener_query::version)
    return codec::listener_query::response_frame(request.correlation_id, setup_.source_cluster_id);
  if (!request.stored_ids.empty()) return codec::id_query::response_frame(request.correlation_id, request.stored_ids);
  return codec::unsupported_api_versions(request.correlation_id, setup_.apis);
}

bool ResponseStream::is_withholding() const {
  const auto& in_flight = setup_.in_flight;
  // With a request behind it, which came before the gate, the response leaves: that request has to end.
  return part_ == Part::head && in_flight.size() == 1 && gate::withholds_end_txn(setup_, in_flight.front());
}

// The answer to a token, which is one itself; or there is none, and the answer to the request behind it begins. That
// one's correlation id tells them apart.
ResponseStream::Status ResponseStream::read_token(Bytes rest) {
  if (rest.size() < codec::frame_prefix_size) return Status::more;
  const std::int32_t size = codec::load<boost::endian::big_int32_t>(rest);
  if (size < 0) return fail(fmt::format("size {} of a SASL token is not possible", size));
  const auto* request = setup_.in_flight.first_request();
  if (request != nullptr && static_cast<std::uint32_t>(size) >= sizeof(ResponseHead) - codec::frame_prefix_size) {
    if (rest.size() < sizeof(ResponseHead)) return Status::more;
    if (codec::load<ResponseHead>(rest).correlation_id == request->correlation_id) {
      while (setup_.in_flight.front().is_token) setup_.in_flight.pop();
      return {};
    }
  }
  pending_.emplace(setup_.in_flight.pop());
  setup_.in_flight.tokens.broker_sent(static_cast<std::uint32_t>(size));
  frame_size_ = frame_left_ = static_cast<std::uint64_t>(size) + codec::frame_prefix_size;
  part_ = Part::pass;
  return {};
}

ResponseStream::Status ResponseStream::read_head(Bytes rest, Sink& out) {
  if (!setup_.in_flight.empty() && setup_.in_flight.front().is_token) {
    if (const auto step = read_token(rest); step != Status::none || part_ != Part::head) return step;
  }
  if (rest.size() < sizeof(ResponseHead)) return Status::more;
  if (!setup_.in_flight.empty() && setup_.in_flight.front().is_local) answer_local(out, EmptyFetches::due);
  if (is_withholding()) return Status::full;
  const auto head = codec::load<ResponseHead>(rest);
  if (head.size < static_cast<std::int32_t>(sizeof head.correlation_id))
    return fail(fmt::format("response size {} is not possible", head.size.value()));
  if (setup_.in_flight.empty())
    return fail(fmt::format("a response to correlation id {} that nobody asked for", head.correlation_id.value()));
  if (setup_.in_flight.front().correlation_id != head.correlation_id)
    return fail(fmt::format("a response to correlation id {} where {} was next", head.correlation_id.value(),
                            setup_.in_flight.front().correlation_id));
  auto& pending = pending_.emplace(setup_.in_flight.pop());
  setup_.observer.on_answer(pending);
  std::ranges::stable_sort(pending.deferred, {}, &DeferredPartition::key);  // each is looked up
  std::ranges::stable_sort(pending.markers, {}, &MappedMarker::mapped);
  std::ranges::sort(pending.emptied);
  std::ranges::sort(pending.refusable);
  std::ranges::stable_sort(pending.carried, {}, &CarriedPartition::key);
  frame_size_ = frame_left_ = static_cast<std::uint64_t>(head.size) + codec::frame_prefix_size;
  return route(rest, out);
}

Visitors ResponseStream::find_visitors() {
  Visitors visitors;
  if (api_ == nullptr || api_->response == nullptr || !api_->response->versions.contain(pending_->version))
    return visitors;
  for (auto* rewriter : rewriters_)
    if (rewriter != nullptr) visitors.add(*rewriter, rewriter->begin(*api_, *pending_));
  return visitors;
}

bool ResponseStream::needs_edits() const {
  return api_ != nullptr && !api_->tells_ids &&
         (!pending_->deferred.empty() || !pending_->emptied.empty() || pending_->is_own ||
          api_->response_read.contain(pending_->version));
}

ResponseStream::Status ResponseStream::route(Bytes rest, Sink& out) {
  api_ = setup_.apis.find(pending_->api_key);
  const bool has_edits = needs_edits();
  if (is_produce(*pending_) || (has_edits && !(is_fetch(*api_) && frame_size_ > fetch_whole_size_max))) {
    if (frame_size_ > whole_size_max)
      return fail(
          fmt::format("a response of {} bytes, more than the {} that can be rewritten", frame_size_, whole_size_max));
    if (rest.size() >= frame_size_) return rewrite_whole(rest.first(frame_size_), out, true);
    part_ = Part::whole;
    charge_.set(2 * frame_size_);  // as it comes, and as it will be
    frame_.reserve(frame_size_);
    return Status::none;
  }

  auto visitors = find_visitors();
  if (has_edits) visitors.add(*rewriters_.front(), {codec::Role::endpoints});
  part_ = visitors.roles().empty() ? Part::pass : Part::walk;
  if (part_ == Part::pass) return Status::none;
  begin_walk(frame_size_, visitors);
  consume(rest.first(sizeof(ResponseHead)), out);
  return Status::none;
}

void ResponseStream::begin_walk(std::uint64_t frame_size, const Visitors& visitors) {
  if (!walk_) walk_ = std::make_unique<MessageWalk>(Direction::response);
  walk_->begin(*api_, pending_->version, frame_size - sizeof(ResponseHead), visitors);
}

ResponseStream::Status ResponseStream::read_whole(Bytes rest, Sink& out) {
  const auto count = std::min<std::uint64_t>(frame_left_, rest.size());
  frame_.insert(frame_.end(), rest.begin(), rest.begin() + static_cast<std::ptrdiff_t>(count));
  consumed_ += count;
  frame_left_ -= count;
  if (frame_left_ > 0) return Status::more;
  const auto step = rewrite_whole(frame_, out, false);
  frame_ = std::vector<std::byte>();  // `= {}` would keep the memory
  charge_.set(0);
  return step;
}

ResponseStream::Status ResponseStream::rewrite_whole(Bytes frame, Sink& out, bool is_window) {
  WholeResponse response(frame);
  if (!pending_->refusable.empty() || !pending_->emptied.empty())
    if (const auto error = unify_refusals(frame, *pending_, setup_.observer)) return fail(error.message());
  if (is_produce(*pending_)) {
    const auto retriable = read_produce_errors(frame, *pending_, setup_.observer);
    if (!pending_->is_own) setup_.in_flight.order.note_response(pending_->copies, retriable, ready_at);
  }
  if (needs_edits())
    for (auto* rewriter : rewriters_)
      if (const auto error = rewriter != nullptr ? rewriter->edit(*api_, *pending_, response) : codec::ErrorCode())
        return fail(error.message());
  if (const auto visitors = find_visitors(); !visitors.roles().empty()) {
    begin_walk(response.frame().size(), visitors);
    if (walk_->take(response.frame().subspan(sizeof(ResponseHead))).status != Status::none)
      return fail(walk_->problem());
  }

  if (is_window) {
    consumed_ += frame.size();
    frame_left_ = 0;
  }
  if (pending_->is_own) {
    // It goes no further.
  } else if (is_window && !response.is_replaced()) {
    out.add(frame);
  } else {
    out.add_copy(response.frame());
  }
  end_frame(out);
  return Status::none;
}

ResponseStream::Status ResponseStream::walk(Bytes rest, Sink& out) {
  const auto turn = walk_->take(rest);
  consume(rest.first(turn.consumed), out);
  if (turn.status == Status::fault) return fail(walk_->problem());
  if (turn.status == Status::none) end_frame(out);
  return turn.status;
}

ResponseStream::Status ResponseStream::pass(Bytes rest, Sink& out) {
  consume(rest.first(std::min<std::uint64_t>(frame_left_, rest.size())), out);
  if (frame_left_ > 0) return Status::more;
  end_frame(out);
  return Status::none;
}

void ResponseStream::end_frame(Sink& out) {
  part_ = Part::head;
  if (!pending_->is_token && !pending_->is_own) setup_.observer.on_response(pending_->size + frame_size_);
  pending_.reset();
  answer_local(out);
}

void ResponseStream::consume(Bytes bytes, Sink& out) {
  if (!bytes.empty()) out.add(bytes);
  consumed_ += bytes.size();
  frame_left_ -= bytes.size();
}

ResponseStream::Status ResponseStream::fail(std::string reason) {
  fault_ = {.reason = std::move(reason), .offset = frame_size_ - frame_left_};
  if (!pending_ && !setup_.in_flight.empty()) pending_ = setup_.in_flight.pop();
  if (pending_) {
    fault_.api_key = pending_->api_key;
    fault_.api_version = pending_->version;
    fault_.correlation_id = pending_->correlation_id;
  }
  return Status::fault;
}

}  // namespace proxy
