// Sources that join a state store while it runs.
#include "proxy/state/enrolments.hpp"

#include "tests/mapping/identities.hpp"

namespace proxy::enrolments_test {
namespace {

// The owner's loop of a store that begins without sources.
struct EnrollingStore {
  explicit EnrollingStore(mapping::PlainLog& log) : partitions(log.count()), plain(log, {}, mapping::noon) {}

  std::shared_ptr<Enrolment> enrol(const mapping::Source& source) {
    auto enrolment = std::make_shared<Enrolment>(source);
    enrolments.add(enrolment);
    return enrolment;
  }
  void work() {
    enrolments.advance();
    plain.state().tick(mapping::noon);
    plain.settle();
    enrolments.advance();
    enrolments.announce();
  }
  void read_and_work() {
    plain.settle();
    for (std::int32_t partition = 0; partition < partitions; ++partition) enrolments.at_end(partition);
    work();
  }

  std::int32_t partitions;
  mapping::PlainProxy plain;
  Enrolments enrolments{plain.state(), partitions};
};

mapping::SourceIndex index_of(const Enrolment& enrolment) {
  const auto result = enrolment.result().value_or(Failure{"undecided"});
  REQUIRE(result.has_value());
  return *result;
}

}  // namespace

TEST_CASE("the first source to enrol owns a shared region, and only the other one gets salts") {
  mapping::PlainLog log(2);
  EnrollingStore store(log);
  const auto first = store.enrol(mapping::b);
  store.read_and_work();
  const auto second = store.enrol(mapping::a);
  store.read_and_work();
  const auto owner = index_of(*first), salted = index_of(*second);
  CHECK(store.plain.state().is_undisputed(owner));
  CHECK_FALSE(store.plain.state().is_undisputed(salted));
  const auto natural = store.plain.serve(mapping::identity(owner.value, 5));
  mapping::check_natural(natural, mapping::shared, 5);
  CHECK(store.plain.serve(mapping::identity(salted.value, 5)).mapped != natural.mapped);
  CHECK(log.salts().size() == 1);
  CHECK(store.plain.state().salts_by_source() == std::vector<std::uint64_t>{0, 1});
}

TEST_CASE("a source that another process has registered enrols with its salts, and writes nothing") {
  mapping::PlainLog log(2);
  mapping::PlainProxy other(log, {mapping::c, mapping::a, mapping::b}, mapping::noon);
  other.settle();
  const auto mapped = other.serve(mapping::identity(2, 5)).mapped;
  const auto size = log.size();
  EnrollingStore store(log);
  store.read_and_work();
  const auto enrolment = store.enrol(mapping::b);
  store.work();  // without another reading to the end
  mapping::check_mapped(store.plain.serve(mapping::identity(index_of(*enrolment).value, 5)), mapped);
  CHECK(log.size() == size);
}

TEST_CASE("a source with another region than its registered one is refused, and the others are not") {
  mapping::PlainLog log(2);
  log.append(1, mapping::RegistrationKey{{7}, mapping::a.cluster_id, {}}, mapping::RegistrationValue{2, mapping::noon});
  EnrollingStore store(log);
  const auto wrong = store.enrol(mapping::a), right = store.enrol(mapping::c);
  store.read_and_work();
  const auto refusal = wrong->result().value_or(mapping::SourceIndex());
  REQUIRE_FALSE(refusal.has_value());
  CHECK(refusal.error().reason.contains("is registered with region 7"));
  CHECK(store.plain.state().is_undisputed(index_of(*right)));
  CHECK(log.size() == 3);
  CHECK(store.plain.state().problems().empty());
}

TEST_CASE("a source is not registered before the topic was read again, nor after its request was withdrawn") {
  mapping::PlainLog log(2);
  EnrollingStore store(log);
  store.read_and_work();
  auto enrolment = store.enrol(mapping::a);
  store.enrolments.at_end(0);
  store.work();
  CHECK_FALSE(enrolment->result().has_value());
  enrolment.reset();
  store.read_and_work();
  CHECK(log.size() == 0);
}

}  // namespace proxy::enrolments_test
