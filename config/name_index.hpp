#pragma once
#include <array>
#include <cstddef>
#include <deque>
#include <string_view>
#include <unordered_map>

namespace config {

// Finds overlapping patterns of server names (server_names.hpp) in a time that does not depend on their number.
class NameIndex {
 public:
  // Both texts must outlive the index.
  struct Name {
    std::string_view pattern, owner;
  };

  NameIndex() = default;
  NameIndex(const NameIndex&) = delete;
  NameIndex& operator=(const NameIndex&) = delete;

  void add(const Name& name);
  // A name of another owner that overlaps this one, or null.
  const Name* find_rival(const Name& name) const;

 private:
  std::deque<Name> names_;
  // By the hash of a key. Of two names with different owners, one is a rival to anybody.
  std::unordered_map<std::size_t, std::array<const Name*, 2>> by_key_;
};

}  // namespace config
