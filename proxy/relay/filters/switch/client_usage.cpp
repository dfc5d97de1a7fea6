#include "proxy/relay/filters/switch/client_usage.hpp"

#include <utility>

#include <algorithm>
#include "codec/api_names.hpp"
#include "codec/frame.hpp"
#include "codec/request_peek.hpp"

namespace proxy {
namespace {

constexpr std::size_t name_size_max = 255;  // longer names of users and resources are left out of a ClientReport

}  // namespace

void ClientUsage::note_mechanism(const std::string& mechanism) {
  const std::lock_guard lock(mutex_);
  mechanisms_.insert(mechanism);
}

std::set<std::string> ClientUsage::mechanisms() const {
  const std::lock_guard lock(mutex_);
  return mechanisms_;
}

template <typename Id>
void ClientUsage::note(std::set<Id> ClientReport::* ids, Id id) {
  constexpr std::size_t ids_max = 200'000;
  const std::lock_guard lock(mutex_);
  if (auto& noted = current_.*ids; noted.size() < ids_max)
    noted.insert(std::move(id));
  else if (!noted.contains(id))
    current_.is_complete = false;
}

void ClientUsage::note_member(std::uint64_t member, std::int32_t session_ms, std::int32_t poll_timeout_ms) {
  note(&ClientReport::members, member);
  const std::lock_guard lock(mutex_);
  if (!current_.members.contains(member)) return;
  const auto keep = [&](auto timeouts, std::int32_t stated_ms) {
    if (stated_ms > 0)
      (current_.*timeouts)[member] = stated_ms;
    else if (const auto earlier = (previous_.*timeouts).find(member); earlier != (previous_.*timeouts).end())
      (current_.*timeouts).insert(*earlier);
  };
  keep(&ClientReport::sessions_ms, session_ms);
  keep(&ClientReport::poll_timeouts_ms, poll_timeout_ms);
}

void ClientUsage::note_news(std::set<std::uint64_t> MemberNews::* members, std::uint64_t member) {
  const std::lock_guard lock(mutex_);
  if ((news_.*members).size() < MemberNews::size_max) (news_.*members).insert(member);
}

void ClientUsage::age() {
  const std::lock_guard lock(mutex_);
  previous_ = std::exchange(current_, {});
  ++period_;
}

ClientReport ClientUsage::report() const {
  constexpr std::size_t client_ids_max = 5;
  const std::lock_guard lock(mutex_);
  auto report = current_;
  report.merge(previous_);
  for (const auto* connection : connections_) {
    report.request_size_max = std::max(report.request_size_max, connection->request_size_max_);
    if (connection->reads_markers_) report.marker_readers.insert(connection->client_id_);
    if (const auto producer = connection->producer_.load(std::memory_order_relaxed); producer >= 0)
      report.connected_producers.insert(producer);
    for (std::size_t key = 0; key < connection->lowest_versions_.size(); ++key) {
      const auto version = connection->lowest_versions_[key];
      if (version == ConnectionUsage::unused) continue;
      auto& client_ids = report.versions[{static_cast<std::int16_t>(key), version}];
      if (client_ids.size() < client_ids_max) client_ids.insert(connection->client_id_);
    }
  }
  return report;
}

MemberNews ClientUsage::take_news() {
  const std::lock_guard lock(mutex_);
  auto news = std::exchange(news_, {});
  for (const auto* connection : connections_)
    if (const auto member = connection->held_member_.load(std::memory_order_relaxed);
        member != ConnectionUsage::nobody && news.held.size() < MemberNews::size_max)
      news.held.insert(member);
  return news;
}

ConnectionUsage::ConnectionUsage(ClientUsage& usage) : usage_(usage) {
  lowest_versions_.fill(unused);
  const std::lock_guard lock(usage_.mutex_);
  place_ = usage_.connections_.insert(usage_.connections_.end(), this);
}

ConnectionUsage::~ConnectionUsage() {
  const std::lock_guard lock(usage_.mutex_);
  usage_.connections_.erase(place_);
}

void ConnectionUsage::note_request(std::span<std::byte> bytes, std::string_view mechanism) {
  constexpr std::size_t client_id_size_max = 64;
  const auto head = codec::load<codec::RequestHead>(bytes);
  const auto sender = codec::peek_sender(bytes);
  if (head.api_key == codec::api("ApiVersions")) note_software(bytes);
  if (head.api_key == codec::api("SaslHandshake")) user_ = ClientUse::unknown_user;
  if (head.api_key == codec::api("SaslAuthenticate")) note_login(bytes, mechanism);
  if (sender.session_timeout_ms > 0) {
    session_ms_ = sender.session_timeout_ms;
    poll_timeout_ms_ = sender.rebalance_timeout_ms;
  }
  if (!sender.member_id.empty())
    usage_.note_member(member_hash(sender.member_id), std::exchange(session_ms_, 0),
                       std::exchange(poll_timeout_ms_, 0));
  note_use(ClientUse::Kind::read_group, sender.group_id);
  note_use(ClientUse::Kind::write_transactional_id, sender.transactional_id);

  if (head.size > request_size_max_) {
    const std::lock_guard lock(usage_.mutex_);
    request_size_max_ = head.size;
  }
  const auto key = static_cast<std::size_t>(head.api_key.value());
  const std::int16_t version = head.api_version;
  if (key >= lowest_versions_.size() || version < 0 || version >= lowest_versions_[key]) return;
  const std::lock_guard lock(usage_.mutex_);
  lowest_versions_[key] = static_cast<std::int8_t>(version);
  if (client_id_.empty()) client_id_ = sender.client_id.substr(0, client_id_size_max);
  // kafka-go states no software name, but has its own in its default client id.
  if (head.api_key == codec::api("Fetch")) reads_markers_ = sender.client_id.contains("segmentio/kafka-go");
}

void ConnectionUsage::note_software(std::span<std::byte> bytes) {
  if (const auto name = codec::peek_software(bytes); !name.empty()) is_java_ = name == "apache-kafka-java";
}

// The name is noted before the broker has checked the login. It is reported only together with a later request, which
// an ordinary client sends only after a successful login.
void ConnectionUsage::note_login(std::span<std::byte> bytes, std::string_view mechanism) {
  if (auto user = codec::peek_user(bytes, mechanism); !user.empty() && user.size() <= name_size_max)
    user_ = std::move(user);
}

bool ConnectionUsage::is_new_use(ClientUse::Kind kind, std::string_view name) {
  return is_new_use(std::hash<std::string_view>()(name) + static_cast<std::uint64_t>(kind));
}

bool ConnectionUsage::is_new_use(std::uint64_t hash) {
  constexpr std::size_t uses_max = 4096;
  if (const auto period = usage_.period_.load(std::memory_order_relaxed); std::exchange(uses_period_, period) != period)
    uses_.clear();
  const auto at = std::ranges::lower_bound(uses_, hash);
  if (at != uses_.end() && *at == hash) return false;
  if (uses_.size() < uses_max) uses_.insert(at, hash);
  return true;
}

void ConnectionUsage::note_use(ClientUse::Kind kind, std::string_view name) {
  if (!name.empty() && name.size() <= name_size_max && is_new_use(kind, name))
    usage_.note(&ClientReport::uses, ClientUse{user_, kind, std::string(name)});
}

void ConnectionUsage::note_written_topic(std::string_view name) {
  note_use(ClientUse::Kind::write_topic, name);
}

void ConnectionUsage::note_written_topic(const mapping::TopicId& client_id) {
  constexpr auto kind = ClientUse::Kind::write_topic_id;
  if (is_new_use(kind, {reinterpret_cast<const char*>(client_id.bytes.data()), client_id.bytes.size()}))
    usage_.note(&ClientReport::uses, ClientUse{user_, kind, client_id.text()});
}

void ConnectionUsage::note_unacknowledged(const BatchPlace& place) {
  using enum ClientUse::Kind;
  if (is_new_use(~place.key.topic))
    usage_.note(&ClientReport::unacknowledged,
                ClientUse{client_id_, place.topic_id ? write_topic_id : write_topic, place.topic()});
}

void ConnectionUsage::note_producer(mapping::ProducerId broker_id) {
  const auto period = usage_.period_.load(std::memory_order_relaxed);
  if (producer_.load(std::memory_order_relaxed) == broker_id.value && producer_period_ == period) return;
  producer_.store(broker_id.value, std::memory_order_relaxed);
  producer_period_ = period;
  usage_.note(&ClientReport::producers, broker_id.value);
}

}  // namespace proxy
