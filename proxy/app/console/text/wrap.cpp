#include "proxy/app/console/text/wrap.hpp"

#include <fmt/format.h>

#include <boost/regex.hpp>

#include "proxy/base/log.hpp"

namespace proxy {

std::string wrap_text(std::string_view lead, std::string_view text, std::size_t width) {
  // Code in backticks, which a backtick in the shell's quotes does not end. A command without backticks, which is a
  // program with an option and ends the text. Or a word.
  static const boost::regex unbroken(
      R"(\(?`(?:'[^']*+'|\\.|[^`])*+`[^ ]*+|(?:[a-z-]++\.sh|mirrorpid(?: [a-z]++){1,2}) --.*|[^ ]++)");
  const auto printable = log::printable(text);
  std::string lines, line;
  const auto end_line = [&] {
    lines += fmt::format("{:<{}}{}\n", lines.empty() ? lead : "", lead.size(), std::exchange(line, ""));
  };
  for (boost::sregex_iterator word(printable.begin(), printable.end(), unbroken), end; word != end; ++word) {
    const auto next = word->prefix().str() + word->str();
    if (!line.empty() && lead.size() + line.size() + next.size() > width) end_line();
    line += line.empty() && !lines.empty() ? word->str() : next;
  }
  if (!line.empty()) end_line();
  return lines;
}

}  // namespace proxy
