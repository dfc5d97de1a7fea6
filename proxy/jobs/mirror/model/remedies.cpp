#include "proxy/jobs/mirror/model/remedies.hpp"

#include <fmt/format.h>

namespace proxy {

std::string deletion_advice(config::Origin origin) {
  return fmt::format(
      "The {0} may have the last copy of some records. Only if nobody needs them, delete the topic at the {0}",
      origin == config::Origin::switching ? "standby" : "destination");
}

std::string recopy_advice(const TopicSettings& settings) {
  if (!settings.may_have_last_records()) return "To copy the topic again, delete it at the destination";
  return deletion_advice(config::Origin::command_line) + ", and it is copied again";
}

std::string text_of(Remedy remedy, config::Origin origin) {
  const std::string text = origin == config::Origin::switching ? remedy.for_switch : remedy.for_mirror;
  return remedy.deletion == Deletion::offered ? text + " " + deletion_advice(origin) : text;
}

}  // namespace proxy
