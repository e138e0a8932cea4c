#include "standby/control/start.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "base/text.h"
#include "copy/control.h"
#include "copy/source/source_lease.h"
#include "model/bucket_name.h"
#include "standby/control/rejoin.h"

namespace predastore::standby {
namespace {

constexpr std::uint64_t kDefaultKeepDeletedMs = std::uint64_t{30} * 86'400'000;
// The metadata stores 64 KiB. The rest is reserved for later requests.
constexpr std::size_t kStartedSpecMaxBytes = 48 * 1024;
constexpr std::size_t kProbedBucketsMax = 20;
constexpr std::size_t kBlockingBucketsMax = 50;  // in one error
constexpr copy::SourceOptions kProbeOptions{.connections_max = 2, .retry_timeout = 4s};

struct ProbedSource {
  std::optional<Overview> overview{};       // absent for a source without a feed
  std::set<std::string> buckets{};          // the selected ones that it has
  Succession succession{};                  // only for a demoted cluster
  std::optional<NamedValues> identities{};  // likewise
  NamedValues blocking_rules{};             // by local bucket
};

Error start_conflict(std::string detail) {
  return make_error(ErrorCode::Conflict, std::move(detail));
}

// The selection only grows: a dropped bucket would stay closed, and silently become stale.
Result<std::vector<std::string>> select_buckets(const std::optional<Spec>& current,
                                                const StartRequest& wanted) {
  for (const std::string& name : wanted.buckets) {
    if (!is_bucket_name(name))
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("\"{:.255}\" is not a valid bucket name", name));
  }
  if (wanted.wants_all_buckets) return std::vector<std::string>{};
  if (current && current->buckets.empty() && !wanted.buckets.empty())
    return start_conflict("the standby already follows all buckets. Name no bucket");
  std::set<std::string> names{wanted.buckets.begin(), wanted.buckets.end()};
  if (current) names.insert(current->buckets.begin(), current->buckets.end());
  return std::vector<std::string>{names.begin(), names.end()};
}

// Everything that needs no response from the source.
Result<Spec> draft_spec(Snapshot snapshot, const StartRequest& wanted) {
  const std::optional<Spec> current = snapshot.spec;
  if (current) {
    PREDA_CHECK(require_no_operation(*current));
  } else {
    snapshot.spec = Spec{.started_ms = snapshot.now_ms, .keep_deleted_ms = kDefaultKeepDeletedMs};
  }
  PREDA_TRY(Spec spec, decide_request(snapshot, wanted.settings));
  if (current && spec.keep_deleted_ms < current->keep_deleted_ms)
    return start_conflict(
        "a shorter --keep-deleted deletes retained versions. Use `predastore standby set`");
  spec.source = wanted.source;
  PREDA_TRY(spec.buckets, select_buckets(current, wanted));
  if (encode_json(spec).size() <= kStartedSpecMaxBytes) return spec;
  return make_error(ErrorCode::InvalidArgument,
                    "the bucket names and --source-ca exceed 48 KiB. Follow all buckets, or pass "
                    "only the CA that signed the source's certificate");
}

Result<void> adapt_to_source(Spec& spec, const Snapshot& snapshot, const StartRequest& wanted,
                             const std::optional<Overview>& overview) {
  const std::optional<Spec>& current = snapshot.spec;
  const bool is_same_cluster = overview && overview->cluster.id == snapshot.state.source_cluster;
  if (current && current->source.endpoint != spec.source.endpoint && !is_same_cluster) {
    if (current->pause_reason.empty())
      return start_conflict(
          fmt::format("this cluster is already a standby of {}. If {} replaces that source, run "
                      "`predastore standby pause` and repeat this command",
                      current->source.endpoint, spec.source.endpoint));
    spec.needs_generation = true;
  }
  spec.follows_identities = wanted.follows_identities.value_or(current ? current->follows_identities
                                                                       : overview.has_value());
  if (current && current->follows_identities && !spec.follows_identities)
    return start_conflict("the standby already follows identities. Omit --no-identities");
  if (spec.follows_identities && !overview)
    return start_conflict(
        "the source does not serve identities to a standby. For MinIO, see `predastore import "
        "iam`");
  if (spec.follows_identities && !spec.source.endpoint.starts_with("https://"))
    return start_conflict(
        "access keys are copied only over TLS. Use an https:// URL, or pass --no-identities");
  return {};
}

// Named buckets are listed rather than looked up, because a key need not have ListAllMyBuckets.
Task<Result<ProbedSource>> read_source(Origin* origin, copy::Source* source, const Spec* spec,
                                       const Snapshot* snapshot) {
  ProbedSource found;
  PREDA_CO_TRY(found.overview, co_await origin->fetch_overview(spec->buckets));
  if (found.overview) {
    if (found.overview->is_below_required_level()) co_return start_conflict(kSourceLevelError);
    for (const OriginBucket& bucket : found.overview->buckets) found.buckets.insert(bucket.name);
    if (snapshot->demotion && !snapshot->spec) {
      PREDA_CO_TRY(found.succession, co_await origin->fetch_succession());
      // Only for the preview. Without TLS, they are neither sent nor followed.
      const OriginIdentities none;
      if (found.succession.has_identities) {
        auto fetched = co_await origin->fetch_identities(none, true);
        if (fetched) found.identities = std::move(fetched->records);
      }
    }
    co_return found;
  }
  std::vector<std::string> names = spec->buckets;
  if (names.empty()) {
    PREDA_CO_TRY(names, co_await source->list_buckets());
  }
  found.buckets.insert(names.begin(), names.end());
  names.resize(std::min(names.size(), kProbedBucketsMax));
  const copy::ListMarker few_keys{.prefix = "predastore-standby/"};
  for (const std::string& name : names) {
    const copy::SourceBucket bucket{name};
    const auto page = co_await source->list(bucket, few_keys);
    if (page) continue;
    const bool is_deleted = page.error().code == ErrorCode::NotFound && snapshot->spec &&
                            snapshot->buckets.contains(name);
    if (!is_deleted) co_return page.error();
  }
  co_return found;
}

Task<Result<void>> find_blocking_rules(const MirrorContext* local, Origin* origin,
                                       ProbedSource* found) {
  PREDA_CO_TRY(const auto buckets, co_await local->meta.list_buckets(local->deadline()));
  for (const BucketRecord& bucket : buckets) {
    if (bucket.is_standby || !found->buckets.contains(bucket.name)) continue;
    OriginBucket source{bucket.name};
    if (found->overview)
      source = *std::ranges::find(found->overview->buckets, bucket.name, &OriginBucket::name);
    PREDA_CO_TRY(found->blocking_rules[bucket.name],
                 co_await describe_blocking_rules(*local, bucket, origin, source));
  }
  co_return Result<void>{};
}

Task<Result<ProbedSource>> probe_source(const ControlContext* context, const Spec* spec,
                                        const Snapshot* snapshot) {
  PREDA_CO_TRY(const auto origin, make_origin(context->local.env, spec->source, kProbeOptions));
  PREDA_CO_TRY(const auto lease, context->local.sources->acquire(spec->source));
  lease->on_stop([client = origin.get()] { client->stop(); });
  auto found = co_await read_source(origin.get(), &lease->source(), spec, snapshot);
  if (!found) co_return lease->failure(std::move(found).error());
  if (found->overview) {
    PREDA_CO_CHECK(co_await check_origin(context->mirror, &*found->overview));
  }
  if (!snapshot->demotion) {
    PREDA_CO_CHECK(co_await find_blocking_rules(&context->mirror, origin.get(), &*found));
  }
  co_return found;
}

// Otherwise the source would never miss a standby that fails before its first periodic report.
Task<Result<void>> report_start(const copy::ControlContext* local, const Spec* spec) {
  PREDA_CO_TRY(const auto cluster, co_await local->meta.cluster_state(local->deadline()));
  PREDA_CO_TRY(const auto origin, make_origin(local->env, spec->source, kProbeOptions));
  PREDA_CO_TRY(const auto lease, local->sources->acquire(spec->source));
  lease->on_stop([client = origin.get()] { client->stop(); });
  const Report report{to_hex(cluster.cluster_id.bytes), spec->started_ms, Condition::copying};
  co_return co_await origin->send_report(encode_json(report));
}

// Leaves the buckets that this request adds. The others must not prevent a change of credentials.
Result<void> keep_added_buckets(std::set<std::string>& found, const Spec& spec,
                                const std::optional<Spec>& current) {
  const auto is_followed = [&current](const std::string& name) {
    return current && (current->buckets.empty() || std::ranges::count(current->buckets, name) > 0);
  };
  std::erase_if(found, is_followed);
  for (const std::string& name : spec.buckets) {
    if (!is_followed(name) && !found.contains(name))
      return start_conflict(fmt::format("{} has no bucket {}", spec.source.endpoint, name));
  }
  const auto invalid = std::ranges::find_if_not(found, is_bucket_name);
  if (invalid == found.end()) return {};
  return start_conflict(fmt::format(
      "the source's bucket name \"{:.255}\" is not valid here. Name the other buckets", *invalid));
}

Task<Result<void>> check_local_buckets(const ControlContext* context, ProbedSource* source,
                                       const Snapshot* snapshot) {
  const copy::ControlContext& local = context->local;
  PREDA_CO_TRY(const auto buckets, co_await local.meta.list_buckets(local.deadline()));
  std::string problems;
  std::size_t count = 0;
  for (BucketRecord bucket : buckets) {
    if (bucket.is_standby || !source->buckets.contains(bucket.name)) continue;
    // These come first, because emptying the bucket would delete its replicas too.
    std::string contents = source->blocking_rules[bucket.name];
    if (contents.empty()) {
      bucket.lifecycle = {};  // the source's rules replace them
      PREDA_CO_TRY(contents, co_await copy::describe_contents(local, bucket));
    }
    if (snapshot->demotion) contents = "is demoted, and was not copied to the source";
    if (bucket.is_importing()) contents = "is being imported";
    const auto retained = snapshot->retained.find(bucket.name);
    if (contents.empty() && retained != snapshot->retained.end() && retained->second.versions > 0)
      contents = "has retained versions (see `predastore standby purge`)";
    if (!contents.empty() && ++count <= kBlockingBucketsMax)
      problems += fmt::format("{}local bucket {} {}", count > 1 ? "; " : "", bucket.name, contents);
  }
  if (count == 0) co_return Result<void>{};
  if (count > kBlockingBucketsMax)
    problems += fmt::format("; and {} more", count - kBlockingBucketsMax);
  if (snapshot->demotion) co_return start_conflict(problems + ". Name only the other buckets");
  co_return start_conflict(
      problems +
      ". If the source was promoted in place of this cluster, run `predastore standby demote` here "
      "first. Any other standby needs empty buckets: remove their replication and notification "
      "rules first, and "
      "then their objects, uploads and lifecycle rules. Or name only the other buckets");
}

// For a demoted cluster. Removes the buckets that keep their data from `source->buckets`.
Task<Result<void>> add_rejoin(const MirrorContext* local, const Snapshot* snapshot,
                              const Spec* spec, bool is_confirmed, ProbedSource* source,
                              meta::StandbyDocuments* with) {
  if (snapshot->spec) {
    if (scope_of(*spec) == scope_of(*snapshot->spec)) co_return Result<void>{};
    PREDA_CO_TRY(const auto rejoin, co_await kRejoin.get(local->meta, local->deadline()));
    if (rejoin) source->succession = rejoin->succession;
  }
  PREDA_CO_TRY(const auto own, co_await local->meta.cluster_state(local->deadline()));
  if (source->succession.source_cluster != to_hex(own.cluster_id.bytes))
    co_return start_conflict(
        fmt::format("this cluster is demoted, but {} was not promoted in its place. Finish the "
                    "promotion there, or undo the demotion with `predastore standby promote`",
                    spec->source.endpoint));
  std::erase_if(source->buckets, [&](const std::string& name) {
    return is_rejoining(source->succession, *spec, name);
  });
  std::string changes;
  if (source->identities && spec->follows_identities) {
    PREDA_CO_TRY(changes,
                 co_await describe_identity_changes(*local, &*source->identities,
                                                    &source->succession, &*snapshot->demotion));
  }
  co_return plan_rejoin(*snapshot->demotion, source->succession, is_confirmed, changes, *with);
}

}  // namespace

