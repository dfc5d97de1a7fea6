#pragma once
#include "proxy/app/console/verdict/verdict.hpp"

namespace proxy {

// Gives `status` and `verify` real connections, client files and the standard streams.
class WireEnvironment final : public verdict::Environment {
 public:
  std::vector<verdict::Job> resolve(const verdict::Job& job) override;
  std::unique_ptr<verdict::Connections> connect(verdict::Job& job) override;
  void write(const std::string& text) override;
  void write_error(const std::string& message) override;
};

}  // namespace proxy
