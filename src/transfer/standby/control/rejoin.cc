#include "standby/control/rejoin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "access/identity/record.h"
#include "copy/control.h"
#include "meta/client/requests.h"
#include "meta/service/answers.h"
#include "s3wire/dates.h"
#include "s3wire/settings/settings.h"
#include "standby/mirror/identity_plan.h"
#include "standby/mirror/mirror_store.h"
#include "standby/mirror/revoked_keys.h"
#include "standby/retain/retained_bucket.h"

namespace predastore::standby {
namespace {

// Versions that an earlier promotion has hidden need a time of removal to expire.
Task<Result<void>> retire_hidden_versions(const MirrorContext* context, jobs::JobControl* control,
                                          BucketRecord bucket) {
  RetainedBucket retained{context->env.clock, context->meta, std::move(bucket)};
  meta::pb::ListRetained query;
  query.set_removed_after_ms(kLatestMs - 1);
  do {
    PREDA_CO_CHECK(co_await control->step(0));
    PREDA_CO_TRY(auto versions, co_await retained.next_page(&query));
    PREDA_CO_CHECK(co_await retained.move(std::move(versions), ""));
  } while (!query.cursor().empty());
  co_return Result<void>{};
}

// Order of writes: the gate comes first, because the source's grants never covered the versions
// that exist only here.
Task<Result<void>> take_over_with_data(const MirrorContext* context, jobs::JobControl* control,
                                       std::string name, std::int64_t started_ms) {
  const meta::WriteDeadline until{context->env.clock.now() + 5s};
  ReadGate gate{*context};
  const std::vector<std::string> names{name};
  const MirrorTimes times{started_ms};
  PREDA_CO_CHECK(co_await gate.withhold(names, times));
  meta::pb::BeginStandby command;
  command.set_bucket(name);
  command.set_rejoined_ms(started_ms);
  PREDA_CO_TRY(const BucketRecord bucket,
               co_await meta::decoded(context->meta.submit(std::move(command), until)));
  const meta::BucketDocumentChange no_logging{name, std::string{s3::kLoggingSetting}, std::nullopt,
                                              std::nullopt};
  const meta::WriteDeadline fenced = copy::import_deadline(bucket, context->deadline());
  PREDA_CO_CHECK(co_await context->meta.set_bucket_document(no_logging, fenced));
  PREDA_CO_CHECK(co_await copy::abort_staged(context->meta, bucket, context->deadline()));
  co_return co_await retire_hidden_versions(context, control, bucket);
}

std::string name_identities(std::string_view title, std::vector<std::string> names) {
  constexpr std::size_t kNamedMax = 20;
  const std::size_t count = names.size();
  if (count == 0) return {};
  if (count > kNamedMax) {
    names.resize(kNamedMax);
    names.push_back(fmt::format("and {} more", count - kNamedMax));
  }
  return fmt::format("{}: {}. ", title, fmt::join(names, ", "));
}

}  // namespace

bool is_rejoining(const Succession& succession, const Spec& spec, const std::string& bucket) {
  const auto selects = [&bucket](const std::vector<std::string>& names) {
    return names.empty() || std::ranges::count(names, bucket) > 0;
  };
  return selects(succession.buckets) && selects(spec.buckets);
}

Task<Result<std::string>> describe_identity_changes(MirrorContext context,
                                                    const NamedValues* source,
                                                    const Succession* succession,
                                                    const Demotion* demotion) {
  PREDA_CO_TRY(const auto local, co_await context.identities.latest(context.deadline()));
  PREDA_CO_TRY(const auto declared,
               co_await meta::settings::kDeclaredRootKey.get(context.meta, context.deadline()));
  NamedValues revoked_keys = find_revoked_keys(*local, *source, *succession, *demotion);
  revoked_keys.erase(std::string{meta::access_records::kKeys} + declared.value_or(""));
  std::vector<std::string> revoked;
  std::vector<std::string> missing;
  for (const auto& [name, unused] : revoked_keys)
    (is_missing_key(*local, name) ? missing : revoked).push_back(name);
  const std::string text =
      name_identities("These keys are revoked only here. Revoke them at the source too", revoked) +
      name_identities(
          "These keys are missing here, and stay disabled. If they were removed, revoke them at "
          "the "
          "source too. If a restore lost them, run `predastore key enable` here after the next "
          "promotion",
          missing);
  if (succession->demotion == demotion->id) co_return text;
  const IdentityPlan plan = plan_demotion(*local, declared.value_or(""), kLatestMs);
  std::vector<std::string> removed;
  std::vector<std::string> changed;
  for (const auto& [name, value] : plan.rows) {
    const meta::pb::AccessRecord& own = local->find(name)->stored;
    if (own.has_account()) continue;
    const auto found = source->find(name);
    meta::pb::AccessRecord theirs;
    if (found == source->end() || !theirs.ParseFromString(found->second))
      removed.push_back(name);
    else if (own.key().policy() != theirs.key().policy() ||
             own.entity().SerializeAsString() != theirs.entity().SerializeAsString())
      changed.push_back(name);
  }
  for (const auto& [name, value] : *source) {
    meta::pb::AccessRecord theirs;
    if (local->find(name) == nullptr && theirs.ParseFromString(value) && theirs.has_entity() &&
        !theirs.entity().is_implicit() && theirs.entity().created_ms() < succession->promoted_ms)
      changed.push_back(name);
  }
  co_return text + name_identities("These identities are removed", removed) +
      name_identities("These identities differ at the source, and may gain permissions", changed);
}

Result<void> plan_rejoin(const Demotion& demotion, const Succession& succession, bool is_confirmed,
                         std::string_view identity_changes, meta::StandbyDocuments& documents) {
  const bool may_diverge = succession.demotion != demotion.id;
  if (may_diverge && !is_confirmed)
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("the source may lack data of this cluster: its copy was {} when it was "
                    "promoted. Versions that it lacks leave their buckets here, and are kept as "
                    "diverged until you purge them. Its settings and identities replace those "
                    "here. Legal holds and retentions that it lacks stay, and `predastore standby "
                    "verify` lists them. Incomplete uploads are aborted. {}Confirm with --yes",
                    succession.complete_until_ms == 0
                        ? "incomplete"
                        : "complete until " + s3::iso8601(succession.complete_until_ms),
                    identity_changes));
  if (!identity_changes.empty() && !is_confirmed)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("the source lacks changes of this cluster. {}Confirm with --yes",
                                  identity_changes));
  documents.values.emplace_back(kRejoin.key(), encode_json(Rejoin{succession}));
  if (may_diverge) documents.values.emplace_back(meta::kMayDiverge.key(), "1");
  return {};
}

