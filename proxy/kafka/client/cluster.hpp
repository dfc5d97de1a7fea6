#pragma once
#include "config/types/cluster.hpp"
#include "proxy/base/coalesced.hpp"
#include "proxy/kafka/client/broker.hpp"
#include "proxy/kafka/client/grant.hpp"

namespace proxy::kafka {

// The inside of a Client: the metadata cache, the brokers, and the routing of items to them.
//
// Metadata requests go to the brokers in turn, because a broker that is cut off from the controller keeps naming
// itself as leader. A response never replaces a leader by one with an older epoch.
class Cluster {
 public:
  // A request's API and the ACL that it needs, for the message if it fails.
  struct Purpose {
    const char* api;
    const char* operation = "Describe";
    std::string resource = {};
  };

  Cluster(std::unique_ptr<Transport> transport, const config::Cluster& config, std::string role);

  Async<Nothing> refresh_all();
  Async<Nothing> refresh_brokers();
  Async<Nothing> refresh(const std::string& topic);
  const Metadata& metadata() const { return metadata_; }
  // Sends the controller's requests to another broker from now on. A KRaft cluster names any broker as its controller.
  void avoid_as_controller(std::int32_t node);

  // Throws if the broker is offline.
  std::shared_ptr<Broker> broker(std::int32_t node);

  // Calls `send(broker)` at once for `target`, a node id or an address, and explains its error.
  template <typename T, typename Target, typename Send>
  Async<T> request(Target target, Purpose purpose, Send send) {
    try {
      const auto to = broker(target);
      if constexpr (std::is_void_v<T>)
        co_await send(*to);
      else
        co_return co_await send(*to);
    } catch (const Error& error) {
      throw explain(error, purpose);
    }
  }

  // Adds the API, the cluster and the remedy for a denied request to an error's message.
  Error explain(const Error& error, const Purpose& purpose) const;

  // How an administrator grants this to the client's principal: a command, or what an IAM policy needs.
  std::string grant_advice(const Grant& grant) const;
  // Whether that advice has the placeholder admin.properties.
  bool advises_admin_file() const { return !uses_iam_ && !client_file_.empty(); }

  // One of Kafka's tools with the options that connect an administrator to this cluster.
  std::string tool_command(std::string_view tool) const;
  std::string principal() const { return transport_->principal(); }
  bool uses_iam() const { return uses_iam_; }
  bool is_listener() const { return transport_->is_listener(); }
  SchemaRegistry* schema_registry() const { return transport_->schema_registry(); }
  FetchPressure fetch_pressure() const { return transport_->fetch_pressure(); }
  const std::vector<config::HostPort>& bootstrap_servers() const { return bootstrap_servers_; }
  const std::string& role() const { return role_; }
  // For suggested commands. A placeholder if the settings are not from a file, and empty if there are none.
  const std::string& client_file() const { return client_file_; }

 private:
  struct Known {
    std::shared_ptr<Broker> broker;
    Scheduler::Time metadata_turn = {};  // the broker with the earliest turn gets the next Metadata request
  };

  std::shared_ptr<Broker> broker(const config::HostPort& address) { return known(address).broker; }
  Known& known(const config::HostPort& address);
  Async<Nothing> send_refresh();
  std::vector<config::HostPort> metadata_servers();
  void choose_controller();
  void update(Metadata response, bool has_all_topics);

  std::unique_ptr<Transport> transport_;
  std::string role_;
  std::vector<config::HostPort> bootstrap_servers_;
  std::string client_file_;
  bool uses_iam_;
  Metadata metadata_;
  std::set<std::int32_t> avoided_controllers_;
  std::map<std::pair<std::uint16_t, std::string>, Known> brokers_;    // by port and host
  std::optional<std::set<std::string>> stale_topics_{std::in_place};  // of the next refresh; none: all
  Coalesced<Nothing> refresh_;
};

}  // namespace proxy::kafka
