#pragma once
#include <boost/json.hpp>
#include <optional>
#include <string>

#include "mapping/topic_id.hpp"

// Reads the JSON objects that the jobs store. A field that is missing or has another type throws.
namespace proxy {

template <typename T = std::string>
T field(const boost::json::value& object, std::string_view key) {
  return boost::json::value_to<T>(object.at(key));
}

inline mapping::TopicId topic_id_field(const boost::json::value& object, std::string_view key) {
  return mapping::TopicId::parse(field(object, key)).value();
}

// For a key that is not always written.
template <typename T = std::string>
T optional_field(const boost::json::value& object, std::string_view key, T otherwise = {}) {
  const auto* value = object.as_object().if_contains(key);
  return value == nullptr || value->is_null() ? otherwise : boost::json::value_to<T>(*value);
}

// What `read` makes of the object. Nothing if that throws, or if the object's `version` is unknown.
template <typename Read>
auto parse_object(std::string_view text, const Read& read, std::int64_t version_max = 1)
    -> std::optional<std::invoke_result_t<Read, boost::json::value>> {
  try {
    const auto object = boost::json::parse(text);
    const auto version = field<std::int64_t>(object, "version");
    if (version < 1 || version > version_max) return std::nullopt;
    return read(object);
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

}  // namespace proxy
