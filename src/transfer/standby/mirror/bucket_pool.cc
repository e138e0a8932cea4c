#include "standby/mirror/bucket_pool.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "base/reason.h"
#include "copy/control.h"
#include "meta/client/requests.h"
#include "meta/pools.h"

namespace predastore::standby {
namespace {

// The source must not be able to take the redundancy of the copy away.
Result<void> check_followed_pool(const meta::Topology& topology, const BucketRecord& bucket,
                                 Pool pool) {
  const RingRecord* wanted = topology.ring_of(pool);
  const RingRecord* current = topology.ring_of(bucket.pool);
  if (wanted == nullptr || meta::place_count(*wanted) == 0)
    return make_error(ErrorCode::Conflict, "this cluster has no such pool");
  if (bucket.rs.parity_shards == 0 || current == nullptr) return {};
  if (meta::place_count(*wanted) == 1 ||
      (meta::holder_count(*wanted) == 1 && meta::holder_count(*current) > 1))
    return make_error(ErrorCode::Conflict, "that pool depends on one drive or node here");
  return {};
}

// A lasting error must not hold up the bucket's other settings, such as a revoked grant.
bool is_pool_rejected(const Error& error) {
  return reason_of(error) != Reason::import_fenced &&
         (error.code == ErrorCode::Conflict || error.code == ErrorCode::InvalidArgument ||
          error.code == ErrorCode::NotFound || error.code == ErrorCode::Unsupported);
}

}  // namespace

Task<Result<void>> follow_pool(const MirrorContext* context, BucketRecord bucket,
                               std::optional<Pool> followed, BucketState* state) {
  const std::optional<Pool> wanted = std::exchange(state->pool, followed);
  if (!wanted || wanted == followed) co_return Result<void>{};
  PREDA_CO_TRY(const meta::Topology topology, co_await context->meta.topology(context->deadline()));
  if (!topology.has_pools()) co_return Result<void>{};
  PREDA_CO_TRY(const BucketRecord current,
               co_await context->meta.get_bucket(bucket.name, context->deadline()));
  if (current.pool == *wanted) state->pool = wanted;
  const bool is_chosen_here = current.pool != followed.value_or(topology.pools.of_new_buckets);
  if (current.pool == *wanted || is_chosen_here) co_return Result<void>{};

  Result<void> moved = check_followed_pool(topology, current, *wanted);
  if (moved) {
    meta::pb::SetBucketOptions command;
    command.set_bucket(bucket.name);
    command.set_pool(wanted->name());
    const meta::WriteDeadline until = copy::import_deadline(bucket, context->deadline());
    const auto stored = co_await context->meta.submit(std::move(command), until);
    if (!stored) moved = stored.error();
  }
  if (moved) state->pool = wanted;
  if (moved || !is_pool_rejected(moved.error())) co_return moved;
  state->lose("pool", fmt::format("is {} here and {} at the source: {}. Add drives to that pool, "
                                  "and then pause and resume the standby",
                                  current.pool.name(), wanted->name(), moved.error().detail));
  co_return Result<void>{};
}

}  // namespace predastore::standby
