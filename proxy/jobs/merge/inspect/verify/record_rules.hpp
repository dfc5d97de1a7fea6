#pragma once
#include <array>
#include <cstdint>

// What `verify` makes of one record of the source.
namespace proxy::inspect::rules {

// The best copy that was found.
enum class Copy : std::uint8_t {
  any,
  none,
  own,
  contested,  // it has no label, and another source or partition can have had an equal record
  lookalike,  // a client's record with equal content, whose timestamp the destination has replaced
};
// `elsewhere`: a merge or mirror wrote it to another partition, and only its content fits.
enum class Place : std::uint8_t { any, home, elsewhere };
// Where the record stands in the merge's history.
enum class Stage : std::uint8_t {
  any,
  earlier,  // before the merge began to write to its present partition
  present,  // from there on
  pending,  // at or after a position that no merge has committed
};
// Whether the destination has further copies.
enum class Repeat : std::uint8_t { any, no, possibly, yes };
// Whether the copy precedes that of an earlier record.
enum class Early : std::uint8_t { any, no, possibly, yes };

struct Facts {
  Copy copy;
  Place place;
  Stage stage;
  Repeat repeat;
  Early early;
};

enum class Verdict : std::uint8_t { absent, doubled, undecided, out_of_order, once };

struct Rule {
  Facts when;
  Verdict verdict;
};

// The first rule that fits decides.
// clang-format off
inline constexpr std::array table{
    Rule{{Copy::none,      Place::any,       Stage::any,     Repeat::any,      Early::any},      Verdict::absent},
    Rule{{Copy::lookalike, Place::any,       Stage::present, Repeat::any,      Early::any},      Verdict::absent},
    Rule{{Copy::any,       Place::elsewhere, Stage::present, Repeat::any,      Early::any},      Verdict::absent},
    Rule{{Copy::any,       Place::elsewhere, Stage::pending, Repeat::any,      Early::any},      Verdict::absent},
    Rule{{Copy::any,       Place::any,       Stage::any,     Repeat::yes,      Early::any},      Verdict::doubled},
    Rule{{Copy::any,       Place::any,       Stage::any,     Repeat::possibly, Early::any},      Verdict::undecided},
    Rule{{Copy::any,       Place::any,       Stage::any,     Repeat::no,       Early::no},       Verdict::once},
    Rule{{Copy::any,       Place::any,       Stage::any,     Repeat::no,       Early::possibly}, Verdict::undecided},
    Rule{{Copy::contested, Place::any,       Stage::any,     Repeat::no,       Early::yes},      Verdict::undecided},
    Rule{{Copy::any,       Place::any,       Stage::any,     Repeat::no,       Early::yes},      Verdict::out_of_order},
};
// clang-format on

// Throws std::out_of_range if no rule fits.
constexpr Verdict verdict_on(Facts facts) {
  const auto fits = []<typename Column>(Column wanted, Column actual) {
    return wanted == Column::any || wanted == actual;
  };
  for (std::size_t index = 0;; ++index)
    if (const auto& [when, verdict] = table.at(index); fits(when.copy, facts.copy) && fits(when.place, facts.place) &&
                                                       fits(when.stage, facts.stage) &&
                                                       fits(when.repeat, facts.repeat) && fits(when.early, facts.early))
      return verdict;
}

// Every record has a rule, and none passes that may be doubled or out of order.
static_assert([] {
  for (const auto repeat : {Repeat::no, Repeat::possibly, Repeat::yes})
    for (const auto early : {Early::no, Early::possibly, Early::yes})
      if ((verdict_on({Copy::any, Place::any, Stage::any, repeat, early}) == Verdict::once) !=
          (repeat == Repeat::no && early == Early::no))
        return false;
  return true;
}());

}  // namespace proxy::inspect::rules
