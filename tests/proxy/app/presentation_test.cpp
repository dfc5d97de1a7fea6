#include "proxy/app/console/text/presentation.hpp"
#include "tests/support/catch.hpp"

namespace proxy::presentation_test {

TEST_CASE("text is wrapped at spaces, and is printable") {
  CHECK(wrap_text("- ", "one two three", 9) == "- one two\n  three\n");
  CHECK(wrap_text("", "a ääää b", 5) == "a\nääää\nb\n");
  CHECK(wrap_text("", "\x1b[2J") == "\\x1b[2J\n");
  CHECK(count_text(1'234'567, 7) == "1234567");
  CHECK(count_text(1'234'567, 6) == "1234k");
}

TEST_CASE("no command is wrapped, also with backticks in a name") {
  for (const std::string command : {"`mirrorpid groups move --merge eu --groups 'a` b' --back`.",
                                    "mirrorpid position set --config a.yaml orders:0@5", "kafka-topics.sh --alter a b"})
    CHECK(wrap_text("", "for group a`b, run " + command, 20) == "for group a`b, run\n" + command + "\n");
}

}  // namespace proxy::presentation_test
