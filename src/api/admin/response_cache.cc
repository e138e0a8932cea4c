#include "admin/response_cache.h"

#include <utility>

namespace predastore::admin {
namespace {

constexpr Duration kResponseFreshFor = 1s;
constexpr Duration kResponseUsableFor = 5s;  // a refresh waits 1.5 s for a node that is down

}  // namespace

Task<Result<Response>> ResponseCache::fetch(const Route& route,
                                            std::function<Task<Result<Response>>()> invoke) {
  Entry& entry = entries_[&route];
  // The handler's own deadlines bound this wait.
  while (entry.is_refreshing && clock_.now() >= entry.usable_until) co_await refreshed_.wait();
  if (!entry.is_refreshing && clock_.now() >= entry.fresh_until) {
    entry.is_refreshing = true;
    const std::uint64_t invalidations = invalidations_;
    Result<Response> response = co_await invoke();
    entry = response ? Entry{std::move(response->body)} : Entry{response.error()};
    if (invalidations == invalidations_) {
      entry.fresh_until = clock_.now() + kResponseFreshFor;
      entry.usable_until = clock_.now() + kResponseUsableFor;
    }
    refreshed_.notify_all();
  }
  if (!entry.body) co_return entry.body.error();
  Response shared{.body = *entry.body};
  co_return shared;
}

void ResponseCache::invalidate() {
  ++invalidations_;
  for (auto& [route, entry] : entries_) entry.fresh_until = entry.usable_until = Instant{};
}

}  // namespace predastore::admin
