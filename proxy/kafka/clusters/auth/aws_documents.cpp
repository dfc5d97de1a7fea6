#include "proxy/kafka/clusters/auth/aws_documents.hpp"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <boost/json/parse.hpp>
#include <ctime>

#include "config/utf8.hpp"
#include "proxy/kafka/clusters/login.hpp"

namespace proxy::auth {
namespace {

// RFC 3339. A fraction of a second is dropped.
std::optional<std::int64_t> parse_expiration(const std::string& text) {
  std::tm time{};
  const char* rest = strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &time);
  if (rest == nullptr) return std::nullopt;
  const std::string_view tail(rest);
  const std::string zone(tail.substr(std::min(tail.find_first_not_of(".0123456789"), tail.size())));
  std::tm offset{};
  if (!zone.empty() && strptime(zone.c_str(), "%z", &offset) == nullptr) return std::nullopt;
  return (std::int64_t{timegm(&time)} - offset.tm_gmtoff) * 1000;
}

template <typename Get>
Result<AwsCredentials> credentials_from(Get get, const std::string& origin) {
  AwsCredentials credentials{get("AccessKeyId"), get("SecretAccessKey"), get("SessionToken")};
  credentials.origin = origin;
  if (credentials.session_token.empty()) credentials.session_token = get("Token");
  if (credentials.key_id.empty() || credentials.secret.empty())
    return authentication_failure(origin + " gives no AccessKeyId and SecretAccessKey");
  if (get("Expiration").empty()) return credentials;
  const auto expiration = parse_expiration(get("Expiration"));
  if (!expiration) return authentication_failure(origin + " gives an Expiration that is not like 2030-01-31T12:00:00Z");
  credentials.expires_ms = *expiration;
  return credentials;
}

// The values that are read from STS are base64, names or times, which XML does not escape.
std::string element_text(std::string_view xml, std::string_view name) {
  const auto tag = fmt::format("<{}>", name);
  const auto at = xml.find(tag);
  if (at == std::string_view::npos) return "";
  xml.remove_prefix(at + tag.size());
  return boost::trim_copy(std::string(xml.substr(0, xml.find('<'))));
}

// Without quotes, and with one space after "profile".
std::string section_name(std::string text) {
  std::erase_if(text, [](char c) { return c == '"' || c == '\''; });
  boost::trim(text);
  const auto space = text.find_first_of(" \t");
  if (space == std::string::npos) return text;
  return text.substr(0, space) + ' ' + boost::trim_copy(text.substr(space));
}

std::string without_comment(const std::string& value) {
  return value.substr(0, std::min({value.find(" #"), value.find(" ;"), value.find("\t#"), value.find("\t;")}));
}

}  // namespace

// It takes what either AWS's Java library or its command line tool does.
void read_aws_profile(std::string_view text, std::string_view section, AwsProfile& profile) {
  std::vector<std::string> lines;
  boost::split(lines, config::without_byte_order_mark(text), [](char c) { return c == '\r' || c == '\n'; });
  bool is_inside = false, is_nested = false;
  for (auto& line : lines) {
    const bool is_indented = line.starts_with(' ') || line.starts_with('\t');
    boost::trim(line);
    if (line.starts_with('[')) {
      is_inside = section_name(line.substr(1, line.find(']') - 1)) == section;
      is_nested = false;
    }
    const auto separator = line.find_first_of("=:");
    if (!is_inside || separator == std::string::npos || line.find_first_of("#;[") == 0 || (is_nested && is_indented))
      continue;
    const auto key = boost::to_lower_copy(boost::trim_copy(line.substr(0, separator)));
    auto value = line.substr(separator + 1);
    if (key != "credential_process") value = without_comment(value);
    boost::trim(value);
    is_nested = value.empty();  // the indented lines below such a key are a service's settings
    profile[key] = value;
  }
}

Result<AwsCredentials> parse_aws_json(std::string_view text, const std::string& origin) {
  boost::system::error_code ignored;
  const auto document = boost::json::parse(text, ignored);
  const auto get = [&](const char* name) {
    const auto* value = document.is_object() ? document.get_object().if_contains(name) : nullptr;
    return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
  };
  return credentials_from(get, origin);
}

Result<AwsCredentials> parse_sts_response(const HttpResponse& response, const std::string& role_arn) {
  const auto get = [&](const char* name) { return element_text(response.body, name); };
  if (response.status == 200) return credentials_from(get, "AWS STS");
  // The message is left out, because it can quote the signed request.
  auto code = get("Code");
  constexpr std::size_t code_size_max = 40;
  if (code.size() > code_size_max || !std::ranges::all_of(code, [](unsigned char c) { return std::isalpha(c) != 0; }))
    code.clear();
  const auto reason = fmt::format("AWS STS responded with HTTP {} {} for the role {}", response.status, code, role_arn);
  if (is_temporary_status(response.status) || code == "Throttling" || code == "IDPCommunicationError")
    return Failure{reason};
  return authentication_failure(reason + (code == "AccessDenied" ? ": check the role's trust policy"
                                                                 : ": check the credentials, and this host's clock"));
}

}  // namespace proxy::auth
