#include "config/conversion/ledger.hpp"

#include <algorithm>
#include <cctype>
#include <map>

namespace config::conversion {
namespace {

// Both count what YAML's aliases expand to.
constexpr std::size_t settings_max = 50'000, settings_size_max = 20'000'000;

// Why no rule reads a setting, by a part of its key. The first row that fits applies.
struct UnreadKind {
  std::string_view reason;
  std::vector<std::string_view> key_parts;
  Outcome outcome = Outcome::ignored;
};

const UnreadKind& kind_of_unread(std::string_view key) {
  static const UnreadKind unknown{"It is unknown, or has no effect on what is copied.", {}};
  static const UnreadKind kinds[] = {
      {"Batches keep the codec that they have at the source.", {"compression.type"}, Outcome::lost},
      {"All reads go to leaders, which can cost traffic between zones.", {"client.rack", "spec.rack"}, Outcome::lost},
      {"MirrorMaker's consumer does not read it under this name.", {"auto.offset.reset", "isolation.level"}},
      {"mirrorpid has its own rules for the topic settings that it copies.",
       {"config.properties.", "use.defaults.from"}},
      {"mirrorpid runs no interceptors, so readers can see a change, such as other tracing headers.",
       {"interceptor.classes", "spec.tracing"},
       Outcome::lost},
      {"mirrorpid runs no plugins.", {"transforms.", "predicates", "interceptor.", "admin.class", "tracing"}},
      {"No consumer or producer that copies records uses it.",
       {"ssl.", "sasl.", "security.", "bootstrap", ".tls", ".authentication.", "config.providers"}},
      {"It concerns MirrorMaker's internal topics.", {"offset-syncs.", "checkpoints.topic.", "heartbeats.topic."}},
      {"No group sync uses it.", {"groups", "sync.group."}},
      {"It configures Kafka Connect's workers.",
       {"storage.", "StorageTopic", "group.id", "groupId", "listeners", "rest.", "plugin.", "exactly.once.",
        "dedicated.", "tasks", "spec.replicas", "spec.version", "spec.resources", "spec.template", "spec.jvm",
        "spec.logging"}},
      {"It tunes MirrorMaker or its clients.",
       {"consumer.", "producer.", "admin.", ".ms", ".seconds", ".bytes", ".size", ".memory", "offset.lag."}}};
  for (const auto& kind : kinds)
    if (std::ranges::any_of(kind.key_parts, [&](auto part) { return key.contains(part); })) return kind;
  return unknown;
}

// A password or a line of a private key that has slipped onto a line of its own is parsed as a key.
bool has_printable_key(const Setting& setting) {
  constexpr std::size_t size_max = 250;
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("._->[]").find(static_cast<char>(c)) != std::string_view::npos;
  };
  if (setting.key.size() > size_max || !std::ranges::all_of(setting.key, is_plain)) return false;
  if (setting.is_known || setting.kind != Setting::Kind::text) return true;
  constexpr std::string_view single_words[] = {"acks", "clusters",   "enabled", "groups", "listeners",
                                               "name", "predicates", "retries", "topics", "transforms"};
  if (std::ranges::contains(single_words, setting.key)) return true;
  return !setting.value.empty() && !setting.value.starts_with('=') && setting.key.contains('.');
}

// ${NAME}, $(NAME) and $NAME of shells and Kubernetes, and {{ name }} of Helm and Jinja.
bool has_placeholder(std::string_view text) {
  for (auto at = text.find('$'); at != std::string_view::npos; at = text.find('$', at + 1)) {
    const auto name = text.substr(at + (text.substr(at).starts_with("$(") ? 2 : 1));
    if (!name.empty() && (name[0] == '{' || name[0] == '_' || std::isalpha(static_cast<unsigned char>(name[0])) != 0))
      return true;
  }
  return text.contains("{{");
}

}  // namespace

const char* name_of(Outcome outcome) {
  constexpr const char* names[] = {"ignored", "carried", "lost", "refused"};
  return names[static_cast<std::size_t>(outcome)];
}

void Setting::judge(Outcome new_outcome, std::string_view new_reason) {
  for (auto* part : parts) part->judge(new_outcome, new_reason);
  if (outcome && *outcome >= new_outcome) return;
  outcome = new_outcome;
  reason = new_reason;
}

bool Setting::expect_single() {
  if (kind != Kind::structure) return true;
  refuse("The value is a list or mapping. Write one quoted text, or import the rendered file if this is a template.");
  return false;
}

bool Setting::expect_literal() {
  if (!has_placeholder(value)) return expect_single();
  refuse(placeholder_reason);
  return false;
}

Setting& Ledger::add(Setting setting) {
  size_ += setting.key.size() + setting.value.size();
  if (settings_.size() == settings_max || size_ > settings_size_max)
    throw UnreadableInput{{{setting.place, "the input has more than 50000 settings, or 20 MB of them: import less"}}};
  return settings_.emplace_back(std::move(setting));
}

Setting& Ledger::add_unwritten(const Place& flow, std::string key, std::string value) {
  return add({flow, std::move(key), std::move(value), Setting::Kind::unwritten});
}

Setting& Ledger::derive(std::string value, std::vector<Setting*> parts) {
  const auto place = parts.at(0)->place;
  return add({.place = place,
              .key = {},
              .value = std::move(value),
              .kind = Setting::Kind::derived,
              .parts = std::move(parts)});
}

void Ledger::note(std::string text) {
  if (!std::ranges::contains(notes_, text)) notes_.push_back(std::move(text));
}

bool Ledger::has_refusal() const {
  return std::ranges::any_of(settings_, [](const Setting& setting) { return setting.outcome == Outcome::refused; });
}

std::vector<ReportedSetting> Ledger::report() const {
  std::map<std::string, std::size_t> file_order;
  std::multimap<std::pair<std::size_t, int>, ReportedSetting> sorted;
  for (const auto& setting : settings_) {
    const auto file = file_order.try_emplace(setting.place.file, file_order.size()).first->second;
    if (setting.kind == Setting::Kind::derived || (setting.kind != Setting::Kind::text && !setting.outcome)) continue;
    const auto& unread = kind_of_unread(setting.key);
    sorted.emplace(std::pair(file, setting.place.line),
                   ReportedSetting{setting.place, has_printable_key(setting) ? setting.key : "",
                                   setting.outcome.value_or(unread.outcome),
                                   setting.outcome ? setting.reason : std::string(unread.reason),
                                   setting.kind != Setting::Kind::unwritten});
  }
  std::vector<ReportedSetting> lines;
  lines.reserve(sorted.size());
  for (auto& entry : sorted) lines.push_back(std::move(entry.second));
  return lines;
}

}  // namespace config::conversion
