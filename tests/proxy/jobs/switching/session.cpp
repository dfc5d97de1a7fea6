#include "tests/proxy/jobs/switching/session.hpp"

#include "codec/api_names.hpp"
#include "codec/frame.hpp"
#include "codec/switch_apis.hpp"
#include "proxy/relay/filters/switch/held_produces.hpp"
#include "tests/memory/wire/front.hpp"

namespace switch_simulation {

using namespace std::chrono_literals;

SimulatedSession::SimulatedSession(SessionContext& context, std::unique_ptr<wire::Socket> client, std::uint16_t port)
    : context_(context),
      clock_(context.world.clock),
      port_(port),
      cluster_(*context.clusters.at(context.orders->site)),
      view_(context.orders->view),
      tenure_(context.orders->tenure),
      client_(std::move(client)),
      pipeline_({.mapper = context.mapper,
                 .advertise = context.advertise,
                 .in_flight = in_flight_,
                 .observer = *this,
                 .frame_size_max = 1 << 20,
                 .apis = codec::switch_apis,
                 .gate = context.gate,
                 .paused = &context.paused,
                 .groups = &context.groups,
                 .clock = &context.host_clock},
                &view_, &context.usage),
      running_(run()) {}

void SimulatedSession::follow_context() {
  if (is_closed()) return;
  // Requests that have passed the lease check reach the broker only when the process thaws, however late that is.
  if (broker_) broker_->set_stalled(context_.is_frozen);
  woken_.notify();
}

bool SimulatedSession::become_quiet(bool may_wait) {
  if (is_closed() || !broker_) return true;
  const auto step = proxy::gate::hold_step(in_flight_, !pipeline_.requests.is_at_frame_boundary(), may_wait);
  if (step == proxy::gate::HoldStep::close) dismiss();
  return step != proxy::gate::HoldStep::wait;
}

Async<> SimulatedSession::run() {
  client_->notify(woken_);
  while (!is_closed()) {
    co_await clock_.wait(woken_, next_event());
    if (!is_closed() && !context_.is_frozen) relay();
  }
}

memory::Time SimulatedSession::next_event() const {
  if (context_.is_frozen) return memory::Time::max();
  if (context_.has_lost_lease()) return clock_.now();
  const memory::Time lease_end(context_.orders->lease_end);
  if (!context_.has_lease()) return lease_end + proxy::gate::lapse_hold_max;
  const bool has_local = !in_flight_.empty() && in_flight_.front().is_local;
  return std::min({lease_end, client_->next_arrival(), broker_ ? broker_->next_arrival() : memory::Time::max(),
                   has_local ? next_tick_ : memory::Time::max()});
}

void SimulatedSession::relay() {
  if (context_.has_lost_lease() || context_.orders->tenure != tenure_) {
    ++context_.cut_connections;
    return dismiss();
  }
  if (!context_.has_lease()) return;
  if (!broker_ && client_->input().empty() && !client_->has_ended()) return;
  if (!broker_ && !dial_broker()) return close();

  const auto turn = pipeline_.responses.take(broker_->input(), *client_);
  broker_->consume(turn.consumed);
  check(turn, pipeline_.responses.fault());
  if (broker_->has_ended() && turn.status != proxy::StreamStatus::full) return close();

  using EmptyFetches = proxy::ResponseStream::EmptyFetches;
  const bool is_tick = std::exchange(next_tick_, clock_.next_tick(250ms)) <= clock_.now();
  pipeline_.responses.answer_local(*client_, is_tick ? EmptyFetches::due : EmptyFetches::delayed);
  relay_requests();
  if (!is_closed() && client_->has_ended()) close();
}

// After a switch, the port of a node that the active cluster lacks leads to a bootstrap server.
bool SimulatedSession::dial_broker() {
  auto nodes = cluster_.nodes();
  if (const std::int32_t node = port_ - first_node_port; std::ranges::count(nodes, node) > 0)
    nodes = std::vector{node};
  else if (port_ != bootstrap_port && view_.translation->term() == mapping::Term())
    return false;
  else if (port_ != bootstrap_port)
    pipeline_.requests.refuse_joins();
  for (const auto node : nodes) {
    broker_address_ = cluster_.address(node);
    broker_ = wire::connect(context_.world.network, broker_address_, proxied_user);
    if (!broker_) continue;
    broker_->notify(woken_);
    return true;
  }
  return false;
}

void SimulatedSession::relay_requests() {
  using memory::Fault;
  const auto window = client_->input();
  if (window.size() < sizeof(codec::RequestHead) || pipeline_.requests.is_held()) return;
  const auto fault = draw_fault(codec::load<codec::RequestHead>(window).api_key);
  if (fault == Fault::unreachable || fault == Fault::lose_request) return close();
  if (fault == Fault::delay) {
    constexpr auto delay = 1500ms;
    broker_->delay(delay);
    delayed_until_ = clock_.now() + delay;
  }
  // If the client has given up already, the instance has made the request late, and not the network.
  const bool is_delayed = clock_.now() < delayed_until_ && !client_->has_ended();
  const auto original = is_delayed ? memory::Bytes(window.begin(), window.end()) : memory::Bytes();
  const auto turn = pipeline_.requests.take(window, *broker_);
  if (is_delayed) context_.oracle.late_ends.note_delay(std::span(original).first(turn.consumed), delayed_until_);
  client_->consume(turn.consumed);
  check(turn, pipeline_.requests.fault());
  pipeline_.responses.answer_local(*client_);
  if (turn.consumed > 0 && context_.gate >= proxy::Gate::settling) woken_.notify();  // a withheld response has to leave
  if (fault == Fault::lose_response) close();
}

memory::Fault SimulatedSession::draw_fault(std::int16_t api_key) const {
  const bool is_last_produce = api_key == codec::produce::request.api_key && context_.gate == proxy::Gate::draining;
  if (is_last_produce && context_.loses_last_responses && clock_.random() % 2 == 0) return memory::Fault::lose_response;
  return context_.faults.decide ? context_.faults.decide(broker_address_, codec::api_name(api_key))
                                : memory::Fault::none;
}

void SimulatedSession::check(proxy::StreamTurn turn, const proxy::Fault& fault) {
  if (turn.status == proxy::StreamStatus::fault)
    context_.oracle.report("a stream has refused a frame: " + fault.reason);
}

void SimulatedSession::dismiss() {
  if (broker_) pipeline_.responses.end_rebalance(*client_, pipeline_.requests.held_request());
  if (broker_ && pipeline_.responses.may_refuse_produce(pipeline_.requests.held_request()))
    proxy::HeldProduces().take(client_->input(), *client_);
  close();
}

void SimulatedSession::close() {
  client_.reset();
  broker_.reset();
  woken_.notify();
}

void SimulatedSession::on_answer(const proxy::PendingResponse& request) {
  if (request.api_key == codec::produce::request.api_key)
    context_.oracle.note_produce_response(view_.translation->term());
}

}  // namespace switch_simulation
