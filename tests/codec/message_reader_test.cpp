#include "codec/message_reader.hpp"

#include "codec/writer.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/encoder.hpp"

namespace codec {

TEST_CASE("every message is read to its end, and is refused when its last byte is missing") {
  for (const auto* message : support::all_messages())
    for (auto version = message->versions.first; version <= message->versions.last; ++version)
      for (std::uint64_t seed = 0; seed < 10; ++seed) {
        CAPTURE(message->name, version, seed);
        auto encoded = support::encode_random(*message, version, seed).bytes;
        Cursor in(encoded);
        REQUIRE(read_message(*message, version, in).has_value());
        REQUIRE(in.remaining() == 0);
        if (encoded.empty()) continue;
        encoded.pop_back();
        Cursor cut(encoded);
        REQUIRE(read_message(*message, version, cut).has_error());
      }
}

TEST_CASE("fields are found by their names, and those that a version does not have are empty") {
  Writer out(false);
  out.integer(std::int16_t{0}).array(1).integer(std::int16_t{3}).integer(std::int16_t{1}).integer(std::int16_t{12});
  Cursor in(out.data());
  const auto fields = read_message(api_versions::response, 0, in).value();
  REQUIRE(fields["ApiKeys"].elements.size() == 1);
  CHECK(fields["ApiKeys"].elements[0]["MaxVersion"].number == 12);
  CHECK(fields["ThrottleTimeMs"].number == 0);
  CHECK(fields["SupportedFeatures"].elements.empty());
  CHECK_THROWS_AS(fields["ErorCode"], std::logic_error);
  CHECK_THROWS_AS(fields["MaxVersion"], std::logic_error);  // it is a field of another struct
}

}  // namespace codec
