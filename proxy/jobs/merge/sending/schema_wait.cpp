#include "proxy/jobs/merge/sending/schema_wait.hpp"

#include "proxy/jobs/merge/model/schema_findings.hpp"
#include "proxy/jobs/merge/schemas/translator.hpp"

namespace proxy {

Async<> SchemaWait::begin(Untranslatable record, std::int64_t position) {
  record_ = record;
  position_ = position;
  began_at_ = route_.clusters.scheduler.now();
  return look_up(std::chrono::seconds(1));
}

Async<> SchemaWait::resume(std::int64_t position) {
  if (position != position_ || route_.clusters.scheduler.now() > began_at_ + std::chrono::minutes(1)) record_.reset();
  if (record_) co_await look_up(std::chrono::seconds(5));
}

Async<> SchemaWait::look_up(Scheduler::Duration timeout) {
  auto& clusters = route_.clusters;
  const auto& topic = route_.from.topic;
  const auto record = *record_;
  if (!record.id) throw FindingError(id_in_header(route_, record.offset, record.part));
  const schemas::Use use{record.part, *record.id};
  const auto obstacle = co_await clusters.translator->look_up(topic, route_.to.topic, use, timeout);
  if (!obstacle) {
    record_.reset();
    co_return;
  }
  const auto finding = untranslated_record(route_, record.offset, use, *obstacle);
  if (obstacle->kind == schemas::Obstacle::Kind::unavailable) throw RetriableError(finding.message);
  throw FindingError(finding);
}

}  // namespace proxy
