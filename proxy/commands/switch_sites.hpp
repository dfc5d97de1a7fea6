#pragma once
#include <list>
#include <vector>

#include "proxy/clusters/wire/transport.hpp"
#include "proxy/commands/commands.hpp"
#include "proxy/commands/cutover_run.hpp"
#include "proxy/server/instance_thread.hpp"
#include "proxy/switching/command/commands.hpp"

namespace proxy {

// A command's connections to the clusters of a file with `switch`. Throws kafka::Error if their settings are invalid.
struct SwitchSites {
  SwitchSites(EventLoop& loop, cutover::Run& run, const config::Config& file)
      : journals(connect(loop, file)), command{run, journals, process_name()} {}

  std::list<kafka::WireClient> clients;
  switching::Journals journals;
  switching::Command command;

 private:
  std::vector<switching::Site> connect(EventLoop& loop, const config::Config& file) {
    std::vector<switching::Site> sites;
    for (const auto* cluster : config::clusters_of(file)) {
      auto& client = clients.emplace_back(loop, *cluster, "cluster " + to_string(cluster->bootstrap_servers.front()));
      sites.push_back({client, config::switch_mirror(file, *cluster)});
    }
    return sites;
  }
};

}  // namespace proxy
