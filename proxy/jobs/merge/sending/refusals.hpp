#pragma once
#include "proxy/jobs/merge/model/route.hpp"
#include "proxy/kafka/client/error.hpp"

// The errors with which the destination refuses a merged batch.
namespace proxy {

inline bool is_too_large(const kafka::Error& error) {
  return error.code() == kafka::Code::message_too_large || error.code() == kafka::Code::record_list_too_large;
}

inline bool is_about_records(const kafka::Error& error) {
  return error.code() == kafka::Code::invalid_record || error.code() == kafka::Code::invalid_timestamp ||
         error.code() == kafka::Code::corrupt_message;
}

// What the operator can do about a refused batch of `size` bytes, as sentences to append to the error.
std::string remedy_for(const kafka::Error& refusal, const MergeRoute& route, std::size_t size);

}  // namespace proxy
