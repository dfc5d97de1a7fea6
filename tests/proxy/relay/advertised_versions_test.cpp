#include <ranges>
#include <vector>

#include "codec/api_names.hpp"
#include "codec/api_versions.hpp"
#include "codec/login_apis.hpp"
#include "codec/request_peek.hpp"
#include "codec/switch_apis.hpp"
#include "codec/writer.hpp"
#include "proxy/kafka/identity/greeting.hpp"
#include "proxy/relay/filters/switch/gate_rules.hpp"
#include "proxy/relay/filters/switch/group_rewriter.hpp"
#include "tests/support/catch.hpp"

// The proxy must not advertise a version whose layout it does not know, if it reads or answers that API. These tests
// try every API key, so that they also notice one that the code begins to read later.
namespace proxy::advertised_versions_test {
namespace {

constexpr std::int16_t future_version = 99;

auto all_keys() {
  return std::views::iota(std::int16_t{0}, static_cast<std::int16_t>(codec::api_names.size()));
}

// The highest version that a client is told of, if the broker has the future one.
std::int16_t advertised(const codec::ApiTable& table, std::int16_t key) {
  codec::Writer out(false);
  out.integer(7).integer(std::int16_t{0}).array(1).integer(key).integer(std::int16_t{0}).integer(future_version);
  auto frame = out.frame();
  REQUIRE(codec::clamp_api_versions(frame, 0, {}, table).has_value());
  return codec::load<boost::endian::big_int16_t>(std::span(frame).last(2));
}

codec::Writer request(std::int16_t key, std::int16_t version) {
  codec::Writer out(false);
  out.integer(key).integer(version).integer(7).classic_string("app");
  return out;
}

bool is_answered(std::int16_t key, std::int16_t version, bool is_after_handshake) {
  const identity::Accounts nobody;
  identity::Greeting greeting(nobody, "nonce");
  auto handshake = request(codec::api("SaslHandshake"), 1).string("PLAIN").frame();
  if (is_after_handshake) greeting.take(handshake);
  auto frame = request(key, version).string("PLAIN").frame();
  return !greeting.take(frame).reason.contains("before a login");
}

}  // namespace

TEST_CASE("a listener with identify answers the highest version that it advertises of each API of a login") {
  int answered = 0;
  for (const auto key : all_keys())
    for (const bool is_after_handshake : {false, true}) {
      if (!is_answered(key, 0, is_after_handshake)) continue;
      CAPTURE(codec::api_name(key));
      ++answered;
      for (const auto* table : {&codec::identify_apis, &codec::switch_apis}) {
        CHECK(advertised(*table, key) < future_version);
        CHECK(is_answered(key, advertised(*table, key), is_after_handshake));
      }
    }
  CHECK(answered == 3);
}

TEST_CASE("a listener with switch caps each API whose requests it reads or answers") {
  int read = 0;
  for (const auto key : all_keys()) {
    CAPTURE(codec::api_name(key));
    // No tagged fields, and then bytes that make a string of one character wherever a field begins.
    auto frame = request(key, future_version).integer(std::int8_t{0}).raw(std::vector(64, std::byte{2})).frame();
    const auto sender = codec::peek_sender(frame);
    if (sender.group_id.empty() && sender.transactional_id.empty() && !GroupRewriter::needs_prefix(key) &&
        !gate::empties_fetch(Gate::quiet, key))
      continue;
    ++read;
    CHECK(advertised(codec::switch_apis, key) < future_version);
  }
  CHECK(read == 10);
}

}  // namespace proxy::advertised_versions_test
