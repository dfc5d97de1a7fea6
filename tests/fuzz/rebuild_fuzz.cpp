#include "codec/crc32c.hpp"
#include "proxy/relay/filters/pipeline.hpp"
#include "tests/fuzz/stream.hpp"

namespace fuzz {
namespace {

constexpr std::uint32_t rebuilt_size_max = 256 << 10;

struct Forwarded {
  Passed<proxy::RequestStream> passed;
  std::size_t emptied;
};

enum class Client : std::uint8_t { unknown, copying };

Forwarded send_for_rebuild(Input frame, std::size_t piece, Client client) {
  const mapping::PidMapper mapper({42});
  proxy::InFlight in_flight(64);
  if (client == Client::copying) in_flight.order.note_copied_batch();
  proxy::TrafficObserver nobody;
  const codec::Advertise nowhere;
  proxy::StreamSetup setup{mapper, nowhere, in_flight, nobody, rebuilt_size_max};
  setup.rebuilds_batches = true;
  proxy::Pipeline pipeline(setup);
  auto passed = pass(pipeline.requests, frame, piece);
  return {std::move(passed), in_flight.empty() ? 0 : in_flight.back().emptied.size()};
}

// What a consumer gets of the first batch. Nothing: it cannot be read.
std::optional<Bytes> consumed_bytes(std::span<std::byte> records) {
  codec::RecordReader reader(codec::take_batch(records));
  codec::Writer out(false);
  while (const auto record = reader.next()) {
    out.integer(record->timestamp).integer(record->content_size);
    if (out.data().size() + record->content_size > rebuilt_size_max) return out.data();
    for (auto piece = reader.read_content(); !piece.empty(); piece = reader.read_content()) out.raw(piece);
  }
  return reader.failed() ? std::nullopt : std::optional(out.data());
}

void repair_crc(std::span<std::byte> records) {
  const auto batch = codec::take_batch(records);
  if (batch.size() < sizeof(codec::RecordBatchHeader)) return;
  codec::overlay<codec::RecordBatchHeader>(batch).crc =
      codec::crc32c(batch.subspan(offsetof(codec::RecordBatchHeader, attributes)));
}

// The proxy refuses a batch, as for its producer ID, by giving it a base offset and a checksum that no broker accepts.
bool has_same_refused_records(const Bytes& sent, std::span<std::byte> forwarded) {
  if (forwarded.size() < sizeof(codec::RecordBatchHeader)) return false;
  if (codec::load<codec::RecordBatchHeader>(forwarded).base_offset != 1 || consumed_bytes(forwarded)) return false;
  repair_crc(forwarded);
  return consumed_bytes(forwarded) == sent;
}

void check_forwarded(Forwarded forwarded, std::span<const codec::ProducePartition> before, bool is_well_formed) {
  require(proxy::MemoryBudget::shared().used() == 0, "all memory is returned");
  if (forwarded.passed.status == proxy::StreamStatus::fault) return;
  require(is_well_formed && has_right_size(forwarded.passed.bytes),
          "only a well-formed request is forwarded, with its new size");
  std::vector<codec::ProducePartition> after;
  require(!codec::for_each_partition(forwarded.passed.bytes, [&](const auto& one) { after.push_back(one); }),
          "it stays well formed");
  std::size_t empty = 0;
  for (const auto& one : before)
    if (consumed_bytes(one.records) == Bytes()) ++empty;
  require(forwarded.emptied + (before.size() - after.size()) <= empty,
          "only empty batches are acknowledged or removed");
  if (before.size() != after.size())
    return require(!before.front().expects_response, "each partition gets its response");
  for (std::size_t i = 0; i < before.size(); ++i) {
    const auto sent = consumed_bytes(before[i].records);
    require(after[i].records.empty() || sent == consumed_bytes(after[i].records) ||
                (sent && has_same_refused_records(*sent, after[i].records)),
            "a forwarded batch has the same records, or is still corrupt");
  }
}

}  // namespace

// Input: the size of the pieces less one, the version less three, whether the CRCs are repaired, and the body of a
// Produce request.
void rebuild(Input input) {
  const auto piece = std::size_t{1} + take_byte(input);
  const auto version = static_cast<std::int16_t>(3 + take_byte(input) % 11);
  const bool repairs = take_byte(input) != 0;
  codec::Writer out(version >= 9);
  auto frame = out.integer(std::int16_t{0}).integer(version).integer(7).classic_string("").no_tags().raw(input).frame();
  std::vector<codec::ProducePartition> before;
  const auto error = codec::for_each_partition(frame, [&](const auto& one) { before.push_back(one); });
  for (const auto& one : before)
    if (repairs) repair_crc(one.records);

  const auto whole = send_for_rebuild(frame, frame.size(), Client::copying);
  require(whole.passed.is_like(send_for_rebuild(frame, piece, Client::copying).passed), "cutting changes nothing");
  check_forwarded(whole, before, !error);
  // An unknown client's request streams if its first batch is no copy. Later batches are then refused, not rebuilt.
  check_forwarded(send_for_rebuild(frame, piece, Client::unknown), before, !error);
  check_forwarded(send_for_rebuild(frame, frame.size(), Client::unknown), before, !error);
}

}  // namespace fuzz
