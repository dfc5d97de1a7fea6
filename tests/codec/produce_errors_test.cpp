#include "codec/produce_errors.hpp"

#include "codec/messages.hpp"
#include "codec/walk.hpp"
#include "codec/writer.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/encoder.hpp"

namespace codec::produce_errors_test {
namespace {

using Found = std::vector<std::tuple<std::vector<std::byte>, std::int32_t, Code>>;

Found scan(std::span<std::byte> frame, Version version) {
  Found found;
  ProduceErrors(frame, version).for_each([&](const ProduceError& error) {
    found.emplace_back(std::vector(error.topic.begin(), error.topic.end()), error.partition, error.code);
  });
  return found;
}

Found walk_errors(std::span<std::byte> frame, Version version) {
  Found found;
  std::vector<std::byte> topic;
  std::int32_t partition = 0;
  const auto see = [&](const Walker::Step& step, std::span<std::byte>) {
    if (step.role == Role::topic_name || step.role == Role::topic_id)
      topic.assign(step.value.begin(), step.value.end());
    if (step.role == Role::partition) partition = load<boost::endian::big_int32_t>(step.value);
    if (step.role == Role::error_code && load_code(step.value) != Code::none)
      found.emplace_back(topic, partition, load_code(step.value));
    return ErrorCode();
  };
  const Roles roles{Role::topic_name, Role::topic_id, Role::partition, Role::error_code};
  REQUIRE(!walk_response(frame, *find_api(produce::response.api_key), version, roles, see));
  return found;
}

}  // namespace

TEST_CASE("the errors of a Produce response are those that the walker finds, and of a cut one the first of them") {
  std::size_t errors = 0;
  for (Version version = 0; version <= produce::response.versions.last; ++version)
    for (std::uint64_t seed = 0; seed < 40; ++seed) {
      CAPTURE(version, seed);
      const auto body = support::encode_random(produce::response, version, seed).bytes;
      auto frame = Writer(version >= 9).integer(std::int32_t{7}).no_tags().raw(body).frame();
      const auto expected = walk_errors(frame, version);
      REQUIRE(scan(frame, version) == expected);
      const auto first = scan(std::span(frame).first(frame.size() / 2), version);
      REQUIRE(std::ranges::mismatch(first, expected).in1 == first.end());
      errors += expected.size();
    }
  CHECK(errors > 100);
}

}  // namespace codec::produce_errors_test
