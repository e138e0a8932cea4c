#include "repair/healing/loss_log.h"

#include <utility>

#include "telemetry/log.h"

namespace predastore::repair {
namespace {

constexpr std::size_t kObjectsPerScanMax = 20'000;
constexpr Duration kLossScanStep = 200ms;
constexpr Duration kLossPageTimeout = 2s;

}  // namespace

bool LossLog::add(const ObjectId& id) {
  if (waiting_.size() >= kObjectsPerScanMax) return false;
  if (!scan_.ids.contains(id)) waiting_.insert(id);
  return true;
}

// An object that the scan does not find has been deleted.
Task<void> LossLog::advance() {
  if (scan_.ids.empty()) scan_ = {.ids = std::exchange(waiting_, {}), .cursor = {}};
  const Instant until = clock_.now() + kLossScanStep;
  while (!scan_.ids.empty() && clock_.now() < until) {
    const auto page = co_await meta::fetch_owners(&meta_, scan_, clock_.now() + kLossPageTimeout);
    if (!page) co_return;
    for (const meta::ChunkOwner& owner : page->owners) {
      telemetry::log_error("found an object that is damaged beyond repair",
                           {{"bucket", owner.bucket},
                            {"key", owner.key},
                            {"version_id", owner.version_id},
                            {"upload_id", owner.upload_id}});
      for (const ObjectId& id : owner.ids) scan_.ids.erase(id);
    }
    scan_.cursor = page->cursor;
    if (scan_.cursor.empty()) scan_.ids.clear();
  }
}

void LossLog::clear() {
  waiting_.clear();
  scan_ = {};
}

}  // namespace predastore::repair