Task<Result<void>> prepare_rejoin(MirrorContext context, const Spec* spec,
                                  jobs::JobControl* control) {
  PREDA_CO_TRY(auto rejoin, co_await kRejoin.get(context.meta, context.deadline()));
  if (!rejoin || rejoin->is_prepared) co_return Result<void>{};
  Store store{context.meta};
  PREDA_CO_TRY(const auto buckets, co_await context.meta.list_buckets(context.deadline()));
  for (const BucketRecord& bucket : buckets) {
    if (!is_rejoining(rejoin->succession, *spec, bucket.name)) continue;
    PREDA_CO_TRY(const auto followed, co_await store.bucket(bucket.name, context.deadline()));
    if (followed || bucket.created_ms > spec->started_ms) continue;
    PREDA_CO_CHECK(co_await take_over_with_data(&context, control, bucket.name, spec->started_ms));
  }
  if (spec->follows_identities && rejoin->succession.has_identities) {
    PREDA_CO_TRY(const auto declared,
                 co_await meta::settings::kDeclaredRootKey.get(context.meta, context.deadline()));
    rejoin->root_key = declared.value_or("");
    PREDA_CO_CHECK(co_await demote_identities(context, rejoin->root_key, spec->started_ms));
  }
  PREDA_CO_CHECK(co_await control->wait(kAccessCacheAge));
  rejoin->is_prepared = true;
  MirrorStore documents{context};
  co_return co_await documents.put_if_changed(kRejoin.key(), encode_json(*rejoin));
}

Task<Result<bool>> conclude_rejoin(MirrorContext context, const Spec* spec) {
  Store store{context.meta};
  PREDA_CO_TRY(const auto may_diverge,
               co_await meta::kMayDiverge.get(context.meta, context.deadline()));
  if (!may_diverge) co_return true;
  PREDA_CO_TRY(const State state, co_await store.state(context.deadline()));
  if (complete_until(*spec, state) == 0) co_return false;
  MirrorStore documents{context};
  PREDA_CO_CHECK(co_await documents.put_if_changed(meta::kMayDiverge.key(), ""));
  co_return true;
}

}  // namespace predastore::standby
