#pragma once
#include "proxy/jobs/merge/import/position_change.hpp"

// Operands of the form TOPIC:PARTITION@OFFSET. They throw UsageError.
namespace proxy::cli {

// The partition may be left out, and the offset may be a word.
offset_import::WantedPosition parse_position(const std::string& operand);
std::pair<kafka::TopicPartition, std::int64_t> parse_record_place(const std::string& operand);

}  // namespace proxy::cli
