#pragma once
#include "proxy/clusters/client/security_requests.hpp"

// Requests that find out what a client can reach and what it may do. None of them changes or creates anything.
namespace proxy::kafka {

using Permission = Acl::Operation;

struct Permissions {
  std::set<Permission> allowed = {};
  bool is_hidden = false;  // Describe is denied, so the broker withholds the rest
  bool exists = false;     // false also if it is hidden

  // False if the broker does not report authorized operations.
  bool is_known() const { return is_hidden || !allowed.empty(); }
  bool lacks(Permission permission) const { return is_known() && !allowed.contains(permission); }
};

// The topic need not exist.
Async<Permissions> topic_permissions(Client& client, const std::string& topic);
Async<Permissions> cluster_permissions(Client& client);
// Throws an authorization failure unless the client has Read on the group.
Async<> probe_group(Client& client, std::string group);
// Throws an authorization failure unless the client has Describe on the group.
Async<> probe_group_description(Client& client, std::string group);
// Throws unless the broker is reachable and accepts the client's TLS settings and credentials.
Async<> probe_broker(Client& client, std::int32_t node);

// Cluster::role(), client_file() and grant_command(), for code that is compiled without Asio.
std::string role_of(const Client& client);
std::string client_file_of(const Client& client);
std::string grant_command(const Client& client, const std::string& arguments);

}  // namespace proxy::kafka
