// The mishap in which an operator moves one mirror's topics in any order, and with any pattern.
#include <fmt/format.h>

#include <algorithm>
#include <regex>

#include "tests/proxy/jobs/mirror/drill.hpp"

namespace standby {
namespace {

using namespace std::chrono_literals;

class Waves {
 public:
  explicit Waves(Drill& drill) : drill_(drill), world_(drill.world) {}

  void run() {
    drill_.create_topic("drill-other");
    drill_.source.transaction_timeouts[Drill::group] = 15min;
    if (world_.one_in(2)) drill_.path.config.offset_hold = 5s;
    drill_.await_copy();
    for (int steps = 3 + world_.draw(6); steps > 0; --steps) {
      step();
      if (!is_fenced(drill_.input.topic) && !is_fenced(drill_.output.topic) && !world_.one_in(4)) drill_.process();
      world_.run_for(world_.clock.between(0s, 20s));
    }
    await_list();
    const bool is_ready = drill_.mirror && world_.status(drill_.path).is_ready();
    if (world_.one_in(2)) drill_.mirror.reset();
    drill_.source.stop();
    while (!std::ranges::all_of(drill_.topics, std::bind_front(&Waves::is_promoted, this))) {
      const auto outcome = move(Verb::failover);
      // Ready says nothing about an excluded topic, which a wave may name all the same.
      const auto is_named = [&](const std::string& topic) { return has_words(outcome.error, topic); };
      // Nor about a topic that has failed over already, with the other producer's record.
      const bool repeats_failure = has_diverged_ && outcome.error.contains("--accept foreign_records");
      require(!is_ready || outcome.exit_code == 0 || repeats_failure ||
                  std::ranges::any_of(drill_.path.config.exclude, is_named),
              "a wave fails after Ready: " + outcome.text());
    }
    require_no_silent_skip();
  }

 private:
  std::string any_topic() { return drill_.topics.at(static_cast<std::size_t>(world_.draw(drill_.topics.size()))); }
  bool is_promoted(const std::string& topic) { return world_.state(drill_.standby, topic) == State::promoted; }
  bool is_fenced(const std::string& topic) {
    const auto record = world_.record(drill_.standby, topic);
    return record && record->unfenced;
  }
  void await_list() { world_.run_for(10s); }

  void step() {
    switch (world_.draw(8)) {
      case 0:
      case 1: return toggle_transaction();
      case 2: drill_.mirror = world_.one_in(2) ? start_mirror(world_, drill_.path) : nullptr; return;
      case 3: return edit_selection();
      case 4: move(Verb::forced_failover); return;
      case 5: return diverge_output();
      default: move(world_.one_in(4) ? Verb::promote_unfenced : Verb::promote);
    }
  }

  void toggle_transaction() {
    const auto topic = world_.one_in(3) ? "drill-other" : drill_.output.topic;
    if (drill_.source.has_open_transaction(Drill::group))
      drill_.source.end_transaction(Drill::group, !world_.one_in(3));
    else if (!is_fenced(topic))
      drill_.source.produce_in_transaction("User:admin", Drill::group, {topic, 0},
                                           {{world_.clock.timestamp(), "open", "v"}});
  }

  // The manual's guarantee ends with such a write, until a mirror has noticed it.
  void diverge_output() {
    if (!drill_.mirror || was_output_excluded_ || is_promoted(drill_.output.topic) ||
        drill_.source.has_open_transaction(Drill::group))
      return;
    world_.run_for(15s);
    has_diverged_ = true;
    drill_.write(drill_.standby, drill_.output);
    drill_.write(drill_.source, drill_.output);
    world_.run_for(20s);
  }

  void edit_selection() {
    auto& excluded = drill_.path.config.exclude;
    const auto topic = any_topic();
    if (std::erase(excluded, topic) == 0 && excluded.size() + 1 < drill_.topics.size()) excluded.push_back(topic);
    was_output_excluded_ = was_output_excluded_ || std::ranges::count(excluded, drill_.output.topic) > 0;
    world_.happen("the selection is edited between waves");
    drill_.mirror = start_mirror(world_, drill_.path);
    await_list();
  }

  Outcome move(Verb verb) {
    auto wave = drill_.path_of(any_topic());
    wave.config.exclude.clear();
    if (world_.one_in(3)) wave.config.topics.push_back(any_topic());
    if (world_.one_in(5)) wave.config.exclude = std::exchange(wave.config.topics, {Drill::pattern});
    if (world_.one_in(8) && verb != Verb::promote && verb != Verb::promote_unfenced) wave.config = whole(wave.config);
    auto outcome = world_.run(verb, wave);
    world_.run_for(3s);
    // An earlier rewind does not count, because the mirror may have moved the group on again.
    if (is_promoted(drill_.input.topic) && outcome.exit_code == 1) note_rewind(outcome);
    return outcome;
  }

  static config::Mirror whole(config::Mirror config) {
    config.topics = {Drill::pattern};
    config.exclude.clear();
    return config;
  }

  void note_rewind(const Outcome& outcome) {
    static const std::regex line("drill-in,0,([0-9]+) .*--group=drill ");
    const auto text = outcome.text();
    if (std::smatch found; std::regex_search(text, found, line))
      rewind_ = std::min<std::int64_t>(rewind_, std::stoll(found[1]));
  }

  void require_no_silent_skip() {
    if (!drill_.skips_input()) return;
    // The manual says so: whoever excludes a topic says that no group writes its output there.
    if (was_output_excluded_) return world_.happen("excused: input is skipped, because its output was excluded");
    world_.happen("waves that print the rewind for skipped input");
    require(rewind_ != INT64_MAX, "the waves skip input, and none has failed with the rewind");
    require(!drill_.skips_input_from(rewind_), fmt::format("the rewind to offset {} still skips input", rewind_));
  }

  Drill& drill_;
  World& world_;
  bool was_output_excluded_ = false, has_diverged_ = false;
  std::int64_t rewind_ = INT64_MAX;  // the lowest offset that a failed command has printed for the group
};

}  // namespace

void move_in_waves(Drill& drill) {
  Waves(drill).run();
}

}  // namespace standby
