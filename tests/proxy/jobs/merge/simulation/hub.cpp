#include "tests/proxy/jobs/merge/simulation/hub.hpp"

#include <fmt/format.h>

#include "proxy/jobs/merge/model/commit.hpp"
#include "proxy/jobs/merge/model/route.hpp"
#include "tests/proxy/jobs/world/proxy_model.hpp"

namespace standby {

using namespace std::chrono_literals;

namespace {

constexpr const char* month_ms = "2592000000";  // outlasts the outages
constexpr const char* state_topic = "__mirror_state";

std::string as_text(const mapping::Bytes& bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

}  // namespace

Hub::Hub(World& its_world, std::vector<std::string> groups)
    : world(its_world),
      following_groups(std::move(groups)),
      handicap(world.one_in(12) ? &because::unnamed_ids : nullptr),
      configs_{{"min.insync.replicas", "2"}, {"retention.ms", month_ms}} {
  if (following_groups.empty() && world.one_in(2)) topics.emplace_back("web");
  if (world.one_in(6)) configs_["compression.type"] = "gzip";
  if (world.one_in(6)) configs_["message.timestamp.type"] = "LogAppendTime";
  set_destination(add_cluster({.name = "b", .has_authorizer = world.one_in(12)}));
  create_merged_topic();
  add_site('a');
  if (following_groups.empty()) add_site('c');
}

Cluster& Hub::add_cluster(memory::Options options) {
  return world.add(world.one_in(3) ? memory::as_kafka_3_9(options) : options);
}

Hub::Site& Hub::add_site(char name) {
  const bool is_from_same_image = !sites.empty() && world.one_in(4);
  if (is_from_same_image) world.happen("equal cluster ids");
  auto& cluster = add_cluster({.name = {name}, .id = is_from_same_image ? sites.front().cluster().id() : ""});
  for (const auto& topic : topics) create_source_topic(cluster, topic);
  sites.push_back({name, is_from_same_image || world.one_in(5) ? fmt::format("site-{}", name) : ""});
  connect(sites.back(), cluster, {7});
  return sites.back();
}

void Hub::create_source_topic(Cluster& cluster, const std::string& topic) const {
  cluster.create_topic(topic, 2, 3, {{"retention.ms", month_ms}});
}

void Hub::create_merged_topic() {
  destination->create_topic(merged, folded_to, 3, configs_);
  for (const auto& site : sites) store_state(site);
}

// The first cluster owns region 7, and a cluster that a site has moved to has a region of its own.
void Hub::connect(Site& site, Cluster& source, mapping::Region region) {
  auto& route = site.route = merge_route(world, source, *destination, site.source_id);
  route.merge->name = source.options().name;
  route.merge->topics = topics;
  route.merge->into = merged;
  if (following_groups.empty()) route.merge->partitions = folded_to;
  route.ids = std::make_shared<ProxyModel>(world.clock, mapping::Source{site.id(), region},
                                           site.name == 'a' || region.value != 7);
  route.ids->names_ids = handicap != &because::unnamed_ids;
  route.maps_ids = route.ids->names_ids && world.one_in(2);
  // One file names all sites.
  site.ids.push_back(site.id());
  for (auto& one : sites)
    for (const auto& other : sites)
      if (&other != &one) std::ranges::copy(other.ids, std::back_inserter(one.route.merge->other_source_ids));
  site.region = region;
  store_state(site);
}

// `verify` tells the sources apart by these records. It can draw the salts of IDs below 2^31 itself.
void Hub::store_state(const Site& site) {
  const auto store = [this](const auto& key, const auto& value) {
    destination->produce("User:admin", {state_topic, 0},
                         {{world.clock.timestamp(), as_text(encode(key)), as_text(encode(value))}});
  };
  store(mapping::RegistrationKey{site.region, site.id(), {}}, mapping::RegistrationValue{1, {}});
  for (std::int32_t index = 0; index < folded_to; ++index) {
    const mapping::SaltKey key{destination->topic_id(merged), index, site.id(), {mapping::mark::bit / 2 + 1}};
    store(key, mapping::SaltValue{mapping::draw_salt(key, 0), "a", {}});
  }
}

void Hub::set_destination(Cluster& cluster) {
  destination = &cluster;
  cluster.create_topic(state_topic, 1, 3, {{"cleanup.policy", "compact"}});
  for (auto& site : sites) {
    site.route.to = destination;
    store_state(site);
  }
  cluster.on_misdirected = [this](const TopicPartition& target, std::span<const std::byte> batch) {
    if (target.topic != merged) return;
    has_misdirected = true;
    std::set<std::string> keys;
    memory::visit_records(batch, [&](const memory::RecordView& record) { keys.emplace(*record.key); });
    excuse_repetition(because::misdirected, [&](const Ledger::Record& record) {
      return record.log.partition.partition % folded_to == target.partition && keys.contains(record.key);
    });
  };
}

Route Hub::in_some_form(Route route) {
  route.merge->pipelining = sends_runs;
  if (!changes_form_ && !sends_runs) return route;
  constexpr std::array header_names{"", "", "origin", "from"};
  route.merge->batches = world.one_in(sends_runs ? 4 : 2) ? config::Batches::join : config::Batches::keep;
  route.merge->origin_header = header_names.at(static_cast<std::size_t>(world.draw(header_names.size())));
  if (world.one_in(4)) route.merge->name += "-copy";  // of the file
  if (world.one_in(4)) route.skew = world.clock.between(0s, 4min) - 2min;
  return route;
}

std::unique_ptr<MirrorProcess> Hub::start_with_faults(Site& site) {
  auto route = in_some_form(site.route);
  route.merge->groups = following_groups;
  auto instance = start_mirror(world, std::move(route));
  instance->faults->decide = [this, &site, breaks_at = std::map<std::string, memory::Time>()](
                                 const config::HostPort& to, std::string_view api) mutable {
    const bool fails = world.one_in(api == "Produce" ? 15 : 100);
    // A fault closes its connection within a round trip, and so also fails the requests that are sent until then.
    if (fails) breaks_at[to.host] = world.clock.now() + 2 * world.network.latency_max;
    if (handicap != nullptr && world.clock.now() <= breaks_at[to.host]) interrupt(uncommitted(&site));
    return fails ? static_cast<memory::Fault>(1 + world.draw(4)) : memory::Fault::none;
  };
  instance->faults->alter_run = [this, &site](std::vector<std::vector<std::byte>>& batches) {
    if (damaged_runs == 0 || !world.one_in(3)) return;
    --damaged_runs;
    world.happen("damaged run");
    std::string first_key;
    memory::visit_records(batches.front(), [&](const memory::RecordView& record) {
      if (first_key.empty()) first_key = *record.key;
    });
    std::set<const LogId*> begun;  // the logs that the run can be from
    excuse_repetition(because::gateway, [&](const Ledger::Record& record) {
      if (record.site == site.name && record.key == first_key) begun.insert(&record.log);
      return begun.contains(&record.log) && std::stoi(record.key) >= std::stoi(first_key);
    });
    const auto place = batches.begin() + world.draw(batches.size());
    if (world.one_in(2))
      std::iter_swap(place, batches.begin());
    else
      batches.erase(place);
  };
  return instance;
}

void Hub::kill_instances(Site& site) {
  if (site.instances[0] || site.instances[1]) interrupt(uncommitted(&site));
  site.instances = {};
}

// Each batch goes to every partition of every source, mostly as twins with the same producer ID, sequence and bytes,
// which a merge could mistake for each other. Two producers, and a quarter of the other batches, have keys that name
// the partition instead, so that the order can be checked. Keys begin with a number that rises.
void Hub::write_burst() {
  // This producer's ID is already mapped, as if merged from a third cluster. Its region differs for each source.
  constexpr std::int64_t chained = 4;
  constexpr std::array<std::int64_t, 6> producers{1, 2, 3, -1, mapping::mark::bit + 1, chained};
  for (int batches = 1 + world.draw(40); batches > 0; --batches) {
    const auto id = producers.at(static_cast<std::size_t>(world.draw(producers.size())));
    const bool has_twins = id != 3 && id != chained && !world.one_in(4);
    const auto length = world.one_in(5) ? 3 : 1;
    codec::BatchOptions options{id, static_cast<std::int16_t>(id < 0 ? -1 : 0), id < 0 ? -1 : sequences_[id]};
    options.compression = static_cast<codec::Compression>(world.one_in(4) ? 1 + world.draw(4) : 0);
    const std::string value(world.one_in(60) ? 9000 : 1, 'v');  // not all large batches are joined
    sequences_[id] += length;
    const auto timestamp = world.clock.timestamp() - (id == 2 ? 300'000 : 0);  // that producer's clock is slow
    for (const auto& site : sites) {
      if (id == chained && has_chained)
        options.producer_id = mapping::layout::pack({static_cast<std::uint32_t>(site.name)}, {id}).value;
      for (const auto& partition : partitions_of(site)) {
        const auto name = fmt::format("{}/{}", has_twins && are_sites_twins ? '*' : site.name,
                                      has_twins ? "*" : to_string(partition));
        std::vector<codec::Record> records;
        records.reserve(static_cast<std::size_t>(length));
        for (int i = 0; i < length; ++i) records.push_back({timestamp, fmt::format("{} {}", keys_ + i, name), value});
        write(site, partition, records, options);
        if (world.one_in(50)) site.cluster().append_aborted(partition, 2);
      }
    }
    keys_ += length;
  }
}

void Hub::write(const Site& site, const TopicPartition& partition, const std::vector<codec::Record>& records,
                const codec::BatchOptions& options) {
  auto offset = site.cluster().produce("User:admin", partition, records, memory::Acks::all, options).value();
  for (const auto& record : records) ledger.add(site.name, partition, offset++, *record.key);
}

void Hub::write_as_other(const TopicPartition& target) {
  destination->produce("User:admin", target, {{world.clock.timestamp(), "other", "v"}});
}

void Hub::reset(const Site& site, const TopicPartition& partition, std::int64_t offset) {
  world.note(fmt::format("the operator sets {} at {} to {}", to_string(partition), site.name, offset));
  site.cluster().commit(group(), partition, offset);
  resets_[{site.name, partition}] = offset;
}

bool Hub::was_reset(const Ledger::Record& record) const {
  const auto found = resets_.find({record.site, record.log.partition});
  return found != resets_.end() && record.offset < found->second;
}

Ledger::Filter Hub::uncommitted(const Site* site) const {
  std::vector<std::int64_t> ends;
  for (TopicPartition target{merged, 0}; target.partition < folded_to; ++target.partition)
    ends.push_back(destination->log_end(target));
  return after_mark(ends, site);
}

Ledger::Filter Hub::after_mark(const std::vector<std::int64_t>& ends, const Site* site) const {
  std::map<char, std::map<TopicPartition, std::int64_t>> starts;
  for (const auto& one : sites) {
    if (site != nullptr && site != &one) continue;
    auto& own = starts[one.name];
    for (const auto& [partition, committed] : one.cluster().commits(group())) {
      const auto commit = proxy::parse_commit(committed);
      if (commit.pair &&
          commit.pair != proxy::topic_pair_id(one.cluster().topic_id(partition.topic), destination->topic_id(merged)))
        continue;
      auto marks = commit.details ? commit.details->marks.all() : std::vector<proxy::Mark>{{commit.position}};
      const auto end = ends.at(static_cast<std::size_t>(partition.partition % folded_to));
      while (marks.size() > 1 && marks.back().offset > end) marks.pop_back();
      own[partition] = marks.back().position;
    }
  }
  return [starts = std::move(starts)](const Ledger::Record& record) {
    const auto own = starts.find(record.site);
    if (own == starts.end()) return false;
    const auto start = own->second.find(record.log.partition);
    return start == own->second.end() || record.offset >= start->second;
  };
}

Ledger::Filter Hub::after_stored_position(const Site& site) {
  Clients clients(world, site.route);
  proxy::PositionStore store(clients.destination);
  world.clock.run(store.refresh());
  std::map<TopicPartition, std::int64_t> starts;
  for (const auto& partition : partitions_of(site)) {
    const auto stored = store.find({merged, site.id(), partition});
    starts[partition] = stored ? stored->commit.offset : 0;
  }
  return [starts, name = site.name, is_uncommitted = uncommitted(&site)](const Ledger::Record& record) {
    return record.site == name && record.is_at_source &&
           (record.offset >= starts.at(record.log.partition) || is_uncommitted(record));
  };
}

void Hub::interrupt(const Ledger::Filter& in_flight) {
  if (handicap != nullptr) ledger.excuse(Harm::doubled, *handicap, in_flight);
}

void Hub::excuse_repetition(const Cause& cause, const Ledger::Filter& is_affected) {
  ledger.excuse(Harm::doubled, cause, is_affected);
  ledger.excuse(Harm::reordered, cause, is_affected);
}

std::vector<TopicPartition> Hub::partitions_of(const Site& site) const {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : topics)
    for (std::int32_t index = 0; index < site.cluster().partitions(topic); ++index)
      partitions.push_back({topic, index});
  return partitions;
}

std::string Hub::group() const {
  return proxy::merge_group(destination->id(), merged);
}

std::int64_t Hub::merged_size() const {
  std::int64_t offsets = 0;
  for (std::int32_t index = 0; index < folded_to; ++index) offsets += destination->log_end({merged, index});
  return offsets;
}

}  // namespace standby
