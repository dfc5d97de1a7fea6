#pragma once
#include "proxy/copy/reading/read.hpp"
#include "proxy/merge/model/context.hpp"

// What a partition of the destination shows of earlier merges. Only samples of a large log are read.
namespace proxy {

// How the partition's batches would have been stored.
struct Labelling {
  bool is_shifted;
  // Whether a stored producer ID matches with any salt. Set if the destination topic was recreated, because a Produce
  // request for the deleted topic can be appended to the new one, with the salt for the old one.
  bool has_any_salt;
};

// Whether it holds records of this source partition. False if it may not be read.
Async<bool> holds_records_of(const MergeRoute& route, LogPair logs, Labelling labelling);

enum class Contents { empty, foreign, mapped };
Async<Contents> contents_of(kafka::Client& destination, TopicPartition partition);

}  // namespace proxy
