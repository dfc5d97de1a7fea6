#pragma once
#include "proxy/jobs/copy/records/topic_record.hpp"
#include "proxy/jobs/merge/model/shared_table.hpp"
#include "proxy/jobs/merge/model/stored_values.hpp"

namespace proxy {

// The positions of all merges into one cluster, kept there beside their records. Unlike a group's commits they do not
// expire. docs/internals/formats.md has the format. Writes throw FindingError if the cluster refuses them.
class PositionStore {
 public:
  explicit PositionStore(kafka::Client& client, std::shared_ptr<SharedTable> table = std::make_shared<SharedTable>());

  // Reads what was stored before the call. The others go by that.
  Async<> refresh() { return refresh(scheduler_.now()); }
  // Reads what was stored up to that time, which another merge of the process may have done already.
  Async<> refresh(Scheduler::Time since) { return table_.refresh(since); }
  std::optional<StoredPosition> find(const PositionKey& key) const;
  std::optional<Departure> departure(const PositionKey& key) const;
  // Nothing also if it has expired.
  std::optional<PositionRequest> request(const PositionKey& key) const;
  // Those with a position or a departure under this topic's name.
  std::vector<std::string> source_ids(const std::string& destination) const { return names_below(destination); }
  using Positions = std::map<PositionKey, StoredPosition>;
  enum class Detail { partitions, topics };  // the latter: one partition stands for each source topic
  // The positions in this topic. This and the next one leave out what a newer release has stored.
  Positions sources_of(const std::string& destination, const mapping::TopicId& id,
                       Detail detail = Detail::topics) const;
  // The positions of one source partition under any source id. None if its topic has no id.
  Positions of_partition(const std::string& destination, const TopicPartition& source,
                         const mapping::TopicId& id) const;
  // The topics of this source that have a position, each as a key with partition 0.
  std::vector<PositionKey> topics_of(const std::string& source_id) const;
  // Those that go to this topic. Both go by the keys alone, and so include what a newer release has stored.
  std::vector<PositionKey> topics_of(const std::string& source_id, const std::string& destination) const;
  // The positions of all partitions of the key's topic.
  Positions of_topic(const PositionKey& key) const;
  // The first one in the log, so that of two sources that begin together one goes on.
  std::optional<SourceClaim> claim(const std::string& source_id) const;
  std::optional<TopicClaim> topic_claim(const std::string& destination, const mapping::TopicId& id,
                                        Exclusive what) const;
  // The groups in which merges of this source have started, each with its `into`.
  std::map<std::string, std::string> groups_of(const std::string& source_id) const;
  // Whether merges from that cluster write to `destination`, and none of them selects `source_topic`.
  bool is_fed_without(const std::string& destination, const std::string& source_id,
                      const std::string& source_topic) const;

  CopySteps steps_to(const mapping::TopicId& topic, const std::optional<TopicRecord>& record) const;

  // `value` is a serialized StoredPosition.
  Async<> put(const PositionKey& key, std::string value);
  Async<> put(const PositionKey& key, const Departure& departure);
  Async<> put_request(const PositionKey& key, const std::optional<PositionRequest>& request);  // nothing deletes it
  Async<> put(const CopyStep& last, const CopySteps& steps);
  Async<> put_group(const std::string& source_id, const std::string& group, const std::string& into);
  Async<> add_claim(const std::string& source_id, const SourceClaim& claim);
  // Stores the claim unless the topic has one, and returns the one that counts.
  Async<TopicClaim> claim_topic(std::string destination, mapping::TopicId id, Exclusive what, TopicClaim claim);
  // Replaces the claim that counts, and deletes the others.
  Async<> renew_claim(std::string source_id, SourceClaim claim);

  // Why the last reading has found nothing. Empty: it was not refused.
  const std::string& refusal() const { return table_->refusal; }
  // The same as a problem of a merge into this cluster.
  std::optional<Finding> problem() const;
  void require_readable() const;

 private:
  Async<> write(std::string key, std::string value);
  Async<> write_if_changed(std::string key, std::string value);
  Async<> write_claim(const std::string& prefix, std::string value);
  std::vector<std::string> names_below(const std::string& parent) const;  // the next part of the keys
  std::vector<std::string> claim_keys(const std::string& prefix) const;   // in the order of the log
  template <typename Predicate>
  bool any_position(const std::string& prefix, const Predicate& predicate) const;

  Scheduler& scheduler_;
  InternalTopic topic_;
  TableView table_;
  std::map<std::string, Semaphore> claiming_;  // by prefix, so that a topic's partitions store one claim
};

}  // namespace proxy
