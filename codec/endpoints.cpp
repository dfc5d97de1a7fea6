#include "codec/endpoints.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "codec/error_codes.hpp"
#include "codec/walk.hpp"
#include "codec/writer.hpp"

namespace codec {
namespace {

constexpr std::int8_t controllers = 2;  // DescribeCluster's EndpointType
using Bytes = std::span<std::byte>;

// Collects the edits of one response. Arrays are known to the walker by their ends only, so each level remembers where
// its count stood and puts the splice for it in front when the last element is through.
class Rewriter {
 public:
  Rewriter(Bytes frame, const Api& api, Version version, const Advertise& advertise)
      : frame_(frame),
        version_(version),
        is_flexible_(api.response->is_flexible(version)),
        is_coordinator_(api.response == &find_coordinator::response),
        advertise_(advertise) {}

  ErrorCode operator()(const Walker::Step& step, Bytes content) {
    switch (step.kind) {
      case Walker::Step::Kind::field: see(step); break;
      case Walker::Step::Kind::array: enter(step, offset_of(content)); break;
      case Walker::Step::Kind::element_end: leave_element(offset_of(content)); break;
      case Walker::Step::Kind::tagged: return rewrite_tagged(step, content);
      default: break;
    }
    return {};
  }

  EndpointEdits finish() {
    // FindCoordinator names one coordinator outside of any array before version 4.
    if (is_coordinator_ && node_.id) rewrite_node();
    std::ranges::sort(edits_.splices, {}, &Splice::offset);
    return std::move(edits_);
  }

 private:
  struct Address {
    Bytes host, port;  // as encoded
  };
  struct Node {
    std::optional<std::int32_t> id;
    Bytes id_bytes, error_bytes;
    std::vector<Address> addresses;
    std::size_t begin = 0;
  };
  struct Array {
    Bytes count_bytes;
    std::uint32_t count = 0, left = 0;
  };

  std::size_t offset_of(Bytes bytes) const { return static_cast<std::size_t>(bytes.data() - frame_.data()); }

  void see(const Walker::Step& step) {
    switch (step.role) {
      case Role::node_id:
        node_.id = load<boost::endian::big_int32_t>(step.value);
        node_.id_bytes = step.encoded;
        break;
      case Role::host: node_.addresses.push_back({step.encoded, {}}); break;
      case Role::port: node_.addresses.back().port = step.encoded; break;
      case Role::error_code: node_.error_bytes = step.encoded; break;
      case Role::endpoint_type: are_controllers_ = load<boost::endian::big_int8_t>(step.value) == controllers; break;
      default: break;
    }
  }

  void enter(const Walker::Step& step, std::size_t position) {
    if (step.role == Role::listeners) {
      listeners_left_ = step.size;
      return;
    }
    array_ = {step.encoded, step.size, step.size};
    node_ = {};
    node_.begin = position;
  }

  void leave_element(std::size_t position) {
    if (listeners_left_ > 0) {
      --listeners_left_;
      return;
    }
    if (!rewrite_node()) {
      edits_.splices.push_back({node_.begin, position - node_.begin, {}});
      --array_.count;
    }
    node_ = {};
    node_.begin = position;
    if (--array_.left == 0 && array_.count != count_on_wire()) replace(array_.count_bytes, encoded_count(array_.count));
  }

  std::uint32_t count_on_wire() const {
    Cursor in(array_.count_bytes);
    return is_flexible_ ? in.unsigned_varint() - 1 : in.integer<std::uint32_t>();
  }

  std::vector<std::byte> encoded_count(std::uint32_t count) const {
    Writer out(is_flexible_);
    return std::move(out.array(count).data());
  }

  // False: the node has to be left out.
  bool rewrite_node() {
    const auto id = node_.id.value_or(-1);
    if (are_controllers_) return true;
    // Nobody has no address, and one that came all the same is a broker's own.
    const bool is_nobody = is_coordinator_ && id < 0;
    const auto endpoint = is_nobody ? std::nullopt : advertise_(id);
    if (!endpoint && !is_nobody) {
      edits_.nodes_left_out.push_back(id);
      if (!is_coordinator_) return false;
      replace(node_.id_bytes, Writer(is_flexible_).integer(std::int32_t{-1}).data());
      replace(node_.error_bytes, Writer(is_flexible_).integer(to_wire(Code::coordinator_not_available)).data());
    }
    for (const auto& address : node_.addresses) {
      replace(address.host, Writer(is_flexible_).string(endpoint ? endpoint->host : "").data());
      const std::int32_t port = endpoint ? endpoint->port : -1;
      replace(address.port, address.port.size() == sizeof(std::uint16_t)
                                ? Writer(is_flexible_).integer(static_cast<std::uint16_t>(port)).data()
                                : Writer(is_flexible_).integer(port).data());
    }
    return true;
  }

