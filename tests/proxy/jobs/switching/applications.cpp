#include "tests/proxy/jobs/switching/applications.hpp"

#include <fmt/format.h>

#include "tests/proxy/jobs/switching/group_application.hpp"
#include "tests/proxy/jobs/switching/transactional_producer.hpp"

namespace switch_simulation {
namespace {

using namespace std::chrono_literals;
using proxy::Async;

// Sends bursts of records, of which the longer ones exceed the five requests in flight.
class IdempotentApplication final : public Application {
 public:
  IdempotentApplication(Environment& environment, const Workload& workload, int number)
      : environment_(environment),
        clock_(environment.world.clock),
        partitions_(workload.partitions),
        sender_(clock_, environment.dial, environment.oracle, fmt::format("producer-{}", number)),
        running_(run()) {}

 private:
  Async<> run() {
    constexpr std::size_t buffered_max = 24;
    co_await initialise();
    // Kafka itself can reorder the first batches of a producer if the leader changes, so they precede all faults.
    for (std::int32_t partition = 0; partition < partitions_; ++partition) sender_.send(partition);
    for (;;) {
      co_await environment_.pace.pause();
      has_progressed |= sender_.take_acknowledged() > 0;
      const auto partition = static_cast<std::int32_t>(clock_.random() >> 1) % partitions_;
      const auto burst = clock_.random() % 3 == 0 ? 2 + clock_.random() % 7 : 1;
      for (std::uint32_t i = 0; i < burst && sender_.unfinished() < buffered_max; ++i) sender_.send(partition);
    }
  }

  Async<> initialise() {
    for (;; co_await clock_.sleep(NetworkClient::retry_backoff)) {
      auto calling = sender_.client.call(std::nullopt, wire::init_producer_id_request(""));
      const auto response = co_await calling;
      if (response && response->error() == kafka::Code::none) co_return sender_.reset(response->producer());
    }
  }

  Environment& environment_;
  memory::Clock& clock_;
  std::int32_t partitions_;
  Sender sender_;
  Async<> running_;
};

// Keeps its positions at the high watermarks that it has seen, like aiokafka.
class Reader final : public Application {
 public:
  Reader(Environment& environment, const Workload& workload, bool uses_topic_ids)
      : environment_(environment),
        partitions_(workload.partitions),
        uses_topic_ids_(uses_topic_ids),
        client_(environment.world.clock, environment.dial, topic_name),
        running_(run()) {}

 private:
  Async<> run() {
    for (std::int32_t partition = 0;; partition = (partition + 1) % partitions_) {
      co_await environment_.pace.pause();
      const auto leader = client_.leader(partition);
      if (!leader) continue;
      const auto id = uses_topic_ids_ ? std::optional(client_.topic_id()) : std::nullopt;
      auto calling = client_.call(leader, wire::fetch_request({topic_name, partition}, id));
      const auto response = co_await calling;
      if (!response || (*response)["Responses"].elements.empty()) continue;
      const auto end = (*response)["Responses"].elements.at(0)["Partitions"].elements.at(0)["HighWatermark"].number;
      if (end < 0) client_.request_metadata();
      has_progressed |= end >= 0;
      environment_.oracle.note_handed_out(partition, end);
    }
  }

  Environment& environment_;
  std::int32_t partitions_;
  bool uses_topic_ids_;
  NetworkClient client_;
  Async<> running_;
};

// Commits small transactions, and starts a new producer after a fatal error.
class TransactionalApplication final : public Application {
 public:
  TransactionalApplication(Environment& environment, const Workload& workload, std::string id,
                           TransactionalProducer::Release release)
      : environment_(environment),
        clock_(environment.world.clock),
        workload_(workload),
        id_(std::move(id)),
        release_(release),
        running_(run()) {}

  std::optional<std::string> open_transaction() const override {
    return producer_ && producer_->is_before_commit() ? std::optional(id_) : std::nullopt;
  }

 private:
  using Instance = std::unique_ptr<TransactionalProducer>;

  bool one_in(std::uint32_t count) { return clock_.random() % count == 0; }

  std::vector<std::int32_t> draw_partitions() {
    std::vector<std::int32_t> partitions(1 + clock_.random() % 3);
    for (auto& one : partitions) one = static_cast<std::int32_t>(clock_.random() >> 1) % workload_.partitions;
    return partitions;
  }

