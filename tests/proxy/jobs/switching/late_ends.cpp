#include "tests/proxy/jobs/switching/late_ends.hpp"

#include <algorithm>

#include "codec/frame.hpp"
#include "tests/memory/wire/messages.hpp"
#include "tests/proxy/jobs/switching/listener.hpp"

namespace switch_simulation {

void LateEnds::note_delay(std::span<const std::byte> frames, memory::Time arrival) {
  constexpr codec::Version raises_epoch = 5;
  while (frames.size() >= sizeof(codec::RequestHead)) {
    const std::size_t size = codec::frame_prefix_size + codec::load<boost::endian::big_uint32_t>(frames);
    if (size > frames.size()) return;
    const auto request = wire::Message::read_request({frames.data(), frames.data() + size});
    if (request.key == wire::ApiKey::end_txn && request.version < raises_epoch)
      delayed_.push_back({std::string(request["TransactionalId"].text()), arrival});
    frames = frames.subspan(size);
  }
}

void LateEnds::note_response(const std::string& id, memory::Time now) {
  for (auto& one : delayed_) one.is_overtaken |= one.id == id && now < one.arrival;
}

bool LateEnds::has_arrived(const std::string& id, memory::Time from, memory::Time to) const {
  return std::ranges::any_of(delayed_, [&](const Delayed& one) {
    return one.is_overtaken && one.id == id && one.arrival >= from && one.arrival <= to;
  });
}

}  // namespace switch_simulation
