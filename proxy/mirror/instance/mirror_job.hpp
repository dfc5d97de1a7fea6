#pragma once
#include "proxy/copy/model/job.hpp"

namespace proxy {

// Copies topics to another cluster: the same records at the same offsets, each exactly once.
class MirrorJob final : public Job {
 public:
  explicit MirrorJob(config::Mirror config) : config_(std::move(config)) {}

  const config::Copy& config() const override { return config_; }
  const char* activity() const override { return "mirroring"; }
  Async<> connect(kafka::Client& source, kafka::Client& destination) override;
  Async<std::optional<MirrorStatus>> retired_status(kafka::Client& destination) override;
  std::string group(const std::string& destination_id) const override;
  std::unique_ptr<Instance> start(Setting setting) override;
  std::string unstarted_problem() const override;

 private:
  const config::Mirror config_;
};

}  // namespace proxy
