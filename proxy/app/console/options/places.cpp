#include "proxy/app/console/options/places.hpp"

#include <boost/regex.hpp>

#include "proxy/app/console/options/syntax.hpp"

namespace proxy::cli {
namespace {

using offset_import::WantedPosition;

std::optional<WantedPosition> try_to_parse(const std::string& operand) {
  static const boost::regex form(
      R"(([A-Za-z0-9._-]{1,249})(?::([0-9]{1,9}))?@(?:([0-9]{1,18})|(earliest)|(latest)|current))");
  boost::smatch parts;
  if (!boost::regex_match(operand, parts, form)) return std::nullopt;
  using enum WantedPosition::Place;
  return WantedPosition{parts[1], parts[2].matched ? std::optional(std::stoi(parts[2])) : std::nullopt,
                        parts[3].matched   ? offset
                        : parts[4].matched ? earliest
                        : parts[5].matched ? latest
                                           : current,
                        parts[3].matched ? std::stoll(parts[3]) : 0};
}

}  // namespace

WantedPosition parse_position(const std::string& operand) {
  const auto position = try_to_parse(operand);
  if (!position)
    throw UsageError("'" + operand +
                     "' is no position: write TOPIC:PARTITION@WHERE, such as orders:0@344. WHERE is an offset, "
                     "earliest, latest or current");
  if (!position->partition && position->place == WantedPosition::Place::offset)
    throw UsageError("'" + operand + "' has an offset, so it needs a partition, as in orders:0@344");
  return *position;
}

std::pair<kafka::TopicPartition, std::int64_t> parse_record_place(const std::string& operand) {
  const auto place = try_to_parse(operand);
  if (!place || !place->partition || place->place != WantedPosition::Place::offset)
    throw UsageError("'" + operand + "' is no record: write TOPIC:PARTITION@OFFSET, such as orders:0@344");
  return {{place->topic, *place->partition}, place->offset};
}

}  // namespace proxy::cli
