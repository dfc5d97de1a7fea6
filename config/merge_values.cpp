#include "config/merge_values.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <boost/regex.hpp>

#include "config/mirrors.hpp"

namespace config {
namespace {

std::optional<std::chrono::milliseconds> parse_time(const std::string& text) {
  using namespace std::chrono;
  static const boost::regex form(R"((\d{4})-(\d\d)-(\d\d))"
                                 R"((?:[T ]([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)?)"
                                 R"((?:Z|([+-])([01]\d|2[0-3]):?([0-5]\d)))?)",
                                 boost::regex::icase);
  boost::smatch parts;
  if (!boost::regex_match(text, parts, form)) return std::nullopt;
  const auto number = [&](int index) { return parts[index].matched ? std::stoi(parts[index]) : 0; };
  const auto date = year(number(1)) / number(2) / number(3);
  if (!date.ok()) return std::nullopt;
  const auto zone = (hours(number(9)) + minutes(number(10))) * (parts[8] == "-" ? -1 : 1);
  const milliseconds fraction(std::stoi((parts[7].str() + "000").substr(0, 3)));
  return sys_days(date).time_since_epoch() + hours(number(4)) + minutes(number(5)) + seconds(number(6)) + fraction -
         zone;
}

}  // namespace

Parsed<std::string> parse_merged_topic(std::string_view text) {
  if (text.empty()) return parse_not_empty(text);
  if (text.starts_with("__")) return {{}, "begins with __, which is reserved for internal topics"};
  return parse_topic_part(text);
}

Parsed<std::int32_t> parse_partition_count(std::string_view text) {
  auto parsed = parse_number(text, 1, 100'000);
  if (!parsed.value) return {{}, std::move(parsed.problem)};
  return {static_cast<std::int32_t>(*parsed.value), {}};
}

Parsed<Chained> parse_chained(std::string_view text) {
  return parse_choice<Chained>(text, {{"auto", Chained::automatic}, {"copy", Chained::copy}, {"skip", Chained::skip}});
}

Parsed<Start> parse_start(std::string_view text) {
  if (boost::iequals(text, "earliest")) return {Start{Start::Kind::earliest}, {}};
  if (boost::iequals(text, "latest")) return {Start{Start::Kind::latest}, {}};
  if (const auto time = parse_time(std::string(text)); time && time->count() >= 0)
    return {Start{Start::Kind::time, time->count()}, {}};
  return {{},
          "is not a start: use earliest, latest, a day such as 2026-12-01, or a time with its zone such as "
          "2026-12-01T08:00:00Z"};
}

}  // namespace config
