#include "codec/walker.hpp"

#include <algorithm>
#include <cassert>

namespace codec {
namespace {

// 0 for the types whose size is on the wire.
constexpr std::uint32_t fixed_size(Type type) {
  switch (type) {
    case Type::int8: return 1;
    case Type::int16:
    case Type::uint16: return 2;
    case Type::int32: return 4;
    case Type::int64: return 8;
    case Type::uuid: return 16;
    default: return 0;
  }
}

}  // namespace

Walker::Walker(const Message& message, Version version, std::uint64_t size, Roles roles) {
  restart(message, version, size, roles);
}

Walker::Walker(std::span<const Field> rows, Version version, bool flexible, std::uint64_t size, Roles roles)
    : left_(size), roles_(roles), version_(version), flexible_(flexible) {
  levels_[depth_++] = {.fields = rows, .elements_left = 1};
}

void Walker::restart(const Message& message, Version version, std::uint64_t size, Roles roles) {
  assert(message.versions.contain(version));
  left_ = size;
  skip_left_ = 0;
  roles_ = roles;
  version_ = version;
  flexible_ = message.is_flexible(version);
  depth_ = 1;
  levels_[0] = {.fields = message.fields, .elements_left = 1, .has_tags = flexible_};
}

inline void Walker::require(Cursor& in, bool is_sane, Error error) {
  if (is_sane || !in.good()) return;
  error_ = error;
  in.fail(Cursor::Status::malformed);
}

// A null is as long as an empty value.
inline Walker::Length Walker::read_length(Cursor& in, Type type) {
  if (flexible_ && type != Type::classic_string) {
    const auto size_plus_one = in.unsigned_varint();
    if (size_plus_one == 0) return {0, true};
    return {size_plus_one - 1};
  }
  const bool is_short = type == Type::string || type == Type::classic_string;
  const std::int32_t size = is_short ? in.integer<std::int16_t>() : in.integer<std::int32_t>();
  require(in, size >= -1);
  if (size < 0) return {0, true};
  return {static_cast<std::uint32_t>(size)};
}

// Most fields have a fixed size and no role, so a run of them is passed over at once.
inline void Walker::skip_fixed_fields(Cursor& in, Level& level) {
  const auto room = std::min<std::uint64_t>(in.remaining(), left_);
  std::size_t size = 0;
  auto at = level.next_field;
  for (; at < level.fields.size(); ++at) {
    const Field& field = level.fields[at];
    if (!field.versions.contain(version_) || field.tag != untagged) continue;
    const auto fixed = fixed_size(field.type);
    if (fixed == 0 || roles_.contain(field.role) || size + fixed > room) break;
    size += fixed;
  }
  level.next_field = at;
  in.take(size);
  left_ -= size;
}

// With small requests, the calls between its parts would cost more than their work.
[[gnu::flatten]] Walker::Step Walker::next(Cursor& in) {
  for (;;) {
    const auto skipped = std::min<std::size_t>(skip_left_, in.remaining());
    in.take(skipped);
    skip_left_ -= static_cast<std::uint32_t>(skipped);
    left_ -= skipped;
    if (skip_left_ > 0) return {Step::Kind::need_more};
    if (depth_ == 0) return {Step::Kind::done};

    Level& level = levels_[depth_ - 1];
    skip_fixed_fields(in, level);

    // A step that does not fit into the window leaves no trace. (A copy of the cursor would cost more than most steps.)
    const auto begin = in.position();
    const Step step =
        level.next_field < level.fields.size() ? read_field(in, level.fields[level.next_field]) : leave_struct(in);
    const auto status = in.status();
    const auto consumed = in.position() - begin;
    if (status != Cursor::Status::good || consumed > left_) {
      in.go_back(begin);
      if (status == Cursor::Status::malformed) return {Step::Kind::malformed};
      if (in.remaining() >= left_) return malformed(Error::truncated);
      return {Step::Kind::need_more};
    }
    left_ -= consumed;
    if (step.kind == Step::Kind::records || step.kind == Step::Kind::tagged) left_ -= step.size;
    if (step.kind != Step::Kind::none) return step;
  }
}

inline Walker::Level* Walker::behind_records() {
  if (depth_ == 0 || skip_left_ > 0) return nullptr;
  Level& level = levels_[depth_ - 1];
  const bool is_behind = level.next_field > 0 && level.fields[level.next_field - 1].role == Role::records;
  return is_behind && !level.in_tags && level.elements_left >= 2 ? &level : nullptr;
}

inline Walker::Records Walker::take_records(Cursor& in, Level& level, Records records) {
  const auto length = read_length(in, Type::records);
  // Where the message ends with them next() says whether it may.
  if (!in.good() || length.is_null || in.position() + length.size >= left_) return {};
  --level.elements_left;
  left_ -= in.position() + length.size;
  records.consumed = in.position();
  records.size = length.size;
  return records;
}

[[gnu::flatten]] Walker::Records Walker::next_records(std::span<std::byte> window) {
  auto* level = behind_records();
  if (level == nullptr || level->fields.size() != 2 || level->fields[0].role != Role::partition) return {};
  Cursor in(window);
  if (level->has_tags && in.integer<std::uint8_t>() != 0) return {};
  return take_records(in, *level, {.partition = in.integer<std::int32_t>()});
}

[[gnu::flatten]] Walker::Records Walker::next_fetched(std::span<std::byte> window) {
  constexpr Version log_start_since = 5, read_replica_since = 11;
  auto* level = behind_records();
  if (level == nullptr || level->fields.size() < 3 || level->fields[2].role != Role::high_watermark ||
      version_ < log_start_since)
    return {};
  Cursor in(window);
  if (level->has_tags && in.integer<std::uint8_t>() != 0) return {};
  const auto partition = in.integer<std::int32_t>();
  if (in.integer<std::int16_t>() != 0) return {};
  const auto offsets = in.take(3 * sizeof(std::int64_t));  // with the last stable offset and the log start
  if (read_length(in, Type::structs).size > 0 || !in.good()) return {};
  if (version_ >= read_replica_since) in.take(sizeof(std::int32_t));
  return take_records(in, *level, {.partition = partition, .high_watermark = offsets.first(sizeof(std::int64_t))});
}

bool Walker::has_fields_left() const {
  auto rest = *this;
  Cursor nothing({});
  return rest.next(nothing).kind != Step::Kind::done;
}

Walker::Step Walker::read_field(Cursor& in, const Field& field) {
  Level& level = levels_[depth_ - 1];
  if (field.type != Type::structure && field.type != Type::nullable_structure) return read_sized(in, field);
  const bool is_null = field.type == Type::nullable_structure && in.integer<std::int8_t>() < 0;
  if (!in.good()) return {};
  ++level.next_field;
  if (!is_null) enter(field, 1, flexible_);
  return {};
}

Walker::Step Walker::read_sized(Cursor& in, const Field& field) {
  const auto begin = in.position();
  const auto fixed = fixed_size(field.type);
  const Length length = fixed ? Length{fixed} : read_length(in, field.type);
  if (!in.good()) return {};
  const auto prefix = in.since(begin);
  const bool is_array = field.type == Type::structs || field.type == Type::scalars;
  // An element has at least one byte, so a count, like a length, is at most what is left.
  require(in, length.size <= left_ - std::min<std::uint64_t>(left_, fixed ? 0 : prefix.size()),
          fixed ? Error::truncated : Error::bad_length);

  const auto role = role_of(field);
  if (role == Role::none || is_array || field.type == Type::records) {
    if (!in.good()) return {};
    ++levels_[depth_ - 1].next_field;
    if (field.type == Type::records) return {Step::Kind::records, field.role, {}, prefix, length.size, length.is_null};
    if (!is_array) {
      skip_left_ = length.size;
      return {};
    }
    if (length.size > 0) enter(field, length.size, flexible_ && field.type == Type::structs);
    if (role == Role::none) return {};
    return {Step::Kind::array, field.role, {}, prefix, length.size, length.is_null};
  }

  require(in, length.size <= value_size_max);
  const auto value = in.take(length.size);
  if (!in.good()) return {};
  ++levels_[depth_ - 1].next_field;
  return {Step::Kind::field, field.role, value, in.since(begin), length.size, length.is_null};
}

// Reads what follows a struct's last row: in flexible versions, tagged fields.
Walker::Step Walker::leave_struct(Cursor& in) {
  Level& level = levels_[depth_ - 1];
  if (level.has_tags && !level.in_tags) {
    const auto begin = in.position();
    const auto tags = in.unsigned_varint();
    if (!in.good()) return {};
    require(in, tags <= left_);
    // Without tagged fields the struct ends in this step, unless the message has ended before it.
    if (tags > 0 || left_ < in.position() - begin) {
      level.in_tags = true;
      level.tags_left = tags;
      return {};
    }
  }
  if (level.tags_left > 0) return read_tagged(in);

  const auto role = level.role;
  if (--level.elements_left > 0) {
    level.next_field = 0;
    level.in_tags = false;
  } else {
    --depth_;
  }
  if (role == Role::none) return {};
  return {Step::Kind::element_end, role};
}

Walker::Step Walker::read_tagged(Cursor& in) {
  Level& level = levels_[depth_ - 1];
  const auto begin = in.position();
  const auto tag = in.unsigned_varint();
  const auto tag_bytes = in.since(begin);
  const auto size_begin = in.position();
  const auto size = in.unsigned_varint();
  if (!in.good()) return {};
  require(in, size <= left_ - std::min<std::uint64_t>(left_, in.position() - begin));
  if (!in.good()) return {};
  --level.tags_left;
  for (const auto& field : level.fields)
    if (field.tag >= 0 && static_cast<std::uint32_t>(field.tag) == tag && field.versions.contain(version_) &&
        roles_.contain(field.role))
      return {Step::Kind::tagged, field.role, in.since(size_begin), tag_bytes, size, false, &field};
  skip_left_ = size;
  return {};
}

void Walker::enter(const Field& field, std::uint32_t elements, bool has_tags) {
  assert(depth_ < depth_max);
  const auto role = field.type == Type::structs || field.type == Type::scalars ? role_of(field) : Role::none;
  levels_[depth_++] = {.fields = field.element, .elements_left = elements, .role = role, .has_tags = has_tags};
}

Walker::Step Walker::malformed(Error error) {
  error_ = error;
  return {Step::Kind::malformed};
}

}  // namespace codec
