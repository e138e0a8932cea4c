#include "importer/iam/iam_import.h"

#include <fmt/format.h>

#include <span>
#include <utility>

#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "importer/iam/iam_plan.h"

namespace predastore::importer {
namespace {

using PlannedRecords = std::span<const meta::pb::AccessRecord>;

constexpr Duration kIamStepTimeout = 10s;
constexpr std::size_t kIamBatchBytes = std::size_t{3} << 20;  // a change has at most 4 MiB

std::size_t iam_batch_size(PlannedRecords records) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < records.size() && bytes < kIamBatchBytes; ++count)
    bytes += records[count].ByteSizeLong() + access::records::name_of(records[count]).size();
  return count;
}

// The rules run again, because another request may have taken a name or removed a policy.
Result<void> create_planned_records(access::Transaction& transaction, PlannedRecords records) {
  for (const meta::pb::AccessRecord& record : records) {
    if (record.has_entity()) {
      PREDA_CHECK(access::import_entity(transaction, record.entity()));
    } else {
      PREDA_CHECK(access::import_key(transaction, record.key()));
    }
  }
  return {};
}

}  // namespace

// A record follows all that it refers to, so after a failure between two batches no key exists
// without all of its user's policies.
Task<Result<IamReport>> import_iam(Environment env, access::AccessCache* identities,
                                   std::string archive, IamImportOptions options) {
  PREDA_CO_TRY(const access::AccessStatePtr state,
               co_await identities->latest(env.clock.now() + kIamStepTimeout));
  const WallTime now = env.clock.wall_now();
  const auto prepare = [&]() -> Result<IamPlan> {
    PREDA_TRY(const ArchiveFiles files, expand_zip_archive(archive));
    PREDA_TRY(const IamExport source, parse_iam_export(files));
    access::Transaction trial{state, now, env.random};
    return plan_iam_import(source, options.root_user, trial);
  };
  PREDA_CO_TRY(IamPlan plan, co_await run_blocking(env.blocking, prepare));
  if (options.is_dry_run) co_return std::move(plan.report);

  for (PlannedRecords rest = plan.records; !rest.empty();) {
    const PlannedRecords batch = rest.first(iam_batch_size(rest));
    access::Edit edit = [batch](access::Transaction& transaction) {
      return create_planned_records(transaction, batch);
    };
    const Result<void> stored =
        co_await identities->change(std::move(edit), env.clock.now() + kIamStepTimeout);
    if (!stored)
      co_return make_error(
          stored.error().code,
          fmt::format("the import stopped after {} of {} records: {}. Repeat it to continue",
                      plan.records.size() - rest.size(), plan.records.size(),
                      stored.error().detail));
    rest = rest.subspan(batch.size());
  }
  co_return std::move(plan.report);
}

}  // namespace predastore::importer
