#include "meta/client/write_contexts.h"

#include <utility>

#include "base/reason.h"
#include "meta/state/state.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kContextsMax = 1024;

}  // namespace

std::optional<WriteContext> WriteContexts::find(const std::string& bucket, Instant now) const {
  const std::lock_guard lock(mutex_);
  const auto found = contexts_.find(bucket);
  if (found == contexts_.end() || now >= found->second.expires) return std::nullopt;
  return found->second.context;
}

void WriteContexts::put(const std::string& bucket, WriteContext context, Instant asked_at) {
  const std::lock_guard lock(mutex_);
  if (contexts_.size() >= kContextsMax) contexts_.clear();
  contexts_.insert_or_assign(bucket, Kept{std::move(context), asked_at + keep_for_});
}

void WriteContexts::forget(const std::string& bucket) {
  const std::lock_guard lock(mutex_);
  contexts_.erase(bucket);
}

void WriteContexts::forget_all() {
  const std::lock_guard lock(mutex_);
  contexts_.clear();
}

// Nobody commits fewer shards than the quorum, unless nodes were closed meanwhile: to be repeated
// with the nodes that there are now, as after any other change of the ring.
Error WriteContexts::after_refusal(const std::string& bucket, Error error) {
  if (reason_of(error) == Reason::below_write_quorum)
    error = make_error(ErrorCode::StaleEpoch, "nodes were drained during the upload");
  if (reason_of(error) == Reason::encryption_required) {
    forget(bucket);
    return make_error(ErrorCode::Unavailable, "default encryption was enabled during the request");
  }
  if (error.code == ErrorCode::StaleEpoch || error.code == ErrorCode::NotFound) forget(bucket);
  return error;
}

}  // namespace predastore::meta