  Async<> run() {
    for (;;) {
      auto former = std::exchange(producer_, start_producer());
      co_await producer_->initialise();
      std::erase_if(zombies_, [](const Async<>& zombie) { return zombie.is_done(); });
      if (former && !former->has_fatal_error()) zombies_.push_back(run_zombie(std::move(former)));
      former.reset();

      const auto replaced_at = workload_.has_zombies ? clock_.now() + clock_.between(10s, 90s) : memory::Time::max();
      while (!producer_->has_fatal_error() && clock_.now() < replaced_at) co_await transact();
      if (producer_->has_fatal_error())
        note_fatal_error();
      else if (one_in(3))
        co_await producer_->send(draw_partitions());  // its successor finds the transaction open
      co_await clock_.sleep(NetworkClient::retry_backoff);
    }
  }

  Instance start_producer() {
    const auto name = fmt::format("{}-{}", id_, ++instances_);
    environment_.world.note(name + " starts");
    return std::make_unique<TransactionalProducer>(clock_, environment_.dial, environment_.oracle, id_, name, release_);
  }

  // A coordinator fences a producer whose transaction has timed out, for example behind a frozen instance. It also
  // aborts the open transaction for a zombie's InitProducerId, before it looks at the epoch.
  void note_fatal_error() {
    if (clock_.now() - began_at_ >= memory::Options().transaction_timeout)
      ++environment_.oracle.counts["transactions timed out"];
    else if (awake_zombies_ > 0 || zombie_ended_at_ >= committed_at_)
      ++environment_.oracle.counts["transactions aborted by zombies"];
    else if (!producer_->has_met_late_end())
      environment_.oracle.report_unless_failed_over("the producer of " + id_ + " has got a fatal error");
  }

  Async<> transact() {
    co_await environment_.pace.pause();
    began_at_ = clock_.now();
    co_await producer_->send(draw_partitions());
    co_await clock_.sleep(clock_.between(0ms, 100ms));
    if (one_in(50)) producer_->fail_record();
    const bool has_committed = co_await producer_->end();
    has_progressed |= has_committed;
    if (has_committed) committed_at_ = clock_.now();
  }

  // A fenced producer that was paused, and goes on as if nothing had happened.
  Async<> run_zombie(Instance paused) {
    const auto zombie = std::move(paused);  // a parameter would keep its connections until the coroutine is destroyed
    co_await clock_.sleep(clock_.between(1s, 90s));
    ++environment_.oracle.counts["zombies woken"];
    ++awake_zombies_;
    const bool fails_record = !one_in(3);
    if (fails_record) zombie->fail_record();
    if (fails_record || zombie->is_before_commit()) co_await zombie->end();
    for (int attempt = 0; attempt < 3 && !zombie->has_fatal_error(); ++attempt) {
      co_await zombie->send(draw_partitions());
      co_await zombie->end();
    }
    --awake_zombies_;
    zombie_ended_at_ = clock_.now();
  }

  Environment& environment_;
  memory::Clock& clock_;
  Workload workload_;
  std::string id_;
  TransactionalProducer::Release release_;
  int instances_ = 0, awake_zombies_ = 0;
  memory::Time committed_at_, zombie_ended_at_;
  memory::Time began_at_;  // of the last transaction
  Instance producer_;
  std::vector<Async<>> zombies_;
  Async<> running_;
};

}  // namespace

void Pace::hurry() {
  if (std::exchange(busy_until_, clock_.now() + 1s) < clock_.now()) hurried_.notify();
}

proxy::Async<> Pace::pause() {
  if (busy_until_ < clock_.now()) co_await clock_.wait(hurried_, clock_.now() + clock_.between(0s, 8s));
  co_await clock_.sleep(clock_.between(0ms, 300ms));
}

std::vector<std::unique_ptr<Application>> start_applications(Environment& environment, const Workload& workload) {
  using Release = TransactionalProducer::Release;
  auto all = workload.has_groups ? start_groups(environment, workload) : std::vector<std::unique_ptr<Application>>();
  if (workload.has_transactions) {
    all.push_back(std::make_unique<TransactionalApplication>(environment, workload, "pay", Release::java_3_9));
    all.push_back(std::make_unique<TransactionalApplication>(environment, workload, "ship", Release::java_4));
  }
  for (const bool uses_topic_ids : {false, true})
    if (workload.has_readers) all.push_back(std::make_unique<Reader>(environment, workload, uses_topic_ids));
  for (int number = 1; number <= workload.idempotent_producers; ++number)
    all.push_back(std::make_unique<IdempotentApplication>(environment, workload, number));
  return all;
}

}  // namespace switch_simulation
