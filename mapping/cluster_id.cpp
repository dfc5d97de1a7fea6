#include "mapping/cluster_id.hpp"

#include <boost/endian/conversion.hpp>

#include "mapping/base64url.hpp"

namespace mapping {

std::optional<ClusterId> ClusterId::parse(std::string_view text) {
  if (text.size() == base64url::characters + 2 && text.ends_with("==")) text.remove_suffix(2);
  const auto bytes = base64url::decode(text);
  if (!bytes) return std::nullopt;
  ClusterId id;
  id.most_significant_ = boost::endian::load_big_u64(reinterpret_cast<const unsigned char*>(bytes->data()));
  id.least_significant_ = boost::endian::load_big_u64(reinterpret_cast<const unsigned char*>(bytes->data() + 8));
  return id;
}

std::string ClusterId::text() const {
  base64url::Bits128 bytes{};
  boost::endian::store_big_u64(reinterpret_cast<unsigned char*>(bytes.data()), most_significant_);
  boost::endian::store_big_u64(reinterpret_cast<unsigned char*>(bytes.data() + 8), least_significant_);
  const auto text = base64url::encode(bytes);
  return {text.begin(), text.end()};
}

}  // namespace mapping
