#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "config/types/source.hpp"

// The names (SNI) by which the clients of a shared port choose their source and node.
//
// A pattern is a host name in lower case. It can have one {node} that no digit adjoins, which stands for a node's ID in
// decimal without leading zeros. Or it can begin with "*.", which stands for one label.
namespace config {

inline constexpr std::string_view node_placeholder = "{node}";

// Whether some name matches both patterns. Either can also be a plain name.
bool names_overlap(std::string_view one, std::string_view other);

// A name that a client can send for this entry of `server_names`.
std::string example_name(const std::string& server_name);

// The names of sources that do not overlap.
class NameRoutes {
 public:
  struct Route {
    std::size_t source;
    std::optional<std::int32_t> node_id;  // none: a bootstrap name

    bool operator==(const Route&) const = default;
  };

  // Requires `source.nodes.by_name` and `source.tls`.
  void add(std::size_t index, const Source& source);
  // Nothing: the name belongs to no source. A node's name wins over a bootstrap name of the same source.
  std::optional<Route> find(std::string_view name) const;

 private:
  std::map<std::string, std::size_t, std::less<>> sources_;  // by pattern
};

}  // namespace config
