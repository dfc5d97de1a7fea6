#include "tests/switching/expected_failures.hpp"

#include "codec/frame.hpp"

namespace switch_simulation {

void ExpectedFailures::observe(memory::Cluster& cluster) {
  cluster.observe_first_batches(std::bind_front(&ExpectedFailures::note_first_batch, this, std::cref(cluster)));
}

void ExpectedFailures::note_first_batch(const memory::Cluster& cluster, const proxy::kafka::TopicPartition& partition,
                                        std::span<const std::byte> batch) {
  const auto header = codec::load<memory::Header>(batch);
  const bool is_from_former_term = header.producer_id > 0 && (header.producer_id & mapping::term::adopted_bit) != 0;
  if (!is_from_former_term || header.is_transactional()) return;
  const RecordId first = std::stoull(codec::read_batch(batch).value().front().key.value());
  const auto& records = oracle_.records();
  std::set<RecordId> earlier, later;
  for (RecordId id = 0; id < records.size(); ++id)
    if (!records[id].is_finished && records[id].producer == records.at(first).producer &&
        records[id].partition == partition.partition)
      (id < first ? earlier : later).insert(id);
  if (earlier.empty()) return;
  for (const auto& stored : cluster.read(partition)) earlier.erase(std::stoull(stored.key.value()));
  if (earlier.empty()) return;
  overtaken_.merge(earlier);
  overtaking_.merge(later);
}

void ExpectedFailures::note_tables(const std::shared_ptr<const mapping::Translation>& translation) {
  tables_.emplace(translation->term(), translation);
}

void ExpectedFailures::note_initialised(ProducerIndex producer, proxy::kafka::ProducerEpoch before,
                                        proxy::kafka::ProducerEpoch after) {
  const auto& producers = oracle_.producers();
  const auto tables = tables_.find(mapping::term::of({after.producer_id}).value());
  if (!producers.at(producer).is_zombie || tables == tables_.end()) return;
  const auto* row = tables->second->find_producer({before.producer_id}).transaction;
  if (row == nullptr || before.epoch + 1 != row->client_epoch || after.epoch != row->broker_epoch) return;
  readmitted_.insert(producer);
  const auto& records = oracle_.records();
  for (auto index = producer; index < producers.size(); ++index) {
    if (producers[index].transactional_id != producers[producer].transactional_id) continue;
    RecordId first = 0;
    for (RecordId id = 0; id < records.size(); ++id)
      if (records[id].producer == index && records[id].is_promised) first = id + 1;
    sharing_epoch_.emplace(index, first);
  }
}

std::optional<std::string_view> ExpectedFailures::cause_of(const Oracle::Violation& violation) const {
  using enum Oracle::Violation::Kind;
  if (violation.kind == other) return std::nullopt;
  const auto id = violation.record;
  // The overtaken batch is refused until it expires, is taken for a retry at the next switch, or makes the producer
  // raise its epoch and send everything again.
  if (overtaken_.contains(id) && violation.kind != duplicated) return overtaken_batch;
  if (overtaking_.contains(id) && violation.kind == duplicated) return overtaken_batch;

  const auto producer = oracle_.records().at(id).producer;
  if (violation.kind == written_by_zombie && readmitted_.contains(producer)) return readmitted_zombie;
  // Two producers with one epoch have each other's batches taken for retries, and abort each other's transactions.
  const auto sharing = sharing_epoch_.find(producer);
  if (violation.kind == lost && sharing != sharing_epoch_.end() && id >= sharing->second) return readmitted_zombie;
  return std::nullopt;
}

std::string ExpectedFailures::first_unexpected() const {
  for (const auto& violation : oracle_.violations())
    if (!cause_of(violation)) return violation.text;
  return {};
}

std::set<std::string_view> ExpectedFailures::found() const {
  std::set<std::string_view> causes;
  for (const auto& violation : oracle_.violations())
    if (const auto cause = cause_of(violation)) causes.insert(*cause);
  return causes;
}

}  // namespace switch_simulation
