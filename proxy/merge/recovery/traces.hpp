#pragma once
#include "proxy/copy/reading/read.hpp"
#include "proxy/merge/model/context.hpp"

// What a partition of the destination shows of earlier merges. Only samples of a large log are read.
namespace proxy {

// Whether the destination topic holds records of this source partition, which a merge has copied under one of
// `source_ids`, or any other tool has. False if it may not be read.
Async<bool> holds_records_of(const MergeRoute& route, std::set<std::string> source_ids);

enum class Contents { empty, foreign, mapped };
Async<Contents> contents_of(kafka::Client& destination, TopicPartition partition);

}  // namespace proxy
