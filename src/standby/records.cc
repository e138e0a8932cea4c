#include "standby/records.h"

#include <algorithm>

#include "base/text.h"
#include "digest/hash.h"

namespace predastore::standby {

std::int64_t complete_until(const State& state, const BucketProgress& progress) {
  return std::max(progress.complete_until_ms, progress.is_idle ? state.idle_until_ms : 0);
}

std::int64_t complete_until(const Spec& spec, const State& state) {
  return state.scope == scope_of(spec) ? state.complete_until_ms : 0;
}

std::string scope_of(const Spec& spec) {
  std::string selection = spec.follows_identities ? "1" : "0";
  for (const std::string& bucket : spec.buckets) selection += "/" + bucket;
  return to_hex(as_bytes(digest::sha256(selection)));
}

bool is_selected(const VerifyRequest& request, const std::string& bucket,
                 const BucketProgress& progress) {
  if (request.id == 0) return false;
  if (request.buckets.empty()) return progress.verify_id < request.id;
  return std::ranges::count(request.buckets, bucket) > 0;
}

}  // namespace predastore::standby
