#include "proxy/jobs/mirror/instance/mirror_job.hpp"

#include "proxy/jobs/copy/model/errors.hpp"
#include "proxy/jobs/mirror/instance/engine.hpp"
#include "proxy/jobs/mirror/lifecycle/recorded_topics.hpp"

namespace proxy {

Async<> MirrorJob::connect(kafka::Client& source, kafka::Client& destination) {
  auto writing = destination.connect(kafka::Use::write);
  auto topics = source.refresh_metadata();
  co_await source.connect(kafka::Use::read);
  co_await topics;
  co_await writing;
  auto problem = co_await foreign_group_problem(source, config_);
  if (problem.empty()) problem = same_cluster_problem(config_, source.metadata(), destination.metadata());
  if (!problem.empty()) throw FatalError(problem);
}

Async<std::optional<MirrorStatus>> MirrorJob::retired_status(kafka::Client& destination) {
  return proxy::retired_status(config_, destination);
}

Async<> MirrorJob::tend_destination(kafka::Client& destination) {
  stuck_backfills_.clear();
  BackfillWatch watch(destination, stuck_backfills_);
  co_await watch.run();
}

std::string MirrorJob::group(const std::string& destination_id) const {
  return group_of(config_, destination_id);
}

std::unique_ptr<Instance> MirrorJob::start(Setting setting) {
  if (may_write_)
    setting.lease = [may_write = may_write_, lease = std::move(setting.lease)] {
      return may_write() ? lease() : std::nullopt;
    };
  return std::make_unique<Engine>(config_, std::move(setting), stuck_backfills_);
}

std::string MirrorJob::unstarted_problem() const {
  return config_.groups.empty() || config_.has_default_groups ? "" : no_final_group_sync;
}

}  // namespace proxy
