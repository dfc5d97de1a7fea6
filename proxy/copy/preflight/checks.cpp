#include "proxy/copy/preflight/checks.hpp"

#include <fmt/format.h>

namespace proxy::preflight {

Async<std::set<std::int32_t>> check_brokers(kafka::Client& client, std::map<std::int32_t, config::HostPort> brokers,
                                            Report& report) {
  std::map<std::int32_t, Async<kafka::Features>> pending;
  for (const auto& broker : brokers) pending[broker.first] = client.probe_broker(broker.first);
  std::set<std::int32_t> unusable;
  for (auto& probe : pending) {
    try {
      co_await probe.second;
    } catch (const kafka::Error& error) {
      unusable.insert(probe.first);
      const auto* hint = error.code() == kafka::Code::no_response ? "check its advertised.listeners" : "";
      report.add(
          found::unreachable, Severity::problem, {},
          fmt::format("cannot connect to broker {} of the {}: {}", probe.first, client.cluster().role(), error.what()),
          hint);
    }
  }
  co_return unusable;
}

std::string CopyReport::topic_of(const Finding& finding) const {
  if (finding.subjects.size() != 1 || finding.is(found::group_unchecked)) return "";
  const auto& subject = *finding.subjects.begin();
  const auto is_selected = [this](const std::string& name) {
    return std::ranges::binary_search(selection.topics, name, {}, &SelectedTopic::name);
  };
  if (is_selected(subject) || finding.is(found::reserved)) return subject;
  const auto of_partition = subject.substr(0, subject.rfind('-'));
  return is_selected(of_partition) ? of_partition : "";
}

}  // namespace proxy::preflight
