#pragma once
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "codec/cursor.hpp"
#include "codec/frame.hpp"
#include "proxy/kafka/identity/sasl_server.hpp"

namespace proxy::identity {

// The frames of a client up to the end of its one attempt to log in. None of their bytes goes on to a broker.
class Greeting {
 public:
  static constexpr int frames_max = 6;
  static constexpr std::size_t frame_size_max = 4096;  // with its size field

  struct Step {
    enum class Kind {
      more,      // the frame is incomplete
      versions,  // it is ApiVersions, for the caller to respond to
      respond,
      accept,  // send the response; the frames behind this one are the user's
      refuse,  // send the response, if there is one, and close
    };

    Kind kind = Kind::more;
    std::size_t consumed = 0;
    codec::RequestHead head = {};                   // of `versions`
    std::vector<std::byte> response = {};           // a whole frame
    std::string user = {};                          // of `accept`
    std::shared_ptr<const Password> password = {};  // likewise
    std::string reason = {};                        // of `refuse`, for the log
  };

  // See SaslServer.
  Greeting(const Accounts& accounts, std::string nonce) : accounts_(accounts), nonce_(std::move(nonce)) {}

  // Takes the first frame of `bytes`. After `accept` or `refuse`, it refuses everything.
  Step take(std::span<std::byte> bytes);
  // Some clients take a connection that closes now for a wrong password.
  bool has_begun_login() const { return stage_ != Stage::handshake; }

 private:
  enum class Stage { handshake, requests, bare_tokens, ended };

  Step take_frame(std::span<std::byte> frame);
  Step take_handshake(const codec::RequestHead& head, codec::Cursor& in);
  static Step take_authenticate(const codec::RequestHead& head, codec::Cursor& in, SaslServer& server);

  const Accounts& accounts_;
  std::string nonce_;
  Stage stage_ = Stage::handshake;
  int frames_ = 0;
  std::optional<SaslServer> server_;  // after the handshake
};

}  // namespace proxy::identity
