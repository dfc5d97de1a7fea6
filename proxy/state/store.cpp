#include "proxy/state/store.hpp"

#include <random>
#include <utility>

#include "proxy/base/log.hpp"
#include "proxy/state/owner.hpp"
#include "proxy/state/setup.hpp"

namespace proxy {
namespace {

constexpr std::chrono::milliseconds pause{500};  // before looking for the topic again

mapping::StateSettings settings_of(const config::StateTopic& config) {
  mapping::StateSettings settings;
  settings.partitions = config.partitions;
  settings.expiration = config.producer_id_expiration;
  settings.works_max = 4096;  // a source that needs very many salts makes the others wait no longer than for so many
  std::random_device random;
  settings.process_nonce = std::uint64_t{random()} << 32 | random();
  return settings;
}

}  // namespace

StateStore::StateStore(config::Destination destination, config::StateTopic config, std::function<void()> on_failure)
    : destination_(std::move(destination)),
      config_(std::move(config)),
      on_failure_(std::move(on_failure)),
      state_(settings_of(config_), {}) {}

StateStore::~StateStore() {
  is_stopping_ = true;
  wake_.notify();
  if (thread_.joinable()) thread_.join();
}

std::shared_ptr<const Enrolment> StateStore::enrol(mapping::Source source) {
  const auto enrolment = std::make_shared<Enrolment>(std::move(source));
  const std::lock_guard lock(mutex_);
  if (failure_) enrolment->decide(*failure_);
  std::erase_if(enrolments_, [](const auto& one) { return one.expired(); });
  enrolments_.push_back(enrolment);
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
  wake_.notify();
  return enrolment;
}

bool StateStore::has_failed_to_start() const {
  const std::lock_guard lock(mutex_);
  return failure_ && !has_started_;
}

std::string StateStore::topic() const {
  const std::lock_guard lock(mutex_);
  return topic_;
}

void StateStore::request_work(const mapping::Identity& identity) {
  {
    const std::lock_guard lock(mutex_);
    if (requests_.size() >= requests_max || !requests_.insert(identity).second || requests_.size() > 1) return;
  }
  wake_.notify();
}

StateStore::Status StateStore::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

std::uint64_t StateStore::salts_of(mapping::SourceIndex source) const {
  const std::lock_guard lock(mutex_);
  return source.value < salts_by_source_.size() ? salts_by_source_[source.value] : 0;
}

std::shared_ptr<const StateStore::Registrations> StateStore::registrations() const {
  const std::lock_guard lock(mutex_);
  return registrations_;
}

std::set<mapping::Identity> StateStore::take_requests() {
  const std::lock_guard lock(mutex_);
  return std::exchange(requests_, {});
}

std::vector<std::weak_ptr<Enrolment>> StateStore::take_enrolments() {
  const std::lock_guard lock(mutex_);
  return std::exchange(enrolments_, {});
}

Result<state_topic::Location> StateStore::prepare_topic() {
  StateTopicSetup topic(destination_, config_, config_.producer_id_expiration);
  std::string last_reason;
  while (!is_stopping_) {
    auto [kind, reason, cause] = topic.prepare(StateTopicSetup::Use::serve, is_stopping_);
    if (kind == StateTopicSetup::Attempt::Kind::done) {
      const std::lock_guard lock(mutex_);
      topic_ = topic.location().name;
      return topic.location();
    }
    if (kind == StateTopicSetup::Attempt::Kind::refused) return Failure{std::move(reason), cause};
    if (kind == StateTopicSetup::Attempt::Kind::again && reason != last_reason && !is_stopping_)
      log::warn("the state topic is not available yet, and no producer ID is mapped until it is",
                {{"topic", topic.location().name}, {"reason", reason}});
    last_reason = std::move(reason);
    if (!is_stopping_) wake_.wait(pause);
  }
  return Failure{"stopped"};
}

void StateStore::run() {
  Enrolments enrolments(state_, config_.partitions);
  const auto location = prepare_topic();
  auto result = location ? Result<>() : location.error();
  if (location) {
    StateOwner owner(destination_, config_, *location, state_, enrolments, wake_,
                     {[this] { return take_requests(); }, [this] { return take_enrolments(); },
                      [this](const Status& status) {
                        auto registrations = std::make_shared<const Registrations>(state_.registrations());
                        const std::lock_guard lock(mutex_);
                        has_started_ = status.is_ready;
                        status_ = status;
                        registrations_ = std::move(registrations);
                        salts_by_source_ = state_.salts_by_source();
                      }});
    result = owner.run(is_stopping_);
  }
  const auto failure = result ? Failure{"stopped"} : result.error();
  {
    const std::lock_guard lock(mutex_);
    status_.is_ready = false;
    failure_ = failure;
  }
  for (auto& enrolment : take_enrolments()) enrolments.add(std::move(enrolment));
  enrolments.refuse_all(failure);
  if (has_started_ && !result) {
    log::error(failure.reason);
    if (on_failure_) on_failure_();
  }
}

}  // namespace proxy
