#include "tests/memory/subscription.hpp"

#include "codec/cursor.hpp"
#include "codec/writer.hpp"

namespace memory {

Subscription Subscription::parse(std::string bytes) {
  codec::Cursor in(std::as_writable_bytes(std::span(bytes)));
  in.take(sizeof(std::int16_t) + sizeof(std::int32_t));  // the version, and one topic
  const auto name = in.take(in.integer<std::uint16_t>());
  Subscription read{{reinterpret_cast<const char*>(name.data()), name.size()}};
  in.take(2 * sizeof(std::int32_t) + sizeof(std::int16_t) + name.size());  // no user data, and the topic again
  for (auto left = in.integer<std::int32_t>(); left > 0 && in.good(); --left)
    read.owned.insert(in.integer<std::int32_t>());
  return read;
}

std::string Subscription::serialize() const {
  codec::Writer out(false);
  out.integer(std::int16_t{1}).array(1).string(topic).null_array().array(1).string(topic).array(owned.size());
  for (const auto partition : owned) out.integer(partition);
  return {reinterpret_cast<const char*>(out.data().data()), out.data().size()};
}

}  // namespace memory
