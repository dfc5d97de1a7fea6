#include "config/name_index.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <vector>

#include "config/name_tokens.hpp"

namespace config {
namespace {

// The keys of the index. A pattern is filed as it is, and once with each of its numbers replaced by #. Another pattern
// overlaps it if it is equal, has {node} for one of its numbers, has a number for its {node}, or both of the latter.
enum class KeyPart : char { whole = 'n', parent = 'p', parent_of_wildcard = 'w' };

void add_key(std::vector<std::size_t>& keys, KeyPart part, std::string_view text) {
  keys.push_back(std::hash<std::string_view>()(text) + static_cast<std::size_t>(part));
}

void add_variants(std::vector<std::size_t>& keys, KeyPart part, std::string_view text, std::string_view for_number) {
  add_key(keys, part, text);
  std::string variant;
  for (auto rest = text; !rest.empty();) {
    const auto before = text.substr(0, text.size() - rest.size());
    if (node_id_in(take_token(rest))) add_key(keys, part, variant.assign(before).append(for_number).append(rest));
  }
}

void add_sought_keys(std::vector<std::size_t>& keys, KeyPart part, std::string_view text) {
  const auto numbered = boost::replace_first_copy(std::string(text), node_placeholder, "#");
  if (numbered != text) add_key(keys, part, text);
  add_variants(keys, part, numbered, node_placeholder);
}

}  // namespace

void NameIndex::add(const Name& name) {
  const bool is_wildcard = name.pattern.starts_with('*');
  std::vector<std::size_t> keys;
  add_variants(keys, KeyPart::parent, parent_of(name.pattern), "#");
  add_variants(keys, is_wildcard ? KeyPart::parent_of_wildcard : KeyPart::whole,
               is_wildcard ? parent_of(name.pattern) : name.pattern, "#");
  const auto* added = &names_.emplace_back(name);
  for (const auto key : keys) {
    auto& [first, second] = by_key_[key];
    if (first == nullptr) first = added;
    if (second == nullptr && first->owner != name.owner) second = added;
  }
}

const NameIndex::Name* NameIndex::find_rival(const Name& name) const {
  const bool is_wildcard = name.pattern.starts_with('*');
  std::vector<std::size_t> keys;
  if (!is_wildcard) add_sought_keys(keys, KeyPart::whole, name.pattern);
  add_sought_keys(keys, is_wildcard ? KeyPart::parent : KeyPart::parent_of_wildcard, parent_of(name.pattern));
  for (const auto key : keys) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) continue;
    for (const auto* other : found->second)
      if (other != nullptr && other->owner != name.owner && names_overlap(other->pattern, name.pattern)) return other;
  }
  return nullptr;
}

}  // namespace config
