#pragma once
#include <librdkafka/rdkafka.h>

#include <optional>
#include <string>

#include "proxy/base/result.hpp"

namespace proxy {

// What is done with the state topic.
enum class StateOperation { describe, create, describe_configs, read, write };

// An error that trying again does not mend, in a sentence that says what does. Nothing: trying again may.
std::optional<Failure> refusal_of(StateOperation operation, rd_kafka_resp_err_t error, const std::string& topic);

// The same for what becomes of a client's connections (librdkafka's error callback); `text` is librdkafka's.
std::optional<Failure> login_refusal_of(rd_kafka_resp_err_t error, const std::string& text);

}  // namespace proxy
