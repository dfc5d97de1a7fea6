#pragma once
#include "proxy/jobs/mirror/assessment/facts.hpp"

namespace proxy::assessment {

// Such findings can arise until a failover has ended the mirroring.
bool is_about_skipped_input(const Finding& finding);

// Collects the findings that have an effect on one command, with the severity that they have for it. Those that differ
// only in their subject are merged.
class Collector {
 public:
  Collector(Purpose purpose, AcceptedCodes accepted, AcceptPlace place = AcceptPlace::option)
      : purpose_(purpose), accepted_(std::move(accepted)), place_(place) {}

  // With an `offer`, which is a condition, the remedy ends with the acceptance of the finding's subjects.
  void add(const Kind& kind, const std::string& subject, const std::string& message, const std::string& remedy = {},
           std::string_view offer = {});
  void add(const Kind& kind, const admission::Objection& objection) {
    add(kind, objection.subject, objection.message, objection.remedy, objection.offer);
  }
  Findings findings() const;

 private:
  struct Entry {
    Finding finding;
    std::string_view offer;
  };

  Purpose purpose_;
  AcceptedCodes accepted_;
  AcceptPlace place_;
  std::vector<Entry> all_;
  std::map<std::tuple<const Kind*, bool, std::string, std::string>, std::size_t> positions_;
};

// A problem whose subjects are left out makes the command fail after it has dealt with the other topics.
Findings assess(const Facts& facts);

inline constexpr const char* outgrown_reason =
    "it was promoted, but its source has later records, so the destination lacks them and a group can skip their input";

// The parts of assess().
void assess_topics(const Facts& facts, Collector& findings);
void assess_fence(const Facts& facts, const TopicFacts& topic, Collector& findings);
void assess_history(const Facts& facts, Collector& findings);
void assess_groups(const Facts& facts, Collector& findings);
void assess_list(const Facts& facts, Collector& findings);
// Call it last: it finds what only the list has against a standby that was measured to be Ready.
void assess_list_age(const Facts& facts, Collector& findings);

// Whether a running mirror may remove these problems within seconds, as when it has yet to notice a new topic.
bool may_settle(const Facts& facts, const Findings& findings);

// The command that gives a group these offsets at the destination, in backquotes.
std::string reset_command(const Facts& facts, const std::string& group, const OffsetsByGroup::mapped_type& offsets);

// What a mirror cannot do at a destination with these features, one sentence for each API that it lacks.
std::vector<std::string> describe_missing_apis(const kafka::Features& features);

// Why a promotion has given the setting another value than the source's, and when to correct that.
std::string describe_unrestored(const TopicRecord& record, const std::string& key);

}  // namespace proxy::assessment
