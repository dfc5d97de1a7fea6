#include "proxy/server/merge_mapper.hpp"

#include "proxy/filters/collisions.hpp"
#include "proxy/mirror/model/errors.hpp"
#include "proxy/server/server.hpp"

namespace proxy {
namespace {

using namespace std::chrono_literals;

// A process's merges load the state topic in turn. So one creates it, and one owns a shared region in all its
// partitions. Null while another one has the turn.
std::shared_ptr<const void> take_turn() {
  static std::mutex mutex;
  static std::weak_ptr<const void> holder;
  const std::lock_guard lock(mutex);
  if (!holder.expired()) return nullptr;
  std::shared_ptr<const void> turn = std::make_shared<int>();
  holder = turn;
  return turn;
}

class StateMapper final : public IdMapper {
 public:
  StateMapper(Scheduler& scheduler, const config::Config& config, mapping::Source source,
              std::function<void()> on_failure)
      : scheduler_(scheduler),
        destination_(config.destination),
        state_(*config.state),
        source_(std::move(source)),
        on_failure_(std::move(on_failure)) {}

  Async<> load() override {
    if (!store_ && scheduler_.now() < retry_at_) throw RetriableError(failure_);
    for (const auto deadline = scheduler_.now() + 30s; scheduler_.now() < deadline;) {
      if (!store_) turn_ = take_turn();
      if (!store_ && turn_) store_.emplace(destination_, state_, std::vector{source_}, on_failure_).start();
      const auto started = store_ ? store_->wait_started(0ms) : std::nullopt;
      if (started) turn_.reset();
      if (started && *started) co_return;
      if (started) {  // a store that has failed does not try again
        failure_ = started->error().reason;
        retry_at_ = scheduler_.now() + 10s;
        store_.reset();
        throw RetriableError(failure_);
      }
      co_await scheduler_.sleep(20ms);
    }
    throw RetriableError("the state topic " + state_.topic + " is not loaded yet");
  }

  Async<mapping::ProducerId> map(mapping::TopicId topic, std::int32_t partition, mapping::ProducerId id) override {
    const mapping::Identity producer{{0}, topic, partition, id};
    const auto deadline = scheduler_.now() + 2s;
    for (Scheduler::Duration pause = 5ms;; pause = std::min<Scheduler::Duration>(2 * pause, 100ms)) {
      const auto verdict = verdict_for(store_->state(), producer);
      if (verdict.needs_work) store_->request_work(producer);
      if (verdict.outcome == mapping::Outcome::mapped) co_return verdict.mapped;
      if (scheduler_.now() > deadline)
        throw RetriableError(fmt::format("producer ID {} cannot be mapped: {}", id.value, describe(verdict.outcome)));
      co_await scheduler_.sleep(pause);
    }
  }

 private:
  Scheduler& scheduler_;
  const config::Destination destination_;
  const config::StateTopic state_;
  const mapping::Source source_;
  std::function<void()> on_failure_;
  std::shared_ptr<const void> turn_;
  std::optional<StateStore> store_;
  std::string failure_;
  Scheduler::Time retry_at_;
};

// A listener of the same cluster must agree, because a cluster is registered with one region.
mapping::Source source_of(const config::Config& config, const config::Merge& merge, const std::string& cluster_id) {
  auto source = natural_source(cluster_id);
  for (const auto& listener : config.sources)
    if (cluster_id_of(listener) == source.cluster_id) source.region = *region_of(listener);
  if (merge.region) source.region = {*merge.region};
  return source;
}

}  // namespace

Mirror::MakeMapper mapper_for(const config::Config& config, const config::Mirror& merge,
                              std::function<void()> on_failure) {
  if (!merge.merge || merge.merge->listener) return {};
  return [config, options = *merge.merge, on_failure = std::move(on_failure)](Scheduler& scheduler,
                                                                              const std::string& cluster_id) {
    return std::make_unique<StateMapper>(scheduler, config, source_of(config, options, cluster_id), on_failure);
  };
}

}  // namespace proxy
