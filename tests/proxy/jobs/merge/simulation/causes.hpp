#pragma once
#include "tests/proxy/jobs/world/excuses.hpp"

// The exceptions to "exactly once" in docs/merge.md.
namespace standby::because {

inline constexpr Cause unnamed_ids{"a merge was interrupted whose proxy does not name its IDs", true};
inline constexpr Cause gateway{"a gateway has damaged a run", true};
inline constexpr Cause cut_run{"a write has crossed an unclean election", true};
inline constexpr Cause nothing_to_search{"the destination has deleted the part to search", true};
inline constexpr Cause quota{"a quota has delayed requests", true};
inline constexpr Cause misdirected{"a request in flight has reached a recreated topic of Kafka 3.9"};
inline constexpr Cause moved{"a move has left only the content to search by", true};
inline constexpr Cause former_id{"the destination was truncated to before a change of `source_id`", true};
inline constexpr Cause source_retention{"the source has deleted unmerged records", true};
inline constexpr Cause source_loss{"the source has lost unmerged records"};
inline constexpr Cause last_copy{"the destination has lost what the source no longer has"};
inline constexpr Cause no_mark{"the destination was truncated to before a reset", true};
inline constexpr Cause destination_retention{"the destination's retention has deleted them"};
inline constexpr Cause reset{"the operator has moved the position"};
inline constexpr Cause remedy{"no offset was proved, and the operator has chosen to repeat records"};

}  // namespace standby::because
