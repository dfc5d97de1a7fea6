#pragma once
#include "proxy/base/coalesced.hpp"
#include "proxy/clusters/client/broker.hpp"
#include "proxy/clusters/client/client.hpp"

namespace proxy::kafka {

// The inside of a Client: the metadata cache, the brokers, and the routing of items to them.
//
// Metadata requests go to the brokers in turn, because a broker that is cut off from the controller keeps naming
// itself as leader. A response never replaces a leader by one with an older epoch.
class Cluster {
 public:
  // The ACL that a request needs, for the message if it is denied.
  struct Acl {
    const char* operation;
    std::string resource;
  };

  Cluster(EventLoop& loop, const config::Cluster& config, std::string role, FetchLimits limits);

  Async<Nothing> refresh_all();
  Async<Nothing> refresh_brokers();
  Async<Nothing> refresh(const std::string& topic);
  const Metadata& metadata() const { return metadata_; }
  // Sends the controller's requests to another broker from now on. A KRaft cluster names any broker as its controller.
  void avoid_as_controller(std::int32_t node);
  FetchBudget& budget() { return budget_; }

  std::shared_ptr<Broker> broker(const config::HostPort& address);
  std::shared_ptr<Broker> broker(std::int32_t node);

  // Sends one item to `target`, a node id or an address.
  template <typename Api, typename Target>
  Async<typename Api::Value> request(Target target, typename Api::Key key, typename Api::Item item,
                                     const char* operation, int queue = 0) {
    try {
      const auto to = broker(target);
      auto pending = to->template batcher<Api>(queue).submit(key, std::move(item));
      co_return co_await pending;
    } catch (const Error& error) {
      throw explain(error, Api::call.name, {operation, resource_of(key)});
    }
  }
  // Adds the API, the cluster and the remedy for a denied request to an error's message.
  Error explain(const Error& error, std::string_view api, const Acl& acl) const;
  // The command with which an administrator allows this client's principal what `arguments` (shell words) describe.
  std::string grant_command(const std::string& arguments) const;
  std::string principal() const { return access_->principal(); }
  const std::string& role() const { return role_; }
  // For suggested commands. A placeholder if the settings are not from a file, and empty if there are none.
  const std::string& client_file() const { return client_file_; }

 private:
  struct Known {
    std::shared_ptr<Broker> broker;
    Scheduler::Time metadata_turn = {};  // the broker with the earliest turn gets the next Metadata request
  };

  static std::string resource_of(const std::string& name) { return name; }
  static std::string resource_of(const TopicPartition& partition) { return partition.topic; }
  Known& known(const config::HostPort& address);
  Async<Nothing> send_refresh();
  std::vector<config::HostPort> metadata_servers();
  void choose_controller();
  void update(const codec::MessageValue& response, bool has_all_topics);

  EventLoop& loop_;
  std::string role_;
  std::vector<config::HostPort> bootstrap_servers_;
  std::string client_file_;
  std::unique_ptr<const Access> access_;
  FetchBudget budget_;
  Metadata metadata_;
  std::set<std::int32_t> avoided_controllers_;
  std::map<std::string, Known> brokers_;                              // by address
  std::optional<std::set<std::string>> stale_topics_{std::in_place};  // of the next refresh; none: all
  Coalesced<Nothing> refresh_;
};

}  // namespace proxy::kafka
