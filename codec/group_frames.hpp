#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include <string_view>
#include "codec/error.hpp"
#include "codec/error_codes.hpp"
#include "codec/schema.hpp"

// Reads and edits the frames of the group protocols. Each frame is whole, with its size field.
namespace codec {

// ---- The classic protocol

// A JoinGroup or LeaveGroup request with another member id. Nothing if it is malformed.
std::optional<std::vector<std::byte>> with_member_id(std::span<std::byte> request, std::string_view member_id);

// An OffsetCommit or TxnOffsetCommit request of a member, as another one would send it that names no instance id.
// Nothing if it is malformed.
std::optional<std::vector<std::byte>> commit_as(std::span<std::byte> request, std::string_view member_id,
                                                std::int32_t generation);

// The two bytes of a JoinGroup response's ErrorCode.
Result<std::span<std::byte>> join_error_field(std::span<std::byte> response, Version version);

// A response to JoinGroup or SyncGroup that has only an error.
std::vector<std::byte> rebalance_error_response(std::int16_t api_key, Version version, std::int32_t correlation_id,
                                                Code error);

// ---- The consumer and streams protocols

// What a heartbeat says of the member's partitions or tasks. It leaves them out while they do not change.
enum class Ownership : std::uint8_t { unstated, none, some };

struct HeartbeatRequest {
  std::int32_t member_epoch = 0;
  std::int32_t endpoint_epoch = 0;  // of the streams protocol
  Ownership ownership = Ownership::unstated;
  std::int32_t rebalance_timeout_ms = -1;  // stated after joining and after any failure
};

// Of a malformed request, the fields before the fault.
HeartbeatRequest read_heartbeat_request(std::span<std::byte> request);
// A malformed request stays as it is.
void set_member_epoch(std::span<std::byte> request, std::int32_t epoch);

// What a response to a heartbeat says beside an empty assignment, if it has no error.
struct Acceptance {
  std::string_view member_id;
  std::int32_t member_epoch, heartbeat_interval_ms;
  std::int32_t endpoint_epoch;  // of the streams protocol
};

// A response, and where its fields are.
class HeartbeatResponse {
 public:
  static Result<HeartbeatResponse> read(std::span<std::byte> frame, std::int16_t api_key, Version version);

  Code error_code() const;
  void set_error_code(Code code);
  // In place of a response with an error.
  std::vector<std::byte> accepted(const Acceptance& acceptance) const;

 private:
  std::span<std::byte> frame_;
  std::size_t error_code_ = 0, interval_end_ = 0, assignment_ = 0, assignment_end_ = 0;  // offsets in the frame
  std::optional<std::size_t> endpoint_epoch_;
};

}  // namespace codec
