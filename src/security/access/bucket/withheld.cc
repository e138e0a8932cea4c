#include "access/bucket/withheld.h"

#include <optional>
#include <utility>

#include "meta/client/requests.h"

namespace predastore::access {
namespace {

template <class T>
Task<Result<std::optional<T>>> fetch_withholding(meta::Client* meta, meta::Setting<T> setting,
                                                 std::string id, Instant deadline) {
  meta::pb::GetSetting request;
  request.set_name(setting.key(id));
  PREDA_CO_TRY(const auto found, co_await meta->fetch(std::move(request), deadline));
  co_return setting.decode(found.value(), id);
}

bool is_in_force(std::optional<std::int64_t> since_ms, std::optional<std::int64_t> rewound_ms) {
  return since_ms && (!rewound_ms || *rewound_ms >= *since_ms);
}

}  // namespace

Task<Result<bool>> fetch_is_withheld(meta::Client* meta, std::string bucket, Instant deadline) {
  const std::string no_id;
  PREDA_CO_TRY(const auto rewound_ms,
               co_await fetch_withholding(meta, kRewoundTo, no_id, deadline));
  if (rewound_ms == kRewindRunning) co_return true;
  PREDA_CO_TRY(const auto since_ms,
               co_await fetch_withholding(meta, kWithheldSince, std::move(bucket), deadline));
  co_return is_in_force(since_ms, rewound_ms);
}

Task<Result<WithheldPage>> fetch_withheld_page(meta::Client* meta, std::string after,
                                               std::uint32_t max_entries, Instant deadline) {
  const std::string no_id;
  PREDA_CO_TRY(const auto revision,
               co_await fetch_withholding(meta, kWithheldRevision, no_id, deadline));
  if (!revision) co_return WithheldPage{};
  PREDA_CO_TRY(const auto rewound_ms,
               co_await fetch_withholding(meta, kRewoundTo, no_id, deadline));
  WithheldPage page{*revision, rewound_ms == kRewindRunning};
  meta::pb::ListSettings request;
  request.set_prefix(kWithheldSince.key());
  request.set_after(kWithheldSince.key(after));
  request.set_max_entries(max_entries);
  PREDA_CO_TRY(const auto found, co_await meta->fetch(std::move(request), deadline));
  for (const meta::pb::Pair& each : found.settings()) {
    std::string bucket = each.key().substr(kWithheldSince.name.size());
    PREDA_CO_TRY(const auto since_ms, kWithheldSince.decode(each.value(), bucket));
    if (is_in_force(since_ms, rewound_ms)) page.buckets.insert(std::move(bucket));
  }
  co_return page;
}

}  // namespace predastore::access
