#include <algorithm>
#include <utility>

#include "codec/cluster_identity.hpp"
#include "codec/frame.hpp"
#include "codec/hidden_topics.hpp"
#include "codec/switch_apis.hpp"
#include "proxy/relay/filters/switch/translators.hpp"

namespace proxy {

using codec::Code;

codec::Roles ResponseTranslator::begin(const codec::Api& api, const PendingResponse& pending) {
  pending_ = &pending;
  error_code_ = Code::none;
  if (api.response == &codec::sasl_handshake::response) return {codec::Role::error_code};
  const auto translated = term_ == mapping::Term{} ? codec::Roles() : roles_after_a_switch(api);
  if (api.response != &codec::fetch::response && api.response != &codec::list_offsets::response) return translated;
  using enum codec::Role;
  return translated | codec::Roles{topic_name, topic_id, partition, high_watermark};
}

// A Java consumer validates its positions when it learns a new leader epoch, and leaves them out of its automatic
// commit meanwhile. In the rebalance of a planned switch, its group would then read those records again, although such
// a switch truncates nothing. Other clients keep their epochs: librdkafka 2.1 to 2.6.0 ignores a leader without one.
bool ResponseTranslator::hides_leader_epochs() const {
  return setup_.groups != nullptr && setup_.groups->is_handing_over && connection_.is_java() &&
         (pending_->api_key == codec::metadata::response.api_key ||
          pending_->api_key == codec::fetch::response.api_key);
}

codec::Roles ResponseTranslator::roles_after_a_switch(const codec::Api& api) const {
  using enum codec::Role;
  const codec::Roles usual{topic_id, leader_epoch, nested};
  if (!pending_->carried.empty()) return usual | codec::Roles{topic_name, partition, error_code, end_offset};
  if (api.tells_ids) return {error_code, producer_id};
  if (api.response == &codec::fetch::response)
    return usual |
           (view_.translation->has_failed_over_since({}) ? codec::Roles{records, error_code} : codec::Roles{records});
  if (api.response == &codec::produce::response) return pending_->version >= 10 ? usual : codec::Roles();
  const bool is_translated = std::ranges::contains(codec::translated_apis, api.key, &codec::Api::key);
  return is_translated && api.response != &codec::api_versions::response ? usual : codec::Roles();
}

const CarriedPartition* ResponseTranslator::find_carried(const BatchPlace& place) const {
  const auto& carried = pending_->carried;
  const auto at = std::ranges::lower_bound(carried, place.key, {}, &CarriedPartition::key);
  return at != carried.end() && at->key == place.key ? &*at : nullptr;
}

Code ResponseTranslator::translate_error(Code code, const BatchPlace& place) {
  const auto key = pending_->api_key;
  if (key == codec::sasl_handshake::response.api_key && code == Code::none)
    usage_.note_mechanism(requests_.mechanism());
  if (key == codec::produce::response.api_key && code == Code::invalid_record && find_carried(place) != nullptr)
    return find_carried(place)->error_code;
  // Only this error makes a consumer request metadata.
  if (key == codec::fetch::response.api_key && code == Code::unknown_leader_epoch) return Code::fenced_leader_epoch;
  return code;
}

bool ResponseTranslator::on_field(const codec::Walker::Step& step, const BatchPlace& place) {
  using boost::endian::big_int32_t;
  using boost::endian::big_int64_t;
  // The epoch that a client has asked about has ended just before this term's first.
  const auto former_epoch = [&] {
    const bool is_asked =
        pending_->api_key == codec::offset_for_leader_epoch::response.api_key && error_code_ == Code::none;
    return is_asked ? find_carried(place) : nullptr;
  };
  switch (step.role) {
    case codec::Role::high_watermark: bounds_.raise(place, codec::load<big_int64_t>(step.value)); break;
    case codec::Role::error_code:
      error_code_ = translate_error(codec::load_code(step.value), place);
      codec::store_code(step.value, error_code_);
      break;
    case codec::Role::topic_id:
      std::ranges::copy(view_.translation->to_client(*place.topic_id).bytes, step.value.begin());
      break;
    case codec::Role::leader_epoch: {
      const auto epoch =
          hides_leader_epochs() ? -1 : mapping::term::client_epoch(codec::load<big_int32_t>(step.value), term_);
      codec::store(step.value, big_int32_t(former_epoch() != nullptr ? mapping::term::first_epoch(term_) - 1 : epoch));
      break;
    }
    case codec::Role::end_offset:
      if (const auto* former = former_epoch()) codec::store(step.value, big_int64_t(former->end_offset));
      break;
    case codec::Role::producer_id:
      if (const mapping::ProducerId id{codec::load<big_int64_t>(step.value)}; mapping::mark::is_on(id))
        codec::store(step.value, big_int64_t(mapping::term::client_id(mapping::mark::cleared(id), term_).value));
      break;
    default: break;
  }
  return true;
}

bool ResponseTranslator::on_batch(codec::RecordBatchHeader& batch, const BatchPlace&) {
  batch.partition_leader_epoch = mapping::term::client_epoch(batch.partition_leader_epoch, term_);  // outside the CRC
  return true;
}

codec::ErrorCode ResponseTranslator::edit(const codec::Api& api, const PendingResponse& pending,
                                          WholeResponse& response) {
  if (api.response == &codec::api_versions::response)
    return codec::edit_features(response.frame(), pending.version,
                                {mapping::term::features_epoch(term_), view_.transaction_version});
  // A coordinator that matches a pattern itself still assigns these topics, and its member then cannot fetch them.
  // Taking them out of the assignment would keep the member from acknowledging their revocation.
  if (api.response == &codec::metadata::response) {
    auto rest = codec::remove_topics(response.frame(), pending.version, [this](std::string_view name) {
      return name.starts_with(own_topic_prefix) || view_.obsolete_topics.contains(name);
    });
    if (!rest) return rest.error();
    response.replace(std::move(*rest));
  }
  const bool names_cluster =
      api.response == &codec::metadata::response || api.response == &codec::describe_cluster::response;
  if (!names_cluster || term_ == mapping::Term{}) return {};
  auto replaced = codec::replace_cluster_id(response.frame(), api, pending.version, view_.cluster_id);
  if (!replaced) return replaced.error();
  response.replace(std::move(*replaced));
  return {};
}

}  // namespace proxy
