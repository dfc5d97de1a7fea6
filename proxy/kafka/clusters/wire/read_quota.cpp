#include "proxy/kafka/clusters/wire/read_quota.hpp"

#include "proxy/base/log.hpp"
#include "proxy/kafka/clusters/wire/api.hpp"

namespace proxy::kafka {

using namespace std::chrono_literals;

bool ReadQuota::note_response(const codec::MessageValue& response, std::size_t received, std::size_t requested) {
  const auto pause = throttle_time_of(response);
  if (pause <= 0ms || !response["Responses"].elements.empty()) {
    if (2 * received >= size_max_) size_max_ = std::min(2 * size_max_, unlimited);
    return false;
  }
  size_max_ = std::max(fit(requested) / 4, size_min);
  budget_.note_throttled(pause);
  if (scheduler_.now() >= next_warning_) {
    next_warning_ = scheduler_.now() + 5min;
    log::warn(refusal().what());
  }
  return true;
}

Error ReadQuota::refusal() const {
  return {Code::no_response, "a quota at broker " + broker_ +
                                 " drops Fetch responses. Raise consumer_byte_rate or request_percentage for this "
                                 "user or client ID"};
}

}  // namespace proxy::kafka
