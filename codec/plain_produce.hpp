#pragma once
#include "codec/messages.hpp"
#include "codec/walker.hpp"

namespace codec {

// Reads a Produce request that lies whole in one window, from its client id on, as nearly every small one does. A
// Walker takes twenty steps for such a request, which cost more than all its batches.
//
// A request is *plain* if it is well formed, and has no tagged field, no null where an array, a topic or records
// belong, and no byte behind its last field. Anything else is left to the Walker, which therefore decides every error.
class PlainProduce {
 public:
  PlainProduce(std::span<std::byte> request, Version version)
      : in_(request), version_(version), is_flexible_(produce::request.is_flexible(version)) {}

  // Calls `on_field(step)` for a transactional id that is not null, the acks and each topic, and `on_records(partition,
  // records)`. False: one of them has returned false, or the request turns out not to be plain.
  template <typename OnField, typename OnRecords>
  bool read(const OnField& on_field, const OnRecords& on_records) {
    skip_nullable(in_.integer<std::int16_t>());  // the client id
    end_struct();
    if (version_ >= 3 && !read_transactional_id(on_field)) return false;
    const auto acks = in_.take(2);
    in_.take(4);
    auto topics = required(length<std::int32_t>());
    if (!in_.good() || !on_field(Walker::Step{Walker::Step::Kind::field, Role::acks, acks, acks, 2})) return false;
    for (; topics > 0; --topics) {
      const auto topic = read_topic();
      auto partitions = required(length<std::int32_t>());
      if (!in_.good() || topic.size > Walker::value_size_max || !on_field(topic)) return false;
      for (; partitions > 0; --partitions) {
        const auto partition = in_.integer<std::int32_t>();
        const auto records = read_records();
        if (!in_.good() || !on_records(partition, records)) return false;
        end_struct();
      }
      end_struct();
    }
    end_struct();
    return in_.good() && in_.remaining() == 0;
  }

  // Where read() has failed because the window ends inside a partition's records.
  struct CutRecords {
    std::span<std::byte> arrived;
    std::size_t size = 0;
  };
  const CutRecords& cut_records() const { return cut_records_; }

 private:
  // -1: null.
  template <typename Classic>
  std::int64_t length() {
    return is_flexible_ ? std::int64_t{in_.unsigned_varint()} - 1 : in_.integer<Classic>();
  }
  std::uint32_t required(std::int64_t size) {
    if (size >= 0) return static_cast<std::uint32_t>(size);
    in_.fail(Cursor::Status::malformed);
    return 0;
  }
  void skip_nullable(std::int64_t size) { in_.take(required(size == -1 ? 0 : size)); }
  void end_struct() {
    if (is_flexible_ && in_.integer<std::uint8_t>() != 0) in_.fail(Cursor::Status::malformed);
  }
  template <typename OnField>
  bool read_transactional_id(const OnField& on_field) {
    const auto begin = in_.position();
    const auto nullable = length<std::int16_t>();
    if (nullable == -1) return true;
    const auto size = required(nullable);
    const auto value = in_.take(size);
    return in_.good() && size <= Walker::value_size_max &&
           on_field(Walker::Step{Walker::Step::Kind::field, Role::transactional_id, value, in_.since(begin), size});
  }
  std::span<std::byte> read_records() {
    const auto size = required(length<std::int32_t>());
    if (size > in_.remaining()) [[unlikely]]
      cut_records_ = {in_.take(in_.remaining()), size};
    return in_.take(size);
  }
  Walker::Step read_topic() {
    const bool is_id = version_ >= 13;
    const auto begin = in_.position();
    const std::uint32_t size = is_id ? 16 : required(length<std::int16_t>());
    const auto value = in_.take(size);
    return {Walker::Step::Kind::field, is_id ? Role::topic_id : Role::topic_name, value, in_.since(begin), size};
  }

  Cursor in_;
  Version version_;
  bool is_flexible_;
  CutRecords cut_records_;
};

static_assert(produce::request.versions.last == 13, "compare PlainProduce with the new version's fields");

}  // namespace codec
