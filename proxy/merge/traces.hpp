#pragma once
#include "proxy/copy/reading/read.hpp"
#include "proxy/merge/context.hpp"

// What a partition of the destination shows of earlier merges. Only samples of a large log are read.
namespace proxy {

// How the partition's batches would have been stored.
struct Labelling {
  bool is_shifted;
  bool has_any_salt;  // a request for a deleted topic can reach its successor with the former's salt
};

// Whether it holds records of this source partition. False if it may not be read.
Async<bool> holds_records_of(const MergeRoute& route, LogPair logs, Labelling labelling);

enum class Contents { empty, foreign, mapped };
Async<Contents> contents_of(kafka::Client& destination, TopicPartition partition);

}  // namespace proxy
