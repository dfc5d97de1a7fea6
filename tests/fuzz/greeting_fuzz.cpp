#include <algorithm>

#include "codec/api_names.hpp"
#include "proxy/kafka/identity/greeting.hpp"
#include "tests/fuzz/input.hpp"

namespace fuzz {
namespace {

using proxy::identity::Greeting;
using GreetingKind = Greeting::Step::Kind;

constexpr std::string_view known_password = "sesame";

struct Greeted {
  std::vector<GreetingKind> steps = {};
  std::size_t consumed = 0;
  std::string user = {};
  bool operator==(const Greeted&) const = default;
};

// As a session does it, with reads of `piece` bytes.
Greeted greet_in_pieces(Input input, std::size_t piece) {
  static const auto accounts =
      proxy::identity::sort_claims({{"billing", proxy::identity::Password::make("app", known_password)}}).accounts;
  Greeting greeting(accounts, "nonce");
  Greeted greeted;
  for (Bytes window;;) {
    const auto step = greeting.take(window);
    require(step.consumed <= window.size(), "no more is consumed than has come");
    const auto& response = step.response;
    require(response.empty() || response == framed(std::span(response).subspan(codec::frame_prefix_size)),
            "a response is one frame");
    require(step.user.empty() != (step.kind == GreetingKind::accept), "only an accepted client has a user");
    if (step.kind == GreetingKind::more) {
      require(window.size() < Greeting::frame_size_max, "less than the largest frame is kept");
      if (input.empty()) return greeted;
      const auto read = input.first(std::min(piece, input.size()));
      window.insert(window.end(), read.begin(), read.end());
      input = input.subspan(read.size());
      continue;
    }
    // This is the one step that makes a session ask a broker anything before a login.
    if (step.kind == GreetingKind::versions)
      require(step.head.api_key == codec::api("ApiVersions"), "only ApiVersions is asked");
    greeted.steps.push_back(step.kind);
    greeted.user = step.user;
    if (step.kind == GreetingKind::refuse) {
      require(greeting.take(window).kind == GreetingKind::refuse, "nothing follows a refusal");
      return greeted;
    }
    greeted.consumed += step.consumed;
    require(std::ssize(greeted.steps) <= Greeting::frames_max, "the frames before a login are few");
    if (step.kind == GreetingKind::accept) return greeted;
    window.erase(window.begin(), window.begin() + static_cast<std::ptrdiff_t>(step.consumed));
  }
}

}  // namespace

// Input: the size of a read, and then all that a client sends. SCRAM's salt is random, so only PLAIN can succeed.
void greeting(Input input) {
  const std::size_t piece = 1U + take_byte(input);
  const auto greeted = greet_in_pieces(input, piece);
  require(greeted == greet_in_pieces(input, input.size()), "where the reads end changes nothing");
  const std::string_view read(reinterpret_cast<const char*>(input.data()), greeted.consumed);
  const auto credentials = std::string("\0app\0", 5) + std::string(known_password);
  require(greeted.user.empty() || read.contains(credentials), "only the password admits a client");
}

}  // namespace fuzz
