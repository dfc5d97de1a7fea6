#include "proxy/app/commands/wire_environment.hpp"

#include "proxy/app/commands/direction.hpp"
#include "proxy/app/commands/mirror_common.hpp"
#include "proxy/app/commands/switch.hpp"
#include "proxy/app/service/served_file.hpp"
#include "proxy/base/output.hpp"
#include "proxy/kafka/clusters/wire/transport.hpp"

namespace proxy {
namespace {

class WireConnections final : public verdict::Connections {
 public:
  explicit WireConnections(const MirrorCommand& command)
      : copy_(command.mirror), destination_(loop_, command.destination, "destination") {}
  explicit WireConnections(const MergeCommand& command)
      : copy_(command.merge),
        destination_(
            loop_, command.destination, "destination",
            {.target = kafka::Target::either, .listener_of = &source_id_of(command.merge, source_.metadata())}) {}

  kafka::Client& source() override { return source_; }
  kafka::Client& destination() override { return destination_; }
  Async<> probe(const config::HostPort& server) override {
    auto cluster = copy_.source;
    cluster.bootstrap_servers = {server};
    return probes_.emplace_back(loop_, cluster, "source").refresh_metadata();
  }
  void run(Async<> task) override { loop_.run(std::move(task)); }

 private:
  const config::Copy& copy_;
  EventLoop loop_;
  kafka::WireClient source_{loop_, copy_.source, "source", {.rate_max = copy_.rate_max}}, destination_;
  std::list<kafka::WireClient> probes_;
};

template <typename Command>
std::unique_ptr<verdict::Connections> connections_of(Command& command, config::Copy& copy) {
  if (const auto loaded = load_client_files(command, copy); !loaded) throw std::invalid_argument(loaded.error().reason);
  command.is_served = copy.is_from_file() && !copy.is_of_switch() && !processes_serving(copy.place.file).empty();
  return std::make_unique<WireConnections>(command);
}

}  // namespace

std::vector<verdict::Job> WireEnvironment::resolve(const verdict::Job& job) {
  const auto* command = std::get_if<MirrorCommand>(&job);
  if (command == nullptr) return {job};
  const auto commands = in_each_direction(*command);
  return {commands.begin(), commands.end()};
}

std::unique_ptr<verdict::Connections> WireEnvironment::connect(verdict::Job& job) {
  if (auto* command = std::get_if<MergeCommand>(&job)) return connections_of(*command, command->merge);
  auto& command = std::get<MirrorCommand>(job);
  command = from_active_cluster(command);
  return connections_of(command, command.mirror);
}

void WireEnvironment::write(const std::string& text) {
  std::fputs(text.c_str(), stdout);
}

void WireEnvironment::write_error(const std::string& message) {
  std::fflush(stdout);  // keeps the order where both streams go to one file
  complain(message);
}

}  // namespace proxy
