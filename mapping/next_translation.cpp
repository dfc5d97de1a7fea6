#include "mapping/next_translation.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

namespace mapping {
namespace {

class TableBuilder {
 public:
  TableBuilder(const Translation& current, const Handover& handover) : current_(current), handover_(handover) {}

  Translation::Tables build() {
    for (const auto& [name, topic] : handover_.topics)
      tables_.topics.push_back({name, current_.to_client(topic.old_id), topic.new_id});
    for (const auto& row : current_.tables().transactions) earlier_rows_.emplace(row.broker_id, &row);
    for (const auto& transaction : handover_.transactions) add(transaction);
    carry_forward();

    std::uint32_t index = 0;
    for (const auto& [name, topic] : handover_.topics) {
      for (const auto& writer : topic.writers) add({index, writer.partition}, writer);
      for (const auto& [partition, offset] : std::views::enumerate(topic.cutover))
        tables_.cutovers.push_back({{index, static_cast<std::int32_t>(partition)}, handover_.term, offset});
      ++index;
    }
    for (const auto& entry : sequences_) tables_.sequences.push_back(entry.second);
    return std::move(tables_);
  }

 private:
  // A transactional id at the old cluster, and the client ids and epochs whose batches carry its current epoch.
  struct Writers {
    std::int32_t epoch = 0;
    std::vector<Handover::Producer> clients = {};
  };

  void add(const Handover::Transaction& transaction) {
    const auto& old = transaction.old_producer;
    auto& writers = by_old_id_[old.id] = {old.epoch};
    const auto add_row = [&](ProducerId client_id, std::int32_t client_epoch, bool may_write) {
      tables_.transactions.push_back(
          {client_id, transaction.new_producer.id, client_epoch, transaction.new_producer.epoch});
      if (!may_write) return;
      writers.clients.push_back({client_id, client_epoch});
      writing_.emplace(client_id, client_epoch);
    };
    add_row(term::client_id(old.id, current_.term()), old.epoch, true);
    // The EndTxn whose response the client has missed has given it a new id.
    if (old.epoch == 0 && transaction.earlier_id != no_producer_id && transaction.earlier_id != old.id)
      add_row(term::client_id(transaction.earlier_id, current_.term()), INT16_MAX, false);

    // One epoch further, a client may still retry the EndTxn that has raised it. Beyond that it is a zombie.
    for (auto [at, end] = earlier_rows_.equal_range(old.id); at != end; ++at) {
      const auto raised = old.epoch - at->second->broker_epoch;
      if (raised == 0 || raised == 1) add_row(at->second->client_id, at->second->client_epoch + raised, raised == 0);
    }
  }

  // Nothing: the topic is gone, or was recreated.
  std::optional<Translation::Partition> renumbered(Translation::Partition partition) const {
    const auto& topic = current_.tables().topics.at(partition.topic);
    const auto at = std::ranges::lower_bound(tables_.topics, topic.name, {}, &Translation::Topic::name);
    if (at == tables_.topics.end() || at->name != topic.name || at->client_id != topic.client_id) return std::nullopt;
    return Translation::Partition{static_cast<std::uint32_t>(at - tables_.topics.begin()), partition.index};
  }

  void carry_forward() {
    for (auto row : current_.tables().sequences) {
      const auto partition = renumbered(row.partition);
      const bool is_needed = row.expires_at == Translation::no_end ? writing_.contains({row.client_id, row.epoch})
                                                                   : handover_.is_term_recent;
      if (!partition || !is_needed) continue;
      row.partition = *partition;
      sequences_.emplace(row.key(), row);
    }
    for (const auto& row : current_.tables().cutovers)
      if (const auto partition = renumbered(row.partition))
        tables_.cutovers.push_back({*partition, row.term, row.offset});
  }

  void add(Translation::Partition partition, const Handover::Writer& writer) {
    if (writer.last_sequence < 0) return;
    const auto plus_written = [&](std::int32_t start) {
      return static_cast<std::int32_t>((std::int64_t{start} + writer.last_sequence + 1) & INT32_MAX);
    };
    if (const auto transaction = by_old_id_.find(writer.producer.id); transaction != by_old_id_.end()) {
      if (writer.producer.epoch != transaction->second.epoch) return;
      for (const auto& client : transaction->second.clients) {
        const Translation::Sequence first{client.id, partition, client.epoch};
        auto& row = sequences_.try_emplace(first.key(), first).first->second;
        row.next = plus_written(row.next);
      }
    } else if (const auto client_id = term::writer_of(writer.producer.id, current_.term())) {
      const Translation::Sequence row{*client_id, partition, writer.producer.epoch, plus_written(0),
                                      handover_.timestamp + std::chrono::milliseconds(retry_window).count()};
      sequences_.insert_or_assign(row.key(), row);
    }
  }

  const Translation& current_;
  const Handover& handover_;
  Translation::Tables tables_;
  std::multimap<ProducerId, const Translation::Transaction*> earlier_rows_;  // by the id at the old cluster
  std::map<ProducerId, Writers> by_old_id_;
  std::set<std::pair<ProducerId, std::int32_t>> writing_;  // the clients of all Writers
  std::map<std::pair<ProducerId, Translation::Partition>, Translation::Sequence> sequences_;
};

}  // namespace

Translation::Tables next_tables(const Translation& current, const Handover& handover) {
  return TableBuilder(current, handover).build();
}

}  // namespace mapping
