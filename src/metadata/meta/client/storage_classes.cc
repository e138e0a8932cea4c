#include <algorithm>
#include <utility>

#include "env/clock.h"
#include "meta/client/requests.h"
#include "meta/client/write_contexts.h"
#include "meta/object_service.h"
#include "meta/state/records.h"
#include "meta/topology_service.h"

namespace predastore::meta {

const RingRecord* WriteContext::ring_of(Pool pool) const {
  if (rings) return rings->pools.find(rings->of_default, pool);
  return pool == ring.pool ? &ring : nullptr;
}

std::vector<RingRecord> WriteContext::overflow_rings() const {
  std::vector<RingRecord> found;
  if (!rings) return found;
  for (const Pool pool : rings->pools.overflow_of(ring.pool)) {
    const RingRecord* target = ring_of(pool);
    if (target != nullptr && place_count(*target) >= scheme_in(pool).width())
      found.push_back(*target);
  }
  return found;
}

RsConfig WriteContext::scheme_in(Pool pool) const {
  if (!rings || pool == bucket.pool) return bucket.rs;
  const RingRecord* target = ring_of(pool);
  if (target == nullptr || std::ranges::count(rings->pools.overflow_of(bucket.pool), pool) == 0)
    return bucket.rs;
  return rings->pools.defaults.for_overflow(*target, bucket.rs);
}

WriteContext in_storage_class(WriteContext context, std::string_view name) {
  const auto found = std::ranges::find(context.classes, name, &WriteContext::Class::name);
  if (found == context.classes.end()) return context;
  context.bucket.rs = found->rs;
  if (found->pool != context.bucket.pool) {
    const RingRecord* selected = context.ring_of(found->pool);
    PREDA_ASSERT(selected != nullptr);
    context.ring = *selected;
    context.bucket.pool = found->pool;
  }
  context.compression = found->compression;
  context.inline_max_bytes = found->inline_max_bytes;
  return context;
}

// This and set_pool() return only after the write contexts that all nodes cached have expired. An
// upload or a transition would otherwise give an object its class, but not the class's placement.
Task<Result<void>> TopologyService::set_storage_class(StorageClassChange change, Instant deadline) {
  pb::SetStorageClass request;
  *request.mutable_settings() = to_message(change.settings);
  request.set_has_pool(change.sets_pool);
  request.set_has_rs(change.sets_rs);
  request.set_has_compression(change.sets_compression);
  PREDA_CO_CHECK(co_await submit(std::move(request), deadline));
  co_await sleep_for(env_.clock, contexts_->lifetime());
  co_return Result<void>{};
}

Task<Result<void>> TopologyService::set_pool(PoolChange change, Instant deadline) {
  pb::SetPool request;
  request.set_pool(change.pool.stored());
  request.set_sets_overflow(change.sets_overflow);
  request.set_has_overflow(change.overflow.has_value());
  request.set_overflow(change.overflow.value_or(Pool{}).stored());
  request.set_takes_new_buckets(change.takes_new_buckets);
  if (change.defaults) {
    const PoolDefaults& defaults = *change.defaults;
    pb::PoolDefaults& message = *request.mutable_defaults();
    message.set_is_automatic(defaults.is_automatic);
    for (const Pool pool : defaults.mirrored) message.add_mirrored(pool.stored());
    if (defaults.bypassed) message.set_bypassed(defaults.bypassed->name());
  }
  PREDA_CO_CHECK(co_await submit(std::move(request), deadline));
  co_await sleep_for(env_.clock, contexts_->lifetime());
  co_return Result<void>{};
}

}  // namespace predastore::meta
