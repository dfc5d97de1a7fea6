#include "proxy/app/commands/offset_import.hpp"

#include <fmt/format.h>

#include <cstdio>

#include "proxy/app/console/text/finding_text.hpp"
#include "proxy/app/console/text/offset_import_output.hpp"
#include "proxy/base/output.hpp"
#include "proxy/jobs/merge/import/offset_import.hpp"

namespace proxy {
namespace {

int plan_and_import(EventLoop& loop, offset_import::OffsetImport& importer, const OffsetImportCommand& command) {
  using offset_import::ImportPlan;
  const auto& request = command.request;
  const auto& plans = importer.plans();
  loop.run(importer.plan());
  const auto positions = positions_text(plans, request);
  if (command.format == Format::text) std::fputs(positions.c_str(), stdout);
  std::fflush(stdout);

  const bool has_changes =
      std::ranges::any_of(plans, [&](const ImportPlan& one) { return one.may_commit(request) && one.has_changes(); });
  const bool is_declined = command.mode == CommitMode::ask && has_changes &&
                           !confirm_commit(command, positions, refusals_text(plans, request));
  if (!is_declined && command.mode != CommitMode::dry_run) loop.run(importer.commit());

  if (command.format == Format::json)
    print(imports_json(plans, request));
  else if (!is_declined)
    print(refusals_text(plans, request) +
          (command.mode == CommitMode::dry_run
               ? "This was a dry run, so nothing was committed."
               : fmt::format("Merges imported: {} of {}.", std::ranges::count(plans, true, &ImportPlan::is_committed),
                             plans.size())));
  ExplainHint hint;
  for (const auto& plan : plans) hint.note(plan.judged(request.accepted).all());
  if (command.format == Format::text) std::fputs(hint.line().c_str(), stdout);
  return is_declined ? exit_failed : exit_code_of(plans, request);
}

}  // namespace

int import_offsets(OffsetImportCommand command) {
  return run_on_merges(command, "no offset was imported", [&](EventLoop& loop, auto merges) {
    offset_import::OffsetImport importer(std::move(merges), command.request);
    return plan_and_import(loop, importer, command);
  });
}

}  // namespace proxy
