#include "proxy/mirror/model/copy_speed.hpp"

#include <algorithm>

namespace proxy {

void CopySpeed::add(const Sample& sample) {
  samples_.push_back(sample);
  while (samples_.size() > 2 && sample.at - samples_.front().at > over_) samples_.pop_front();
}

double CopySpeed::rate_of(std::uint64_t Sample::* total) const {
  if (samples_.size() < 2) return 0;
  const auto &first = samples_.front(), &last = samples_.back();
  if (last.*total < first.*total) return 0;  // partitions were handed over
  return static_cast<double>(last.*total - first.*total) / std::chrono::duration<double>(last.at - first.at).count();
}

CopySpeed::Outlook CopySpeed::outlook() const {
  using enum Outlook::Kind;
  if (samples_.empty() || !samples_.back().lag) return {};
  const auto& last = samples_.back();
  const auto lag = static_cast<double>(*last.lag);
  // A copy that follows a busy source always lacks the last moment's records.
  if (lag <= rate_of(&Sample::offsets)) return {caught_up};
  const auto& first = *std::ranges::find_if(samples_, [](const Sample& one) { return one.lag.has_value(); });
  const auto gained = static_cast<double>(*first.lag) - lag;
  if (gained <= 0) return {gained < 0 ? growing : unknown};
  return {shrinking, lag / gained * std::chrono::duration<double>(last.at - first.at).count()};
}

}  // namespace proxy
