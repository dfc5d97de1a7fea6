#include "codec/api_names.hpp"

#include "codec/messages.hpp"
#include "tests/support/catch.hpp"

namespace codec {

TEST_CASE("an API that the proxy knows has the name that Kafka gives it") {
  for (const auto& api : apis) {
    CHECK(api_name(api.key) == api.name);
    CHECK(api_key(api.name) == api.key);
  }
}

TEST_CASE("a key follows from the name of an API or of its message") {
  STATIC_REQUIRE(api("Produce") == 0);
  STATIC_REQUIRE(api("UnregisterController") == 94);
  STATIC_REQUIRE(api_key_of_message("FetchRequest") == 1);
  STATIC_REQUIRE(api_key_of_message("FetchSnapshotResponse") == 59);
}

TEST_CASE("an API without a name is called by its key") {
  CHECK(api_name(-1) == "-1");
  CHECK(api_name(999) == "999");
  CHECK_FALSE(api_key("deletetopics"));
}

}  // namespace codec
