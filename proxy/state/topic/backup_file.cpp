#include "proxy/state/topic/backup_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>

#include "codec/crc32c.hpp"
#include "codec/cursor.hpp"
#include "codec/writer.hpp"
#include "proxy/base/finally.hpp"

namespace proxy::state_topic {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view magic = "mirrorpid state\n";
constexpr std::int16_t format_version = 1;

mapping::ByteView bytes_of(std::string_view text) {
  return std::as_bytes(std::span(text));
}

std::string take_text(codec::Cursor& in) {
  const auto bytes = in.take(in.integer<std::uint32_t>());
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

void require_success(bool has_succeeded) {
  if (!has_succeeded) throw std::system_error(errno, std::generic_category());
}

void write_all(int file, mapping::ByteView bytes) {
  while (!bytes.empty()) {
    const auto written = write(file, bytes.data(), bytes.size());
    require_success(written > 0);
    bytes = bytes.subspan(static_cast<std::size_t>(written));
  }
}

mapping::Bytes read_backup_file(const std::string& path) {
  mapping::Bytes bytes(fs::file_size(path));
  std::ifstream file(path, std::ios::binary);
  require_success(file.read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes)).good());
  return bytes;
}

// Stops early at a stream that is no backup, which could otherwise use up the memory of a running pod.
mapping::Bytes read_standard_input() {
  constexpr std::size_t stream_size_max = 1 << 30;
  mapping::Bytes bytes, chunk(64 << 10);
  while (bytes.size() < magic.size() || std::ranges::equal(std::span(bytes).first(magic.size()), bytes_of(magic))) {
    const auto count = read(STDIN_FILENO, chunk.data(), chunk.size());
    require_success(count >= 0);
    if (count == 0) break;
    if (bytes.size() >= stream_size_max) throw std::system_error(EFBIG, std::generic_category());
    bytes.insert(bytes.end(), chunk.begin(), chunk.begin() + count);
  }
  return bytes;
}

void write_atomically(const fs::path& path, mapping::ByteView bytes) {
  const auto temporary = fmt::format("{}.{:x}.partial", path.string(), std::random_device()());
  const int file = open(temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  require_success(file >= 0);
  const Finally clean_up([&] {
    close(file);
    unlink(temporary.c_str());
  });
  write_all(file, bytes);
  require_success(fsync(file) == 0);
  fs::rename(temporary, path);
  const int folder = open(path.parent_path().c_str(), O_RDONLY | O_CLOEXEC);
  require_success(folder >= 0);
  const Finally close_folder([&] { close(folder); });
  require_success(fsync(folder) == 0);
}

}  // namespace

mapping::Bytes encode_backup(const Snapshot& snapshot) {
  codec::Writer out(false);
  out.raw(bytes_of(magic)).integer(format_version).bytes(bytes_of(snapshot.cluster_id)).bytes(bytes_of(snapshot.topic));
  out.integer<std::int64_t>(snapshot.expiration.count()).array(snapshot.partitions.size());
  for (const auto& records : snapshot.partitions) {
    out.array(records.size());
    for (const auto& [key, value] : records) out.bytes(bytes_of(key)).bytes(bytes_of(value));
  }
  return std::move(out.integer(codec::crc32c(out.data())).data());
}

Result<Snapshot> decode_backup(mapping::Bytes bytes) {
  codec::Cursor in(bytes);
  if (!std::ranges::equal(in.take(magic.size()), bytes_of(magic))) return failure("`state backup` did not write it");
  if (const auto version = in.integer<std::int16_t>(); in.good() && version != format_version)
    return failure("it has version {}, so it is damaged or needs a newer mirrorpid", version);
  Snapshot snapshot{take_text(in), take_text(in), std::chrono::milliseconds(in.integer<std::int64_t>())};
  for (auto partitions = in.integer<std::uint32_t>(); partitions > 0 && in.good(); --partitions) {
    auto& records = snapshot.partitions.emplace_back();
    for (auto count = in.integer<std::uint32_t>(); count > 0 && in.good(); --count)
      records.push_back({take_text(in), take_text(in)});
  }
  const auto checksum = codec::crc32c(in.since(0));
  if (in.integer<std::uint32_t>() != checksum || !in.good() || in.remaining() > 0)
    return failure("it is damaged or truncated");
  if (auto damage = damage_of(snapshot)) return Failure{std::move(*damage)};
  return snapshot;
}

Result<Snapshot> load_backup(const std::string& path) {
  const auto name = path == standard_stream ? "standard input" : path;
  try {
    auto bytes = path == standard_stream ? read_standard_input() : read_backup_file(path);
    if (bytes.empty() && path == standard_stream)
      return failure("standard input is empty: kubectl and docker pass it on only with -i");
    auto snapshot = decode_backup(std::move(bytes));
    if (!snapshot) return failure("{} is not a usable backup: {}", name, snapshot.error().reason);
    return snapshot;
  } catch (const std::system_error& error) {
    return failure("cannot read {}: {}", name, error.code().message());
  }
}

Result<> save_backup(const std::string& path, const Snapshot& snapshot) {
  try {
    if (path == standard_stream) {
      write_all(STDOUT_FILENO, encode_backup(snapshot));
      return {};
    }
    // file_size() throws for a directory or a device.
    if (fs::exists(path) && fs::file_size(path) > 0) {
      const auto earlier = load_backup(path);
      if (!earlier) return failure("{}. It is not replaced: choose another file", earlier.error().reason);
      if (!keeps_registrations(snapshot, *earlier))
        return failure(
            "{} has registrations that '{}' lacks, so the topic was recreated or is another one. Restore that backup, "
            "or choose another file",
            path, snapshot.topic);
    }
    write_atomically(fs::weakly_canonical(fs::absolute(path)), encode_backup(snapshot));
    return {};
  } catch (const std::system_error& error) {
    if (path == standard_stream) return failure("cannot write standard output: {}", error.code().message());
    return failure("cannot write {}: {}. Choose another file, or - for standard output", path, error.code().message());
  }
}

}  // namespace proxy::state_topic
