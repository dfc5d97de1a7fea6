#pragma once
#include "config/types/merge.hpp"
#include "proxy/jobs/copy/model/job.hpp"
#include "proxy/jobs/merge/model/id_mapper.hpp"
#include "proxy/jobs/merge/model/identity.hpp"
#include "proxy/jobs/merge/model/shared_table.hpp"

namespace proxy {

// Copies a source's committed batches into topics that have other writers, with mapped producer IDs.
class MergeJob final : public Job {
 public:
  // `make_mapper` is used if the destination is no listener of the proxy.
  MergeJob(config::Merge config, MakeMapper make_mapper, DestinationTables tables = {})
      : config_(std::move(config)), make_mapper_(std::move(make_mapper)), tables_(std::move(tables)) {}

  const config::Copy& config() const override { return config_; }
  const char* activity() const override { return "merging"; }
  kafka::Target target() const override;
  std::size_t copies_of_a_record() const override;
  const std::string& source_id(const kafka::Metadata& source) const override { return source_id_of(config_, source); }
  Async<> connect(kafka::Client& source, kafka::Client& destination) override;
  Async<> prepare(kafka::Client& source, kafka::Client& destination) override;
  std::string group(const std::string& destination_id) const override;
  std::chrono::milliseconds assignment_interval(const kafka::Metadata& source) const override {
    return idle_metadata_interval(source);
  }
  std::chrono::milliseconds idle_status_interval() const override { return std::chrono::seconds(1); }
  std::unique_ptr<Instance> start(Setting setting) override;
  std::string handover_problem() const override;

 private:
  const config::Merge config_;
  const MakeMapper make_mapper_;
  const DestinationTables tables_;
  std::unique_ptr<IdMapper> mapper_;  // from prepare() to start()
};

}  // namespace proxy