  void replace(Bytes bytes, std::vector<std::byte> replacement) {
    if (std::ranges::equal(bytes, replacement)) return;
    edits_.splices.push_back({offset_of(bytes), bytes.size(), std::move(replacement)});
  }

  // The size in front of a tagged field grows with what the splices inside make of it.
  ErrorCode rewrite_tagged(const Walker::Step& step, Bytes content) {
    if (std::exchange(has_tagged_, true)) return Error::bad_tagged_field;
    const auto first = edits_.splices.size();
    const Field row{"", Type::structs, {}, step.role, node_endpoint};
    const Walker nodes(std::span(&row, 1), version_, is_flexible_, content.size());
    if (const auto error = walk(nodes, content, *this)) return error;
    if (!content.empty()) return Error::bad_tagged_field;
    std::ptrdiff_t size = step.size;
    for (auto i = first; i < edits_.splices.size(); ++i) size += edits_.splices[i].growth();
    Writer out(is_flexible_);
    replace(step.value, std::move(out.unsigned_varint(static_cast<std::uint32_t>(size)).data()));
    return {};
  }

  Bytes frame_;
  Version version_;
  bool is_flexible_;
  bool is_coordinator_;
  bool are_controllers_ = false;
  bool has_tagged_ = false;
  const Advertise& advertise_;
  Array array_;
  Node node_;
  std::uint32_t listeners_left_ = 0;
  EndpointEdits edits_;
};

}  // namespace

Result<EndpointEdits> rewrite_endpoints(std::span<std::byte> frame, const Api& api, Version version,
                                        const Advertise& advertise) {
  Rewriter rewriter(frame, api, version, advertise);
  constexpr Roles roles{Role::endpoints, Role::listeners,  Role::node_id,      Role::host,
                        Role::port,      Role::error_code, Role::endpoint_type};
  if (const auto error = walk_response(frame, api, version, roles, rewriter)) return error;
  return rewriter.finish();
}

Result<void> blank_share_fetch_tail(std::span<std::byte> tail, Version version) {
  // Read: the array, then how many tagged fields there are; their bytes stay where they are.
  static constexpr Field rows[] = {{"NodeEndpoints", Type::structs, {}, Role::none, node_endpoint}};
  auto behind = tail;
  const Walker array(rows, version, true, tail.size());
  if (const auto error = walk(array, behind, [](const Walker::Step&, Bytes) { return ErrorCode{}; })) return error;
  Cursor in(behind);
  const auto tags = in.unsigned_varint();
  if (!in.good()) return Error::truncated;
  if (tags > in.remaining()) return Error::bad_length;
  constexpr std::uint32_t empty_array = 1;  // its count and one; 0 is a null
  if (Cursor(tail).unsigned_varint() <= empty_array) return {};

  const auto room = tail.size() - in.remaining();
  Writer blank(true);
  blank.array(0).unsigned_varint(tags + 1).raw(std::span(&unknown_tag, 1));
  // The field's size, written in as many bytes as it takes to fill the room with zeros exactly. One node alone has more
  // bytes than all this.
  const auto head = blank.data().size();
  for (std::size_t size_bytes = 1;; ++size_bytes) {
    const auto zeros = static_cast<std::uint32_t>(room - head - size_bytes);
    Writer size(true);
    size.unsigned_varint(zeros);
    if (size.data().size() > size_bytes) continue;
    while (size.data().size() < size_bytes) {  // a longer form of the same number
      size.data().back() |= std::byte{0x80};
      size.data().push_back(std::byte{0});
    }
    blank.raw(size.data());
    std::ranges::copy(blank.data(), tail.begin());
    std::fill_n(tail.begin() + static_cast<std::ptrdiff_t>(blank.data().size()), zeros, std::byte{0});
    return {};
  }
}

}  // namespace codec
