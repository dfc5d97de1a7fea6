#pragma once
#include <stdexcept>
#include <string>
#include <string_view>

#include "codec/error_codes.hpp"
#include "proxy/base/failure_cause.hpp"

namespace proxy::kafka {

using Code = codec::Code;

// A failed request. Once it leaves the Client, its message names the API, the cluster and any missing ACL.
class Error : public std::runtime_error {
 public:
  Error(Code code, const std::string& message, FailureCause cause = FailureCause::other)
      : std::runtime_error(message), code_(code), cause_(cause) {}

  Code code() const { return code_; }
  // Why the connection failed, if it did.
  FailureCause cause() const { return cause_; }
  bool is_authorization_failure() const;
  // Whether the same request may succeed without anybody changing a setting or a permission.
  bool is_retriable() const;
  // Whether the broker does not do such a thing, at all or for this topic.
  bool is_unsupported() const;

 private:
  Code code_;
  FailureCause cause_;
};

// The error that a broker's code and optional message stand for.
Error broker_error(Code code, std::string_view message = {});

Error wrong_cluster(const std::string& address, const std::string& actual_id, const std::string& expected_id);

// For a write whose guard no longer holds.
Error not_sent();

}  // namespace proxy::kafka
