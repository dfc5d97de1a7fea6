#pragma once
#include <optional>
#include <string>
#include <vector>

#include "mapping/producer_id.hpp"

// Producer ids as people write and read them.
namespace proxy {

// All 64 bits, behind 0x.
std::string hexadecimal(mapping::ProducerId pid);
// What the ID alone says about its producer.
std::string describe_pid(mapping::ProducerId pid);

// Decimal, or hexadecimal behind 0x. Nothing: a text was no producer id, or there is none, which has been said.
std::optional<std::vector<mapping::ProducerId>> parse_pids(const std::vector<std::string>& texts);

}  // namespace proxy
