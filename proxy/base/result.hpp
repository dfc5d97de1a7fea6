#pragma once
#include <fmt/format.h>

#include <boost/system/result.hpp>
#include <string>
#include <utility>

#include "proxy/base/failure_cause.hpp"

namespace proxy {

// Why something cannot be done, as a sentence for people: what is wrong, where, and what mends it.
struct Failure {
  std::string reason;
  FailureCause cause = FailureCause::other;
};

template <typename... Arguments>
Failure failure(fmt::format_string<Arguments...> sentence, Arguments&&... arguments) {
  return {fmt::format(sentence, std::forward<Arguments>(arguments)...)};
}

// What functions of proxy/ return that can fail. (Sockets and codec/ tell error codes in the same way.)
template <typename T = void>
using Result = boost::system::result<T, Failure>;

}  // namespace proxy
