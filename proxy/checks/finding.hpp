#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

// What a check or a command has to tell its user, from where it arises to the output. Code decides by a finding's type
// and severity, and never by its words.
namespace proxy {

enum class Severity {
  warning,  // the work can go on
  problem,  // some or all of it cannot be done
  failure,  // a cluster cannot be used, so the checks are incomplete
};

const char* name_of(Severity severity);

// What the subjects of a finding are. An acceptance names the topic of a partition, and the group of "GROUP in
// PARTITION". It names a pattern as it is written, whereas its own patterns match the other kinds.
enum class SubjectKind { name, pattern, partition, group_in_partition };

// Each part of the program defines its types as constants, whose addresses identify them. docs/findings.md lists the
// codes.
struct FindingType {
  const char* code;              // stable, for scripts. Several types can share one
  const char* lead = "{}: ";     // puts the subjects before the message
  const char* link = ". ";       // between the message and the remedy
  const char* if_accepted = "";  // what it costs to go on with --accept, unless the message says that
  bool fails_failover = false;   // a failover goes on, and then fails, because more than the latest records is missing
  SubjectKind subject = SubjectKind::name;
};

struct Finding {
  using Subjects = std::set<std::string>;

  const FindingType* type;
  Severity severity;
  Subjects subjects;  // topics, partitions, groups, patterns and the like
  std::string message;
  std::string remedy = {};
  bool is_left_out = false;                    // the command goes on without the subjects
  bool is_accepted = false;                    // a problem that the operator has made a warning
  std::optional<std::int32_t> partition = {};  // if it is about one partition of its topic

  bool is(const FindingType& other) const { return type == &other; }
  // The message and the remedy.
  std::string explanation() const;
  // The same after a few of the subjects.
  std::string text() const;

  bool operator==(const Finding&) const = default;
};

// In the order in which they were found, and each once.
class Findings {
 public:
  Findings() = default;
  explicit Findings(std::vector<Finding> findings);

  void add(Finding finding);
  void add(const FindingType& type, Severity severity, Finding::Subjects subjects, std::string message,
           std::string remedy = {});
  // Removes and returns those of this severity.
  std::vector<Finding> take(Severity severity);

  const std::vector<Finding>& all() const { return all_; }
  std::vector<Finding> with(Severity severity) const;
  bool has(Severity severity) const;
  bool has(const FindingType& type) const;

 private:
  std::vector<Finding> all_;
  std::set<std::size_t> hashes_;  // of all that were added, so that a new one needs no search
};

std::vector<std::string> texts_of(const std::vector<Finding>& findings);

// "a, b, c and 4 more".
std::string list_of(const std::set<std::string>& names);
// "1 topic", "2 topics".
std::string count_of(std::size_t count, std::string_view noun);

}  // namespace proxy
