#include "codec/batch_writer.hpp"
#include "tests/codec/raw_batches.hpp"
#include "tests/fuzz/input.hpp"

namespace fuzz {

// The input is the batch's attributes, its record count and its payload. Reading and skipping must agree, and a
// readable batch must survive rewriting.
void record_reader(Input input) {
  const auto attributes = take_byte(input);
  const auto count = take_byte(input);
  const auto batch = support::raw_batch(attributes, count, input);

  codec::RecordReader reader(batch);
  codec::BatchWriter writer(static_cast<codec::Compression>(input.size() % 5));
  while (const auto head = reader.next()) {
    writer.begin_record(head->timestamp, head->content_size);
    std::size_t size = 0;
    for (auto piece = reader.read_content(); !piece.empty(); piece = reader.read_content()) {
      require(piece.size() == head->content_size || head->content_size > codec::RecordReader::whole_content_max,
              "small content comes in one piece");
      size += piece.size();
      writer.append_content(piece);
      if (writer.size() > 4 << 20) return;  // keeps each run short
    }
    require(reader.failed() || size == head->content_size, "content has the announced size");
  }

  codec::RecordReader skipper(batch);
  std::int32_t skipped = 0;
  while (skipper.next()) ++skipped;
  require(skipped == writer.count() && skipper.failed() == reader.failed(), "skipping agrees with reading");
  if (reader.failed()) return;
  require(skipped == count, "all records are read");

  const auto rewritten = writer.finish();
  codec::RecordReader original(batch);
  codec::RecordReader copy(rewritten);
  while (const auto head = original.next()) {
    const auto copied = copy.next();
    require(copied && copied->timestamp == head->timestamp, "the copy has the same timestamps");
    require(support::whole_content(copy) == support::whole_content(original), "the copy has the same content");
  }
  require(!copy.next() && !copy.failed(), "the copy ends with the original");
}

}  // namespace fuzz
