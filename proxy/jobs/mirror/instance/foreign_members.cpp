#include "proxy/jobs/mirror/instance/foreign_members.hpp"

#include <algorithm>

namespace proxy {

bool ForeignMembers::may_take_partitions(const kafka::GroupMember& member) const {
  const auto is_mirrored = [this](const std::string& name) { return topics_.topics().contains(name); };
  return member.client_id != kafka::mirror_member_id &&
         (!member.topics || std::ranges::any_of(*member.topics, is_mirrored));
}

Async<> ForeignMembers::watch() {
  for (;;) {
    try {
      const auto members = co_await clusters_.source.members(clusters_.group);
      const bool has_foreign =
          std::ranges::any_of(members, std::bind_front(&ForeignMembers::may_take_partitions, this));
      if (has_foreign && !exist_)
        log::warn(
            "an application has joined the mirror's own group, and its partitions are not copied: stop that member",
            {{"group", clusters_.group}, {"code", "foreign_group"}});
      exist_ = has_foreign;
      if (!exist_) co_return;
    } catch (const kafka::Error& error) {
      if (!error.is_retriable()) co_return;
    }
    co_await clusters_.scheduler.sleep(std::chrono::seconds(10));
  }
}

}  // namespace proxy
