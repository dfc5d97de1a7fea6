#pragma once
#include "codec/records.hpp"
#include "tests/memory/batch.hpp"
#include "tests/memory/contract/site.hpp"
#include "tests/memory/errors.hpp"
#include "tests/support/catch.hpp"

namespace contract {

using namespace std::chrono_literals;
using kafka::Acl;
using kafka::AdminMode;
using kafka::Code;
using kafka::Freshness;
using kafka::OffsetSpec;
using kafka::Permission;
using kafka::TopicPartition;
using memory::Bytes;
using Resource = Acl::Resource;
using Offsets = std::vector<std::int64_t>;
using Names = std::set<std::string>;

// Both in memory, or that of the real cluster.
std::vector<Release> releases();

Acl allow(const std::string& user, Permission operation, Resource resource, std::string name = "kafka-cluster");
Acl deny(const std::string& user, Permission operation, Resource resource, std::string name = "kafka-cluster");
Bytes corrupted(Bytes batch);

// The fixture of every contract test. On real Kafka the tests share a cluster, so each uses names of its own.
class Contract {
 public:
  explicit Contract(Release chosen = releases().back());
  Contract(const Contract&) = delete;
  Contract& operator=(const Contract&) = delete;
  ~Contract();

  template <typename T>
  T await(proxy::Async<T> call) {
    if constexpr (std::is_void_v<T>) {
      site->run(std::move(call));
    } else {
      std::optional<T> result;
      site->run(store(std::move(call), result));
      return std::move(*result);
    }
  }
  template <typename T>
  Code error_of(proxy::Async<T> call) {
    try {
      await(std::move(call));
      return Code::none;
    } catch (const kafka::Error& error) {
      UNSCOPED_INFO(error.what());
      return error.code();
    }
  }
  // Whether the condition comes to hold within a minute. Retriable errors count as false.
  bool eventually(const std::function<bool()>& condition);
  void at_every_broker(const std::function<bool(std::int32_t node)>& condition);

  // These return when every running broker has applied the change. The topic's first partition is returned.
  TopicPartition create(const std::string& topic, kafka::Configs configs = {}, kafka::TopicShape shape = {1, 1});
  void alter(const std::string& topic, const kafka::ConfigChanges& changes);
  // The ACLs are removed at the end of the test.
  void add_acls(const std::vector<Acl>& acls);
  void remove_acls(const std::vector<Acl>& acls);

  std::int64_t now() const { return admin.scheduler().timestamp(); }
  // `count` records with keys and the current time.
  Bytes batch(std::size_t count, const codec::BatchOptions& options = {}) const;
  static Bytes batch_at(std::int64_t timestamp, std::size_t value_size = 20);

  // As the super user, at the current leader.
  kafka::Leader leader(const TopicPartition& partition);
  proxy::Async<kafka::Produced> produce(const TopicPartition& partition, const Bytes& bytes);
  std::int64_t append(const TopicPartition& partition, const Bytes& bytes);
  proxy::Async<> write_markers(const TopicPartition& partition, kafka::Markers markers);
  std::int64_t offset(const TopicPartition& partition, OffsetSpec spec);
  std::int64_t size(const TopicPartition& partition);
  // The records below the last stable offset, aborted ones included, but no markers.
  std::vector<memory::Stored> records(const TopicPartition& partition);
  Offsets offsets(const TopicPartition& partition);
  std::optional<kafka::Transaction> unfinished(const std::string& transactional_id);

  Release release;
  std::unique_ptr<Site> site;
  kafka::Client admin, alice, bob;

 private:
  template <typename T>
  static proxy::Async<> store(proxy::Async<T> call, std::optional<T>& result) {
    result = co_await call;
  }

  std::vector<Acl> added_;
};

}  // namespace contract