Task<Result<void>> start_standby(const ControlContext* context, StartRequest wanted) {
  const copy::ControlContext& local = context->local;
  PREDA_CO_CHECK(co_await copy::validate_source(local, &wanted.source));
  PREDA_CO_TRY(const Snapshot snapshot,
               co_await fetch_snapshot(&local.meta, &local.env.clock, local.deadline()));
  PREDA_CO_TRY(Spec spec, draft_spec(snapshot, wanted));
  PREDA_CO_TRY(ProbedSource source, co_await probe_source(context, &spec, &snapshot));
  PREDA_CO_CHECK(adapt_to_source(spec, snapshot, wanted, source.overview));
  PREDA_CO_CHECK(keep_added_buckets(source.buckets, spec, snapshot.spec));
  meta::StandbyDocuments with;
  with.expected.emplace_back(kDemotion.key(),
                             snapshot.demotion ? encode_json(*snapshot.demotion) : "");
  if (snapshot.demotion) {
    with.values = with.expected;  // it outlasts the erased prefix
    PREDA_CO_CHECK(co_await add_rejoin(&context->mirror, &snapshot, &spec,
                                       wanted.accepts_divergence, &source, &with));
  }
  PREDA_CO_CHECK(co_await check_local_buckets(context, &source, &snapshot));

  with.starts_job = !snapshot.spec || snapshot.is_job_running;
  if (!snapshot.spec) with.erased_prefixes.emplace_back(meta::kStandbySettings);
  const Store::SpecChange change = [&snapshot, &spec](std::optional<Spec>& stored) -> Result<void> {
    if (stored != snapshot.spec)
      return start_conflict("the standby has changed during this request. Repeat the command");
    stored = spec;
    return {};
  };
  Store store{local.meta};
  PREDA_CO_CHECK(co_await store.change_spec(change, with, local.deadline()));
  // The successor's last report may have been lost.
  if (snapshot.demotion && source.overview)
    (void)co_await forget_contact(&local.meta, source.overview->cluster.id, local.deadline());
  // The periodic reports follow if this one fails.
  if (!snapshot.spec && source.overview) (void)co_await report_start(&local, &spec);
  co_return Result<void>{};
}

}  // namespace predastore::standby
