#include "proxy/kafka/clusters/wire/transport.hpp"

#include "proxy/kafka/clusters/wire/http_registry.hpp"
#include "proxy/kafka/clusters/wire/wire_broker.hpp"

namespace proxy::kafka {
namespace {

class WireTransport final : public Transport {
 public:
  WireTransport(EventLoop& loop, std::unique_ptr<const Access> access, const config::Cluster& cluster,
                TransportOptions options)
      : loop_(loop),
        access_(std::move(access)),
        budget_(loop, options.memory_max, options.rate_max, options.shared),
        linger_(std::move(options.linger)),
        expectation_(std::make_shared<Expectation>(
            Expectation{options.target, options.listener_of, ClusterPin::of(cluster), cluster.bootstrap_servers})),
        registry_(cluster.schema_registry.empty() ? nullptr : http_registry(loop, cluster)) {}

  Scheduler& scheduler() const override { return loop_; }
  std::string principal() const override { return access_->principal(); }
  FetchPressure fetch_pressure() const override { return budget_.pressure(); }
  bool is_listener() const override { return expectation_->target == Target::listener; }
  SchemaRegistry* schema_registry() const override { return registry_.get(); }

  std::shared_ptr<Broker> broker(const config::HostPort& address, const std::string& cluster_id) override {
    return std::make_shared<WireBroker>(Endpoint{loop_, address, cluster_id, expectation_}, *access_, budget_, linger_);
  }

 private:
  EventLoop& loop_;
  std::unique_ptr<const Access> access_;
  FetchBudget budget_;
  Linger linger_;
  std::shared_ptr<Expectation> expectation_;
  std::unique_ptr<SchemaRegistry> registry_;
};

}  // namespace

std::unique_ptr<Transport> wire_transport(EventLoop& loop, const config::Cluster& config, TransportOptions options) {
  auto access = Access::make(config);
  if (!access) throw Error(Code::invalid_config, access.error().reason);
  return std::make_unique<WireTransport>(loop, std::move(*access), config, std::move(options));
}

}  // namespace proxy::kafka
