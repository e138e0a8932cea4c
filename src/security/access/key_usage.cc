#include "access/key_usage.h"

#include <algorithm>
#include <utility>

#include "access/rules/keys.h"
#include "meta/settings.h"
#include "telemetry/log.h"

namespace predastore::access {
namespace {

using meta::settings::kKeyUsedMs;

constexpr std::int64_t kUsageWriteIntervalMs = 1h / 1ms;
constexpr Duration kUsageTimeout = 2s;  // a shutdown waits for the request in flight

// False for a removed key, also if a later key has its id.
bool is_use_of_current_key(const AccessState& state, const std::string& id, std::int64_t used_ms) {
  const Result<const Record*> key = get_key(state, id);
  return key && used_ms >= (*key)->key().created_ms();
}

}  // namespace

KeyUsage::KeyUsage(Clock& clock, meta::SettingsService& meta, AccessStore& identities)
    : PeriodicTask(clock, {"key-usage", 1min}),
      time_(clock),
      meta_(meta),
      identities_(identities) {}

void KeyUsage::record(const Identity& caller) {
  const std::string& id = caller.session != nullptr ? caller.source_key_id : caller.access_key_id;
  if (id.empty()) return;
  const std::int64_t used_ms = now_ms();
  const std::scoped_lock lock{mutex_};
  unstored_[id] = used_ms;
}

Task<Result<KeyUsage::Times>> KeyUsage::fetch(Instant deadline) {
  const Times local = unstored();  // first, because a flush may run during the read
  PREDA_CO_TRY(Times times, co_await fetch_stored(deadline));
  for (const auto& [id, used_ms] : local) times[id] = std::max(times[id], used_ms);
  PREDA_CO_TRY(const AccessStatePtr state, co_await identities_.latest(deadline));
  std::erase_if(times, [&state](const auto& entry) {
    return !is_use_of_current_key(*state, entry.first, entry.second);
  });
  co_return times;
}

Task<Result<void>> KeyUsage::flush() {
  const Times local = unstored();
  if (local.empty()) co_return Result<void>{};
  const Instant deadline = time_.now() + kUsageTimeout;
  // The keys are read last, so that a new key does not look removed.
  PREDA_CO_TRY(const Times stored, co_await fetch_stored(deadline));
  PREDA_CO_TRY(const AccessStatePtr state, co_await identities_.latest(deadline));
  for (const auto& [id, used_ms] : local) {
    const auto found = stored.find(id);
    std::int64_t stored_ms = found == stored.end() ? 0 : found->second;
    if (stored_ms > now_ms() + kUsageWriteIntervalMs) stored_ms = 0;  // from a wrong clock
    if (!is_use_of_current_key(*state, id, stored_ms)) stored_ms = 0;
    if (used_ms > stored_ms && is_use_of_current_key(*state, id, used_ms)) {
      if (now_ms() - stored_ms < kUsageWriteIntervalMs) continue;
      const Result<void> replaced = co_await replace(id, stored, used_ms);
      if (!replaced && replaced.error().code == ErrorCode::Conflict) continue;  // by another node
      if (!replaced) co_return replaced;
    }
    forget(id, used_ms);
  }
  for (const auto& entry : stored) {
    if (get_key(*state, entry.first)) continue;
    PREDA_CO_CHECK(co_await replace(entry.first, stored, std::nullopt));
  }
  co_return Result<void>{};
}

// The next run repeats a failed flush. Other checks report the outage of the metadata.
Task<Result<void>> KeyUsage::run_once() {
  const Result<void> flushed = co_await flush();
  if (!flushed)
    telemetry::log_debug("failed to store the last use of access keys",
                         {{"error", flushed.error().to_string()}});
  co_return Result<void>{};
}

Task<Result<KeyUsage::Times>> KeyUsage::fetch_stored(Instant deadline) {
  PREDA_CO_TRY(const auto members, co_await kKeyUsedMs.list(meta_, deadline));
  Times times(members.begin(), members.end());
  co_return times;
}

Task<Result<void>> KeyUsage::replace(const std::string& id, const Times& stored,
                                     std::optional<std::int64_t> used_ms) {
  if (is_stopping()) co_return ErrorCode::Cancelled;
  meta::SettingChange change{kKeyUsedMs.key(id), {}, {}};
  if (stored.contains(id)) change.expected = std::to_string(stored.at(id));
  if (used_ms) change.value = std::to_string(*used_ms);
  co_return co_await meta_.change_setting(std::move(change), time_.now() + kUsageTimeout);
}

KeyUsage::Times KeyUsage::unstored() const {
  const std::scoped_lock lock{mutex_};
  return unstored_;
}

void KeyUsage::forget(const std::string& id, std::int64_t used_ms) {
  const std::scoped_lock lock{mutex_};
  const auto found = unstored_.find(id);
  if (found != unstored_.end() && found->second == used_ms) unstored_.erase(found);
}

}  // namespace predastore::access
