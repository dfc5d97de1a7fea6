#include "proxy/kafka/identity/greeting.hpp"

#include <algorithm>
#include <utility>

#include "codec/api_names.hpp"
#include "codec/login_apis.hpp"
#include "codec/request_peek.hpp"
#include "codec/writer.hpp"

namespace proxy::identity {
namespace {

using Step = Greeting::Step;
using Kind = Step::Kind;

// One text for every refusal, so that it shows no name's existence.
constexpr std::string_view refusal_text = "Authentication failed: invalid user name or password";

Step turn_away(std::string reason) {
  return {.kind = Kind::refuse, .reason = std::move(reason)};
}

std::string_view text_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

Step step_for(const SaslServer::Reply& reply, std::vector<std::byte> response) {
  using enum SaslServer::Reply::Verdict;
  const auto kind = reply.verdict == accepted ? Kind::accept : reply.verdict == open ? Kind::respond : Kind::refuse;
  return {.kind = kind,
          .response = std::move(response),
          .user = reply.user,
          .password = reply.password,
          .reason = reply.reason};
}

// After SaslHandshake version 0, tokens have no Kafka header, and a refusal has no response.
Step take_bare_token(std::span<const std::byte> frame, SaslServer& server) {
  const auto reply = server.take(text_of(frame.subspan(codec::frame_prefix_size)));
  if (reply.verdict == SaslServer::Reply::Verdict::refused) return step_for(reply, {});
  return step_for(reply, codec::Writer(false).raw(std::as_bytes(std::span(reply.token))).frame());
}

}  // namespace

Step Greeting::take(std::span<std::byte> bytes) {
  if (stage_ == Stage::ended) return turn_away("its login has ended");
  if (bytes.size() < codec::frame_prefix_size) return {};
  const auto size = std::size_t{codec::load<boost::endian::big_uint32_t>(bytes)} + codec::frame_prefix_size;
  if (size <= frame_size_max && bytes.size() < size) return {};
  auto step = size > frame_size_max    ? turn_away("it sends a large frame before its login, or speaks TLS or HTTP")
              : ++frames_ > frames_max ? turn_away("it sends too many frames before its login")
                                       : take_frame(bytes.first(size));
  step.consumed = std::min(size, bytes.size());
  if (step.kind == Kind::accept || step.kind == Kind::refuse) stage_ = Stage::ended;
  return step;
}

Step Greeting::take_frame(std::span<std::byte> frame) {
  if (server_ && stage_ == Stage::bare_tokens) return take_bare_token(frame, *server_);
  if (frame.size() < sizeof(codec::RequestHead)) return turn_away("it does not speak Kafka");
  const auto head = codec::load<codec::RequestHead>(frame);
  codec::Cursor in(frame.subspan(sizeof head));
  codec::read_string(in, false);  // the client id
  const auto is = [&](std::int16_t key) {
    return head.api_key == key && codec::identify_apis.find(key)->served.contain(head.api_version);
  };
  if (!server_ && head.api_key == codec::api("ApiVersions") && head.api_version >= 0)
    return {.kind = Kind::versions, .head = head};
  if (!server_ && is(codec::api("SaslHandshake"))) return take_handshake(head, in);
  if (server_ && is(codec::api("SaslAuthenticate"))) return take_authenticate(head, in, *server_);
  return turn_away("it sends " + std::string(codec::api_name(head.api_key)) +
                   " before a login: check its security.protocol");
}

Step Greeting::take_handshake(const codec::RequestHead& head, codec::Cursor& in) {
  const auto mechanism = codec::read_string(in, false);
  const bool is_offered = std::ranges::contains(mechanisms, mechanism);
  codec::Writer out(false);
  out.integer(head.correlation_id.value());
  out.integer(codec::to_wire(is_offered ? codec::Code::none : codec::Code::unsupported_sasl_mechanism));
  out.array(mechanisms.size());
  for (const auto offered : mechanisms) out.string(offered);
  if (!is_offered)
    return {.kind = Kind::refuse, .response = out.frame(), .reason = "its mechanism is neither PLAIN nor SCRAM"};
  server_.emplace(accounts_, mechanism, nonce_);
  stage_ = head.api_version == 0 ? Stage::bare_tokens : Stage::requests;
  return {.kind = Kind::respond, .response = out.frame()};
}

// The response has no session lifetime, so the client never logs in again on this connection.
Step Greeting::take_authenticate(const codec::RequestHead& head, codec::Cursor& in, SaslServer& server) {
  const bool is_flexible = head.api_version >= 2;
  codec::skip_tags(in, is_flexible);
  const auto token = in.take(is_flexible ? in.unsigned_varint() - 1 : in.integer<std::uint32_t>());
  if (!in.good()) return turn_away("its SaslAuthenticate request is malformed");
  const auto reply = server.take(text_of(token));
  const bool is_refused = reply.verdict == SaslServer::Reply::Verdict::refused;
  codec::Writer out(is_flexible);
  out.integer(head.correlation_id.value()).no_tags();
  out.integer(codec::to_wire(is_refused ? codec::Code::sasl_authentication_failed : codec::Code::none));
  out.string(is_refused ? refusal_text : "").bytes(std::as_bytes(std::span(reply.token)));
  if (head.api_version >= 1) out.integer(std::int64_t{0});
  return step_for(reply, out.no_tags().frame());
}

}  // namespace proxy::identity
