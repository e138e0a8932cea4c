#include "meta/client/write_contexts.h"

#include <utility>

#include "meta/state/applier.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kContextsMax = 1024;

}  // namespace

const WriteContext* WriteContexts::find(const std::string& bucket) const {
  const auto found = contexts_.find(bucket);
  const bool is_fresh = found != contexts_.end() && clock_.now() < found->second.expires;
  return is_fresh ? &found->second.context : nullptr;
}

void WriteContexts::put(const std::string& bucket, WriteContext context, Instant asked_at) {
  if (contexts_.size() >= kContextsMax) contexts_.clear();
  contexts_.insert_or_assign(bucket, Kept{std::move(context), asked_at + keep_for_});
}

// Nobody commits fewer shards than the quorum, unless nodes were closed meanwhile: to be repeated
// with the nodes that there are now, as after any other change of the ring.
Error WriteContexts::after_refusal(const std::string& bucket, Error error) {
  if (error.code == ErrorCode::InvalidArgument && error.detail == kBelowWriteQuorum)
    error = make_error(ErrorCode::StaleEpoch, "nodes were drained during the upload");
  if (error.code == ErrorCode::StaleEpoch || error.code == ErrorCode::NotFound) forget(bucket);
  return error;
}

}  // namespace predastore::meta
