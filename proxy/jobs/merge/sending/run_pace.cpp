#include "proxy/jobs/merge/sending/run_pace.hpp"

#include <algorithm>

namespace proxy {

using namespace std::chrono_literals;

std::size_t RunPace::scale() const {
  constexpr std::int64_t scale_max = 16;
  return static_cast<std::size_t>(std::clamp<std::int64_t>(round_trip() / 5ms, 1, scale_max));
}

std::size_t RunPace::fetch_size() const {
  constexpr std::size_t ahead = 8;  // the fetch is for the run after the next, which can be that much longer
  return scale() == 1 ? 0 : std::min(limit().size, ahead * length_max_ * batch_size_);
}

void RunPace::note_run(const Run& run, std::size_t length_max) {
  constexpr double growth_max = 8;
  batch_size_ = run.size / run.length;
  const auto target = std::clamp<Duration>(6 * round_trip(), 500ms, 2s);
  const auto work = std::max<Duration>(run.duration - round_trip(), 1ms);
  if (work > 2 * target) {
    length_max_ = std::max<std::size_t>(run.length / 2, 1);
    return;
  }
  const auto growth = std::min(std::chrono::duration<double>(target) / work, growth_max);
  const auto fitting = static_cast<std::size_t>(static_cast<double>(run.length) * growth);
  length_max_ = std::min(std::max(fitting, length_max), near_length_max * scale());
}

}  // namespace proxy
