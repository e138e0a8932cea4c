#include "cluster/health/scheme_checks.h"

#include <fmt/format.h>

#include "cluster/health/needs.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/repair_outlook.h"
#include "model/rs_scheme.h"

namespace predastore::cluster {
namespace {

constexpr const char* kMigrateStep =
    "Rewrite the objects with the scheme of their pool. The warning ends 2 to 3 minutes after the "
    "migration.";
constexpr Advice kAddParityAdvice{"no_redundancy", kMigrateStep, "rs migrate --all"};
constexpr Advice kMoreParityAdvice{"weak_scheme", kMigrateStep, "rs migrate --all"};
constexpr Advice kWeakSchemeAdvice{"weak_scheme", "Migrate the buckets that have one parity shard.",
                                   "bucket show"};
constexpr Advice kNoRedundancyAdvice{"no_redundancy",
                                     "Add drives or nodes, or keep a backup of the data."};
constexpr Advice kOtherPoolAdvice{
    "no_redundancy", "Move the data to a pool with redundancy, add drives, or keep a backup.",
    "pool ls"};

std::optional<RsConfig> automatic_scheme(const ClusterReport& part) {
  if (!part.pool || !part.state || !part.state->pools.defaults.is_automatic) return std::nullopt;
  return part.state->pools.defaults.scheme_of(part.state->ring);
}

// A stored scheme with less parity than `own` that no bucket or class selects any more.
std::optional<RsConfig> superseded_scheme(const ClusterReport& part, RsConfig own) {
  if (!part.state || !part.pool || !part.selections.contains({*part.pool, own}))
    return std::nullopt;
  for (const RsConfig rs : part.stored_schemes) {
    const bool may_be_temporary = rs.parity_shards > 0 && part.state->conversion_pending > 0;
    if (rs.parity_shards < own.parity_shards && !may_be_temporary &&
        !part.selections.contains({*part.pool, rs}))
      return rs;
  }
  return std::nullopt;
}

// Empty if no pool allows parity.
std::string other_pool_hint(const ClusterReport& part, const std::vector<ClusterReport>& parts) {
  for (const ClusterReport& other : parts) {
    const std::optional<RsConfig> rs = automatic_scheme(other);
    if (!rs || rs->parity_shards == 0) continue;
    const std::string name = other.pool.value_or(Pool{}).name();
    const bool takes_new_buckets = part.state && part.pool == part.state->pools.of_new_buckets;
    return fmt::format(
        ". Pool {0} allows {1}: run {2}`predastore bucket set NAME --pool {0}` and `predastore rs "
        "migrate --all`",
        name, to_text(*rs),
        takes_new_buckets ? "`predastore pool set " + name + " --for-new-buckets`, " : "");
  }
  return {};
}

}  // namespace

void check_schemes(const ClusterReport& part, const std::vector<ClusterReport>& parts,
                   Health& health) {
  const std::optional<RsConfig> own = automatic_scheme(part);
  const std::optional<RsConfig> old = own ? superseded_scheme(part, *own) : std::nullopt;
  if (own && old) {
    health.add_warning(old->parity_shards == 0 ? kAddParityAdvice : kMoreParityAdvice,
                       fmt::format("some objects{} use {}, although the pool allows {}",
                                   in_pool(part), to_text(*old), to_text(*own)));
    if (old->parity_shards == 0) return;
  }
  if (part.rs.parity_shards == 0 || has_unprotected_chunks(part)) {
    const std::string hint = own && own->parity_shards == 0 ? other_pool_hint(part, parts) : "";
    health.add_warning(
        hint.empty() ? kNoRedundancyAdvice : kOtherPoolAdvice,
        fmt::format("nothing may fail{}: 1+0 has no redundancy{}", in_pool(part), hint));
  }
  if (auto advice = migration_advice(part); advice && !old)
    health.add_warning(kWeakSchemeAdvice, *std::move(advice));
}

}  // namespace predastore::cluster
